//! The RPO for the loss of a region is 0, but cross-region replication is asynchronous.
//!
//! # What it finds
//! A cluster has `crossRegion`, and its recovery point objective for the loss of a region is 0. The objective is set for
//! `region-loss` or inherited from the general one.
//!
//! # Why it matters
//! A commit waits for standbys of its own region only: Patroni ignores synchronous modes in a standby cluster. Commits that have
//! not yet reached the other region are lost.
//!
//! # Example
//! ```yaml
//! objectives: {rpo: 0s}
//! postgres:
//!   main: {replication: synchronous, crossRegion: {to: [south], endpoints: {…}}}
//! ```
//!
//! # Fix
//! Set `scenarios: {region-loss: {rpo: 1m}}`, a lag that an alert can monitor. An RPO of 0 needs one cluster stretched over
//! three zones that fail independently.
//!
//! # Source
//! F-PT-17: Patroni, docs/releases.rst 3.2.0 and docs/ha_multi_dc.rst.

use crate::blueprint::PostgresRuntime;
use crate::blueprint::raw::Scenario;
use crate::blueprint::units::Duration;
use crate::blueprint::vendor::Vendor;
use crate::plan::targets::{ObjectiveKind, scenario_target};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG038",
    name: "no-loss-promised-across-regions",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &["postgres.*.crossRegion", "objectives.rpo", "objectives.scenarios"],
    check: Check::Blueprint(find_zero_rpo_across_regions),
};

fn find_zero_rpo_across_regions(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint
        .postgres
        .iter()
        .filter(|cluster| cluster.spec.cross_region.is_some())
    {
        let why = match (cluster.runtime(), Vendor::for_postgres(&cluster.spec)) {
            (PostgresRuntime::Patroni, _) => "Patroni ignores synchronous modes in a standby cluster (F-PT-17)",
            (PostgresRuntime::Cnpg, _) | (PostgresRuntime::External, None) => {
                "only instances of the same Cluster confirm a commit (F-CN-126)"
            }
            (PostgresRuntime::External, Some(vendor)) if vendor.offer().may_commit_across_regions => continue,
            (PostgresRuntime::External, Some(_)) => "the provider replicates between regions asynchronously",
        };
        let rpo = scenario_target(blueprint, cluster, ObjectiveKind::Rpo, Scenario::RegionLoss);
        let Some(rpo) = rpo.filter(|rpo| rpo.time == Duration::from_secs(0)) else {
            continue;
        };
        findings.push(
            RULE.finding(
                Place::Value(path!["postgres", cluster.name, "crossRegion", "to"].index(0)),
                format!(
                    "`{}` loses its unreplicated commits when `{}` is lost",
                    cluster.name,
                    blueprint.primary().name
                ),
            )
            .label("always asynchronous")
            .also(Place::Value(rpo.at), "the RPO for this loss is 0")
            .because(format!("no commit waits for another region: {why}"))
            .fix("set `scenarios: {region-loss: {rpo: 1m}}`, or the loss that you can accept"),
        );
    }
}

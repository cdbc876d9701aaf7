//! The region failover relies on a logical subscriber, which is not a standby.
//!
//! # What it finds
//! `crossRegion.mode: logical`, a recovery time or point objective that applies to the loss of a region, and a `strategy` in
//! which the other region takes over. With `backup-and-restore` the region is rebuilt from backups, and nothing is reported.
//!
//! # Why it matters
//! A subscriber cannot be promoted. It lacks later schema changes and the state of sequences, so the first insert after a
//! failover fails with a duplicate key. You must repair it by hand during the outage.
//!
//! # Example
//! ```yaml
//! objectives: {rto: 30m}
//! strategy: active-passive
//! postgres:
//!   main: {crossRegion: {mode: logical, to: [south], endpoints: {…}}}
//! ```
//!
//! # Fix
//! Set `mode: streaming-standby`. A standby replicates everything and is promoted with one command. If you need only some
//! tables, add a subscription outside hagen.
//!
//! # Source
//! F-PG-07, F-PG-08 (measured); PostgreSQL, logical replication, restrictions.

use crate::assess::survival::standby::subscriber_requirement;
use crate::blueprint::raw::Scenario;
use crate::plan::targets::{ObjectiveKind, scenario_target};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG028",
    name: "subscriber-taken-for-a-standby",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &["postgres.*.crossRegion.mode", "strategy", "objectives.scenarios"],
    check: Check::Blueprint(find_subscribers_used_as_standbys),
};

fn find_subscribers_used_as_standbys(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint
        .postgres
        .iter()
        .filter(|cluster| subscriber_requirement(blueprint, cluster).is_some())
    {
        let of = |objective| scenario_target(blueprint, cluster, objective, Scenario::RegionLoss);
        let Some(target) = of(ObjectiveKind::Rto).or_else(|| of(ObjectiveKind::Rpo)) else {
            continue;
        };
        let at = path!["postgres", cluster.name, "crossRegion", "mode"];
        findings.push(
            RULE.finding(
                Place::Value(at.clone()),
                format!(
                    "no region can take over `{}` when `{}` is lost",
                    cluster.name,
                    blueprint.primary().name
                ),
            )
            .label("a subscriber, which cannot be promoted")
            .also(Place::Value(target.at), "the objective for the loss of a region")
            .also(Place::Value(path!["strategy"]), "another region must take over")
            .because(
                "a subscriber has neither later schema changes nor sequences: its first insert fails with a duplicate \
                 key (F-PG-08)",
            )
            .fix("set `mode: streaming-standby`")
            .edit(at, "streaming-standby"),
        );
    }
}

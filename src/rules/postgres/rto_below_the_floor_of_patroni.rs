//! The RTO is shorter than the fastest failover that Patroni can guarantee.
//!
//! # What it finds
//! The recovery time objective for the loss of the primary is below 20 s plus one router interval. 20 s is the shortest `ttl`
//! that Patroni accepts. The router sends clients to a new primary only after its second successful check.
//!
//! # Why it matters
//! The leader key stays valid for up to `ttl` after the primary is lost, and no member can take over before it expires. A drill
//! may be faster, because part of the `ttl` has already passed when the primary fails. The RTO must also be met in the worst
//! case.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main: {objectives: {scenarios: {primary-loss: {rto: 15s}}}}
//! ```
//!
//! # Fix
//! Declare an objective that covers the times of `hagen assess --explain primary-loss`.
//!
//! # Source
//! F-PT-01, X-PT-1, X-PT-7 (measured 15.9 to 20.0 s with `ttl` 20 s).

use crate::assess::scenarios::figures;
use crate::blueprint::raw::Scenario;
use crate::blueprint::units::Duration;
use crate::plan::targets::{ObjectiveKind, scenario_target};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG035",
    name: "rto-below-the-floor-of-patroni",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[
        "postgres.*.objectives.scenarios",
        "objectives.rto",
        "postgres.*.router.interval",
    ],
    check: Check::Blueprint(find_rto_below_patroni_minimum),
};

const FLOOR: u64 = 20_000;

fn find_rto_below_patroni_minimum(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let system = figures::unplanned_system(blueprint);
    for cluster in system.postgres().filter(|cluster| cluster.uses_patroni()) {
        let failover = figures::postgres_failover(&cluster, 1);
        // Without a router the Services follow the label that the new primary writes.
        let router = failover.worst_of("router").min(cluster.spec.router.interval).millis();
        let floor = Duration::from_millis(FLOOR + router);
        let Some(rto) = scenario_target(blueprint, &*cluster, ObjectiveKind::Rto, Scenario::PrimaryLoss) else {
            continue;
        };
        if cluster.member_count(blueprint.primary()) < 2 || rto.time >= floor {
            continue;
        }
        let router = Duration::from_millis(router);
        findings.push(
            RULE.finding(
                Place::Value(rto.at),
                format!("a failover of `{}` may take longer than {:#}", cluster.name, rto.time),
            )
            .identified_by(&[&cluster.name])
            .worse_if_lower(rto.time)
            .also(Place::Key(path!["postgres", cluster.name]), "Patroni runs it")
            .because(format!(
                "the leader key lives up to 20 s, the shortest `ttl` that Patroni accepts, + {router:#} until the \
                 router has seen two successful checks = {floor:#} (F-PT-01, X-PT-7)"
            ))
            .fix(format!(
                "a failover with these settings takes {}: set a longer RTO under `scenarios: {{primary-loss: …}}` \
                 to keep the other objectives",
                failover.time
            )),
        );
    }
}

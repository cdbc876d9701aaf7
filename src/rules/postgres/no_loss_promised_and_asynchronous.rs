//! The RPO is 0, but replication is asynchronous.
//!
//! # What it finds
//! A recovery point objective of 0 for the loss of a primary, zone, node or pod, with `replication: asynchronous`. No replication
//! mode helps a cluster with a single member, so K8024 reports that case.
//!
//! # Why it matters
//! Patroni promotes an asynchronous standby even if it lacks commits. Up to `maximumLag` of WAL is lost, plus the writes of the
//! last `ttl`. Applications have already seen these commits succeed.
//!
//! # Example
//! ```yaml
//! objectives: {rpo: 0s}
//! postgres:
//!   main: {replication: asynchronous}
//! ```
//!
//! # Fix
//! Set `replication: synchronous` (the default), `quorum` or `synchronous-strict`. Or declare the acceptable loss.
//!
//! # Source
//! X-PT-10: Patroni, docs/replication_modes.rst.

use crate::blueprint::PostgresRuntime;
use crate::blueprint::raw::Replication;
use crate::blueprint::units::Duration;
use crate::plan::targets::{FAILOVER, ObjectiveKind, strictest_target};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG006",
    name: "no-loss-promised-and-asynchronous",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[
        "postgres.*.replication",
        "postgres.*.members",
        "postgres.*.hosts",
        "objectives.rpo",
    ],
    check: Check::Blueprint(find_zero_rpo_with_asynchronous_replication),
};

fn find_zero_rpo_with_asynchronous_replication(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.is_self_hosted()) {
        let alone = cluster.member_count(blueprint.primary()) == 1;
        if alone || cluster.spec.replication() != Replication::Asynchronous {
            continue;
        }
        let rpo = strictest_target(blueprint, cluster, ObjectiveKind::Rpo, &FAILOVER);
        let Some(rpo) = rpo.filter(|rpo| rpo.time == Duration::from_secs(0)) else {
            continue;
        };
        let lag = cluster.spec.failover.maximum_lag;
        let place = path!["postgres", cluster.name, "replication"];
        findings.push(
            RULE.finding(
                Place::Value(place.clone()),
                format!("`{}` may lose commits in a failover, but its RPO is 0", cluster.name),
            )
            .label("commits do not wait for a standby")
            .also(
                Place::Value(rpo.at),
                format!("the objective for {}", rpo.scenario.name()),
            )
            .because(match cluster.runtime() {
                PostgresRuntime::Cnpg => {
                    "the operator promotes the most advanced standby, however much it lags (F-CN-122)".to_owned()
                }
                PostgresRuntime::Patroni | PostgresRuntime::External => format!(
                    "the promoted standby may lack {lag}B of WAL (`maximumLag`) and the writes of the last {:#} \
                     (`ttl`) (X-PT-10)",
                    cluster.spec.failover.ttl
                ),
            })
            .fix("set `replication: synchronous`, or an objective above 0 for that loss")
            .edit(place, "synchronous"),
        );
    }
}

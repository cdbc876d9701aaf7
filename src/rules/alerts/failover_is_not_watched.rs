//! No alert detects that the next failover would fail.
//!
//! # What it finds
//! An override turns off an alert on a precondition of failover: the leader, standbys that follow, the quorum of etcd, slots that
//! keep WAL, the shards and primaries of Redis, the router that knows the primary. Alerts that hagen does not render for a
//! blueprint cannot be turned off (BP090). In files: a configuration of Patroni, of etcd, of a Redis Cluster or of Sentinel,
//! together with alerting rules that do not monitor its leader, its instances or its quorum.
//!
//! # Why it matters
//! After the first failure the system still serves requests, but it has no redundancy for a second one. Only these alerts show
//! that.
//!
//! # Example
//! ```yaml
//! monitoring:
//!   alerts:
//!     PostgresStandbysMissing: {enabled: false}
//! ```
//!
//! # Fix
//! Remove the override. Use `for` and `severity` to make an alert less noisy without disabling it.
//!
//! # Source
//! R-AL-10, R-AL-20, R-AL-23.

use crate::rules::prelude::*;
use crate::scan::prometheus::lacks_alert_on;

pub(crate) static RULE: Rule = Rule {
    id: "AL010",
    name: "failover-is-not-watched",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &["monitoring.alerts.*.enabled"],
    check: Check::Both(find_unmonitored_failover, find_unmonitored_failover_in_files),
};

/// The alerts, and what nobody notices without each.
const FAILOVER_ALERTS: [(&str, &str); 17] = [
    (
        "EtcdMemberMissing",
        "that etcd cannot tolerate the loss of another member",
    ),
    ("EtcdQuorumLost", "that etcd has lost its quorum"),
    ("HaproxyPrimaryMissing", "that the router knows no primary"),
    ("PatroniMemberMissing", "that a Patroni member is missing"),
    ("PostgresLeaderMissing", "that there is no leader"),
    ("PostgresSlotInactive", "that an inactive slot retains WAL"),
    (
        "PostgresSlotNearlyLost",
        "that a standby is about to lose the WAL it needs",
    ),
    ("PostgresStandbyBehind", "that no standby can take over"),
    ("PostgresStandbysMissing", "that standbys are missing"),
    (
        "PostgresSynchronousStandbyMissing",
        "that the synchronous standby is missing",
    ),
    ("PostgresWriterCount", "that two regions accept writes"),
    ("RedisClusterDown", "that the cluster refuses commands"),
    ("RedisPrimaryCount", "that a primary is missing"),
    ("RedisReplicaMissing", "that a shard has no replica any more"),
    ("RedisSentinelQuorumLost", "that the sentinels could not fail over"),
    ("RedisSlotsNotServed", "that a shard is lost"),
    ("StandbyRegionCutOff", "that the standby region no longer receives data"),
];

fn find_unmonitored_failover(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let Some(monitoring) = blueprint.spec.prometheus() else {
        return;
    };
    for (name, _) in monitoring.alerts.iter().filter(|(_, own)| own.enabled == Some(false)) {
        let Some((_, what)) = FAILOVER_ALERTS.iter().find(|(known, _)| known == name) else {
            continue;
        };
        findings.push(
            RULE.finding(
                Place::Value(path!["monitoring", "alerts", name, "enabled"]),
                format!("no alert reports {what}"),
            )
            .label("turned off")
            .because("without the alert, you discover the problem only during a failover (R-AL-10)")
            .fix("remove `enabled`, and set a longer `for` if the alert is noisy"),
        );
    }
}

/// The file kind, name, identifying key and metric prefixes of each failover mechanism.
const MECHANISMS: [(Kind, &str, &str, &[&str]); 4] = [
    (
        Kind::Patroni,
        "Patroni",
        "scope",
        &[
            "patroni_",
            "pg_replication_is_replica",
            "pg_stat_replication",
            "pg_replication_slot",
        ],
    ),
    (Kind::Etcd, "etcd", "initial-cluster", &["etcd_"]),
    (
        Kind::Redis,
        "Redis Cluster",
        "cluster-enabled",
        &[
            "redis_cluster_",
            "redis_instance_info",
            "redis_connected_slaves",
            "redis_master_link",
        ],
    ),
    (Kind::Sentinel, "Sentinel", "sentinel", &["redis_sentinel_"]),
];

fn find_unmonitored_failover_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for (kind, name, key, metrics) in MECHANISMS {
        let own = files.of(kind).find_map(|file| file.entry(key));
        let Some(entry) = own.filter(|entry| kind != Kind::Redis || is_on(entry)) else {
            continue;
        };
        if !lacks_alert_on(files, metrics) {
            continue;
        }
        findings.push(
            RULE.finding(
                Place::Span(entry.key_span),
                format!("no alert fires when {name} can no longer fail over"),
            )
            .label("no alerting rule among these files monitors it")
            .because(
                "after the first failure the system still serves requests, but has no redundancy for a second one \
                 (R-AL-10)",
            )
            .fix(format!(
                "add alerts on its leader, its instances and its lag, using `{}…`",
                metrics[0]
            )),
        );
    }
}

fn is_on(entry: &crate::document::node::Entry) -> bool {
    entry
        .value
        .scalar()
        .is_some_and(|scalar| scalar.text.split_whitespace().next() == Some("yes"))
}

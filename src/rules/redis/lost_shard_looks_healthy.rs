//! Redis keeps serving after it loses a shard, and no alert detects the loss.
//!
//! # What it finds
//! A Redis has `requireFullCoverage: false`, the default, and `monitoring.alerts` disables `RedisSlotsNotServed`. hagen does not
//! read the source code of clients, so it cannot tell whether they handle `CLUSTERDOWN`. The rule skips a blueprint without
//! `monitoring`, which has no alerts at all.
//!
//! In files: `cluster-require-full-coverage no` with `cluster-enabled yes`, together with Prometheus rules that do not monitor
//! the slots of the cluster (no expression with `cluster_slots`).
//!
//! # Why it matters
//! With partial coverage the cluster's own state stays `ok` while every key of the lost shard fails: a third of all users with
//! three shards. The other alerts of Redis may not fire either.
//!
//! # Example
//! ```yaml
//! redis:
//!   sessions: {requireFullCoverage: false, memory: 2Gi}
//! monitoring:
//!   runbooks: https://runbooks.example.org
//!   alerts: {RedisSlotsNotServed: {enabled: false}}
//! ```
//!
//! # Fix
//! Leave the alert on, or set `requireFullCoverage: true`: then the whole cluster stops, visibly.
//!
//! # Source
//! F-RD-11: redis.conf, `cluster-require-full-coverage`; R-AL-23 (measured: `cluster_state` stays ok).

use super::config_files::{first_argument, is_on};
use super::servers::redis_settings;
use crate::blueprint::raw::Topology;
use crate::rules::prelude::*;
use crate::scan::prometheus::lacks_alert_on;

pub(crate) static RULE: Rule = Rule {
    id: "RD012",
    name: "lost-shard-looks-healthy",
    group: Group::Redis,
    level: Level::Warning,
    security: false,
    fields: &["redis.*.requireFullCoverage", "monitoring.alerts.*.enabled"],
    check: Check::Both(
        find_unmonitored_partial_coverage,
        find_unmonitored_partial_coverage_in_files,
    ),
};

/// The alert that sees a lost shard.
const ALERT: &str = "RedisSlotsNotServed";

fn find_unmonitored_partial_coverage(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let alert = blueprint
        .spec
        .prometheus()
        .and_then(|monitoring| monitoring.alerts.get(ALERT));
    if alert.is_none_or(|alert| alert.enabled != Some(false)) {
        return;
    }
    let partial = blueprint.redis.iter().filter(|redis| {
        redis.is_self_hosted() && redis.spec.topology() == Topology::Cluster && !redis.spec.require_full_coverage()
    });
    let names: Vec<&str> = partial.map(|redis| redis.name.as_str()).collect();
    let Some(first) = names.first() else { return };
    let at = path!["monitoring", "alerts", ALERT, "enabled"];
    findings.push(
        RULE.finding(
            Place::Value(at.clone()),
            format!("no alert detects the loss of a shard of `{}`", names.join("`, `")),
        )
        .label("the alert for this loss is disabled")
        .also(
            Place::Value(path!["redis", first, "requireFullCoverage"]),
            "it keeps serving after a shard is lost",
        )
        .because("its state stays ok while every key of the lost shard fails (F-RD-11, R-AL-23)")
        .fix("leave the alert on")
        .edit(at, true),
    );
}

fn find_unmonitored_partial_coverage_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    if !lacks_alert_on(files, &["cluster_slots"]) {
        return;
    }
    for file in redis_settings(files)
        .into_iter()
        .map(|settings| settings.file)
        .filter(|file| is_on(file, "cluster-enabled"))
    {
        let Some((entry, _)) = first_argument(file, "cluster-require-full-coverage").filter(|(_, word)| *word == "no")
        else {
            continue;
        };
        findings.push(
            RULE.finding(Place::Span(entry.value.span), "no alert detects the loss of a shard")
                .label("it keeps serving after a shard is lost")
                .because(
                    "its state stays ok while every key of the lost shard fails, and no alert monitors its slots \
                     (F-RD-11, R-AL-23)",
                )
                .fix("add an alert on `redis_cluster_slots_ok < 16384`, or set `cluster-require-full-coverage yes`"),
        );
    }
}

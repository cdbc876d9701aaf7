//! The Redis node timeout is too short for stability or too long for the RTO.
//!
//! # What it finds
//! `nodeTimeout` below one second (below 500 ms it is refused, BP111), or `2 × nodeTimeout + 4.3 s` above the RTO for the loss of a
//! node, a zone or a primary; under Sentinel `nodeTimeout + 7 s`. Without an RTO or without replicas, the rule checks only the
//! lower limit. In a cluster, each replica of a shard after the first adds a second.
//!
//! In files: `cluster-node-timeout` or Sentinel's `down-after-milliseconds` is below a second or above a minute.
//!
//! # Why it matters
//! A node that does not answer within the timeout counts as failed. Below a second a fork or network congestion can trigger a
//! failover, and each failover loses unreplicated writes. But no failover starts before the timeout expires, so the timeout is
//! the largest part of a failover.
//!
//! # Example
//! ```yaml
//! objectives: {rto: 30s}
//! redis:
//!   sessions:
//!     nodeTimeout: 15s   # 2 × 15 s + 4.3 s = 34.3 s
//! ```
//!
//! # Fix
//! Use a timeout of 2 to 5 seconds.
//!
//! # Source
//! X-RD-2, X-RD-7; measured: 6.8 to 9.5 s with 5 s, 2.9 to 4.6 s with 2 s.

use super::config_files::{first_argument, is_on};
use super::contents::target_item;
use super::servers::{redis_settings, sentinel_lines};
use crate::assess::scenarios::figures;
use crate::blueprint::Redis;
use crate::blueprint::raw::Scenario;
use crate::blueprint::units::Duration;
use crate::plan::targets;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RD011",
    name: "node-timeout-misses-its-purpose",
    group: Group::Redis,
    level: Level::Warning,
    security: false,
    fields: &["redis.*.nodeTimeout", "redis.*.objectives.rto", "objectives.rto"],
    check: Check::Both(find_unsuitable_node_timeouts, find_unsuitable_node_timeouts_in_files),
};

/// The shortest timeout that a busy node outlives.
const MIN_TIMEOUT: Duration = Duration::from_secs(1);

fn find_unsuitable_node_timeouts(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let system = figures::unplanned_system(blueprint);
    for redis in system.redis().filter(|redis| redis.is_self_hosted()) {
        if redis.spec.node_timeout() < MIN_TIMEOUT {
            findings.push(short_timeout_finding(&redis));
        } else if redis.spec.replicas_per_shard() > 0 {
            findings.extend(check_against_rto(blueprint, &redis));
        }
    }
}

fn short_timeout_finding(redis: &Redis) -> Diagnostic {
    let at = path!["redis", redis.name, "nodeTimeout"];
    let timeout = redis.spec.node_timeout();
    RULE.finding(
        Place::Value(at),
        format!("healthy nodes of `{}` may fail over", redis.name),
    )
    .label(format!("a node counts as failed after {timeout:#}"))
    .because(
        "a fork, a slow command or network congestion can take that long, and a failover loses unreplicated \
         writes (F-RD-03, X-RD-4)",
    )
    .fix("set `nodeTimeout: 2s` or more: a failover then takes about 8 s at most")
}

fn check_against_rto(blueprint: &Blueprint, redis: &figures::SystemPart<'_, Redis>) -> Option<Diagnostic> {
    let item = target_item(redis);
    let scenarios = [Scenario::NodeLoss, Scenario::PrimaryLoss, Scenario::ZoneLoss];
    let targets = scenarios
        .into_iter()
        .filter_map(|scenario| targets::rto(blueprint, &item, Some(scenario)));
    let rto = targets.min_by_key(|rto| rto.value)?;
    let timeout = redis.spec.node_timeout();
    // Under Sentinel: until every sentinel names the new primary.
    let sentinel = redis.spec.is_sentinel();
    let failover = figures::redis_failover(redis);
    let elected = failover.worst_of("node-timeout").millis() + failover.worst_of("redis-election").millis();
    let (takes, timeouts) = if sentinel {
        (Duration::from_millis(elected), 1)
    } else {
        (failover.worst(), 2)
    };
    if takes <= rto.value {
        return None;
    }
    let rest = Duration::from_millis(takes.millis().saturating_sub(timeouts * timeout.millis()));
    let most = rto.value.millis().saturating_sub(rest.millis()) / timeouts;
    let least = Duration::from_millis(timeouts * MIN_TIMEOUT.millis() + rest.millis());
    let fix = if most < MIN_TIMEOUT.millis() {
        format!("increase the RTO: with the shortest sensible timeout of 1 s a failover takes up to {least:#}")
    } else {
        format!("set `nodeTimeout: {}` or less", Duration::from_millis(most / 100 * 100))
    };
    let at = item.at.key("nodeTimeout");
    Some(
        RULE.finding(
            Place::Value(at),
            format!(
                "a failover of `{}` may take {:#}, but its RTO is {:#}",
                redis.name,
                failover.worst(),
                rto.value
            ),
        )
        .identified_by(&[&redis.name])
        .worse_if_higher(failover.worst())
        .worse_if_lower(rto.value)
        .label(format!("{timeout:#} until a node counts as failed"))
        .also(Place::Value(rto.at), format!("{:#} at most", rto.value))
        .because(if sentinel {
            format!(
                "{timeout:#} + {rest:#} = {takes:#} until every sentinel reports the new primary; a split vote and the \
                 clients add the rest (X-RD-7)"
            )
        } else {
            format!(
                "2 × {timeout:#} + {rest:#} = {takes:#} from the loss of a primary until clients write again (X-RD-2)"
            )
        })
        .fix(fix),
    )
}

fn find_unsuitable_node_timeouts_in_files(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    const OF_CLUSTER: &str = "cluster-node-timeout";
    let nodes = redis_settings(view)
        .into_iter()
        .filter(|node| is_on(node.file, "cluster-enabled"));
    let nodes = nodes
        .filter_map(|node| first_argument(node.file, OF_CLUSTER))
        .map(|(at, text)| (OF_CLUSTER, at, text));
    let sentinels = view.written_settings(Kind::Sentinel).flat_map(sentinel_lines);
    let sentinels = sentinels.filter(|line| line.option == "down-after-milliseconds");
    for (name, entry, text) in nodes.chain(sentinels.map(|line| (line.option, line.entry, line.value))) {
        let (title, why) = match text.parse::<u64>() {
            Ok(millis) if millis < MIN_TIMEOUT.millis() => (
                "healthy nodes may fail over",
                "a fork, a slow command or network congestion can take that long, and a failover loses \
                 unreplicated writes (F-RD-03, X-RD-4)",
            ),
            Ok(60_001..) => (
                "a failover waits for more than a minute",
                "writes fail until then (F-RD-03, F-RD-18)",
            ),
            _ => continue,
        };
        findings.push(
            RULE.finding(Place::Span(entry.value.span), title)
                .label(format!("a node counts as failed after {text} ms"))
                .because(why)
                .fix(format!("set `{name}` to between 2000 and 15000")),
        );
    }
}

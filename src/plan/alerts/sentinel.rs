//! The sentinels of Redis: whether they answer, see a quorum, and name one primary.

use super::context::AlertContext;
use super::model::{AlertRule, TestSeries, constant_series};
use super::promql::MetricLabels;
use crate::blueprint::Redis;
use crate::blueprint::placement::majority;
use crate::blueprint::raw::Severity;
use crate::blueprint::redis_router::longest_vacancy;
use crate::blueprint::units::Duration;
use crate::path;

/// The alerts about the sentinels of a store.
pub(super) fn sentinel_alerts(context: &AlertContext<'_>, store: &Redis) -> Vec<AlertRule> {
    let name = &store.name;
    let scope = context.sentinel_scope(store);
    let about = context.store_labels("redis", name);
    let origin = path!["redis", name];
    let count = scope.instance_count();
    let majority = majority(count);
    let alert = |alert: &'static str, severity, expr: String| {
        AlertRule::new(alert, severity, expr).about(about.clone(), &origin)
    };
    // One series per sentinel: 0 for the first `zeros`, and 1 for the rest.
    let of_each = |metric: &str, more: &[(&str, &str)], zeros: usize| -> Vec<TestSeries> {
        (0..count)
            .map(|at| constant_series(scope.series(metric, at, more), u64::from(at >= zeros)))
            .collect()
    };
    let seen = [("master_name", name.as_str())];
    let up = scope.metric("redis_up");
    let quorum = scope.metric("redis_sentinel_master_ckquorum_status");
    let status = scope.metric("redis_sentinel_master_status");
    let named = |hosts: [&str; 2]| -> Vec<TestSeries> {
        let status_series = |at: usize| {
            let more = [
                ("master_address", hosts[usize::from(at > 0)]),
                ("master_name", name.as_str()),
                ("master_status", "ok"),
            ];
            constant_series(scope.series("redis_sentinel_master_status", at, &more), 1)
        };
        (0..count).map(status_series).collect()
    };
    let first = "10.0.0.1:6379";
    let other = "10.0.0.2:6379";
    let mut alerts = vec![
        alert(
            "RedisSentinelDown",
            Severity::Warning,
            format!("(sum({up}) or vector(0)) < {count}"),
        )
        .for_minutes(5)
        .annotations(
            format!("Fewer sentinels of Redis {name} answer than declared"),
            format!(
                "With fewer than {majority} sentinels, a failover cannot start and clients cannot discover a new \
                 primary."
            ),
        )
        .threshold_reason(format!("{count} sentinels are declared"))
        .test_fires("one is down", of_each("redis_up", &[], 1), MetricLabels::new())
        .test_silent("all answer", of_each("redis_up", &[], 0))
        .fires_without_series(MetricLabels::new()),
        alert(
            "RedisSentinelQuorumLost",
            Severity::Critical,
            format!("(sum({quorum}) or vector(0)) < {majority}"),
        )
        .for_minutes(2)
        .annotations(
            format!("The sentinels of Redis {name} have no quorum for a failover"),
            "Fewer than a majority of the sentinels reach enough others to declare the primary down and authorise \
             a failover. If the primary fails now, no replica takes over (F-RD-18).",
        )
        .threshold_reason(format!("{majority} of {count} sentinels must see a quorum (R-RD-25)"))
        .test_fires(
            "too few see one",
            of_each("redis_sentinel_master_ckquorum_status", &seen, count - majority + 1),
            MetricLabels::new(),
        )
        .test_silent(
            "enough see one",
            of_each("redis_sentinel_master_ckquorum_status", &seen, count - majority),
        )
        .fires_without_series(MetricLabels::new()),
        alert(
            "RedisSentinelsDisagree",
            Severity::Critical,
            format!("count(count by (master_address) ({status})) > 1"),
        )
        .for_minutes(2)
        .annotations(
            format!("The sentinels of Redis {name} report different primaries"),
            "Clients of different sentinels write to different nodes, and the writes to one of these nodes are \
             lost (X-RD-4). After a normal failover, all sentinels report the new primary within seconds.",
        )
        .threshold_reason("every sentinel learns of a failover within 2 s (F-RD-20)")
        .test_fires("two are named", named([first, other]), MetricLabels::new())
        .test_silent("one is named", named([first, first])),
    ];
    if context.blueprint.has_redis_router(store) {
        alerts.push(router_alert(context, store));
    }
    alerts
}

fn router_alert(context: &AlertContext<'_>, store: &Redis) -> AlertRule {
    const METRIC: &str = "haproxy_backend_active_servers";
    let name = &store.name;
    let scope = context.redis_router_scope(store);
    let active = scope.select(METRIC, &["proxy=\"primary\""]);
    let series = |servers: u64| {
        vec![constant_series(
            scope.series(METRIC, 0, &[("proxy", "primary")]),
            servers,
        )]
    };
    let failover = longest_vacancy(store).millis().div_ceil(1000);

    AlertRule::new(
        "RedisRouterPrimaryMissing",
        Severity::Critical,
        format!("(min({active}) or vector(0)) < 1"),
    )
    .about(context.store_labels("redis", name), &path!["redis", name])
    .hold(Duration::from_secs(failover.div_ceil(60) * 60))
    .annotations(
        format!("A router of Redis {name} finds no primary"),
        "A router has had no primary for longer than a failover takes, or no router runs. A router needs answers \
             from a majority of the sentinels and from the primary. Its log shows which check fails.",
    )
    .threshold_reason(format!(
        "a failover through the router takes at most {failover} s (X-RD-7, X-RD-30)"
    ))
    .test_fires("no server is active", series(0), MetricLabels::new())
    .test_silent("one server is active", series(1))
    .fires_without_series(MetricLabels::new())
}

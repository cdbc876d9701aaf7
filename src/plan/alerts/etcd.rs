//! etcd, where Patroni keeps its leader key: quorum, members, changes of leader, space, disk.

use super::context::AlertContext;
use super::model::{AlertRule, TestSeries, Values, constant_series, counter_series};
use super::postgres::concat_series;
use super::promql::{MetricLabels, MetricScope, labels};
use crate::blueprint::placement::majority;
use crate::blueprint::raw::Severity;
use crate::blueprint::units::Duration;
use crate::path;
use crate::plan::alert_timing;

/// The alerts about the etcd clusters of a region.
pub(crate) fn etcd_alerts(context: &AlertContext<'_>) -> Vec<AlertRule> {
    let mut alerts = Vec::new();
    for cluster in context
        .blueprint
        .postgres
        .iter()
        .filter(|p| p.uses_patroni() && p.role(context.region).is_some())
    {
        if cluster.etcd_count(context.region) == 0 {
            continue;
        }
        let scope = context.etcd_scope(cluster);
        let origin = path!["postgres", &cluster.name, "consensus"];
        let about = context.store_labels("etcd", &cluster.name);
        let own = [
            quorum_alert(&cluster.name, &scope),
            leaderless_alert(&cluster.name, &scope),
            member_missing_alert(&cluster.name, &scope),
            leader_changes_alert(&cluster.name, &scope),
            space_alert(&cluster.name, &scope),
        ];
        alerts.extend(own.into_iter().map(|alert| alert.about(about.clone(), &origin)));
        alerts.push(slow_disk_alert(context, &cluster.name, &scope).about(about, &origin));
    }
    alerts
}

fn member_series(scope: &MetricScope, metric: &str, values: &[u64]) -> Vec<TestSeries> {
    let value = |at: usize| values.get(at).or(values.last()).copied().unwrap_or(0);
    (0..scope.instance_count())
        .map(|at| constant_series(scope.series(metric, at, &[]), value(at)))
        .collect()
}

fn instance_label(scope: &MetricScope, at: usize) -> MetricLabels {
    labels(&[("instance", &scope.labels_of(at).remove("instance").unwrap_or_default())])
}

fn quorum_alert(name: &str, scope: &MetricScope) -> AlertRule {
    let leader = scope.metric("etcd_server_has_leader");
    let count = scope.instance_count();
    let majority = majority(scope.instance_count());
    // The first `knowing` members report a leader.
    let with_leader = |knowing: usize| -> Vec<TestSeries> {
        let values: Vec<u64> = (0..count).map(|at| u64::from(at < knowing)).collect();
        member_series(scope, "etcd_server_has_leader", &values)
    };
    let mut alert = AlertRule::new(
        alert_timing::ETCD_QUORUM_LOST.name,
        Severity::Critical,
        format!("(count({leader} == 1) or vector(0)) < {majority}"),
    )
    .hold(alert_timing::ETCD_QUORUM_LOST.hold)
    .annotations(
        format!("The etcd of PostgreSQL {name} has no quorum"),
        "Fewer than a majority of the members have a leader, or no member answers. Without quorum, Patroni cannot \
         promote a standby. Without failsafe mode, the primary also stops accepting writes (X-PT-5).",
    )
    .threshold_reason(format!("{majority} of {count} members are a majority"))
    .test_fires(
        "the survivor has no leader",
        vec![constant_series(scope.series("etcd_server_has_leader", 0, &[]), 0)],
        MetricLabels::new(),
    )
    .test_fires(
        "one less than a majority has a leader",
        with_leader(majority - 1),
        MetricLabels::new(),
    )
    .test_silent("all have a leader", with_leader(count))
    .fires_without_series(MetricLabels::new());
    if count > majority {
        alert = alert.test_silent("only a majority has a leader", with_leader(majority));
    }
    alert
}

/// One member that is cut off from the others: the majority goes on without it.
fn leaderless_alert(name: &str, scope: &MetricScope) -> AlertRule {
    let leader = scope.metric("etcd_server_has_leader");
    let own = instance_label(scope, 0);
    AlertRule::new(
        "EtcdMemberWithoutLeader",
        Severity::Warning,
        format!("min by (instance) ({leader}) == 0"),
    )
    .for_minutes(2)
    .annotations(
        format!("An etcd member of PostgreSQL {name} has no leader"),
        "{{ $labels.instance }} is cut off from the other members, or has just started and not joined. It does \
         not count towards the majority. Patroni uses another member.",
    )
    .threshold_reason("every member has a leader")
    .test_fires(
        "one has no leader",
        member_series(scope, "etcd_server_has_leader", &[0, 1]),
        own,
    )
    .test_silent(
        "all have a leader",
        member_series(scope, "etcd_server_has_leader", &[1]),
    )
}

fn member_missing_alert(name: &str, scope: &MetricScope) -> AlertRule {
    let leader = scope.metric("etcd_server_has_leader");
    let count = scope.instance_count();
    let mut one_less = member_series(scope, "etcd_server_has_leader", &[1]);
    one_less.pop();
    AlertRule::new(
        "EtcdMemberMissing",
        Severity::Warning,
        format!("(count({leader}) or vector(0)) < {count}"),
    )
    .for_minutes(3)
    .annotations(
        format!("Fewer etcd members of PostgreSQL {name} answer than declared"),
        format!(
            "{count} members tolerate the loss of {}. One is already down or is not scraped.",
            (count - 1) / 2
        ),
    )
    .threshold_reason(format!("{count} members are declared"))
    .test_fires("one is gone", one_less, MetricLabels::new())
    .test_silent("all answer", member_series(scope, "etcd_server_has_leader", &[1]))
    .fires_without_series(MetricLabels::new())
}

fn leader_changes_alert(name: &str, scope: &MetricScope) -> AlertRule {
    let seen = scope.metric("etcd_server_leader_changes_seen_total");
    let series = |values: Values| -> Vec<TestSeries> {
        let for_member = |at| TestSeries {
            name: scope.series("etcd_server_leader_changes_seen_total", at, &[]),
            values: values.clone(),
        };
        (0..scope.instance_count()).map(for_member).collect()
    };
    AlertRule::new(
        "EtcdLeaderChanges",
        Severity::Warning,
        format!("max(increase({seen}[15m])) > 3"),
    )
    .for_minutes(5)
    .annotations(
        format!("The etcd of PostgreSQL {name} changes its leader too often"),
        "The leader changed more than three times in 15 min, because of a slow disk or a bad network. Patroni \
         can lose its leader key at each change.",
    )
    .threshold_reason("3 in 15 min")
    .test_fires(
        "a change every other minute",
        series(Values::Grows("0.5".to_owned())),
        MetricLabels::new(),
    )
    .test_silent("none", series(Values::Constant("1".to_owned())))
}

fn space_alert(name: &str, scope: &MetricScope) -> AlertRule {
    let used = scope.metric("etcd_mvcc_db_total_size_in_bytes");
    let most = scope.metric("etcd_server_quota_backend_bytes");
    let with = |bytes: u64| {
        concat_series(
            vec![constant_series(
                scope.series("etcd_mvcc_db_total_size_in_bytes", 0, &[]),
                bytes,
            )],
            vec![constant_series(
                scope.series("etcd_server_quota_backend_bytes", 0, &[]),
                1000,
            )],
        )
    };
    AlertRule::new(
        "EtcdSpaceLow",
        Severity::Warning,
        format!("max by (instance) ({used})\n/ on (instance)\nmax by (instance) ({most})\n> 0.8"),
    )
    .for_minutes(10)
    .annotations(
        format!("The etcd of PostgreSQL {name} is nearly full"),
        "{{ $labels.instance }} has used 80 % of its quota. A full etcd accepts no writes, so Patroni cannot renew \
         its leader key. Compact and defragment etcd.",
    )
    .threshold_reason("80 % of the quota")
    .test_fires("nine tenths", with(900), instance_label(scope, 0))
    .test_silent("nearly nothing", with(3))
}

fn slow_disk_alert(context: &AlertContext<'_>, name: &str, scope: &MetricScope) -> AlertRule {
    let limit = context.time_threshold("EtcdDiskSlow", Duration::from_millis(100));
    let bucket = scope.metric("etcd_disk_wal_fsync_duration_seconds_bucket");
    let expr = format!(
        "histogram_quantile(0.99, sum by (instance, le) (rate({bucket}[{}]))) > {}",
        context.rate_window(),
        super::time::format_seconds(limit)
    );
    // Everything falls into the bucket that ends at twice the limit, or into one far below it.
    let into = |upper: u64| -> Vec<TestSeries> {
        let edges = [
            limit.millis() / 100,
            limit.millis() / 10,
            limit.millis(),
            limit.millis() * 2,
        ];
        let le = |millis: u64| super::time::format_seconds(Duration::from_millis(millis.max(1)));
        let series = |le: &str, by: u64| {
            counter_series(
                scope.series("etcd_disk_wal_fsync_duration_seconds_bucket", 0, &[("le", le)]),
                by,
            )
        };
        let mut all: Vec<TestSeries> = edges
            .iter()
            .map(|edge| series(&le(*edge), if *edge >= upper { 600 } else { 0 }))
            .collect();
        all.push(series("+Inf", 600));
        all
    };
    AlertRule::new("EtcdDiskSlow", Severity::Warning, expr)
        .for_minutes(5)
        .time_based()
        .annotations(
            format!("The etcd of PostgreSQL {name} has a slow disk"),
            "The 99th percentile of the disk write time of {{ $labels.instance }} is above the threshold. Its \
             heartbeats are late, which leads to a leader change.",
        )
        .threshold_reason(context.threshold_reason("EtcdDiskSlow", "100 ms: etcd's heartbeat interval"))
        .test_fires("the disk is slow", into(limit.millis() * 2), instance_label(scope, 0))
        .test_silent("it is fast", into(limit.millis() / 10))
}

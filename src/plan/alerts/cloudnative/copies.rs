//! CloudNativePG alerts on replication, the WAL archive and backups.

use super::super::backup::has_pushgateway;
use super::super::context::AlertContext;
use super::super::model::{AlertRule, constant_series, counter_series};
use super::super::postgres::concat_series;
use super::super::promql::{MetricLabels, MetricScope, escape_regex, labels};
use super::super::replication::lag_limit;
use super::super::restore;
use super::super::time::{format_seconds, longest_gap, with_overdue_margin};
use super::{
    CONNECTION_LABELS, FLUSH, IN_RECOVERY, LAG, LAST_BACKUP, LEADERLESS_MINUTES, MonitoredCnpg, RECEIVES, REPLICA_MODE,
    UNFLUSHED, UNSENT, cnpg_clusters,
};
use crate::blueprint::cloudnative::REPLICATION;
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::raw::{Monitoring, PostgresBackup, Scenario, Severity};
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, Postgres, names};
use crate::path;
use crate::plan::alert_timing;
use crate::plan::alerts::global::{writer_count_advice, writer_regions};

const LAG_HOLD: Duration = alert_timing::CROSS_REGION_LAG.hold;

/// The alerts about the standbys in a region, and about the stream between regions.
pub(crate) fn replication_alerts(context: &AlertContext<'_>) -> Vec<AlertRule> {
    let mut all = Vec::new();
    for cluster in cnpg_clusters(context) {
        if cluster.scope.instance_count() > 1 {
            all.extend([
                standbys_missing_alert(&cluster),
                lag_alert(&cluster),
                inactive_slot_alert(&cluster),
            ]);
        }
        let others = cluster
            .spec
            .spec
            .cross_region
            .as_ref()
            .map_or(0, |cross| cross.to.len());
        if others > 0 {
            all.extend([cross_region_lag_alert(&cluster, others), cut_off_alert(&cluster)]);
        }
    }
    all
}

/// The lag at which an alert fires, and why.
fn lag_threshold(cluster: &MonitoredCnpg<'_>, alert: &str, scenario: Scenario) -> (Duration, String) {
    let context = &cluster.context;
    let spec = &cluster.spec.spec;
    let rpo = context
        .blueprint
        .targets(&spec.objectives, spec.tier.as_ref(), Some(scenario))
        .rpo;
    let (derived, why) = lag_limit(context, alert, rpo, LAG_HOLD);
    (
        context.time_threshold(alert, derived),
        context.threshold_reason(alert, why),
    )
}

fn standbys_missing_alert(cluster: &MonitoredCnpg<'_>) -> AlertRule {
    let wanted = cluster.scope.instance_count() - 1;
    cluster
        .alert(
            "PostgresStandbysMissing",
            Severity::Warning,
            format!(
                "(count({} == 1) or vector(0)) < {wanted}",
                cluster.per_instance(RECEIVES)
            ),
        )
        .for_minutes(5)
        .annotations(
            format!(
                "Fewer standbys of PostgreSQL {} stream than declared",
                cluster.spec.name
            ),
            "A standby is down, or it runs and receives no WAL. The cluster tolerates one failure fewer (R-AL-20).",
        )
        .threshold_reason(format!("{wanted} standbys are declared in this region"))
        .test_fires(
            "one does not stream",
            cluster.member_series(RECEIVES, &[0, 0, 1]),
            MetricLabels::new(),
        )
        .test_silent("all stream", cluster.member_series(RECEIVES, &[0, 1]))
}

/// The severity and threshold of ReplicationLag, and the reason for them.
pub(in crate::plan::alerts) fn allowed_lag(cluster: &MonitoredCnpg<'_>) -> (Severity, Duration, String) {
    const NAME: &str = "ReplicationLag";
    if cluster.spec.spec.replication().is_synchronous() {
        let context = &cluster.context;
        let why = "30 s: commits wait for a standby, so its lag only delays a failover";
        return (
            Severity::Warning,
            context.time_threshold(NAME, Duration::from_secs(30)),
            context.threshold_reason(NAME, why),
        );
    }
    let (limit, why) = lag_threshold(cluster, NAME, Scenario::PrimaryLoss);
    (Severity::Critical, limit, why)
}

fn lag_alert(cluster: &MonitoredCnpg<'_>) -> AlertRule {
    let (severity, limit, why) = allowed_lag(cluster);
    cluster
        .alert(
            "ReplicationLag",
            severity,
            format!("max by (pod) ({}) > {}", cluster.metric(LAG), format_seconds(limit)),
        )
        .hold(LAG_HOLD)
        .time_based()
        .annotations(
            format!("A standby of PostgreSQL {} replays late", cluster.spec.name),
            "{{ $labels.pod }} has received WAL that it has not replayed. It returns old data, and a failover to it \
             takes longer.",
        )
        .threshold_reason(why)
        .test_fires(
            "one is behind",
            cluster.member_series(LAG, &[limit.secs() + 10, 0]),
            cluster.pod_label(0),
        )
        .test_silent("all are current", cluster.member_series(LAG, &[0]))
}

fn inactive_slot_alert(cluster: &MonitoredCnpg<'_>) -> AlertRule {
    const ACTIVE: &str = "cnpg_pg_replication_slots_active";
    let with = |member: usize, active: u64| {
        concat_series(
            vec![constant_series(
                cluster.scope.series(ACTIVE, member, &[("slot_name", "a")]),
                active,
            )],
            cluster.member_series(IN_RECOVERY, &[0, 1]),
        )
    };
    let expr = format!(
        "max by (slot_name) ({} and on (pod) {} == 0) == 0",
        cluster.metric(ACTIVE),
        cluster.metric(IN_RECOVERY)
    );
    cluster
        .alert("PostgresSlotInactive", Severity::Warning, expr)
        .for_minutes(15)
        .annotations(
            format!("A replication slot of PostgreSQL {} has no reader", cluster.spec.name),
            slot_consequence(cluster),
        )
        .threshold_reason("every slot of the primary has a reader")
        .test_fires(
            "a slot of the primary is idle",
            with(0, 0),
            labels(&[("slot_name", "a")]),
        )
        .test_silent("it is read", with(0, 1))
        .test_silent("a standby keeps a copy of a slot", with(1, 0))
}

fn slot_consequence(cluster: &MonitoredCnpg<'_>) -> &'static str {
    let merged = cluster.context.blueprint.merged_cluster(cluster.spec);
    let limit = cluster.spec.spec.parameters.get("max_slot_wal_keep_size");
    if merged.keeps(KeptGroup::Settings) && limit.is_none_or(|size| size.0 == "-1") {
        "The primary keeps WAL for {{ $labels.slot_name }} until its volume is full, because max_slot_wal_keep_size \
         sets no limit."
    } else {
        "The primary keeps WAL for {{ $labels.slot_name }}, up to max_slot_wal_keep_size. After that its reader needs \
         the archive or a new copy."
    }
}

/// A region that is cut off has no row on the primary, so its absence for as long as the allowed lag counts, too.
fn cross_region_lag_alert(cluster: &MonitoredCnpg<'_>, others: usize) -> AlertRule {
    let (limit, why) = lag_threshold(cluster, alert_timing::CROSS_REGION_LAG.name, Scenario::RegionLoss);
    let rows = cluster.region_connections(FLUSH);
    let diverged = cluster.diverged_regions();
    let window = Duration::from_secs(limit.secs().max(2 * cluster.context.monitoring.interval.secs())).go();
    let recent = cluster.distinct_by(CONNECTION_LABELS, format!("last_over_time({rows}[{window}])"));
    let with = |count: usize, lag: u64| {
        let row = |at: usize| {
            cluster
                .scope
                .series(FLUSH, 0, &[("usename", REPLICATION), ("client_port", &at.to_string())])
        };
        (0..count).map(|at| constant_series(row(at), lag)).collect()
    };
    let with_backlog = |unsent: u64, unflushed: u64| {
        let row = |metric| {
            cluster
                .scope
                .series(metric, 0, &[("usename", REPLICATION), ("client_port", "0")])
        };
        let backlog = vec![
            constant_series(row(UNSENT), unsent),
            constant_series(row(UNFLUSHED), unflushed),
        ];
        concat_series(with(others, 0), backlog)
    };
    let expr = format!(
        "max({rows}) > {}\nor\n(count({recent}) or vector(0)) < {others}\n\
         or\ncount({diverged})",
        format_seconds(limit)
    );
    let alert = cluster
        .alert(alert_timing::CROSS_REGION_LAG.name, Severity::Critical, expr)
        .hold(LAG_HOLD)
        .time_based()
        .annotations(
            format!("Another region lacks recent writes of PostgreSQL {}", cluster.spec.name),
            "A standby region receives WAL late, or does not stream. The loss of this region would lose those writes.",
        )
        .threshold_reason(why)
        .test_fires(
            "a region is behind",
            with(others, limit.secs() + 10),
            MetricLabels::new(),
        )
        .test_fires("a region does not stream", with(others - 1, 0), MetricLabels::new())
        .test_fires("a region has diverged", with_backlog(9000, 8000), MetricLabels::new())
        .test_silent("WAL is on its way", with_backlog(8000, 9000))
        .test_silent("all regions are current", with(others, 0));
    cluster.in_writer_region(alert)
}

fn cut_off_alert(cluster: &MonitoredCnpg<'_>) -> AlertRule {
    const FOLLOWERS: &str = "cnpg_pg_replication_streaming_replicas";
    // The member that follows the other region is the one from which the others stream.
    let leads = if cluster.scope.instance_count() > 1 {
        format!("\nand on (pod)\n{} > 0", cluster.metric(FOLLOWERS))
    } else {
        String::new()
    };
    let expr = format!(
        "max by (pod) ({}) == 0{leads}\nand on (pod)\n{} == 1",
        cluster.metric(RECEIVES),
        cluster.metric(REPLICA_MODE)
    );
    let with = |receives: u64, follows: u64| {
        [
            cluster.member_series(RECEIVES, &[receives, 1]),
            cluster.member_series(FOLLOWERS, &[1, 0]),
            cluster.member_series(REPLICA_MODE, &[follows]),
        ]
        .concat()
    };
    cluster
        .alert("StandbyRegionCutOff", Severity::Critical, expr)
        .for_minutes(LEADERLESS_MINUTES)
        .annotations(
            format!(
                "PostgreSQL {} no longer streams from the primary region",
                cluster.spec.name
            ),
            "The primary region is lost, or the network between the regions is. Find out which before anybody \
             promotes this region.",
        )
        .threshold_reason("the stream is down for longer than a failover in the primary region takes (F-CN-125)")
        .test_fires("nothing arrives", with(0, 1), cluster.pod_label(0))
        .test_silent("it streams", with(1, 1))
        .test_silent("this region writes", with(0, 0))
}

/// The alerts about the archive and the backups, and remarks on what is left out.
pub(crate) fn backup_alerts(context: &AlertContext<'_>) -> (Vec<AlertRule>, Vec<String>) {
    let mut all = Vec::new();
    let mut remarks = Vec::new();
    for cluster in cnpg_clusters(context) {
        let Some(backup) = &cluster.spec.spec.backup else {
            continue;
        };
        all.extend([
            archive_failing_alert(&cluster),
            archive_stopped_alert(&cluster),
            backup_overdue_alert(&cluster, backup),
        ]);
        // The job is suspended in a standby region until the next render, whichever region writes.
        all.extend(
            restore::restore_alerts(context, cluster.spec)
                .into_iter()
                .filter(|_| context.region.is_primary()),
        );
        let gap = match &backup.verify {
            None => "backup.verify is not set, so no alert says whether a backup can be restored",
            Some(_) if !context.region.is_primary() => "only the primary region tests a restore from its archive",
            Some(_) if has_pushgateway(context) => continue,
            Some(_) => "monitoring.exporters.pushgateway is not set, so the duration of a restore is not monitored",
        };
        remarks.push(format!("postgres.{}: {gap}", cluster.spec.name));
    }
    (all, remarks)
}

fn archive_failing_alert(cluster: &MonitoredCnpg<'_>) -> AlertRule {
    const FAILED: &str = "cnpg_pg_stat_archiver_last_failed_time";
    const ARCHIVED: &str = "cnpg_pg_stat_archiver_last_archived_time";
    let with = |failed: u64| {
        vec![
            constant_series(cluster.scope.series(FAILED, 0, &[]), failed),
            constant_series(cluster.scope.series(ARCHIVED, 0, &[]), 100),
        ]
    };
    cluster
        .alert(
            "PostgresArchiveFailing",
            Severity::Critical,
            format!(
                "max by (pod) ({} - {}) > 0",
                cluster.metric(FAILED),
                cluster.metric(ARCHIVED)
            ),
        )
        .for_minutes(2)
        .annotations(
            format!("PostgreSQL {} cannot archive its WAL", cluster.spec.name),
            "The last attempt of {{ $labels.pod }} failed. A restore would lose everything since the last success, \
             and the WAL fills the volume.",
        )
        .threshold_reason("the last attempt succeeded; PostgreSQL retries every minute")
        .test_fires("the last attempt failed", with(200), cluster.pod_label(0))
        .test_silent("it has succeeded since", with(50))
}

fn archive_stopped_alert(cluster: &MonitoredCnpg<'_>) -> AlertRule {
    const STATUS: &str = "cnpg_collector_pg_wal_archive_status";
    const COUNT: &str = "cnpg_pg_stat_archiver_archived_count";
    let scope = &cluster.scope;
    let window = cluster.context.rate_window();
    let ready = scope.select(STATUS, &["value=\"ready\""]);
    let with = |waiting: u64, rate: u64| {
        vec![
            constant_series(scope.series(STATUS, 0, &[("value", "ready")]), waiting),
            counter_series(scope.series(COUNT, 0, &[]), rate),
        ]
    };
    let expr = format!(
        "max by (pod) (min_over_time({ready}[{window}])) > 0\nand on (pod)\nincrease({}[{window}]) == 0",
        scope.metric(COUNT)
    );
    cluster
        .alert("PostgresArchiveStopped", Severity::Critical, expr)
        .for_minutes(1)
        .annotations(
            format!("PostgreSQL {} has stopped archiving", cluster.spec.name),
            "WAL waits on {{ $labels.pod }}, and none reaches the archive. An upload may hang without failing.",
        )
        .threshold_reason(format!("WAL has waited for {window} and none was archived"))
        .test_fires("WAL waits", with(3, 0), cluster.pod_label(0))
        .test_silent("it is archived", with(1, 1))
        .test_silent("the primary is idle", with(0, 0))
}

pub(crate) const BACKUP_OVERDUE: &str = "PostgresFullBackupOverdue";

/// The age at which the last backup is overdue, and the reason for that age.
pub(in crate::plan::alerts) fn backup_age_limit(
    cluster: &MonitoredCnpg<'_>,
    backup: &PostgresBackup,
) -> (Duration, String) {
    let (gap, schedule) = match cluster
        .context
        .blueprint
        .merged_cluster(cluster.spec)
        .fixed_backup_period()
    {
        Some(period) => (period, "the ScheduledBackup".to_owned()),
        None => (longest_gap(&backup.full), format!("`{}`", backup.full)),
    };
    let limit = cluster.context.time_threshold(BACKUP_OVERDUE, with_overdue_margin(gap));
    (
        limit,
        format!("1.5 x {gap:#}, the longest time between two runs of {schedule}"),
    )
}

fn backup_overdue_alert(cluster: &MonitoredCnpg<'_>, backup: &PostgresBackup) -> AlertRule {
    let (limit, why) = backup_age_limit(cluster, backup);
    let series = cluster.scope.series(LAST_BACKUP, 0, &[]);
    let metric = cluster.metric(LAST_BACKUP);
    cluster
        .alert(
            BACKUP_OVERDUE,
            Severity::Critical,
            format!(
                "time() - max({metric}) > {}\nor\nabsent({metric})",
                format_seconds(limit)
            ),
        )
        .for_minutes(15)
        .time_based()
        .annotations(
            format!("The backup of PostgreSQL {} is overdue", cluster.spec.name),
            "The last backup failed or never started, or this archive has none yet. A restore needs a backup, and \
             takes longer the older it is.",
        )
        .threshold_reason(cluster.context.threshold_reason(BACKUP_OVERDUE, why))
        .test_fires(
            "the last one is old",
            vec![constant_series(series.clone(), format!("-{}", limit.secs()))],
            MetricLabels::new(),
        )
        .test_silent("the last one is new", vec![counter_series(series, 60)])
        .fires_without_series(cluster.scope.equality_labels())
}

/// The alert of the global Prometheus that no region writes, or two do.
pub(crate) fn writer_count_alert(
    blueprint: &Blueprint,
    monitoring: &Monitoring,
    cluster: &Postgres,
) -> Option<AlertRule> {
    let regions = writer_regions(blueprint, monitoring, cluster)?;
    let pod = format!("{}-1", cluster.object());
    let scope = MetricScope::default()
        .label_eq("namespace", &blueprint.namespace)
        .label_matches("pod", format!("{}-[0-9]+", escape_regex(&cluster.object())));
    let scope = scope.instance(&[("pod", &pod)]);
    let with = |values: [u64; 2]| {
        let region_series = |(region, value): (&&str, u64)| {
            constant_series(scope.series(IN_RECOVERY, 0, &[(names::REGION_LABEL, region)]), value)
        };
        regions.iter().zip(values).map(region_series).collect()
    };
    let mut roles = scope.metric(IN_RECOVERY);
    if blueprint.merged_cluster(cluster).is_existing() {
        // A PodMonitor of the user's may scrape the instances too.
        roles = format!("max by ({}, pod) ({roles})", names::REGION_LABEL);
    }
    let seen = 2 * monitoring.interval.secs();
    let alert = AlertRule::new(
        "PostgresWriterCount",
        Severity::Critical,
        format!("(count({roles} == 0) or vector(0)) != 1"),
    )
    .for_minutes(LEADERLESS_MINUTES + seen.div_ceil(60))
    .about(
        labels(&[("component", "postgres"), ("cluster", &cluster.name)]),
        &path!["postgres", &cluster.name, "crossRegion"],
    )
    .annotations(
        format!(
            "PostgreSQL {} does not have exactly one writer across all regions",
            cluster.name
        ),
        writer_count_advice(blueprint),
    )
    .threshold_reason(format!(
        "a failover took up to 85 s (F-CN-125) and shows at most {seen} s later, after two scrapes"
    ))
    .federated()
    .test_fires("both regions write", with([0, 0]), MetricLabels::new())
    .test_silent("one region writes", with([0, 1]))
    .fires_without_series(MetricLabels::new());
    Some(alert)
}

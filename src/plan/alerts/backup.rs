//! Alerts on backup age, repositories, the WAL archive and Redis snapshots.
//!
//! pgbackrest_exporter exports no age if there is no backup or the repository is unreadable, so every age alert also
//! tests `absent`.

use super::context::AlertContext;
use super::model::{AlertRule, LEAD, TestSeries, Values, constant_series};
use super::postgres::{MonitoredPatroni, concat_series};
use super::promql::{MetricLabels, MetricScope, labels};
use super::time::format_seconds;
use super::time::{gap_without, longest_gap, with_overdue_margin};
use crate::blueprint::raw::{Cron, PostgresBackup, Scenario, Severity};
use crate::blueprint::units::Duration;
use crate::blueprint::{BackupType, Redis, names};
use crate::path;

/// The alerts about backups in a region, and remarks on what is left out.
pub(crate) fn backup_alerts(context: &AlertContext<'_>) -> (Vec<AlertRule>, Vec<String>) {
    let mut alerts = Vec::new();
    let mut remarks = Vec::new();
    for cluster in context
        .blueprint
        .postgres
        .iter()
        .filter_map(|spec| MonitoredPatroni::new(context, spec))
    {
        let Some(backup) = &cluster.spec.spec.backup else {
            continue;
        };
        let mut own = vec![archive_failing(&cluster, backup), archive_stopped(&cluster, backup)];
        if context.blueprint.has_pgbackrest_exporter(cluster.spec) {
            own.extend(backup_age_alerts(&cluster, backup));
            own.push(repository_health_alert(&cluster, backup));
        } else {
            remarks.push(format!(
                "postgres.{}: monitoring.exporters.pgbackrest is not set, so the age of the backups in the \
                 repositories and the state of the repositories are not monitored",
                cluster.spec.name
            ));
        }
        if has_pushgateway(context) {
            own.push(repository_stale_alert(
                &cluster,
                backup,
                &pushgateway_scope(context, &cluster.spec.name),
            ));
        }
        // The region that writes archives and backs up; one that stands by only reads.
        alerts.extend(own.into_iter().map(|alert| cluster.in_writer_region(alert)));
        if !has_pushgateway(context) {
            remarks.push(format!(
                "postgres.{}: monitoring.exporters.pushgateway is not set, so the results of hagen's jobs (backups to \
                 each repository, restore verification) are not monitored",
                cluster.spec.name
            ));
        }
    }
    for redis in context
        .blueprint
        .redis
        .iter()
        .filter(|r| r.is_self_hosted() && r.in_region(context.region))
    {
        if let Some(backup) = &redis.spec.backup {
            if has_pushgateway(context) {
                alerts.push(redis_snapshot_alert(context, redis, &backup.snapshot));
            } else {
                remarks.push(format!(
                    "redis.{}: monitoring.exporters.pushgateway is not set, so the age of snapshots is not monitored",
                    redis.name
                ));
            }
        }
    }
    (alerts, remarks)
}

pub(crate) fn has_pushgateway(context: &AlertContext<'_>) -> bool {
    context.monitoring.exporters.pushgateway.is_some()
}

/// Selects a cluster's pushed metrics. Includes the namespace, because another system may push the same cluster name to
/// the gateway.
pub(crate) fn pushgateway_scope(context: &AlertContext<'_>, cluster: &str) -> MetricScope {
    MetricScope::default()
        .label_eq("namespace", &context.blueprint.namespace)
        .label_eq("cluster", cluster)
        .instance(&[])
}

/// A timestamp `seconds` in the past. `time()` is 0 at the start of a test.
fn timestamp_series(name: String, seconds: i128) -> TestSeries {
    constant_series(name, -seconds)
}

/// The smallest RPO that the archive has to keep: of the loss of data that only a backup brings back, and of a region's
/// loss where no other region has a copy.
fn archive_rpo(cluster: &MonitoredPatroni<'_>) -> Option<Duration> {
    let spec = &cluster.spec.spec;
    let build = |scenario| {
        cluster
            .context
            .blueprint
            .targets(&spec.objectives, spec.tier.as_ref(), Some(scenario))
            .rpo
    };
    let region = spec.cross_region.is_none().then_some(Scenario::RegionLoss);
    let all = [Some(Scenario::DataCorruption), region];
    all.into_iter()
        .flatten()
        .filter_map(build)
        .filter(|rpo| rpo.millis() > 0)
        .min()
}

/// The archive delay that still allows a page within the RPO.
struct ArchiveBudget {
    /// The RPO, where one is written.
    rpo: Option<Duration>,
    /// The longest archiver stall before the condition must be true. `None` if no page can arrive in time.
    max_stall: Option<Duration>,
}

impl ArchiveBudget {
    /// Subtracts the page latency for `hold` from the RPO.
    fn new(cluster: &MonitoredPatroni<'_>, hold: Duration) -> Self {
        let rpo = archive_rpo(cluster);
        let latency = cluster.context.page_latency(hold).millis();
        let left = rpo.map(|rpo| rpo.millis().saturating_sub(latency + 1000) / 1000);
        Self {
            rpo,
            max_stall: left.filter(|seconds| *seconds > 0).map(Duration::from_secs),
        }
    }
}

const FAILED: &str = "pg_stat_archiver_failed_count";
const ARCHIVED: &str = "pg_stat_archiver_archived_count";
const IS_REPLICA: &str = "pg_replication_is_replica";
/// PostgreSQL tries a segment this often in a row, and then pauses for up to a minute.
const ARCHIVE_ATTEMPTS: u64 = 3;

/// An expression that is true from a failed upload until the next success.
///
/// The exporter has no time of the last failure, so the count of archived segments at that failure stands for it.
fn last_upload_failed(cluster: &MonitoredPatroni<'_>) -> String {
    let [failed, archived, is_replica] = [FAILED, ARCHIVED, IS_REPLICA].map(|name| cluster.exporter.metric(name));
    let scrape = cluster.context.monitoring.interval.go();
    let failures = format!("{failed} - {failed} offset {scrape}");
    // Steps of a second add no delay to the page.
    let unchanged_since =
        |count: String, window: &str| format!("{archived} == last_over_time((\n    {count}\n  )[{window}:1s])");
    // The count from before the failure, because one scrape may show both a failure and its successful retry.
    let no_success = unchanged_since(
        format!("{archived} offset {scrape}\n    and {failures} > 0"),
        &cluster.context.rate_window(),
    );
    // One scrape may also show the last success and the first failures. If they are a whole series of attempts, they
    // count until the archiver's pause is over.
    let gave_up = unchanged_since(format!("{archived}\n    and {failures} >= {ARCHIVE_ATTEMPTS}"), "1m");
    // A demoted primary has no further success.
    format!("count((\n  {no_success}\n  or\n  {gave_up}\n) unless on (instance) {is_replica} == 1) > 0")
}

fn archive_failing(cluster: &MonitoredPatroni<'_>, backup: &PostgresBackup) -> AlertRule {
    let name = &cluster.spec.name;
    let timeout = backup.archive_timeout();
    // A segment is at most archiveTimeout old when its first attempt fails; the longest hold that keeps the sum below
    // the RPO.
    let fits = |hold: &Duration| {
        ArchiveBudget::new(cluster, *hold)
            .max_stall
            .is_some_and(|max_stall| max_stall.millis() >= timeout.millis())
    };
    let hold = [120, 90, 60, 30, 0].map(Duration::from_secs).into_iter().find(fits);
    let ArchiveBudget { rpo, .. } = ArchiveBudget::new(cluster, Duration::from_secs(0));
    let held = hold.unwrap_or(Duration::from_secs(if rpo.is_some() { 60 } else { 120 }));
    let held = cluster.context.hold_time("PostgresArchiveFailing", held);
    let latency = cluster.context.page_latency(held);
    let sum = Duration::from_millis(timeout.millis() + latency.millis());
    let threshold = match rpo {
        None => "no success since a failure (R-AL-09); no RPO depends on the archive".to_owned(),
        Some(rpo) if sum.millis() < rpo.millis() => {
            format!(
                "no success since a failure (R-AL-09); archiveTimeout {timeout:#} + {latency:#} until the page \
                 (X-PR-1) = {sum:#} < RPO {rpo:#} (R-AL-05)"
            )
        }
        Some(rpo) => format!(
            "no success since a failure (R-AL-09); it cannot protect the RPO {rpo:#}: archiveTimeout {timeout:#} + \
             {latency:#} until the page (X-PR-1) = {sum:#} (R-AL-05)"
        ),
    };
    let with = |failed: Values, archived: Values| {
        let series = |metric: &str, values: Values| TestSeries {
            name: cluster.exporter.series(metric, 0, &[]),
            values,
        };
        vec![series(FAILED, failed), series(ARCHIVED, archived)]
    };
    let once_at = |minute: u64| Values::Changes("0".to_owned(), minute - 1, "1".to_owned());
    let never = || Values::Constant("0".to_owned());
    let often = || Values::Grows("2".to_owned());
    // The hold time of a test begins at this minute.
    let start = LEAD.minutes();
    let demoted = cluster.exporter_series(IS_REPLICA, &[1]);
    cluster
        .alert(
            "PostgresArchiveFailing",
            Severity::Critical,
            last_upload_failed(cluster),
        )
        .hold(held)
        .annotations(
            format!("PostgreSQL {name} cannot archive its WAL"),
            "archive_command fails. No WAL reaches the backup repository, and it piles up on the primary's disk. A \
             hung command does not count as a failure: PostgresArchiveStopped reports that.",
        )
        .threshold_reason(threshold)
        .test_fires("it fails again and again", with(often(), never()), MetricLabels::new())
        .test_fires(
            "the failures begin right after a success",
            with(Values::GrowsFrom(start, ARCHIVE_ATTEMPTS), once_at(start)),
            MetricLabels::new(),
        )
        .test_silent("it never fails", with(never(), often()))
        .test_silent("a busy primary retries one upload", with(once_at(start), often()))
        .test_silent(
            "an idle primary retries one upload",
            with(once_at(start), once_at(start)),
        )
        .test_silent("the retry takes a minute", with(once_at(start - 1), once_at(start)))
        .test_silent(
            "the primary was demoted after a failure",
            concat_series(with(once_at(start), never()), demoted),
        )
}

/// Two segments of WAL: once so much was written, one has been completed and handed to the archiver.
const TWO_SEGMENTS: u64 = 32 << 20;

/// An expression that is true if the primary has completed no WAL segment since the last archived one. An idle primary
/// completes none, however long it runs. Without Patroni's metrics that is unknown, and the expression is empty.
fn nothing_to_archive(cluster: &MonitoredPatroni<'_>, archive_age: &str) -> String {
    let location = cluster.patroni.metric("patroni_xlog_location");
    let size = TWO_SEGMENTS / 2;
    // Prometheus sees a completed segment up to one scrape and one step of the subquery after the archiver does.
    let margin = 60 + 2 * cluster.context.monitoring.interval.secs();
    let completes = format!("floor(max({location}) / {size}) > floor(max({location} offset 1m) / {size})");
    let last_completed = format!("max_over_time((vector(time()) and on () {completes})[1d:1m])");
    format!("(\n  max({location}) > 0\n  unless on ()\n  time() - {last_completed} + {margin} < {archive_age}\n)")
}

fn archive_stopped(cluster: &MonitoredPatroni<'_>, backup: &PostgresBackup) -> AlertRule {
    let name = &cluster.spec.name;
    let hold = Duration::from_secs(60);
    let last = cluster.exporter.metric("pg_stat_archiver_last_archive_age");
    let replica = cluster.exporter.metric(IS_REPLICA);
    // Well above the interval of checkpoints (5 min), and above three timeouts.
    let derived = Duration::from_secs((backup.archive_timeout().secs() * 3).max(600));
    let limit = cluster.context.time_threshold("PostgresArchiveStopped", derived);
    // A busy primary archives each segment as it fills, so a tighter limit can protect the RPO.
    let ArchiveBudget { rpo, max_stall } = ArchiveBudget::new(cluster, hold);
    let busy = max_stall.filter(|max_stall| {
        max_stall.millis() > backup.archive_timeout().millis() && max_stall.millis() < limit.millis()
    });
    let age = format!("max({last} and on (instance) {replica} == 0)");
    let mut expr = format!(
        "{age} > {}\nunless on ()\n{}",
        format_seconds(limit),
        nothing_to_archive(cluster, &age)
    );
    if let Some(max_stall) = busy {
        let location = format!(
            "(max({}) > 0)[{}:]",
            cluster.patroni.metric("patroni_xlog_location"),
            max_stall.go()
        );
        expr.push_str(&format!(
            "\nor\n(\n  {age} > {}\n  and on ()\n  \
             max_over_time({location}) - min_over_time({location}) > {TWO_SEGMENTS}\n)",
            format_seconds(max_stall)
        ));
    }
    // A row without a value, or none, is a primary that has never archived; other members' rows must not hide it.
    expr.push_str(&format!(
        "\nor\ncount({replica} == 0 unless on (instance) {last} >= 0) > 0\nor on ()\nabsent({last})"
    ));
    let idle = format!(
        "max(3 x archiveTimeout {:#}, 10 min) for a primary that has completed a segment since",
        backup.archive_timeout()
    );
    let why = match (busy, rpo) {
        (Some(max_stall), Some(rpo)) => {
            let latency = cluster.context.page_latency(hold);
            format!(
                "{max_stall:#} for a primary that has meanwhile written two segments: + {latency:#} until the page \
                 (X-PR-1) < RPO {rpo:#} (R-AL-05); otherwise {idle}, which cannot protect the RPO"
            )
        }
        (None, Some(rpo)) => format!("{idle}; it cannot protect the RPO {rpo:#} (R-AL-05)"),
        (_, None) => idle,
    };
    let primary = || cluster.exporter_series(IS_REPLICA, &[0, 1]);
    let aged = |seconds: &str| {
        concat_series(
            primary(),
            vec![constant_series(
                cluster.exporter.series("pg_stat_archiver_last_archive_age", 0, &[]),
                seconds,
            )],
        )
    };
    let location = |by: u64| TestSeries {
        name: cluster.patroni.series("patroni_xlog_location", 0, &[]),
        values: Values::Grows(by.to_string()),
    };
    let after_a_day = |values| {
        let position = TestSeries { values, ..location(0) };
        concat_series(aged(&(limit.secs() + 86_400).to_string()), vec![position])
    };
    let one_more_segment = Values::Changes((TWO_SEGMENTS - 1).to_string(), 1, TWO_SEGMENTS.to_string());
    let mut alert = cluster
        .alert("PostgresArchiveStopped", Severity::Critical, expr)
        .hold(hold)
        .time_based()
        .annotations(
            format!("PostgreSQL {name} has archived nothing for too long"),
            "The archiver fails, hangs or has never archived anything. Writes since the last archived segment are not \
             backed up (X-PG-1).",
        )
        .threshold_reason(cluster.context.threshold_reason("PostgresArchiveStopped", why))
        .test_fires("it hangs", aged(&(limit.secs() + 60).to_string()), MetricLabels::new())
        .test_silent(
            "it archived just now",
            concat_series(aged(&limit.secs().min(15).to_string()), vec![location(TWO_SEGMENTS)]),
        )
        .test_silent(
            "the primary is idle",
            after_a_day(Values::Constant(TWO_SEGMENTS.to_string())),
        )
        .test_fires(
            "it hangs, and one segment waits",
            after_a_day(one_more_segment),
            MetricLabels::new(),
        )
        .test_fires("it has never archived", aged("NaN"), MetricLabels::new())
        .test_fires("it has no series", primary(), MetricLabels::new())
        .fires_without_series(cluster.exporter.equality_labels());
    if cluster.members > 1 {
        let row = constant_series(cluster.exporter.series("pg_stat_archiver_last_archive_age", 1, &[]), 5);
        alert = alert.test_fires(
            "another member has a series",
            concat_series(primary(), vec![row]),
            MetricLabels::new(),
        );
    }
    if let Some(max_stall) = busy {
        let age = (max_stall.secs() + 30).to_string();
        alert = alert
            .test_fires(
                "it hangs while much is written",
                concat_series(aged(&age), vec![location(TWO_SEGMENTS)]),
                MetricLabels::new(),
            )
            .test_silent("nothing is written", concat_series(aged(&age), vec![location(1000)]));
    }
    alert
}

/// The age at which the result of a scheduled job is overdue.
pub(crate) fn overdue_after(context: &AlertContext<'_>, alert: &str, cron: &Cron) -> Duration {
    context.time_threshold(alert, with_overdue_margin(longest_gap(cron)))
}

/// The alert about the age of one type of backup, and its threshold.
pub(crate) fn age_limit(
    context: &AlertContext<'_>,
    backup: &PostgresBackup,
    own: BackupType,
    cron: &Cron,
) -> (&'static str, Duration) {
    let name = match own {
        BackupType::Full => "PostgresFullBackupOverdue",
        BackupType::Differential => "PostgresDifferentialBackupOverdue",
        BackupType::Incremental => "PostgresIncrementalBackupOverdue",
    };
    (
        name,
        context.time_threshold(name, with_overdue_margin(gap_without(cron, &own.larger(backup)))),
    )
}

fn backup_age_alerts(cluster: &MonitoredPatroni<'_>, backup: &PostgresBackup) -> Vec<AlertRule> {
    let scope = cluster.context.pgbackrest_scope(cluster.spec);
    let alert_for = |(own, cron): (BackupType, &Cron)| {
        let kind = own.word();
        let larger = own.larger(backup);
        let gap = gap_without(cron, &larger);
        let (name, limit) = age_limit(&cluster.context, backup, own, cron);
        let metric = scope.select(
            "pgbackrest_backup_since_last_completion_seconds",
            &[&format!("backup_type=\"{kind}\"")],
        );
        let series = |seconds: u64| {
            vec![constant_series(
                scope.series(
                    "pgbackrest_backup_since_last_completion_seconds",
                    0,
                    &[("backup_type", kind), ("block_incr", "n")],
                ),
                seconds,
            )]
        };
        let mut gone = scope.equality_labels();
        gone.insert("backup_type".to_owned(), kind.to_owned());
        cluster
            .alert(
                name,
                Severity::Critical,
                format!("min({metric}) > {}\nor\nabsent({metric})", format_seconds(limit)),
            )
            // The exporter polls pgBackRest every ten minutes.
            .for_minutes(15)
            .time_based()
            .annotations(
                format!("The {kind} backup of PostgreSQL {} is overdue", cluster.spec.name),
                "The last backup is too old or missing, the repository cannot be read, or pgbackrest_exporter is \
                 down. A restore takes longer and recovers older data than promised.",
            )
            .threshold_reason(
                cluster
                    .context
                    .threshold_reason(name, explain_overdue(cron, &larger, gap)),
            )
            .test_fires("the last one is old", series(limit.secs() + 60), MetricLabels::new())
            .test_silent("one was made", series(limit.secs() / 3))
            .fires_without_series(gone)
    };
    BackupType::made(backup).map(alert_for).collect()
}

/// Explains the age threshold. A backup is skipped while a larger type is due or running; pgBackRest counts the larger
/// one in its place once it ends.
fn explain_overdue(cron: &Cron, larger: &[&Cron], gap: Duration) -> String {
    let limit = with_overdue_margin(gap);
    if larger.is_empty() {
        return format!("1.5 x {gap:#}, the longest time between two runs of `{cron}` (R-AL-09)");
    }
    let times: Vec<String> = larger.iter().map(|larger| format!("`{larger}`")).collect();
    let left = Duration::from_millis(limit.millis().saturating_sub(longest_gap(cron).millis()));
    format!(
        "1.5 x {gap:#}, the longest time between two runs of `{cron}` without the times of {}, when a larger backup \
         replaces it (R-AL-09); it is also skipped while the larger one runs, whose duration is not declared: the \
         threshold allows {left:#} for it",
        times.join(" and ")
    )
}

fn repository_health_alert(cluster: &MonitoredPatroni<'_>, backup: &PostgresBackup) -> AlertRule {
    let scope = cluster.context.pgbackrest_scope(cluster.spec);
    let metric = scope.metric("pgbackrest_repo_status");
    let count = backup.to.len();
    let with = |last: u64| -> Vec<TestSeries> {
        let status = |key: usize| if key == count { last } else { 0 };
        (1..=count)
            .map(|key| {
                constant_series(
                    scope.series(
                        "pgbackrest_repo_status",
                        0,
                        &[("repo_key", &key.to_string()), ("cipher", "none")],
                    ),
                    status(key),
                )
            })
            .collect()
    };
    cluster
        .alert(
            "PostgresBackupRepositoryBad",
            Severity::Critical,
            format!("(count(max by (repo_key) ({metric}) == 0) or vector(0)) < {count}"),
        )
        .for_minutes(15)
        .annotations(
            format!("A backup repository of PostgreSQL {} is unhealthy", cluster.spec.name),
            "Fewer repositories than declared hold a usable backup. One is unreadable or empty, or the exporter is \
             down. You may need that copy if a region or account is lost (R-BK-04).",
        )
        .threshold_reason(format!(
            "{count} destinations in postgres.{}.backup.to",
            cluster.spec.name
        ))
        .test_fires("one has no backup", with(2), MetricLabels::new())
        .test_silent("all are healthy", with(0))
        .fires_without_series(MetricLabels::new())
}

/// Checks the newest full backup in each repository. A second repository that is never written to looks healthy to all
/// other alerts.
fn repository_stale_alert(cluster: &MonitoredPatroni<'_>, backup: &PostgresBackup, scope: &MetricScope) -> AlertRule {
    let name = &cluster.spec.name;
    let limit = overdue_after(&cluster.context, "BackupRepositoryStale", &backup.full);
    let metric = scope.select(names::METRIC_BACKUP, &["type=\"full\""]);
    let count = backup.to.len();
    let build = |kind: &str, last: i128| -> Vec<TestSeries> {
        let old = |key: usize| if key == count { last } else { 0 };
        (1..=count)
            .map(|key| {
                timestamp_series(
                    scope.series(names::METRIC_BACKUP, 0, &[("repo", &key.to_string()), ("type", kind)]),
                    old(key),
                )
            })
            .collect()
    };
    let stale = i128::from(limit.secs()) + 3600;
    cluster
        .alert(
            "BackupRepositoryStale",
            Severity::Critical,
            format!(
                "(count(time() - max by (repo) ({metric}) <= {}) or vector(0)) < {count}",
                format_seconds(limit)
            ),
        )
        .for_minutes(15)
        .time_based()
        .annotations(
            format!("A repository of PostgreSQL {name} has no recent full backup"),
            "The full backup to one destination failed, did not run, or could not push its result. Differential and \
             incremental backups there depend on an old full backup. The other copies do not help when you need this \
             one (R-BK-04).",
        )
        .threshold_reason(cluster.context.threshold_reason(
            "BackupRepositoryStale",
            format!(
                "1.5 x {:#}, the longest time between two full backups, in each of {count} repositories",
                longest_gap(&backup.full)
            ),
        ))
        .test_fires("one is stale", build("full", stale), MetricLabels::new())
        .test_fires(
            "a smaller one is fresh, the full one is not",
            concat_series(build("full", stale), build("incr", 0)),
            MetricLabels::new(),
        )
        .test_silent("all are fresh", build("full", 0))
        .fires_without_series(MetricLabels::new())
}

fn redis_snapshot_alert(context: &AlertContext<'_>, redis: &Redis, cron: &Cron) -> AlertRule {
    let name = redis.name.as_str();
    let shards = redis.spec.shards();
    let mut summary = format!("Redis {name} has no fresh snapshot");
    let mut description = "The job failed, did not run, or could not push its result.".to_owned();
    let mut reason = format!(
        "1.5 x {:#}, the longest time between two runs of `{cron}`",
        longest_gap(cron)
    );
    let mut firing_case = "the snapshot is old";
    if !redis.spec.is_standalone() {
        summary = format!("A shard of {summary}");
        description.push_str(" A backup of the cluster needs a snapshot of every shard (R-BK-09).");
        reason = format!("{reason}, in each of {shards} shards");
        firing_case = "one shard is old";
    }

    let limit = overdue_after(context, "RedisSnapshotOverdue", cron);
    let scope = pushgateway_scope(context, name);
    let metric = scope.metric(names::METRIC_REDIS_SNAPSHOT);
    let with = |last: i128| -> Vec<TestSeries> {
        let old = |shard: u32| if shard + 1 == shards { last } else { 0 };
        (0..shards)
            .map(|shard| {
                timestamp_series(
                    scope.series(names::METRIC_REDIS_SNAPSHOT, 0, &[("shard", &shard.to_string())]),
                    old(shard),
                )
            })
            .collect()
    };
    AlertRule::new(
        "RedisSnapshotOverdue",
        Severity::Critical,
        format!(
            "(count(time() - max by (shard) ({metric}) <= {}) or vector(0)) < {shards}",
            format_seconds(limit)
        ),
    )
    .for_minutes(15)
    .time_based()
    .about(
        labels(&[("component", "redis"), ("cluster", name)]),
        &path!["redis", name, "backup"],
    )
    .annotations(summary, description)
    .threshold_reason(context.threshold_reason("RedisSnapshotOverdue", reason))
    .test_fires(firing_case, with(i128::from(limit.secs()) + 3600), MetricLabels::new())
    .test_silent("all are fresh", with(0))
    .fires_without_series(MetricLabels::new())
}

//! Replication lag and slots, between the members of a PostgreSQL cluster and between regions.
//!
//! Seconds of lag stay at 0 when a standby is cut off, and rows about it vanish; so every figure of time has the WAL
//! that is kept for a slot, or a count of standbys, beside it (R-AL-20).

use super::context::AlertContext;
use super::model::{AlertRule, TestSeries, constant_series};
use super::postgres::{MonitoredPatroni, concat_series};
use super::promql::{MetricLabels, labels, quote_string};
use super::time::lag_threshold;
use crate::blueprint::raw::{CrossRegionMode, Scenario, Severity};
use crate::blueprint::units::{Duration, humanize_duration};
use crate::blueprint::{PostgresRole, names};
use crate::plan::alert_timing;

/// The alerts about replication in a region.
pub(crate) fn replication_alerts(context: &AlertContext<'_>) -> Vec<AlertRule> {
    let mut alerts = Vec::new();
    for cluster in context
        .blueprint
        .postgres
        .iter()
        .filter_map(|spec| MonitoredPatroni::new(context, spec))
    {
        let standbys = expected_standbys(&cluster);
        if standbys > 0 {
            alerts.push(standbys_missing_alert(&cluster, standbys));
            alerts.push(standby_behind_alert(&cluster));
            alerts.extend(slot_alerts(&cluster));
        }
        if cluster.members > 1 || cluster.role == PostgresRole::Standby {
            alerts.push(replay_lag_alert(&cluster));
        }
        match cluster.role {
            PostgresRole::Primary => {
                alerts.extend(
                    cross_region_alerts(&cluster)
                        .into_iter()
                        .map(|alert| cluster.in_writer_region(alert)),
                );
            }
            PostgresRole::Standby => alerts.push(cut_off_alert(&cluster)),
            PostgresRole::Subscriber => {}
        }
    }
    alerts
}

/// The standby regions that stream from this one.
fn standby_regions<'a>(cluster: &'a MonitoredPatroni<'_>) -> impl Iterator<Item = &'a String> {
    let cross = cluster.spec.spec.cross_region.as_ref();
    let cross = cross.filter(|c| c.mode == CrossRegionMode::StreamingStandby && cluster.role == PostgresRole::Primary);
    cross.into_iter().flat_map(|c| c.to.iter())
}

/// The other members in this region, plus one leader for each standby region.
pub(crate) fn expected_standbys(cluster: &MonitoredPatroni<'_>) -> u64 {
    (cluster.members - 1 + standby_regions(cluster).count()) as u64
}

/// Keeps only the series of the primary.
fn primary_filter(cluster: &MonitoredPatroni<'_>) -> String {
    format!(
        "and on (instance) {} == 0",
        cluster.exporter.metric("pg_replication_is_replica")
    )
}

fn role_series(cluster: &MonitoredPatroni<'_>) -> Vec<TestSeries> {
    cluster.exporter_series("pg_replication_is_replica", &[0, 1])
}

/// Selects one series for each standby that streams.
pub(crate) fn streaming_selector(cluster: &MonitoredPatroni<'_>) -> String {
    cluster
        .exporter
        .select("pg_stat_replication_pg_wal_lsn_diff", &["state=\"streaming\""])
}

fn standbys_missing_alert(cluster: &MonitoredPatroni<'_>, standbys: u64) -> AlertRule {
    let rows = streaming_selector(cluster);
    let standby_series = |count: u64| -> Vec<TestSeries> {
        let row = |at: u64| {
            let name = format!("standby-{at}");
            let more = [("application_name", name.as_str()), ("state", "streaming")];
            constant_series(
                cluster.exporter.series("pg_stat_replication_pg_wal_lsn_diff", 0, &more),
                0,
            )
        };
        (0..count).map(row).collect()
    };
    let name = &cluster.spec.name;
    let here = cluster.members - 1;
    let mut expr = format!("(count({rows}) or vector(0)) < {standbys}");
    if standbys > here as u64 {
        // Once another region has taken over, none streams from here.
        let gave_up = format!("max({}) == 1", cluster.patroni.metric("patroni_standby_leader"));
        expr = format!("(count({rows}) or vector(0)) < {here}\nor\n(\n  {expr}\n  unless on ()\n  {gave_up}\n)");
    }
    cluster
        .alert("PostgresStandbysMissing", Severity::Warning, expr)
        .for_minutes(5)
        .annotations(
            format!("Fewer standbys of PostgreSQL {name} stream than declared"),
            "The leader has too few replication connections. A standby is down, or is cut off even if it reports that \
             it streams. The cluster tolerates one failure fewer (R-AL-20).",
        )
        .threshold_reason(format!(
            "declared standbys: {} in this region, {} in other regions",
            cluster.members - 1,
            standby_regions(cluster).count()
        ))
        .test_fires("one standby is gone", standby_series(standbys - 1), MetricLabels::new())
        .test_silent("all stream", standby_series(standbys))
        .fires_without_series(MetricLabels::new())
}

/// The bytes of WAL that the primary retains for each standby in its region.
pub(crate) fn retained_wal(cluster: &MonitoredPatroni<'_>) -> String {
    // The slots of other regions have thresholds of their own.
    let slots: Vec<String> = region_slots(cluster).into_iter().map(|reader| reader.slot).collect();
    let others = if slots.is_empty() {
        Vec::new()
    } else {
        vec![format!("slot_name!~{}", quote_string(&slots.join("|")))]
    };
    let more: Vec<&str> = others.iter().map(String::as_str).collect();
    let kept = cluster.exporter.select("pg_replication_slots_pg_wal_lsn_diff", &more);
    format!("max by (slot_name) ({kept} {})", primary_filter(cluster))
}

fn standby_behind_alert(cluster: &MonitoredPatroni<'_>) -> AlertRule {
    let most = cluster.spec.spec.failover.maximum_lag;
    let expr = format!("{} > {}", retained_wal(cluster), most.get());
    let with = |bytes: u64| {
        concat_series(
            role_series(cluster),
            vec![slot_series(
                cluster,
                "pg_replication_slots_pg_wal_lsn_diff",
                "member_1",
                bytes,
            )],
        )
    };
    cluster
        .alert("PostgresStandbyBehind", Severity::Warning, expr)
        .for_minutes(5)
        .annotations(
            format!(
                "A standby of PostgreSQL {} is too far behind to take over",
                cluster.spec.name
            ),
            "Slot {{ $labels.slot_name }} retains more WAL than the lag allowed for a failover. The member is slow, \
             cut off or down, and Patroni will not promote it (F-PT-05).",
        )
        .threshold_reason(format!(
            "postgres.{}.failover.maximumLag = {most} (X-PT-16)",
            cluster.spec.name
        ))
        .test_fires(
            "a standby is cut off",
            with(most.get() * 4),
            labels(&[("slot_name", "member_1")]),
        )
        .test_silent("it follows", with(0))
}

fn slot_series(cluster: &MonitoredPatroni<'_>, metric: &str, name: &str, value: u64) -> TestSeries {
    constant_series(cluster.exporter.series(metric, 0, &[("slot_name", name)]), value)
}

fn slot_alerts(cluster: &MonitoredPatroni<'_>) -> [AlertRule; 2] {
    let name = &cluster.spec.name;
    let active = cluster.exporter.metric("pg_replication_slots_active");
    let inactive = format!("max by (slot_name) ({active} {}) == 0", primary_filter(cluster));
    let state = "wal_status=~\"unreserved|lost\"";
    // postgres_exporter 0.20 calls it pg_replication_slots_*, 0.17 pg_replication_slot_*.
    let nearly_lost = format!(
        "max by (slot_name) ({}\nor\n{}) == 1",
        cluster.exporter.select("pg_replication_slots_wal_status", &[state]),
        cluster.exporter.select("pg_replication_slot_wal_status", &[state])
    );
    let with = |value: u64| {
        concat_series(
            role_series(cluster),
            vec![slot_series(cluster, "pg_replication_slots_active", "member_1", value)],
        )
    };
    let wal = |status: &str| {
        let more = [("slot_name", "member_1"), ("wal_status", status)];
        vec![constant_series(
            cluster.exporter.series("pg_replication_slots_wal_status", 0, &more),
            1,
        )]
    };
    let fires = || labels(&[("slot_name", "member_1")]);
    [
        cluster
            .alert("PostgresSlotInactive", Severity::Warning, inactive)
            .for_minutes(15)
            .annotations(
                format!("A replication slot of PostgreSQL {name} is inactive"),
                "Slot {{ $labels.slot_name }} of the primary retains WAL for a standby that is not connected. The \
                 disk fills up to the slot's limit. After that, you must clone the standby again.",
            )
            .threshold_reason("a standby that restarts is back within 15 min")
            .test_fires("its standby is gone", with(0), fires())
            .test_silent("it is read", with(1)),
        cluster
            .alert("PostgresSlotNearlyLost", Severity::Critical, nearly_lost)
            .for_minutes(1)
            .annotations(
                format!("A replication slot of PostgreSQL {name} is losing its WAL"),
                "Slot {{ $labels.slot_name }} has exceeded max_slot_wal_keep_size. After the next checkpoint its \
                 standby cannot catch up, and you must clone it again (F-PG-03).",
            )
            .threshold_reason("wal_status unreserved or lost")
            .test_fires("the limit is passed", wal("unreserved"), fires())
            .test_silent("the WAL is reserved", wal("reserved")),
    ]
}

/// The RPO that the lag of a role eats into.
fn lag_rpo(cluster: &MonitoredPatroni<'_>) -> Option<Duration> {
    let scenario = if cluster.role == PostgresRole::Primary {
        Scenario::PrimaryLoss
    } else {
        Scenario::RegionLoss
    };
    scenario_rpo(cluster, scenario)
}

pub(crate) fn scenario_rpo(cluster: &MonitoredPatroni<'_>, scenario: Scenario) -> Option<Duration> {
    let spec = &cluster.spec.spec;
    cluster
        .context
        .blueprint
        .targets(&spec.objectives, spec.tier.as_ref(), Some(scenario))
        .rpo
}

/// The threshold of a lag in seconds of an alert that pages, and why it is that.
pub(crate) fn lag_limit(
    context: &AlertContext<'_>,
    alert: &str,
    rpo: Option<Duration>,
    hold: Duration,
) -> (Duration, String) {
    let Some(rpo) = rpo.filter(|rpo| rpo.millis() > 0) else {
        return (
            Duration::from_secs(30),
            "30 s: the RPO is 0 or not set, so no allowed lag follows from it".to_owned(),
        );
    };
    if context.severity(alert, Severity::Critical) != Severity::Critical {
        let half = Duration::from_secs((rpo.secs() / 2).max(1));
        let why = format!(
            "half of the RPO {rpo:#}; with monitoring.alerts.{alert}.severity the alert does not page, so it cannot \
             protect the RPO (R-AL-05)"
        );
        return (half, why);
    }
    let latency = context.page_latency(context.hold_time(alert, hold));
    let (threshold, in_time) = lag_threshold(rpo, latency);
    let sum = Duration::from_millis(threshold.millis() + latency.millis());
    let verdict = if in_time {
        format!("{threshold:#} + {latency:#} until the page (X-PR-1) = {sum:#} < RPO {rpo:#} (R-AL-05, R-PG-33)")
    } else {
        format!(
            "half of the RPO {rpo:#}; the page itself takes {latency:#} (X-PR-1) and comes too late to protect the RPO \
             (R-AL-05)"
        )
    };
    (threshold, verdict)
}

/// The condition that every standby has replayed all that it has received.
pub(crate) fn caught_up(cluster: &MonitoredPatroni<'_>) -> String {
    let [received, replayed] =
        ["received", "replayed"].map(|what| cluster.patroni.metric(&format!("patroni_xlog_{what}_location")));
    format!("max({received} - {replayed}) <= 0")
}

/// The `for` duration of `ReplicationLag`.
const LAG_HOLD: Duration = Duration::from_secs(60);

/// The severity and threshold of `ReplicationLag`, and the reason for the derived threshold.
pub(crate) fn allowed_lag(cluster: &MonitoredPatroni<'_>) -> (Severity, Duration, String) {
    // With synchronous commits, replay lag loses no data. It only lengthens a failover.
    let waits = cluster.role == PostgresRole::Primary && cluster.spec.spec.replication().is_synchronous();
    let (severity, derived, why) = if waits {
        let why = "30 s, which would be added to a failover; commits wait for a synchronous standby, so the RPO is \
                   not affected";
        (Severity::Warning, Duration::from_secs(30), why.to_owned())
    } else {
        let (derived, why) = lag_limit(&cluster.context, "ReplicationLag", lag_rpo(cluster), LAG_HOLD);
        (Severity::Critical, derived, why)
    };
    (severity, cluster.context.time_threshold("ReplicationLag", derived), why)
}

fn replay_lag_alert(cluster: &MonitoredPatroni<'_>) -> AlertRule {
    let (severity, threshold, why) = allowed_lag(cluster);
    let metric = cluster.exporter.metric("pg_replication_lag_seconds");
    let seconds = super::time::format_seconds(threshold);
    let late = threshold.secs() + 60;
    // The leader of a standby region is a standby, too, and may be the only member.
    let values = [if cluster.members > 1 { 0 } else { late }, late];
    let lagging = || cluster.exporter_series("pg_replication_lag_seconds", &values);
    // The exporter reports lag whenever the received and replayed positions differ. A standby that replayed a segment
    // from the archive is ahead of what it received, so with an idle primary its lag would grow forever (measured:
    // tests/conformance/alerts-live). Without Patroni's metrics, only the lag in seconds counts.
    let caught_up = caught_up(cluster);
    let expr = format!("(\n  max({metric}) > {seconds}\n  unless\n  {caught_up}\n)\nor\nabsent({metric})");
    // The primary has neither.
    let positions = |received: u64, replayed: u64| {
        let first = |value| if cluster.members > 1 { 0 } else { value };
        concat_series(
            cluster.patroni_series("patroni_xlog_received_location", &[first(received), received]),
            cluster.patroni_series("patroni_xlog_replayed_location", &[first(replayed), replayed]),
        )
    };
    cluster
        .alert("ReplicationLag", severity, expr)
        .hold(LAG_HOLD)
        .time_based()
        .annotations(
            format!("A standby of PostgreSQL {} lags in replaying WAL", cluster.spec.name),
            "A standby has received WAL, and its replay lag is above the threshold. A standby that is cut off shows a \
             lag of 0: PostgresStandbysMissing and PostgresStandbyBehind report that (R-AL-20).",
        )
        .threshold_reason(cluster.context.threshold_reason("ReplicationLag", why))
        .test_fires(
            "replay has stopped",
            concat_series(lagging(), positions(2 * SEGMENT, SEGMENT)),
            MetricLabels::new(),
        )
        .test_fires("Patroni has no metrics", lagging(), MetricLabels::new())
        .test_silent(
            "it follows",
            cluster.exporter_series("pg_replication_lag_seconds", &[0]),
        )
        .test_silent(
            "all of it was replayed, from the archive",
            concat_series(lagging(), positions(SEGMENT, 2 * SEGMENT)),
        )
        .fires_without_series(cluster.exporter.equality_labels())
}

/// The replication slot of another region, with the query for its lag.
pub(crate) struct MonitoredRegionSlot<'a> {
    pub region: &'a str,
    slot: String,
    /// The bytes of WAL that it lacks.
    lag_bytes: String,
    /// A series of the slot, in every version of the exporter: whether the slot is there at all.
    presence_selector: String,
    logical: bool,
}

/// The slots of the other regions: physical ones of standby clusters, logical ones of subscribers.
pub(crate) fn region_slots<'a>(cluster: &'a MonitoredPatroni<'_>) -> Vec<MonitoredRegionSlot<'a>> {
    let Some(cross) = &cluster.spec.spec.cross_region else {
        return Vec::new();
    };
    let logical = cross.mode == CrossRegionMode::Logical;
    let region_slot = |region: &'a String| {
        let slot = if logical {
            names::subscriber_slot(region)
        } else {
            names::standby_slot(region)
        };
        let which = format!("slot_name={}", quote_string(&slot));
        let select = |metric: &str| cluster.exporter.select(metric, &[&which]);
        // A logical slot keeps WAL for its oldest transaction, too: what its reader has confirmed is what counts.
        // postgres_exporter 0.20 calls it pg_replication_slots_*, 0.17 pg_replication_slot_*.
        let unconfirmed = |prefix: &str| {
            let [now, confirmed] =
                ["slot_current_wal_lsn", "slot_confirmed_flush_lsn"].map(|m| select(&format!("{prefix}_{m}")));
            format!("{now} - {confirmed}")
        };
        let kept = if logical {
            format!(
                "({} or {})",
                unconfirmed("pg_replication_slots"),
                unconfirmed("pg_replication_slot")
            )
        } else {
            select("pg_replication_slots_pg_wal_lsn_diff")
        };
        let presence_selector = select("pg_replication_slots_active");
        MonitoredRegionSlot {
            region: region.as_str(),
            slot,
            lag_bytes: kept,
            presence_selector,
            logical,
        }
    };
    cross.to.iter().map(region_slot).collect()
}

/// The size of a WAL segment. With few writes, a smaller lag does not convert to time.
pub(crate) const SEGMENT: u64 = 16 << 20;

impl MonitoredRegionSlot<'_> {
    /// The bytes of WAL that the region lacks, as the server that writes counts them.
    pub(crate) fn lag_query(&self, cluster: &MonitoredPatroni<'_>) -> String {
        format!("max by (slot_name) ({} {})", self.lag_bytes, primary_filter(cluster))
    }

    /// Test series for a slot that is `lag_bytes` behind a primary that writes `writes` bytes per minute.
    pub(crate) fn lag_series(&self, cluster: &MonitoredPatroni<'_>, lag_bytes: u64, writes: u64) -> Vec<TestSeries> {
        let mut all = role_series(cluster);
        all.push(slot_series(cluster, "pg_replication_slots_active", &self.slot, 1));
        if self.logical {
            all.push(slot_series(
                cluster,
                "pg_replication_slots_slot_current_wal_lsn",
                &self.slot,
                lag_bytes,
            ));
            all.push(slot_series(
                cluster,
                "pg_replication_slots_slot_confirmed_flush_lsn",
                &self.slot,
                0,
            ));
        } else {
            all.push(slot_series(
                cluster,
                "pg_replication_slots_pg_wal_lsn_diff",
                &self.slot,
                lag_bytes,
            ));
        }
        all.push(super::model::counter_series(
            cluster.patroni.series("patroni_xlog_location", 0, &[]),
            writes,
        ));
        all
    }
}

/// The bytes that the cluster writes in a second. Members that are no leader show 0: after a failover a rate over each
/// would see the whole log being written.
pub(crate) fn write_rate(cluster: &MonitoredPatroni<'_>) -> String {
    let window = cluster.context.rate_window();
    let location = cluster.patroni.metric("patroni_xlog_location");
    format!("deriv((max({location}) > 0)[{window}:])")
}

/// WAL in seconds: at the rate that was declared, and at the one that is measured.
struct WalLagLimit {
    /// The lag that is allowed.
    allowed: Duration,
    /// The allowed lag in bytes at the declared rate.
    declared: Option<u64>,
    /// The query for the recent write rate, in bytes per second.
    measured: String,
    reason: String,
}

impl WalLagLimit {
    fn new(cluster: &MonitoredPatroni<'_>, hold: Duration) -> Self {
        let name = alert_timing::CROSS_REGION_LAG.name;
        let (allowed, why) = lag_limit(
            &cluster.context,
            name,
            scenario_rpo(cluster, Scenario::RegionLoss),
            hold,
        );
        let allowed = cluster.context.time_threshold(name, allowed);
        let why = cluster.context.threshold_reason(name, why);
        let window = humanize_duration(&cluster.context.rate_window());
        let measured = format!("scalar({})", write_rate(cluster));
        let per_hour = cluster.spec.spec.data.as_ref().and_then(|data| data.wal_per_hour);
        let declared = per_hour.map(|wal| {
            let bytes = u128::from(wal.get()) * u128::from(allowed.millis()) / 3_600_000;
            u64::try_from(bytes).unwrap_or(u64::MAX).max(1)
        });
        let at = match per_hour {
            Some(wal) => format!(
                "of WAL at the declared {wal} an hour, or at the write rate of the last {window} if the lag is over \
                 16MiB"
            ),
            None => format!("of WAL at the write rate of the last {window}, if the lag is over 16MiB"),
        };
        Self {
            allowed,
            declared,
            measured,
            reason: format!("{allowed:#} {at}; {why}"),
        }
    }

    /// The condition that a region lacks more than is allowed.
    fn exceeded_expr(&self, kept: &str) -> String {
        let measured = format!(
            "{kept} > {SEGMENT}\nand\n{kept} > {} * {}",
            super::time::format_seconds(self.allowed),
            self.measured
        );
        match self.declared {
            Some(bytes) => format!("{kept} > {bytes}\nor\n{measured}"),
            None => measured,
        }
    }
}

fn cross_region_alerts(cluster: &MonitoredPatroni<'_>) -> Vec<AlertRule> {
    let hold = alert_timing::CROSS_REGION_LAG.hold;
    let rates = WalLagLimit::new(cluster, hold);
    region_slots(cluster)
        .iter()
        .map(|reader| cross_region_alert(cluster, reader, &rates).hold(hold))
        .collect()
}

fn cross_region_alert(
    cluster: &MonitoredPatroni<'_>,
    reader: &MonitoredRegionSlot<'_>,
    rates: &WalLagLimit,
) -> AlertRule {
    let MonitoredRegionSlot {
        region,
        slot: slot_name,
        ..
    } = reader;
    let kept = reader.lag_query(cluster);
    let expr = format!(
        "{}\nor\nabsent({})",
        rates.exceeded_expr(&kept),
        reader.presence_selector
    );
    let allowed = rates.allowed.secs().max(1);
    let with = |lag_bytes: u64, writes: u64| reader.lag_series(cluster, lag_bytes, writes);
    let fires = || labels(&[("slot_name", slot_name)]);
    // Write rates at which a backlog of two segments exceeds the allowed lag (`little`) or stays within it (`busy`).
    let little = (SEGMENT * 30 / allowed).clamp(1, SEGMENT / 64);
    let busy = (8 * SEGMENT * 60).div_ceil(allowed);
    let declared = rates.declared.unwrap_or(u64::MAX);
    let mut gone = cluster.exporter.equality_labels();
    gone.insert("slot_name".to_owned(), slot_name.clone());
    let (copy, lost) = if reader.logical {
        ("subscriber", "confirmed")
    } else {
        ("copy", "received")
    };
    let mut alert = cluster
        .alert(alert_timing::CROSS_REGION_LAG.name, Severity::Critical, expr)
        .time_based()
        .annotations(
            format!(
                "The {copy} of PostgreSQL {} in {region} is too far behind",
                cluster.spec.name
            ),
            format!(
                "That region lacks more WAL than the RPO for the loss of a region allows, or its slot is missing. It \
                 may be slow, cut off or down. If this region is lost, so is all WAL that the other has not {lost}."
            ),
        )
        .threshold_reason(rates.reason.clone())
        .test_fires(
            "the region is cut off while little is written",
            with(2 * SEGMENT, little),
            fires(),
        )
        .test_silent("it follows", with((SEGMENT / 4).min(declared / 4), SEGMENT))
        .fires_without_series(gone);
    if let Some(bytes) = rates.declared {
        alert = alert.test_fires("the region is cut off", with(bytes.saturating_mul(3), bytes), fires());
    }
    if declared > 4 * SEGMENT {
        alert = alert.test_silent(
            "the backlog is large, and so is the write rate",
            with(2 * SEGMENT, busy),
        );
    }
    alert.labels.insert("standby_region".to_owned(), (*region).to_owned());
    alert
}

fn cut_off_alert(cluster: &MonitoredPatroni<'_>) -> AlertRule {
    let leader = format!("{} == 1", cluster.patroni.metric("patroni_standby_leader"));
    let streams = cluster.patroni.metric("patroni_postgres_streaming");
    let expr = format!("max by (scope) ({streams} and {leader}) < 1\nor\nabsent({streams})");
    let with = |streaming: u64| {
        concat_series(
            cluster.patroni_series("patroni_standby_leader", &[1, 0]),
            cluster.patroni_series("patroni_postgres_streaming", &[streaming, 1]),
        )
    };
    cluster
        .alert("StandbyRegionCutOff", Severity::Critical, expr)
        .for_minutes(1)
        .annotations(
            format!(
                "PostgreSQL {} receives nothing from the primary region",
                cluster.spec.name
            ),
            "The leader of this standby cluster is not streaming. If the primary region is lost, all writes from now \
             on are lost too. The lag in seconds stays at 0 meanwhile.",
        )
        .threshold_reason("the standby leader streams at all times")
        .test_fires("it does not stream", with(0), cluster.scope_label())
        .test_silent("it streams", with(1))
        .fires_without_series(cluster.patroni.equality_labels())
}

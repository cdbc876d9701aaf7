//! Recording rules for recovery objectives: current data loss, allowed loss, and the share of time in which the
//! objective was met (R-AL-16).
//!
//! Only exported values are recorded. An unknown value is absent, never 0 or stale.

use super::cloudnative::{self, FLUSH, IN_RECOVERY};
use super::context::AlertContext;
use super::model::{TestSeries, constant_series};
use super::postgres::{MonitoredPatroni, concat_series};
use super::promql::{MetricLabels, MetricScope, labels, quote_string};
use super::replication::{SEGMENT, region_slots, scenario_rpo, write_rate};
use super::slo::{RecordCase, RecordingRule};
use super::time::format_seconds;
use crate::blueprint::cloudnative::REPLICATION;
use crate::blueprint::raw::Scenario;
use crate::blueprint::units::Duration;
use crate::blueprint::{Postgres, PostgresRole};

/// The recorded objective.
const TARGET: &str = "postgres:rpo_target:seconds";
/// The data that would be lost now, in seconds.
pub(crate) const ACHIEVED: &str = "postgres:rpo_achieved:seconds";
/// Whether that is within the objective.
const MET: &str = "postgres:rpo_met:bool";
/// The share of the time in which it was, of the time in which it is known.
pub(crate) const RATIO: &str = "postgres:rpo_compliance:ratio";

/// A query for the current data loss, with test series for no loss and for twice the RPO.
struct LossQuery {
    achieved: String,
    met: Vec<TestSeries>,
    missed: Vec<TestSeries>,
}

/// An RPO that can be measured.
pub(crate) struct RpoObjective {
    /// The scenario, as the blueprint names it.
    pub scenario: &'static str,
    /// The region that would take over; none for a restore.
    pub to: Option<String>,
    /// The allowed loss.
    pub rpo: Duration,
    labels: MetricLabels,
    measure: LossQuery,
}

impl RpoObjective {
    fn new(
        (context, cluster): (&AlertContext<'_>, &Postgres),
        scenario: &'static str,
        to: Option<&str>,
        rpo: Duration,
        measure: LossQuery,
    ) -> Self {
        let system = &context.blueprint.name;
        let to = to.map(str::to_owned);
        let mut own = labels(&[("system", system), ("cluster", &cluster.name), ("scenario", scenario)]);
        own.extend(to.clone().map(|region| ("standby_region".to_owned(), region)));
        Self {
            scenario,
            to,
            rpo,
            labels: own,
            measure,
        }
    }

    /// Selects the recorded series of this objective.
    pub(crate) fn scope(&self) -> MetricScope {
        self.labels
            .iter()
            .fold(MetricScope::default(), |scope, (label, value)| {
                scope.label_eq(label, value)
            })
    }
}

/// The objectives of a cluster that its region measures.
pub(crate) fn patroni_objectives(cluster: &MonitoredPatroni<'_>) -> Vec<RpoObjective> {
    let mut all = Vec::new();
    let site = (&cluster.context, cluster.spec);
    // A subscriber's lag is reported by the publishing region.
    if cluster.role == PostgresRole::Subscriber {
        return all;
    }
    let with_backup = cluster.spec.spec.backup.is_some();
    if let Some(rpo) = scenario_rpo(cluster, Scenario::DataCorruption).filter(|_| with_backup) {
        all.push(RpoObjective::new(
            site,
            "data-corruption",
            None,
            rpo,
            archive_loss_query(cluster, rpo),
        ));
    }
    if let Some(rpo) = scenario_rpo(cluster, Scenario::RegionLoss) {
        if cluster.spec.spec.cross_region.is_none() && with_backup {
            all.push(RpoObjective::new(
                site,
                "region-loss",
                None,
                rpo,
                archive_loss_query(cluster, rpo),
            ));
        }
        let others = if cluster.role == PostgresRole::Primary {
            region_slots(cluster)
        } else {
            Vec::new()
        };
        for reader in others {
            // With few writes, less than a segment does not convert to time. Clamp the rate to one segment per allowed
            // interval.
            let allowed = rpo.secs().max(60);
            let slowest = (SEGMENT / allowed).max(1);
            let achieved = format!(
                "max({}) / clamp_min({}, {slowest})",
                reader.lag_query(cluster),
                write_rate(cluster)
            );
            let busy = 4 * SEGMENT * 60 / allowed;
            let measure = LossQuery {
                achieved,
                met: reader.lag_series(cluster, 0, busy),
                missed: reader.lag_series(cluster, 8 * SEGMENT * rpo.secs().max(1) / allowed, busy),
            };
            all.push(RpoObjective::new(
                site,
                "region-loss",
                Some(reader.region),
                rpo,
                measure,
            ));
        }
    }
    all
}

/// The same under CloudNativePG. Only a primary has the series that these read.
pub(super) fn cnpg_objectives(cluster: &cloudnative::MonitoredCnpg<'_>) -> Vec<RpoObjective> {
    const AGE: &str = "cnpg_pg_stat_archiver_seconds_since_last_archival";
    let context = &cluster.context;
    let spec = &cluster.spec.spec;
    let scope = &cluster.scope;
    let target = |scenario| {
        context
            .blueprint
            .targets(&spec.objectives, spec.tier.as_ref(), Some(scenario))
            .rpo
    };
    let objective = |scenario, to, rpo: Duration, achieved, with: &dyn Fn(u64) -> Vec<TestSeries>| {
        let measure = LossQuery {
            achieved,
            met: with(0),
            missed: with(rpo.secs() * 2 + 60),
        };
        RpoObjective::new((context, cluster.spec), scenario, to, rpo, measure)
    };
    let of_archive = |scenario, rpo: Option<Duration>| {
        let achieved = format!(
            "max({} and on (pod) {} == 0) >= 0",
            scope.metric(AGE),
            scope.metric(IN_RECOVERY)
        );
        let aged = |age| {
            concat_series(
                cluster.member_series(IN_RECOVERY, &[0, 1]),
                cluster.member_series(AGE, &[age]),
            )
        };
        Some(objective(
            scenario,
            None,
            rpo.filter(|_| spec.backup.is_some())?,
            achieved,
            &aged,
        ))
    };
    let mut all = Vec::from_iter(of_archive("data-corruption", target(Scenario::DataCorruption)));
    match (&spec.cross_region, target(Scenario::RegionLoss)) {
        (None, rpo) => all.extend(of_archive("region-loss", rpo)),
        (Some(cross), Some(rpo)) if context.region.is_primary() => {
            // The rows do not name their region. So each region gets the worst lag, and none while one is missing.
            let rows = cluster.region_streams();
            let count = cross.to.len();
            let achieved = format!("max({rows}) and on () count({rows}) >= {count}");
            let row = |at: usize| scope.series(FLUSH, 0, &[("usename", REPLICATION), ("client_port", &at.to_string())]);
            let late = |lag: u64| (0..count).map(|at| constant_series(row(at), lag)).collect();
            for to in &cross.to {
                all.push(objective(
                    "region-loss",
                    Some(to.as_str()),
                    rpo,
                    achieved.clone(),
                    &late,
                ));
            }
        }
        _ => {}
    }
    all
}

/// The recorded series of a region, and remarks on what cannot be measured.
pub(crate) fn compliance_records(context: &AlertContext<'_>) -> (Vec<RecordingRule>, Vec<String>) {
    let mut records = Vec::new();
    let mut remarks = Vec::new();
    for cluster in context
        .blueprint
        .postgres
        .iter()
        .filter_map(|spec| MonitoredPatroni::new(context, spec))
    {
        for mut objective in patroni_objectives(&cluster) {
            objective.measure.achieved = cluster.filter_writer_region(&objective.measure.achieved);
            records.extend(objective_records(context, &objective, &cluster.writer_series()));
        }
    }
    for cluster in cloudnative::cnpg_clusters(context) {
        records.extend(
            cnpg_objectives(&cluster)
                .iter()
                .flat_map(|objective| objective_records(context, objective, &[])),
        );
    }
    if !records.is_empty() {
        let rto = "RTO: no metric shows how long a recovery would take; the record of a drill has the measured time";
        let idle = "postgres:rpo_achieved:seconds of a restore is the age of the archive: an idle primary archives \
                    nothing, so the value overstates the loss";
        remarks.extend([rto, idle].map(str::to_owned));
    }
    (records, remarks)
}

/// Measures the age of the WAL archive. Overstates the loss of an idle primary, and is absent if nothing was ever
/// archived.
fn archive_loss_query(cluster: &MonitoredPatroni<'_>, rpo: Duration) -> LossQuery {
    let metric = "pg_stat_archiver_last_archive_age";
    let achieved = format!(
        "max({} and on (instance) {} == 0) >= 0",
        cluster.exporter.metric(metric),
        cluster.exporter.metric("pg_replication_is_replica")
    );
    let aged = |age: u64| {
        let roles = cluster.exporter_series("pg_replication_is_replica", &[0, 1]);
        concat_series(
            roles,
            vec![constant_series(cluster.exporter.series(metric, 0, &[]), age)],
        )
    };
    LossQuery {
        achieved,
        met: aged(0),
        missed: aged(rpo.secs() * 2 + 60),
    }
}

/// `writes` holds the series that make the region the writer in the tests.
fn objective_records(
    context: &AlertContext<'_>,
    objective: &RpoObjective,
    writes: &[TestSeries],
) -> Vec<RecordingRule> {
    let RpoObjective {
        labels: own,
        rpo,
        measure,
        ..
    } = objective;
    let selector = |name: &str| format!("{name}{{{}}}", format_matchers(own));
    let window = context.monitoring.slo.window.go();
    let rule = |name: &str, expr: String| RecordingRule {
        name: name.to_owned(),
        expr,
        labels: own.clone(),
        group: None,
        tests: Vec::new(),
    };
    let case = |name, series: Vec<TestSeries>, value: Option<u32>| RecordCase {
        name,
        series: concat_series(series, writes.to_vec()),
        asks: [MET, RATIO].map(|metric| (selector(metric), metric, value)).into(),
    };
    let mut ratio = rule(RATIO, format!("avg_over_time({}[{window}])", selector(MET)));
    ratio.tests = vec![
        case("an unknown value is not recorded", Vec::new(), None),
        case("nothing would be lost", measure.met.clone(), Some(1)),
        case("the loss would be twice the objective", measure.missed.clone(), Some(0)),
    ];
    vec![
        rule(TARGET, format!("vector({})", format_seconds(*rpo))),
        rule(ACHIEVED, measure.achieved.clone()),
        rule(MET, format!("{} <= bool {}", selector(ACHIEVED), selector(TARGET))),
        ratio,
    ]
}

fn format_matchers(own: &MetricLabels) -> String {
    own.iter()
        .map(|(label, value)| format!("{label}={}", quote_string(value)))
        .collect::<Vec<_>>()
        .join(",")
}

//! Recorded series for the recovery objectives: the current data loss, the allowed loss, and the share of time in which the
//! objective was met (R-AL-16).
//!
//! Only what exporters tell is recorded. What is not known is absent, never 0 and never kept.

use super::cloudnative::{self, FLUSH, IN_RECOVERY};
use super::context::Context;
use super::model::{Series, constant};
use super::postgres::{Cluster, both};
use super::promql::{Labels, Scope, labels, quote};
use super::replication::{SEGMENT, readers, target, written};
use super::slo::{Record, RecordCase};
use super::time::seconds;
use crate::blueprint::cloudnative::REPLICATION;
use crate::blueprint::raw::Scenario;
use crate::blueprint::units::Duration;
use crate::blueprint::{Postgres, PostgresRole};

/// The recorded objective.
const TARGET: &str = "postgres:rpo_target:seconds";
/// What would be lost now.
pub const ACHIEVED: &str = "postgres:rpo_achieved:seconds";
/// Whether that is within the objective.
const MET: &str = "postgres:rpo_met:bool";
/// The share of the time in which it was, of the time in which it is known.
pub const RATIO: &str = "postgres:rpo_compliance:ratio";

/// What a loss would cost: how it is asked, with series that show nothing and twice what is allowed.
struct Measure {
    achieved: String,
    kept: Vec<Series>,
    missed: Vec<Series>,
}

/// An RPO that can be measured.
pub struct Objective {
    /// The scenario, as the blueprint names it.
    pub scenario: &'static str,
    /// The region that would take over; none for a restore.
    pub to: Option<String>,
    /// The allowed loss.
    pub rpo: Duration,
    own: Labels,
    measure: Measure,
}

impl Objective {
    fn new(
        (context, cluster): (&Context<'_>, &Postgres),
        scenario: &'static str,
        to: Option<&str>,
        rpo: Duration,
        measure: Measure,
    ) -> Self {
        let (system, to) = (&context.blueprint.name, to.map(str::to_owned));
        let mut own = labels(&[("system", system), ("cluster", &cluster.name), ("scenario", scenario)]);
        own.extend(to.clone().map(|region| ("standby_region".to_owned(), region)));
        Self { scenario, to, rpo, own, measure }
    }

    /// Its recorded series.
    pub fn scope(&self) -> Scope {
        self.own.iter().fold(Scope::default(), |scope, (label, value)| scope.is(label, value))
    }
}

/// The objectives of a cluster that its region measures.
pub fn objectives(cluster: &Cluster<'_>) -> Vec<Objective> {
    let (mut all, site) = (Vec::new(), (&cluster.context, cluster.spec));
    // A subscriber is written by another region: that one tells what it lacks.
    if cluster.role == PostgresRole::Subscriber {
        return all;
    }
    let with_backup = cluster.spec.spec.backup.is_some();
    if let Some(rpo) = target(cluster, Scenario::DataCorruption).filter(|_| with_backup) {
        all.push(Objective::new(site, "data-corruption", None, rpo, archive(cluster, rpo)));
    }
    if let Some(rpo) = target(cluster, Scenario::RegionLoss) {
        if cluster.spec.spec.cross_region.is_none() && with_backup {
            all.push(Objective::new(site, "region-loss", None, rpo, archive(cluster, rpo)));
        }
        let others = if cluster.role == PostgresRole::Primary { readers(cluster) } else { Vec::new() };
        for reader in others {
            // Less than a segment says nothing about time where hardly anything is written: the slowest rate that counts is
            // a segment in the time that is allowed.
            let allowed = rpo.secs().max(60);
            let slowest = (SEGMENT / allowed).max(1);
            let achieved = format!("max({}) / clamp_min({}, {slowest})", reader.lacks(cluster), written(cluster));
            let busy = 4 * SEGMENT * 60 / allowed;
            let measure = Measure {
                achieved,
                kept: reader.lacking(cluster, 0, busy),
                missed: reader.lacking(cluster, 8 * SEGMENT * rpo.secs().max(1) / allowed, busy),
            };
            all.push(Objective::new(site, "region-loss", Some(reader.region), rpo, measure));
        }
    }
    all
}

/// The same under CloudNativePG. Only a primary has the series that these read.
pub(super) fn cnpg_objectives(cluster: &cloudnative::Cluster<'_>) -> Vec<Objective> {
    const AGE: &str = "cnpg_pg_stat_archiver_seconds_since_last_archival";
    let (context, spec, scope) = (&cluster.context, &cluster.spec.spec, &cluster.scope);
    let target = |scenario| context.blueprint.targets(&spec.objectives, spec.tier.as_ref(), Some(scenario)).rpo;
    let objective = |scenario, to, rpo: Duration, achieved, with: &dyn Fn(u64) -> Vec<Series>| {
        let measure = Measure { achieved, kept: with(0), missed: with(rpo.secs() * 2 + 60) };
        Objective::new((context, cluster.spec), scenario, to, rpo, measure)
    };
    let of_archive = |scenario, rpo: Option<Duration>| {
        let achieved = format!("max({} and on (pod) {} == 0) >= 0", scope.metric(AGE), scope.metric(IN_RECOVERY));
        let aged = |age| both(cluster.each(IN_RECOVERY, &[0, 1]), cluster.each(AGE, &[age]));
        Some(objective(scenario, None, rpo.filter(|_| spec.backup.is_some())?, achieved, &aged))
    };
    let mut all = Vec::from_iter(of_archive("data-corruption", target(Scenario::DataCorruption)));
    match (&spec.cross_region, target(Scenario::RegionLoss)) {
        (None, rpo) => all.extend(of_archive("region-loss", rpo)),
        (Some(cross), Some(rpo)) if context.region.is_primary() => {
            // The rows do not name their region. So each region gets the worst lag, and none while one is missing.
            let (rows, count) = (cluster.region_streams(), cross.to.len());
            let achieved = format!("max({rows}) and on () count({rows}) >= {count}");
            let row = |at: usize| scope.series(FLUSH, 0, &[("usename", REPLICATION), ("client_port", &at.to_string())]);
            let late = |lag: u64| (0..count).map(|at| constant(row(at), lag)).collect();
            for to in &cross.to {
                all.push(objective("region-loss", Some(to.as_str()), rpo, achieved.clone(), &late));
            }
        }
        _ => {}
    }
    all
}

/// The recorded series of a region, and remarks on what cannot be measured.
pub fn records(context: &Context<'_>) -> (Vec<Record>, Vec<String>) {
    let (mut records, mut remarks) = (Vec::new(), Vec::new());
    for cluster in context.blueprint.postgres.iter().filter_map(|spec| Cluster::new(context, spec)) {
        for mut objective in objectives(&cluster) {
            objective.measure.achieved = cluster.only_where_written(&objective.measure.achieved);
            records.extend(series(context, &objective, &cluster.writes()));
        }
    }
    for cluster in cloudnative::clusters(context) {
        records.extend(cnpg_objectives(&cluster).iter().flat_map(|objective| series(context, objective, &[])));
    }
    if !records.is_empty() {
        let rto = "RTO: no metric shows how long a recovery would take; the record of a drill has the measured time";
        let idle = "postgres:rpo_achieved:seconds of a restore is the age of the archive: an idle primary archives nothing, so the value overstates the loss";
        remarks.extend([rto, idle].map(str::to_owned));
    }
    (records, remarks)
}

/// What a restore brings back ends where the archive does. An idle primary archives nothing, and loses nothing: it shows
/// more than would be lost. One that has never archived shows nothing.
fn archive(cluster: &Cluster<'_>, rpo: Duration) -> Measure {
    let metric = "pg_stat_archiver_last_archive_age";
    let achieved = format!(
        "max({} and on (instance) {} == 0) >= 0",
        cluster.exporter.metric(metric),
        cluster.exporter.metric("pg_replication_is_replica")
    );
    let aged = |age: u64| {
        let roles = cluster.of_servers("pg_replication_is_replica", &[0, 1]);
        both(roles, vec![constant(cluster.exporter.series(metric, 0, &[]), age)])
    };
    Measure { achieved, kept: aged(0), missed: aged(rpo.secs() * 2 + 60) }
}

/// `writes` holds the series that make the region the writer in the tests.
fn series(context: &Context<'_>, objective: &Objective, writes: &[Series]) -> Vec<Record> {
    let Objective { own, rpo, measure, .. } = objective;
    let one = |name: &str| format!("{name}{{{}}}", matchers(own));
    let window = context.monitoring.slo.window.go();
    let rule = |name: &str, expr: String| Record {
        name: name.to_owned(),
        expr,
        labels: own.clone(),
        group: None,
        tests: Vec::new(),
    };
    let case = |name, series: Vec<Series>, value: Option<u32>| RecordCase {
        name,
        series: both(series, writes.to_vec()),
        asks: [MET, RATIO].map(|asked| (one(asked), asked, value)).into(),
    };
    let mut ratio = rule(RATIO, format!("avg_over_time({}[{window}])", one(MET)));
    ratio.tests = vec![
        case("an unknown value is not recorded", Vec::new(), None),
        case("nothing would be lost", measure.kept.clone(), Some(1)),
        case("the loss would be twice the objective", measure.missed.clone(), Some(0)),
    ];
    vec![
        rule(TARGET, format!("vector({})", seconds(*rpo))),
        rule(ACHIEVED, measure.achieved.clone()),
        rule(MET, format!("{} <= bool {}", one(ACHIEVED), one(TARGET))),
        ratio,
    ]
}

fn matchers(own: &Labels) -> String {
    own.iter().map(|(label, value)| format!("{label}={}", quote(value))).collect::<Vec<_>>().join(",")
}

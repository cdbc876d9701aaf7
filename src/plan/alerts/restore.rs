//! Alerts on the scheduled test restore of a PostgreSQL cluster, under either manager.

use super::backup::{has_pushgateway, overdue_after, pushgateway_scope};
use super::context::AlertContext;
use super::model::{AlertRule, constant_series};
use super::postgres::MonitoredPatroni;
use super::promql::{MetricLabels, MetricScope};
use super::time::{format_seconds, longest_gap};
use crate::blueprint::raw::{Cron, Scenario, Severity};
use crate::blueprint::units::Duration;
use crate::blueprint::{Postgres, names};
use crate::path;

pub(crate) const OVERDUE: &str = "RestoreVerificationOverdue";
pub(crate) const TOO_SLOW: &str = "RestoreTooSlow";

/// The alerts of the clusters under Patroni, which hold in the region that writes.
pub(crate) fn patroni_alerts(context: &AlertContext<'_>) -> Vec<AlertRule> {
    let mut all = Vec::new();
    for cluster in context
        .blueprint
        .postgres
        .iter()
        .filter_map(|spec| MonitoredPatroni::new(context, spec))
    {
        all.extend(
            restore_alerts(context, cluster.spec)
                .into_iter()
                .map(|alert| cluster.in_writer_region(alert)),
        );
    }
    all
}

pub(crate) fn restore_alerts(context: &AlertContext<'_>, cluster: &Postgres) -> Vec<AlertRule> {
    let overdue = cluster
        .verify_schedule()
        .and_then(|cron| overdue_alert(context, cluster, cron));
    let about = |alert: AlertRule| {
        alert.about(
            context.store_labels("postgres", &cluster.name),
            &path!["postgres", &cluster.name],
        )
    };
    overdue
        .into_iter()
        .chain(too_slow(context, cluster))
        .map(about)
        .collect()
}

/// The series with the time of the last good test. CloudNativePG needs no Pushgateway for its other alerts, so without
/// one kube-state-metrics reports on the CronJob.
pub(crate) fn last_success(context: &AlertContext<'_>, cluster: &Postgres) -> Option<(MetricScope, &'static str)> {
    if has_pushgateway(context) {
        return Some((pushgateway_scope(context, &cluster.name), names::METRIC_RESTORE));
    }
    let scope = MetricScope::default().label_eq("namespace", &context.blueprint.namespace);
    let scope = scope
        .label_eq("cronjob", &context.blueprint.test_restore_name(&cluster.name))
        .instance(&[]);
    cluster
        .uses_cnpg()
        .then_some((scope, "kube_cronjob_status_last_successful_time"))
}

/// The RTO for corrupted data, if a test reports a duration to compare with it.
pub(crate) fn restore_rto(context: &AlertContext<'_>, cluster: &Postgres) -> Option<Duration> {
    let spec = &cluster.spec;
    let rto = context
        .blueprint
        .targets(&spec.objectives, spec.tier.as_ref(), Some(Scenario::DataCorruption))
        .rto;
    rto.filter(|_| has_pushgateway(context) && cluster.verify_schedule().is_some())
}

fn overdue_alert(context: &AlertContext<'_>, cluster: &Postgres, cron: &Cron) -> Option<AlertRule> {
    let (scope, name) = last_success(context, cluster)?;
    let limit = overdue_after(context, OVERDUE, cron);
    let metric = scope.metric(name);
    let aged = |seconds: i128| vec![constant_series(scope.series(name, 0, &[]), -seconds)];
    let expr = format!(
        "time() - max({metric}) > {}\nor\nabsent({metric})",
        format_seconds(limit)
    );
    let why = format!(
        "1.5 x {:#}, the longest time between two runs of `{cron}`",
        longest_gap(cron)
    );
    let alert = AlertRule::new(OVERDUE, Severity::Warning, expr)
        .for_minutes(15)
        .time_based()
        .annotations(
            format!("The restore test of PostgreSQL {} is overdue", cluster.name),
            "The job failed, did not run, or could not push its result. Only a restore shows that a backup works \
             (R-BK-13).",
        )
        .threshold_reason(context.threshold_reason(OVERDUE, why))
        .test_fires(
            "the last one is old",
            aged(i128::from(limit.secs()) + 3600),
            MetricLabels::new(),
        )
        .test_silent("one was restored", aged(0))
        .fires_without_series(scope.equality_labels());
    Some(alert)
}

fn too_slow(context: &AlertContext<'_>, cluster: &Postgres) -> Option<AlertRule> {
    let name = &cluster.name;
    let rto = restore_rto(context, cluster)?;
    let limit = context.time_threshold(TOO_SLOW, rto);
    let scope = MetricScope::default()
        .label_eq("namespace", &context.blueprint.namespace)
        .label_eq("cluster", name);
    let scope = scope.label_eq("drill", "restore").instance(&[]);
    let took = |seconds: u64| {
        vec![constant_series(
            scope.series(names::METRIC_DRILL_DURATION, 0, &[]),
            seconds,
        )]
    };
    let expr = format!(
        "max({}) > {}",
        scope.metric(names::METRIC_DRILL_DURATION),
        format_seconds(limit)
    );
    let alert = AlertRule::new(TOO_SLOW, Severity::Warning, expr)
        .for_minutes(15)
        .time_based()
        .annotations(
            format!("A restore of PostgreSQL {name} takes longer than its target"),
            "The last restore drill needed too long to copy a backup and replay its WAL. Its log has the times \
             (R-BK-13).",
        )
        .threshold_reason(context.threshold_reason(TOO_SLOW, format!("{rto:#}, the RTO for corrupted data")))
        .test_fires("it took too long", took(limit.secs() + 1), MetricLabels::new())
        .test_silent("it met the target", took(limit.secs()));
    Some(alert)
}

//! The age of your own dumps and copies, and of the last test restore of a dump.

use super::backup::{has_pushgateway, overdue_after, pushgateway_scope};
use super::context::AlertContext;
use super::model::{AlertRule, constant_series};
use super::promql::{MetricLabels, MetricScope, labels};
use super::time::{format_seconds, longest_gap};
use crate::blueprint::names;
use crate::blueprint::raw::{Cron, Severity};
use crate::plan::exports::{self, ExportSubject, ScheduledExport};

/// The alerts, and remarks on what is left out.
pub(crate) fn export_alerts(context: &AlertContext<'_>) -> (Vec<AlertRule>, Vec<String>) {
    let all = if context.region.is_primary() {
        exports::all_exports(context.blueprint)
    } else {
        Vec::new()
    };
    if !all.is_empty() && !has_pushgateway(context) {
        let remark =
            "monitoring.exporters.pushgateway is not set, so the age of your own dumps and copies is not monitored";
        return (Vec::new(), vec![remark.to_owned()]);
    }
    let mut alerts = Vec::new();
    for export in &all {
        for (index, to) in export.to.iter().enumerate() {
            let scope = export_scope(
                context,
                export,
                &[("type", export.kind()), ("repo", &(index + 1).to_string())],
            );
            let alert = overdue_alert(
                context,
                "OwnBackupStale",
                (&scope, names::METRIC_BACKUP),
                export.schedule,
            );
            let about = labels(&[
                ("component", "backup"),
                ("copy", &export.name()),
                ("destination", to.parts().1),
            ]);
            alerts.push(alert.about(about, &export.origin).annotations(
                format!("The newest copy of {} in {to} is too old", export.title()),
                "The job failed, did not run, or could not push its result. If the provider loses the data now, you \
                 lose more than planned.",
            ));
        }
        if let ExportSubject::Database(_, backup) = export.subject {
            let scope = pushgateway_scope(context, export.item);
            alerts.extend(backup.verify.iter().map(|cron| {
                overdue_alert(
                    context,
                    "RestoreVerificationOverdue",
                    (&scope, names::METRIC_RESTORE),
                    cron,
                )
                .about(
                    labels(&[("component", "backup"), ("copy", &export.name())]),
                    &export.origin,
                )
                .annotations(
                    format!("The restore test of {} is overdue", export.title()),
                    "The job failed, did not run, or could not push its result. Only a restore shows that a \
                     backup works (R-BK-13).",
                )
            }));
        }
    }
    (alerts, Vec::new())
}

fn export_scope(context: &AlertContext<'_>, export: &ScheduledExport<'_>, more: &[(&str, &str)]) -> MetricScope {
    let scope = MetricScope::default()
        .label_eq("namespace", &context.blueprint.namespace)
        .label_eq("cluster", export.item);
    more.iter()
        .fold(scope, |scope, (label, value)| scope.label_eq(label, value))
        .instance(&[])
}

/// The time that a job pushes is too long ago, or missing.
fn overdue_alert(
    context: &AlertContext<'_>,
    name: &'static str,
    (scope, metric): (&MetricScope, &str),
    cron: &Cron,
) -> AlertRule {
    let limit = overdue_after(context, name, cron);
    let pushed = scope.metric(metric);
    // `time()` is 0 when a test begins.
    let aged = |seconds: i128| vec![constant_series(scope.series(metric, 0, &[]), -seconds)];
    AlertRule::new(
        name,
        Severity::Warning,
        format!(
            "time() - max({pushed}) > {}\nor\nabsent({pushed})",
            format_seconds(limit)
        ),
    )
    .for_minutes(15)
    .time_based()
    .threshold_reason(context.threshold_reason(
        name,
        format!(
            "1.5 x {:#}, the longest time between two runs of `{cron}`",
            longest_gap(cron)
        ),
    ))
    .test_fires(
        "the last one is old",
        aged(i128::from(limit.secs()) + 3600),
        MetricLabels::new(),
    )
    .test_silent("one was just made", aged(-86_400))
    .fires_without_series(scope.equality_labels())
}

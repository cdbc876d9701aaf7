//! Drills that run, and drills that are overdue.

use super::backup::has_pushgateway;
use super::context::AlertContext;
use super::model::{AlertRule, constant_series};
use super::promql::{MetricScope, labels};
use super::time::format_seconds;
use crate::blueprint::names;
use crate::blueprint::raw::{DrillInterval, Severity};
use crate::blueprint::units::Duration;
use crate::path;

/// The alert that announces a drill.
pub(crate) const IN_PROGRESS: &str = "DrillInProgress";

/// The alerts about drills, and remarks on what is left out.
pub(crate) fn drill_alerts(context: &AlertContext<'_>) -> (Vec<AlertRule>, Vec<String>) {
    let (mut alerts, remarks) = overdue_alerts(context);
    alerts.extend(has_pushgateway(context).then(|| in_progress(context)));
    (alerts, remarks)
}

/// A template that ends an alert's summary and is empty outside of drills. A label would change the alert's identity.
pub(crate) fn summary_suffix(namespace: &str) -> String {
    let until = MetricScope::default()
        .label_eq("namespace", namespace)
        .metric(names::METRIC_DRILL_UNTIL);
    format!("{{{{ if query `{until} > time()` }}}} (a drill is running){{{{ end }}}}")
}

/// Every region has it, because a drill may stop any other.
fn in_progress(context: &AlertContext<'_>) -> AlertRule {
    let scope = context.namespace_scope();
    let drill = [("drill", "region-failover")];
    let until = |time: u32| {
        vec![constant_series(
            scope.series(names::METRIC_DRILL_UNTIL, 0, &drill),
            time,
        )]
    };
    let expr = format!("max by (drill) ({}) > time()", scope.metric(names::METRIC_DRILL_UNTIL));
    AlertRule::new(IN_PROGRESS, Severity::Info, expr)
        .about(
            labels(&[("component", "drill")]),
            &path!["monitoring", "exporters", "pushgateway"],
        )
        .annotations(
            "The drill {{ $labels.drill }} is running",
            "Somebody is causing a failure on purpose. Other alerts still page, because a real failure can happen \
             meanwhile.",
        )
        .threshold_reason("the announced end of a drill is in the future")
        .test_fires("a drill runs", until(u32::MAX), labels(&drill))
        .test_silent("its time is over", until(60))
}

/// The age at which a drill is overdue.
pub(crate) fn overdue_after(context: &AlertContext<'_>, interval: &DrillInterval) -> Duration {
    context.time_threshold("DrillOverdue", Duration::from_secs(interval.days() * 86_400))
}

/// Overdue drills. A drill covers the whole system, so only the primary region has these alerts.
fn overdue_alerts(context: &AlertContext<'_>) -> (Vec<AlertRule>, Vec<String>) {
    let drills = &context.blueprint.spec.operations.drills;
    if !context.region.is_primary() || drills.is_empty() {
        return (Vec::new(), Vec::new());
    }
    if !has_pushgateway(context) {
        let remark =
            "operations.drills: monitoring.exporters.pushgateway is not set, so overdue drills are not reported";
        return (Vec::new(), vec![remark.to_owned()]);
    }
    let overdue = |(name, interval): (&crate::blueprint::raw::Name, &DrillInterval)| {
        let limit = overdue_after(context, interval);
        let namespace = &context.blueprint.namespace;
        let scope = MetricScope::default()
            .label_eq("namespace", namespace)
            .label_eq("drill", name.as_str())
            .instance(&[]);
        let metric = scope.metric(names::METRIC_DRILL);
        let series = |seconds: i128| vec![constant_series(scope.series(names::METRIC_DRILL, 0, &[]), -seconds)];
        AlertRule::new(
            "DrillOverdue",
            Severity::Warning,
            format!(
                "time() - max({metric}) > {}\nor\nabsent({metric})",
                format_seconds(limit)
            ),
        )
        .for_minutes(60)
        .time_based()
        .about(
            labels(&[("component", "drill"), ("drill", name.as_str())]),
            &path!["operations", "drills", name],
        )
        .annotations(
            format!("The drill {name} is overdue"),
            "The drill has not succeeded within its interval, or has never run. The recovery that it tests is \
             unproven (R-BK-14).",
        )
        .threshold_reason(context.threshold_reason(
            "DrillOverdue",
            format!("operations.drills.{name}: {} days", interval.days()),
        ))
        .test_fires(
            "the last one is old",
            series(i128::from(limit.secs()) + 86_400),
            labels(&[]),
        )
        .test_silent("it was done", series(0))
        .fires_without_series(labels(&[("namespace", namespace)]))
    };
    (drills.iter().map(overdue).collect(), Vec::new())
}

//! Drills that run, and drills that are overdue.

use super::backup::pushes;
use super::context::Context;
use super::model::{Alert, constant};
use super::promql::{Scope, labels};
use super::time::seconds;
use crate::blueprint::names;
use crate::blueprint::raw::{DrillInterval, Severity};
use crate::blueprint::units::Duration;
use crate::path;

/// The alert that announces a drill.
pub const IN_PROGRESS: &str = "DrillInProgress";

/// The alerts about drills, and remarks on what is left out.
pub fn alerts(context: &Context<'_>) -> (Vec<Alert>, Vec<String>) {
    let (mut alerts, remarks) = calendar(context);
    alerts.extend(pushes(context).then(|| in_progress(context)));
    (alerts, remarks)
}

/// A template that ends an alert's summary and is empty outside of drills. A label would change the alert's identity.
pub fn mark(namespace: &str) -> String {
    let until = Scope::default().is("namespace", namespace).metric(names::METRIC_DRILL_UNTIL);
    format!("{{{{ if query `{until} > time()` }}}} (a drill is running){{{{ end }}}}")
}

/// Every region has it, because a drill may stop any other.
fn in_progress(context: &Context<'_>) -> Alert {
    let (scope, drill) = (context.namespace(), [("drill", "region-failover")]);
    let until = |time: u32| vec![constant(scope.series(names::METRIC_DRILL_UNTIL, 0, &drill), time)];
    let expr = format!("max by (drill) ({}) > time()", scope.metric(names::METRIC_DRILL_UNTIL));
    Alert::new(IN_PROGRESS, Severity::Info, expr)
        .about(labels(&[("component", "drill")]), &path!["monitoring", "exporters", "pushgateway"])
        .says(
            "The drill {{ $labels.drill }} is running",
            "Somebody is causing a failure on purpose. Other alerts still page, because a real failure can happen meanwhile.",
        )
        .because("the announced end of a drill is in the future")
        .fires("a drill runs", until(u32::MAX), labels(&drill))
        .silent("its time is over", until(60))
}

/// The age at which a drill is overdue.
pub fn overdue_after(context: &Context<'_>, interval: &DrillInterval) -> Duration {
    context.above("DrillOverdue", Duration::from_secs(interval.days() * 86_400))
}

/// Overdue drills. A drill covers the whole system, so only the primary region has these alerts.
fn calendar(context: &Context<'_>) -> (Vec<Alert>, Vec<String>) {
    let drills = &context.blueprint.spec.operations.drills;
    if !context.region.is_primary() || drills.is_empty() {
        return (Vec::new(), Vec::new());
    }
    if !pushes(context) {
        let remark =
            "operations.drills: monitoring.exporters.pushgateway is not set, so overdue drills are not reported";
        return (Vec::new(), vec![remark.to_owned()]);
    }
    let overdue = |(name, interval): (&crate::blueprint::raw::Name, &DrillInterval)| {
        let limit = overdue_after(context, interval);
        let namespace = &context.blueprint.namespace;
        let scope = Scope::default().is("namespace", namespace).is("drill", name.as_str()).instance(&[]);
        let metric = scope.metric(names::METRIC_DRILL);
        let series = |seconds: i128| vec![constant(scope.series(names::METRIC_DRILL, 0, &[]), -seconds)];
        Alert::new(
            "DrillOverdue",
            Severity::Warning,
            format!("time() - max({metric}) > {}\nor\nabsent({metric})", seconds(limit)),
        )
        .minutes(60)
        .timed()
        .about(labels(&[("component", "drill"), ("drill", name.as_str())]), &path!["operations", "drills", name])
        .says(
            format!("The drill {name} is overdue"),
            "The drill has not succeeded within its interval, or has never run. The recovery that it tests is unproven (R-BK-14).",
        )
        .because(context.why("DrillOverdue", format!("operations.drills.{name}: {} days", interval.days())))
        .fires("the last one is old", series(i128::from(limit.secs()) + 86_400), labels(&[]))
        .silent("it was done", series(0))
        .fires_without_series(labels(&[("namespace", namespace)]))
    };
    (drills.iter().map(overdue).collect(), Vec::new())
}

//! A pod readiness alert also fires for completed pods.
//!
//! # What it finds
//! An alert on `kube_pod_status_ready` with `condition="false"`, or with `condition="true"` compared with 0, without
//! `kube_pod_status_phase` in the same expression. The rule reads hand-written rule files and PrometheusRule objects.
//! The finding is an info if the alert picks pods by the start of their names.
//!
//! # Why it matters
//! The pod of a successful Job stays not ready until it is deleted. Every backup and migration fires the alert, so the
//! on-call engineer ignores it when a service really fails.
//!
//! # Example
//! ```yaml
//! expr: kube_pod_status_ready{condition="false"} == 1
//! ```
//!
//! # Fix
//! Add `… and on (namespace, pod) kube_pod_status_phase{phase="Running"} == 1`.
//!
//! # Source
//! R-AL-07 (tried with promtool).

use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "AL007",
    name: "finished-pods-count-as-not-ready",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_alerts_on_completed_pods),
};

fn find_alerts_on_completed_pods(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for alert in files.alerts() {
        let unready = alert
            .series()
            .any(|series| series.name == "kube_pod_status_ready" && series.requires_label("condition", "false"));
        let none = alert.expression.comparisons().any(|(part, op, number)| {
            let ready = part
                .series()
                .any(|series| series.name == "kube_pod_status_ready" && series.requires_label("condition", "true"));
            // Sums over several pods are about a service, not about a pod.
            ready && op == "==" && number == 0.0 && !part.calls_any(&["sum", "count", "avg"])
        });
        let mut matchers = alert.series().flat_map(|series| &series.matchers);
        let picks_owners = matchers.any(|matcher| {
            matches!(&*matcher.label, "created_by_kind" | "owner_kind")
                && matcher.is_positive() != matcher.value.contains("Job")
        });
        if !(unready || none) || picks_owners || alert.series().any(|series| series.name == "kube_pod_status_phase") {
            continue;
        }
        let mut found = RULE
            .finding(alert.place(), format!("`{}` fires for every completed pod", alert.name))
            .label("also matches pods of successful Jobs")
            .because("a completed pod stays not ready until it is deleted (R-AL-07)")
            .fix("add `and on (namespace, pod) kube_pod_status_phase{phase=\"Running\"} == 1`");
        let mut matchers = alert.series().flat_map(|series| &series.matchers);
        if matchers.any(|matcher| &*matcher.label == "pod" && matcher.is_positive() && !matcher.value.starts_with('.'))
        {
            lower(
                &mut found,
                Level::Info,
                "the alert picks pods by name, and those may belong to no Job",
            );
        }
        findings.push(found);
    }
}

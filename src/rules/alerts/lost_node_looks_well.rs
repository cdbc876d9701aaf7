//! A node readiness alert does not fire for an unreachable node.
//!
//! # What it finds
//! An alert on `kube_node_status_condition` of `Ready` with `status="false"`, and none among the files that matches
//! `status="true"` or `status="unknown"`. The rule reads hand-written rule files and PrometheusRule objects.
//!
//! # Why it matters
//! Kubernetes sets the condition of an unreachable node to `Unknown`. Only a running kubelet reports `false`. The alert therefore
//! misses the worst failures: power loss, network loss and a hung kernel.
//!
//! # Example
//! ```yaml
//! expr: kube_node_status_condition{condition="Ready",status="false"} == 1
//! ```
//!
//! # Fix
//! Use `kube_node_status_condition{condition="Ready",status="true"} == 0`.
//!
//! # Source
//! R-AL-22 (measured).

use crate::rules::prelude::*;
use crate::scan::promql::Series;

pub(crate) static RULE: Rule = Rule {
    id: "AL022",
    name: "lost-node-looks-well",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_alerts_missing_lost_nodes),
};

fn find_alerts_missing_lost_nodes(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let alerts = files.alerts();
    if alerts
        .iter()
        .flat_map(|alert| alert.series())
        .any(|series| is_ready(series) && !is_false(series))
    {
        return;
    }
    for alert in alerts.iter().filter(|alert| alert.series().any(is_ready)) {
        findings.push(
            RULE.finding(
                alert.place(),
                format!("`{}` does not fire for an unreachable node", alert.name),
            )
            .label("`false` only")
            .because("the condition of an unreachable node is `unknown` (R-AL-22)")
            .fix("use `kube_node_status_condition{condition=\"Ready\",status=\"true\"} == 0`"),
        );
    }
}

fn is_ready(series: &Series) -> bool {
    series.name == "kube_node_status_condition" && series.requires_label("condition", "Ready")
}

fn is_false(series: &Series) -> bool {
    series.requires_label("status", "false")
}

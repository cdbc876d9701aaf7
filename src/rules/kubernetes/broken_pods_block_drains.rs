//! Unhealthy pods block node drains.
//!
//! # What it finds
//! A PodDisruptionBudget without `unhealthyPodEvictionPolicy: AlwaysAllow`. If the pods must catch up with each other before the
//! next eviction, waive the finding with that reason.
//!
//! # Why it matters
//! By default, Kubernetes evicts an unready pod only while the other pods satisfy the budget. Pods in a crash loop can therefore
//! block the upgrade of the whole cluster.
//!
//! # Example
//! ```yaml
//! spec:
//!   maxUnavailable: 1
//!   selector: {matchLabels: {app: api}}
//! ```
//!
//! # Fix
//! Set `unhealthyPodEvictionPolicy: AlwaysAllow`.
//!
//! # Source
//! F-K8-08: Kubernetes, Specifying a Disruption Budget, unhealthy pod eviction policy.

use super::objects::{node_at, objects_of_kind, text_at};
use super::workloads::object_label;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8009",
    name: "broken-pods-block-drains",
    group: Group::Kubernetes,
    level: Level::Info,
    security: false,
    fields: &[],
    check: Check::Files(find_budgets_that_keep_unhealthy_pods),
};

fn find_budgets_that_keep_unhealthy_pods(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for budget in objects_of_kind(files, "PodDisruptionBudget") {
        // A budget without selector is a patch of one.
        let selects = node_at(budget.node, &["spec", "selector"]).is_some_and(|selector| !selector.is_null());
        let path = ["spec", "unhealthyPodEvictionPolicy"];
        if !selects || text_at(budget.node, &path) == Some("AlwaysAllow") {
            continue;
        }
        let written = node_at(budget.node, &path);
        findings.push(
            RULE.finding(
                written.map_or_else(|| budget.place(), |node| Place::Span(node.span)),
                format!(
                    "unhealthy pods that `{}` selects block node drains",
                    object_label(budget)
                ),
            )
            .label(if written.is_some() {
                "evicts an unhealthy pod only while enough others are healthy"
            } else {
                "`unhealthyPodEvictionPolicy` is missing"
            })
            .because("by default, an unready pod is evicted only while the other pods satisfy the budget (F-K8-08)")
            .fix("set `unhealthyPodEvictionPolicy: AlwaysAllow`"),
        );
    }
}

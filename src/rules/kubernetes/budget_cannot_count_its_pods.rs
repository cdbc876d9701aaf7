//! A PodDisruptionBudget also selects the pods of a Job or a DaemonSet, and then allows no eviction.
//!
//! # What it finds
//! A budget with `maxUnavailable`, or with a percentage in `minAvailable`, selects the pods of a Deployment,
//! StatefulSet or Rollout, and also those of a Job, CronJob or DaemonSet. The finding is an info if the Job is deleted
//! within an hour of its success.
//!
//! # Why it matters
//! For such a budget, Kubernetes reads the expected number of pods from the `scale` subresource of each pod's owner.
//! Jobs and DaemonSets have no such subresource. While one of their pods exists, even a completed pod, the budget
//! allows no eviction of any pod, so node drains stall.
//!
//! # Example
//! ```yaml
//! spec:
//!   maxUnavailable: 1
//!   selector: {matchLabels: {app: web}}   # the pods of a CronJob have this label too
//! ```
//!
//! # Fix
//! Add a label to the selector that only the pods of the protected workload have, or give the other pods different
//! labels.
//!
//! # Source
//! F-K8-31: Kubernetes, Specifying a Disruption Budget, "Arbitrary workloads and arbitrary selectors".

use super::objects::{Object, int_at, node_at, objects_of_kind, text_at};
use super::selector::Selector;
use super::services::{Picked, Pods};
use super::workloads::{IntOrPercent, are_together, object_label};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8135",
    name: "budget-cannot-count-its-pods",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_uncountable_pods, view, findings)),
};

const PREMISES: &[Premise] = &[
    Premise::SeveralObjects,
    Premise::Fields(&["maxUnavailable", "minAvailable", "selector"]),
    Premise::WorkloadFields(&["labels"]),
];

/// The labels that Kubernetes adds to the pods of a Job. A selector can exclude those pods by them.
const JOB_LABELS: [&str; 4] = [
    "batch.kubernetes.io/controller-uid",
    "batch.kubernetes.io/job-name",
    "controller-uid",
    "job-name",
];

/// The annotations with which Helm and Argo CD delete a hook, each with the value for a hook that has succeeded.
const HOOK_DELETIONS: [(&str, &str); 2] = [
    ("helm.sh/hook-delete-policy", "hook-succeeded"),
    ("argocd.argoproj.io/hook-delete-policy", "HookSucceeded"),
];

/// A drain can wait this long for a finished Job to be deleted.
const SHORT_TTL_SECS: i64 = 3600;

fn find_uncountable_pods(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for budget in objects_of_kind(view, "PodDisruptionBudget").filter(|budget| needs_expected_count(*budget)) {
        findings.extend(check_budget(view, budget));
    }
}

/// Only a whole number in `minAvailable` works without the expected number of pods.
fn needs_expected_count(budget: Object<'_>) -> bool {
    let written = |key| node_at(budget.node, &["spec", key]).and_then(IntOrPercent::parse);
    written("maxUnavailable").is_some() || matches!(written("minAvailable"), Some(IntOrPercent::Percent(_)))
}

fn check_budget(view: &View<'_>, budget: Object<'_>) -> Option<Diagnostic> {
    let selector = active_selector(budget)?;
    let Picked::Pods(mut selected) = view
        .cluster()
        .select_pods(budget.namespace(), Selector::Labels(selector))
    else {
        return None;
    };
    selected.retain(|pods| are_together(view, budget, pods.object));

    // A budget for a Job alone is meant to prevent its eviction, and a drain leaves the pods of a DaemonSet alone.
    let is_scalable = |pods: &&&Pods<'_>| matches!(pods.object.kind(), "Deployment" | "StatefulSet" | "Rollout");
    let protected = selected.iter().find(is_scalable)?.object;
    let uncountable = selected
        .iter()
        .filter(|pods| is_uncountable(pods, selector) && are_together(view, protected, pods.object))
        .map(|pods| pods.object)
        // An object whose pods stay comes first, because it decides the level.
        .min_by_key(|object| is_deleted_soon(*object))?;

    let title = format!(
        "PodDisruptionBudget `{}` allows no eviction while {} `{}` has a pod",
        object_label(budget),
        uncountable.kind(),
        object_label(uncountable)
    );
    let mut finding = RULE
        .finding(Place::Span(selector.span), title)
        .label("matches the pods of both")
        .also(protected.place(), "its pods cannot be evicted")
        .also(uncountable.place(), "has no `scale` subresource")
        .because("Kubernetes cannot count the pods that the budget expects, so node drains stall (F-K8-31)")
        .fix(format!(
            "add a label to the selector that only the pods of `{}` have",
            object_label(protected)
        ));
    if is_deleted_soon(uncountable) {
        lower(&mut finding, Level::Info, "the Job is deleted soon after it succeeds");
    }
    Some(finding)
}

/// Before `policy/v1`, an empty selector matched no pods.
fn active_selector(budget: Object<'_>) -> Option<&Node> {
    let selector = node_at(budget.node, &["spec", "selector"]).filter(|selector| selector.map().is_some())?;
    let is_empty = Selector::Labels(selector).requirements().is_empty();
    (!is_empty || text_at(budget.node, &["apiVersion"]) == Some("policy/v1")).then_some(selector)
}

/// Whether the owner of these pods has no `scale` subresource, and the selector matches them as they run.
fn is_uncountable(pods: &Pods<'_>, selector: &Node) -> bool {
    let mut labels = pods.labels.clone();
    match pods.object.kind() {
        "Job" | "CronJob" => labels.extend(JOB_LABELS.map(|key| (key, pods.object.name()))),
        "DaemonSet" => {}
        _ => return false,
    }
    Selector::Labels(selector).matches(&labels)
}

fn is_deleted_soon(object: Object<'_>) -> bool {
    let ttl = int_at(object.node, &["spec", "ttlSecondsAfterFinished"])
        .or_else(|| int_at(object.node, &["spec", "jobTemplate", "spec", "ttlSecondsAfterFinished"]));
    let keeps_no_history = int_at(object.node, &["spec", "successfulJobsHistoryLimit"]) == Some(0);
    let is_deleted_hook = HOOK_DELETIONS.iter().any(|(annotation, value)| {
        text_at(object.node, &["metadata", "annotations", annotation]).is_some_and(|policy| policy.contains(value))
    });
    ttl.is_some_and(|seconds| seconds <= SHORT_TTL_SECS) || keeps_no_history || is_deleted_hook
}

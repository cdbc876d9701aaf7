//! An anti-affinity term or topology spread constraint selects none of the workload's pods.
//!
//! # What it finds
//! A pod anti-affinity term whose selector has the workload's name as a value, but no requirement that matches a label
//! of its template. The rule skips a selector that matches the pods of another workload in the files.
//!
//! A topology spread constraint whose selector is missing, is empty or does not match its own template. A constraint
//! counts only the pods that it selects.
//!
//! Labels that only a running cluster sets are assumed to match. In hand-written files, a preferred term gives a
//! warning.
//!
//! Labels that a Kustomization adds count as present.
//!
//! A misspelt `topologyKey` is a warning, and so is a term that matches no pod but nearly matches the workload's own.
//!
//! # Why it matters
//! The API server accepts the selector, but the scheduler finds no pods to avoid. All pods may run in one zone or on one node.
//! You notice only when that zone or node fails.
//!
//! # Example
//! ```yaml
//! template:
//!   metadata:
//!     labels: {app.kubernetes.io/name: api}
//!   spec:
//!     affinity:
//!       podAntiAffinity:
//!         requiredDuringSchedulingIgnoredDuringExecution:
//!           - labelSelector: {matchLabels: {app: api}}
//!             topologyKey: kubernetes.io/hostname
//! ```
//!
//! # Fix
//! Use the template's labels in the term's selector.
//!
//! # Source
//! R-K8-06, F-K8-10; Kubernetes, Assigning Pods to Nodes, inter-pod affinity.

use super::objects::{list_at, node_at, string_map, text_at};
use super::selector::{Selector, Test};
use super::services::{Picked, is_templated};
use super::workloads::{ManifestWorkload, may_share_namespace, object_label, workloads};
use crate::document::Node;
use crate::knowledge::typos::is_mistyped;
use crate::kubernetes::node_selection::intended_key;
use crate::kubernetes::pod_group::SelectsOwnPods;
use crate::kubernetes::scheduling::PlacementRule;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8006",
    name: "affinity-selects-nothing",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_unmatched_placement_selectors, view, findings)),
};

const PREMISES: &[Premise] = &[
    Premise::Labels,
    Premise::WorkloadFields(&["affinity", "topologySpreadConstraints", "labels"]),
];

fn find_unmatched_placement_selectors(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let all: Vec<_> = workloads(files).iter().collect();
    for workload in all.iter().copied() {
        let first = findings.len();
        let (constraints, terms): (Vec<_>, Vec<_>) = workload.separating_rules().partition(PlacementRule::is_spread);
        for rule in &terms {
            let term = rule.written;
            let Some(selector) = term.get("labelSelector") else {
                continue;
            };
            // In hand-written files, a term may be aimed at pods from elsewhere unless it resembles these.
            let nobody = || {
                let picked = files
                    .cluster()
                    .select_pods(workload.object.namespace(), Selector::Labels(selector));
                matches!(picked, Picked::Nobody)
                    && (files.is_complete() || resembles_own_labels(selector, workload))
                    && ["namespaces", "namespaceSelector"]
                        .iter()
                        .all(|key| term.get(key).is_none())
            };
            let is_own = misses_own_pods(selector, workload, &all) && !may_match_later(files, selector, workload);
            if is_own || nobody() {
                let mut found = mismatch_finding(workload, selector, "anti-affinity");
                if !files.is_complete() && !rule.is_required {
                    files.mark_doubted(
                        &mut found,
                        "the term is only a preference, and the scheduler spreads pods by default",
                    );
                } else if !is_own && !files.is_complete() {
                    files.mark_doubted(&mut found, "the term may be aimed at pods that are defined elsewhere");
                }
                findings.push(found);
            }
        }
        findings.extend(
            constraints
                .iter()
                .filter_map(|rule| check_constraint(files, workload, rule, &all)),
        );
        let rules = terms.iter().chain(&constraints);
        findings.extend(rules.filter_map(|rule| check_topology_key(workload, rule.written)));
        let is_single = workload.max_replicas().is_some_and(|most| most.count <= 1);
        for found in findings[first..].iter_mut().filter(|_| !files.is_complete()) {
            if is_single {
                lower(found, Level::Info, "one pod cannot be spread");
            }
        }
    }
}

/// Whether a selector names the workload but matches none of its pods.
fn misses_own_pods(selector: &Node, workload: &ManifestWorkload<'_>, all: &[&ManifestWorkload<'_>]) -> bool {
    workload.is_named_by(selector)
        && !matches_any_label(selector, workload)
        && !selects_other_workload(selector, workload, all)
}

fn check_constraint(
    files: &View<'_>,
    workload: &ManifestWorkload<'_>,
    rule: &PlacementRule<'_, Node>,
    all: &[&ManifestWorkload<'_>],
) -> Option<Diagnostic> {
    if rule.selects_own_pods() && !workload.labels.is_empty() {
        return None;
    }
    let Some(selector) = rule.written.get("labelSelector").filter(|selector| !selector.is_null()) else {
        return missing_selector_finding(workload, rule.written, "`labelSelector` is missing");
    };
    if selector.map().is_some_and(<[_]>::is_empty) && rule.selects == SelectsOwnPods::No {
        return missing_selector_finding(workload, rule.written, "`labelSelector` is empty");
    }

    let is_mismatch = misses_own_pods(selector, workload, all) || excludes_own_pods(selector, workload);
    (is_mismatch && !may_match_later(files, selector, workload))
        .then(|| mismatch_finding(workload, selector, "topology spread constraint"))
}

/// Whether a selector does not pick the pods of a workload, as far as these files can tell.
fn excludes_own_pods(selector: &Node, workload: &ManifestWorkload<'_>) -> bool {
    if selector.map().is_none() {
        return false;
    }
    let selector = Selector::Labels(selector);
    let later = selector.requirements().iter().any(|requirement| {
        is_templated(requirement.key)
            || matches!(&requirement.test, Test::In(values) if values.iter().any(|value| is_templated(value)))
    });
    !later && !workload.labels.values().any(|value| is_templated(value)) && !selector.may_match(&workload.labels)
}

fn missing_selector_finding(workload: &ManifestWorkload<'_>, constraint: &Node, label: &str) -> Option<Diagnostic> {
    // Malformed constraints are left to schema validators.
    let key = constraint.get("topologyKey")?;
    Some(
        RULE.finding(
            Place::Span(key.span),
            format!(
                "the topology spread constraint of `{}` selects none of its pods",
                object_label(workload.object)
            ),
        )
        .label(label)
        .because("a constraint without labelSelector counts no pods, so it does not spread them (R-K8-06)")
        .fix("use the template's labels in `labelSelector.matchLabels`"),
    )
}

fn mismatch_finding(workload: &ManifestWorkload<'_>, selector: &Node, what: &str) -> Diagnostic {
    let found = RULE
        .finding(
            Place::Span(selector.span),
            format!(
                "the {what} of `{}` selects none of its pods",
                object_label(workload.object)
            ),
        )
        .because("a selector that matches no pod does not keep pods apart, and Kubernetes reports no error (R-K8-06)");
    match node_at(workload.template, &["metadata", "labels"]).filter(|node| !node.is_null()) {
        Some(labels) => found
            .label("does not match the template's labels")
            .also(Place::Span(labels.span), "the labels of its pods")
            .fix("use the template's labels in the selector"),
        None => found
            .label("the template has no labels")
            .fix("add these labels to `template.metadata.labels` and to the selector of the workload"),
    }
}

/// Whether a requirement of a selector fits a label of the workload's pods.
fn matches_any_label(selector: &Node, workload: &ManifestWorkload<'_>) -> bool {
    let equal = string_map(selector.get("matchLabels"));
    let fits = |expression: &Node| {
        let value = text_at(expression, &["key"]).and_then(|key| workload.labels.get(key));
        match text_at(expression, &["operator"]) {
            Some("In") => value.is_some_and(|value| {
                list_at(expression, &["values"]).any(|node| node.scalar().is_some_and(|s| &*s.text == *value))
            }),
            Some("Exists") => value.is_some(),
            _ => false,
        }
    };
    equal.iter().any(|(key, value)| workload.labels.get(key) == Some(value))
        || list_at(selector, &["matchExpressions"]).any(fits)
}

/// Whether a selector picks pods of another workload that may be in the same namespace.
fn selects_other_workload(selector: &Node, workload: &ManifestWorkload<'_>, all: &[&ManifestWorkload<'_>]) -> bool {
    let others = all
        .iter()
        .filter(|other| !std::ptr::eq(other.object.node, workload.object.node));
    others
        .filter(|other| may_share_namespace(other.object, workload.object))
        .any(|other| !other.labels.is_empty() && other.is_selected_by(selector))
}

/// Whether labels that Kustomize adds may satisfy a selector.
fn may_match_later(files: &View<'_>, selector: &Node, workload: &ManifestWorkload<'_>) -> bool {
    files.places().is_built(workload.template.span.file)
        && matches!(
            files
                .cluster()
                .select_pods(workload.object.namespace(), Selector::Labels(selector)),
            Picked::Unknown
        )
}

/// Reports a near miss of the labels that Kubernetes gives to nodes.
fn check_topology_key(workload: &ManifestWorkload<'_>, term: &Node) -> Option<Diagnostic> {
    let node = term.get("topologyKey")?;
    let key = text_at(node, &[])?;
    let meant = intended_key(key)?;
    let title = format!(
        "`{}` is spread by a label that Kubernetes does not give to nodes",
        object_label(workload.object)
    );
    Some(
        RULE.finding_as(Level::Warning, Place::Span(node.span), title)
            .because(
                "without that label, a hard topology spread constraint lets no pod be scheduled, and other terms do \
                 not keep pods apart",
            )
            .fix(format!("use `{meant}`")),
    )
}

fn resembles_own_labels(selector: &Node, workload: &ManifestWorkload<'_>) -> bool {
    Selector::Labels(selector).match_labels().any(|(key, value)| {
        workload.labels.get(key).is_some_and(|own| {
            *own != value && (is_mistyped(value, own) || value.contains(*own) || own.contains(value))
        })
    })
}

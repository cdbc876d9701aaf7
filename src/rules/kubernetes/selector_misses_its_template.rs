//! A workload's selector is missing or does not match its template.
//!
//! # What it finds
//! The `spec.selector` of a Deployment, StatefulSet, DaemonSet or ReplicaSet is missing, is empty, or does not match
//! the labels of `spec.template`.
//!
//! Patches are exempt: objects whose containers have no image, or whose selector is in another file under the same kind
//! and name. So are objects with a removed API version (K8109), because those versions took the selector from the
//! template, and objects that get labels and selectors from a Kustomization.
//!
//! # Why it matters
//! The API server rejects the object. Other objects in the same apply are created, but the pods are not.
//!
//! # Example
//! ```yaml
//! spec:
//!   selector: {matchLabels: {app: api}}
//!   template:
//!     metadata:
//!       labels: {app.kubernetes.io/name: api}
//! ```
//!
//! # Fix
//! Use the same labels in `selector.matchLabels` and `template.metadata.labels`. In an existing workload you can change the
//! template's labels, but not the selector.
//!
//! # Source
//! F-K8-07: Kubernetes, Deployments, selector.

use std::collections::BTreeMap;

use super::objects::{Object, list_at, node_at, string_map, text_at};
use super::selector::Selector;
use super::services::is_templated;
use super::workloads::{long_running_pods, object_label};
use crate::document::Node;
use crate::kubernetes::versions::RemovedApi;
use crate::rules::prelude::*;
use crate::scan::kustomize::Kustomize;

pub(crate) static RULE: Rule = Rule {
    id: "K8001",
    name: "selector-misses-its-template",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_bad_workload_selectors, view, findings)),
};

const PREMISES: &[Premise] = &[
    Premise::WholeObject,
    Premise::Labels,
    Premise::WorkloadFields(&["labels", "selector"]),
];

fn find_bad_workload_selectors(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let labelled = Kustomize::from_files(files).relabelled_files();
    let selects = |object: &Object<'_>| {
        let version = text_at(object.node, &["apiVersion"]).unwrap_or_default();
        let file = object.node.span.file;
        object.kind() != "Pod" && RemovedApi::find(version, object.kind()).is_none() && !labelled.contains(&file)
    };
    for (object, template) in long_running_pods(files).filter(|(object, _)| selects(object)) {
        findings.extend(check_selector(object, template));
    }
}

fn check_selector(object: Object<'_>, template: &Node) -> Option<Diagnostic> {
    let labels = string_map(node_at(template, &["metadata", "labels"]));
    let kind = object.kind();
    let name = object_label(object);
    let Some(selector) = node_at(object.node, &["spec", "selector"]).filter(|node| !node.is_null()) else {
        let written = labels
            .iter()
            .next()
            .map_or_else(|| format!("app: {name}"), |(key, value)| format!("{key}: {value}"));
        let also = if labels.is_empty() {
            ", and the same labels in `template.metadata.labels`"
        } else {
            ""
        };
        return Some(
            RULE.finding(object.place(), format!("{kind} `{name}` has no selector"))
                .label("`spec.selector` is missing")
                .because("the API server rejects a workload without a selector (F-K8-07)")
                .fix(format!(
                    "add `selector: {{matchLabels: {{{}}}}}`{also}",
                    written.escape_debug()
                )),
        );
    };
    // A placeholder for the whole selector cannot be checked.
    selector.map()?;
    let constrains = |key: &str| selector.get(key).is_some_and(|node| !node.is_null());
    if !constrains("matchLabels") && !constrains("matchExpressions") {
        return Some(
            RULE.finding(
                Place::Span(selector.span),
                format!("the selector of {kind} `{name}` is empty"),
            )
            .label("would match every pod in the namespace")
            .because("the API server rejects a workload with an empty selector (F-K8-07)")
            .fix("add the template's labels to `matchLabels`"),
        );
    }
    // A placeholder on one side may get the value of the other.
    let mut filled = labels.clone();
    for (key, value) in string_map(selector.get("matchLabels")) {
        if let Some(own) = filled
            .get_mut(key)
            .filter(|own| is_templated(own) != is_templated(value))
        {
            *own = value;
        }
    }
    if Selector::Labels(selector).matches(&filled) {
        return None;
    }
    let found = RULE
        .finding(
            Place::Span(unmatched_requirement(selector, &labels).span),
            format!("{kind} `{name}` does not select its own pods"),
        )
        .because("the API server rejects a selector that does not match the template's labels (F-K8-07)")
        .fix("use the same labels in `selector.matchLabels` and `template.metadata.labels`");
    Some(
        match node_at(template, &["metadata", "labels"]).filter(|node| !node.is_null()) {
            Some(node) => found
                .label("does not match the template's labels")
                .also(Place::Span(node.span), "the labels of its pods"),
            None => found.label("the template has no labels"),
        },
    )
}

/// The first unmatched `matchLabels` entry, else the first expression, else the selector.
fn unmatched_requirement<'a>(selector: &'a Node, labels: &BTreeMap<&str, &str>) -> &'a Node {
    let equal = selector
        .get("matchLabels")
        .and_then(Node::map)
        .unwrap_or_default()
        .iter();
    let mut missed = equal.filter(|entry| {
        labels
            .get(&*entry.key)
            .is_none_or(|value| entry.value.scalar().is_none_or(|s| &*s.text != *value))
    });
    let whole = list_at(selector, &["matchExpressions"]).next().unwrap_or(selector);
    missed.next().map_or(whole, |entry| &entry.value)
}

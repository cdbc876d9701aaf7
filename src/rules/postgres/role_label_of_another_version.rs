//! A Service selects the leader by a label that Patroni does not set.
//!
//! # What it finds
//! A Service whose selector asks for the role `master`, where patroni.yml (`kubernetes.leader_label_value`) or the environment of
//! the pods (`PATRONI_KUBERNETES_LEADER_LABEL_VALUE`, in the Service's namespace) sets `primary`, or the reverse. The rule
//! reports nothing if neither is set: the default depends on the version, which files do not show.
//!
//! # Why it matters
//! Patroni 4 labels the leader `primary`, earlier ones `master`. A Service that selects the other has no endpoints: every write
//! fails after the upgrade, although the cluster is healthy.
//!
//! # Example
//! ```yaml
//! kubernetes: {leader_label_value: primary}   # patroni.yml
//! ---
//! spec: {selector: {cluster-name: orders, role: master}}   # the Service
//! ```
//!
//! # Fix
//! Select the label value that Patroni sets.
//!
//! # Source
//! Patroni, docs/kubernetes.rst and docs/ENVIRONMENT.rst.

use std::collections::BTreeMap;

use super::config_files::{list_at, node_at, text_at};
use crate::document::{Node, Span};
use crate::rules::kubernetes::objects::{Object, all_objects, objects_of_kind};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG036",
    name: "role-label-of-another-version",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_mismatched_role_labels),
};

/// The environment variable that overrides the leader's label value.
const VARIABLE: &str = "PATRONI_KUBERNETES_LEADER_LABEL_VALUE";

struct LeaderLabel<'a> {
    label: &'a str,
    value: &'a str,
    at: Span,
}

/// Keyed by namespace and scope.
type LeaderLabels<'a> = BTreeMap<(Option<&'a str>, Option<&'a str>), LeaderLabel<'a>>;

fn find_mismatched_role_labels(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let decisions = leader_labels(files);
    for service in objects_of_kind(files, "Service") {
        let Some(selector) = node_at(service.node, &["spec", "selector"]) else {
            continue;
        };
        let scope = text_at(selector, &["cluster-name"]);
        // A Service that names no cluster may be for any.
        let first = decisions
            .first_key_value()
            .filter(|((namespace, _), _)| scope.is_none() && namespace.is_none());
        let here = decisions.get(&(Some(service.namespace()), None));
        let candidates = [
            here,
            decisions.get(&(None, scope)),
            decisions.get(&(None, None)),
            first.map(|(_, first)| first),
        ];
        let is_selected = |decision: &&LeaderLabel<'_>| selector.get(decision.label).is_some();
        let Some(decision) = candidates.into_iter().flatten().find(is_selected) else {
            continue;
        };
        let Some(selected) = selector.get(decision.label) else {
            continue;
        };
        let value = selected.scalar().map_or("", |scalar| &*scalar.text);
        if !matches!((value, decision.value), ("master", "primary") | ("primary", "master")) {
            continue;
        }
        findings.push(
            RULE.finding(
                Place::Span(selected.span),
                format!("`{}` selects no pod", service.name().escape_debug()),
            )
            .label("no pod has this role")
            .also(
                Place::Span(decision.at),
                format!("Patroni labels the leader `{}`", decision.value),
            )
            .because(
                "Patroni labels the leader with the configured value; a Service that selects another value has no \
                 endpoints (R-PG-36)",
            )
            .fix(format!(
                "select `{}: {}`",
                decision.label.escape_debug(),
                decision.value
            )),
        );
    }
}

/// Labels from Patroni files apply to all namespaces, those from a pod's environment only to its own.
fn leader_labels(files: &FileSet) -> LeaderLabels<'_> {
    let written = files.of(Kind::Patroni).filter_map(|tree| {
        let node = node_at(tree, &["kubernetes", "leader_label_value"])?;
        let label = text_at(tree, &["kubernetes", "role_label"]).unwrap_or("role");
        Some((
            (None, text_at(tree, &["scope"])),
            LeaderLabel {
                label,
                value: &node.scalar()?.text,
                at: node.span,
            },
        ))
    });
    let given = all_objects(files).filter_map(|object| {
        let node = label_from_env(object)?;
        let decision = LeaderLabel {
            label: "role",
            value: &node.scalar()?.text,
            at: node.span,
        };
        Some(((Some(object.namespace()), None), decision))
    });
    written.chain(given).collect()
}

/// The value of the variable in the containers of a workload.
fn label_from_env(object: Object<'_>) -> Option<&Node> {
    let containers = list_at(object.template()?, &["spec", "containers"]);
    let mut variables = containers.flat_map(|container| list_at(container, &["env"]));
    variables
        .find(|variable| text_at(variable, &["name"]) == Some(VARIABLE))?
        .get("value")
}

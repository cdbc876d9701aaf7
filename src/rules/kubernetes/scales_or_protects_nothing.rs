//! An autoscaler or disruption budget refers to a missing workload.
//!
//! # What it finds
//! The `scaleTargetRef` of a HorizontalPodAutoscaler or KEDA ScaledObject has the wrong API group, names a missing
//! workload, or names a Deployment whose pods an Argo Rollout runs. A Rollout's `workloadRef` names a missing workload.
//! Or a PodDisruptionBudget has no selector (a warning), or one that matches no pod.
//!
//! It is an error if the reference is a near miss of an object in the files, and otherwise a warning, because the
//! target may be defined elsewhere. A name or label that contains the name of a Helm release or of an operator's
//! resource is assumed to come from that release or resource. The rule checks only namespaces whose contents are in the
//! files, and skips `kube-system` and the like.
//!
//! # Why it matters
//! The API server accepts both objects. The autoscaler never scales, which you notice under load. The budget protects nothing,
//! which you notice when a drain evicts all pods at once.
//!
//! # Example
//! ```yaml
//! kind: HorizontalPodAutoscaler
//! spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: orders-api}}
//! ---
//! kind: Deployment
//! metadata: {name: orders}
//! ```
//!
//! # Fix
//! Use the workload's name and labels.
//!
//! # Source
//! R-K8-38: Kubernetes, Horizontal Pod Autoscaling; Specifying a Disruption Budget.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use super::objects::{Object, node_at, objects_of_kind, text_at};
use super::references::References;
use super::scalers::Scaler;
use super::services::{Selector, is_templated};
use super::workloads::workloads;
use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::aliases::Aliases;

pub(crate) static RULE: Rule = Rule {
    id: "K8038",
    name: "scales-or-protects-nothing",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_missing_targets, view, findings)),
};

const PREMISES: &[Premise] = &[
    Premise::MissingObject,
    Premise::WholeObject,
    Premise::Labels,
    Premise::Fields(&["scaleTargetRef", "selector"]),
];

fn find_missing_targets(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let references = References::new(files);
    let aliases = LazyCell::new(|| Aliases::from_files(files));
    let running: BTreeSet<_> = workloads(files)
        .iter()
        .map(|own| (own.object.kind(), own.object.name()))
        .collect();
    let names = files.cluster().names();
    let mut lent = BTreeMap::new();
    let check_target = |owner: Object<'_>, kind: &str, reference: &Node| {
        let namespace = owner.namespace();
        let name = text_at(reference, &["name"])?;
        let exists = |name| !names.find(kind, namespace, name).is_empty();
        if exists(name) || is_templated(name) || exists(aliases.strip_affixes(name)) || aliases.is_templated(kind, name)
        {
            return None;
        }
        missing_target_finding(files, &references, owner, kind, reference.get("name")?)
    };
    for rollout in objects_of_kind(files, "Rollout").filter(|own| own.is_rollout()) {
        let Some(reference) = node_at(rollout.node, &["spec", "workloadRef"]) else {
            continue;
        };
        let kind = text_at(reference, &["kind"]).unwrap_or("Deployment");
        findings.extend(check_target(rollout, kind, reference));
        let name = text_at(reference, &["name"]).filter(|name| !running.contains(&(kind, *name)));
        lent.extend(name.map(|name| ((rollout.namespace(), kind, name), rollout)));
    }
    for scaler in Scaler::find_all(files).filter(|scaler| SCALABLE.contains(&scaler.kind)) {
        let Some(reference) = node_at(scaler.object.node, &["spec", "scaleTargetRef"]) else {
            continue;
        };
        let default = if scaler.object.kind() == "ScaledObject" {
            "apps/v1"
        } else {
            ""
        };
        let group = text_at(reference, &["apiVersion"])
            .unwrap_or(default)
            .split('/')
            .next()
            .unwrap_or_default();
        let (home, version) = if scaler.kind == "Rollout" {
            ("argoproj.io", "v1alpha1")
        } else {
            ("apps", "v1")
        };
        let title = |what: String| format!("`{}` scales nothing: {what}", scaler.object.name().escape_debug());
        // OpenKruise has a StatefulSet of its own.
        let is_foreign = group.contains('.') && !group.ends_with(".k8s.io") && group != "argoproj.io";
        if let Some(rollout) = lent.get(&(scaler.object.namespace(), scaler.kind, scaler.name)) {
            findings.push(
                RULE.finding(
                    Place::Span(reference.span),
                    title("a Rollout runs the pods of its target".to_owned()),
                )
                .also(rollout.place(), "takes only the template")
                .because("the autoscaler does not change the Rollout's number of pods (R-K8-38)")
                .fix("name the Rollout in `scaleTargetRef`, with `apiVersion: argoproj.io/v1alpha1`"),
            );
        } else if group == home {
            findings.extend(check_target(scaler.object, scaler.kind, reference));
        } else if !is_foreign && !is_templated(group) {
            let place = Place::Span(reference.get("apiVersion").unwrap_or(reference).span);
            findings.push(
                RULE.finding(
                    place,
                    title(format!("a {} belongs to the API group {home}", scaler.kind)),
                )
                .label("wrong API group")
                .because("the autoscaler looks for this kind in this group and finds none (R-K8-38)")
                .fix(format!("set `apiVersion: {home}/{version}`")),
            );
        }
    }
    findings
        .extend(objects_of_kind(files, "PodDisruptionBudget").filter_map(|own| check_budget(files, &references, own)));
}

const SCALABLE: [&str; 4] = ["Deployment", "StatefulSet", "ReplicaSet", "Rollout"];

fn missing_target_finding(
    files: &View<'_>,
    references: &References<'_, '_>,
    owner: Object<'_>,
    kind: &str,
    node: &Node,
) -> Option<Diagnostic> {
    let names = files.cluster().names();
    let namespace = owner.namespace();
    let name = text_at(node, &[]).filter(|_| files.cluster().shows_pods(namespace))?;
    let other_kind = SCALABLE
        .into_iter()
        .find(|own| *own != owner.kind() && !names.find(own, namespace, name).is_empty());
    let fix = match (other_kind, names.nearest(kind, namespace, name)) {
        (Some(kind), _) => format!("set `kind: {kind}` and its `apiVersion`"),
        (None, Some(near)) => format!("did you mean `{}`?", near.escape_debug()),
        (None, None) => format!("name the {kind} to scale"),
    };
    let title = format!(
        "`{}` scales nothing: there is no {kind} `{}`",
        owner.name().escape_debug(),
        name.escape_debug()
    );
    let found = RULE
        .finding(Place::Span(node.span), title)
        .label("not found")
        .because(format!(
            "namespace `{}` has no such {kind} among these files (R-K8-38)",
            namespace.escape_debug()
        ))
        .fix(fix);
    references.weigh(
        found,
        &[name],
        other_kind.is_some() || names.mistyped(kind, namespace, name).is_some(),
    )
}

fn check_budget(files: &View<'_>, references: &References<'_, '_>, budget: Object<'_>) -> Option<Diagnostic> {
    let namespace = budget.namespace();
    let name = budget.name().escape_debug();
    let Some(entry) = budget.node.get("spec")?.entry("selector") else {
        // A patch contains only the fields that it changes.
        let is_patch = files
            .cluster()
            .names()
            .find(budget.kind(), namespace, budget.name())
            .len()
            > 1
            || files.workloads().patches.has_file(budget.node.span.file);
        // Like a missing budget, it breaks nothing by itself.
        let level = if files.is_complete() {
            RULE.level
        } else {
            Level::Warning
        };
        return (!is_patch).then(|| {
            RULE.finding_as(
                level,
                budget.place(),
                format!("`{name}` protects nothing: it has no selector"),
            )
            .label("no spec.selector")
            .because("a budget without a selector covers no pod (R-K8-38)")
            .fix("set `spec.selector.matchLabels` to the workload's labels")
        });
    };
    references.check_selector(budget, Selector::Labels(&entry.value), || {
        RULE.finding(
            Place::Span(entry.key_span),
            format!("`{name}` protects nothing: its selector matches no pod"),
        )
        .because(format!(
            "no pod template in namespace `{}` has these labels, so a node drain may evict all pods at once (R-K8-38)",
            namespace.escape_debug()
        ))
    })
}

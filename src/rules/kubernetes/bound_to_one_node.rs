//! The pods are pinned to one node.
//!
//! # What it finds
//! A Deployment or StatefulSet has a `nodeName`, or its `nodeSelector` or required node affinity names a single
//! `kubernetes.io/hostname`. For a single pod that stores data the finding is an info, because its volume may be on
//! that node.
//!
//! Pods that use a directory or device of that node are exempt.
//!
//! # Why it matters
//! If the node is lost, drained or replaced under another name, the pods stay Pending even when other nodes are free.
//!
//! # Example
//! ```yaml
//! template:
//!   spec:
//!     nodeSelector: {kubernetes.io/hostname: worker-2}
//! ```
//!
//! # Fix
//! Remove the constraint, or select a label that several nodes have, such as `node.kubernetes.io/instance-type`.
//!
//! # Source
//! Kubernetes, Assigning Pods to Nodes.

use super::objects::{list_at, node_at, text_at};
use super::services::is_templated;
use super::volumes::keeps_data;
use super::workloads::{ManifestWorkload, object_label, workloads};
use crate::document::Node;
use crate::kubernetes::node_selection::{NodeLabel, NodeSelection};
use crate::kubernetes::tree::ObjectTree;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8105",
    name: "bound-to-one-node",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_pods_pinned_to_one_node, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::WorkloadFields(&[
    "nodeSelector",
    "affinity",
    "nodeAffinity",
    "nodeName",
])];

fn find_pods_pinned_to_one_node(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for workload in workloads(files).iter().filter(|workload| workload.has_replica_count()) {
        if uses_host_resources(workload) {
            continue;
        }
        let Some(node) = pinned_host(workload.template) else {
            continue;
        };
        let Some(name) = node
            .scalar()
            .map(|scalar| &*scalar.text)
            .filter(|name| !name.is_empty() && !is_templated(name))
        else {
            continue;
        };
        if workload.min_replicas().is_some_and(|least| least.count == 0) {
            continue;
        }
        let alone = workload.max_replicas().is_some_and(|most| most.count == 1);
        let level = if alone && keeps_data(workload) {
            Level::Info
        } else {
            RULE.level
        };
        findings.push(
            RULE.finding_as(
                level,
                Place::Span(node.span),
                format!("`{}` is pinned to one node", object_label(workload.object)),
            )
            .label("no other node may run it")
            .because(format!(
                "when `{}` is lost, drained or replaced, its pods stay Pending even if other nodes are free",
                name.escape_debug()
            ))
            .fix("remove it, or select by a label that several nodes have"),
        );
    }
}

/// The one host that a template names.
pub(super) fn pinned_host(template: &Node) -> Option<&Node> {
    pinned_value(template, NodeLabel::Host).or_else(|| node_at(template, &["spec", "nodeName"]))
}

/// The only value of a node label that a template allows.
pub(super) fn pinned_value(template: &Node, label: NodeLabel) -> Option<&Node> {
    let selection = NodeSelection::new(
        template.at("spec.nodeSelector"),
        template.at("spec.affinity.nodeAffinity"),
    );
    selection.pinned_value(label).map(|(value, _)| value)
}

/// Whether its pods use a directory or device that other nodes do not have.
fn uses_host_resources(workload: &ManifestWorkload<'_>) -> bool {
    const EVERYWHERE: [&str; 6] = ["/etc/", "/proc", "/sys", "/var/log", "/var/run", "/run"];
    list_at(workload.template, &["spec", "volumes"])
        .filter_map(|volume| text_at(volume, &["hostPath", "path"]))
        .any(|path| !EVERYWHERE.iter().any(|start| path.starts_with(start)))
}

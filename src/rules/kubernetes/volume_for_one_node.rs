//! Several pods share a volume that only one node can mount.
//!
//! # What it finds
//! A Deployment or StatefulSet mounts a PersistentVolumeClaim with only `ReadWriteOnce` or `ReadWriteOncePod`. The
//! finding is an error if `replicas` or the autoscaler allow several pods. It is a warning for a one-pod Deployment
//! whose rollout starts the new pod before the old one stops.
//!
//! Pods that are pinned to one node, or that a required affinity keeps together, may share its volume.
//!
//! PVCs that are not in the files, or whose volumes are directories of one node, are exempt. If an overlay sets
//! `replicas` above one, the finding is a warning.
//!
//! The finding is an info if the class or a matching PersistentVolume is a file share or lies on one node, or if the
//! pods must run beside those of another workload.
//!
//! # Why it matters
//! A pod on another node waits as long as the first pod has the volume mounted. A rollout then never ends, because the
//! old pod stays until the new one is ready. Two databases on the same node write to the same files or refuse to start.
//!
//! # Example
//! ```yaml
//! kind: Deployment
//! spec:
//!   replicas: 3
//!   template:
//!     spec:
//!       volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]   # accessModes: [ReadWriteOnce]
//! ```
//!
//! # Fix
//! Run one pod with `strategy: {type: Recreate}`. For several pods, use a StatefulSet whose `volumeClaimTemplates` give each pod
//! its own volume, or a storage class with `ReadWriteMany`.
//!
//! # Source
//! Kubernetes, Persistent Volumes, access modes; Deployments, strategy.

use super::bound_to_one_node::pinned_host;
use super::objects::{list_at, node_at, string_map, text_at};
use super::volumes::{SingleNodeClaim, is_store, single_node_claim};
use super::workloads::{ManifestReplicas, ManifestWorkload, object_label, workloads};
use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::overlays::overlay_sizes;

pub(crate) static RULE: Rule = Rule {
    id: "K8102",
    name: "volume-for-one-node",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_shared_single_node_volumes, view, findings)),
};

const PREMISES: &[Premise] = &[
    Premise::SeveralObjects,
    Premise::Fields(&["accessModes", "storageClassName"]),
    Premise::WorkloadFields(&["volumes", "strategy"]),
];

fn find_shared_single_node_volumes(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for workload in workloads(files).iter().filter(|workload| workload.has_replica_count()) {
        let Some(single) = single_node_claim(files, workload) else {
            continue;
        };
        let is_patched = files.workloads().patches.may_write(workload.object, &["replicas"]);
        let most = if is_patched {
            most_in_overlays(files, workload, &single)
        } else {
            workload.max_replicas()
        };
        let Some(most) = most.filter(|most| most.count > 0) else {
            continue;
        };
        let store = is_store(workload);
        let by_node = single.mode.scalar().is_some_and(|mode| &*mode.text == "ReadWriteOnce");
        if by_node && !store && (pinned_host(workload.template).is_some() || stays_together(workload)) {
            continue;
        }
        let doubt = by_node && !store && (single.may_be_shared || colocation_terms(workload).next().is_some());
        if most.count > 1 {
            let mut found = RULE
                .finding_as(
                    if doubt { Level::Info } else { RULE.level },
                    Place::Span(single.named.span),
                    format!(
                        "{} pods of `{}` share a single-node volume",
                        most.count,
                        object_label(workload.object)
                    ),
                )
                .identified_by(&[&object_label(workload.object)])
                .worse_if_higher(most.count.unsigned_abs())
                .label("each of them mounts it")
                .also(Place::Span(single.mode.span), "only one node can mount it")
                .also(most.place, most.label)
                .because("a pod on another node never starts: it waits until the first pod releases the volume")
                .fix(if store {
                    "run one pod: several instances of a datastore corrupt shared files"
                } else {
                    "make it a StatefulSet with `volumeClaimTemplates`, or use a ReadWriteMany PVC"
                });
            if is_patched {
                files.mark_doubted(&mut found, "only an overlay runs that many pods");
            }
            findings.push(found);
        } else if workload
            .update_step(1)
            .is_some_and(|step| step.surge > 0 && step.unavailable == 0)
        {
            let mut found = stuck_rollout_finding(workload, &single, store);
            found.level = if doubt { Level::Info } else { Level::Warning };
            findings.push(found);
        }
    }
}

/// The largest count above one that an overlay sets, of those that also have the claim.
fn most_in_overlays(
    files: &View<'_>,
    workload: &ManifestWorkload<'_>,
    single: &SingleNodeClaim<'_>,
) -> Option<ManifestReplicas> {
    let counts = overlay_sizes(files.workloads(), files.places(), workload)
        .into_iter()
        .map(|size| size.replicas);
    let most = counts
        .filter(|count| count.files.contains(&single.mode.span.file))
        .max_by_key(|count| count.value)?;
    (most.value > 1).then_some(ManifestReplicas {
        count: most.value,
        place: Place::Span(most.span),
        label: "the overlay's replica count",
    })
}

/// Whether a required affinity puts each pod on the node of the others.
fn stays_together(workload: &ManifestWorkload<'_>) -> bool {
    let own = string_map(node_at(workload.template, &["metadata", "labels"]));
    colocation_terms(workload).any(|term| {
        let required = string_map(node_at(term, &["labelSelector", "matchLabels"]));
        !required.is_empty() && required.iter().all(|(key, value)| own.get(key) == Some(value))
    })
}

/// The required affinities that put each pod on the node of some other pod.
fn colocation_terms<'a>(workload: &ManifestWorkload<'a>) -> impl Iterator<Item = &'a Node> {
    let path = [
        "spec",
        "affinity",
        "podAffinity",
        "requiredDuringSchedulingIgnoredDuringExecution",
    ];
    list_at(workload.template, &path).filter(|term| text_at(term, &["topologyKey"]) == Some("kubernetes.io/hostname"))
}

/// A rollout whose new pod needs what the old one holds.
fn stuck_rollout_finding(workload: &ManifestWorkload<'_>, single: &SingleNodeClaim<'_>, store: bool) -> Diagnostic {
    let strategy = node_at(workload.object.node, &["spec", "strategy"]).filter(|node| !node.is_null());
    RULE.finding(
        strategy.map_or_else(|| workload.object.place(), |node| Place::Span(node.span)),
        format!(
            "a rollout of `{}` may never end: its new pod waits for the volume of the old one",
            object_label(workload.object)
        ),
    )
    .label(if strategy.is_some() {
        "the new pod starts first"
    } else {
        "no `strategy`: the new pod starts first"
    })
    .also(Place::Span(single.named.span), "both mount it")
    .also(Place::Span(single.mode.span), "only one node can mount it")
    .because(if store {
        "the new pod waits for the volume on another node, or finds the files in use on the same node; the \
         old pod stays until the new one is ready (F-K8-07)"
    } else {
        "on another node the new pod waits for the volume, and the old one stays until the new one is ready (F-K8-07)"
    })
    .fix(if workload.object.is_rollout() {
        "set `strategy: {canary: {maxSurge: 0, maxUnavailable: 1}}`"
    } else {
        "set `strategy: {type: Recreate}`"
    })
}

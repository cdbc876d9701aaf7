//! Each apply resets the replica count that the autoscaler chose.
//!
//! # What it finds
//! `spec.replicas` is above zero on a workload that a HorizontalPodAutoscaler or KEDA ScaledObject in the same namespace scales.
//! Zero disables autoscaling and may be intended. The rule skips an autoscaler whose minimum and maximum both equal `replicas`.
//! K8102 covers workloads that must not scale because their pods share a
//! single-node volume.
//!
//! The finding is a warning if an apply removes one pod at most.
//! If one Kustomize overlay sets `replicas` to a number, the rule reports that line. It skips
//! other patches of the field.
//! It is also a warning if a Kustomization lists only one of the two objects, and for a datastore with one pod.
//! It is an info for an object that was exported from a cluster, because the autoscaler itself wrote that count.
//!
//! It is also an info if the Argo CD Application or ApplicationSet of the workload keeps the live count. That takes the
//! sync option `RespectIgnoreDifferences=true`, and `ignoreDifferences` for the workload's group and kind with
//! `/spec/replicas`, `.spec.replicas` or the manager `kube-controller-manager`. The entry may be in `argocd-cm`.
//!
//! # Why it matters
//! A deployment at peak load scales the service back to the count in the manifest. The extra pods stop at once, and the
//! autoscaler restores them only step by step.
//!
//! # Example
//! ```yaml
//! kind: Deployment
//! metadata: {name: api}
//! spec:
//!   replicas: 3   # and an autoscaler between 3 and 10
//! ```
//!
//! # Fix
//! Remove `replicas`. If it was already applied, remove it from the last applied configuration first. Otherwise the removal
//! scales the workload to one pod.
//!
//! # Source
//! F-K8-06: Kubernetes, Horizontal Pod Autoscaling, migrating to it. F-K8-25: Argo CD, Sync Options.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use super::objects::node_at;
use super::volumes::{is_store, single_node_claim};
use super::workloads::{ManifestWorkload, object_label, unpatched_workloads, whole_number, workloads};
use crate::document::Span;
use crate::rules::prelude::*;
use crate::scan::applications::{ArgoApplication, RESPECT_OPTION, keeps_live_replicas};
use crate::scan::overlays::overlay_sizes;

pub(crate) static RULE: Rule = Rule {
    id: "K8010",
    name: "apply-resets-the-autoscaler",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_replica_resets, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::SeveralObjects];

fn find_replica_resets(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let written = unpatched_workloads(files, &["replicas"]).filter_map(|workload| {
        let scaler = workload
            .scaler
            .filter(|scaler| scaler.object.namespace() == workload.object.namespace())?;
        let node = node_at(workload.object.node, &["spec", "replicas"])?;
        Some((
            workload,
            (whole_number(node)?, node.span),
            [scaler.min_replicas(), scaler.max_replicas()],
        ))
    });
    let patched = workloads(files).iter().flat_map(|workload| {
        overlay_sizes(files.workloads(), files.places(), workload)
            .into_iter()
            .filter_map(move |sized| {
                Some((
                    workload,
                    (sized.replicas.value, sized.replicas.span),
                    sized.range?.map(Some),
                ))
            })
    });
    let applications = LazyCell::new(|| ArgoApplication::read_all(files));
    // Several builds may share a patch, and a patch may repeat a whole workload.
    let mut reported = BTreeSet::new();
    for (workload, (replicas, span), range) in written.chain(patched) {
        let is_fixed = range
            .iter()
            .all(|bound| bound.as_ref().is_some_and(|(count, _)| *count == replicas));
        if replicas > 0
            && !is_fixed
            && single_node_claim(files, workload).is_none()
            && reported.insert((span.file, span.start, workload.object.name()))
        {
            let [_, most] = range;
            let mut found = reset_finding(files, workload, (replicas, span), most);
            if files.mentions(&[RESPECT_OPTION])
                && keeps_live_replicas(files, &applications, workload.object, span.file)
            {
                lower(
                    &mut found,
                    Level::Info,
                    "Argo CD keeps the live count, so only an apply by another tool resets it (F-K8-25)",
                );
            }
            findings.push(found);
        }
    }
}

fn reset_finding(
    files: &View<'_>,
    workload: &ManifestWorkload<'_>,
    (replicas, span): (i64, Span),
    most: Option<(i64, Place)>,
) -> Diagnostic {
    let pods = if replicas == 1 { "pod" } else { "pods" };
    let mut found = RULE
        .finding(
            Place::Span(span),
            format!(
                "each apply sets `{}` back to {replicas} {pods}",
                object_label(workload.object)
            ),
        )
        .label("regardless of the load")
        .because("an apply sets `replicas` and overwrites the count that the autoscaler chose (F-K8-06)")
        .fix(if span.file == workload.object.node.span.file {
            "remove `replicas`"
        } else {
            "set the autoscaler's minimum instead of this count"
        });
    let is_close = most.as_ref().is_some_and(|(most, _)| *most <= replicas + 1);
    if is_close {
        found.level = Level::Warning;
    }
    if let Some((most, place)) = most {
        found = found.also(place, format!("the autoscaler may have started {most}"));
    }
    if let Some(base) = node_at(workload.object.node, &["spec", "replicas"]).filter(|base| base.span != span) {
        found = found
            .also(Place::Span(base.span), "without the overlay, this count is applied")
            .fix("set the autoscaler's minimum instead of this count, and remove `replicas` from the base");
    }
    if replicas == 1 && is_store(workload) {
        files.mark_doubted(&mut found, "one pod is right for a datastore that does not replicate");
        found = found.fix("remove the autoscaler, unless the datastore's pods form a cluster");
    }
    if node_at(workload.object.node, &["status", "observedGeneration"]).is_some() {
        lower(
            &mut found,
            Level::Info,
            "the object was exported from a cluster, where it always has a count",
        );
    }
    found
}

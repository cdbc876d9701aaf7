//! Each apply resets the replica count that the autoscaler chose.
//!
//! # What it finds
//! `spec.replicas` is above zero on a workload that a HorizontalPodAutoscaler or KEDA ScaledObject in the same namespace scales.
//! Zero disables autoscaling and may be intended. The rule skips an autoscaler whose minimum and maximum both equal `replicas`.
//! K8102 covers workloads that must not scale because their pods share a
//! single-node volume.
//!
//! The finding is a warning in examples, tests and apparent demos (one pod, the default namespace, no Kustomization), and if
//! an apply removes one pod at most. The rule skips fields that a kustomize patch in the files may change.
//! It is also a warning if a Kustomization lists only one of the two objects, for a data store with one pod, and if you
//! name a directory instead of the file.
//! It is an info for an object that was exported from a cluster, because the autoscaler itself wrote that count.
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
//! F-K8-06: Kubernetes, Horizontal Pod Autoscaling, migrating to it.

use super::objects::{at, text_at};
use super::volumes::{is_store, single};
use super::workloads::{settled, shown, whole_number};
use crate::rules::prelude::*;

pub static RULE: Rule = Rule {
    id: "K8010",
    name: "apply-resets-the-autoscaler",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_replica_resets),
};

fn find_replica_resets(estate: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for workload in settled(estate, &["replicas"]) {
        let Some(scaler) = workload.scaler else { continue };
        let Some(node) = at(workload.object.node, &["spec", "replicas"]) else { continue };
        let Some(replicas) = whole_number(node).filter(|replicas| *replicas > 0) else { continue };
        let sample = estate.places().is_sample(workload.object.node.span.file);
        if scaler.object.namespace() != workload.object.namespace()
            || estate.places().is_input(node.span.file)
            || single(estate, workload).is_some()
            || [scaler.least(), scaler.most()]
                .iter()
                .all(|bound| bound.as_ref().is_some_and(|(count, _)| *count == replicas))
        {
            continue;
        }
        let mut found = RULE
            .finding(
                Place::Span(node.span),
                format!(
                    "each apply sets `{}` back to {replicas} pod{}",
                    shown(workload.object),
                    if replicas == 1 { "" } else { "s" }
                ),
            )
            .label("regardless of the load");
        let homeless = text_at(workload.object.node, &["metadata", "namespace"]).is_none_or(|name| name == "default");
        let is_close = scaler.most().is_some_and(|(most, _)| most <= replicas + 1);
        if sample || is_close || replicas == 1 && homeless && !estate.places().is_built(node.span.file) {
            found.level = Level::Warning;
        }
        if let Some((most, place)) = scaler.most() {
            found = found.also(place, format!("the autoscaler may have started {most}"));
        }
        found = found
            .because("an apply sets `replicas` and overwrites the count that the autoscaler chose (F-K8-06)")
            .fix("remove `replicas`");
        if replicas == 1 && is_store(workload) {
            lower(&mut found, Level::Warning, "one pod is right for a store that does not replicate");
            found = found.fix("remove the autoscaler, unless the store's pods form a cluster");
        }
        if at(workload.object.node, &["status", "observedGeneration"]).is_some() {
            lower(&mut found, Level::Info, "the object was exported from a cluster, where it always has a count");
        }
        findings.push(found);
    }
}

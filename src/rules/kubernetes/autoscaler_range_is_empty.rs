//! An autoscaler's minimum is above its maximum.
//!
//! # What it finds
//! A HorizontalPodAutoscaler whose `minReplicas` is above its `maxReplicas`, or a KEDA ScaledObject whose `minReplicaCount` is
//! above its `maxReplicaCount` (default 100). The rule checks hand-written files, with the range of each Kustomize overlay.
//! In a blueprint, validation rejects such a range.
//!
//! # Why it matters
//! The API server rejects the HorizontalPodAutoscaler. The workload keeps its previous autoscaler, or has none.
//!
//! # Example
//! ```yaml
//! kind: HorizontalPodAutoscaler
//! spec: {minReplicas: 10, maxReplicas: 6}
//! ```
//!
//! # Fix
//! Raise the maximum, or lower the minimum.
//!
//! # Source
//! Kubernetes API Reference, HorizontalPodAutoscalerSpec: `maxReplicas` cannot be less than `minReplicas`.

use std::collections::BTreeSet;

use super::scalers::Scaler;
use super::workloads::object_label;
use crate::rules::prelude::*;
use crate::scan::replica_ranges::{ScalerRange, scaler_ranges};

pub(crate) static RULE: Rule = Rule {
    id: "K8112",
    name: "autoscaler-range-is-empty",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_empty_ranges),
};

fn find_empty_ranges(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let patches = &files.workloads().patches;
    let places = files.places();
    for scaler in Scaler::find_all(files) {
        let mut all: Vec<ScalerRange> = scaler_ranges(patches, places, scaler).into_values().flatten().collect();
        let file = scaler.object.node.span.file;
        if !places.is_built(file) && !patches.is_patched_by_flux(scaler.object, &scaler.bound_keys()) {
            all.extend(scaler.min_replicas().zip(scaler.max_replicas()).map(ScalerRange::from));
        }
        // Builds that leave the range alone all have the same fault.
        let mut reported = BTreeSet::new();
        let start = |place: &Place| {
            if let Place::Span(span) = place {
                Some((span.file, span.start))
            } else {
                None
            }
        };
        for [least, most] in all {
            if least.0 > most.0 && reported.insert([start(&least.1), start(&most.1)]) {
                let is_patched = |place| start(place).is_some_and(|(own, _)| own != file);
                let blames_maximum = is_patched(&most.1) && !is_patched(&least.1);
                findings.push(range_finding(scaler, [least, most], blames_maximum));
            }
        }
    }
}

fn range_finding(
    scaler: Scaler<'_>,
    [(least, minimum), (most, maximum)]: ScalerRange,
    blames_maximum: bool,
) -> Diagnostic {
    let mut labels = [
        (minimum, format!("at least {least} pods")),
        (maximum, format!("at most {most} pods")),
    ];
    labels.rotate_left(usize::from(blames_maximum));
    let [(place, label), (other, other_label)] = labels;
    RULE.finding(
        place,
        format!(
            "the minimum of autoscaler `{}` is above its maximum",
            object_label(scaler.object)
        ),
    )
    .label(label)
    .also(other, other_label)
    .because("the API server rejects an autoscaler with such a range")
    .fix(format!(
        "raise the maximum to {least} or more, or lower the minimum to {most} or less"
    ))
}

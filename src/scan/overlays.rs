//! The numbers of pods that Kustomize overlays give a workload.

use std::collections::BTreeMap;

use super::build_membership::Places;
use super::objects::may_share_namespace;
use super::patches::PatchedCount;
use super::replica_ranges::{ScalerRange, scaler_ranges};
use super::workloads::{ManifestWorkload, Workloads};

/// A workload as one build makes it.
pub(crate) struct OverlaySize<'w> {
    /// The number of the build.
    pub build: usize,
    /// The overlay's `replicas`.
    pub replicas: PatchedCount<'w>,
    /// The range of its autoscaler there, if it has one.
    pub range: Option<ScalerRange>,
}

/// A workload's size in each build that sets `replicas`. Omits builds with unknown numbers.
pub(crate) fn overlay_sizes<'w>(
    all: &'w Workloads<'_>,
    places: &Places,
    workload: &ManifestWorkload<'_>,
) -> Vec<OverlaySize<'w>> {
    let counts = all.patches.counts_by_build(workload.object, "replicas");
    if counts.is_empty() || all.patches.is_patched_by_flux(workload.object, &["replicas"]) {
        return Vec::new();
    }
    let mut scaled = BTreeMap::new();
    for scaler in all.scalers_of(workload) {
        let file = scaler.object.node.span.file;
        if places.builds(file).any(|build| counts.contains_key(&build)) {
            for (build, range) in scaler_ranges(&all.patches, places, *scaler) {
                let range = range
                    .filter(|_| may_share_namespace(scaler.object, workload.object))
                    .map(|range| (file, range));
                scaled.entry(build).and_modify(|known| *known = None).or_insert(range);
            }
        }
    }
    let sizes = counts
        .into_iter()
        .filter(|(build, _)| all.patches.determines_counts(*build))
        .filter_map(|(build, replicas)| {
            let replicas = replicas?;
            let range = match scaled.remove(&build) {
                None => None,
                // Another Kustomization of the build may give its own copy of the workload an autoscaler.
                Some(range) => Some(range.filter(|(file, _)| replicas.files.contains(file))?.1),
            };
            Some(OverlaySize { build, replicas, range })
        });
    sizes.collect()
}

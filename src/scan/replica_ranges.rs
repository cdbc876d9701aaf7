//! The fewest and the most pods of an autoscaler or a workload after the patches of Kustomize.

use std::collections::{BTreeMap, BTreeSet};

use super::build_membership::Places;
use super::objects::{Object, node_at, number_at_or};
use super::patches::{PatchedCount, Patches};
use super::scalers::Scaler;
use crate::diagnostics::Place;

/// The minimum and the maximum of an autoscaler.
pub(crate) type ScalerRange = [(i64, Place); 2];

/// An autoscaler's range in each of its builds. `None` if it is unknown, or if a patch may remove or retarget the
/// autoscaler.
pub(crate) fn scaler_ranges(
    patches: &Patches<'_>,
    places: &Places,
    scaler: Scaler<'_>,
) -> BTreeMap<usize, Option<ScalerRange>> {
    let object = scaler.object;
    let bounds = scaler.bound_keys();
    let is_open = patches.has_file(object.node.span.file) || patches.is_patched_by_flux(object, &bounds);
    let redirected = patches
        .patching_files(object, &["scaleTargetRef"])
        .flat_map(|list| places.builds(list));
    let redirected: BTreeSet<usize> = redirected.collect();
    let [least, most] = bounds.map(|key| patches.counts_by_build(object, key));
    let range = |build: usize| {
        let bound = |patched: &BTreeMap<usize, Option<PatchedCount<'_>>>, written| match patched.get(&build) {
            Some(count) => count.map(|count| (count.value, Place::Span(count.span))),
            None => written,
        };
        let is_known = !is_open && patches.determines_counts(build) && !redirected.contains(&build);
        bound(&least, scaler.min_replicas())
            .zip(bound(&most, scaler.max_replicas()))
            .filter(|_| is_known)
            .map(ScalerRange::from)
    };
    places
        .builds(object.node.span.file)
        .map(|build| (build, range(build)))
        .collect()
}

/// A workload's range in the build that gives it the most pods. One pod counts only if every build is known.
pub(super) fn largest_range(
    patches: &Patches<'_>,
    places: &Places,
    workload: Object<'_>,
    scalers: &[Scaler<'_>],
) -> Option<ScalerRange> {
    if patches.is_patched_by_flux(workload, &["replicas"]) {
        return None;
    }
    let counts = patches.counts_by_build(workload, "replicas");
    let scaled: BTreeMap<_, _> = scalers
        .iter()
        .flat_map(|own| scaler_ranges(patches, places, *own))
        .collect();
    let path = ["spec", "replicas"];
    let written = || node_at(workload.node, &path).map_or_else(|| workload.place(), |node| Place::Span(node.span));
    let range = |build: usize| {
        let fixed = match counts.get(&build) {
            Some(count) => count.map(|count| (count.value, Place::Span(count.span)))?,
            None => (number_at_or(workload.node, &path, 1)?, written()),
        };
        let range = scaled
            .get(&build)
            .filter(|_| fixed.0 > 0)
            .cloned()
            .unwrap_or_else(|| Some([fixed.clone(), fixed]));
        range.filter(|_| patches.determines_counts(build))
    };
    let ranges: Vec<_> = places.builds(workload.node.span.file).map(range).collect();
    let largest = ranges.iter().flatten().max_by_key(|[least, most]| (least.0, most.0))?;
    (largest[0].0 > 1 || ranges.iter().all(Option::is_some)).then(|| largest.clone())
}

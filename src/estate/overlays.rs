//! The numbers of pods that workloads and autoscalers have in each Kustomize build.

use std::collections::{BTreeMap, BTreeSet};

use super::objects::may_share;
use super::patches::{Count, Patches};
use super::places::Places;
use super::scalers::Scaler;
use super::workloads::{Workload, Workloads};
use crate::diagnostics::Place;

/// The minimum and the maximum of an autoscaler.
pub(crate) type Range = [(i64, Place); 2];

/// A workload as one build makes it.
pub(crate) struct Size<'w> {
    /// The number of the build.
    pub build: usize,
    /// What the overlay sets `replicas` to.
    pub replicas: Count<'w>,
    /// The range of its autoscaler there, if it has one.
    pub range: Option<Range>,
}

/// What each build that sets `replicas` makes of a workload. A build is left out if the files do not show all of its numbers.
pub(crate) fn sizes<'w>(all: &'w Workloads<'_>, places: &Places, workload: &Workload<'_>) -> Vec<Size<'w>> {
    let counts = all.patches.counts(workload.object, "replicas");
    if counts.is_empty() || all.patches.are_written_later(workload.object, &["replicas"]) {
        return Vec::new();
    }
    let mut scaled = BTreeMap::new();
    for scaler in all.scalers_of(workload) {
        let file = scaler.object.node.span.file;
        if places.builds(file).any(|build| counts.contains_key(&build)) {
            for (build, range) in ranges(&all.patches, places, *scaler) {
                let range = range.filter(|_| may_share(scaler.object, workload.object)).map(|range| (file, range));
                scaled.entry(build).and_modify(|known| *known = None).or_insert(range);
            }
        }
    }
    let sizes = counts.into_iter().filter(|(build, _)| all.patches.settle(*build)).filter_map(|(build, replicas)| {
        let replicas = replicas?;
        let range = match scaled.remove(&build) {
            None => None,
            // Another Kustomization of the build may give its own copy of the workload an autoscaler.
            Some(range) => Some(range.filter(|(file, _)| replicas.files.contains(file))?.1),
        };
        Some(Size { build, replicas, range })
    });
    sizes.collect()
}

/// The range of an autoscaler in each of its builds. It is none if it is unknown, or if a patch may remove the autoscaler or give it
/// another target.
pub(crate) fn ranges(patches: &Patches<'_>, places: &Places, scaler: Scaler<'_>) -> BTreeMap<usize, Option<Range>> {
    let (object, bounds) = (scaler.object, scaler.bounds());
    let is_open = patches.has_file(object.node.span.file) || patches.are_written_later(object, &bounds);
    let redirected = patches.writers(object, &["scaleTargetRef"]).flat_map(|list| places.builds(list));
    let redirected: BTreeSet<usize> = redirected.collect();
    let [least, most] = bounds.map(|key| patches.counts(object, key));
    let range = |build: usize| {
        let bound = |patched: &BTreeMap<usize, Option<Count<'_>>>, written| match patched.get(&build) {
            Some(count) => count.map(|count| (count.value, Place::Span(count.span))),
            None => written,
        };
        let is_known = !is_open && patches.settle(build) && !redirected.contains(&build);
        bound(&least, scaler.least()).zip(bound(&most, scaler.most())).filter(|_| is_known).map(Range::from)
    };
    places.builds(object.node.span.file).map(|build| (build, range(build))).collect()
}

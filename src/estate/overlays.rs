//! The numbers of pods that a workload has in each overlay that sets its `replicas`.

use std::collections::{BTreeMap, BTreeSet};

use super::objects::may_share;
use super::patches::Count;
use super::places::Places;
use super::scalers::Scaler;
use super::workloads::{Workload, Workloads};
use crate::diagnostics::Place;

/// A workload as one build makes it.
pub(crate) struct Size<'w> {
    /// The number of the build.
    pub build: usize,
    /// What the overlay sets `replicas` to.
    pub replicas: Count<'w>,
    /// The minimum and the maximum of its autoscaler there, if it has one.
    pub range: Option<[(i64, Place); 2]>,
}

/// What each build makes of a workload. A build is left out if the files do not show all of its numbers.
pub(crate) fn sizes<'w>(all: &'w Workloads<'_>, places: &Places, workload: &Workload<'_>) -> Vec<Size<'w>> {
    let counts = all.patches.counts(workload.object, "replicas");
    if counts.is_empty() {
        return Vec::new();
    }
    let ranges = ranges(all, places, workload);
    let sized = counts.into_iter().filter_map(|(build, replicas)| {
        let replicas = replicas?;
        let range = match ranges.get(&build) {
            None => None,
            // Another Kustomization of the build may give its own copy of the workload an autoscaler.
            Some(range) => Some(range.clone().filter(|(file, _)| replicas.files.contains(file))?.1),
        };
        Some(Size { build, replicas, range })
    });
    sized.collect()
}

/// The file and the range of an autoscaler.
type Range = (u32, [(i64, Place); 2]);

/// The range in each build that has an autoscaler for the workload; none where it is unknown.
fn ranges(all: &Workloads<'_>, places: &Places, workload: &Workload<'_>) -> BTreeMap<usize, Option<Range>> {
    let mut ranges = BTreeMap::new();
    for scaler in all.scalers_of(workload) {
        let file = scaler.object.node.span.file;
        let patched = scaler.bounds().map(|key| all.patches.counts(scaler.object, key));
        let is_near = may_share(scaler.object, workload.object);
        let redirected = redirected(all, places, *scaler);
        for build in places.builds(file) {
            let bound = |patched: &BTreeMap<usize, Option<Count<'_>>>, written| match patched.get(&build) {
                Some(count) => count.map(|count| (count.value, Place::Span(count.span))),
                None => written,
            };
            let range = bound(&patched[0], scaler.least()).zip(bound(&patched[1], scaler.most()));
            let range = range.filter(|_| is_near && !redirected.contains(&build)).map(|range| (file, range.into()));
            ranges.entry(build).and_modify(|known| *known = None).or_insert(range);
        }
    }
    ranges
}

/// The builds in which a patch may remove an autoscaler, or give it another target.
fn redirected(all: &Workloads<'_>, places: &Places, scaler: Scaler<'_>) -> BTreeSet<usize> {
    all.patches.writers(scaler.object, &["scaleTargetRef"]).flat_map(|list| places.builds(list)).collect()
}

//! Puts the gaps of builds in the place of the gaps of the raw files.

use std::collections::BTreeSet;
use std::path::PathBuf;

use super::judge::count_entry_outputs;
use super::results::BuildResults;
use crate::diagnostics::Place;
use crate::diagnostics::gap::{CoverageGap, GapReason};
use crate::document::Span;
use crate::knowledge::placeholders::has_placeholder;
use crate::manifest_build::BuildGap;
use crate::manifest_build::field::encloses;
use crate::scan::coverage::find_gaps;

impl BuildResults {
    /// Replaces the gaps that builds have closed by those of their output.
    pub(crate) fn replace_gaps(&self, gaps: &mut Vec<CoverageGap>) {
        gaps.retain(|gap| !self.replaced.contains(&gap.span.file) && !is_installed(gap, &self.installed));
        // These gaps advise `--build`. The error of the failed build says more.
        let needs_build =
            |gap: &CoverageGap| matches!(gap.reason, GapReason::Chart | GapReason::Patch | GapReason::Base);
        gaps.retain(|gap| !(needs_build(gap) && self.abandoned.contains(&gap.span.file)));
        // The gap of a build says more than the raw gap of the same chart or resource.
        let is_explained = |gap: &CoverageGap| self.gaps.iter().any(|own| encloses(gap.span, own.span));
        gaps.retain(|gap| !(matches!(gap.reason, GapReason::Release | GapReason::Base) && is_explained(gap)));

        let mut added = self.missing_paths.clone();
        added.extend(self.gaps.iter().map(to_coverage_gap));
        added.extend(self.environment_gaps.iter().cloned());
        let others = &self.outputs[count_entry_outputs(&self.environments)..];
        for output in others.iter().filter(|output| !output.files().files.is_empty()) {
            let open = find_gaps(output.files())
                .into_iter()
                .filter(|gap| !is_installed(gap, &output.installed));
            added.extend(open.map(|gap| CoverageGap {
                span: output.source_span(&self.sources, gap.span),
                ..gap
            }));
        }
        gaps.extend(added);
    }

    /// The sources of the builds that gave no output because of the gap at a place.
    pub(crate) fn unbuilt_sources(&self, place: Span) -> BTreeSet<u32> {
        let of_gaps = self.gaps.iter().filter(|gap| gap.span == place).map(|gap| &gap.used);
        let failures = self.failures.iter();
        let of_failures = failures
            .filter(|failure| failure.name.anchor == place || failure.problem.primary.place == Place::Span(place))
            .map(|failure| &failure.used);
        of_gaps.chain(of_failures).flatten().copied().collect()
    }

    /// The places of the gaps that leave a part of a build with a changed file unchecked.
    pub(crate) fn find_touched_gaps(&self, touched: &[PathBuf]) -> BTreeSet<Span> {
        let files = self.find_touched_files(touched);
        let outputs = || self.outputs.iter().filter(|output| !output.used.is_disjoint(&files));
        let read: BTreeSet<u32> = outputs().flat_map(|output| &output.used).copied().collect();
        // A variable is listed only at its first use, which may be in another build.
        let lacks_values = outputs().any(|output| has_placeholder(&output.files().sources[0].text));
        let is_touched = |gap: &&BuildGap| {
            if gap.used.is_empty() {
                read.contains(&gap.span.file) || lacks_values && gap.reason == GapReason::Value
            } else {
                !gap.used.is_disjoint(&files)
            }
        };
        self.gaps.iter().filter(is_touched).map(|gap| gap.span).collect()
    }
}

fn to_coverage_gap(gap: &BuildGap) -> CoverageGap {
    CoverageGap {
        own_step: Some(gap.next_step.clone()),
        ..CoverageGap::new(gap.reason, gap.span, &gap.cause)
    }
}

fn is_installed(gap: &CoverageGap, objects: &BTreeSet<Span>) -> bool {
    gap.reason == GapReason::Release
        && objects
            .range(..=gap.span)
            .next_back()
            .is_some_and(|own| encloses(*own, gap.span))
}

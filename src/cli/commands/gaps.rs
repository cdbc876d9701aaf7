//! Adds the files that were not read to the gaps of a check, and drops what lies in excluded files.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::collect::portable_name;
use crate::cli::excluded::Excluded;
use crate::diagnostics::Diagnostic;
use crate::diagnostics::gap::{CoverageGap, GapReason};
use crate::document::{Document, Source, Span};

/// The gaps of charts and unread paths. A path that is not among the sources gets an empty one for its gap to point at.
pub(super) fn unread_gaps(
    charts: &BTreeMap<PathBuf, usize>,
    unread: BTreeMap<String, (GapReason, &str)>,
    sources: &mut Vec<Source>,
) -> Vec<CoverageGap> {
    let indices: BTreeMap<String, u32> = sources.iter().map(|source| source.name.clone()).zip(0..).collect();
    let charts = charts
        .keys()
        .map(|chart| (portable_name(&chart.join("Chart.yaml")), (GapReason::Chart, "")));
    let gaps = charts.chain(unread).map(|(name, (reason, cause))| {
        let index = indices.get(&name).copied().unwrap_or_else(|| {
            sources.push(Source::new(name, String::new()));
            sources.len() as u32 - 1
        });
        CoverageGap::whole_file(reason, index, cause)
    });
    gaps.collect()
}

/// An excluded file is read only because a Kustomization lists it. Nothing in it is reported.
pub(super) fn drop_excluded(
    excluded: &Excluded,
    document: &Document,
    findings: &mut Vec<Diagnostic>,
    gaps: &mut Vec<CoverageGap>,
) {
    let is_excluded = |source: &Source| source.name != "-" && excluded.has(Path::new(&source.name));
    let files: Vec<bool> = document.sources.iter().map(is_excluded).collect();
    let is_kept = |span: Span| files.get(span.file as usize) != Some(&true);
    findings.retain(|finding| is_kept(document.span(&finding.primary.place)));
    gaps.retain(|gap| is_kept(gap.span));
}

//! Runs the rules on each group of builds, together with the files that no build reads.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::groups::group_builds;
use super::job::BuildOutput;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::{Source, Span};
use crate::rules;
use crate::rules::about::{self, Trees};
use crate::scan::{FileSet, Kind};

/// Returns the findings of each output, at their places in `sources`, which begin with those of `raw`.
pub(super) fn judge_outputs(outputs: &[BuildOutput], raw: &FileSet, sources: &[Source]) -> Vec<Vec<Diagnostic>> {
    let groups = group_builds(outputs);
    let mut found = vec![Vec::new(); outputs.len()];
    for at in groups.alone {
        found[at] = trace_findings(rules::check_files(&outputs[at].files), &outputs[at], sources);
    }
    let hidden = built_sources(outputs, raw);
    let mut in_common: BTreeMap<(usize, u32, String, String), (Diagnostic, usize)> = BTreeMap::new();
    for own in &groups.environments {
        let members = [&groups.common[..], own].concat();
        let files = raw.with_replaced(&hidden, members.iter().flat_map(|at| outputs[*at].files.sources.iter()));
        let mut findings = rules::check_files(&files);
        name_subjects(&files, &mut findings);
        let member = |span: Span| (span.file as usize).checked_sub(raw.sources.len());
        for mut finding in findings {
            let spans = finding
                .related
                .iter()
                .chain([&finding.primary])
                .map(|label| span_of(&label.place));
            // The environment's own builds come last. A finding without any build was made on the raw files.
            let Some(last) = spans.filter_map(member).max() else {
                continue;
            };
            let key = (
                members[last],
                span_of(&finding.primary.place).start,
                finding.id.to_string(),
                finding.title.clone(),
            );
            trace_labels(&mut finding, sources, |span| {
                member(span).map(|at| &outputs[members[at]])
            });
            if last < groups.common.len() {
                in_common.entry(key).or_insert((finding, 0)).1 += 1;
            } else {
                found[members[last]].push(finding);
            }
        }
    }
    // A common build may miss in one group what another group supplies.
    for ((at, ..), (finding, count)) in in_common {
        found[at].extend((count >= groups.environments.len()).then_some(finding));
    }
    found
}

/// Moves the findings of one output's own set to its sources.
pub(super) fn trace_findings(mut found: Vec<Diagnostic>, output: &BuildOutput, sources: &[Source]) -> Vec<Diagnostic> {
    name_subjects(&output.files, &mut found);
    for finding in &mut found {
        trace_labels(finding, sources, |_| Some(output));
    }
    found
}

/// The files that builds read, and the manifests beside them that no Kustomization lists.
fn built_sources(outputs: &[BuildOutput], raw: &FileSet) -> BTreeSet<u32> {
    let directory = |file: u32| Path::new(&raw.sources.get(file as usize)?.name).parent();
    let replaced = outputs.iter().flat_map(|output| &output.replaced);
    let built: BTreeSet<&Path> = replaced.filter_map(|file| directory(*file)).collect();
    let manifests = raw.of(Kind::Kubernetes).map(|object| object.span.file);
    let unlisted = manifests.filter(|file| directory(*file).is_some_and(|own| built.contains(own)));
    outputs
        .iter()
        .flat_map(|output| &output.used)
        .copied()
        .chain(unlisted)
        .collect()
}

fn name_subjects(files: &FileSet, findings: &mut [Diagnostic]) {
    about::in_files(
        &Trees::of(files.files.iter().flat_map(|file| &file.documents)),
        findings,
    );
}

fn trace_labels<'a>(finding: &mut Diagnostic, sources: &[Source], output_at: impl Fn(Span) -> Option<&'a BuildOutput>) {
    for label in finding.related.iter_mut().chain([&mut finding.primary]) {
        let span = span_of(&label.place);
        let Some(output) = output_at(span) else { continue };
        label.place = Place::Span(output.source_span(sources, Span { file: 0, ..span }));
        for built in output.files.sources.iter() {
            label.text = label.text.replace(&format!(" in {}", built.name), "");
        }
    }
}

pub(super) fn span_of(place: &Place) -> Span {
    match place {
        Place::Span(span) => *span,
        Place::Key(_) | Place::Value(_) => Span::default(),
    }
}

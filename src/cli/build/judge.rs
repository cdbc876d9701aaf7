//! Runs the rules on each environment of an entry and each group of other builds, together with the files that no build reads.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::groups::group_builds;
use super::unknown_values::{remove_unfounded, shows_unknown_value, with_variables};
use crate::diagnostics::gap::CoverageGap;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::{Source, Span};
use crate::manifest_build::field::encloses;
use crate::manifest_build::record::span_of;
use crate::manifest_build::{BuildGap, BuildOutput, is_deployer};
use crate::rules;
use crate::rules::about::{self, Trees};
use crate::scan::applications::RESPECT_OPTION;
use crate::scan::coverage::{KUSTOMIZATION_NAMES, find_gaps};
use crate::scan::{FileSet, Kind};

/// One cluster of an entry.
pub(super) struct EntryEnvironment {
    /// The indices of its outputs.
    pub members: Vec<usize>,
    /// The raw files that tell the rules about objects which were not built, so that those do not count as missing.
    pub unbuilt: BTreeSet<u32>,
}

/// What the rules need to know about the builds.
pub(super) struct BuildsToJudge<'a> {
    pub outputs: &'a [BuildOutput],
    pub environments: &'a [EntryEnvironment],
    pub gaps: &'a [BuildGap],
    pub sources: &'a [Source],
}

/// The results of the rules, at their places in the sources.
pub(super) struct JudgedOutputs {
    /// The findings of each output.
    pub findings: Vec<Vec<Diagnostic>>,
    /// The objects of entries that the rules could not check.
    pub gaps: Vec<CoverageGap>,
}

/// The outputs of entries come before all other outputs.
pub(super) fn count_entry_outputs(environments: &[EntryEnvironment]) -> usize {
    environments.iter().map(|environment| environment.members.len()).sum()
}

/// The sources of `builds` begin with those of `raw`.
pub(super) fn judge_outputs(builds: &BuildsToJudge<'_>, raw: &FileSet) -> JudgedOutputs {
    let mut judged = JudgedOutputs {
        findings: judge_groups(builds, raw),
        gaps: Vec::new(),
    };
    for environment in builds.environments {
        judged.add_environment(environment, builds.outputs, raw, builds.sources);
    }
    judged
}

impl JudgedOutputs {
    fn add_environment(
        &mut self,
        environment: &EntryEnvironment,
        outputs: &[BuildOutput],
        raw: &FileSet,
        sources: &[Source],
    ) {
        // A manifest that the entry does not deploy must not supply a backup or a budget.
        let manifests = raw.of(Kind::Kubernetes).map(|object| object.span.file);
        let mut hidden: BTreeSet<u32> = outputs
            .iter()
            .flat_map(|output| &output.used)
            .copied()
            .chain(manifests)
            .collect();
        hidden.retain(|file| !environment.unbuilt.contains(file));
        // The unbuilt files may lie outside `--files`. Like all other sources, they must keep their indices.
        let empty = Source::new("", "");
        let further = (raw.sources.len()..sources.len()).map(|file| {
            let is_unbuilt = environment.unbuilt.contains(&(file as u32));
            if is_unbuilt { &sources[file] } else { &empty }
        });
        let context = raw.with_replaced(&hidden, further);
        let files = join_outputs(&context, &BTreeSet::new(), outputs, &environment.members);
        let output_at = |span: Span| Some(environment.members[(span.file as usize).checked_sub(sources.len())?]);

        for mut finding in check_joined(&files) {
            let mut labels = std::iter::once(&finding.primary).chain(&finding.related);
            if let Some(owner) = labels.find_map(|label| output_at(span_of(&label.place))) {
                trace_labels(&mut finding, sources, |span| output_at(span).map(|at| &outputs[at]));
                self.findings[owner].push(finding);
            }
        }

        for mut gap in find_gaps(&files) {
            // The reader has built each deployer, or has given the reason why it could not.
            if let Some(owner) = output_at(gap.span).filter(|at| !is_in_deployer(&gap, &outputs[*at])) {
                gap.span = outputs[owner].source_span(sources, gap.span);
                self.gaps.push(gap);
            }
        }
    }
}

/// The raw files without the `hidden` files, followed by one source for each member.
fn join_outputs(raw: &FileSet, hidden: &BTreeSet<u32>, outputs: &[BuildOutput], members: &[usize]) -> FileSet {
    let built = members.iter().flat_map(|at| outputs[*at].files().sources.iter());
    let texts: Vec<Source> = built.map(with_variables).collect();
    raw.with_replaced(hidden, texts.iter())
}

fn check_joined(files: &FileSet) -> Vec<Diagnostic> {
    let mut findings = rules::check_files(files);
    remove_unfounded(&mut findings, files);
    name_subjects(files, &mut findings);
    findings
}

/// Checks an output with no other file than its `incomplete` Kustomizations.
fn check_alone(output: &BuildOutput, incomplete: &BTreeSet<u32>, sources: &[Source]) -> Vec<Diagnostic> {
    if output.used.is_disjoint(incomplete) {
        return rules::check_files(output.files());
    }
    let lists = output
        .used
        .intersection(incomplete)
        .map(|file| &sources[*file as usize]);
    let mut findings = rules::check_files(&output.files().with_replaced(&BTreeSet::new(), lists));
    findings.retain(|finding| span_of(&finding.primary.place).file == 0);
    for finding in &mut findings {
        finding.related.retain(|label| span_of(&label.place).file == 0);
    }
    findings
}

/// A build that is checked alone lacks its Application, which may tell Argo CD to keep the live replica count.
fn recheck_replica_resets(findings: &mut Vec<Diagnostic>, output: &BuildOutput, raw: &FileSet) {
    let is_reset = |finding: &Diagnostic| finding.id == "K8010" && span_of(&finding.primary.place).file == 0;
    if !findings.iter().any(is_reset) || !raw.mentions(&[RESPECT_OPTION]) {
        return;
    }
    let applications = raw.objects("Application").chain(raw.objects("ApplicationSet"));
    let settings = raw.sources_containing("resource.customizations.ignoreDifferences");
    let mut context: BTreeSet<u32> = applications.map(|object| object.span.file).collect();
    context.extend(settings.iter().map(|(_, file)| file));

    let sources = context
        .difference(&output.used)
        .map(|file| &raw.sources[*file as usize]);
    let files = output.files().with_replaced(&BTreeSet::new(), sources);
    findings.retain(|finding| !is_reset(finding));
    findings.extend(rules::check_files(&files).into_iter().filter(is_reset));
}

/// Returns the findings of each output, but none for the outputs of entries.
fn judge_groups(builds: &BuildsToJudge<'_>, raw: &FileSet) -> Vec<Vec<Diagnostic>> {
    let BuildsToJudge { outputs, sources, .. } = *builds;
    let of_entries = count_entry_outputs(builds.environments);
    let incomplete = find_incomplete_lists(builds.gaps, sources);
    let groups = group_builds(outputs, of_entries);
    let mut found = vec![Vec::new(); outputs.len()];
    for at in groups.alone {
        let mut findings = check_alone(&outputs[at], &incomplete, sources);
        recheck_replica_resets(&mut findings, &outputs[at], raw);
        found[at] = trace_findings(findings, &outputs[at], sources);
    }
    let hidden = &built_sources(outputs, raw) - &incomplete;
    let mut in_common: BTreeMap<(usize, u32, String, String), (Diagnostic, usize)> = BTreeMap::new();
    for own in &groups.environments {
        let members = [&groups.common[..], own].concat();
        let findings = check_joined(&join_outputs(raw, &hidden, outputs, &members));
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
            // An object that no entry deploys is no fault of an object that an entry deploys.
            if members[member(span_of(&finding.primary.place)).unwrap_or(last)] < of_entries {
                continue;
            }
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
    found.retain(|finding| !shows_unknown_value(finding, &output.files().sources));
    name_subjects(output.files(), &mut found);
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
        for built in output.files().sources.iter() {
            label.text = label.text.replace(&format!(" in {}", built.name), "");
        }
    }
}

/// The Kustomizations of which a part was left out. Their `helmCharts` tell the rules which objects are not missing.
pub(super) fn find_incomplete_lists(gaps: &[BuildGap], sources: &[Source]) -> BTreeSet<u32> {
    let is_kustomization = |file: &u32| {
        let path = Path::new(&sources[*file as usize].name);
        KUSTOMIZATION_NAMES.iter().any(|name| path.ends_with(name))
    };
    gaps.iter().map(|gap| gap.span.file).filter(is_kustomization).collect()
}

/// Whether a gap lies in a deployer of an output.
fn is_in_deployer(gap: &CoverageGap, output: &BuildOutput) -> bool {
    let span = Span { file: 0, ..gap.span };
    let mut objects = output.files().of(Kind::Kubernetes);
    objects.any(|object| encloses(object.span, span) && is_deployer(object))
}

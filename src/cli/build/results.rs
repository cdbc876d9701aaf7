//! Judges the output of builds, and puts its findings in the place of those of the raw sources.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::path::{Path, PathBuf};

use super::judge::{BuildsToJudge, EntryEnvironment, judge_outputs, trace_findings};
use crate::cli::excluded::Excluded;
use crate::cli::output::Console;
use crate::cli::{Failure, paths};
use crate::diagnostics::gap::{CoverageGap, GapReason};
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::document::{Document, Source, Span};
use crate::manifest_build::record::{UndefinedVariable, span_of};
use crate::manifest_build::repository::is_refusal;
use crate::manifest_build::secrets::{self, SecretMask};
use crate::manifest_build::{BuildAssumption, BuildGap, BuildName, BuildOutput};
use crate::report::{Places, one_line};
use crate::rules::level::mark_doubted;
use crate::scan::FileSet;
use crate::scan::objects::all_objects;

/// The most builds that one finding names.
const MAX_NAMED_BUILDS: usize = 3;
const MAX_SHOWN_ASSUMPTIONS: usize = 4;

/// Whether a finding says that a build was refused or failed. No level or waiver hides such a finding.
pub(crate) fn is_build_failure(finding: &Diagnostic) -> bool {
    matches!(&*finding.id, "BP595" | "BP596")
}

/// A build that gave no output.
pub(super) struct FailedBuild {
    pub name: BuildName,
    pub used: BTreeSet<u32>,
    pub problem: Diagnostic,
}

/// A top-level overlay whose edits change an object.
pub(super) struct PatchedOverlay {
    pub patched: BuildOutput,
    pub unpatched: BuildOutput,
}

/// The builds of a check. Without `--build`, it has only `patched` overlays.
#[derive(Default)]
pub(crate) struct BuildResults {
    /// The files of the check, then those that only builds read.
    pub(super) sources: Vec<Source>,
    pub(super) outputs: Vec<BuildOutput>,
    pub(super) environments: Vec<EntryEnvironment>,
    /// The objects in those environments that the rules could not check.
    pub(super) environment_gaps: Vec<CoverageGap>,
    /// The outputs in which an unknown value may have changed any field.
    pub(super) doubted: BTreeSet<usize>,
    /// What the builds could not read.
    pub(super) gaps: Vec<BuildGap>,
    pub(super) assumptions: BTreeSet<BuildAssumption>,
    /// Those that the builds of the entries have met.
    pub(super) undefined_variables: BTreeSet<UndefinedVariable>,
    pub(super) failures: Vec<FailedBuild>,
    pub(super) replaced: BTreeSet<u32>,
    /// The sources of the builds that gave no output.
    pub(super) abandoned: BTreeSet<u32>,
    /// The files that findings and gaps point at.
    pub(super) shown: BTreeSet<u32>,
    /// The raw objects whose chart was built.
    pub(super) installed: BTreeSet<Span>,
    pub(super) missing_paths: BTreeSet<CoverageGap>,
    pub(super) secrets: BTreeSet<String>,
    pub(super) patched: Vec<PatchedOverlay>,
    /// Without `--build`: the number of top-level overlays that include each file.
    pub(super) overlay_counts: BTreeMap<u32, usize>,
    /// The indices of the outputs, or of the patched overlays, behind the findings at each place.
    pub(super) causes: BTreeMap<Span, BTreeSet<usize>>,
}

/// Findings by id, level, place and title without names, each with the builds that have it.
#[derive(Default)]
pub(super) struct MergedFindings<'a>(BTreeMap<FindingIdentity, Vec<(Diagnostic, Vec<&'a str>)>>);

type FindingIdentity = (String, Level, Span, String);

impl BuildResults {
    pub(super) fn add_output(&mut self, output: BuildOutput) {
        self.secrets.extend(secrets::in_output(output.files()));
        // A chart that is switched off by default has not been judged, and keeps its gap.
        self.replaced
            .extend(output.replaced.iter().filter(|_| !output.files().files.is_empty()));
        self.outputs.push(output);
    }

    pub(super) fn add_failure(&mut self, name: BuildName, used: BTreeSet<u32>, mut problem: Diagnostic) {
        if is_refusal(&problem) {
            problem.fix = problem
                .fix
                .map(|fix| format!("{fix}, or skip this build with `exclude` in .hagen.yaml"));
        }
        self.failures.push(FailedBuild { name, used, problem });
    }

    pub(crate) fn is_empty(&self) -> bool {
        let has_objects = self.outputs.iter().any(|output| !output.files().files.is_empty());
        !has_objects && self.replaced.is_empty() && self.failures.is_empty() && self.gaps.is_empty()
    }

    pub(crate) fn labelled_outputs(&self) -> impl Iterator<Item = (&str, &FileSet)> {
        self.outputs
            .iter()
            .map(|output| (output.label.as_str(), output.files()))
    }

    fn all_outputs(&self) -> impl Iterator<Item = &BuildOutput> {
        let patched = self.patched.iter().map(|overlay| &overlay.patched);
        self.outputs.iter().chain(patched)
    }

    pub(crate) fn failure_count(&self) -> usize {
        self.failures.len()
    }

    /// Whether a file belongs to a build that gave no output.
    pub(crate) fn has_abandoned(&self, file: u32) -> bool {
        self.abandoned.contains(&file)
    }

    fn replaces(&self, file: u32) -> bool {
        self.replaced.contains(&file)
    }

    /// Names each build with `--verbose`, and returns the end of the summary line.
    pub(crate) fn summarize(&self, console: &mut Console) -> String {
        for output in &self.outputs {
            if output.files().files.is_empty() {
                console.note(&format!("{}: the build has no objects", output.label));
            } else {
                console.detail(&format!("{}: built", output.label));
            }
        }
        match (self.outputs.len(), self.failures.len()) {
            (0, 0) => String::new(),
            (1, 0) => "; 1 build checked".to_owned(),
            (count, 0) => format!("; {count} builds checked"),
            (count, failed) => format!("; builds: {count} checked, {failed} failed and not checked"),
        }
    }

    /// Whether the text of a file is needed for waivers or excerpts, although no reader knows its kind.
    pub(crate) fn needs_text(&self, file: u32) -> bool {
        self.replaces(file) || self.shown.contains(&file)
    }

    /// Appends the files that only builds read.
    pub(crate) fn append_sources(&self, sources: &mut Vec<Source>) {
        for (source, file) in self.sources.iter().zip(0..).skip(sources.len()) {
            sources.push(if self.needs_text(file) {
                source.clone()
            } else {
                Source::new(&source.name, "")
            });
        }
    }

    /// Replaces the findings in the sources of builds by those of the rules and policies in each output.
    pub(crate) fn replace_findings(
        &mut self,
        found: &mut Vec<Diagnostic>,
        raw: &FileSet,
        excluded: &Excluded,
        mut run_policies: impl FnMut(&FileSet) -> Result<Vec<Diagnostic>, Failure>,
    ) -> Result<(), Failure> {
        if self.is_empty() {
            return Ok(());
        }
        // K8134 is about the text before Flux substitutes it, which an output no longer shows.
        found.retain(|finding| finding.id == "K8134" || !self.replaces(span_of(&finding.primary.place).file));
        // A file behind a generator is still judged where it lies.
        let place = |finding: &Diagnostic| (finding.id.clone(), span_of(&finding.primary.place).file);
        let reported: BTreeSet<_> = found.iter().map(place).collect();
        let manifests = all_objects(raw).filter(|object| !object.name().is_empty());
        let manifests: BTreeSet<u32> = manifests.map(|object| object.node.span.file).collect();
        let position = |finding: &Diagnostic| (finding.id.clone(), span_of(&finding.primary.place));
        let positions: BTreeSet<_> = found.iter().map(position).collect();
        let is_new = |finding: &Diagnostic| {
            !reported.contains(&place(finding))
                || manifests.contains(&place(finding).1) && !positions.contains(&position(finding))
        };
        let is_shown = |place: &Place| !excluded.has(Path::new(&self.sources[span_of(place).file as usize].name));
        let mut merged = MergedFindings::default();
        let builds = BuildsToJudge {
            outputs: &self.outputs,
            environments: &self.environments,
            gaps: &self.gaps,
            sources: &self.sources,
        };
        let judged = judge_outputs(&builds, raw);
        self.environment_gaps = judged.gaps;
        for (at, (output, mut findings)) in self.outputs.iter().zip(judged.findings).enumerate() {
            let own = [run_policies(output.files())?, output.files().problems.clone()].concat();
            findings.extend(trace_findings(own, output, &self.sources));
            for finding in &mut findings {
                if self.doubted.contains(&at) {
                    mark_doubted(finding, "the chart has values that hagen cannot read");
                }
                prefer_shown_place(finding, is_shown);
                let span = span_of(&finding.primary.place);
                // The subject in a manifest is the same for all overlays, and in a baseline from before `--build`.
                finding.about.take_if(|_| manifests.contains(&span.file));
                self.causes.entry(span).or_default().insert(at);
            }
            findings.retain(is_new);
            merged.add_build(&output.label, findings, &secrets::object_names(output.files()));
        }
        for FailedBuild { name, problem, .. } in &self.failures {
            let mut problem = problem.clone();
            if !is_shown(&problem.primary.place) {
                let cause = std::mem::replace(&mut problem.primary.place, Place::Span(name.anchor));
                problem = problem.also(cause, "the cause");
            }
            // A cause that several builds share may be old in one of them and new in another.
            found.push(name_builds(problem, &[&name.label]));
        }
        found.extend(merged.into_findings());
        let labels = found
            .iter()
            .flat_map(|finding| finding.related.iter().chain([&finding.primary]));
        self.shown = labels.map(|label| span_of(&label.place).file).collect();
        self.shown.extend(self.gaps.iter().map(|gap| gap.span.file));
        Ok(())
    }

    pub(super) fn find_touched_files(&self, touched: &[PathBuf]) -> BTreeSet<u32> {
        let touched: HashSet<PathBuf> = touched.iter().map(|path| paths::normalize(path)).collect();
        let is_touched = |file: &u32| paths::is_within(Path::new(&self.sources[*file as usize].name), &touched);
        (0..self.sources.len() as u32).filter(is_touched).collect()
    }

    /// Takes out the findings of the builds that read a changed file, wherever they point, and all failures.
    pub(crate) fn take_touched(&self, touched: &[PathBuf], findings: &mut Vec<Diagnostic>) -> Vec<Diagnostic> {
        let files = self.find_touched_files(touched);
        let builds: Vec<bool> = self.all_outputs().map(|own| !own.used.is_disjoint(&files)).collect();
        let is_touched = |finding: &mut Diagnostic| {
            let mut causes = self.causes.get(&span_of(&finding.primary.place)).into_iter().flatten();
            is_build_failure(finding) || causes.any(|at| builds[*at])
        };
        findings.extract_if(.., is_touched).collect()
    }

    /// The values that reports must mask.
    fn secret_values(&self) -> impl Iterator<Item = &str> {
        // A user name in a Secret is often the name of the service, which every finding needs.
        let names: BTreeSet<&str> = self
            .all_outputs()
            .flat_map(|own| secrets::object_names(own.files()))
            .collect();
        self.secrets
            .iter()
            .map(String::as_str)
            .filter(move |value| !names.contains(value))
    }

    /// A note for each assumption. Those that a short report has no room for are counted.
    pub(crate) fn describe_assumptions(&self, places: Places) -> Vec<String> {
        let mask = SecretMask::new(self.secret_values());
        let mut seen = BTreeSet::new();
        let mut notes = Vec::new();
        for BuildAssumption { span, text } in self.assumptions.iter().filter(|own| seen.insert(&own.text)) {
            let source = &self.sources[span.file as usize];
            let line = source.position(span.start).line;
            notes.push(one_line(&format!(
                "assumption: {} ({}:{line})",
                mask.hide(text),
                source.name
            )));
        }
        if places == Places::Few && notes.len() > MAX_SHOWN_ASSUMPTIONS {
            let rest = notes.split_off(MAX_SHOWN_ASSUMPTIONS - 1);
            notes.push(format!("and {} more assumptions (`--verbose` names them)", rest.len()));
        }
        notes
    }

    /// Masks the values of Secrets in messages, and in the texts that excerpts come from.
    pub(crate) fn hide_secrets(&self, document: &mut Document, findings: &mut [Diagnostic], gaps: &mut [CoverageGap]) {
        if self.secrets.is_empty() {
            return;
        }
        let whole = SecretMask::new(self.secret_values());
        let by_line = SecretMask::new(self.secret_values().flat_map(str::lines));
        // Only the gaps of builds have a step of their own, and only they quote values.
        for gap in gaps {
            if let Some(step) = &mut gap.own_step {
                *step = whole.hide(step);
                gap.subject = whole.hide(&gap.subject);
            }
        }
        for source in &mut document.sources {
            *source = Source::new(std::mem::take(&mut source.name), by_line.hide(&source.text));
        }
        for finding in findings {
            let labels = finding
                .related
                .iter_mut()
                .chain([&mut finding.primary])
                .map(|label| &mut label.text);
            for text in labels
                .chain([&mut finding.title])
                .chain(&mut finding.why)
                .chain(&mut finding.fix)
            {
                *text = whole.hide(text);
            }
        }
    }
}

impl<'a> MergedFindings<'a> {
    /// Overlays rename objects, so titles are compared without these `names`.
    pub(super) fn add_build(&mut self, label: &'a str, findings: Vec<Diagnostic>, names: &BTreeSet<&str>) {
        let mut counts: BTreeMap<FindingIdentity, usize> = BTreeMap::new();
        for finding in findings {
            let parts = finding
                .title
                .split(['`', '/', ' '])
                .filter(|part| !names.contains(part));
            let identity = (
                finding.id.to_string(),
                finding.level,
                span_of(&finding.primary.place),
                parts.collect(),
            );
            // A loop in a template gives one build several findings at one line.
            let count = counts.entry(identity.clone()).or_default();
            let equals = self.0.entry(identity).or_default();
            match equals.get_mut(*count) {
                Some((_, builds)) => builds.push(label),
                None => equals.push((finding, vec![label])),
            }
            *count += 1;
        }
    }

    pub(super) fn into_findings(self) -> impl Iterator<Item = Diagnostic> {
        self.0
            .into_values()
            .flatten()
            .map(|(finding, builds)| name_builds(finding, &builds))
    }
}

fn name_builds(finding: Diagnostic, builds: &[&str]) -> Diagnostic {
    let (named, rest) = builds.split_at(builds.len().min(MAX_NAMED_BUILDS));
    let more = if rest.is_empty() {
        String::new()
    } else {
        format!(" and {} more", rest.len())
    };
    let why = finding.why.as_ref().map(|why| format!("{why}; ")).unwrap_or_default();
    finding.because(format!("{why}found in the build of {}{more}", named.join(", ")))
}

/// Takes out the failures that a baseline or the earlier revision has too, and returns them as gaps.
pub(crate) fn take_known_failures(findings: &mut Vec<Diagnostic>) -> Vec<CoverageGap> {
    let known = findings.extract_if(.., |finding| is_build_failure(finding) && finding.is_known());
    known
        .map(|failure| CoverageGap::new(GapReason::Build, span_of(&failure.primary.place), failure.title))
        .collect()
}

/// Excluding a vendored base must not hide the fault that a patch adds to it.
fn prefer_shown_place(finding: &mut Diagnostic, is_shown: impl Fn(&Place) -> bool) {
    if !is_shown(&finding.primary.place)
        && let Some(other) = finding.related.iter_mut().find(|label| is_shown(&label.place))
    {
        std::mem::swap(other, &mut finding.primary);
    }
}

//! Decides what to build, and runs it. Entries come first, then overlays, because their output may install charts.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use rayon::prelude::*;

use super::entries::{expand_clusters, require_manifests};
use super::judge::count_entry_outputs;
use super::releases::{CheckedRelease, chart_sources, find_missing_paths, index_sources};
use super::results::{BuildResults, FailedBuild};
use crate::cli::args::Check;
use crate::cli::build_progress::ProgressLine;
use crate::cli::{Failure, paths};
use crate::diagnostics::gap::GapReason;
use crate::document::{Node, Span};
use crate::manifest_build::job::CollectedJob;
use crate::manifest_build::record::span_of;
use crate::manifest_build::release::ValuesLayer;
use crate::manifest_build::repository::{BuildRepository, directory_of, display_name, is_refusal, start_of};
use crate::manifest_build::runner::JobError;
use crate::manifest_build::{
    BuildGap, BuildName, BuildOutput, BuildOwner, BuildRunner, ChartDirectory, FormerFiles, ReferencedObjects, helm,
    kustomize,
};
use crate::report::hash_parts;
use crate::scan::{FileSet, map_spans};

/// The levels of releases that are built below a chart that makes Applications or HelmReleases.
const MAX_NESTING: usize = 4;
/// The most releases of one such level.
const MAX_NESTED_RELEASES: usize = 500;

/// Builds the entries, and the other Kustomizations and charts among the files. `charts` are those whose templates
/// were met, and `former` turns the checkout into an earlier revision.
pub(crate) fn build_all<'a>(
    args: &Check,
    files: &FileSet,
    charts: impl Iterator<Item = &'a PathBuf>,
    former: Option<FormerFiles>,
    runner: &BuildRunner,
    mut progress: ProgressLine,
) -> Result<BuildResults, Failure> {
    let mut configured = args.charts.iter().filter(|_| former.is_none());
    if let Some(absent) = configured.find(|chart| !chart.directory.join(&chart.path).join("Chart.yaml").is_file()) {
        return Err(Failure::new(format!(
            "the configured chart `{}` has no Chart.yaml",
            absent.path.escape_debug()
        ))
        .hint("correct its `path` under `charts` in .hagen.yaml"));
    }
    let is_former = former.is_some();
    let mut repository = BuildRepository::new(&args.from, &files.sources, former.unwrap_or_default());
    if let Some(directory) = &args.chart_directory {
        repository.charts = ChartDirectory::open(directory)?;
    }
    for chart in charts {
        let path = chart.join("Chart.yaml");
        let file = repository.source_index(&paths::normalize(&path));
        // The gap of the chart finds its source by this spelling.
        repository.sources[file as usize].name = path.display().to_string().replace(std::path::MAIN_SEPARATOR, "/");
    }

    let mut results = BuildResults::default();
    for path in BTreeSet::from_iter(args.entries.iter().map(|path| paths::normalize(path))) {
        match require_manifests(expand_clusters(&mut repository, runner, &path, &mut progress), &path) {
            Ok(read) => results.add_entry(&path, read, &repository.sources, &args.excluded),
            // The change may add or repair the entry.
            Err(_) if is_former => {}
            Err(failure) => return Err(failure),
        }
    }

    let results = build_unreached(&mut repository, runner, args, files, results)?;
    Ok(BuildResults {
        sources: repository.sources,
        ..results
    })
}

/// Adds the Kustomizations and charts that the entries in `results` do not reach.
fn build_unreached(
    repository: &mut BuildRepository,
    runner: &BuildRunner,
    args: &Check,
    files: &FileSet,
    results: BuildResults,
) -> Result<BuildResults, Failure> {
    let used = results.outputs.iter().flat_map(|output| &output.used);
    let mut queue = BuildQueue {
        args,
        repository,
        runner,
        reached: used.chain(&results.abandoned).copied().collect(),
        chart_sources: None,
        jobs: Vec::new(),
        results,
    };
    queue.build_overlays()?;
    queue.index_chart_sources(files);
    let releases = queue.find_releases(files);
    queue.build_releases(releases)?;
    queue.add_missing_paths(files);
    for failure in &mut queue.results.failures {
        failure.problem.about = Some(identify_failure(queue.repository, failure));
        queue.results.abandoned.extend(&failure.used);
    }
    Ok(queue.results)
}

/// Names a build and the way in which it fails. It is a hash, because an address or a message may hold a secret.
fn identify_failure(repository: &BuildRepository, failure: &FailedBuild) -> String {
    let text = |span: Span| {
        let source = &repository.sources[span.file as usize];
        source
            .text
            .get(span.start as usize..span.end as usize)
            .unwrap_or_default()
    };
    let file = paths::normalize(Path::new(&repository.sources[failure.name.anchor.file as usize].name));
    // Line numbers move, and a remote base gets new versions.
    let entry = text(span_of(&failure.problem.primary.place))
        .split('?')
        .next()
        .unwrap_or_default();
    let cause = format!("{} {entry}", failure.problem.title).replace(|c: char| c.is_ascii_digit(), "");
    format!(
        "{}:{:.12}",
        paths::relative_to(&repository.top, &file),
        hash_parts(&[text(failure.name.anchor), &cause])
    )
}

struct BuildQueue<'a> {
    args: &'a Check,
    repository: &'a mut BuildRepository,
    runner: &'a BuildRunner,
    /// The files that an entry reads. They are not built a second time without their deployer.
    reached: BTreeSet<u32>,
    /// `None` without `--charts`.
    chart_sources: Option<ReferencedObjects>,
    jobs: Vec<(BuildName, CollectedJob)>,
    results: BuildResults,
}

impl BuildQueue<'_> {
    fn build_overlays(&mut self) -> Result<(), Failure> {
        let reached = self.reached_paths();
        let is_skipped = |path: &Path| self.args.excluded.has(path) || reached.contains(path);
        for (path, file) in kustomize::find_top_level(self.repository, is_skipped) {
            let collected = kustomize::collect_overlay(self.repository, &path, file);
            let directory = display_name(directory_of(&path));
            let name = BuildName {
                label: directory.clone(),
                directory,
                anchor: start_of(file),
                owner: None,
            };
            self.add_job(name, collected);
        }
        self.run_jobs()
    }

    fn reached_paths(&self) -> BTreeSet<PathBuf> {
        let sources = self.reached.iter().map(|file| &self.repository.sources[*file as usize]);
        sources
            .map(|source| paths::normalize(Path::new(&source.name)))
            .collect()
    }

    fn index_chart_sources(&mut self, files: &FileSet) {
        if self.repository.charts.is_given() {
            let raw = chart_sources(files).filter(|object| !self.results.replaced.contains(&object.span.file));
            let built = self
                .results
                .outputs
                .iter()
                .flat_map(|output| chart_sources(output.files()));
            self.chart_sources = Some(index_sources(raw.chain(built)));
        }
    }

    fn add_job(&mut self, name: BuildName, collected: CollectedJob) {
        self.results.secrets.extend(collected.record.secrets.iter().cloned());
        self.jobs.push((name, collected));
    }

    fn add_release(&mut self, release: &CheckedRelease) {
        let path = release.directory.join("Chart.yaml");
        let anchor = release
            .declared_at
            .unwrap_or_else(|| start_of(self.repository.source_index(&path)));
        let mut collected = CollectedJob::from_release(self.repository, &release.release, anchor);
        collected.record.used.extend(&release.declared_by);
        let name = BuildName {
            label: release.label.clone(),
            directory: display_name(&release.directory),
            anchor,
            owner: release.owner.clone(),
        };
        if let Err(problem) = &collected.job
            && self.repository.may_leave_parts_out()
            && !collected.record.missing_charts.is_empty()
        {
            self.results.abandoned.extend(&collected.record.used);
            return self.results.gaps.push(BuildGap {
                build: Some(name),
                used: collected.record.used,
                ..BuildGap::from_problem(GapReason::MissingChart, problem)
            });
        }
        self.add_job(name, collected);
    }

    fn run_jobs(&mut self) -> Result<(), Failure> {
        let jobs = std::mem::take(&mut self.jobs).into_par_iter();
        let run = |(name, CollectedJob { record, job })| {
            let outcome = job
                .map_err(JobError::Failed)
                .and_then(|job| self.runner.run(self.repository, job, None));
            (name, record, outcome)
        };
        for (name, mut record, outcome) in jobs.map(run).collect::<Vec<_>>() {
            match outcome {
                Ok(printed) => {
                    self.results.gaps.extend_from_slice(&record.gaps);
                    self.results.assumptions.extend(record.assumptions.drain(..));
                    self.results
                        .add_output(BuildOutput::from_printed(name, record, printed));
                }
                Err(JobError::Failed(problem)) => {
                    self.results.add_failure(name, record.used, *problem);
                }
                Err(JobError::MissingProgram(error)) => return Err(error.into()),
                Err(JobError::TooLate) => unreachable!("these jobs have no deadline"),
            }
        }
        Ok(())
    }

    /// Builds releases, and then the releases in their output.
    fn build_releases(&mut self, mut level: Vec<CheckedRelease>) -> Result<(), Failure> {
        let mut built = Vec::new();
        for depth in 0..=MAX_NESTING {
            level.iter().for_each(|release| self.add_release(release));
            self.run_jobs()?;
            let next = if depth < MAX_NESTING {
                self.find_nested(&level)
            } else {
                Vec::new()
            };
            built.extend(std::mem::replace(&mut level, next));
        }
        self.drop_unused_defaults(&built);
        self.advise_values_files(&built);
        Ok(())
    }

    fn find_nested(&mut self, parents: &[CheckedRelease]) -> Vec<CheckedRelease> {
        let parents = BTreeMap::from_iter(parents.iter().map(|parent| (&parent.label, parent)));
        let mut nested = Vec::new();
        for output in &mut self.results.outputs[count_entry_outputs(&self.results.environments)..] {
            let Some(parent) = parents.get(&output.label) else {
                continue;
            };
            let mut installed = Vec::new();
            for object in release_objects(output.files()) {
                let sources = self.chart_sources.as_ref();
                let Some(mut release) = CheckedRelease::from_object(self.repository, sources, output.files(), object)
                else {
                    continue;
                };
                let is_excluded = self.args.excluded.has(&release.directory.join("Chart.yaml"));
                if is_excluded || nested.len() == MAX_NESTED_RELEASES {
                    continue;
                }
                installed.push(object.span);
                // An app of apps often manages itself.
                if !parent.lineage.contains(&release.label) {
                    release.lineage = parent.lineage.iter().chain([&release.label]).cloned().collect();
                    release.defaults_of.clone_from(&parent.defaults_of);
                    nested.push(with_source_spans(release, output, self.repository));
                }
            }
            output.installed.extend(installed);
        }
        nested
    }

    /// Nobody deploys the defaults of a chart that another one installs, nor the releases that they would make.
    fn drop_unused_defaults(&mut self, built: &[CheckedRelease]) {
        let mut installed = BTreeSet::new();
        for release in built.iter().filter(|release| !release.lineage.is_empty()) {
            let root = release.defaults_of.as_ref();
            if root.is_none_or(|root| *root != release.directory && !installed.contains(root)) {
                installed.insert(&release.directory);
            }
        }
        let unused = built.iter().filter(|release| {
            release
                .defaults_of
                .as_ref()
                .is_some_and(|root| installed.contains(root))
        });
        let unused = BTreeSet::from_iter(unused.map(|release| &release.label));
        self.results.outputs.retain(|output| !unused.contains(&output.label));
        self.results
            .failures
            .retain(|failure| !unused.contains(&failure.name.label));
    }

    /// Many charts fail with their defaults, because they require a value.
    fn advise_values_files(&mut self, built: &[CheckedRelease]) {
        let undeclared = built.iter().filter(|release| release.declared_at.is_none());
        let labels = BTreeSet::from_iter(undeclared.map(|release| &release.label));
        for FailedBuild { name, problem, .. } in &mut self.results.failures {
            // A missing dependency has a line of its own, and no value repairs it.
            let is_of_helm = !is_refusal(problem) && span_of(&problem.primary.place) == name.anchor;
            if let Some(fix) = problem
                .fix
                .as_mut()
                .filter(|_| is_of_helm && labels.contains(&name.label))
            {
                fix.push_str("; name its values files under `charts` in .hagen.yaml");
            }
        }
    }

    fn add_missing_paths(&mut self, files: &FileSet) {
        let mut gaps = find_missing_paths(self.repository, files);
        gaps.retain(|gap| !self.results.replaced.contains(&gap.span.file));
        for output in &self.results.outputs[count_entry_outputs(&self.results.environments)..] {
            for mut gap in find_missing_paths(self.repository, output.files()) {
                gap.span = output.source_span(&self.repository.sources, gap.span);
                gaps.push(gap);
            }
        }
        self.results.missing_paths.extend(gaps);
    }

    /// Every set of values for a checked chart; the defaults for a chart without one.
    fn find_releases(&mut self, files: &FileSet) -> Vec<CheckedRelease> {
        let reached = self.reached_paths();
        let repository = &mut *self.repository;
        let is_wanted = |release: &CheckedRelease| !self.args.excluded.has(&release.directory.join("Chart.yaml"));
        let read = |repository: &mut BuildRepository, files: &FileSet, object: &Node| {
            CheckedRelease::from_object(repository, self.chart_sources.as_ref(), files, object).filter(is_wanted)
        };
        let mut releases: Vec<_> = self
            .args
            .charts
            .iter()
            .map(CheckedRelease::from_settings)
            .filter(|release| release.is_checked(repository))
            .collect();
        for object in release_objects(files).filter(|object| !self.results.replaced.contains(&object.span.file)) {
            let is_excluded = self
                .args
                .excluded
                .has(Path::new(&files.sources[object.span.file as usize].name));
            if let Some(release) =
                read(repository, files, object).filter(|_| !is_excluded && !self.reached.contains(&object.span.file))
            {
                self.results.installed.insert(object.span);
                releases.push(CheckedRelease {
                    declared_by: [object.span.file].into(),
                    ..release
                });
            }
        }
        for output in &mut self.results.outputs[count_entry_outputs(&self.results.environments)..] {
            let found = release_objects(output.files())
                .filter_map(|object| Some((object.span, read(repository, output.files(), object)?)));
            for (span, release) in found.collect::<Vec<_>>() {
                output.installed.insert(span);
                releases.push(with_source_spans(release, output, repository));
            }
        }
        let installed: BTreeSet<PathBuf> = releases.iter().map(|release| release.directory.clone()).collect();
        let others = helm::find_top_level(repository)
            .into_iter()
            .filter(|chart| !installed.contains(chart) && !reached.contains(&chart.join("Chart.yaml")));
        releases.extend(others.map(|chart| CheckedRelease {
            defaults_of: Some(chart.clone()),
            ..CheckedRelease::with_defaults(&chart)
        }));
        releases.retain(is_wanted);
        releases
    }
}

fn release_objects(files: &FileSet) -> impl Iterator<Item = &Node> {
    files.objects("HelmRelease").chain(files.objects("Application"))
}

/// Moves the spans of a release from a build's output to the files that wrote it.
fn with_source_spans(
    mut release: CheckedRelease,
    output: &BuildOutput,
    repository: &BuildRepository,
) -> CheckedRelease {
    let to_source = |span: &mut Span| *span = output.source_span(&repository.sources, *span);
    for layer in &mut release.release.values {
        if let ValuesLayer::Inline(values) = layer {
            map_spans(values, &to_source);
        }
    }
    release.declared_at.iter_mut().for_each(to_source);
    if let Some(BuildOwner::InBuild(holder, _)) = &mut release.owner {
        holder.clone_from(&output.label);
    }
    CheckedRelease {
        label: format!("{} of {}", release.label, output.label),
        declared_by: output.used.clone(),
        ..release
    }
}

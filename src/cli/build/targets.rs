//! Decides what to build, and runs it. Overlays come first, because their output may install charts.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use rayon::prelude::*;

use super::job::{BuildJob, BuildOutput, BuildTrace};
use super::judge::span_of;
use super::program::{BuildInput, BuildProgram};
use super::releases::{ChartRelease, find_missing_paths};
use super::repository::{BuildRepository, BuildResult, FormerFiles, directory_of, display_name, start_of};
use super::results::{BuildResults, FailedBuild};
use super::{helm, kustomize};
use crate::cli::args::Check;
use crate::cli::{Failure, paths};
use crate::document::{Node, Span};
use crate::report::hash_parts;
use crate::scan::{FileSet, map_spans};

/// The levels of releases that are built below a chart that makes Applications or HelmReleases.
const MAX_NESTING: usize = 4;
/// The most releases of one such level.
const MAX_NESTED_RELEASES: usize = 500;

/// Builds the Kustomizations and charts among the files. `charts` are those whose templates were met, and `former`
/// turns the checkout into an earlier revision.
pub(crate) fn build_all<'a>(
    args: &Check,
    files: &FileSet,
    charts: impl Iterator<Item = &'a PathBuf>,
    former: Option<FormerFiles>,
) -> Result<BuildResults, Failure> {
    if !args.build {
        return Ok(BuildResults::default());
    }
    let mut configured = args.charts.iter().filter(|_| former.is_none());
    if let Some(absent) = configured.find(|chart| !chart.directory.join(&chart.path).join("Chart.yaml").is_file()) {
        return Err(Failure::new(format!(
            "the configured chart `{}` has no Chart.yaml",
            absent.path.escape_debug()
        ))
        .hint("correct its `path` under `charts` in .hagen.yaml"));
    }
    let mut repository = BuildRepository::new(&args.from, &files.sources, former.unwrap_or_default());
    for chart in charts {
        let path = chart.join("Chart.yaml");
        let file = repository.source_index(&paths::normalize(&path));
        // The gap of the chart finds its source by this spelling.
        repository.sources[file as usize].name = path.display().to_string().replace(std::path::MAIN_SEPARATOR, "/");
    }
    let mut queue = BuildQueue {
        args,
        repository,
        jobs: Vec::new(),
        results: BuildResults::default(),
    };
    for (path, file) in kustomize::find_top_level(&mut queue.repository, &args.excluded) {
        let (input, trace) = kustomize::collect_overlay(&mut queue.repository, &path, file);
        let directory = directory_of(&path);
        queue.add_job(
            display_name(directory),
            directory,
            start_of(file),
            input,
            trace.map(BuildTrace::Overlay),
        );
    }
    queue.run_jobs(&[("kustomize", "build"), ("kubectl", "kustomize")])?;
    let releases = queue.find_releases(files);
    queue.build_releases(releases)?;
    queue.add_missing_paths(files);
    for failure in &mut queue.results.failures {
        failure.problem.about = Some(identify_failure(&queue.repository, failure));
        queue.results.abandoned.extend(&failure.used);
    }
    Ok(BuildResults {
        sources: queue.repository.sources,
        ..queue.results
    })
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
    let file = paths::normalize(Path::new(&repository.sources[failure.anchor.file as usize].name));
    // Line numbers move, and a remote base gets new versions.
    let entry = text(span_of(&failure.problem.primary.place))
        .split('?')
        .next()
        .unwrap_or_default();
    let cause = format!("{} {entry}", failure.problem.title).replace(|c: char| c.is_ascii_digit(), "");
    format!(
        "{}:{:.12}",
        paths::relative_to(&repository.top, &file),
        hash_parts(&[text(failure.anchor), &cause])
    )
}

struct BuildQueue<'a> {
    args: &'a Check,
    repository: BuildRepository,
    jobs: Vec<BuildJob>,
    results: BuildResults,
}

impl BuildQueue<'_> {
    fn add_job(&mut self, label: String, path: &Path, anchor: Span, input: BuildInput, trace: BuildResult<BuildTrace>) {
        self.results.secrets.extend(input.secrets.iter().cloned());
        match trace {
            Ok(trace) => self.jobs.push(BuildJob {
                label,
                directory: display_name(path),
                anchor,
                input,
                trace,
            }),
            Err(problem) => self.results.add_failure(label, anchor, input.used, *problem),
        }
    }

    fn add_release(&mut self, release: &ChartRelease) {
        let path = release.directory.join("Chart.yaml");
        let anchor = release
            .declared_at
            .unwrap_or_else(|| start_of(self.repository.source_index(&path)));
        let (mut input, trace) = helm::collect_release(&mut self.repository, release, anchor);
        input.used.extend(&release.declared_by);
        self.add_job(
            release.label.clone(),
            &release.directory,
            anchor,
            input,
            trace.map(BuildTrace::Chart),
        );
    }

    fn run_jobs(&mut self, programs: &[(&str, &'static str)]) -> Result<(), Failure> {
        if self.jobs.is_empty() {
            return Ok(());
        }
        let program = BuildProgram::find(programs, &self.repository)?;
        let seconds = self.args.build_timeout;
        let jobs = std::mem::take(&mut self.jobs).into_par_iter();
        let ended: Vec<_> = jobs
            .map(|job| {
                (
                    job.label.clone(),
                    job.anchor,
                    job.input.used.clone(),
                    job.run(&program, seconds),
                )
            })
            .collect();
        for (label, anchor, used, outcome) in ended {
            match outcome {
                Ok(output) => self.results.add_output(output),
                Err(problem) => self.results.add_failure(label, anchor, used, *problem),
            }
        }
        Ok(())
    }

    /// Builds releases, and then the releases in their output.
    fn build_releases(&mut self, mut level: Vec<ChartRelease>) -> Result<(), Failure> {
        let mut built = Vec::new();
        for depth in 0..=MAX_NESTING {
            level.iter().for_each(|release| self.add_release(release));
            self.run_jobs(&[("helm", "template")])?;
            let next = if depth < MAX_NESTING {
                self.find_nested(&level)
            } else {
                Vec::new()
            };
            built.extend(std::mem::replace(&mut level, next));
        }
        self.drop_unused_defaults(&built);
        Ok(())
    }

    fn find_nested(&mut self, parents: &[ChartRelease]) -> Vec<ChartRelease> {
        let parents = BTreeMap::from_iter(parents.iter().map(|parent| (&parent.label, parent)));
        let mut nested = Vec::new();
        for output in &mut self.results.outputs {
            let Some(parent) = parents.get(&output.label) else {
                continue;
            };
            for object in release_objects(&output.files) {
                let Some(mut release) = ChartRelease::from_object(&self.repository, object) else {
                    continue;
                };
                let is_excluded = self.args.excluded.has(&release.directory.join("Chart.yaml"));
                if is_excluded || nested.len() == MAX_NESTED_RELEASES {
                    continue;
                }
                output.installed.insert(object.span);
                // An app of apps often manages itself.
                if !parent.lineage.contains(&release.label) {
                    release.lineage = parent.lineage.iter().chain([&release.label]).cloned().collect();
                    release.defaults_of.clone_from(&parent.defaults_of);
                    nested.push(with_source_spans(release, output, &self.repository));
                }
            }
        }
        nested
    }

    /// Nobody deploys the defaults of a chart that another one installs, nor the releases that they would make.
    fn drop_unused_defaults(&mut self, built: &[ChartRelease]) {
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
        self.results.failures.retain(|failure| !unused.contains(&failure.label));
    }

    fn add_missing_paths(&mut self, files: &FileSet) {
        let mut gaps = find_missing_paths(&self.repository, files);
        gaps.retain(|gap| !self.results.replaced.contains(&gap.span.file));
        for output in &self.results.outputs {
            for mut gap in find_missing_paths(&self.repository, &output.files) {
                gap.span = output.source_span(&self.repository.sources, gap.span);
                gaps.push(gap);
            }
        }
        self.results.missing_paths.extend(gaps);
    }

    /// Every set of values for a checked chart; the defaults for a chart without one.
    fn find_releases(&mut self, files: &FileSet) -> Vec<ChartRelease> {
        let repository = &self.repository;
        let is_wanted = |release: &ChartRelease| !self.args.excluded.has(&release.directory.join("Chart.yaml"));
        let read = |object: &Node| ChartRelease::from_object(repository, object).filter(is_wanted);
        let is_checked = |release: &ChartRelease| {
            let values = release
                .files
                .iter()
                .map(|(directory, file)| paths::normalize(&directory.join(file)));
            values
                .chain([release.directory.join("Chart.yaml")])
                .any(|path| repository.has_read(&path))
        };
        let mut releases: Vec<_> = self
            .args
            .charts
            .iter()
            .map(ChartRelease::from_settings)
            .filter(is_checked)
            .collect();
        for object in release_objects(files).filter(|object| !self.results.replaced.contains(&object.span.file)) {
            let is_excluded = self
                .args
                .excluded
                .has(Path::new(&files.sources[object.span.file as usize].name));
            if let Some(release) = read(object).filter(|_| !is_excluded) {
                self.results.installed.insert(object.span);
                releases.push(ChartRelease {
                    declared_by: [object.span.file].into(),
                    ..release
                });
            }
        }
        for output in &mut self.results.outputs {
            let found = release_objects(&output.files).filter_map(|object| Some((object.span, read(object)?)));
            for (span, release) in found.collect::<Vec<_>>() {
                output.installed.insert(span);
                releases.push(with_source_spans(release, output, repository));
            }
        }
        let installed: BTreeSet<PathBuf> = releases.iter().map(|release| release.directory.clone()).collect();
        let others = helm::find_top_level(repository)
            .into_iter()
            .filter(|chart| !installed.contains(chart));
        releases.extend(others.map(|chart| ChartRelease {
            defaults_of: Some(chart.clone()),
            ..ChartRelease::with_defaults(&chart)
        }));
        releases.retain(is_wanted);
        releases
    }
}

fn release_objects(files: &FileSet) -> impl Iterator<Item = &Node> {
    files.objects("HelmRelease").chain(files.objects("Application"))
}

/// Moves the spans of a release from a build's output to the files that wrote it.
fn with_source_spans(mut release: ChartRelease, output: &BuildOutput, repository: &BuildRepository) -> ChartRelease {
    let to_source = |span: &mut Span| *span = output.source_span(&repository.sources, *span);
    release
        .values
        .iter_mut()
        .for_each(|values| map_spans(values, &to_source));
    release.declared_at.iter_mut().for_each(to_source);
    ChartRelease {
        label: format!("{} of {}", release.label, output.label),
        declared_by: output.used.clone(),
        ..release
    }
}

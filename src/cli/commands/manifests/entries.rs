//! Reads both revisions of the repository: first from the entries that the user has named, then from all others.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use super::files::ChangedFiles;
use super::request::SidesBuild;
use crate::cli::Failure;
use crate::cli::build::{CheckedRelease, require_manifests};
use crate::cli::commands::since::real_path;
use crate::env::paths;
use crate::manifest_build::listing::is_chart;
use crate::manifest_build::plain_templates::{chart_of, read_plain_template};
use crate::manifest_build::repository::display_name;
use crate::manifest_build::survey::{RepositorySurvey, RepositorySurveyor, SurveyedEntry};
use crate::manifest_build::{BuildEntry, BuildOutput, BuildProgress, BuildRepository, BuildRunner, ChartDirectory};

/// The place from which a set of objects is deployed.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ManifestRoot {
    /// The name of an `--entry`, or the label of a configured chart.
    Named(String),
    /// A path from the top of the repository.
    Inferred(String),
}

/// What one revision deploys.
pub(super) struct DeployedSide {
    pub repository: BuildRepository,
    pub survey: RepositorySurvey,
    /// The root of each entry of the survey.
    pub roots: Vec<Rc<ManifestRoot>>,
    /// The last values file of each configured chart that has one.
    pub configured_values: BTreeMap<ManifestRoot, PathBuf>,
    /// The files that a build has used although they need not be manifests: templates, values and the data of
    /// generators.
    pub data_files: BTreeSet<PathBuf>,
}

impl DeployedSide {
    fn new(repository: BuildRepository, survey: RepositorySurvey, named: &[&NamedEntry]) -> Self {
        let mut roots = Vec::from_iter(named.iter().map(|entry| Rc::new(entry.root())));
        for entry in &survey.entries[named.len()..] {
            let path = paths::relative_to(&repository.top, &entry.path);
            roots.push(Rc::new(ManifestRoot::Inferred(path)));
        }

        let outputs = survey.entries.iter().flat_map(|entry| &entry.expanded.outputs);
        let data_files = outputs.flat_map(list_data_files);
        let configured = named
            .iter()
            .filter_map(|entry| Some((entry.root(), entry.last_values.clone()?)));
        Self {
            data_files: data_files.map(|file| repository.path_of(file).to_path_buf()).collect(),
            configured_values: configured.collect(),
            roots,
            repository,
            survey,
        }
    }

    pub(super) fn entries(&self) -> impl Iterator<Item = (&Rc<ManifestRoot>, &SurveyedEntry)> {
        self.roots.iter().zip(&self.survey.entries)
    }
}

/// A program has accepted all of its inputs. The built-in engine reads only the replaced files as manifests.
fn list_data_files(output: &BuildOutput) -> BTreeSet<u32> {
    if output.is_printed() {
        output.inputs.clone()
    } else {
        &output.inputs - &output.replaced
    }
}

/// An `--entry`, or a chart of `.hagen.yaml`.
struct NamedEntry {
    name: String,
    path: PathBuf,
    /// It differs from `path` if the change renames the entry.
    old_path: PathBuf,
    chart: Option<CheckedRelease>,
    last_values: Option<PathBuf>,
}

impl NamedEntry {
    fn root(&self) -> ManifestRoot {
        ManifestRoot::Named(self.name.clone())
    }

    fn exists_at(&self, repository: &BuildRepository, path: &Path) -> bool {
        match self.chart {
            Some(_) => is_chart(repository, path),
            None => repository.exists(path),
        }
    }

    fn read(&self, surveyor: &mut RepositorySurveyor<'_>, path: &Path) -> SurveyedEntry {
        let entry = BuildEntry {
            paths: vec![path.to_path_buf()],
            release: self.chart.as_ref().map(|it| (it.label.clone(), it.release.clone())),
            ..BuildEntry::default()
        };
        surveyor.read_entry(path, entry)
    }
}

/// Returns the old side and the new side.
pub(super) fn read_revisions(
    files: &ChangedFiles<'_>,
    options: Option<&SidesBuild<'_>>,
    runner: &BuildRunner,
    report_progress: &mut dyn FnMut(BuildProgress),
) -> Result<[Rc<DeployedSide>; 2], Failure> {
    let mut repository = BuildRepository::open(files.top, files.former.clone());
    repository.accepts_gaps = true;
    // A build needs submodules and downloaded dependencies. Otherwise a pull request must not be able to have a report
    // quote an ignored file, such as the credentials of the pipeline.
    if options.is_none() {
        repository.restrict_to(Arc::clone(&files.known));
    }
    if let Some(directory) = options.and_then(|options| options.charts) {
        repository.charts = ChartDirectory::open(directory)?;
    }
    let named = options.map(|options| list_named_entries(files, options, &repository));
    let named = named.unwrap_or_default();
    let templates = list_plain_templates(files, &mut repository);

    let mut surveyor = RepositorySurveyor::new(&mut repository, runner, files.selected.iter(), report_progress);
    surveyor.templates = &templates;
    let mut old_named = Vec::new();
    let mut reads = Vec::new();
    // An entry that the change repairs has no old form, so its files are read like those outside of all entries.
    let mut repaired = BTreeSet::new();
    for entry in &named {
        if !entry.exists_at(surveyor.repository, &entry.old_path) {
            continue;
        }
        let read = entry.read(&mut surveyor, &entry.old_path);
        if read.expanded.error.is_some() {
            repaired.insert(&entry.name);
        } else if !read.expanded.outputs.is_empty() || !read.expanded.gaps.is_empty() {
            old_named.push(entry);
            reads.push(read);
        }
    }
    let survey = surveyor.finish(reads, None)?;
    let old = DeployedSide::new(repository, survey, &old_named);

    let mut repository = old.repository.open_checkout();
    let mut surveyor = RepositorySurveyor::new(&mut repository, runner, files.selected.iter(), report_progress);
    surveyor.templates = &templates;
    let mut new_named = Vec::new();
    let mut reads = Vec::new();
    for entry in &named {
        let existed = old_named.iter().any(|old| old.name == entry.name);
        if !entry.exists_at(surveyor.repository, &entry.path) && (existed || entry.chart.is_some()) {
            continue;
        }
        let mut read = entry.read(&mut surveyor, &entry.path);
        if !existed {
            // An entry that neither revision has is mistyped.
            read.expanded = require_manifests(read.expanded, &entry.path)?;
        } else if let Some(error) = read.expanded.error {
            return Err(error.into());
        }
        if !repaired.contains(&entry.name) {
            new_named.push(entry);
            reads.push(read);
        }
    }
    let survey = surveyor.finish(reads, Some(&old.survey))?;
    let new = DeployedSide::new(repository, survey, &new_named);
    Ok([old, new].map(Rc::new))
}

fn list_plain_templates<'a>(files: &'a ChangedFiles<'_>, old: &mut BuildRepository) -> Vec<&'a PathBuf> {
    let mut new = old.open_checkout();
    let mut templates = Vec::new();
    for path in &files.selected {
        let Some(chart) = chart_of(old, path).or_else(|| chart_of(&new, path)) else {
            continue;
        };
        // Most changes leave a chart alone, and then both revisions read its templates in the same way.
        let inputs = [path, &chart.join("values.yaml"), &chart.join("Chart.yaml")];
        if !inputs.iter().any(|input| files.is_changed(input)) || is_read_alike(old, &mut new, path) {
            templates.push(path);
        }
    }
    templates
}

/// Otherwise its objects or their fields would look removed, although Helm may still render them.
fn is_read_alike(old: &mut BuildRepository, new: &mut BuildRepository, template: &Path) -> bool {
    if !old.is_file(template) || !new.is_file(template) {
        return true;
    }
    let versions = read_plain_template(old, template).zip(read_plain_template(new, template));
    versions.is_some_and(|(before, after)| after.unknown_actions.is_subset(&before.unknown_actions))
}

fn list_named_entries(files: &ChangedFiles<'_>, options: &SidesBuild<'_>, old: &BuildRepository) -> Vec<NamedEntry> {
    let mut entries = Vec::new();
    for path in BTreeSet::from_iter(options.entries.iter().map(|path| real_path(path))) {
        let former = (!old.exists(&path)).then(|| find_former_path(files, &path)).flatten();
        entries.push(NamedEntry {
            name: display_name(&path),
            old_path: former.unwrap_or_else(|| path.clone()),
            path,
            chart: None,
            last_values: None,
        });
    }
    // The user may have named a renamed entry by both of its paths.
    let renamed = entries.iter().filter(|entry| entry.old_path != entry.path);
    let former_paths = BTreeSet::from_iter(renamed.map(|entry| entry.old_path.clone()));
    entries.retain(|entry| !former_paths.contains(&entry.path));

    for settings in options.chart_settings {
        let chart = CheckedRelease::from_settings(settings);
        let path = real_path(&chart.directory);
        let values = settings.values.iter();
        let values = Vec::from_iter(values.map(|file| real_path(&settings.directory.join(file))));
        let description = path.join("Chart.yaml");
        let is_selected = values
            .iter()
            .chain([&description])
            .any(|it| files.selected.contains(it));
        if is_selected && !files.is_excluded(&description) && entries.iter().all(|it| it.name != chart.label) {
            entries.push(NamedEntry {
                name: chart.label.clone(),
                old_path: path.clone(),
                path,
                chart: Some(chart),
                last_values: values.last().cloned(),
            });
        }
    }
    entries
}

/// The path that a new entry had, if git has seen a file move from there and nothing is left.
fn find_former_path(files: &ChangedFiles<'_>, entry: &Path) -> Option<PathBuf> {
    let mut votes: BTreeMap<&Path, usize> = BTreeMap::new();
    for below in files.changed().filter_map(|file| file.strip_prefix(entry).ok()) {
        let file: PathBuf = entry.iter().chain(below).collect();
        let Some(bytes) = files.request.history.old_contents(&file.to_string_lossy()).flatten() else {
            continue;
        };
        let former = files.former.iter();
        let equal = former.filter(|(path, old)| path.ends_with(below) && old.as_deref() == Some(bytes));
        let places = equal.filter_map(|(path, _)| path.ancestors().nth(below.iter().count()));
        for place in places.filter(|place| !place.exists()) {
            *votes.entry(place).or_default() += 1;
        }
    }
    let best = votes
        .into_iter()
        .max_by_key(|(place, count)| (*count, place.file_name() == entry.file_name()));
    best.map(|(place, _)| place.to_path_buf())
}

//! Finds the entries among the files of a repository, and reads them.
//!
//! An inferred entry is a manifest, a Kustomization or a chart that no other file leads to. A file is deployed unless
//! the files show that it is not.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::entry::{BuildEntry, ClusterChoice};
use super::expanded::ExpandedEntry;
use super::listing::{find_kustomization, is_chart_part, is_kustomization, is_yaml_or_json};
use super::manifest::ManifestFile;
use super::plain_templates::{PlainTemplate, read_plain_template};
use super::queue::{BuildProgress, expand_entry};
use super::record::BuildError;
use super::repository::{BuildRepository, directory_of};
use super::runner::BuildRunner;
use super::surroundings::EntrySurroundings;
use crate::diagnostics::gap::GapReason;
use crate::env::paths::normalize;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::coverage::listed_paths;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum EntryOrigin {
    /// The user has named it.
    Named,
    Inferred,
    /// A Component that nothing uses. It has no meaning by itself, so its objects do not count.
    LoneComponent,
}

pub(crate) struct SurveyedEntry {
    /// A file, unless the user has named a directory.
    pub path: PathBuf,
    pub origin: EntryOrigin,
    pub expanded: ExpandedEntry,
    /// The files that its builds read.
    pub reached: BTreeSet<PathBuf>,
}

impl SurveyedEntry {
    pub(crate) fn follows_deployers(&self) -> bool {
        let mut outputs = self.expanded.outputs.iter();
        outputs.any(|output| output.owner.is_some() && !output.objects().is_empty())
    }

    fn reaches_only_below(&self, directory: &Path) -> bool {
        self.reached.iter().all(|path| path.starts_with(directory))
    }
}

pub(crate) struct RepositorySurvey {
    /// The named entries come first.
    pub entries: Vec<SurveyedEntry>,
    /// The files that the entries lead to.
    pub deployed: BTreeSet<PathBuf>,
    /// The files that only undeployed files lead to.
    pub undeployed: BTreeSet<PathBuf>,
    /// The templates that were read without Helm, perhaps in part. Each of them is an entry.
    pub plain_templates: BTreeSet<PathBuf>,
}

/// The paths that the Kustomizations among the files name.
#[derive(Default)]
struct ListedPaths {
    listed: BTreeSet<PathBuf>,
    /// The paths in lines such as `# - backup.yaml`.
    commented: BTreeSet<PathBuf>,
    /// The directories of the Kustomizations, and of the files that they list.
    managed: BTreeSet<PathBuf>,
    /// The directories whose Kustomization lists the Kustomizations or deployers of its subdirectories.
    indexes: BTreeSet<PathBuf>,
}

impl ListedPaths {
    fn add(&mut self, repository: &mut BuildRepository, directory: &Path, kustomization: &ManifestFile) {
        self.managed.insert(directory.to_path_buf());
        for written in listed_paths(kustomization.first()) {
            let file = find_listed_file(repository, directory, written);
            let folder = directory_of(&file);
            if folder != directory && folder.starts_with(directory) {
                self.managed.insert(folder.to_path_buf());
                if repository.is_file(&file) && is_yaml_or_json(&file) && leads_further(repository, &file) {
                    self.indexes.insert(directory.to_path_buf());
                }
            }
            self.listed.insert(file);
        }

        let lines = repository.sources[kustomization.file as usize].text.lines();
        let comments = lines.filter_map(|line| line.trim_start().strip_prefix('#'));
        let entries = comments.filter_map(|line| line.trim_start().strip_prefix("- ")?.split_whitespace().next());
        let paths = entries.map(|entry| find_listed_file(repository, directory, entry.trim_matches(['"', '\''])));
        self.commented.extend(paths);
    }

    /// A deployer beside a Kustomization is often applied by hand, to bootstrap the cluster.
    fn leaves_out(&self, file: &CandidateFile) -> bool {
        let is_unlisted = self.managed.contains(directory_of(&file.path)) && !file.leads_further;
        self.commented.contains(&file.path) || is_unlisted
    }
}

/// A directory stands for its Kustomization.
fn find_listed_file(repository: &BuildRepository, directory: &Path, written: &str) -> PathBuf {
    let path = normalize(&directory.join(written));
    find_kustomization(repository, &path).unwrap_or(path)
}

/// Whether a file is a Kustomization, or has a deployer that names a path.
fn leads_further(repository: &mut BuildRepository, path: &Path) -> bool {
    is_kustomization(path) || repository.manifest(path).syncs_paths()
}

/// A file that is an entry unless another file leads to it.
struct CandidateFile {
    path: PathBuf,
    manifest: Arc<ManifestFile>,
    leads_further: bool,
}

impl CandidateFile {
    fn read(repository: &mut BuildRepository, runner: &BuildRunner, path: PathBuf) -> Option<Self> {
        let manifest = repository.manifest(&path);
        let is_installable = path.ends_with("Chart.yaml")
            && runner.engine.runs_programs()
            && manifest.first().text("type") != "library"
            && find_kustomization(repository, directory_of(&path)).is_none();
        let is_candidate = is_kustomization(&path) || is_installable || manifest.objects().next().is_some();
        is_candidate.then(|| Self {
            leads_further: leads_further(repository, &path),
            path,
            manifest,
        })
    }
}

pub(crate) struct RepositorySurveyor<'a> {
    pub repository: &'a mut BuildRepository,
    runner: &'a BuildRunner,
    report_progress: &'a mut dyn FnMut(BuildProgress),
    /// The templates to read without Helm, unless Helm renders them.
    pub templates: &'a [&'a PathBuf],
    candidates: Vec<CandidateFile>,
    lists: ListedPaths,
    surroundings: Arc<EntrySurroundings>,
}

impl<'a> RepositorySurveyor<'a> {
    /// The entries are looked for among the `files`. They may lead to any other file of the repository.
    pub(crate) fn new<'f>(
        repository: &'a mut BuildRepository,
        runner: &'a BuildRunner,
        files: impl Iterator<Item = &'f PathBuf>,
        report_progress: &'a mut dyn FnMut(BuildProgress),
    ) -> Self {
        let manifests = files.filter(|path| is_yaml_or_json(path) && !is_chart_part(repository, path));
        let targets = manifests.filter_map(|path| repository.follow_links(path));
        let targets: BTreeSet<PathBuf> = targets.filter(|path| repository.is_file(path)).collect();
        let candidates: Vec<CandidateFile> = targets
            .into_iter()
            .filter_map(|path| CandidateFile::read(repository, runner, path))
            .collect();

        let mut lists = ListedPaths::default();
        for file in &candidates {
            if is_kustomization(&file.path) && file.manifest.fault.is_none() {
                lists.add(repository, directory_of(&file.path), &file.manifest);
            }
        }
        let objects = candidates.iter().flat_map(|file| file.manifest.objects());
        let surroundings = Arc::new(EntrySurroundings::new(objects, repository.remotes()));
        Self {
            repository,
            runner,
            report_progress,
            templates: &[],
            candidates,
            lists,
            surroundings,
        }
    }

    /// Reads an entry for every cluster to which it deploys.
    pub(crate) fn read_entry(&mut self, path: &Path, entry: BuildEntry) -> SurveyedEntry {
        let entry = BuildEntry {
            clusters: ClusterChoice::All,
            surroundings: Some(Arc::clone(&self.surroundings)),
            ..entry
        };
        let expanded = expand_entry(self.repository, self.runner, &entry, self.report_progress);
        let reached = expanded.inputs.iter().map(|file| self.repository.path_of(*file));
        SurveyedEntry {
            path: path.to_path_buf(),
            origin: entry.origin(),
            reached: reached.map(Path::to_path_buf).collect(),
            expanded,
        }
    }

    fn read_candidate(&mut self, file: &CandidateFile) -> Result<SurveyedEntry, BuildError> {
        let is_chart = file.path.ends_with("Chart.yaml") && file.manifest.objects().next().is_none();
        let start = if is_chart { directory_of(&file.path) } else { &file.path };
        let entry = BuildEntry {
            paths: vec![start.to_path_buf()],
            is_inferred: true,
            ..BuildEntry::default()
        };
        let mut read = self.read_entry(&file.path, entry);
        if let Some(error) = read.expanded.error.take() {
            return Err(error);
        }
        // Without a program there is no other way to read the entry, so a limit ends the run.
        let limit = read.expanded.gaps.iter().find(|gap| gap.reason == GapReason::Limit);
        if let Some(gap) = limit.filter(|_| !self.runner.engine.runs_programs()) {
            return Err(BuildError::new(&gap.cause, &gap.next_step));
        }

        read.reached.insert(file.path.clone());
        if is_kustomization(&file.path) && file.manifest.first().text("kind") == "Component" {
            read.origin = EntryOrigin::LoneComponent;
        }
        Ok(read)
    }

    /// Adds an entry for each file that the `named` entries do not lead to.
    ///
    /// The survey of an `earlier` revision tells a file that has lost its last reference from a plain directory.
    pub(crate) fn finish(
        mut self,
        named: Vec<SurveyedEntry>,
        earlier: Option<&RepositorySurvey>,
    ) -> Result<RepositorySurvey, BuildError> {
        let dependent = earlier.map(|survey| survey.list_dependent_files(self.repository));
        let dependent = dependent.unwrap_or_default();
        let mut candidates = Vec::new();
        for file in std::mem::take(&mut self.candidates) {
            let is_dropped = self.lists.leaves_out(&file) || dependent.contains(file.path.as_path());
            candidates.push((is_dropped, file));
        }
        // The likeliest entries come first, so that few files are read twice.
        candidates.sort_by_cached_key(|(is_dropped, file)| {
            let is_listed = self.lists.listed.contains(&file.path);
            (*is_dropped, is_listed, !file.leads_further, file.path.iter().count())
        });

        let mut inferred: BTreeMap<PathBuf, SurveyedEntry> = BTreeMap::new();
        let mut orphans = BTreeSet::new();
        let mut reached: BTreeSet<PathBuf> = named.iter().flat_map(|entry| entry.reached.clone()).collect();
        for (is_dropped, file) in candidates {
            if reached.contains(&file.path) {
                continue;
            }
            let entry = self.read_candidate(&file)?;
            reached.extend(entry.reached.iter().cloned());
            if is_dropped {
                orphans.extend(entry.reached);
                continue;
            }
            for path in &entry.reached {
                inferred.remove(path);
            }
            inferred.insert(file.path, entry);
        }

        let from_templates = self.read_templates(named.iter().chain(inferred.values()))?;
        for path in from_templates.iter().flat_map(|entry| &entry.reached) {
            inferred.remove(path);
        }
        let plain_templates = from_templates.iter().map(|entry| entry.path.clone()).collect();

        let mut entries = named;
        entries.extend(inferred.into_values().chain(from_templates));
        self.remove_unused(&mut entries, &orphans, earlier);
        let deployed: BTreeSet<PathBuf> = entries.iter().flat_map(|entry| entry.reached.clone()).collect();
        Ok(RepositorySurvey {
            entries,
            undeployed: &reached - &deployed,
            deployed,
            plain_templates,
        })
    }

    /// Must follow all other entries, because only their outputs show which templates Helm has rendered.
    fn read_templates<'e>(
        &mut self,
        entries: impl Iterator<Item = &'e SurveyedEntry>,
    ) -> Result<Vec<SurveyedEntry>, BuildError> {
        let outputs = entries.flat_map(|entry| &entry.expanded.outputs);
        let printed = outputs.filter(|output| output.is_printed());
        let rendered = BTreeSet::from_iter(printed.flat_map(|output| output.inputs.iter().copied()));

        let mut read = Vec::new();
        for path in self.templates {
            if self.repository.is_file(path)
                && let Some(PlainTemplate { manifest, .. }) = read_plain_template(self.repository, path)
                && !rendered.contains(&manifest.file)
            {
                self.repository.replace_manifest(manifest);
                if let Some(file) = CandidateFile::read(self.repository, self.runner, PathBuf::clone(path)) {
                    read.push(self.read_candidate(&file)?);
                }
            }
        }
        Ok(read)
    }

    /// Removes the inferred entries that are `orphans`, that an ApplicationSet excludes, or that a Kustomization above
    /// them omits.
    fn remove_unused(
        &mut self,
        entries: &mut Vec<SurveyedEntry>,
        orphans: &BTreeSet<PathBuf>,
        earlier: Option<&RepositorySurvey>,
    ) {
        let excluded = entries.iter().flat_map(|entry| &entry.expanded.excluded_directories);
        let excluded: BTreeSet<PathBuf> = excluded.cloned().collect();
        let is_certain = entries
            .iter()
            .all(|entry| entry.expanded.count_unknown_generators() == 0);
        // Whatever applied an entry before is not in the files, so no change to the files can have stopped it.
        let earlier_entries = earlier.iter().flat_map(|survey| &survey.entries);
        let lasting: BTreeSet<&PathBuf> = earlier_entries.map(|entry| &entry.path).collect();

        // Outside of Flux and Argo CD, people apply one directory after another, so an omission proves nothing.
        let syncing = entries.iter().filter(|entry| entry.follows_deployers());
        let synced: BTreeSet<PathBuf> = syncing
            .flat_map(|entry| &entry.reached)
            .filter(|path| is_kustomization(path))
            .cloned()
            .collect();

        entries.retain(|entry| {
            if entry.origin == EntryOrigin::Named || lasting.contains(&entry.path) {
                return true;
            }
            let is_excluded = entry.path.ancestors().skip(1).any(|above| excluded.contains(above));
            let is_orphan = orphans.contains(&entry.path) || is_certain && is_excluded;
            !(is_certain && self.is_omitted(entry, &synced) || is_orphan && !entry.follows_deployers())
        });
    }

    /// Whether a `synced` Kustomization decides about the directory of an entry, and does not list the entry.
    fn is_omitted(&mut self, entry: &SurveyedEntry, synced: &BTreeSet<PathBuf>) -> bool {
        let directory = directory_of(&entry.path);
        let parent = directory_of(directory);
        let list = find_kustomization(self.repository, parent);
        let Some(list) = list.filter(|list| synced.contains(list) && !entry.reached.contains(list)) else {
            return false;
        };
        if leads_further(self.repository, &entry.path) {
            let is_self_contained = entry.reaches_only_below(directory) || entry.follows_deployers();
            return self.lists.indexes.contains(parent) && is_self_contained;
        }
        // The manifests in a subdirectory of an application are samples, unless its Kustomization lists them.
        !entry.path.ends_with("Chart.yaml") && self.lists_only_plain_files(&list)
    }

    fn lists_only_plain_files(&mut self, kustomization: &Path) -> bool {
        let manifest = self.repository.manifest(kustomization);
        let mut listed = listed_paths(manifest.first()).peekable();
        let has_entries = listed.peek().is_some();
        let mut is_plain = |written: &str| {
            let file = find_listed_file(self.repository, directory_of(kustomization), written);
            self.repository.is_file(&file) && !leads_further(self.repository, &file)
        };
        has_entries && manifest.fault.is_none() && listed.all(&mut is_plain)
    }
}

impl BuildEntry {
    const fn origin(&self) -> EntryOrigin {
        if self.is_inferred {
            EntryOrigin::Inferred
        } else {
            EntryOrigin::Named
        }
    }
}

impl RepositorySurvey {
    /// The files that a `later` revision deploys only if another file names them.
    fn list_dependent_files(&self, later: &BuildRepository) -> BTreeSet<&Path> {
        let mut dependent: BTreeSet<&Path> = self.undeployed.iter().map(PathBuf::as_path).collect();
        for entry in &self.entries {
            // Without its top Kustomization, a directory becomes a plain one.
            let directory = directory_of(&entry.path);
            let is_dissolved = is_kustomization(&entry.path) && find_kustomization(later, directory).is_none();
            let is_freed = |path: &Path| is_dissolved && path.starts_with(directory);
            let reached = entry.reached.iter().map(PathBuf::as_path);
            dependent.extend(reached.filter(|path| *path != entry.path && !is_freed(path)));
        }
        dependent
    }
}

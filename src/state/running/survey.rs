//! Decides which files of the sources are deployed as they are written, for a run without `--build`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::references::{ChangeDepth, PathReferences, list_entries};
use crate::document::{Source, text};
use crate::state::{dump, read_regular_file};

/// A larger file is a dump, which is not parsed a second time to look for deployers.
const MAX_SEARCHED_BYTES: usize = 4 << 20;

pub(super) enum FileUse<'a> {
    AsWritten,
    /// It lies in the directory of a Kustomization that does not list it.
    Unlisted,
    /// The Kustomizations and deployers pass it over, but somebody may apply it separately.
    Unreached,
    /// These Kustomizations, or the deployers in these files, may change it.
    Changed(&'a BTreeSet<PathBuf>),
}

/// The sources as a graph of canonical paths.
#[derive(Default)]
pub(super) struct SourceSurvey {
    /// Each source as the user wrote it.
    sources: BTreeMap<PathBuf, PathBuf>,
    /// The entries of each directory in the sources.
    directories: BTreeMap<PathBuf, Vec<PathBuf>>,
    /// By directory.
    kustomizations: BTreeMap<PathBuf, PathReferences>,
    /// The files with Kubernetes objects, each with its deployers.
    manifests: BTreeMap<PathBuf, Vec<PathReferences>>,
    /// The paths that count only if something names them, although no Kustomization lies above them.
    optional: BTreeSet<PathBuf>,
    reached: BTreeSet<PathBuf>,
    changed_by: BTreeMap<PathBuf, BTreeSet<PathBuf>>,
}

fn canonical(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}

/// `None` if the file has no Kubernetes objects. No Kustomization decides about Terraform's state, for example.
fn find_deployers(file: &Path) -> Option<Vec<PathReferences>> {
    let text = text::decode(read_regular_file(file).ok()?).ok()?;
    let is_foreign = text.contains("\"terraform_version\"") || text.contains(dump::OWN_VERSION);
    if is_foreign || !text.contains("apiVersion") {
        return None;
    }
    if text.len() > MAX_SEARCHED_BYTES || !text.contains("fluxcd.io/v") && !text.contains("argoproj.io/v") {
        return Some(Vec::new());
    }

    let (objects, _) = dump::read_objects(&Source::new("", text), 0, |value, _, _| value).unwrap_or_default();
    let deployers = objects.iter().filter_map(|it| PathReferences::of_deployer(it, file));
    Some(deployers.collect())
}

impl SourceSurvey {
    pub(super) fn new<'a>(sources: impl Iterator<Item = &'a Path>) -> Self {
        let mut survey = Self {
            sources: sources.map(|path| (canonical(path), path.to_owned())).collect(),
            ..Self::default()
        };
        survey.read_graph();
        survey.find_reached();
        survey.find_changed();
        survey
    }

    fn read_graph(&mut self) {
        let sources = Vec::from_iter(self.sources.keys().cloned());
        let mut open = sources.clone();
        let mut seen = BTreeSet::new();
        while let Some(path) = open.pop() {
            if !seen.insert(path.clone()) {
                continue;
            }
            if let Some(deployers) = find_deployers(&path) {
                open.extend(deployers.iter().flat_map(|deployer| deployer.paths.clone()));
                self.manifests.insert(path, deployers);
                continue;
            }
            if let Some(kustomization) = PathReferences::of_kustomization(&path, &sources) {
                open.extend(kustomization.paths.clone());
                self.kustomizations.insert(path.clone(), kustomization);
            }
            if path.is_dir() && self.name(&path).is_some() && !path.join("Chart.yaml").is_file() {
                let entries = list_entries(&path);
                open.extend(entries.clone());
                self.directories.insert(path, entries);
            }
        }
    }

    fn deployers(&self) -> impl Iterator<Item = (&PathBuf, &PathReferences)> {
        let files = self.manifests.iter();
        files.flat_map(|(file, deployers)| deployers.iter().map(move |deployer| (file, deployer)))
    }

    /// Everything that is applied with `starts`.
    fn reach<'a>(
        &'a self,
        starts: impl IntoIterator<Item = &'a PathBuf>,
        follows_deployers: bool,
    ) -> BTreeSet<PathBuf> {
        let mut open = Vec::from_iter(starts);
        let mut reached = BTreeSet::new();
        while let Some(path) = open.pop() {
            if !reached.insert(path.clone()) {
                continue;
            }
            if let Some(kustomization) = self.kustomizations.get(path) {
                open.extend(&kustomization.paths);
            } else if let Some(entries) = self.directories.get(path) {
                open.extend(entries.iter().filter(|entry| !self.optional.contains(*entry)));
            } else if let Some(deployers) = self.manifests.get(path).filter(|_| follows_deployers) {
                open.extend(deployers.iter().flat_map(|deployer| &deployer.paths));
            }
        }
        reached
    }

    fn find_reached(&mut self) {
        for kustomization in self.kustomizations.values() {
            self.optional.extend(kustomization.commented.clone());

            // Whoever lists `../shared/db.yaml` has chosen among the files of that directory.
            let files = kustomization.paths.iter().filter(|path| path.is_file());
            let parents = BTreeSet::from_iter(files.filter_map(|file| file.parent()));
            let siblings = parents.into_iter().filter_map(|it| self.directories.get(it)).flatten();
            self.optional.extend(siblings.filter(|path| path.is_file()).cloned());
        }

        // A deployer that is commented out takes its path with it, unless it lies in that path and is applied by hand.
        let reached = self.reach(self.sources.keys(), true);
        let mut retired = Vec::new();
        for (file, deployer) in self.deployers().filter(|(file, _)| !reached.contains(*file)) {
            retired.extend(deployer.paths.iter().filter(|path| !file.starts_with(path)).cloned());
        }
        self.optional.extend(retired);
        self.reached = self.reach(self.sources.keys(), true);
    }

    fn find_changed(&mut self) {
        let mut changed_by = BTreeMap::<_, BTreeSet<_>>::new();
        let all = self.kustomizations.iter().chain(self.deployers());
        for (changer, references) in all.filter(|(_, it)| it.changes != ChangeDepth::Nothing) {
            let paths = self.reach(&references.paths, references.changes == ChangeDepth::Deployers);
            for path in paths.into_iter().filter(|path| !changer.starts_with(path)) {
                changed_by.entry(path).or_default().insert(changer.clone());
            }
        }
        self.changed_by = changed_by;
    }

    pub(super) fn is_source(&self, path: &Path) -> bool {
        self.sources.contains_key(&canonical(path))
    }

    pub(super) fn is_reached(&self, path: &Path) -> bool {
        self.reached.contains(&canonical(path))
    }

    /// Whether a directory has a Kustomization whose objects only Kustomize can tell.
    pub(super) fn needs_build(&self, directory: &Path) -> bool {
        let kustomization = self.kustomizations.get(&canonical(directory));
        kustomization.is_some_and(|it| it.changes != ChangeDepth::Nothing)
    }

    pub(super) fn classify(&self, path: &Path) -> FileUse<'_> {
        let path = canonical(path);
        let is_manifest = self.manifests.contains_key(&path);
        let has_objects = is_manifest || self.kustomizations.contains_key(&path);
        if let Some(changers) = self.changed_by.get(&path).filter(|_| has_objects) {
            return FileUse::Changed(changers);
        }
        if !is_manifest || self.reached.contains(&path) {
            return FileUse::AsWritten;
        }

        let owner = path.ancestors().find_map(|it| self.kustomizations.get_key_value(it));
        if owner.is_some_and(|(directory, list)| self.reached.contains(directory) && !list.is_broken) {
            FileUse::Unlisted
        } else {
            FileUse::Unreached
        }
    }

    /// A canonical path as the user would write it. `None` if it lies outside of the sources.
    pub(super) fn name(&self, path: &Path) -> Option<String> {
        let (source, written) = path.ancestors().find_map(|it| self.sources.get_key_value(it))?;
        let steps = written.components().chain(path.strip_prefix(source).ok()?.components());
        Some(PathBuf::from_iter(steps).display().to_string())
    }

    /// The paths from which a cluster may sync. Those that lead to the most deployers come first.
    pub(super) fn find_entries(&self) -> Vec<PathBuf> {
        let listed = BTreeSet::from_iter(self.kustomizations.values().flat_map(|it| &it.paths));
        let mut candidates = BTreeSet::from_iter(self.kustomizations.keys().cloned());
        for (file, deployer) in self.deployers() {
            // `flux bootstrap` writes a deployer whose path is the entry around it.
            candidates.extend(deployer.paths.iter().filter(|path| file.starts_with(path)).cloned());

            // As an entry, a directory that also holds the deployer's path would define those objects twice.
            let directory = file.parent().filter(|it| self.directories.contains_key(*it));
            let directory = directory.filter(|it| !deployer.paths.iter().any(|path| path.starts_with(it)));
            if !listed.contains(file) {
                candidates.insert(directory.unwrap_or(file).to_owned());
            }
        }
        candidates.retain(|path| !listed.contains(path) && self.name(path).is_some());

        let mut ranked = Vec::new();
        for candidate in candidates {
            let reached = self.reach([&candidate], true);
            let deployers = reached.iter().filter_map(|path| self.manifests.get(path)).flatten();
            if let count @ 1.. = deployers.count() {
                ranked.push((Reverse(count), candidate, reached));
            }
        }
        ranked.sort();

        let mut covered = BTreeSet::new();
        let mut entries = Vec::new();
        for (_, candidate, reached) in ranked {
            if !covered.contains(&candidate) {
                covered.extend(reached);
                entries.push(candidate);
            }
        }
        keep_likely_entries(entries)
    }
}

/// Not every path can be followed without a build, so parts of a cluster may look like entries. Flux's manual keeps
/// entries in `clusters`. Otherwise the first counts, with the environments beside it.
fn keep_likely_entries(mut entries: Vec<PathBuf>) -> Vec<PathBuf> {
    let is_conventional = |path: &PathBuf| path.iter().rev().take(2).any(|it| it == "clusters" || it == "cluster");
    if entries.iter().any(is_conventional) {
        entries.retain(is_conventional);
    } else if let Some(first) = entries.first().cloned() {
        entries.retain(|path| path.parent() == first.parent());
    }
    entries
}

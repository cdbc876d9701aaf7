//! Chooses the inferred entries that make up one system, and who reads each of them.
//!
//! A file counts only if the others show that it is deployed, because a backup that does not run must not pass.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::env::paths;
use crate::kubernetes::id::ObjectId;
use crate::manifest_build::listing::{find_kustomization, is_kustomization};
use crate::manifest_build::repository::directory_of;
use crate::manifest_build::survey::{EntryOrigin, SurveyedEntry};
use crate::manifest_build::unapplied::UnappliedReason;
use crate::manifest_build::{BuildOutput, BuildRepository};
use crate::state::running::{FileUse, FileUses};

/// All paths are absolute and without links.
#[derive(Default)]
pub(super) struct SelectedFiles {
    /// The sources themselves.
    pub named: BTreeSet<PathBuf>,
    /// The manifests and Kustomizations in the sources.
    pub files: BTreeSet<PathBuf>,
    /// The Kustomizations of those sources that Kustomize builds with the user's environment.
    pub unconfined: BTreeSet<PathBuf>,
}

impl SelectedFiles {
    fn names(&self, entry: &SurveyedEntry) -> bool {
        self.named.contains(&entry.path)
            || is_kustomization(&entry.path) && self.named.contains(directory_of(&entry.path))
    }
}

pub(super) struct ChosenEntries {
    pub repository: BuildRepository,
    pub selection: SelectedFiles,
    /// The entries whose files are read one by one, like dumps.
    pub as_written: Vec<SurveyedEntry>,
    /// The entries whose outputs are read.
    pub built: Vec<SurveyedEntry>,
    /// The named Kustomizations that Kustomize builds. It cannot follow deployers, so they have none.
    pub of_kustomize: Vec<SurveyedEntry>,
    /// The entries of other clusters, each with the chosen entry that defines one of its objects too.
    pub rivals: Vec<(SurveyedEntry, PathBuf)>,
    pub lone_components: Vec<SurveyedEntry>,
}

impl ChosenEntries {
    pub(super) fn choose(repository: BuildRepository, selection: SelectedFiles, entries: Vec<SurveyedEntry>) -> Self {
        let mut chosen = Self {
            repository,
            selection,
            as_written: Vec::new(),
            built: Vec::new(),
            of_kustomize: Vec::new(),
            rivals: Vec::new(),
            lone_components: Vec::new(),
        };
        let mut leading = Vec::new();
        for entry in entries {
            let is_named = chosen.selection.names(&entry);
            if chosen.selection.unconfined.contains(&entry.path) && !entry.follows_deployers() {
                chosen.of_kustomize.push(entry);
            } else if !is_named && chosen.is_omitted(&entry) {
                // Its files stay unclassified, and are therefore reported as not deployed.
            } else if !is_named && entry.origin == EntryOrigin::LoneComponent {
                chosen.lone_components.push(entry);
            } else if is_kustomization(&entry.path) || entry.follows_deployers() {
                leading.push(entry);
            } else {
                chosen.as_written.push(entry);
            }
        }

        // Entries share files, and a file is read either by itself or through outputs.
        if leading.iter().all(|entry| chosen.is_as_written(entry)) {
            chosen.as_written.extend(leading);
        } else {
            chosen.add_one_cluster(leading);
        }
        chosen
    }

    /// Whether an entry lies in the directory of a Kustomization that does not list it.
    fn is_omitted(&self, entry: &SurveyedEntry) -> bool {
        let mut lists = self.list_kustomizations_above(&entry.path);
        let nearest = lists.find(|list| *list != entry.path && self.selection.files.contains(list));
        // A deployer that applies the Kustomization around it is applied by hand once.
        nearest.is_some_and(|list| !entry.reached.contains(&list))
    }

    fn list_kustomizations_above(&self, path: &Path) -> impl Iterator<Item = PathBuf> {
        let directories = path.ancestors().skip(1);
        directories.filter_map(|directory| find_kustomization(&self.repository, directory))
    }

    fn is_as_written(&self, entry: &SurveyedEntry) -> bool {
        let mut outputs = entry.expanded.outputs.iter();
        !entry.follows_deployers()
            && !self.selection.unconfined.contains(&entry.path)
            && outputs.all(|output| self.repeats_its_files(output))
    }

    /// Whether an output is just the objects of its files, all of which lie in the sources.
    fn repeats_its_files(&self, output: &BuildOutput) -> bool {
        let mut unapplied = output.notes.unapplied.iter();
        if unapplied.any(|part| part.reason != UnappliedReason::Unreadable) {
            return false;
        }
        let built = BTreeMap::from_iter(output.objects().iter().map(|object| (object.span, object)));
        let mut paths = output.replaced.iter().map(|file| self.repository.path_of(*file));
        paths.all(|path| {
            let manifest = self.repository.peek_manifest(path);
            let mut objects = manifest.objects();
            objects.all(|object| self.selection.files.contains(path) && built.get(&object.span) == Some(&&**object))
        })
    }

    /// Two entries that define the same object belong to different clusters. Production is the likeliest choice.
    fn add_one_cluster(&mut self, mut entries: Vec<SurveyedEntry>) {
        entries.sort_by_cached_key(|entry| {
            let path = paths::relative_to(&self.repository.top, &entry.path);
            let outputs = entry.expanded.outputs.iter();
            let size: usize = outputs.map(|output| output.objects().len()).sum();
            Reverse((self.selection.names(entry), is_production(&path), size))
        });

        let mut definitions: BTreeMap<ObjectId, PathBuf> = BTreeMap::new();
        for entry in entries {
            let ids = list_particular_ids(&entry);
            let rival = ids.iter().find_map(|id| definitions.get(id));
            if let Some(rival) = rival.filter(|_| !self.selection.names(&entry)) {
                self.rivals.push((entry, rival.clone()));
            } else {
                definitions.extend(ids.into_iter().map(|id| (id, entry.path.clone())));
                self.built.push(entry);
            }
        }
    }

    /// The entries with outputs, of the chosen cluster and of the other clusters.
    pub(super) fn of_all_clusters(&self) -> impl Iterator<Item = &SurveyedEntry> {
        self.built.iter().chain(self.rivals.iter().map(|(entry, _)| entry))
    }

    /// Has no item for a file that is deployed as it is written.
    pub(super) fn classify_files(&self) -> FileUses {
        let in_outputs = list_reached(self.built.iter().chain(&self.of_kustomize));
        let as_written = list_reached(&self.as_written);
        let rivals = self.rivals.iter().map(|(entry, _)| entry);
        let left_out = list_reached(rivals.chain(&self.lone_components));

        let mut uses = FileUses::from_iter(in_outputs.iter().map(|path| (path.to_path_buf(), FileUse::Built)));
        for path in self.selection.files.difference(&self.selection.named) {
            if is_kustomization(path) || in_outputs.contains(&**path) || as_written.contains(&**path) {
                continue;
            }
            let list = self.list_kustomizations_above(path).next();
            let list = list.filter(|list| in_outputs.contains(&**list) || as_written.contains(&**list));
            let file_use = if left_out.contains(&**path) {
                FileUse::LeftOut
            } else if list.is_some_and(|list| self.is_sound(&list)) {
                FileUse::Unlisted
            } else {
                FileUse::Unreached
            };
            uses.insert(path.clone(), file_use);
        }

        // Kustomize must not build a source whose objects another output has.
        for list in &self.selection.unconfined {
            if in_outputs.contains(&**list) && self.of_kustomize.iter().all(|entry| entry.path != *list) {
                uses.insert(directory_of(list).to_path_buf(), FileUse::Built);
            }
        }
        uses
    }

    /// A Kustomization that cannot be read may list anything.
    fn is_sound(&self, kustomization: &Path) -> bool {
        let manifest = self.repository.peek_manifest(kustomization);
        manifest.fault.is_none() && manifest.first().map().is_some()
    }
}

/// Whether a path has a word such as `prod` or `production2`. `products` and `non-prod` do not count.
fn is_production(path: &str) -> bool {
    let mut previous = "";
    for word in path.split(|letter: char| !letter.is_alphabetic()) {
        if matches!(word, "prd" | "prod" | "production") && !matches!(previous, "non" | "pre") {
            return true;
        }
        previous = word;
    }
    false
}

/// Whether some of the entries define the same object.
pub(super) fn has_rivals<'a>(entries: impl Iterator<Item = &'a SurveyedEntry>) -> bool {
    let mut defined = BTreeSet::new();
    for entry in entries {
        let ids = list_particular_ids(entry);
        if ids.iter().any(|id| defined.contains(id)) {
            return true;
        }
        defined.extend(ids);
    }
    false
}

fn list_particular_ids(entry: &SurveyedEntry) -> Vec<ObjectId> {
    let objects = entry.expanded.outputs.iter().flat_map(BuildOutput::objects);
    objects.map(ObjectId::in_cluster).filter(is_particular).collect()
}

/// The parts of one cluster often repeat their Namespace, their CRDs and their settings.
fn is_particular(id: &ObjectId) -> bool {
    let may_repeat = matches!(
        &*id.kind,
        "Namespace" | "CustomResourceDefinition" | "ConfigMap" | "Secret" | "HelmRepository" | "OCIRepository"
    );
    !may_repeat && !id.name.is_empty()
}

fn list_reached<'a>(entries: impl IntoIterator<Item = &'a SurveyedEntry>) -> BTreeSet<&'a Path> {
    let files = entries.into_iter().flat_map(|entry| &entry.reached);
    files.map(PathBuf::as_path).collect()
}

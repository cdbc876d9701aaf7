//! Decides which files of a side are deployed. A file is deployed unless the files show that it is not.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::deployers::{DeployerReferences, read_root};
use super::files::{ManifestFile, SideFiles, ancestors, is_kustomization, is_yaml_or_json, join, parent};
use super::model::{RootContents, UnevaluatedReason};
use super::overlays::RootReader;
use crate::cli::Failure;
use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::coverage::listed_paths;

pub(super) struct DeployedSide<'a> {
    pub files: &'a SideFiles<'a>,
    pub roots: Vec<RootContents>,
    /// The files that the roots lead to.
    pub deployed: BTreeSet<String>,
    /// The files that only undeployed files lead to.
    pub undeployed: BTreeSet<String>,
}

/// The paths that the Kustomizations of a side name.
#[derive(Default)]
struct ListedPaths {
    listed: BTreeSet<String>,
    /// The paths in lines such as `# - backup.yaml`.
    commented: BTreeSet<String>,
    /// The directories of the Kustomizations, and of the files that they list.
    managed: BTreeSet<String>,
    /// The directories whose Kustomization lists the Kustomizations or deployers of its subdirectories.
    indexes: BTreeSet<String>,
}

impl ListedPaths {
    fn add(&mut self, files: &SideFiles<'_>, kustomization: &ManifestFile) {
        let directory = parent(&kustomization.path);
        self.managed.insert(directory.to_owned());
        for written in listed_paths(kustomization.first()) {
            let path = join(directory, written);
            let file = files.find_kustomization(&path).unwrap_or(path);
            let folder = parent(&file);
            if folder != directory && ancestors(folder).any(|above| above == directory) {
                self.managed.insert(folder.to_owned());
                if files.is_file(&file) && is_yaml_or_json(&file) && leads_further(&files.parse(&file)) {
                    self.indexes.insert(directory.to_owned());
                }
            }
            self.listed.insert(file);
        }

        let sources = files.repository.sources.borrow();
        let lines = sources[kustomization.index as usize].text.lines();
        let comments = lines.filter_map(|line| line.trim_start().strip_prefix('#'));
        let entries = comments.filter_map(|line| line.trim_start().strip_prefix("- ")?.split_whitespace().next());
        let paths = entries.map(|entry| join(directory, entry.trim_matches(['"', '\''])));
        self.commented
            .extend(paths.map(|path| files.find_kustomization(&path).unwrap_or(path)));
    }

    /// A deployer beside a Kustomization is often applied by hand, to bootstrap the cluster.
    fn leaves_out(&self, file: &ManifestFile) -> bool {
        self.commented.contains(&file.path) || self.managed.contains(parent(&file.path)) && !leads_further(file)
    }
}

/// Whether a file is a Kustomization, or has a deployer that names a path.
fn leads_further(file: &ManifestFile) -> bool {
    let mut deployers = file.objects().filter_map(|object| DeployerType::of(&**object));
    is_kustomization(&file.path) || deployers.any(|kind| kind != DeployerType::HelmRelease)
}

impl<'a> DeployedSide<'a> {
    /// The new side needs the `old` side to tell a file that has lost its last reference from a plain directory.
    pub(super) fn read(files: &'a SideFiles<'a>, old: Option<&Self>) -> Result<Self, Failure> {
        let paths = files
            .selected()
            .filter(|path| is_yaml_or_json(path) && !files.is_chart_part(path));
        let targets: BTreeSet<String> = paths.filter_map(|path| files.resolve("", path)).collect();
        let mut manifests: Vec<Rc<ManifestFile>> = targets.iter().map(|path| files.parse(path)).collect();
        manifests.retain(|file| is_kustomization(&file.path) || file.objects().next().is_some());

        let references = DeployerReferences::new(files, &manifests);
        let mut lists = ListedPaths::default();
        for file in manifests
            .iter()
            .filter(|file| is_kustomization(&file.path) && file.fault.is_none())
        {
            lists.add(files, file);
        }
        let dependent = old.map(|old| old.list_dependent_files(files)).unwrap_or_default();
        let is_dropped = |file: &ManifestFile| lists.leaves_out(file) || dependent.contains(file.path.as_str());

        // The likeliest roots come first, so that few files are read twice.
        manifests.sort_by_cached_key(|file| {
            let depth = file.path.matches('/').count();
            (
                is_dropped(file),
                lists.listed.contains(&file.path),
                !leads_further(file),
                depth,
            )
        });
        let mut roots: BTreeMap<String, RootContents> = BTreeMap::new();
        let mut dropped = Vec::new();
        let mut reached = BTreeSet::new();
        for file in &manifests {
            if reached.contains(&file.path) {
                continue;
            }
            let root = read_root(files, &references, &file.path)?;
            reached.extend(root.reached.iter().cloned());
            if is_dropped(file) {
                dropped.push(root);
            } else {
                for path in &root.reached {
                    roots.remove(path);
                }
                roots.insert(file.path.clone(), root);
            }
        }

        let mut roots: Vec<RootContents> = roots.into_values().collect();
        remove_unused(&mut roots, &dropped, &lists, files, old);
        for root in roots
            .iter_mut()
            .filter(|root| files.parse(&root.file).first().text("kind") == "Component")
        {
            *root = skip_component(files, root);
        }
        let deployed: BTreeSet<String> = roots.iter().flat_map(|root| root.reached.iter().cloned()).collect();
        Ok(Self {
            files,
            roots,
            undeployed: &reached - &deployed,
            deployed,
        })
    }

    /// The files that are deployed only if another file names them.
    fn list_dependent_files(&self, new: &SideFiles<'_>) -> BTreeSet<&str> {
        let mut dependent: BTreeSet<&str> = self.undeployed.iter().map(String::as_str).collect();
        for root in &self.roots {
            // Without its top Kustomization, a directory becomes a plain one.
            let is_dissolved = is_kustomization(&root.file) && new.find_kustomization(parent(&root.file)).is_none();
            let is_freed = |path: &str| is_dissolved && ancestors(path).any(|above| above == parent(&root.file));
            let reached = root.reached.iter().map(String::as_str);
            dependent.extend(reached.filter(|path| *path != root.file && !is_freed(path)));
        }
        dependent
    }
}

/// Removes the roots that only a `dropped` file leads to, that an ApplicationSet excludes, or that the Kustomization
/// of their parent directory omits.
fn remove_unused(
    roots: &mut Vec<RootContents>,
    dropped: &[RootContents],
    lists: &ListedPaths,
    files: &SideFiles<'_>,
    old: Option<&DeployedSide<'_>>,
) {
    let orphans: BTreeSet<&String> = dropped.iter().flat_map(|root| &root.reached).collect();
    let excluded: BTreeSet<String> = roots.iter().flat_map(|root| root.excluded.iter().cloned()).collect();
    let is_certain = roots.iter().all(|root| root.count_unknown_generators() == 0);
    // Whatever applied a root before is not in the files, so no change to the files can have stopped it.
    let earlier: BTreeSet<&String> = old.iter().flat_map(|old| &old.roots).map(|root| &root.file).collect();

    // Outside of Flux and Argo CD, people apply one directory after another, so an omission proves nothing.
    let syncing = roots.iter().filter(|root| root.follows_deployers());
    let synced: BTreeSet<String> = syncing
        .flat_map(|root| &root.kustomizations)
        .map(|applied| applied.file.clone())
        .collect();

    roots.retain(|root| {
        let directory = parent(&root.file);
        let index = files
            .find_kustomization(parent(directory))
            .filter(|_| lists.indexes.contains(parent(directory)));
        let is_omitted = !directory.is_empty()
            && index.is_some_and(|index| synced.contains(&index) && !root.reached.contains(&index))
            && leads_further(&files.parse(&root.file))
            && root
                .reached
                .iter()
                .all(|path| path.starts_with(directory) || root.follows_deployers());
        let is_orphan =
            orphans.contains(&root.file) || is_certain && ancestors(directory).any(|above| excluded.contains(above));
        earlier.contains(&root.file) || !(is_certain && is_omitted || is_orphan && !root.follows_deployers())
    });
}

/// A Component has no meaning without the Kustomization that uses it, which may be outside of the named paths.
fn skip_component<'a>(files: &'a SideFiles<'a>, root: &RootContents) -> RootContents {
    let mut reader = RootReader::new(files, &root.file);
    for path in root.reached.iter().filter(|path| files.repository.is_changed(path)) {
        reader.skip_file(UnevaluatedReason::Component, path);
    }
    reader.contents
}

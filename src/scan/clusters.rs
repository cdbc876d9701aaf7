//! Splits files into clusters. Only an object that is defined twice shows that there are several; nearness in the tree
//! then decides which definition the other files go with.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::kustomize::{Kustomize, applied_paths};
use super::objects::objects_of_kind;
use super::variants::{ManifestIdentity, Variants, is_complete, object_identity};
use super::{File, FileSet, Kind};

/// Directories that define the same objects, by their parent.
type SiblingGroups<'a> = BTreeMap<Vec<&'a str>, BTreeSet<Vec<&'a str>>>;

/// Each cluster checks the shared files again. Directories stay together if that would multiply the work by more.
const MAX_CLUSTERS: usize = 64;

impl FileSet {
    /// Splits the files by cluster. Sibling directories that define the same complete object are separate clusters,
    /// which share all other files. If each service has a directory per environment, directories of the same name form
    /// one cluster. Definitions that no directory separates, as in a pipe, are taken in their order.
    pub fn clusters(&self) -> Vec<Self> {
        let mut found = Vec::new();
        let mut left = vec![self.with_files(self.files.clone())];
        while let Some(files) = left.pop() {
            let room = MAX_CLUSTERS.saturating_sub(found.len() + left.len());
            let split = files.split_once(room);
            if split.is_empty() {
                found.extend(files.split_by_variant(room));
            } else {
                // Split again: an environment may have a directory per region.
                left.extend(split.into_iter().rev());
            }
        }
        if let [first, _, ..] = &mut found[..] {
            first.unsplit = Some(Box::new(self.with_files(self.files.clone())));
        }
        found
    }

    /// One set for each definition of the objects that are still defined several times, if there is room for them.
    fn split_by_variant(self, room: usize) -> Vec<Self> {
        let variants = Variants::from_files(&self);
        if !(2..=room).contains(&variants.count()) {
            return vec![self];
        }
        let variants = Arc::new(variants);
        let select = |number| {
            let files = self
                .files
                .iter()
                .filter_map(|file| variants.select(file, number))
                .collect();
            Self {
                variants: Arc::clone(&variants),
                ..self.with_files(files)
            }
        };
        (0..variants.count()).map(select).collect()
    }

    /// The files for a rule that compares clusters with each other. One cluster of a split gets all of them.
    pub(crate) fn across_clusters(&self) -> &Self {
        self.unsplit.as_deref().unwrap_or(self)
    }

    /// Some of the files, of the same sources.
    fn with_files(&self, files: Vec<Arc<File>>) -> Self {
        Self {
            shared: Arc::clone(&self.shared),
            ..Self::from_parsed(Arc::clone(&self.sources), files)
        }
    }

    /// The files for each of the directories side by side; none where there are no such directories, or if the
    /// shared files would cost more than `room` checks of the whole set.
    fn split_once(&self, room: usize) -> Vec<Self> {
        let groups = self.sibling_groups();
        let Some(first) = groups.values().min_by_key(|group| group.first().map_or(0, Vec::len)) else {
            return Vec::new();
        };
        // One service may have an environment that the others lack.
        let is_alike = |group: &&BTreeSet<Vec<&str>>| {
            group
                .iter()
                .any(|directory| first.iter().any(|own| own.last() == directory.last()))
        };
        let mut names: BTreeSet<_> = groups
            .values()
            .filter(is_alike)
            .flatten()
            .map(|directory| directory.last())
            .collect();
        let directories: Vec<Vec<&str>> = self.files.iter().map(|file| self.directory_parts(file.index)).collect();
        let separate: BTreeSet<&[&str]> = groups.values().filter(is_alike).flatten().map(Vec::as_slice).collect();
        let is_shared = |path: &&Vec<&str>| (1..=path.len()).all(|depth| !separate.contains(&path[..depth]));
        let room = (room * self.files.len()).checked_div(directories.iter().filter(is_shared).count());
        let room = room.unwrap_or(usize::MAX);
        if names.len() > room {
            names = first.iter().map(|directory| directory.last()).collect();
        }
        if names.len() > room {
            return Vec::new();
        }
        let builds = Kustomize::from_files(self).root_builds();
        let applied: BTreeSet<&str> = applied_paths(self).into_iter().collect();
        let is_applied = |path: &[&str]| {
            (0..path.len()).any(|start| (start..path.len()).any(|end| applied.contains(&*path[start..=end].join("/"))))
        };
        let files = self
            .files
            .iter()
            .zip(&directories)
            .filter(|(_, path)| !applied.is_empty() && is_applied(path));
        let applied: BTreeSet<u32> = files.map(|(file, _)| file.index).collect();
        let clusters = names.into_iter().map(|name| {
            let alike = groups
                .values()
                .filter(|group| group.iter().any(|other| other.last() == name));
            let (own, others): (BTreeSet<&[&str]>, _) = alike
                .flatten()
                .map(Vec::as_slice)
                .partition(|directory| directory.last() == name);
            let below = |roots: &BTreeSet<&[&str]>| -> BTreeSet<u32> {
                let is_below = |path: &[&str]| (1..=path.len()).any(|depth| roots.contains(&path[..depth]));
                self.files
                    .iter()
                    .zip(&directories)
                    .filter(|(_, path)| is_below(path))
                    .map(|(file, _)| file.index)
                    .collect()
            };
            let foreign = foreign_files(&builds, &applied, &below(&own), below(&others));
            self.with_files(
                self.files
                    .iter()
                    .filter(|file| !foreign.contains(&file.index))
                    .cloned()
                    .collect(),
            )
        });
        clusters.collect()
    }

    /// The names of the directories that a file lies in.
    fn directory_parts(&self, file: u32) -> Vec<&str> {
        let name = self
            .sources
            .get(file as usize)
            .map_or("", |source| source.name.as_str());
        let mut parts: Vec<&str> = name.split('/').collect();
        parts.pop();
        parts
    }

    /// The directories that hold the same objects: children of one directory, by that directory.
    fn sibling_groups(&self) -> SiblingGroups<'_> {
        let mut places: BTreeMap<ManifestIdentity<'_>, BTreeSet<Vec<&str>>> = BTreeMap::new();
        // A patch that sets an image looks whole, but it needs its base.
        let kustomize = Kustomize::from_files(self);
        let patches = kustomize.all_patch_files();
        for file in self
            .files
            .iter()
            .filter(|file| file.kind == Kind::Kubernetes && !patches.contains(&file.index))
        {
            for object in file.documents.iter().filter(|object| is_complete(object)) {
                places
                    .entry(object_identity(object))
                    .or_default()
                    .insert(self.directory_parts(file.index));
            }
        }
        let mut found: SiblingGroups<'_> = BTreeMap::new();
        for directories in places.into_values().filter(|directories| directories.len() > 1) {
            let mut all = directories.iter();
            let Some(first) = all.next() else { continue };
            let common = all.fold(first.len(), |common, other| {
                first
                    .iter()
                    .zip(other)
                    .take(common)
                    .take_while(|(part, other)| part == other)
                    .count()
            });
            // A definition in the parent belongs to no child.
            let children = directories
                .iter()
                .filter(|directory| directory.len() > common)
                .map(|directory| directory[..=common].to_vec());
            found.entry(first[..common].to_vec()).or_default().extend(children);
        }
        if !found.is_empty() {
            self.remove_bases(&kustomize, &mut found);
        }
        found.retain(|_, children| children.len() > 1);
        found
    }

    /// Removes each directory whose Kustomization another one of its group includes: it is part of that cluster.
    fn remove_bases<'a>(&'a self, kustomize: &Kustomize<'a>, groups: &mut SiblingGroups<'a>) {
        let lists: BTreeSet<u32> = self.objects("Kustomization").map(|list| list.span.file).collect();
        let mut bases = BTreeSet::new();
        for list in objects_of_kind(self, "Kustomization") {
            let own = self.directory_parts(list.node.span.file);
            for included in kustomize.included_files(list).intersection(&lists) {
                let base = self.directory_parts(*included);
                let common = own.iter().zip(&base).take_while(|(own, base)| own == base).count();
                let is_sibling = own
                    .get(..=common)
                    .zip(groups.get(&own[..common]))
                    .is_some_and(|(own, group)| group.contains(own));
                if is_sibling && base.len() == common + 1 {
                    bases.insert(base);
                }
            }
        }
        for children in groups.values_mut() {
            children.retain(|child| !bases.contains(child));
        }
    }
}

/// The files of other clusters, and the shared files that only their Kustomizations build.
/// A cluster without a build of its own may get any of those, and so may one to which Flux or Argo CD applies some.
fn foreign_files(
    builds: &[BTreeSet<u32>],
    applied: &BTreeSet<u32>,
    own: &BTreeSet<u32>,
    mut others: BTreeSet<u32>,
) -> BTreeSet<u32> {
    let (theirs, rest): (Vec<_>, Vec<_>) = builds
        .iter()
        .partition(|build| build.is_disjoint(own) && !build.is_disjoint(&others));
    let kept: BTreeSet<u32> = rest.into_iter().flatten().copied().collect();
    let shared: BTreeSet<u32> = theirs
        .into_iter()
        .flatten()
        .copied()
        .filter(|file| !kept.contains(file) && !others.contains(file))
        .collect();
    if !kept.is_disjoint(own) && shared.is_disjoint(applied) {
        others.extend(shared);
    }
    others
}

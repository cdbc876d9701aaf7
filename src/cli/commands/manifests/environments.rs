//! Groups the objects of both sides into environments, so that moving a file changes nothing.
//!
//! A cluster cannot hold two objects with the same id. Two roots that define one id therefore belong to two
//! environments, which begin where their paths diverge: `k8s/prod/db.yaml` and `k8s/staging/db.yaml` give `k8s/prod`
//! and `k8s/staging`. All other inferred roots share one environment. A root that the user has named is always an
//! environment, and so is each further cluster to which it deploys.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use serde_json::Value;

use super::entries::ManifestRoot;
use super::files::ChangedFiles;
use super::objects::PlacedManifest;
use crate::diff::handwritten::sides::{ManifestEnvironment, ManifestObject};
use crate::kubernetes::id::ObjectId;
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::listing::is_kustomization;
use crate::manifest_build::repository::directory_of;

const OLD: usize = 0;
const NEW: usize = 1;

/// The characters of the suffix that Kustomize gives a generated ConfigMap or Secret.
const HASH_ALPHABET: &str = "2456789bcdfghkmt";
const HASH_LENGTH: usize = 10;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct EnvironmentKey {
    /// The directory or file at which it begins.
    start: ManifestRoot,
    /// The cluster that its deployers name.
    cluster: Option<String>,
}

impl EnvironmentKey {
    const fn is_named(&self) -> bool {
        matches!(self.start, ManifestRoot::Named(_))
    }

    fn path(&self) -> &str {
        match &self.start {
            ManifestRoot::Named(path) | ManifestRoot::Inferred(path) => path,
        }
    }

    /// `None` for the environment that most inferred roots share, and for the only named environment.
    fn name(&self, files: &ChangedFiles<'_>, named_environments: usize) -> Option<String> {
        match (&self.start, &self.cluster) {
            (ManifestRoot::Named(_), _) if named_environments == 1 => None,
            (ManifestRoot::Named(name), Some(cluster)) => Some(format!("{name}, cluster {cluster}")),
            (ManifestRoot::Named(name), None) => Some(name.clone()),
            (ManifestRoot::Inferred(start), cluster) => {
                let start = Path::new(start);
                let start = if is_kustomization(start) {
                    directory_of(start)
                } else {
                    start
                };
                let directory = (start != Path::new("")).then(|| files.names.show(&files.top.join(start)));
                let parts = directory.into_iter().chain(cluster.clone());
                parts.reduce(|directory, cluster| format!("{directory} ({cluster})"))
            }
        }
    }
}

type ManifestsById = BTreeMap<ObjectId, PlacedManifest>;

#[derive(Default)]
pub(super) struct GroupedManifests {
    starts: BTreeSet<String>,
    /// The clusters that share an id with another cluster.
    clusters: BTreeSet<String>,
    environments: BTreeMap<EnvironmentKey, [ManifestsById; 2]>,
    /// The environments to which old objects have moved, by their roots and ids.
    moved: BTreeMap<(Rc<ManifestRoot>, ObjectId), EnvironmentKey>,
    /// The objects of each side that another definition in their environment hides.
    pub hidden: [Vec<PlacedManifest>; 2],
    /// The changed files that give or take a namespace, where the other side does not show one, with its objects.
    pub assumed_namespaces: BTreeMap<PathBuf, Vec<ObjectId>>,
}

/// Several applications of one cluster often bring the same object of these kinds.
fn may_repeat(id: &ObjectId) -> bool {
    matches!(id.kind.as_str(), "Namespace" | "CustomResourceDefinition")
}

fn without_metadata(placed: &PlacedManifest) -> impl Iterator<Item = (&str, &Value)> {
    placed.object.value.entries().filter(|(key, _)| *key != "metadata")
}

/// The shortest start of `path` that `other` does not share.
fn find_divergence(path: &str, other: &str) -> String {
    let shared = path
        .split('/')
        .zip(other.split('/'))
        .take_while(|(one, other)| one == other)
        .count();
    Vec::from_iter(path.split('/').take(shared + 1)).join("/")
}

/// The objects of one side that the other side lacks.
fn unpaired(sides: &[ManifestsById; 2], side: usize) -> impl Iterator<Item = &PlacedManifest> {
    sides[side]
        .values()
        .filter(move |placed| !sides[1 - side].contains_key(&placed.id))
}

impl GroupedManifests {
    pub(super) fn new(sides: [Vec<PlacedManifest>; 2]) -> Self {
        let mut grouped = Self::default();
        for objects in &sides {
            grouped.add_starts(objects);
        }
        for (side, objects) in sides.into_iter().enumerate() {
            for placed in objects {
                grouped.insert(side, placed);
            }
        }
        grouped.pair_namespaces();
        grouped.follow_moves();
        grouped.pair_namespaces();
        grouped.pair_hash_suffixes();
        grouped
    }

    fn add_starts(&mut self, objects: &[PlacedManifest]) {
        let mut sorted = Vec::new();
        for placed in objects.iter().filter(|placed| !may_repeat(&placed.id)) {
            if let ManifestRoot::Inferred(root) = &*placed.root {
                sorted.push((&placed.id, &placed.cluster, root));
            }
        }
        sorted.sort();
        for ((id, cluster, root), (next_id, next_cluster, next_root)) in sorted.iter().zip(sorted.iter().skip(1)) {
            if id == next_id && cluster != next_cluster {
                self.clusters.extend(cluster.iter().chain(*next_cluster).cloned());
            } else if id == next_id && root != next_root {
                self.starts.insert(find_divergence(root, next_root));
                self.starts.insert(find_divergence(next_root, root));
            }
        }
    }

    fn key_of(&self, placed: &PlacedManifest) -> EnvironmentKey {
        let ManifestRoot::Inferred(root) = &*placed.root else {
            return EnvironmentKey {
                start: ManifestRoot::clone(&placed.root),
                cluster: placed.cluster.clone(),
            };
        };
        let mut ancestors = Path::new(root).ancestors().filter_map(Path::to_str);
        let start = ancestors.find(|above| self.starts.contains(*above));
        EnvironmentKey {
            start: ManifestRoot::Inferred(start.unwrap_or_default().to_owned()),
            cluster: placed.cluster.clone().filter(|cluster| self.clusters.contains(cluster)),
        }
    }

    fn insert(&mut self, side: usize, mut placed: PlacedManifest) {
        let key = self.key_of(&placed);
        match self.environments.entry(key).or_default()[side].entry(placed.id.clone()) {
            Entry::Vacant(entry) => {
                entry.insert(placed);
            }
            Entry::Occupied(mut entry) => {
                // Of two roots with the same Namespace or CRD, only a deployer can prune it.
                let kept = entry.get_mut();
                if kept.object.deployer.is_none() && placed.object.deployer.is_some() {
                    std::mem::swap(kept, &mut placed);
                }
                let other_deployer = placed
                    .object
                    .deployer
                    .as_ref()
                    .map(|it| ObjectId::in_cluster(&*it.value));
                kept.object.other_deployers.extend(other_deployer);
                // Many deployers may apply one Component, each with its own labels.
                let is_relabelled = kept.file == placed.file && without_metadata(kept).eq(without_metadata(&placed));
                if kept.object.value != placed.object.value && !is_relabelled {
                    self.hidden[side].push(placed);
                }
            }
        }
    }

    /// Gives an object without a namespace that of its namesake on the other side.
    fn pair_namespaces(&mut self) {
        for sides in self.environments.values_mut() {
            for side in [OLD, NEW] {
                let mut namesakes = index_unpaired(sides, 1 - side, without_namespace);
                let bare = unpaired(sides, side).filter(|placed| placed.id.namespace.is_empty());
                for mut placed in Vec::from_iter(bare.cloned()) {
                    let candidates = namesakes.remove(&placed.id).unwrap_or_default().into_iter();
                    let Some(namesake) = candidates.min_by_key(|other| other.file != placed.file) else {
                        continue;
                    };
                    let changed_file = namesake.changed_file.or(placed.changed_file.clone());
                    if let Some(file) = changed_file.filter(|_| namesake.id.namespace != "default") {
                        self.assumed_namespaces
                            .entry(file)
                            .or_default()
                            .push(namesake.id.clone());
                    }
                    sides[side].remove(&placed.id);
                    placed.set_metadata("namespace", &namesake.id.namespace);
                    sides[side].insert(placed.id.clone(), placed);
                }
            }
        }
    }

    /// Gives a generated ConfigMap or Secret its new name, so that it is one changed object.
    fn pair_hash_suffixes(&mut self) {
        for sides in self.environments.values_mut() {
            let mut successors = index_unpaired(sides, NEW, without_hash_suffix);
            for (id, before) in index_unpaired(sides, OLD, without_hash_suffix) {
                for (mut placed, successor) in before.into_iter().zip(successors.remove(&id).unwrap_or_default()) {
                    sides[OLD].remove(&placed.id);
                    placed.set_metadata("name", &successor.id.name);
                    sides[OLD].insert(placed.id.clone(), placed);
                }
            }
        }
    }

    /// Moves each old object to the environment that has gained it. The most similar environments are paired first.
    fn follow_moves(&mut self) {
        let mut moves = self.score_moves();
        moves.sort_by(|(one, ..), (other, ..)| other.total_cmp(one));
        for (_, from, to) in moves {
            let source = &self.environments[&from];
            let target = &self.environments[&to];
            // The objects that a renamed environment has lost are removed from its successor.
            let is_renamed = source[NEW].is_empty() && target[OLD].is_empty();
            let is_gained = |id: &ObjectId| target[NEW].contains_key(id) && !target[OLD].contains_key(id);
            let moved = unpaired(source, OLD).filter(|placed| is_renamed || is_gained(&placed.id));
            for placed in Vec::from_iter(moved.cloned()) {
                self.moved
                    .insert((Rc::clone(&placed.root), placed.id.clone()), to.clone());
                self.environments.entry(from.clone()).or_default()[OLD].remove(&placed.id);
                self.environments.entry(to.clone()).or_default()[OLD].insert(placed.id.clone(), placed);
            }
        }
    }

    /// A common name counts for more than any content: `old/prod` became `new/prod`, even if it now resembles staging.
    fn score_moves(&self) -> Vec<(f64, EnvironmentKey, EnvironmentKey)> {
        let mut gained: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (key, sides) in &self.environments {
            for placed in unpaired(sides, NEW) {
                gained.entry(&placed.id).or_default().push((key, placed));
            }
        }
        let mut votes: BTreeMap<_, f64> = BTreeMap::new();
        for (from, sides) in &self.environments {
            for old in unpaired(sides, OLD) {
                for (to, new) in gained.get(&old.id).into_iter().flatten() {
                    *votes.entry((from, *to)).or_default() +=
                        if old.object.value == new.object.value { 2.0 } else { 1.0 };
                }
            }
        }

        let mut moves = Vec::new();
        for ((from, to), votes) in votes.into_iter().filter(|((from, to), _)| !self.are_rivals(from, to)) {
            let steps = from.path().split('/');
            let common = steps.filter(|step| to.path().split('/').any(|other| other == *step));
            let names = common.count() as u32 + u32::from(from.cluster == to.cluster);
            let content = votes + strsim::jaro_winkler(from.path(), to.path());
            moves.push((f64::from(names) + content / (content + 1.0), from.clone(), to.clone()));
        }
        moves
    }

    /// Whether both exist side by side. A database that goes from production to staging is not moved, but lost.
    fn are_rivals(&self, from: &EnvironmentKey, to: &EnvironmentKey) -> bool {
        // A named entry is a cluster, and no data follows an object out of a cluster.
        if from.is_named() {
            return true;
        }
        let mut sides = self.environments[from].iter().zip(&self.environments[to]);
        sides.any(|(one, other)| one.keys().any(|id| !may_repeat(id) && other.contains_key(id)))
    }

    /// Forgets the old objects that seem removed, but may still be deployed. `is_uncertain` also learns whether one of
    /// the object's deployers remains.
    pub(super) fn forget_removals(&mut self, mut is_uncertain: impl FnMut(&PlacedManifest, bool) -> bool) {
        for [old, new] in self.environments.values_mut() {
            let remains = |deployer: &ManifestObject| new.contains_key(&ObjectId::in_cluster(&*deployer.value));
            old.retain(|id, placed| new.contains_key(id) || !is_uncertain(placed, placed.deployers().any(remains)));
        }
    }

    pub(super) fn finish(
        mut self,
        files: &ChangedFiles<'_>,
        patches: Vec<[PlacedManifest; 2]>,
    ) -> Vec<ManifestEnvironment> {
        let mut patches_by_key: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for pair in patches {
            let key = self.key_of(&pair[NEW]);
            self.environments.entry(key.clone()).or_default();
            patches_by_key
                .entry(key)
                .or_default()
                .push(pair.map(|placed| placed.object));
        }

        let named = self.environments.keys().filter(|key| key.is_named()).count();
        let mut environments = Vec::new();
        for key in self.environments.keys() {
            environments.push(ManifestEnvironment {
                name: key.name(files, named),
                may_repeat_entries: named > 0 && !key.is_named(),
                old: self.list_side(key, OLD),
                new: self.list_side(key, NEW),
                patches: patches_by_key.remove(key).unwrap_or_default(),
            });
        }
        environments
    }

    /// Adds the deployers of removed and moved objects from other environments, because pruning depends on whether
    /// they remain.
    fn list_side(&self, key: &EnvironmentKey, side: usize) -> Vec<ManifestObject> {
        let sides = &self.environments[key];
        let mut homes = BTreeMap::new();
        for placed in sides[OLD].values() {
            let successor = sides[NEW].get(&placed.id);
            if successor.is_some_and(|new| new.object.has_owners_of(&placed.object)) {
                continue;
            }
            let ids = placed
                .deployers()
                .map(|deployer| ObjectId::in_cluster(&*deployer.value));
            for id in ids.filter(|id| !sides[OLD].contains_key(id) && !sides[side].contains_key(id)) {
                let moved = self.moved.get(&(Rc::clone(&placed.root), id.clone())).cloned();
                let own_cluster = EnvironmentKey {
                    cluster: None,
                    ..self.key_of(placed)
                };
                homes.insert(id, moved.unwrap_or(own_cluster));
            }
        }

        let deployers = homes
            .iter()
            .filter_map(|(id, home)| self.environments.get(home)?[side].get(id));
        sides[side]
            .values()
            .chain(deployers)
            .map(|placed| placed.object.clone())
            .collect()
    }
}

/// The objects that only one side has, by the part of their id that `shorten` keeps.
fn index_unpaired(
    sides: &[ManifestsById; 2],
    side: usize,
    shorten: fn(&ObjectId) -> Option<ObjectId>,
) -> BTreeMap<ObjectId, Vec<PlacedManifest>> {
    let mut index: BTreeMap<ObjectId, Vec<PlacedManifest>> = BTreeMap::new();
    for placed in unpaired(sides, side) {
        if let Some(id) = shorten(&placed.id) {
            index.entry(id).or_default().push(placed.clone());
        }
    }
    index
}

fn without_namespace(id: &ObjectId) -> Option<ObjectId> {
    (!id.namespace.is_empty()).then(|| ObjectId {
        namespace: String::new(),
        ..id.clone()
    })
}

fn without_hash_suffix(id: &ObjectId) -> Option<ObjectId> {
    let (stem, suffix) = id.name.rsplit_once('-')?;
    let has_hash = matches!(&*id.kind, "ConfigMap" | "Secret")
        && suffix.len() == HASH_LENGTH
        && suffix.chars().all(|c| HASH_ALPHABET.contains(c));
    has_hash.then(|| ObjectId {
        name: stem.to_owned(),
        ..id.clone()
    })
}

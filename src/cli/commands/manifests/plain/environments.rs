//! Groups the objects of both sides into environments, so that moving a file changes nothing.
//!
//! A cluster cannot hold two objects with the same id. Two roots that define one id therefore belong to two
//! environments, which begin where their paths diverge: `k8s/prod/db.yaml` and `k8s/staging/db.yaml` give `k8s/prod`
//! and `k8s/staging`. All other roots share one environment.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use serde_json::Value;

use super::files::{ChangedRepository, ancestors, is_kustomization, parent};
use super::model::ManifestId;
use super::objects::PlacedManifest;
use crate::diff::handwritten::sides::{ManifestEnvironment, ManifestObject};
use crate::kubernetes::tree::ObjectTree;

const OLD: usize = 0;
const NEW: usize = 1;

/// The directory or file at which an environment begins, and the cluster that its deployers name.
type EnvironmentKey = (String, Option<String>);
type ManifestsById = BTreeMap<ManifestId, PlacedManifest>;

#[derive(Default)]
pub(super) struct GroupedManifests {
    starts: BTreeSet<String>,
    /// The clusters that share an id with another cluster.
    clusters: BTreeSet<String>,
    environments: BTreeMap<EnvironmentKey, [ManifestsById; 2]>,
    /// The environments to which old objects have moved, by their roots and ids.
    moved: BTreeMap<(Rc<str>, ManifestId), EnvironmentKey>,
    /// The objects of each side that another definition in their environment hides.
    pub hidden: [Vec<PlacedManifest>; 2],
    /// The changed files that give or take a namespace, where the other side does not show one.
    pub assumed_namespaces: BTreeSet<String>,
}

/// Several applications of one cluster often bring the same object of these kinds.
fn may_repeat(id: &ManifestId) -> bool {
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
        grouped
    }

    fn add_starts(&mut self, objects: &[PlacedManifest]) {
        let mut sorted = Vec::from_iter(objects.iter().filter(|placed| !may_repeat(&placed.id)));
        sorted.sort_by_key(|placed| (&placed.id, &placed.cluster, &placed.root));
        for (one, next) in sorted
            .iter()
            .zip(sorted.iter().skip(1))
            .filter(|(one, next)| one.id == next.id)
        {
            if one.cluster != next.cluster {
                self.clusters.extend(one.cluster.iter().chain(&next.cluster).cloned());
            } else if one.root != next.root {
                self.starts.insert(find_divergence(&one.root, &next.root));
                self.starts.insert(find_divergence(&next.root, &one.root));
            }
        }
    }

    fn key_of(&self, placed: &PlacedManifest) -> EnvironmentKey {
        let start = ancestors(&placed.root).find(|above| self.starts.contains(*above));
        let cluster = placed.cluster.clone().filter(|cluster| self.clusters.contains(cluster));
        (start.unwrap_or_default().to_owned(), cluster)
    }

    fn insert(&mut self, side: usize, mut placed: PlacedManifest) {
        let key = self.key_of(&placed);
        match self.environments.entry(key).or_default()[side].entry(placed.id.clone()) {
            Entry::Vacant(entry) => {
                entry.insert(placed);
            }
            Entry::Occupied(mut entry) => {
                // A root that deploys itself defines its objects twice, and only the second form has the deployer.
                let kept = entry.get_mut();
                if kept.object.deployer.is_none() && placed.object.deployer.is_some() {
                    std::mem::swap(kept, &mut placed);
                    if kept.file == placed.file {
                        return;
                    }
                }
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
                let bare = unpaired(sides, side).filter(|placed| placed.id.namespace.is_empty());
                for mut placed in Vec::from_iter(bare.cloned()) {
                    let Some(namesake) = find_namesake(sides, side, &placed).cloned() else {
                        continue;
                    };
                    if namesake.id.namespace != "default" {
                        self.assumed_namespaces
                            .extend(namesake.changed_file.or(placed.changed_file.clone()));
                    }
                    sides[side].remove(&placed.id);
                    Rc::make_mut(&mut placed.object.value)["metadata"]["namespace"] =
                        namesake.id.namespace.as_str().into();
                    placed.id = namesake.id;
                    sides[side].insert(placed.id.clone(), placed);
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
            let is_gained = |id: &ManifestId| target[NEW].contains_key(id) && !target[OLD].contains_key(id);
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
            let common = from
                .0
                .split('/')
                .filter(|part| to.0.split('/').any(|other| other == *part));
            let names = common.count() as u32 + u32::from(from.1 == to.1);
            let content = votes + strsim::jaro_winkler(&from.0, &to.0);
            moves.push((f64::from(names) + content / (content + 1.0), from.clone(), to.clone()));
        }
        moves
    }

    /// Whether both exist side by side. A database that goes from production to staging is not moved, but lost.
    fn are_rivals(&self, from: &EnvironmentKey, to: &EnvironmentKey) -> bool {
        let mut sides = self.environments[from].iter().zip(&self.environments[to]);
        sides.any(|(one, other)| one.keys().any(|id| !may_repeat(id) && other.contains_key(id)))
    }

    /// Forgets the old objects that seem removed, but may still be deployed.
    pub(super) fn forget_removals(&mut self, mut is_uncertain: impl FnMut(&PlacedManifest) -> bool) {
        for [old, new] in self.environments.values_mut() {
            old.retain(|id, placed| new.contains_key(id) || !is_uncertain(placed));
        }
    }

    pub(super) fn finish(
        mut self,
        repository: &ChangedRepository<'_>,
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

        let mut environments = Vec::new();
        for key in self.environments.keys() {
            let (start, cluster) = key;
            let start = if is_kustomization(start) { parent(start) } else { start };
            let directory = (!start.is_empty()).then(|| repository.shown_name(start));
            environments.push(ManifestEnvironment {
                name: directory
                    .into_iter()
                    .chain(cluster.clone())
                    .reduce(|directory, cluster| format!("{directory} ({cluster})")),
                old: self.list_side(key, OLD),
                new: self.list_side(key, NEW),
                patches: patches_by_key.remove(key).unwrap_or_default(),
            });
        }
        environments
    }

    /// Adds the deployers of removed objects from other environments, because pruning depends on whether they remain.
    fn list_side(&self, key: &EnvironmentKey, side: usize) -> Vec<ManifestObject> {
        let sides = &self.environments[key];
        let mut homes = BTreeMap::new();
        for placed in unpaired(sides, OLD) {
            let ids = placed.deployers().map(|deployer| ManifestId::of(&*deployer.value));
            for id in ids.filter(|id| !sides[OLD].contains_key(id) && !sides[side].contains_key(id)) {
                let moved = self.moved.get(&(Rc::clone(&placed.root), id.clone())).cloned();
                homes.insert(id, moved.unwrap_or_else(|| (self.key_of(placed).0, None)));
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

/// The unpaired object of the other side that differs only in its namespace, preferably from the same file.
fn find_namesake<'a>(sides: &'a [ManifestsById; 2], side: usize, bare: &PlacedManifest) -> Option<&'a PlacedManifest> {
    let id = &bare.id;
    let following = sides[1 - side].range(id..).map(|(_, placed)| placed);
    following
        .take_while(|other| other.id.name == id.name && other.id.kind == id.kind && other.id.group == id.group)
        .filter(|other| !sides[side].contains_key(&other.id))
        .min_by_key(|other| other.file != bare.file)
}

//! Keeps each deployed object once, and finds the deployers among the new objects.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::deployer::{ClusterName, FoundDeployer, is_deployer};
use super::nodes::{given_text, span_at};
use super::part::BuiltPart;
use super::record::{BuildGap, BuildName, BuildRecord};
use super::references::{DeployedName, ReferencedObjects, hide_encrypted_values};
use super::secrets;
use super::surroundings::EntrySurroundings;
use crate::diagnostics::gap::GapReason;
use crate::document::{Node, Source, Span, plain};
use crate::kubernetes::id::ObjectId;
use crate::kubernetes::tree::ObjectTree;

/// `None` for an object with `generateName`, which is never a duplicate.
pub(super) fn identify(object: &Node) -> Option<ObjectId> {
    given_text(object, "metadata.name").map(|_| ObjectId::in_cluster(object))
}

/// Removes all but the last definition of each object from the parts of one deployer, as Argo CD does.
pub(super) fn keep_last_definitions(parts: &mut [BuiltPart]) {
    let mut seen = BTreeSet::new();
    for traced in parts.iter_mut().rev().flat_map(|part| &mut part.content) {
        traced.objects.reverse();
        traced
            .objects
            .retain(|object| identify(object).is_none_or(|identity| seen.insert(identity)));
        traced.objects.reverse();
    }
}

/// The objects of one cluster.
#[derive(Default)]
pub(super) struct ClusterInventory {
    pub parts: Vec<BuiltPart>,
    referenced: ReferencedObjects,
    /// The indices of each object's part, and of the object in that part.
    places: BTreeMap<ObjectId, (usize, usize)>,
    /// The deployers whose builds all gave an output.
    pub installed: BTreeSet<DeployedName>,
}

pub(super) struct DeployedInventory {
    pub clusters: BTreeMap<ClusterName, ClusterInventory>,
    surroundings: Option<Arc<EntrySurroundings>>,
    /// What a deployer can refer to while its cluster has no objects.
    initial: ReferencedObjects,
}

impl DeployedInventory {
    pub(super) fn new(surroundings: Option<Arc<EntrySurroundings>>) -> Self {
        Self {
            clusters: BTreeMap::new(),
            initial: ReferencedObjects::new(surroundings.clone()),
            surroundings,
        }
    }

    pub(super) fn cluster_mut(&mut self, cluster: &ClusterName) -> &mut ClusterInventory {
        self.clusters
            .entry(cluster.clone())
            .or_insert_with(|| ClusterInventory {
                referenced: ReferencedObjects::new(self.surroundings.clone()),
                ..ClusterInventory::default()
            })
    }

    /// The objects that a deployer can refer to.
    pub(super) fn referenced_by(&self, deployer: &FoundDeployer) -> &ReferencedObjects {
        self.clusters
            .get(&deployer.cluster)
            .map_or(&self.initial, |cluster| &cluster.referenced)
    }
}

impl ClusterInventory {
    /// Adds a part without the objects that are known already. Returns its deployers, with their spans in the sources.
    pub(super) fn add(&mut self, mut part: BuiltPart, sources: &[Source]) -> Vec<Node> {
        let values = secrets::in_objects(part.objects());
        part.record.secrets.extend(values);
        let mut deployers = Vec::new();
        if let Ok(traced) = &mut part.content {
            for object in std::mem::take(&mut traced.objects) {
                let identity = identify(&object);
                let known = identity
                    .as_ref()
                    .and_then(|identity| self.places.get(identity))
                    .copied();
                if let Some((first, index)) = known
                    && !self.release_to_deployer(first, index, &part.name, &part.record)
                {
                    let first = &self.parts[first];
                    if !has_same_content(&first.objects()[index], &object) {
                        let at = traced.source_span(sources, span_at(&object, "metadata.name"));
                        part.record
                            .gaps
                            .push(duplicate_gap(&object, at, &first.name.label, &part.name.label));
                    }
                    continue;
                }
                let place = (self.parts.len(), traced.objects.len());
                self.places.extend(identity.map(|identity| (identity, place)));
                if is_deployer(&object) {
                    deployers.push(traced.with_source_spans(sources, &object));
                } else if ReferencedObjects::may_hold(&object) {
                    self.referenced.add(traced.with_source_spans(sources, &object));
                }
                traced.objects.push(object);
            }
        }
        self.parts.push(part);
        deployers
    }

    /// Gives up an object of the entry if a deployer builds the same files, and returns whether it did. Only that form
    /// of the object has its deployer's changes.
    fn release_to_deployer(&mut self, first: usize, index: usize, name: &BuildName, record: &BuildRecord) -> bool {
        let first = &mut self.parts[first];
        let is_rebuilt =
            first.name.owner.is_none() && name.owner.is_some() && record.inputs.contains(&first.name.anchor.file);
        // Null keeps the place of the object, because `places` has the indices of the others.
        if is_rebuilt && let Ok(traced) = &mut first.content {
            traced.objects[index] = Node::null().clone();
        }
        is_rebuilt
    }
}

/// Leaves out `metadata`, because each deployer adds its own labels to a shared Namespace or source.
fn has_same_content(first: &Node, second: &Node) -> bool {
    let mut keys = first.entries().chain(second.entries()).map(|(key, _)| key);
    let read = |object: &Node, key: &str| plain::json(&hide_encrypted_values(object.child(key).clone()));
    keys.all(|key| matches!(key, "metadata" | "apiVersion") || read(first, key) == read(second, key))
}

fn duplicate_gap(object: &Node, at: Span, first: &str, second: &str) -> BuildGap {
    let name = DeployedName::of(object);
    let cause = format!("{second} defines {name} differently than {first}, whose definition was read");
    BuildGap::new(GapReason::Duplicate, at, cause, GapReason::Duplicate.next_step())
}

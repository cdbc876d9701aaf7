//! Keeps each deployed object once, and finds the deployers among the new objects.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use super::deployer::{ClusterName, FoundDeployer, is_deployer};
use super::nodes::{api_group, given_text, span_at};
use super::part::BuiltPart;
use super::record::BuildGap;
use super::references::{DeployedName, ReferencedObjects};
use super::secrets;
use crate::diagnostics::gap::GapReason;
use crate::document::{Node, Source, Span, plain};
use crate::kubernetes::kinds::is_cluster_scoped;
use crate::kubernetes::tree::ObjectTree;

/// The API group and the name of an object.
pub(super) type GroupAndName = (String, DeployedName);

/// `None` for an object with `generateName`, which is never a duplicate.
pub(super) fn identify(object: &Node) -> Option<GroupAndName> {
    given_text(object, "metadata.name")?;
    let mut name = DeployedName::of(object);
    // Kustomize gives a namespace to every custom resource.
    if is_cluster_scoped(&name.kind) {
        name.namespace.clear();
    }
    Some((api_group(object).to_owned(), name))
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
    places: BTreeMap<GroupAndName, (usize, usize)>,
    /// The deployers whose builds all gave an output.
    pub installed: BTreeSet<DeployedName>,
}

#[derive(Default)]
pub(super) struct DeployedInventory(pub BTreeMap<ClusterName, ClusterInventory>);

impl DeployedInventory {
    pub(super) fn cluster_mut(&mut self, cluster: &ClusterName) -> &mut ClusterInventory {
        self.0.entry(cluster.clone()).or_default()
    }

    /// The objects that a deployer can refer to.
    pub(super) fn referenced_by(&self, deployer: &FoundDeployer) -> &ReferencedObjects {
        static NONE: LazyLock<ReferencedObjects> = LazyLock::new(ReferencedObjects::default);
        self.0
            .get(&deployer.cluster)
            .map_or(&NONE, |cluster| &cluster.referenced)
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
                if let Some((first, index)) = identity.as_ref().and_then(|identity| self.places.get(identity)) {
                    let first = &self.parts[*first];
                    if !has_same_content(&first.objects()[*index], &object) {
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
}

/// Leaves out `metadata`, because each deployer adds its own labels to a shared Namespace or source.
fn has_same_content(first: &Node, second: &Node) -> bool {
    let mut keys = first.entries().chain(second.entries()).map(|(key, _)| key);
    keys.all(|key| {
        matches!(key, "metadata" | "apiVersion") || plain::json(first.child(key)) == plain::json(second.child(key))
    })
}

fn duplicate_gap(object: &Node, at: Span, first: &str, second: &str) -> BuildGap {
    let name = DeployedName::of(object);
    let cause = format!("{second} defines {name} differently than {first}, whose definition was read");
    BuildGap::new(GapReason::Duplicate, at, cause, GapReason::Duplicate.next_step())
}

//! What one root deploys, and what was not evaluated on the way. A root is a file that no other file leads to.

use std::collections::BTreeSet;
use std::rc::Rc;

use crate::document::Node;
use crate::kubernetes::tree::ObjectTree;

/// Identifies an object within a cluster.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ManifestId {
    pub name: String,
    pub kind: String,
    pub group: String,
    pub namespace: String,
}

impl ManifestId {
    pub(super) fn of(object: &impl ObjectTree) -> Self {
        let (group, _) = object.text("apiVersion").split_once('/').unwrap_or_default();
        Self {
            name: object.at("metadata.name").literal().into_owned(),
            kind: object.text("kind").to_owned(),
            group: group.to_owned(),
            namespace: object.at("metadata.namespace").literal().into_owned(),
        }
    }
}

#[derive(Clone)]
pub(super) struct IncludedObject {
    /// Each span points into the file that wrote the field.
    pub node: Rc<Node>,
    /// Its earlier names and namespaces, by which a patch may still select it.
    pub former_ids: Vec<ManifestId>,
    /// The index of its deployer among the objects of the root.
    pub deployer: Option<usize>,
    /// `None` for the cluster to which the root is applied.
    pub cluster: Option<String>,
    /// The nearest changed file that defines or includes it.
    pub changed_file: Option<String>,
}

impl IncludedObject {
    pub(super) const fn new(node: Rc<Node>, changed_file: Option<String>) -> Self {
        Self {
            node,
            former_ids: Vec::new(),
            deployer: None,
            cluster: None,
            changed_file,
        }
    }

    pub(super) fn edit(&mut self) -> &mut Node {
        Rc::make_mut(&mut self.node)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum UnevaluatedReason {
    Field(&'static str),
    GeneratorInput,
    Patch,
    Remote,
    Missing,
    Chart,
    Program,
    Generator,
    Component,
    Duplicate,
    Destination,
    Unreadable,
}

/// Something that affects the cluster in an unknown way. It is reported only if the other side lacks it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct UnevaluatedPart {
    pub reason: UnevaluatedReason,
    /// A hash of what is written.
    pub digest: u64,
    pub file: String,
    /// The nearest changed file that holds or includes it.
    pub changed_file: Option<String>,
}

/// A Kustomization that was applied.
pub(super) struct AppliedKustomization {
    pub file: String,
    pub deployer: Option<usize>,
    pub cluster: Option<String>,
    pub namespace: Option<String>,
}

#[derive(Default)]
pub(super) struct RootContents {
    pub file: String,
    /// A deployer precedes its objects.
    pub objects: Vec<IncludedObject>,
    pub kustomizations: Vec<AppliedKustomization>,
    /// The patches whose targets are not in the files, each laid over an empty object.
    pub lone_patches: Vec<Node>,
    pub unevaluated: Vec<UnevaluatedPart>,
    /// The deployers whose objects are not all known.
    pub opaque: BTreeSet<ManifestId>,
    /// The files that were read.
    pub reached: BTreeSet<String>,
    /// The directories that an ApplicationSet excludes.
    pub excluded: BTreeSet<String>,
    /// The Kustomizations that include themselves.
    pub cycles: BTreeSet<String>,
}

impl RootContents {
    pub(super) fn follows_deployers(&self) -> bool {
        self.objects.iter().any(|object| object.deployer.is_some())
    }

    /// Each of them may deploy any directory.
    pub(super) fn count_unknown_generators(&self) -> usize {
        self.unevaluated
            .iter()
            .filter(|part| part.reason == UnevaluatedReason::Generator)
            .count()
    }
}

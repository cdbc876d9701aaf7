//! The objects that Flux's deployers refer to: sources, ConfigMaps and Secrets.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use super::nodes::{api_group, given_text, text_node, visit_scalars};
use super::surroundings::EntrySurroundings;
use crate::document::Node;
use crate::document::node::Scalar;
use crate::knowledge::placeholders::{has_placeholder, placeholder};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::decode_base64;

/// The start of a value that SOPS has encrypted.
pub(super) const ENCRYPTED: &str = "ENC[";

/// Replaces each value that SOPS has encrypted by a placeholder.
pub(super) fn hide_encrypted_values(mut tree: Node) -> Node {
    let hide = |scalar: &mut Scalar| {
        if scalar.text.starts_with(ENCRYPTED) && scalar.text.ends_with(']') {
            scalar.text = placeholder("encrypted").into();
        }
    };
    visit_scalars(&mut tree, &hide);
    tree
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct DeployedName {
    pub kind: String,
    pub namespace: String,
    pub name: String,
}

impl DeployedName {
    pub(crate) fn of(object: &impl ObjectTree) -> Self {
        Self {
            kind: object.text("kind").to_owned(),
            namespace: object.text("metadata.namespace").to_owned(),
            name: object.text("metadata.name").to_owned(),
        }
    }

    /// Reads a reference, whose kind and namespace default to those of its `owner`.
    pub(super) fn from_reference(reference: &Node, owner: &Node) -> Self {
        let own = Self::of(owner);
        Self {
            kind: given_text(reference, "kind").map_or(own.kind, str::to_owned),
            namespace: given_text(reference, "namespace").map_or(own.namespace, str::to_owned),
            name: reference.text("name").to_owned(),
        }
    }
}

impl fmt::Display for DeployedName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let separator = if self.namespace.is_empty() { "" } else { "/" };
        write!(formatter, "{} {}{separator}{}", self.kind, self.namespace, self.name)
    }
}

/// The objects of one cluster that a deployer may refer to. Their spans point into the sources.
#[derive(Default)]
pub(crate) struct ReferencedObjects {
    deployed: BTreeMap<DeployedName, Node>,
    /// Supplies the objects that the entry does not deploy.
    surroundings: Option<Arc<EntrySurroundings>>,
}

impl ReferencedObjects {
    pub(super) const fn new(surroundings: Option<Arc<EntrySurroundings>>) -> Self {
        Self {
            deployed: BTreeMap::new(),
            surroundings,
        }
    }

    pub(crate) fn may_hold(object: &Node) -> bool {
        matches!(
            (api_group(object), object.text("kind")),
            ("", "ConfigMap" | "Secret") | ("source.toolkit.fluxcd.io" | "source.extensions.fluxcd.io", _)
        )
    }

    /// The first definition stays.
    pub(crate) fn add(&mut self, object: Node) {
        self.deployed.entry(DeployedName::of(&object)).or_insert(object);
    }

    /// Adds the object that a reference means, whatever its own namespace is.
    pub(super) fn add_as(&mut self, name: DeployedName, object: Node) {
        self.deployed.insert(name, object);
    }

    pub(super) fn get(&self, name: &DeployedName) -> Option<&Node> {
        self.get_deployed(name)
            .or_else(|| self.surroundings.as_ref()?.find_only(&name.kind, &name.name))
    }

    pub(super) fn get_deployed(&self, name: &DeployedName) -> Option<&Node> {
        self.deployed.get(name).or_else(|| {
            // An object without a namespace may be applied to any.
            self.deployed.get(&DeployedName {
                namespace: String::new(),
                ..name.clone()
            })
        })
    }

    /// The ArtifactGenerator that makes an ExternalArtifact, and its item of `artifacts`.
    pub(super) fn find_artifact(&self, name: &DeployedName) -> Option<(&Node, &Node)> {
        if name.kind != "ExternalArtifact" {
            return None;
        }
        let first = DeployedName {
            kind: "ArtifactGenerator".to_owned(),
            namespace: name.namespace.clone(),
            name: String::new(),
        };
        let mut generators = self
            .deployed
            .range(&first..)
            .take_while(|(own, _)| own.kind == first.kind && own.namespace == first.namespace);
        generators.find_map(|(_, generator)| {
            let mut artifacts = generator.at("spec.artifacts").items().iter();
            Some((
                generator,
                artifacts.find(|artifact| artifact.text("name") == name.name)?,
            ))
        })
    }
}

/// The decoded values of a ConfigMap or Secret; `None` for a value that is encrypted.
pub(super) fn read_data(object: &Node) -> BTreeMap<&str, Option<Node>> {
    let is_secret = object.text("kind") == "Secret";
    let mut data = BTreeMap::new();
    for field in ["data", "stringData"] {
        for (key, value) in object.child(field).entries() {
            let written = value.text("");
            let text = if is_secret && has_placeholder(written) {
                None
            } else if is_secret && field == "data" {
                decode_base64(written)
            } else {
                Some(written.to_owned())
            };
            let readable = text.filter(|text| !text.contains(ENCRYPTED));
            data.insert(key, readable.map(|text| text_node(&text, value.span)));
        }
    }
    data
}

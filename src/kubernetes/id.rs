//! The identity of a Kubernetes object.

use serde_json::Value;

use super::kinds::is_cluster_scoped;
use super::tree::ObjectTree;

/// The identity of an object. It excludes the API version, because the server serves each object in every version.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ObjectId {
    /// The group of its API; empty for the core.
    pub group: String,
    /// The kind, such as `Deployment`.
    pub kind: String,
    /// The namespace; empty if unset.
    pub namespace: String,
    /// The name.
    pub name: String,
}

impl ObjectId {
    /// Returns `None` if the object has no kind or no name.
    pub fn of(object: &Value) -> Option<Self> {
        let text = |pointer: &str| {
            object
                .pointer(pointer)
                .and_then(Value::as_str)
                .unwrap_or_default()
                .to_owned()
        };
        let version = text("/apiVersion");
        let group = version.split_once('/').map_or("", |(group, _)| group).to_owned();
        let id = Self {
            group,
            kind: text("/kind"),
            namespace: text("/metadata/namespace"),
            name: text("/metadata/name"),
        };
        (!id.kind.is_empty() && !id.name.is_empty()).then_some(id)
    }

    /// The identity in a cluster, which ignores a namespace on a kind without namespaces. Kustomize gives a namespace
    /// to every custom resource.
    pub(crate) fn in_cluster(object: &impl ObjectTree) -> Self {
        let (group, _) = object.text("apiVersion").split_once('/').unwrap_or_default();
        let kind = object.text("kind");
        let namespace = if is_cluster_scoped(kind) {
            String::new()
        } else {
            object.at("metadata.namespace").literal().into_owned()
        };
        Self {
            group: group.to_owned(),
            kind: kind.to_owned(),
            namespace,
            name: object.at("metadata.name").literal().into_owned(),
        }
    }

    /// `Deployment shop/api`.
    pub fn shown(&self) -> String {
        match &*self.namespace {
            "" => format!("{} {}", self.kind, self.name),
            namespace => format!("{} {namespace}/{}", self.kind, self.name),
        }
    }
}

//! Separates the definitions of an object that neither directories nor Kustomizations separate, such as those of two
//! environments in one pipe.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::kustomize::Kustomize;
use super::{File, FileSet, Kind};
use crate::document::{Node, NodeKind, Span};

/// The kind, namespace and name of an object.
pub(super) type ManifestIdentity<'a> = (&'a str, &'a str, &'a str);

/// One of several definitions of an object.
#[derive(Debug)]
struct RepeatedObject {
    end: u32,
    /// The position among the definitions, and their number.
    number: usize,
    count: usize,
    /// Whether another definition has a different text.
    differs: bool,
}

/// The objects that are defined several times, by file and start. Variant `n` has the `n`th definition of each, or its
/// last one, and all other objects.
#[derive(Debug, Default)]
pub(crate) struct Variants(BTreeMap<(u32, u32), RepeatedObject>);

impl Variants {
    pub(super) fn from_files(files: &FileSet) -> Self {
        let built: BTreeSet<u32> = Kustomize::from_files(files)
            .root_builds()
            .into_iter()
            .flatten()
            .collect();
        let mut by_identity: BTreeMap<ManifestIdentity<'_>, Vec<&Node>> = BTreeMap::new();
        for object in files
            .of(Kind::Kubernetes)
            .filter(|object| !built.contains(&object.span.file))
        {
            if completeness(object) != Some(false) {
                by_identity.entry(object_identity(object)).or_default().push(object);
            }
        }
        by_identity.retain(|_, all| all.len() > 1);
        // The parts of one system often repeat a Namespace or a Secret.
        if !by_identity.values().any(|all| is_complete(all[0])) {
            return Self::default();
        }
        let text = |object: &Node| files.span_text(object.span).trim_end();
        let mut repeated = BTreeMap::new();
        for all in by_identity.values() {
            let differs = all.iter().any(|object| text(object) != text(all[0]));
            for (number, Node { span, .. }) in all.iter().enumerate() {
                repeated.insert(
                    (span.file, span.start),
                    RepeatedObject {
                        end: span.end,
                        number,
                        count: all.len(),
                        differs,
                    },
                );
            }
        }
        Self(repeated)
    }

    /// The number of variants; 0 if no object is repeated.
    pub(super) fn count(&self) -> usize {
        self.0.values().map(|object| object.count).max().unwrap_or_default()
    }

    /// The documents of a file that belong to one variant. An embedded file goes with the object that holds it.
    pub(super) fn select(&self, file: &Arc<File>, number: usize) -> Option<Arc<File>> {
        let belongs = |node: &Node| {
            self.object_at(node.span)
                .is_none_or(|own| own.number == number.min(own.count - 1))
        };
        if file.documents.iter().all(belongs) {
            return Some(Arc::clone(file));
        }
        let documents: Vec<Node> = file.documents.iter().filter(|node| belongs(node)).cloned().collect();
        (!documents.is_empty()).then(|| {
            Arc::new(File {
                index: file.index,
                kind: file.kind,
                documents,
            })
        })
    }

    /// Whether the objects at two places may belong to different environments. Their order pairs them only if they are
    /// in one file and have equally many definitions.
    pub(crate) fn may_be_mismatched(&self, first: Span, second: Span) -> bool {
        let objects = [first, second].map(|at| self.object_at(at));
        let counts = objects.map(|object| object.map(|object| object.count));
        objects.iter().flatten().any(|object| object.differs) && (first.file != second.file || counts[0] != counts[1])
    }

    fn object_at(&self, at: Span) -> Option<&RepeatedObject> {
        let (_, before) = self.0.range((at.file, 0)..=(at.file, at.start)).next_back()?;
        (at.start < before.end).then_some(before)
    }
}

fn text_or_empty<'a>(node: &'a Node, path: &[&str]) -> &'a str {
    let end = path.iter().try_fold(node, |node, key| node.get(key));
    end.and_then(Node::scalar).map_or("", |scalar| &scalar.text)
}

pub(super) fn object_identity(object: &Node) -> ManifestIdentity<'_> {
    (
        text_or_empty(object, &["kind"]),
        text_or_empty(object, &["metadata", "namespace"]),
        text_or_empty(object, &["metadata", "name"]),
    )
}

/// Whether an object is known to be a full definition, not a Kustomize patch.
pub(super) fn is_complete(object: &Node) -> bool {
    completeness(object) == Some(true)
}

/// Whether an object has what a patch leaves out, such as the image of a workload; `None` if its kind does not tell.
fn completeness(object: &Node) -> Option<bool> {
    let kind = text_or_empty(object, &["kind"]);
    if matches!(kind, "Kustomization" | "Component" | "") || text_or_empty(object, &["metadata", "name"]).is_empty() {
        return Some(false);
    }
    let spec = object.get("spec");
    let template = spec.and_then(|spec| spec.get("template"));
    // Older API versions took the selector from the template.
    if text_or_empty(object, &["apiVersion"]) == "apps/v1" && spec.is_none_or(|spec| spec.get("selector").is_none()) {
        return Some(false);
    }
    let has = |keys: &[&str]| spec.is_some_and(|spec| keys.iter().all(|key| spec.get(key).is_some()));
    Some(match kind {
        "Deployment" | "StatefulSet" | "DaemonSet" | "Rollout" => template.is_some_and(|template| {
            let containers = template.get("spec").and_then(|spec| spec.get("containers"));
            containers.is_some_and(|list| match &list.kind {
                NodeKind::List(items) => items.iter().any(|container| container.get("image").is_some()),
                _ => false,
            })
        }),
        "Service" => spec.is_some_and(|spec| spec.get("ports").is_some()),
        "HorizontalPodAutoscaler" | "ScaledObject" => spec.is_some_and(|spec| spec.get("scaleTargetRef").is_some()),
        "PodDisruptionBudget" => spec.is_some_and(|spec| spec.get("selector").is_some()),
        "Cluster" | "PostgresCluster" if has(&["instances", "storage"]) || has(&["instances", "postgresVersion"]) => {
            true
        }
        "postgresql" if has(&["numberOfInstances", "volume"]) => true,
        "Schedule" if has(&["schedule", "template"]) => true,
        _ => return None,
    })
}

//! Maps the fields of an imported blueprint back to the objects that they came from.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use serde_json::Value;

use super::objects::NamespaceObjects;
use crate::document::{Node, Path, Span};
use crate::knowledge::units::Duration;
use crate::kubernetes::scheduling::PodDomain;
use crate::scan::containers::ObjectField;
use crate::scan::objects::all_objects;
use crate::state::running::built::BuiltText;

/// The field of an object that sets a field of the blueprint, or would set it.
#[derive(Debug, Clone, Default)]
pub(crate) struct Origin {
    pub kind: String,
    pub name: String,
    /// Such as `spec.replicas`; empty for the whole object.
    pub field: String,
    /// The change to make, in the vendor's words. Where it depends on what the pods can be spread over, it has both
    /// wordings: `run 3 pods [[in 3 zones|on 3 nodes]]`. Reports read it through [`Self::word_advice`].
    pub(super) advice: Option<String>,
    /// Whether the advice is to change a value, so that a report can add the value that is enough.
    pub takes_value: bool,
    /// For a backup with a status: the time since it last succeeded.
    pub last_success: Option<Duration>,
    /// The file and the line of something that was not read, and therefore has no span.
    pub position: Option<(String, usize)>,
    span: Option<Span>,
}

impl Origin {
    pub(super) fn new(kind: impl Into<String>, name: impl Into<String>, field: impl Into<String>) -> Self {
        Self {
            kind: kind.into(),
            name: name.into(),
            field: field.into(),
            ..Self::default()
        }
    }

    pub(super) fn advice(self, advice: impl Into<String>) -> Self {
        Self {
            advice: Some(advice.into()),
            ..self
        }
    }

    pub(super) fn advice_on_value(self, advice: impl Into<String>) -> Self {
        Self {
            takes_value: true,
            ..self.advice(advice)
        }
    }

    /// The advice for pods that are to be spread over zones, or only over nodes.
    pub(crate) fn word_advice(&self, domain: PodDomain) -> Option<String> {
        let mut worded = String::new();
        let mut rest = self.advice.as_deref()?;
        while let Some((before, choice)) = rest.split_once("[[")
            && let Some((wordings, after)) = choice.split_once("]]")
            && let Some((over_zones, over_nodes)) = wordings.split_once('|')
        {
            worded.push_str(before);
            worded.push_str(match domain {
                PodDomain::Zone => over_zones,
                PodDomain::Node => over_nodes,
            });
            rest = after;
        }
        Some(worded + rest)
    }

    /// Sets the position of something that is no object of Kubernetes.
    pub(super) fn at(self, span: Span) -> Self {
        Self {
            span: Some(span),
            ..self
        }
    }
}

impl ObjectField {
    pub(super) fn advice(self, advice: impl Into<String>) -> Origin {
        Origin::new(self.kind, self.name, self.field).advice(advice)
    }
}

/// The origins by path in the blueprint.
#[derive(Default)]
pub(super) struct Origins(BTreeMap<Path, Origin>);

impl Origins {
    /// Keeps an earlier origin of the same path.
    pub(super) fn add_default(&mut self, path: Path, origin: Origin) {
        self.0.entry(path).or_insert(origin);
    }

    /// Replaces an earlier origin of the same path.
    pub(super) fn add(&mut self, path: Path, origin: Origin) {
        self.0.insert(path, origin);
    }

    pub(super) fn get(&self, path: &Path) -> Option<&Origin> {
        self.0.get(path)
    }

    /// The origins of a field and of all fields in it.
    pub(super) fn below(&self, path: &Path) -> impl Iterator<Item = &Origin> {
        self.0
            .range(path..)
            .map_while(move |(at, origin)| at.starts_with(path).then_some(origin))
    }

    /// Moves the origins of some entries of a section to their new names.
    pub(super) fn rename(&mut self, section: &str, renamed: &BTreeMap<String, String>) {
        for (old, new) in renamed {
            let entry = crate::path![section, old];
            let below = self
                .0
                .range(&entry..)
                .map(|(at, _)| at.clone())
                .take_while(|at| at.starts_with(&entry));
            for at in Vec::from_iter(below) {
                let origin = self.0.remove(&at).unwrap_or_default();
                self.0.insert(crate::path![section, new].join(&at.steps()[2..]), origin);
            }
        }
    }

    pub(super) fn locate(self, objects: &NamespaceObjects<'_>) -> LocatedOrigins {
        let trees: BTreeMap<(&str, &str), &Node> = all_objects(objects.files)
            .map(|object| ((object.kind(), object.name()), object.node))
            .collect();
        let locate = |origin: Origin| {
            let span = origin
                .span
                .or_else(|| field_span(trees.get(&(&*origin.kind, &*origin.name))?, &origin.field));
            let position = span.and_then(|span| {
                let source = objects
                    .files
                    .sources
                    .get(span.file as usize)
                    .filter(|it| !it.text.is_empty())?;
                Some((source.name.clone(), source.position(span.start).line))
            });
            let position = origin.position.clone().or(position);
            let release = helm_release(objects.find(&origin.kind, &origin.name)).map(str::to_owned);
            LocatedOrigin {
                namespace: objects.find(&origin.kind, &origin.name)["metadata"]["namespace"]
                    .as_str()
                    .map(str::to_owned),
                origin,
                release,
                built: span.and_then(|span| Some((Arc::clone(objects.cluster.sources.built.get(&span.file)?), span))),
                traced: OnceLock::new(),
                position,
            }
        };
        LocatedOrigins(
            self.0
                .into_iter()
                .map(|(path, origin)| (path, locate(origin)))
                .collect(),
        )
    }
}

/// An origin with its place in the sources.
#[derive(Debug, Clone)]
pub(crate) struct LocatedOrigin {
    pub origin: Origin,
    /// The namespace that the object names.
    pub namespace: Option<String>,
    /// The Helm release of the object.
    pub release: Option<String>,
    position: Option<(String, usize)>,
    /// The place in the output of a build, which is traced only if a report shows it.
    built: Option<(Arc<BuiltText>, Span)>,
    traced: OnceLock<(String, usize)>,
}

impl LocatedOrigin {
    /// The file and the line that the user can edit. A live object has none.
    pub(crate) fn position(&self) -> Option<&(String, usize)> {
        self.position.as_ref().or_else(|| {
            let (text, span) = self.built.as_ref()?;
            Some(self.traced.get_or_init(|| (text.trace)(*span)))
        })
    }

    /// The object of Flux or Argo CD that deploys it.
    pub(crate) fn deployer(&self) -> Option<&str> {
        self.built.as_ref()?.0.deployer.as_deref()
    }
}

/// The located origins by path in the blueprint.
#[derive(Debug, Default)]
pub(crate) struct LocatedOrigins(pub BTreeMap<Path, LocatedOrigin>);

impl LocatedOrigins {
    /// The advice for a `status` stays, because it asks to repair something that has stopped working.
    pub(crate) fn replace_advice(&mut self, path: &Path, advice: &str) {
        if let Some(found) = self.0.get_mut(path).filter(|found| found.origin.field != "status") {
            found.origin.advice = Some(advice.to_owned());
        }
    }

    /// The origin of the longest prefix of a path.
    pub(crate) fn find(&self, path: &Path) -> Option<&LocatedOrigin> {
        std::iter::successors(Some(path.clone()), Path::parent).find_map(|prefix| self.0.get(&prefix))
    }
}

/// The key of a field or of its nearest ancestor, or else the object's name.
fn field_span(object: &Node, field: &str) -> Option<Span> {
    let key = field.parse().ok().and_then(|path| object.locate(&path).key);
    key.or_else(|| Some(object.get("metadata")?.get("name")?.span))
}

/// Helm marks live objects itself. The output of `helm template` has only the labels that the chart sets.
pub(super) fn is_managed_by_helm(object: &Value) -> bool {
    let labels = &object["metadata"]["labels"];
    let annotations = &object["metadata"]["annotations"];
    labels["app.kubernetes.io/managed-by"] == "Helm"
        || labels["heritage"] == "Helm"
        || labels["helm.sh/chart"].is_string()
        || annotations["meta.helm.sh/release-name"].is_string()
}

pub(super) fn helm_release(object: &Value) -> Option<&str> {
    let labels = &object["metadata"]["labels"];
    let annotations = &object["metadata"]["annotations"];
    let names = [
        &annotations["meta.helm.sh/release-name"],
        &labels["app.kubernetes.io/instance"],
        &labels["release"],
    ];
    names
        .into_iter()
        .find_map(Value::as_str)
        .filter(|_| is_managed_by_helm(object))
}

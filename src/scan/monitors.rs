//! Decides whether a Prometheus of the operator selects a PrometheusRule, ServiceMonitor or PodMonitor.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use super::FileSet;
use super::build_membership::Places;
use super::kustomize::Kustomize;
use super::objects::{Object, list_at, may_share_namespace, node_at, objects_of_kind, string_map};
use super::prometheus::installs;
use super::selector::Selector;
use crate::diagnostics::Place;

/// The reason why no Prometheus selects an object.
pub(crate) struct SelectionMiss {
    pub place: Place,
    pub selector: Place,
    pub fix: String,
    pub doubt: Option<&'static str>,
}

type LabelPairs<'a> = BTreeMap<&'a str, &'a str>;

pub(crate) struct OperatorSelection<'a> {
    files: &'a FileSet,
    places: &'a Places,
    namespaces: BTreeMap<&'a str, Object<'a>>,
    /// The labels that Kustomizations add to the objects of each file.
    added_labels: OnceCell<BTreeMap<u32, LabelPairs<'a>>>,
    patch_files: OnceCell<BTreeSet<u32>>,
}

impl<'a> OperatorSelection<'a> {
    pub(crate) fn new(files: &'a FileSet, places: &'a Places) -> Self {
        let namespaces = objects_of_kind(files, "Namespace")
            .map(|own| (own.name(), own))
            .collect();
        Self {
            files,
            places,
            namespaces,
            added_labels: OnceCell::new(),
            patch_files: OnceCell::new(),
        }
    }

    /// The labels that Kustomizations add to an object.
    pub(crate) fn added_labels(&self, object: Object<'_>) -> LabelPairs<'a> {
        let added = self.added_labels.get_or_init(|| {
            let kustomize = Kustomize::from_files(self.files);
            let mut added = BTreeMap::<_, LabelPairs<'a>>::new();
            for list in objects_of_kind(self.files, "Kustomization") {
                let maps = list_at(list.node, &["labels"]).map(|own| own.get("pairs"));
                let labels: LabelPairs<'a> = maps
                    .chain([list.node.get("commonLabels")])
                    .flat_map(string_map)
                    .collect();
                if !labels.is_empty() {
                    kustomize
                        .included_files(list)
                        .into_iter()
                        .for_each(|file| added.entry(file).or_default().extend(&labels));
                }
            }
            added
        });
        added.get(&object.node.span.file).cloned().unwrap_or_default()
    }

    fn labels(&self, object: Object<'a>) -> LabelPairs<'a> {
        string_map(node_at(object.node, &["metadata", "labels"]))
            .into_iter()
            .chain(self.added_labels(object))
            .collect()
    }

    pub(crate) fn is_patch(&self, object: Object<'_>) -> bool {
        let files = self
            .patch_files
            .get_or_init(|| Kustomize::from_files(self.files).all_patch_files());
        files.contains(&object.node.span.file)
    }

    /// `prefix` begins the names of the two selectors, as in `ruleSelector` and `ruleNamespaceSelector`.
    pub(crate) fn find_miss(&self, object: Object<'a>, prefix: &str) -> Option<SelectionMiss> {
        let other_kind = if object.kind() == "PrometheusRule" {
            "ThanosRuler"
        } else {
            "PrometheusAgent"
        };
        let servers = objects_of_kind(self.files, "Prometheus").chain(objects_of_kind(self.files, other_kind));
        let related = servers.filter(|server| !self.places.are_apart(server.node.span.file, object.node.span.file));
        let misses: Option<Vec<_>> = related
            .map(|server| self.check_server(server, object, prefix))
            .collect();
        let (selector, fix) = misses?.into_iter().next().filter(|_| !self.is_patch(object))?;
        let labels = object
            .node
            .get("metadata")
            .and_then(|metadata| metadata.entry("labels"));
        let doubt = installs(self.files, "kube-prometheus-stack")
            .then_some("the Prometheus of kube-prometheus-stack may select it")
            .or_else(|| {
                self.places
                    .is_built(object.node.span.file)
                    .then_some("Kustomize may change these objects")
            });
        let place = labels.map_or_else(|| object.place(), |entry| Place::Span(entry.key_span));
        Some(SelectionMiss {
            place,
            selector,
            fix,
            doubt,
        })
    }

    /// Returns the selector that excludes an object, and the fix.
    fn check_server(&self, server: Object<'a>, object: Object<'a>, prefix: &str) -> Option<(Place, String)> {
        let field = |end: &str| node_at(server.node, &["spec", &format!("{prefix}{end}")]).filter(|own| !own.is_null());
        let selects = |selector, labels: &LabelPairs<'_>| {
            Selector::Labels(selector)
                .requirements()
                .iter()
                .all(|requirement| requirement.matches(labels))
        };
        let Some(selector) = field("Selector") else {
            return Some((
                server.place(),
                format!("give Prometheus a `{prefix}Selector`; without one it selects none"),
            ));
        };
        if !selects(selector, &self.labels(object)) {
            return Some((
                Place::Span(selector.span),
                format!("add the labels that `{prefix}Selector` requires"),
            ));
        }
        let fix = format!(
            "give Prometheus a `{prefix}NamespaceSelector` that selects `{}`",
            object.namespace()
        );
        let Some(selector) = field("NamespaceSelector") else {
            return (!may_share_namespace(server, object)).then(|| (server.place(), fix));
        };
        let mut labels = self.labels(*self.namespaces.get(object.namespace())?);
        labels.insert("kubernetes.io/metadata.name", object.namespace());
        (!selects(selector, &labels)).then_some((Place::Span(selector.span), fix))
    }
}

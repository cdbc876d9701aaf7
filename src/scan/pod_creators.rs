//! Finds the objects that create pods and Services which the files do not show: releases of charts, custom resources
//! that run something, and patches of workloads from elsewhere.

use std::collections::{BTreeMap, BTreeSet};

use super::FileSet;
use super::objects::{Object, all_objects, list_at, list_items, node_at, objects_of_kind, string_map, text_at};
use super::stores::model::DataStore;
use crate::document::{Node, Source, yaml};

/// Kinds that create pods or Services even with the default of every field.
const CREATING_KINDS: [(&str, &str); 10] = [
    ("flagger.app", "Canary"),
    ("gateway.networking.k8s.io", "Gateway"),
    ("grafana.integreatly.org", "Grafana"),
    ("helm.toolkit.fluxcd.io", "HelmRelease"),
    ("kafka.strimzi.io", "Kafka"),
    ("monitoring.coreos.com", "Alertmanager"),
    ("monitoring.coreos.com", "Prometheus"),
    ("monitoring.coreos.com", "ThanosRuler"),
    ("opentelemetry.io", "OpenTelemetryCollector"),
    ("rabbitmq.com", "RabbitmqCluster"),
];

/// Keys by which any other resource asks for pods or a chart.
const CREATING_KEYS: [&str; 11] = [
    "chart",
    "chartRef",
    "containers",
    "count",
    "helm",
    "image",
    "instances",
    "members",
    "podTemplate",
    "replicaCount",
    "replicas",
];

/// The makers by name. Charts and operators put that name into the names and labels of what they create.
pub(crate) struct Makers<'a>(BTreeMap<String, Object<'a>>);

impl<'a> Makers<'a> {
    pub(crate) fn from_files(files: &'a FileSet, stores: &[DataStore<'_>]) -> Self {
        // The model of a store lists its pods and Services exactly.
        let modelled: BTreeSet<_> = stores
            .iter()
            .filter_map(|store| Some(std::ptr::from_ref(store.object?.node)))
            .collect();
        let is_whole = |object: &Object<'_>| {
            let mut containers = object
                .template()
                .into_iter()
                .flat_map(|pod| list_at(pod, &["spec", "containers"]));
            containers.any(|own| own.get("image").is_some())
        };
        let shown: BTreeSet<&str> = all_objects(files).filter(is_whole).map(Object::name).collect();
        let mut makers = BTreeMap::new();
        for object in all_objects(files).filter(|own| !modelled.contains(&std::ptr::from_ref(own.node))) {
            let is_workload = object.api_group() == "apps" || object.is_rollout() || object.template().is_some();
            let names = if !is_workload {
                created_names(object)
            } else if shown.contains(object.name()) {
                continue;
            } else {
                vec![object.name()]
            };
            makers.extend(names.into_iter().map(|name| (name.to_ascii_lowercase(), object)));
        }
        for holder in objects_of_kind(files, "ConfigMap") {
            makers.extend(embedded_names(holder).map(|name| (name, holder)));
        }
        Self(makers)
    }

    /// The maker whose name is part of this one, in whole words.
    pub(crate) fn find(&self, name: &str) -> Option<Object<'a>> {
        // No valid name has more words.
        let words: Vec<&str> = name.split('-').take(32).collect();
        let mut parts = (1..=words.len()).rev().flat_map(|length| words.windows(length));
        parts.find_map(|part| self.0.get(&part.join("-")).copied())
    }
}

/// The names after which an object calls what it creates; none if it creates nothing.
fn created_names(object: Object<'_>) -> Vec<&str> {
    let kind = (object.api_group(), object.kind());
    let mut charts: Vec<&Node> = list_at(object.node, &["helmCharts"]).collect();
    let mut names: Vec<&str> = charts.iter().filter_map(|chart| text_at(chart, &["name"])).collect();
    let asks_for_pods = kind.0.contains('.')
        && !kind.0.ends_with(".k8s.io")
        && kind.1 != "ScaledObject"
        && object.node.get("spec").is_some_and(|spec| has_creating_key(spec, 3));
    if CREATING_KINDS.contains(&kind) || asks_for_pods {
        names.extend([object.name(), object.kind()]);
        let paths = [
            ["spec"].as_slice(),
            &["spec", "chart", "spec"],
            &["spec", "source"],
            &["spec", "source", "helm"],
            &["spec", "values"],
        ];
        charts.extend(paths.into_iter().filter_map(|path| node_at(object.node, path)));
        charts.extend(list_at(object.node, &["spec", "sources"]));
    }
    for key in ["chart", "releaseName", "fullnameOverride"] {
        names.extend(charts.iter().filter_map(|chart| text_at(chart, &[key])));
    }
    // Knative's kind is a word in the names of many other Services.
    names.retain(|name| !matches!(*name, "" | "Service"));
    names
}

/// The names of the manifests in a ConfigMap that ask for pods. A job may apply them while it runs.
fn embedded_names(holder: Object<'_>) -> impl Iterator<Item = String> {
    let texts = string_map(holder.node.get("data"))
        .into_values()
        .filter(|text| text.contains("apiVersion:"));
    texts
        .flat_map(|text| yaml::parse_foreign(&Source::new("manifest", text), 0).documents)
        .filter(|manifest| manifest.get("spec").is_some_and(|spec| has_creating_key(spec, 3)))
        .filter_map(|manifest| text_at(&manifest, &["metadata", "name"]).map(str::to_ascii_lowercase))
}

fn has_creating_key(node: &Node, depth: u8) -> bool {
    let mut entries = list_items(node).chain([node]).filter_map(Node::map).flatten();
    depth > 0 && entries.any(|entry| CREATING_KEYS.contains(&&*entry.key) || has_creating_key(&entry.value, depth - 1))
}

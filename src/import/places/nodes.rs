//! Reads the ready nodes with their taints and their free room.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::pods::ready_condition;
use super::zones::{is_place_name, node_zone};
use crate::blueprint::names;
use crate::blueprint::raw::Fields;
use crate::blueprint::raw::cluster_nodes::{NodeRoom, ObservedNode};
use crate::blueprint::raw::pod_place::PodPlace;
use crate::import::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use crate::kubernetes::node_selection::{NodeSelection, REQUIRED};
use crate::kubernetes::requests::{pod_amount, quantity};
use crate::state::running::SourceObject;

/// The kubelet's default for `maxPods`.
const MAX_PODS: u32 = 110;
const CORDON: &str = "node.kubernetes.io/unschedulable:NoSchedule";

/// The labels of nodes that a pod's `spec` refers to.
pub(super) fn used_labels(pod: &Value) -> Vec<&str> {
    let lists = ["podAffinity", "podAntiAffinity"].map(|kind| &pod["affinity"][kind][REQUIRED]);
    let terms = lists
        .into_iter()
        .chain([&pod["topologySpreadConstraints"]])
        .flat_map(array_or_empty);
    let selection = pod.as_object().map(NodeSelection::from_pod);
    let selected = selection
        .iter()
        .flat_map(NodeSelection::conditions)
        .map(|condition| condition.key);
    terms
        .filter_map(|term| term["topologyKey"].as_str())
        .chain(selected)
        .collect()
}

fn requests_by_node<'a>(pods: impl Iterator<Item = &'a Value>) -> BTreeMap<&'a str, NodeRoom> {
    let mut all: BTreeMap<&str, NodeRoom> = BTreeMap::new();
    for pod in pods.filter(|pod| !matches!(str_or_empty(&pod["status"]["phase"]), "Succeeded" | "Failed")) {
        let sum = all.entry(str_or_empty(&pod["spec"]["nodeName"])).or_default();
        *sum = sum.combine(
            NodeRoom::from_quantities(|key| pod_amount(&pod["spec"], key)),
            u32::saturating_add,
        );
    }
    all
}

fn node_taints(spec: &Value) -> Vec<String> {
    let taints = array_or_empty(&spec["taints"]).iter().map(|taint| {
        match ["key", "value", "effect"].map(|key| str_or_empty(&taint[key])) {
            [key, "", effect] => format!("{key}:{effect}"),
            [key, value, effect] => format!("{key}={value}:{effect}"),
        }
    });
    let cordon = (spec["unschedulable"] == true).then(|| CORDON.to_owned());
    Vec::from_iter(taints.chain(cordon).collect::<BTreeSet<_>>())
}

/// The ready nodes, with those of their labels that are `used`.
pub(super) fn ready_nodes(objects: &NamespaceObjects<'_>, used: &BTreeSet<&str>) -> Vec<ObservedNode> {
    let foreign = objects
        .cluster
        .of_kind("Pod")
        .filter(|pod| objects.cluster.scope.position(pod).is_none());
    let taken = requests_by_node(objects.cluster.of_kind("Pod"));
    let movable = requests_by_node(foreign.filter(|it| it["metadata"]["ownerReferences"][0]["kind"] == "ReplicaSet"));
    let describe = |(name, node): (&str, &Value)| {
        let mut labels = node["metadata"]["labels"].as_object().cloned().unwrap_or_default();
        labels.retain(|key, value| {
            used.contains(key.as_str()) && key != names::ZONE && (key != names::HOSTNAME || *value != name)
        });
        let free = node["status"].get("allocatable").map(|allocatable| {
            let all = NodeRoom::from_quantities(|key| quantity(&allocatable[key]).unwrap_or(0));
            let all = NodeRoom {
                pods: allocatable.get("pods").map_or(MAX_PODS, |_| all.pods),
                ..all
            };
            all.combine(taken.get(name).copied().unwrap_or_default(), u32::saturating_sub)
        });
        ObservedNode {
            name: name.to_owned(),
            zone: node_zone(objects, name),
            labels: Fields(labels),
            taints: node_taints(&node["spec"]),
            free,
            others: movable.get(name).copied(),
        }
    };
    let ready = objects
        .of_kind("Node")
        .filter(|(name, it)| is_place_name(name) && ready_condition(it) != Some(false));
    ready.map(describe).collect()
}

/// The number of ready nodes in each zone that the `affinity` of a CloudNativePG Cluster allows. `None` unless the sources
/// have Nodes, and show their zones.
pub(in crate::import) fn count_instance_nodes(
    objects: &NamespaceObjects<'_>,
    affinity: &Value,
) -> Option<BTreeMap<String, u32>> {
    objects.of_kind("Node").next()?;
    let selection = NodeSelection::new(&affinity["nodeSelector"], &affinity["nodeAffinity"]);
    let mut counts = BTreeMap::new();
    for (name, node) in objects.of_kind("Node") {
        let observed = ObservedNode {
            name: name.to_owned(),
            zone: node_zone(objects, name),
            labels: Fields(node["metadata"]["labels"].as_object().cloned().unwrap_or_default()),
            taints: node_taints(&node["spec"]),
            free: None,
            others: None,
        };
        let is_allowed =
            observed.is_selected(&selection) && observed.repelling_taint(&affinity["tolerations"]).is_none();
        if is_allowed && ready_condition(node) != Some(false) {
            *counts.entry(observed.zone?).or_default() += 1;
        }
    }
    Some(counts)
}

/// The only node of a dump without nodes. Kubernetes' own DaemonSets have a pod on every node.
pub(in crate::import) fn implied_node(objects: &[SourceObject]) -> Option<SourceObject> {
    let pods = objects.iter().filter(|object| object.value["kind"] == "Pod");
    let daemon = pods.clone().find(|pod| {
        let metadata = &pod.value["metadata"];
        metadata["namespace"] == "kube-system" && metadata["ownerReferences"][0]["kind"] == "DaemonSet"
    })?;
    let name = daemon.value["spec"]["nodeName"].as_str()?;
    let is_alone = pods
        .filter_map(|pod| pod.value["spec"]["nodeName"].as_str())
        .all(|node| node == name);
    let value = serde_json::json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name}});
    let has_nodes = objects.iter().any(|object| object.value["kind"] == "Node");
    (is_alone && !has_nodes).then_some(SourceObject {
        value,
        span: daemon.span,
        tree: None,
    })
}

/// The nodes that run the API server. A managed cluster shows none.
pub(super) fn control_plane(objects: &NamespaceObjects<'_>) -> Vec<PodPlace> {
    const ROLES: [&str; 3] = [
        "node-role.kubernetes.io/control-plane",
        "node-role.kubernetes.io/controlplane",
        "node-role.kubernetes.io/master",
    ];
    let labelled = objects
        .of_kind("Node")
        .filter(|(_, node)| ROLES.iter().any(|role| node["metadata"]["labels"][role].is_string()));
    let mut names = BTreeSet::from_iter(labelled.map(|(name, _)| name));
    for pod in objects
        .cluster
        .of_kind("Pod")
        .filter(|pod| pod["metadata"]["namespace"] == "kube-system")
    {
        names.extend(
            pod["spec"]["nodeName"]
                .as_str()
                .filter(|_| pod["metadata"]["labels"]["component"] == "kube-apiserver"),
        );
    }
    names.retain(|name| is_place_name(name) && ready_condition(objects.find("Node", name)) != Some(false));
    names
        .into_iter()
        .map(|name| PodPlace {
            zone: node_zone(objects, name),
            node: Some(name.to_owned()),
        })
        .collect()
}

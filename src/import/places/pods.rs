//! Finds the ready pods of each workload, and their places.

use std::collections::BTreeMap;

use serde_json::Value;

use super::zones::{is_place_name, node_zone};
use crate::blueprint::raw::pod_place::PodPlace;
use crate::import::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use crate::kubernetes::selector::selects_labels;

/// The condition `Ready` of a pod or a node, if it has one.
pub(super) fn ready_condition(object: &Value) -> Option<bool> {
    let found = array_or_empty(&object["status"]["conditions"])
        .iter()
        .find(|it| it["type"] == "Ready")?;
    Some(found["status"] == "True")
}

/// Whether a pod serves. A pending, terminating or crashing one does not.
pub(in crate::import) fn is_ready(pod: &Value) -> bool {
    let status = &pod["status"];
    pod["metadata"]["deletionTimestamp"].is_null()
        && status["phase"].as_str().is_none_or(|phase| phase == "Running")
        && array_or_empty(&status["containerStatuses"])
            .iter()
            .all(|container| container["ready"] != false)
        && ready_condition(pod).unwrap_or(status["phase"] == "Running")
}

/// The place of a pod, unless it has no node or that node is down.
pub(in crate::import) fn pod_place(objects: &NamespaceObjects<'_>, pod: &Value) -> Option<PodPlace> {
    let node = pod["spec"]["nodeName"].as_str().filter(|name| is_place_name(name))?;
    (ready_condition(objects.find("Node", node)) != Some(false)).then(|| PodPlace {
        zone: node_zone(objects, node),
        node: Some(node.to_owned()),
    })
}

/// The pods that a cluster reported, by each of their labels.
pub(in crate::import) struct PodsByLabel<'a>(BTreeMap<(&'a str, &'a str), Vec<&'a Value>>);

fn labels_of(labels: &Value) -> impl Iterator<Item = (&str, &str)> {
    labels
        .as_object()
        .into_iter()
        .flatten()
        .map(|(key, value)| (key.as_str(), str_or_empty(value)))
}

/// The selectors of two workloads may overlap, so an owner decides.
fn may_own(objects: &NamespaceObjects<'_>, workload: &Value, pod: &Value) -> bool {
    let is_workload =
        |owner: &Value| owner["kind"] == workload["kind"] && owner["name"] == workload["metadata"]["name"];
    let owner = &pod["metadata"]["ownerReferences"][0];
    let kind = str_or_empty(&owner["kind"]);
    let name = str_or_empty(&owner["name"]);
    let is_revision = kind == "ReplicaSet"
        && !matches!(str_or_empty(&workload["kind"]), "StatefulSet" | "DaemonSet")
        && name
            .rsplit_once('-')
            .is_some_and(|(stem, _)| workload["metadata"]["name"] == stem);
    owner.is_null()
        || is_workload(owner)
        || is_revision
        || is_workload(&objects.find(kind, name)["metadata"]["ownerReferences"][0])
}

impl<'a> PodsByLabel<'a> {
    pub(in crate::import) fn new(objects: &NamespaceObjects<'a>) -> Self {
        let mut all: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (_, pod) in objects.of_kind("Pod").filter(|(_, pod)| pod["status"].is_object()) {
            labels_of(&pod["metadata"]["labels"]).for_each(|label| all.entry(label).or_default().push(pod));
        }
        Self(all)
    }

    /// The pods of a workload, by ordinal.
    fn owned_by(&self, objects: &NamespaceObjects<'a>, workload: &'a Value) -> Vec<&'a Value> {
        if workload["kind"] == "Pod" {
            return Vec::from_iter(workload["status"].is_object().then_some(workload));
        }
        let selector = &workload["spec"]["selector"];
        let template = &workload["spec"]["template"]["metadata"]["labels"];
        let lists = labels_of(selector.get("matchLabels").unwrap_or(template)).filter_map(|label| self.0.get(&label));
        let mut pods = lists.min_by_key(|pods| pods.len()).cloned().unwrap_or_default();
        pods.retain(|pod| selects_labels(selector, &pod["metadata"]["labels"]) && may_own(objects, workload, pod));
        pods.sort_by_key(|pod| str_or_empty(&pod["metadata"]["name"]).len());
        pods
    }

    /// The places of a workload's ready pods, if the sources have its pods.
    pub(in crate::import) fn ready_places(
        &self,
        objects: &NamespaceObjects<'a>,
        workload: &'a Value,
    ) -> Option<Vec<PodPlace>> {
        let pods = self.owned_by(objects, workload);
        let ready = pods
            .iter()
            .filter(|pod| is_ready(pod))
            .filter_map(|pod| pod_place(objects, pod));
        (!pods.is_empty()).then(|| ready.collect())
    }
}

/// The ready pods that a workload's controller reports.
pub(super) fn reported_ready(workload: &Value) -> Option<u64> {
    let status = &workload["status"];
    status.get("observedGeneration")?;
    Some(
        status["readyReplicas"]
            .as_u64()
            .or(status["numberReady"].as_u64())
            .unwrap_or(0),
    )
}

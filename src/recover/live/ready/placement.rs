//! The nodes on which the scheduler may put a pod, whatever their free capacity.

use serde_json::{Value, json};

use crate::kubernetes::node_selection::{NODE_NAME, NodeSelection};
use crate::kubernetes::tree::ObjectTree;

/// Whether an object's status has this condition, and it is true.
pub(super) fn has_condition(object: &Value, wanted: &str) -> bool {
    let mut conditions = object.at("status.conditions").items().iter();
    conditions.any(|condition| condition["type"] == wanted && condition["status"] == "True")
}

/// `pod` is the pod's `spec`.
pub(super) fn may_run_on(pod: &Value, node: &Value) -> bool {
    let Some(selection) = pod.as_object().map(NodeSelection::from_pod) else {
        return false;
    };
    let mut taints = node.at("spec.taints").items().iter();
    node["spec"]["unschedulable"] != true
        && has_condition(node, "Ready")
        && taints.all(|taint| taint["effect"] == "PreferNoSchedule" || tolerates(pod, taint))
        && selection.allows(|condition| condition.accepts(node_label(node, condition.key)))
}

/// A label of a node. A node affinity can also select by the node's name.
pub(super) fn node_label<'a>(node: &'a Value, key: &str) -> Option<&'a str> {
    if key == NODE_NAME {
        node.at(NODE_NAME).as_str()
    } else {
        node["metadata"]["labels"][key].as_str()
    }
}

fn tolerates(pod: &Value, taint: &Value) -> bool {
    pod["tolerations"].items().iter().any(|toleration| {
        let covers = |field| toleration.text(field).is_empty() || toleration.text(field) == taint.text(field);
        let covers_value = toleration["operator"] == "Exists" || toleration.text("value") == taint.text("value");
        covers("key") && covers("effect") && covers_value
    })
}

/// The fields of a pod that CloudNativePG takes from the `spec` of its Cluster.
pub(super) fn instance_pod(spec: &Value) -> Value {
    let affinity = &spec["affinity"];
    json!({
        "containers": [{"resources": spec["resources"], "env": spec["env"], "envFrom": spec["envFrom"]}],
        "imagePullSecrets": spec["imagePullSecrets"],
        "priorityClassName": spec["priorityClassName"],
        "topologySpreadConstraints": spec["topologySpreadConstraints"],
        "nodeSelector": affinity["nodeSelector"],
        "tolerations": affinity["tolerations"],
        "affinity": {"nodeAffinity": affinity["nodeAffinity"]},
    })
}

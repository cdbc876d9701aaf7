//! The pods that the rendered objects will create, including those that CloudNativePG creates for them.

use serde_json::{Value, json};

use super::super::placement::instance_pod;
use crate::blueprint::cloudnative::CLUSTER_LABEL;
use crate::blueprint::pod_fields::{PodFields, PodReference};
use crate::kubernetes::kinds::{WORKLOADS, group_and_kind, template_path};
use crate::kubernetes::node_selection::{HOSTNAME, REQUIRED};
use crate::kubernetes::tree::ObjectTree;

pub(super) const CNPG_GROUP: &str = "postgresql.cnpg.io";

pub(super) struct ExpectedPods {
    /// The name of the object that creates the pods.
    pub name: String,
    pub replicas: u64,
    pub labels: Value,
    /// The `spec` of one pod.
    pub pod: Value,
}

impl ExpectedPods {
    /// The objects without which the pods do not start.
    pub(super) fn references(&self) -> impl Iterator<Item = PodReference<'_>> {
        let all = PodFields::from_pod(&self.pod).references();
        all.into_iter().filter(|it| !it.is_optional && !it.name.is_empty())
    }
}

pub(super) fn rendered_workloads(objects: &[Value]) -> Vec<ExpectedPods> {
    objects.iter().filter_map(expected_pods).collect()
}

fn expected_pods(object: &Value) -> Option<ExpectedPods> {
    let name = object.text("metadata.name");
    let spec = &object["spec"];
    let template = match group_and_kind(object) {
        (CNPG_GROUP, "Cluster") => &instance_template(name, spec),
        (CNPG_GROUP, "Pooler") => &spec["template"],
        (group, kind) if WORKLOADS.contains(&(group, kind)) => object.at(template_path(kind)),
        _ => return None,
    };
    Some(ExpectedPods {
        name: name.to_owned(),
        replicas: spec["replicas"].as_u64().or(spec["instances"].as_u64()).unwrap_or(1),
        labels: template["metadata"]["labels"].clone(),
        pod: template.get("spec")?.clone(),
    })
}

fn instance_template(name: &str, spec: &Value) -> Value {
    let labels = json!({CLUSTER_LABEL: name});
    let mut pod = instance_pod(spec);
    let affinity = &spec["affinity"];
    if affinity["podAntiAffinityType"] == "required" && affinity["enablePodAntiAffinity"] != false {
        let key = affinity["topologyKey"].as_str().filter(|key| !key.is_empty());
        let term = json!({"topologyKey": key.unwrap_or(HOSTNAME), "labelSelector": {"matchLabels": labels}});
        pod["affinity"]["podAntiAffinity"][REQUIRED] = json!([term]);
    }
    json!({"metadata": {"labels": labels}, "spec": pod})
}

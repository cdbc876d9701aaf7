//! The pods that the rendered objects will create, including those that CloudNativePG creates for them.

use serde_json::Value;

use super::super::placement::instance_pod;
use crate::blueprint::pod_fields::{PodFields, PodReference};
use crate::kubernetes::cloudnative_instances::cluster_rules;
use crate::kubernetes::kinds::{WORKLOADS, group_and_kind, template_path};
use crate::kubernetes::scheduling::{RuleKind, template_rules};
use crate::kubernetes::tree::ObjectTree;

pub(super) const CNPG_GROUP: &str = "postgresql.cnpg.io";

pub(super) struct ExpectedPods {
    /// The name of the object that creates the pods.
    pub name: String,
    pub replicas: u64,
    /// The `spec` of one pod.
    pub pod: Value,
    /// The rules that keep these pods apart, and that the scheduler must obey.
    pub separations: Vec<RequiredSeparation>,
}

pub(super) struct RequiredSeparation {
    pub kind: RuleKind,
    /// The node label whose values are the domains.
    pub key: String,
    /// The term or constraint; null for the operator's own rule.
    pub written: Value,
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
    let of_template = |template| {
        let rules = template_rules(template, object["metadata"]["namespace"].as_str());
        Some((Value::get(template, "spec")?.clone(), rules))
    };
    let (pod, rules) = match group_and_kind(object) {
        (CNPG_GROUP, "Cluster") => (instance_pod(spec), cluster_rules(object)),
        (CNPG_GROUP, "Pooler") => of_template(&spec["template"])?,
        (group, kind) if WORKLOADS.contains(&(group, kind)) => of_template(object.at(template_path(kind)))?,
        _ => return None,
    };

    let required = rules.0.iter().filter(|rule| rule.restricts_own_pods());
    let separations = required.map(|rule| RequiredSeparation {
        kind: rule.kind,
        key: rule.key.to_owned(),
        written: rule.written.clone(),
    });
    Some(ExpectedPods {
        name: name.to_owned(),
        replicas: spec["replicas"].as_u64().or(spec["instances"].as_u64()).unwrap_or(1),
        pod,
        separations: separations.collect(),
    })
}

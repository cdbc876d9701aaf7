//! Lays the `kubernetes` block of a service over its rendered objects.
//!
//! It runs after the templates, so a replaced template loses nothing. An object that gains nothing keeps its text.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::block_pod::PodMerge;
use super::common::drop_empty;
use crate::blueprint::block_layers::merge_value;
use crate::blueprint::raw::block::KeptPart;
use crate::blueprint::{Blueprint, Region, names};
use crate::kubernetes::tree::array_or_empty;
use crate::render::manifest::{Manifest, split_documents};

/// The first minor version in which autoscalers surely take metrics of one container.
const CONTAINER_METRICS: u32 = 30;

/// The annotations that list `key=value` pairs, which merge by key.
pub(crate) const ALB_ATTRIBUTES: [&str; 2] = [
    "alb.ingress.kubernetes.io/load-balancer-attributes",
    "alb.ingress.kubernetes.io/target-group-attributes",
];

/// The file of a service with its block.
pub(super) fn merge_service_file(merge: PodMerge<'_>, text: &str) -> String {
    let mut merged = String::new();
    for mut object in split_documents(text) {
        if is_left_out(merge, &object) {
            // The comment at the top is about the whole file.
            merged.push_str(if object.text().starts_with('#') {
                object.heading()
            } else {
                ""
            });
            continue;
        }
        match object.kind() {
            "CronJob" | "Deployment" | "Job" | "Rollout" | "StatefulSet" => object.edit(|it| merge_workload(merge, it)),
            "Service" => object.edit(|it| merge_service(merge, it)),
            "HorizontalPodAutoscaler" if merge.service.keeps(KeptPart::Scaling) => object.edit(remove_scaling_policies),
            "HorizontalPodAutoscaler" => object.edit(|it| scale_on_main_container(merge, it)),
            _ => {}
        }
        merged.push_str(object.text());
    }
    merged
}

/// Whether the team has such an object of its own.
fn is_left_out(merge: PodMerge<'_>, object: &Manifest<'_>) -> bool {
    let is_theirs = match object.kind() {
        "ServiceAccount" => merge.fields.pod.field("serviceAccountName").is_string(),
        "NetworkPolicy" => merge.service.keeps(KeptPart::Network),
        "PodDisruptionBudget" => merge.service.keeps(KeptPart::DisruptionBudget),
        _ => false,
    };
    is_theirs && object.name() == merge.service.name
}

fn merge_part(object: &mut Value, key: &str, part: &Value) {
    if !part.is_null() {
        merge_value(object, &json!({key: part}));
    }
}

fn merge_workload(merge: PodMerge<'_>, object: &mut Value) {
    let is_scheduled = object["kind"] == "CronJob";
    let name = merge.service.name.as_str();
    let has_own_name = object["metadata"]["name"] == name || object["metadata"]["labels"][names::NAME] == name;
    let pointer = if is_scheduled {
        "/spec/jobTemplate/spec/template"
    } else {
        "/spec/template"
    };
    let Some(template) = object.pointer_mut(pointer) else {
        return;
    };
    let containers = array_or_empty(&template["spec"]["containers"]);
    // A replaced template may rename the container, or add workloads of its own.
    let main = containers
        .iter()
        .position(|it| it["name"] == name)
        .or(has_own_name.then_some(0));
    let Some(main) = main.filter(|main| containers.get(*main).is_some_and(Value::is_object)) else {
        return;
    };
    merge.merge_template(template, main);
    if is_scheduled {
        // A recovery finds unfinished Jobs by these labels. A Job inherits its pod's only if it has none itself.
        let labels = json!({"jobTemplate": {"metadata": {"labels": object["metadata"]["labels"]}}});
        merge_part(object, "spec", &labels);
    }
    if merge.fields.recreates_pods() {
        object["spec"]["strategy"] = json!({});
    }
    merge_part(object, "metadata", &merge.block.value["metadata"]);
    merge_part(object, "spec", &merge.block.value["spec"]);
}

fn merge_service(merge: PodMerge<'_>, object: &mut Value) {
    merge_part(object, "metadata", &merge.block.value["serviceMetadata"]);
    let mut spec = merge.block.value["service"].clone();
    let written = spec
        .as_object_mut()
        .and_then(|spec| spec.shift_remove("ports"))
        .unwrap_or_default();
    if spec["selector"].is_object() {
        object["spec"]["selector"] = json!({});
    }
    merge_part(object, "spec", &spec);
    let Some(Value::Array(ports)) = object.pointer_mut("/spec/ports") else {
        return;
    };
    for target in ports.iter_mut().filter_map(|port| port.get_mut("targetPort")) {
        merge.resolve_port(target);
    }
    for port in array_or_empty(&written) {
        match ports
            .iter_mut()
            .find(|own| own["port"] == port["port"] && super::block_pod::is_tcp(port))
        {
            Some(own) => {
                *own = json!({"name": own["name"], "port": own["port"], "targetPort": own["targetPort"]});
                drop_empty(own);
                merge_value(own, port);
            }
            None => ports.push(port.clone()),
        }
    }
    // A mesh takes a name for the protocol. A single port needs one only for hagen's routes and monitors.
    let service = merge.service;
    let needs_name = service.is_confined() || service.is_public() || service.scraped_port().is_some();
    if let [Value::Object(own)] = &mut ports[..]
        && let [port] = array_or_empty(&written)
        && port["name"].is_null()
        && !needs_name
    {
        own.shift_remove("name");
    }
}

fn remove_scaling_policies(autoscaler: &mut Value) {
    let Some(Value::Object(behavior)) = autoscaler.pointer_mut("/spec/behavior") else {
        return;
    };
    for rules in behavior.values_mut().filter_map(Value::as_object_mut) {
        rules.retain(|key, _| key == "stabilizationWindowSeconds");
    }
}

/// The requests of an idle sidecar would lower the pod's utilization.
fn scale_on_main_container(merge: PodMerge<'_>, autoscaler: &mut Value) {
    if merge.fields.sidecars().next().is_none() || merge.blueprint.spec.platform.kubernetes.minor() < CONTAINER_METRICS
    {
        return;
    }
    let Some(Value::Array(metrics)) = autoscaler.pointer_mut("/spec/metrics") else {
        return;
    };
    let container = merge
        .fields
        .container
        .field("name")
        .as_str()
        .unwrap_or(&merge.service.name);
    for metric in metrics.iter_mut().filter(|metric| metric["type"] == "Resource") {
        let resource = &metric["resource"];
        let own = json!({"name": resource["name"], "container": container, "target": resource["target"]});
        *metric = json!({"type": "ContainerResource", "containerResource": own});
    }
}

/// The file of the edge with the `routeMetadata` of each service.
pub(super) fn merge_edge_file(blueprint: &Blueprint, region: &Region, text: &str) -> String {
    let mut merged = String::new();
    for mut object in split_documents(text) {
        if matches!(object.kind(), "GRPCRoute" | "HTTPRoute" | "Ingress")
            && let Some(block) = blueprint
                .service(object.name())
                .and_then(|it| it.block_in(Some(region)))
        {
            object.edit(|route| merge_route(route, &block.value["routeMetadata"]));
        }
        merged.push_str(object.text());
    }
    merged
}

pub(crate) fn parse_attributes(text: &str) -> BTreeMap<&str, &str> {
    text.split(',')
        .filter_map(|pair| pair.split_once('='))
        .map(|(key, value)| (key.trim(), value.trim()))
        .collect()
}

fn merge_route(route: &mut Value, written: &Value) {
    let mut metadata = written.clone();
    for key in ALB_ATTRIBUTES {
        let own = route["metadata"]["annotations"][key].as_str();
        let Some((own, added)) = own.zip(written["annotations"][key].as_str()) else {
            continue;
        };
        let mut attributes = parse_attributes(own);
        attributes.extend(parse_attributes(added));
        let pairs: Vec<String> = attributes.iter().map(|(key, value)| format!("{key}={value}")).collect();
        metadata["annotations"][key] = pairs.join(",").into();
    }
    merge_part(route, "metadata", &metadata);
}

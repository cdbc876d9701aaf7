//! The origins of the fields that every imported workload has, with the change that shortens an outage.

use std::collections::BTreeMap;

use serde_json::Value;

use super::draft::Draft;
use super::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use super::origins::{Origin, Origins};
use crate::blueprint::names;
use crate::kubernetes::kinds::pod_field;
use crate::kubernetes::pod_group::PodGroup;
use crate::kubernetes::scheduling::{PodDomain, SchedulingFields};
use crate::kubernetes::tree::ObjectTree;
use crate::path;

const PROBE_SETTINGS: [(&str, &str); 4] = [
    ("period", "periodSeconds"),
    ("timeout", "timeoutSeconds"),
    ("failures", "failureThreshold"),
    ("initialDelay", "initialDelaySeconds"),
];

/// The fields of a pod that `adopted.pod` keeps and that limit where it may run.
const PLACEMENT_FIELDS: [&str; 5] = [
    "affinity",
    "nodeName",
    "nodeSelector",
    "tolerations",
    "topologySpreadConstraints",
];

fn replica_advice(spec: &Value, pod: &Value) -> &'static str {
    let mounts_claim = array_or_empty(&pod["volumes"])
        .iter()
        .any(|volume| volume["persistentVolumeClaim"].is_object());
    if mounts_claim || !array_or_empty(&spec["volumeClaimTemplates"]).is_empty() {
        "run a second pod [[in another zone|on another node]], if the program can replicate or share its data"
    } else {
        "run two or more pods [[in different zones|on different nodes]]"
    }
}

/// Records the origins of the service `name`. `scaler` is the autoscaler that sets its replicas.
fn add_workload_origins(origins: &mut Origins, name: &str, object: &Value, scaler: Option<&Value>) {
    let within = |object: &Value, field: &str| {
        Origin::new(
            str_or_empty(&object["kind"]),
            str_or_empty(&object["metadata"]["name"]),
            field,
        )
    };
    let kind = str_or_empty(&object["kind"]);
    let spec = &object["spec"];
    let at = path!["services", name];
    let pod = object.at(&pod_field(kind, ""));
    let in_pod = |field: &str| within(object, &pod_field(kind, field));
    origins.add(at.clone(), within(object, ""));
    let mut add = |field: &str, origin| origins.add(field.split('.').fold(at.clone(), |at, key| at.key(key)), origin);
    for field in PLACEMENT_FIELDS.into_iter().filter(|field| !pod[*field].is_null()) {
        add(&format!("adopted.pod.{field}"), in_pod(field));
    }
    if matches!(kind, "CronJob" | "Job") {
        return;
    }
    add("toleration", in_pod("tolerations"));
    add("shutdown.grace", in_pod("terminationGracePeriodSeconds"));
    for purpose in ["liveness", "readiness", "startup"] {
        let probe = format!("{purpose}Probe");
        let mut origin = in_pod(&format!("containers[0].{probe}"));
        if purpose == "liveness" {
            origin =
                origin.advice("add a liveness probe that fails when the process hangs (`httpGet`, `grpc` or `exec`)");
        }
        add(&format!("probes.{purpose}"), origin);
        for (own, theirs) in PROBE_SETTINGS
            .into_iter()
            .filter(|_| pod["containers"][0][&probe].is_object())
        {
            add(
                &format!("probes.{purpose}.{own}"),
                in_pod(&format!("containers[0].{probe}.{theirs}")),
            );
        }
    }
    if kind == "DaemonSet" {
        return;
    }
    if kind == "Pod" {
        return add(
            "replicas.min",
            within(object, "").advice("run it in a Deployment, which replaces lost pods"),
        );
    }
    let replicas = match scaler {
        Some(scaler) if scaler["kind"] == "ScaledObject" => within(scaler, "spec.minReplicaCount"),
        Some(scaler) => within(scaler, "spec.minReplicas"),
        None => within(object, "spec.replicas"),
    };
    add("replicas.min", replicas.advice(replica_advice(spec, pod)));
    let most_replicas = match scaler {
        Some(scaler) if scaler["kind"] == "ScaledObject" => within(scaler, "spec.maxReplicaCount"),
        Some(scaler) => within(scaler, "spec.maxReplicas"),
        None => within(object, "spec.replicas"),
    };
    add(
        "replicas.max",
        most_replicas.advice("let an autoscaler double the number of pods"),
    );

    // By default a hard constraint still counts a lost node or zone, and can leave the new pods Pending.
    let spread = in_pod("topologySpreadConstraints");
    let pods = PodGroup::from_template(spec.at("template.metadata.labels"));
    let rules = SchedulingFields::from_pod(pod).rules(&pods);
    for (field, domain, key) in [
        ("spread.zone", PodDomain::Zone, names::ZONE),
        ("spread.node", PodDomain::Node, names::HOSTNAME),
    ] {
        let advice = match rules.defective_rule(domain) {
            Some((_, defect)) => format!("correct the constraint for `{key}`: {}", defect.advice()),
            None => format!("spread the pods by `{key}`, with `nodeTaintsPolicy: Honor`"),
        };
        add(field, spread.clone().advice(advice));
    }
    add("spread", spread);
    if kind == "StatefulSet" {
        let advice =
            "if its other pods take over, set its `replication` and `failover.time` under `stores` in an overlay";
        add(
            "adopted.spec.volumeClaimTemplates",
            within(object, "spec.volumeClaimTemplates").advice(advice),
        );
    }
    if kind == "Deployment" {
        add(
            "rollout.maxSurge",
            within(object, "spec.strategy.rollingUpdate.maxSurge"),
        );
        let advice = "let the rollout stop an old pod first, or use the strategy `Recreate`";
        add(
            "rollout.maxUnavailable",
            within(object, "spec.strategy.rollingUpdate.maxUnavailable").advice(advice),
        );
    }
}

pub(super) fn record_origins(objects: &NamespaceObjects<'_>, draft: &mut Draft<'_>) {
    // KEDA overwrites the autoscaler that it creates, so its own object wins.
    let scalers = objects
        .of_kind("HorizontalPodAutoscaler")
        .chain(objects.of_kind("ScaledObject"));
    let scalers = BTreeMap::from_iter(scalers.map(|(_, scaler)| {
        let target = &scaler["spec"]["scaleTargetRef"];
        (
            (
                target["kind"].as_str().unwrap_or("Deployment"),
                str_or_empty(&target["name"]),
            ),
            scaler,
        )
    }));
    for (name, workload) in &draft.services {
        let key = (workload.kind.as_str(), workload.name.as_str());
        add_workload_origins(
            &mut draft.origins,
            name,
            objects.find(key.0, key.1),
            scalers.get(&key).copied(),
        );
    }
}

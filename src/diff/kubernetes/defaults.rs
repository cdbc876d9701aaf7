//! The API server's defaults for built-in kinds (1.36, `SetDefaults_*` in `pkg/apis/*/v*/defaults.go`; tested against a
//! real server in `tests/conformance/kubernetes`). Cluster-dependent values, such as a Service's address, are
//! recognized by `is_cluster_assigned`.

use serde_json::{Map, Value, json};

use crate::knowledge::image::ImageName;

/// The API groups whose defaults are known. In others, an unowned field may be a default.
const KNOWN_GROUPS: [&str; 9] = [
    "",
    "apps",
    "autoscaling",
    "batch",
    "networking.k8s.io",
    "policy",
    "rbac.authorization.k8s.io",
    "scheduling.k8s.io",
    "storage.k8s.io",
];

pub(super) fn is_built_in(group: &str) -> bool {
    KNOWN_GROUPS.contains(&group)
}

/// Whether a field has a zero value that means the same as no value. Most `false` and `0` do not.
pub(super) fn is_omitted_zero(keys: &[&str], value: &Value) -> bool {
    match keys {
        [.., "initialDelaySeconds" | "minReadySeconds" | "hostPort" | "nodePort"] => value == 0,
        [
            ..,
            "hostNetwork" | "hostPID" | "hostIPC" | "stdin" | "stdinOnce" | "tty" | "readOnly",
        ]
        | [.., "paused" | "suspend" | "publishNotReadyAddresses"] => value == false,
        _ => false,
    }
}

/// An object without what the server keeps in it for itself.
pub(crate) fn strip_server_fields(object: &Value) -> Value {
    const OWN: [&str; 9] = [
        "creationTimestamp",
        "deletionGracePeriodSeconds",
        "deletionTimestamp",
        "generation",
        "managedFields",
        "ownerReferences",
        "resourceVersion",
        "selfLink",
        "uid",
    ];
    const WRITTEN: [&str; 3] = [
        "deployment.kubernetes.io/revision",
        "kapp.k14s.io/original",
        "kubectl.kubernetes.io/last-applied-configuration",
    ];
    let mut object = object.clone();
    if let Some(map) = object.as_object_mut() {
        map.remove("status");
        // One object is served in every version of its API.
        map.remove("apiVersion");
    }
    if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
        OWN.iter().for_each(|key| drop(metadata.remove(*key)));
        if let Some(annotations) = metadata.get_mut("annotations").and_then(Value::as_object_mut) {
            WRITTEN.iter().for_each(|key| drop(annotations.remove(*key)));
        }
    }
    object
}

pub(crate) fn fill_defaults(kind: &str, object: &mut Value) {
    match kind {
        "Deployment" => {
            let strategy = json!({"type": "RollingUpdate"});
            set_defaults(
                object,
                &["spec"],
                &[
                    ("replicas", json!(1)),
                    ("revisionHistoryLimit", json!(10)),
                    ("progressDeadlineSeconds", json!(600)),
                    ("strategy", strategy),
                ],
            );
            if has_string(object, "/spec/strategy/type", "RollingUpdate") {
                let share = || json!("25%");
                set_defaults(object, &["spec", "strategy"], &[("rollingUpdate", json!({}))]);
                set_defaults(
                    object,
                    &["spec", "strategy", "rollingUpdate"],
                    &[("maxSurge", share()), ("maxUnavailable", share())],
                );
            }
        }
        "StatefulSet" => {
            set_defaults(
                object,
                &["spec"],
                &[
                    ("replicas", json!(1)),
                    ("revisionHistoryLimit", json!(10)),
                    ("podManagementPolicy", json!("OrderedReady")),
                    ("updateStrategy", json!({"type": "RollingUpdate"})),
                    (
                        "persistentVolumeClaimRetentionPolicy",
                        json!({"whenDeleted": "Retain", "whenScaled": "Retain"}),
                    ),
                ],
            );
            if has_string(object, "/spec/updateStrategy/type", "RollingUpdate") {
                set_defaults(
                    object,
                    &["spec", "updateStrategy"],
                    &[("rollingUpdate", json!({"partition": 0}))],
                );
            }
            for claim in items_mut(object, "/spec/volumeClaimTemplates") {
                set_defaults(
                    claim,
                    &[],
                    &[("apiVersion", json!("v1")), ("kind", json!("PersistentVolumeClaim"))],
                );
                set_defaults(claim, &["spec"], &[("volumeMode", json!("Filesystem"))]);
            }
        }
        "DaemonSet" => set_defaults(
            object,
            &["spec"],
            &[
                ("revisionHistoryLimit", json!(10)),
                (
                    "updateStrategy",
                    json!({"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1}}),
                ),
            ],
        ),
        "Job" => fill_job(object.get_mut("spec")),
        "CronJob" => set_defaults(
            object,
            &["spec"],
            &[
                ("concurrencyPolicy", json!("Allow")),
                ("suspend", json!(false)),
                ("failedJobsHistoryLimit", json!(1)),
                ("successfulJobsHistoryLimit", json!(3)),
            ],
        ),
        "Service" => fill_service(object),
        "HorizontalPodAutoscaler" => fill_autoscaler(object),
        "NetworkPolicy" => {
            for direction in ["/spec/ingress", "/spec/egress"] {
                for rule in items_mut(object, direction) {
                    for port in items_mut(rule, "/ports") {
                        set_defaults(port, &[], &[("protocol", json!("TCP"))]);
                    }
                }
            }
        }
        "PersistentVolumeClaim" => set_defaults(object, &["spec"], &[("volumeMode", json!("Filesystem"))]),
        "PriorityClass" => set_defaults(
            object,
            &[],
            &[
                ("preemptionPolicy", json!("PreemptLowerPriority")),
                ("globalDefault", json!(false)),
            ],
        ),
        "Namespace" => {
            let name = object.pointer("/metadata/name").cloned().unwrap_or_default();
            set_defaults(
                object,
                &["metadata", "labels"],
                &[("kubernetes.io/metadata.name", name)],
            );
            set_defaults(object, &["spec"], &[("finalizers", json!(["kubernetes"]))]);
        }
        _ => {}
    }
    if let Some(template) = pod_spec(kind, object) {
        fill_pod(template);
    }
}

/// The template of the pods of an object.
fn pod_spec<'a>(kind: &str, object: &'a mut Value) -> Option<&'a mut Value> {
    match kind {
        "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet" | "Job" => object.pointer_mut("/spec/template/spec"),
        "CronJob" => object.pointer_mut("/spec/jobTemplate/spec/template/spec"),
        "Pod" => object.pointer_mut("/spec"),
        _ => None,
    }
}

/// Whether the cluster sets this field itself.
pub(crate) fn is_cluster_assigned(kind: &str, keys: &[&str]) -> bool {
    match (kind, keys) {
        (_, ["status", ..]) => true,
        (
            "Service",
            [
                "spec",
                "clusterIP" | "clusterIPs" | "healthCheckNodePort" | "ipFamilies" | "ipFamilyPolicy",
                ..,
            ],
        )
        | ("Service", ["spec", "ports", "nodePort"])
        | ("PersistentVolumeClaim", ["spec", "volumeName" | "storageClassName"])
        | ("PersistentVolumeClaim" | "Namespace" | "PersistentVolume", ["metadata", "finalizers"])
        | ("ServiceAccount", ["secrets" | "imagePullSecrets"])
        | ("StatefulSet", ["spec", "volumeClaimTemplates", "status", ..])
        | ("StatefulSet", ["spec", "volumeClaimTemplates", "metadata", "creationTimestamp"])
        | ("Pod", ["spec", "nodeName"]) => true,
        // The server and the Job controller add these to every Job.
        ("Job", ["spec", "selector", ..]) => true,
        ("Job", ["spec" | "metadata", rest @ ..]) => {
            rest.last()
                .is_some_and(|key| key.ends_with("controller-uid") || key.ends_with("job-name"))
                || matches!(rest, ["finalizers"])
        }
        _ => keys.last() == Some(&"creationTimestamp"),
    }
}

fn fill_job(spec: Option<&mut Value>) {
    let Some(spec) = spec else { return };
    set_defaults(
        spec,
        &[],
        &[
            ("backoffLimit", json!(6)),
            ("completions", json!(1)),
            ("parallelism", json!(1)),
            ("completionMode", json!("NonIndexed")),
            ("podReplacementPolicy", json!("TerminatingOrFailed")),
            ("manualSelector", json!(false)),
            ("suspend", json!(false)),
        ],
    );
}

fn fill_service(object: &mut Value) {
    set_defaults(
        object,
        &["spec"],
        &[
            ("type", json!("ClusterIP")),
            ("sessionAffinity", json!("None")),
            ("internalTrafficPolicy", json!("Cluster")),
        ],
    );
    let outside = has_string(object, "/spec/type", "LoadBalancer") || has_string(object, "/spec/type", "NodePort");
    if outside {
        set_defaults(object, &["spec"], &[("externalTrafficPolicy", json!("Cluster"))]);
    }
    if has_string(object, "/spec/type", "LoadBalancer") {
        set_defaults(object, &["spec"], &[("allocateLoadBalancerNodePorts", json!(true))]);
    }
    for port in items_mut(object, "/spec/ports") {
        let same = port.get("port").cloned().unwrap_or_default();
        set_defaults(port, &[], &[("protocol", json!("TCP")), ("targetPort", same)]);
    }
}

fn fill_autoscaler(object: &mut Value) {
    set_defaults(object, &["spec"], &[("minReplicas", json!(1))]);
    for (direction, window) in [("scaleUp", Some(0)), ("scaleDown", None)] {
        let Some(rules) = object.pointer_mut("/spec/behavior").and_then(Value::as_object_mut) else {
            return;
        };
        let rules = rules.entry(direction).or_insert_with(|| json!({}));
        set_defaults(rules, &[], &[("selectPolicy", json!("Max"))]);
        if let Some(window) = window {
            set_defaults(rules, &[], &[("stabilizationWindowSeconds", json!(window))]);
        }
        let percent = json!({"type": "Percent", "value": 100, "periodSeconds": 15});
        let policies = match direction {
            "scaleUp" => json!([{"type": "Pods", "value": 4, "periodSeconds": 15}, percent]),
            _ => json!([percent]),
        };
        set_defaults(rules, &[], &[("policies", policies)]);
    }
}

fn fill_pod(spec: &mut Value) {
    set_defaults(
        spec,
        &[],
        &[
            ("restartPolicy", json!("Always")),
            ("terminationGracePeriodSeconds", json!(30)),
            ("dnsPolicy", json!("ClusterFirst")),
            ("schedulerName", json!("default-scheduler")),
            ("securityContext", json!({})),
        ],
    );
    // The deprecated alias gets the same value.
    if let Some(account) = spec.get("serviceAccountName").cloned() {
        set_defaults(spec, &[], &[("serviceAccount", account)]);
    }
    for list in ["/containers", "/initContainers"] {
        items_mut(spec, list).for_each(fill_container);
    }
    items_mut(spec, "/volumes").for_each(fill_volume);
}

fn fill_container(container: &mut Value) {
    let image = container.get("image").and_then(Value::as_str).unwrap_or_default();
    let ImageName { tag, has_digest, .. } = ImageName::parse(image);
    let always = tag == "latest" || tag.is_empty() && !has_digest;
    set_defaults(
        container,
        &[],
        &[
            ("imagePullPolicy", json!(if always { "Always" } else { "IfNotPresent" })),
            ("terminationMessagePath", json!("/dev/termination-log")),
            ("terminationMessagePolicy", json!("File")),
            ("resources", json!({})),
        ],
    );
    for port in items_mut(container, "/ports") {
        set_defaults(port, &[], &[("protocol", json!("TCP"))]);
    }
    for variable in items_mut(container, "/env") {
        if let Some(field) = variable.pointer_mut("/valueFrom/fieldRef") {
            set_defaults(field, &[], &[("apiVersion", json!("v1"))]);
        }
        if let Some(field) = variable.pointer_mut("/valueFrom/resourceFieldRef") {
            set_defaults(field, &[], &[("divisor", json!("0"))]);
        }
    }
    for probe in ["livenessProbe", "readinessProbe", "startupProbe"] {
        let Some(probe) = container.get_mut(probe).filter(|probe| probe.is_object()) else {
            continue;
        };
        // The server takes 0 in a probe as "not set".
        probe
            .as_object_mut()
            .into_iter()
            .for_each(|fields| fields.retain(|_, value| *value != 0));
        set_defaults(
            probe,
            &[],
            &[
                ("timeoutSeconds", json!(1)),
                ("periodSeconds", json!(10)),
                ("successThreshold", json!(1)),
                ("failureThreshold", json!(3)),
            ],
        );
        fill_handler(probe);
    }
    for hook in ["/lifecycle/preStop", "/lifecycle/postStart"] {
        if let Some(hook) = container.pointer_mut(hook) {
            fill_handler(hook);
        }
    }
}

fn fill_handler(handler: &mut Value) {
    if let Some(http) = handler.get_mut("httpGet") {
        set_defaults(http, &[], &[("scheme", json!("HTTP")), ("path", json!("/"))]);
    }
}

fn fill_volume(volume: &mut Value) {
    const MODE: i32 = 0o644;
    for kind in ["configMap", "secret", "projected", "downwardAPI"] {
        if let Some(source) = volume.get_mut(kind) {
            set_defaults(source, &[], &[("defaultMode", json!(MODE))]);
        }
    }
    for source in items_mut(volume, "/projected/sources") {
        if let Some(token) = source.get_mut("serviceAccountToken") {
            set_defaults(token, &[], &[("expirationSeconds", json!(3600))]);
        }
        for item in items_mut(source, "/downwardAPI/items") {
            if let Some(field) = item.get_mut("fieldRef") {
                set_defaults(field, &[], &[("apiVersion", json!("v1"))]);
            }
        }
    }
    for item in items_mut(volume, "/downwardAPI/items") {
        if let Some(field) = item.get_mut("fieldRef") {
            set_defaults(field, &[], &[("apiVersion", json!("v1"))]);
        }
    }
    if let Some(claim) = volume.pointer_mut("/ephemeral/volumeClaimTemplate/spec") {
        set_defaults(claim, &[], &[("volumeMode", json!("Filesystem"))]);
    }
}

/// Sets the absent keys below `path`, creating maps as needed.
fn set_defaults(object: &mut Value, path: &[&str], values: &[(&str, Value)]) {
    let mut here = object;
    for key in path {
        let Some(map) = here.as_object_mut() else { return };
        here = map.entry(*key).or_insert_with(|| Value::Object(Map::new()));
    }
    let Some(map) = here.as_object_mut() else { return };
    for (key, value) in values {
        if map.get(*key).is_none_or(Value::is_null) {
            map.insert((*key).to_owned(), value.clone());
        }
    }
}

fn has_string(object: &Value, pointer: &str, text: &str) -> bool {
    object.pointer(pointer).and_then(Value::as_str) == Some(text)
}

fn items_mut<'a>(object: &'a mut Value, pointer: &str) -> impl Iterator<Item = &'a mut Value> {
    object
        .pointer_mut(pointer)
        .and_then(Value::as_array_mut)
        .into_iter()
        .flatten()
}

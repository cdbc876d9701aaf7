//! Strips the parts of an object that need not be kept: API server defaults, and settings that moved into blueprint
//! fields.

use serde_json::{Map, Value, json};

pub(super) type JsonFields = Map<String, Value>;

/// Takes a map out of another one; an empty one if there is none.
pub(super) fn take_map(from: &mut JsonFields, key: &str) -> JsonFields {
    match from.shift_remove(key) {
        Some(Value::Object(map)) => map,
        _ => JsonFields::new(),
    }
}

/// Takes a value out if it can be read.
pub(super) fn take_if<T>(from: &mut JsonFields, key: &str, read: impl FnOnce(&Value) -> Option<T>) -> Option<T> {
    let value = read(from.get(key)?)?;
    from.shift_remove(key);
    Some(value)
}

/// Puts a value in, unless it is empty.
pub(super) fn insert_nonempty(into: &mut JsonFields, key: &str, value: impl Into<Value>) {
    let value = value.into();
    if !(value.is_null() || value.as_object().is_some_and(Map::is_empty) || value.as_array().is_some_and(Vec::is_empty))
    {
        into.insert(key.to_owned(), value);
    }
}

/// Removes the fields that have these values.
pub(super) fn remove_defaults(map: &mut JsonFields, defaults: &Value) {
    map.retain(|key, value| defaults.get(key) != Some(value));
}

/// In a blueprint, `null` deletes. In an object it says nothing.
pub(super) fn remove_nulls(value: &mut Value) {
    match value {
        Value::Object(map) => {
            map.retain(|_, value| !value.is_null());
            map.values_mut().for_each(remove_nulls);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_nulls),
        _ => {}
    }
}

/// The maps in a list.
pub(super) fn maps_mut<'a>(map: &'a mut JsonFields, key: &str) -> impl Iterator<Item = &'a mut JsonFields> + use<'a> {
    map.get_mut(key)
        .and_then(Value::as_array_mut)
        .into_iter()
        .flatten()
        .filter_map(Value::as_object_mut)
}

/// The labels and annotations of an object, without those that say who applied it and when.
pub(super) fn user_metadata(object: &Value) -> JsonFields {
    const TOOL_PREFIXES: [&str; 9] = [
        "app.kubernetes.io/managed-by",
        "argocd.argoproj.io/tracking-id",
        "batch.kubernetes.io/",
        "controller-uid",
        "deployment.kubernetes.io/",
        "deprecated.daemonset.",
        "hagen.dev/",
        "kubectl.kubernetes.io/",
        "kustomize.toolkit.fluxcd.io/name",
    ];
    let mut kept = JsonFields::new();
    for part in ["labels", "annotations"] {
        let mut own = object["metadata"][part].as_object().cloned().unwrap_or_default();
        own.retain(|key, value| value.is_string() && !TOOL_PREFIXES.iter().any(|start| key.starts_with(start)));
        insert_nonempty(&mut kept, part, own);
    }
    kept
}

/// Removes the defaults of a workload's or a job's `spec`.
pub(super) fn strip_spec_defaults(spec: &mut JsonFields) {
    let defaults = json!({
        "revisionHistoryLimit": 10,
        "progressDeadlineSeconds": 600,
        "strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": "25%", "maxUnavailable": "25%"}},
        "podManagementPolicy": "OrderedReady",
        "persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Retain", "whenScaled": "Retain"},
        "suspend": false,
        "completionMode": "NonIndexed",
        "manualSelector": false,
        "podReplacementPolicy": "TerminatingOrFailed",
    });
    remove_defaults(spec, &defaults);
    remove_defaults(spec, &json!({"strategy": {}}));
    for claim in maps_mut(spec, "volumeClaimTemplates") {
        claim.shift_remove("status");
    }
}

/// Removes the defaults of a pod's `spec` and of its containers.
pub(super) fn strip_pod_defaults(pod: &mut JsonFields) {
    let account = pod.get("serviceAccountName").cloned();
    let defaults = json!({
        "dnsPolicy": "ClusterFirst",
        "restartPolicy": "Always",
        "schedulerName": "default-scheduler",
        "securityContext": {},
        "terminationGracePeriodSeconds": 30,
        "serviceAccount": account,
    });
    remove_defaults(pod, &defaults);
    for key in ["initContainers", "containers"] {
        for container in maps_mut(pod, key) {
            let defaults = json!({
                "terminationMessagePath": "/dev/termination-log",
                "terminationMessagePolicy": "File",
                "resources": {}
            });
            remove_defaults(container, &defaults);
            maps_mut(container, "ports").for_each(|port| remove_defaults(port, &json!({"protocol": "TCP"})));
        }
    }
}

/// Removes the defaults of a Service's `spec`, and the addresses if a server has filled them in.
pub(super) fn strip_service_defaults(spec: &mut JsonFields, is_from_server: bool) {
    let is_headless = spec.get("clusterIP").is_some_and(|address| address == "None");
    spec.retain(|key, _| {
        let is_assigned = matches!(key.as_str(), "clusterIPs" | "ipFamilies" | "healthCheckNodePort")
            || (key == "clusterIP" && !is_headless);
        !(is_from_server && is_assigned)
    });
    let defaults = json!({
        "type": "ClusterIP",
        "sessionAffinity": "None",
        "ipFamilyPolicy": "SingleStack",
        "internalTrafficPolicy": "Cluster",
        "externalTrafficPolicy": "Cluster",
        "allocateLoadBalancerNodePorts": true,
    });
    remove_defaults(spec, &defaults);
    maps_mut(spec, "ports").for_each(|port| remove_defaults(port, &json!({"protocol": "TCP"})));
}

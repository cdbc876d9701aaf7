//! Takes the parts out of an object that need not be kept: what the API server fills in, and what a field of the blueprint says.

use serde_json::{Map, Value, json};

pub(super) type Fields = Map<String, Value>;

/// Takes a map out of another one; an empty one if there is none.
pub(super) fn take(from: &mut Fields, key: &str) -> Fields {
    match from.shift_remove(key) {
        Some(Value::Object(map)) => map,
        _ => Fields::new(),
    }
}

/// Takes a value out if it can be read.
pub(super) fn take_if<T>(from: &mut Fields, key: &str, read: impl FnOnce(&Value) -> Option<T>) -> Option<T> {
    let value = read(from.get(key)?)?;
    from.shift_remove(key);
    Some(value)
}

/// Puts a value in, unless it is empty.
pub(super) fn put(into: &mut Fields, key: &str, value: impl Into<Value>) {
    let value = value.into();
    if !(value.is_null() || value.as_object().is_some_and(Map::is_empty) || value.as_array().is_some_and(Vec::is_empty))
    {
        into.insert(key.to_owned(), value);
    }
}

/// Removes the fields that have these values.
pub(super) fn without(map: &mut Fields, defaults: &Value) {
    map.retain(|key, value| defaults.get(key) != Some(value));
}

/// In a blueprint, `null` deletes. In an object it says nothing.
pub(super) fn without_nulls(value: &mut Value) {
    match value {
        Value::Object(map) => {
            map.retain(|_, value| !value.is_null());
            map.values_mut().for_each(without_nulls);
        }
        Value::Array(items) => items.iter_mut().for_each(without_nulls),
        _ => {}
    }
}

/// The maps in a list.
pub(super) fn each<'a>(map: &'a mut Fields, key: &str) -> impl Iterator<Item = &'a mut Fields> + use<'a> {
    map.get_mut(key).and_then(Value::as_array_mut).into_iter().flatten().filter_map(Value::as_object_mut)
}

/// The labels and annotations of an object, without those that say who applied it and when.
pub(super) fn metadata(object: &Value) -> Fields {
    const OF_TOOLS: [&str; 9] = [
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
    let mut kept = Fields::new();
    for part in ["labels", "annotations"] {
        let mut own = object["metadata"][part].as_object().cloned().unwrap_or_default();
        own.retain(|key, value| value.is_string() && !OF_TOOLS.iter().any(|start| key.starts_with(start)));
        put(&mut kept, part, own);
    }
    kept
}

/// Removes the defaults of a workload's or a job's `spec`.
pub(super) fn plain_spec(spec: &mut Fields) {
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
    without(spec, &defaults);
    without(spec, &json!({"strategy": {}}));
    for claim in each(spec, "volumeClaimTemplates") {
        claim.shift_remove("status");
    }
}

/// Removes the defaults of a pod's `spec` and of its containers.
pub(super) fn plain_pod(pod: &mut Fields) {
    let account = pod.get("serviceAccountName").cloned();
    let defaults = json!({
        "dnsPolicy": "ClusterFirst",
        "restartPolicy": "Always",
        "schedulerName": "default-scheduler",
        "securityContext": {},
        "terminationGracePeriodSeconds": 30,
        "serviceAccount": account,
    });
    without(pod, &defaults);
    for key in ["initContainers", "containers"] {
        for container in each(pod, key) {
            let defaults = json!({"terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File", "resources": {}});
            without(container, &defaults);
            each(container, "ports").for_each(|port| without(port, &json!({"protocol": "TCP"})));
        }
    }
}

/// Removes the defaults of a Service's `spec`, and the addresses if a server has filled them in.
pub(super) fn plain_service(spec: &mut Fields, is_from_server: bool) {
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
    without(spec, &defaults);
    each(spec, "ports").for_each(|port| without(port, &json!({"protocol": "TCP"})));
}

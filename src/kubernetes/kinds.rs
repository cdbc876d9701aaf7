//! The kinds of objects that have pods.

use super::tree::ObjectTree;

/// The groups and kinds that have pods, in the order in which they get a contested name.
pub(crate) const WORKLOADS: [(&str, &str); 10] = [
    ("apps", "Deployment"),
    ("apps", "StatefulSet"),
    ("apps", "DaemonSet"),
    ("argoproj.io", "Rollout"),
    ("apps.openshift.io", "DeploymentConfig"),
    ("batch", "CronJob"),
    ("batch", "Job"),
    ("apps", "ReplicaSet"),
    ("", "ReplicationController"),
    ("", "Pod"),
];

/// The path of a workload's pod template. A Pod is its own.
pub(crate) fn template_path(kind: &str) -> &'static str {
    match kind {
        "Pod" => "",
        "CronJob" => "spec.jobTemplate.spec.template",
        _ => "spec.template",
    }
}

/// The path of a field of the pod's `spec` in a workload.
pub(crate) fn pod_field(kind: &str, field: &str) -> String {
    format!("{}.spec.{field}", template_path(kind))
        .trim_start_matches('.')
        .to_owned()
}

/// Whether objects of a kind have no namespace. Custom kinds of that scope begin with `Cluster` by convention.
pub(crate) fn is_cluster_scoped(kind: &str) -> bool {
    const KINDS: [&str; 25] = [
        "APIService",
        "CSIDriver",
        "CSINode",
        "CustomResourceDefinition",
        "DeviceClass",
        "FlowSchema",
        "GatewayClass",
        "IngressClass",
        "MutatingAdmissionPolicy",
        "MutatingAdmissionPolicyBinding",
        "MutatingWebhookConfiguration",
        "Namespace",
        "Node",
        "PersistentVolume",
        "PriorityClass",
        "PriorityLevelConfiguration",
        "RuntimeClass",
        "StorageClass",
        "ValidatingAdmissionPolicy",
        "ValidatingAdmissionPolicyBinding",
        "ValidatingWebhookConfiguration",
        "VolumeAttachment",
        "VolumeAttributesClass",
        "VolumeSnapshotClass",
        "VolumeSnapshotContent",
    ];
    kind.starts_with("Cluster") && kind != "Cluster" || KINDS.contains(&kind)
}

/// The group is empty for the core API.
pub(crate) fn group_and_kind(object: &serde_json::Value) -> (&str, &str) {
    let (group, _) = object.text("apiVersion").split_once('/').unwrap_or_default();
    (group, object.text("kind"))
}

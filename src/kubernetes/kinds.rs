//! The kinds of objects that have pods.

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

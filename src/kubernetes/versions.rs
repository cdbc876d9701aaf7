//! The built-in API versions of Kubernetes: their kinds, and which versions were removed.

/// A version of an API that a release of Kubernetes removed.
pub(crate) struct RemovedApi {
    /// As `apiVersion` names it.
    version: &'static str,
    /// The kinds that it was removed for.
    kinds: &'static [&'static str],
    /// The minor release that does not have it any more.
    pub since: u32,
    /// `None` if the kind itself was removed.
    pub replacement: Option<&'static str>,
    /// Additional migration advice.
    pub note: &'static str,
}

const fn removed_api(
    version: &'static str,
    kinds: &'static [&'static str],
    since: u32,
    instead: &'static str,
    note: &'static str,
) -> RemovedApi {
    RemovedApi {
        version,
        kinds,
        since,
        replacement: if instead.is_empty() { None } else { Some(instead) },
        note,
    }
}

const WORKLOADS: &[&str] = &["DaemonSet", "Deployment", "ReplicaSet", "StatefulSet"];
const HOOKS: &[&str] = &["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"];
const FLOWS: &[&str] = &["FlowSchema", "PriorityLevelConfiguration"];
const ROLES: &[&str] = &["ClusterRole", "ClusterRoleBinding", "Role", "RoleBinding"];
const STORAGE: &[&str] = &["CSIDriver", "CSINode", "StorageClass", "VolumeAttachment"];
const SELECTOR: &str = ", which requires `spec.selector`";
const BACKENDS: &str =
    ", whose paths have a `pathType` and whose backends are written as `service: {name: …, port: {number: …}}`";
const ADMISSION: &str = "remove it, and use Pod Security admission with namespace labels";

/// All of them, as the migration guide lists them.
static REMOVED_APIS: [RemovedApi; 28] = [
    removed_api(
        "admissionregistration.k8s.io/v1beta1",
        HOOKS,
        22,
        "admissionregistration.k8s.io/v1",
        "",
    ),
    removed_api(
        "apiextensions.k8s.io/v1beta1",
        &["CustomResourceDefinition"],
        22,
        "apiextensions.k8s.io/v1",
        "",
    ),
    removed_api(
        "apiregistration.k8s.io/v1beta1",
        &["APIService"],
        22,
        "apiregistration.k8s.io/v1",
        "",
    ),
    removed_api("apps/v1beta1", WORKLOADS, 16, "apps/v1", SELECTOR),
    removed_api("apps/v1beta2", WORKLOADS, 16, "apps/v1", SELECTOR),
    removed_api(
        "autoscaling/v2beta1",
        &["HorizontalPodAutoscaler"],
        25,
        "autoscaling/v2",
        ", whose metrics have their target value under `target`",
    ),
    removed_api(
        "autoscaling/v2beta2",
        &["HorizontalPodAutoscaler"],
        26,
        "autoscaling/v2",
        "",
    ),
    removed_api("batch/v1beta1", &["CronJob"], 25, "batch/v1", ""),
    removed_api("batch/v2alpha1", &["CronJob"], 21, "batch/v1", ""),
    removed_api(
        "certificates.k8s.io/v1beta1",
        &["CertificateSigningRequest"],
        22,
        "certificates.k8s.io/v1",
        "",
    ),
    removed_api(
        "coordination.k8s.io/v1beta1",
        &["Lease"],
        22,
        "coordination.k8s.io/v1",
        "",
    ),
    removed_api(
        "discovery.k8s.io/v1beta1",
        &["EndpointSlice"],
        25,
        "discovery.k8s.io/v1",
        "",
    ),
    removed_api("events.k8s.io/v1beta1", &["Event"], 25, "events.k8s.io/v1", ""),
    removed_api("extensions/v1beta1", WORKLOADS, 16, "apps/v1", SELECTOR),
    removed_api("extensions/v1beta1", &["NetworkPolicy"], 16, "networking.k8s.io/v1", ""),
    removed_api("extensions/v1beta1", &["Ingress"], 22, "networking.k8s.io/v1", BACKENDS),
    removed_api("extensions/v1beta1", &["PodSecurityPolicy"], 16, "", ADMISSION),
    removed_api(
        "flowcontrol.apiserver.k8s.io/v1beta1",
        FLOWS,
        26,
        "flowcontrol.apiserver.k8s.io/v1",
        "",
    ),
    removed_api(
        "flowcontrol.apiserver.k8s.io/v1beta2",
        FLOWS,
        29,
        "flowcontrol.apiserver.k8s.io/v1",
        "",
    ),
    removed_api(
        "flowcontrol.apiserver.k8s.io/v1beta3",
        FLOWS,
        32,
        "flowcontrol.apiserver.k8s.io/v1",
        "",
    ),
    removed_api(
        "networking.k8s.io/v1beta1",
        &["Ingress"],
        22,
        "networking.k8s.io/v1",
        BACKENDS,
    ),
    removed_api(
        "networking.k8s.io/v1beta1",
        &["IngressClass"],
        22,
        "networking.k8s.io/v1",
        "",
    ),
    removed_api("node.k8s.io/v1beta1", &["RuntimeClass"], 25, "node.k8s.io/v1", ""),
    removed_api("policy/v1beta1", &["PodDisruptionBudget"], 25, "policy/v1", ""),
    removed_api("policy/v1beta1", &["PodSecurityPolicy"], 25, "", ADMISSION),
    removed_api(
        "rbac.authorization.k8s.io/v1beta1",
        ROLES,
        22,
        "rbac.authorization.k8s.io/v1",
        "",
    ),
    removed_api(
        "scheduling.k8s.io/v1beta1",
        &["PriorityClass"],
        22,
        "scheduling.k8s.io/v1",
        "",
    ),
    removed_api("storage.k8s.io/v1beta1", STORAGE, 22, "storage.k8s.io/v1", ""),
];

impl RemovedApi {
    pub(crate) fn find(version: &str, kind: &str) -> Option<&'static Self> {
        REMOVED_APIS
            .iter()
            .find(|gone| gone.version == version && gone.kinds.contains(&kind))
    }
}

/// The kinds that people write, by the version that has them.
pub(crate) static SERVED: [(&str, &[&str]); 14] = [
    (
        "v1",
        &[
            "ConfigMap",
            "Endpoints",
            "LimitRange",
            "Namespace",
            "Node",
            "PersistentVolume",
            "PersistentVolumeClaim",
            "Pod",
            "PodTemplate",
            "ReplicationController",
            "ResourceQuota",
            "Secret",
            "Service",
            "ServiceAccount",
        ],
    ),
    (
        "admissionregistration.k8s.io/v1",
        &[
            "MutatingAdmissionPolicy",
            "MutatingAdmissionPolicyBinding",
            "MutatingWebhookConfiguration",
            "ValidatingAdmissionPolicy",
            "ValidatingAdmissionPolicyBinding",
            "ValidatingWebhookConfiguration",
        ],
    ),
    ("apiextensions.k8s.io/v1", &["CustomResourceDefinition"]),
    (
        "apps/v1",
        &[
            "ControllerRevision",
            "DaemonSet",
            "Deployment",
            "ReplicaSet",
            "StatefulSet",
        ],
    ),
    ("autoscaling/v1", &["HorizontalPodAutoscaler"]),
    ("autoscaling/v2", &["HorizontalPodAutoscaler"]),
    ("batch/v1", &["CronJob", "Job"]),
    ("discovery.k8s.io/v1", &["EndpointSlice"]),
    (
        "networking.k8s.io/v1",
        &["IPAddress", "Ingress", "IngressClass", "NetworkPolicy", "ServiceCIDR"],
    ),
    ("node.k8s.io/v1", &["RuntimeClass"]),
    ("policy/v1", &["Eviction", "PodDisruptionBudget"]),
    ("rbac.authorization.k8s.io/v1", ROLES),
    ("scheduling.k8s.io/v1", &["PriorityClass"]),
    (
        "storage.k8s.io/v1",
        &[
            "CSIDriver",
            "CSINode",
            "CSIStorageCapacity",
            "StorageClass",
            "VolumeAttachment",
            "VolumeAttributesClass",
        ],
    ),
];

/// The newest version that has a kind.
pub(crate) fn current_version(kind: &str) -> Option<&'static str> {
    SERVED
        .iter()
        .rev()
        .find(|(_, kinds)| kinds.contains(&kind))
        .map(|(version, _)| *version)
}

/// Whether Kubernetes has or had a kind of this name.
pub(crate) fn is_built_in(kind: &str) -> bool {
    current_version(kind).is_some() || REMOVED_APIS.iter().any(|removed| removed.kinds.contains(&kind))
}

//! The `kubernetes` block: fields in Kubernetes' own shape, which are laid over the objects of a service.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Fields;

pub(crate) const PROBES: [&str; 3] = ["readinessProbe", "livenessProbe", "startupProbe"];

/// Fields of Kubernetes objects. Maps merge with hagen's, and lists append.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(deny_unknown_fields)]
pub(crate) struct BlockFields {
    /// Labels and annotations of the Deployment, CronJob or Job.
    #[serde(skip_serializing_if = "Fields::is_empty")]
    metadata: Fields,
    /// More fields of its `spec`, such as `timeZone` or `strategy: {type: Recreate}`.
    #[serde(skip_serializing_if = "Fields::is_empty")]
    spec: Fields,
    /// Labels and annotations of the pods.
    #[serde(skip_serializing_if = "Fields::is_empty")]
    pod_metadata: Fields,
    /// More fields of the pod's `spec`, such as `nodeSelector` or `initContainers`. Its `containers` are sidecars.
    #[serde(skip_serializing_if = "Fields::is_empty")]
    pod: Fields,
    /// More fields of the main container, such as `envFrom` or `volumeMounts`.
    #[serde(skip_serializing_if = "Fields::is_empty")]
    pub container: Fields,
    /// More fields of the Service's `spec`. An entry of `ports` replaces hagen's for the same port.
    #[serde(skip_serializing_if = "Fields::is_empty")]
    service: Fields,
    /// Labels and annotations of the Service.
    #[serde(skip_serializing_if = "Fields::is_empty")]
    service_metadata: Fields,
    /// Labels and annotations of the Ingress or HTTPRoute.
    #[serde(skip_serializing_if = "Fields::is_empty")]
    route_metadata: Fields,
    /// The number of nodes that the pods may use, by zone. Without it, node loss and zone loss are UNKNOWN for pods
    /// that select a node pool. Nothing is rendered from this field.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"us-east-1a": 2, "us-east-1b": 2}]))]
    eligible_nodes: BTreeMap<String, u32>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(deny_unknown_fields, extend("examples" = [{"pod": {"nodeSelector": {"pool": "apps"}}}]))]
pub(crate) struct RegionalBlock {
    #[serde(flatten)]
    pub common: BlockFields,
    /// Values for one region, such as an ARN, by the region's name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"us-east-1": {"pod": {"nodeSelector": {"pool": "apps"}}}}]))]
    pub regions: BTreeMap<String, BlockFields>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(deny_unknown_fields, extend("examples" = [{"container": {"workingDir": "/app"}}]))]
pub(crate) struct ServiceBlock {
    #[serde(flatten)]
    pub fields: RegionalBlock,
    /// The parts of the workload that hagen leaves unchanged. `hagen import --managed` writes it.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    #[schemars(extend("examples" = [["probes"]]))]
    pub keep: BTreeSet<KeptPart>,
    /// The references that `hagen import` could not follow, so `needs` may be incomplete. Until this list is empty,
    /// `hagen assess` cannot confirm that the workload and its clients survive the loss of a node, zone or region.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "super::prose::joined")]
    #[schemars(extend("examples" = [["Secret web-env was not read, and may contain an address"]]))]
    pub unread: Vec<String>,
}

/// A part of a service that hagen leaves to you.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum KeptPart {
    /// hagen renders no NetworkPolicy for the pods, and the Service prefers no zone. It needs
    /// `platform.sharedNamespace`.
    Network,
    /// A dependency on a service, on an entry of `stores` or on a CloudNativePG Cluster with `instance.id` sets no
    /// variables, unless the service asks for them.
    Variables,
    /// The ConfigMap with the service's name is yours, so hagen sets the variables in the container. `variables`
    /// implies this if the main container reads that ConfigMap.
    ConfigMap,
    /// The block may name the main container and the Service, set their `app.kubernetes.io` labels, and set the
    /// Service's selector.
    Names,
    /// Containers get only the requests and limits that you set. `hagen assess` counts the default requests.
    Resources,
    /// The main container gets only the probes that you set.
    Probes,
    /// The autoscaler measures the whole pod, and scales at the speed of Kubernetes' defaults.
    Scaling,
    /// The ServiceAccount decides whether the pods mount its token.
    Token,
    /// hagen renders no PodDisruptionBudget.
    DisruptionBudget,
    /// The block may set `priorityClassName`. `hagen assess` then assumes the lowest priority.
    Priority,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum SecurityProfile {
    /// The container runs as `runAsUser`, without capabilities and with a read-only root file system.
    Hardened,
    /// It keeps the image's user, the default capabilities and a writable root. `runAsUser` and `writable` apply only
    /// if you set them.
    Image,
}

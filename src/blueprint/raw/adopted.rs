//! Workloads that ran before hagen, and that it renders as they are.

use std::borrow::Cow;
use std::collections::BTreeMap;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::{ObjectName, SpreadMode};
use crate::kubernetes::pod_group::PodGroup;
use crate::kubernetes::scheduling::{MemberSpread, PlacementRule, PlacementRules, PodDomain, SchedulingFields};
use crate::kubernetes::selector::NAMESPACE_NAME;
use crate::kubernetes::tree::array_or_empty;

/// The remaining fields of an existing workload. hagen then renders the workload only from these fields and the
/// service's explicit settings, and adds none of its own defaults or objects. `hagen import` writes this block.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"container": {"name": "server"}}]))]
#[non_exhaustive]
pub struct Adopted {
    /// The kind of the workload, unless it is a job.
    #[serde(default)]
    pub kind: WorkloadKind,
    /// The kind and name of a workload that hagen assesses, but neither renders nor starts: an operator owns it, or
    /// the blueprint cannot describe it exactly.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::text::LINE), extend("examples" = ["Rollout/web"]))]
    pub(crate) unmanaged: Option<String>,
    /// Whether a route or a load balancer that hagen does not render sends it requests. Only `hagen check` uses this.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) exposed: bool,
    /// The image, if it is not pinned by a digest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::text::LINE), extend("examples" = ["nginx:1.27"]))]
    pub image: Option<String>,
    /// The references that could not be read or resolved, so `needs` may be incomplete. Until this list is empty,
    /// `hagen assess` cannot confirm that the workload and its clients survive the loss of a node, zone or region.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["Secret web-env was not read, and may contain an address"]]))]
    #[serde(deserialize_with = "super::prose::joined")]
    pub(crate) unread: Vec<String>,
    /// The reason why the workload cannot run as it is written. While it is set, no recovery from a lost pod passes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::text::LINE), extend("examples" = ["Deployment web has the error K8126"]))]
    pub(crate) refused: Option<String>,
    /// The order of the environment variables. Kubernetes restarts the pods if it changes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["PORT", "LOG_LEVEL"]]))]
    pub order: Vec<String>,
    /// More fields of the first container.
    #[serde(default, skip_serializing_if = "Fields::is_empty")]
    pub container: Fields,
    /// More fields of the pod's `spec`. Its `containers` follow the first one.
    #[serde(default, skip_serializing_if = "Fields::is_empty")]
    pub pod: Fields,
    /// The pod's labels and annotations, besides `selector`.
    #[serde(default, skip_serializing_if = "Fields::is_empty")]
    pub(crate) pod_metadata: Fields,
    /// The workload's own labels and annotations.
    #[serde(default, skip_serializing_if = "Fields::is_empty")]
    pub metadata: Fields,
    /// More fields of the workload's `spec`.
    #[serde(default, skip_serializing_if = "Fields::is_empty")]
    pub spec: Fields,
    /// More fields of the Service's `spec`. Without it, hagen renders no Service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service: Option<Fields>,
    /// The labels and annotations of the Service.
    #[serde(default, skip_serializing_if = "Fields::is_empty")]
    pub(crate) service_metadata: Fields,
    /// The name of the Service, if it is not that of the workload.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["web-svc"]))]
    pub service_name: Option<ObjectName>,
    /// The name of the autoscaler that sets the replicas. hagen renders it only with `autoscale`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["web-hpa"]))]
    pub autoscaler: Option<ObjectName>,
    /// The labels and annotations of the autoscaler.
    #[serde(default, skip_serializing_if = "Fields::is_empty")]
    pub(crate) autoscaler_metadata: Fields,
    /// The zone and node of each ready pod in the primary region. Only these pods count, and an empty list means that
    /// the workload is down. Without it, `hagen assess` assumes the worst placement that the constraints allow.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [[{"zone": "us-east-1a", "node": "node-1"}]]))]
    pub(crate) places: Option<Vec<crate::blueprint::raw::pod_place::PodPlace>>,
    /// The number of nodes that the pod's `nodeName`, `nodeSelector`, node affinity and tolerations allow, by zone.
    /// Only `hagen assess` uses this field.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"us-east-1a": 2, "us-east-1b": 2}]))]
    pub(crate) eligible_nodes: BTreeMap<String, u32>,
}

/// The kind of a long-running workload.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub enum WorkloadKind {
    /// A Deployment.
    #[default]
    Deployment,
    /// A StatefulSet. `claims` says how its data survives.
    StatefulSet,
    /// A DaemonSet.
    DaemonSet,
}

/// Fields of a Kubernetes object, as Kubernetes spells them. They win over what hagen derives.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Fields(pub Map<String, Value>);

impl Fields {
    /// A field, or null.
    pub(crate) fn field(&self, key: &str) -> &Value {
        self.0.get(key).unwrap_or(&Value::Null)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl JsonSchema for Fields {
    fn schema_name() -> Cow<'static, str> {
        "Fields".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": "object", "x-hagen-patch": true, "examples": [{}]})
    }
}

/// The placement rules in the `spec` of a pod with these labels.
pub(crate) fn placement_rules<'a>(
    pod: &'a Map<String, Value>,
    labels: &Value,
    namespace: &str,
) -> PlacementRules<'a, Value> {
    let field = |key: &str| pod.get(key).unwrap_or(&Value::Null);
    // An import of several namespaces records the namespace of the pods outside the first one as a label.
    let namespace = labels[NAMESPACE_NAME].as_str().unwrap_or(namespace);
    let constraints = array_or_empty(field("topologySpreadConstraints"));
    SchedulingFields::from_parts(field("nodeSelector"), field("affinity"), constraints)
        .rules(&PodGroup::from_template(labels).in_namespace(Some(namespace)))
}

/// The strongest of these rules over `domain`, as a value of `spread`.
pub(crate) fn spread_mode<'r, 'a: 'r>(
    rules: impl IntoIterator<Item = &'r PlacementRule<'a, Value>>,
    domain: PodDomain,
) -> SpreadMode {
    match rules.into_iter().map(|rule| rule.separation(domain).strength).max() {
        Some(MemberSpread::Required) => SpreadMode::Hard,
        Some(MemberSpread::Preferred) => SpreadMode::Soft,
        Some(MemberSpread::Together | MemberSpread::Unconstrained | MemberSpread::Unknown) | None => SpreadMode::None,
    }
}

//! The nodes of the cluster in which adopted workloads run.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::Fields;
use crate::blueprint::names;
use crate::kubernetes::node_selection::{NodeLabel, NodeSelection};
use crate::kubernetes::tree::array_or_empty;

/// The primary region's cluster, as `hagen import` found it. Only `hagen assess` uses it.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"zonesAssumed": true}]))]
pub(crate) struct ObservedCluster {
    /// Whether the region's `zones` are unconfirmed by any node. The assessment then lists them as an assumption.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub zones_assumed: bool,
    /// Whether `free` ignores the pods of other namespaces. The assessment then lists spare capacity as an assumption.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub room_assumed: bool,
    /// The ready nodes. They decide whether the lost pods of a service with `adopted.places` are replaced.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [[{"name": "node-1"}]]))]
    pub nodes: Vec<ObservedNode>,
    /// The nodes that run the API server. If all are lost, no pod is replaced. Default: the control plane survives.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [[{"node": "node-1"}]]))]
    pub control_plane: Vec<super::pod_place::PodPlace>,
}

/// A ready node.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"name": "node-1"}]))]
pub(crate) struct ObservedNode {
    /// The name, as in `adopted.places`.
    #[schemars(regex(pattern = r"^[A-Za-z0-9][-A-Za-z0-9_.]*$"), extend("examples" = ["node-1"]))]
    pub name: String,
    /// The zone. Without it, the node may be lost with any zone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[A-Za-z0-9][-A-Za-z0-9_.]*$"), extend("examples" = ["us-east-1a"]))]
    pub zone: Option<String>,
    /// The labels that selectors and topology keys use, besides the name and the zone.
    #[serde(default, skip_serializing_if = "Fields::is_empty")]
    pub labels: Fields,
    /// The taints, as `KEY=VALUE:EFFECT` or `KEY:EFFECT`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(inner(regex(pattern = r"^[A-Za-z0-9][-A-Za-z0-9_./=:]*$")))]
    #[schemars(extend("examples" = [["pool=gpu:NoSchedule"]]))]
    pub taints: Vec<String>,
    /// The allocatable resources that no pod requests. Without it, spare capacity is an assumption.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub free: Option<NodeRoom>,
    /// The requests of other namespaces' pods that need a new node when this one is lost.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub others: Option<NodeRoom>,
}

/// An amount of a node's resources.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"millicores": 1500, "mebibytes": 4096, "pods": 20}]))]
pub(crate) struct NodeRoom {
    /// The CPU, in thousandths of a core.
    #[schemars(extend("examples" = [1500]))]
    pub millicores: u32,
    /// The memory, in MiB.
    #[schemars(extend("examples" = [4096]))]
    pub mebibytes: u32,
    /// The number of pods.
    #[schemars(extend("examples" = [20]))]
    pub pods: u32,
}

impl NodeRoom {
    /// Reads the quantities that Kubernetes calls `cpu`, `memory` and `pods`.
    pub(crate) fn from_quantities(billionths: impl Fn(&str) -> i128) -> Self {
        let read = |key: &str, unit: i128| {
            u32::try_from(billionths(key).max(0).saturating_add(unit - 1) / unit).unwrap_or(u32::MAX)
        };
        Self {
            millicores: read("cpu", 1_000_000),
            mebibytes: read("memory", 1_000_000_000 << 20),
            pods: read("pods", 1_000_000_000),
        }
    }

    /// Applies an operation to each resource.
    pub(crate) fn combine(self, other: Self, operation: fn(u32, u32) -> u32) -> Self {
        Self {
            millicores: operation(self.millicores, other.millicores),
            mebibytes: operation(self.mebibytes, other.mebibytes),
            pods: operation(self.pods, other.pods),
        }
    }

    pub(crate) fn amounts(self) -> [u64; 3] {
        [self.millicores, self.mebibytes, self.pods].map(u64::from)
    }
}

impl ObservedNode {
    pub(crate) fn label(&self, key: &str) -> Option<&str> {
        match self.labels.field(key).as_str() {
            None if key == names::ZONE => self.zone.as_deref(),
            None if NodeLabel::from_key(key) == NodeLabel::Host => Some(&self.name),
            own => own,
        }
    }

    pub(crate) fn is_selected(&self, selection: &NodeSelection<'_>) -> bool {
        selection.allows(|condition| condition.accepts(self.label(condition.key)))
    }

    /// The first taint that keeps a new pod with these tolerations away.
    pub(crate) fn repelling_taint(&self, tolerations: &Value) -> Option<&str> {
        self.taints.iter().map(String::as_str).find(|taint| {
            let (pair, effect) = taint.rsplit_once(':').unwrap_or((taint, "NoSchedule"));
            let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
            let tolerates = |toleration: &Value| {
                let field = |name: &str| toleration[name].as_str().unwrap_or_default();
                ["", key].contains(&field("key"))
                    && ["", effect].contains(&field("effect"))
                    && (field("operator") == "Exists" || field("value") == value)
            };
            effect != "PreferNoSchedule" && !array_or_empty(tolerations).iter().any(tolerates)
        })
    }
}

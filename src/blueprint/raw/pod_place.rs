//! The zone and node of a running pod or of a store's member.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The zone and node of one pod or instance. An absent field is unknown.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"zone": "us-east-1a", "node": "node-1"}]))]
pub(crate) struct PodPlace {
    /// The zone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[A-Za-z0-9][-A-Za-z0-9_.]*$"), extend("examples" = ["us-east-1a"]))]
    pub zone: Option<String>,
    /// The name of the node or host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[A-Za-z0-9][-A-Za-z0-9_.]*$"), extend("examples" = ["node-1"]))]
    pub node: Option<String>,
}

//! The place and the importance of an external service.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Blueprint, Need};

impl Blueprint {
    /// Whether a need is an external service with `critical: false`.
    pub(crate) fn is_optional(&self, need: &Need) -> bool {
        need.is_external()
            && self
                .spec
                .external
                .get(need.name.as_str())
                .is_some_and(|it| !it.critical)
    }
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct ExternalExtensions {
    /// The region that the service depends on, or `global` if it survives the loss of any of your regions.
    /// Default: the region that its host name contains. Otherwise `hagen assess` assumes that it survives.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[a-z0-9-]+$"), extend("examples" = ["global"]))]
    pub(crate) region: Option<String>,
}

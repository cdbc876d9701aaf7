//! The missed targets that a team lives with for a time.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{LINE, prose};

/// A missed objective that you accept for a limited time. All fields are required.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("examples" = [{
    "scenario": "zone-loss",
    "at": "postgres.main",
    "reason": "a second zone costs more than the outage",
    "owner": "shop-team",
    "until": "2027-06-30"
}]))]
pub(crate) struct AcceptedRisk {
    /// The scenario, by its name in `hagen assess`.
    #[schemars(regex(pattern = LINE), extend("examples" = ["zone-loss"]))]
    pub scenario: String,
    /// The service, datastore or dependency. Services that are down only because they wait for it are covered too.
    #[schemars(regex(pattern = LINE), extend("examples" = ["postgres.main"]))]
    pub at: String,
    /// The reason why the risk is acceptable.
    #[schemars(regex(pattern = prose::PROSE), extend("examples" = ["a second zone costs more than the outage"]))]
    #[serde(deserialize_with = "prose::joined")]
    pub reason: String,
    /// The person or team responsible for the risk.
    #[schemars(regex(pattern = prose::PROSE), extend("examples" = ["shop-team"]))]
    #[serde(deserialize_with = "prose::joined")]
    pub owner: String,
    /// The last day on which it is accepted.
    #[schemars(regex(pattern = r"^[0-9]{4}-[0-9]{2}-[0-9]{2}$"), extend("examples" = ["2027-06-30"]))]
    pub until: String,
}

impl AcceptedRisk {
    pub(crate) fn has_expired(&self, today: &str) -> bool {
        self.until.as_str() < today
    }
}

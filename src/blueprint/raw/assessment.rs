//! The figures that `hagen assess` cannot derive.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::prose;
use crate::blueprint::units::{Duration, Percent};

const DATE: &str = "^[0-9]{4}-[0-9]{2}-[0-9]{2}$";

/// Your own values for `hagen assess`, each with its basis and date.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(
    extend("examples" = [{"constants": {"rollback": {"worst": "4m", "basis": "measured", "date": "2026-11-30"}}}])
)]
pub struct Assessment {
    /// Times that replace hagen's constants, by name. `hagen assess --constants` lists the names.
    /// `NAME/ITEM`, such as `promote/postgres.main`, applies to one item. `step/ID` is a step of `hagen recover`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"rollback": {"worst": "4m", "basis": "measured", "date": "2026-11-30"}}]))]
    pub constants: BTreeMap<String, OwnTime>,
    /// The frequency of each scenario, by its name in `hagen assess`.
    /// Without it, hagen prints no expected downtime.
    /// It applies to each region, datastore or external service of the scenario.
    /// `region-loss/us-east-1` names one of them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"node-loss": {"every": "30d", "basis": "guess", "date": "2026-11-30"}}]))]
    pub frequency: BTreeMap<String, Frequency>,
    /// The availability of components on the request path. It overrides the published availability.
    /// The keys are `dns`, `balancer`, `compute` (the machines of one region), or an item such as `postgres.main`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"compute": {"share": "99.99%", "basis": "guess", "date": "2026-11-30"}}]))]
    pub(crate) service_levels: BTreeMap<String, OwnShare>,
    /// The share of failures that hit redundant regions or fallbacks together. Without it, they count as independent (X-AV-3).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) common_cause: Option<OwnShare>,
    /// The parts of the system that this blueprint leaves out, one sentence each. `hagen import` writes what it could
    /// not read. `hagen assess` lists them as not checked, and its headline is then never green.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["Kafka events: hagen does not know this kind"]]))]
    #[serde(deserialize_with = "prose::joined")]
    pub(crate) unread: Vec<String>,
}

/// The frequency of a scenario.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"every": "30d", "basis": "guess", "date": "2026-11-30"}]))]
pub struct Frequency {
    /// The mean time between two such failures.
    #[schemars(extend("examples" = ["30d"]))]
    pub every: Duration,
    /// The share of requests that fail during the outage. Default: 100%.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub share: Option<Percent>,
    /// The basis of the value.
    pub(crate) basis: Basis,
    /// The day on which you measured, read or estimated it.
    #[schemars(regex(pattern = DATE), extend("examples" = ["2026-11-30"]))]
    pub date: String,
    /// A source that a reader can check.
    #[schemars(regex(pattern = super::prose::PROSE), extend("examples" = ["the incidents of 2026"]))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "super::prose::joined")]
    pub source: Option<String>,
}

/// A percentage with its origin.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"share": "10%", "basis": "guess", "date": "2026-11-30"}]))]
pub(crate) struct OwnShare {
    /// The percentage.
    pub share: Percent,
    /// The basis of the value.
    pub basis: Basis,
    /// The day on which you measured, read or estimated it.
    #[schemars(regex(pattern = DATE), extend("examples" = ["2026-11-30"]))]
    pub date: String,
    /// A source that a reader can check.
    #[schemars(regex(pattern = super::prose::PROSE), extend("examples" = ["the incidents of 2026"]))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "super::prose::joined")]
    pub source: Option<String>,
}

/// A time that replaces a constant.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"worst": "4m", "basis": "measured", "date": "2026-11-30"}]))]
pub struct OwnTime {
    /// The shortest time. Default: `typical`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["1m"]))]
    pub best: Option<Duration>,
    /// The usual time. Default: halfway between `best` and `worst`, or `worst`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["2m"]))]
    pub typical: Option<Duration>,
    /// The longest time. Objectives are compared with it.
    #[schemars(extend("examples" = ["4m"]))]
    pub worst: Duration,
    /// The basis of the value. A verdict says when it depends on an estimate.
    pub(crate) basis: Basis,
    /// The day on which you measured, read or estimated it.
    #[schemars(regex(pattern = DATE))]
    #[schemars(extend("examples" = ["2026-11-30"]))]
    pub date: String,
    /// A source that a reader can check, such as the report of a drill.
    #[schemars(regex(pattern = super::prose::PROSE))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["the drill in November"]))]
    #[serde(deserialize_with = "super::prose::joined")]
    pub source: Option<String>,
}

/// The basis of a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Basis {
    /// A measurement.
    Measured,
    /// The vendor or provider states it.
    Vendor,
    /// An estimate.
    Guess,
}

impl Basis {
    /// As it is written.
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Measured => "measured",
            Self::Vendor => "vendor",
            Self::Guess => "guess",
        }
    }
}

//! The figures that `hagen assess` cannot derive.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::text;
use crate::blueprint::units::Duration;

/// Your own figures for `hagen assess`, each with its basis and date.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"constants": {"rollback": {"worst": "4m", "basis": "measured", "date": "2026-11-30"}}}]))]
pub struct Assessment {
    /// Times that replace hagen's constants, by name. `hagen assess --constants` lists the names.
    /// `NAME/ITEM`, such as `promote/postgres.main`, applies to one item. `step/ID` is a step of `hagen recover`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"rollback": {"worst": "4m", "basis": "measured", "date": "2026-11-30"}}]))]
    pub constants: BTreeMap<String, OwnTime>,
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
    /// The longest time. Targets are compared with it.
    #[schemars(extend("examples" = ["4m"]))]
    pub worst: Duration,
    /// How you know it. A verdict says when it rests on a guess.
    pub basis: Basis,
    /// The day on which you measured, read or guessed it.
    #[schemars(regex(pattern = r"^[0-9]{4}-[0-9]{2}-[0-9]{2}$"))]
    #[schemars(extend("examples" = ["2026-11-30"]))]
    pub date: String,
    /// Where a reader can check it, such as the report of a drill.
    #[schemars(regex(pattern = text::LINE))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["the drill in November"]))]
    pub source: Option<String>,
}

/// How a figure is known.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Basis {
    /// Somebody measured it.
    Measured,
    /// The maker or provider states it.
    Vendor,
    /// Somebody assumes it.
    Guess,
}

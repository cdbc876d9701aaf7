//! An assessment for people and programs.

pub(crate) mod availability;
pub(crate) mod blocks;
pub(crate) mod concerns;
pub(crate) mod derivation;
pub(crate) mod fix_candidate;
pub(crate) mod html;
pub(crate) mod layout;
pub(crate) mod migrations;
pub(crate) mod running;
pub(crate) mod screen;
pub(crate) mod state;
pub(crate) mod summary;
pub(crate) mod table;
pub(crate) mod warnings;
pub(crate) mod what_if;
pub(crate) mod words;

mod long_lists;
mod missing;
mod reasons;
mod references;

use crate::verdict::model::Assessment;

/// The outage and the loss of data in each scenario, compared with the objectives.
#[derive(serde::Serialize, schemars::JsonSchema)]
#[schemars(rename = "Assessment")]
pub(crate) struct AssessmentJson<'a> {
    #[serde(flatten)]
    pub assessment: &'a Assessment,
    /// Only with `--from` or `--live`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub running: Option<&'a running::RunningView>,
}

/// The JSON Schema of `assess --format json`.
pub(crate) fn schema() -> schemars::Schema {
    schemars::generate::SchemaSettings::draft2020_12()
        .for_serialize()
        .into_generator()
        .into_root_schema_for::<AssessmentJson<'_>>()
}

//! A comparison for programs. Its schema is that of the types here.

use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde::Serialize;
use serde_json::Value;

use super::{DiffReport, GateResults};
use crate::diff::handwritten::sides::UncomparedFile;
use crate::diff::regression::Regression;
use crate::diff::{Change, ChangeKind, Comparison, Difference, TimeChange};
use crate::report::place;

/// The output of `hagen diff --format json`.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Report")]
pub(super) struct DiffJson<'a> {
    /// The name of this format. An incompatible format gets another name.
    schema: &'static str,
    /// The differences, by region, file and object.
    pub differences: Vec<DifferenceJson<'a>>,
    /// The number of objects and files that are deployed as rendered.
    same: usize,
    /// The highest risk of all differences; null where there is none.
    risk: Option<&'static str>,
    /// Whether every change of every difference is rated.
    rated: bool,
    /// Messages about sources that could not be read or compared. The rest of the report does not cover them.
    #[serde(rename = "unread")]
    source_errors: &'a [String],
    /// Messages about what the sources do not show.
    pub unknown: &'a [String],
    /// Messages about objects that hagen does not own yet. The first apply takes them over.
    adopted: &'a [String],
    /// Messages about changes that exceed the change budget.
    over_budget: &'a [String],
    /// Notes that are not differences.
    notes: &'a [String],
    /// The changes in recovery times. Empty unless the previous rendered output has them.
    recovery_times: &'a [TimeChange],
    /// The objectives that the change breaks, loosens or removes. Null without `--fail-on-regression`.
    regressions: Option<&'a [Regression]>,
    /// With `--files`: the changed files whose effect was not, or not fully, compared.
    #[serde(rename = "notCompared", skip_serializing_if = "Option::is_none")]
    pub not_compared: Option<&'a [UncomparedFile]>,
}

/// An object, a rule or a file that is not deployed as rendered.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "One")]
pub(super) struct DifferenceJson<'a> {
    /// The region; null for what is global. With `--files`: the environment, if the files describe several.
    region: Option<&'a str>,
    /// The rendered file; or the source that shows the item, if it is no longer rendered. With `--files`: the manifest.
    pub artifact: &'a str,
    /// With `--files`: the line of the most dangerous change in `artifact`. A removal has its line in the old revision.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub line: Option<usize>,
    /// The item, such as `Deployment shop/api`.
    subject: &'a str,
    /// `missing` (to be added), `changed` or `left` (no longer rendered, or removed from the manifests).
    what: &'static str,
    /// The highest risk of its changes.
    risk: &'static str,
    /// Whether all of its changes are rated.
    rated: bool,
    /// The changes. If the whole item differs, there is one change with an empty path; if it moved, there are two.
    changes: Vec<ChangeJson<'a>>,
    /// The previous name, if the item moved.
    #[serde(skip_serializing_if = "Option::is_none")]
    moved_from: Option<&'a str>,
    /// The part of the blueprint that it comes from.
    #[serde(skip_serializing_if = "Option::is_none")]
    from: Option<OriginJson>,
}

/// A value that is different.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Part")]
struct ChangeJson<'a> {
    /// The path of the value: `spec.replicas`.
    at: &'a str,
    /// `missing`, `changed`, `left` or `foreign` (somebody else added it).
    what: &'static str,
    /// The deployed value; credentials are replaced by numbers.
    before: Option<&'a Value>,
    /// The rendered value.
    after: Option<&'a Value>,
    /// The risk of the change: none, metadata, reload, rolling-restart, dns-visible, brief-outage, failover, outage, recreate,
    /// data-loss.
    risk: &'static str,
    /// False if no rule knows the change. Its risk is then data-loss, the highest. With `--files`, it is reload
    /// unless the change may affect data.
    rated: bool,
    /// Whether `--accept-unrated` exempts it from `--max-risk`.
    accepted: bool,
    /// The reason for that risk.
    why: &'a str,
    /// Instructions for the change, if applying the file is not enough.
    #[serde(skip_serializing_if = "Option::is_none")]
    how: Option<&'a str>,
    /// The owner of the deployed value, if it is not hagen.
    #[serde(skip_serializing_if = "Option::is_none")]
    owner: Option<&'a str>,
}

/// A part of the blueprint.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "From")]
struct OriginJson {
    /// The path of the field.
    path: String,
    /// The file, as it was named.
    file: String,
    /// The line, from 1.
    line: usize,
}

/// The JSON Schema of what [`json`] prints.
pub fn schema() -> Value {
    SchemaSettings::draft2020_12()
        .for_serialize()
        .into_generator()
        .into_root_schema_for::<DiffJson<'_>>()
        .to_value()
}

/// For programs.
pub fn json(diff: &DiffReport<'_>, gates: GateResults<'_>) -> String {
    let mut report = DiffJson::new(diff.comparison, diff.unread, gates.regressions);
    for (json, difference) in report.differences.iter_mut().zip(&diff.comparison.differences) {
        json.from = diff
            .locate_origin(difference)
            .map(|(path, file, line)| OriginJson { path, file, line });
    }
    report.to_text()
}

impl<'a> DiffJson<'a> {
    pub(super) fn new(
        comparison: &'a Comparison,
        source_errors: &'a [String],
        regressions: Option<&'a [Regression]>,
    ) -> Self {
        Self {
            schema: "hagen.dev/diff/v1",
            differences: comparison.differences.iter().map(difference_json).collect(),
            same: comparison.same,
            risk: comparison.risk().map(crate::diff::Risk::name),
            rated: comparison.differences.iter().all(Difference::is_rated),
            source_errors,
            unknown: &comparison.unknown,
            adopted: &comparison.adopted,
            over_budget: &comparison.over_budget,
            notes: &comparison.notes,
            recovery_times: &comparison.times,
            regressions,
            not_compared: None,
        }
    }

    pub(super) fn to_text(&self) -> String {
        place::sanitize_json(&serde_json::to_string_pretty(self).unwrap_or_default()) + "\n"
    }
}

fn difference_json(difference: &Difference) -> DifferenceJson<'_> {
    DifferenceJson {
        region: difference.region.as_deref(),
        artifact: &difference.artifact,
        line: None,
        subject: &difference.subject,
        what: difference.what.name(),
        risk: difference.risk().name(),
        rated: difference.is_rated(),
        changes: difference.changes.iter().map(change_json).collect(),
        moved_from: difference.moved_from.as_deref(),
        from: None,
    }
}

fn change_json(change: &Change) -> ChangeJson<'_> {
    ChangeJson {
        at: &change.at,
        what: change.what.name(),
        before: change.before.as_ref(),
        after: change.after.as_ref(),
        risk: change.graded.risk.name(),
        rated: change.graded.is_rated(),
        accepted: change.graded.is_accepted(),
        why: &change.graded.why,
        how: change.graded.how.as_deref(),
        owner: match &change.what {
            ChangeKind::Foreign(owner) => owner.as_deref(),
            _ => change.owner.as_deref(),
        },
    }
}

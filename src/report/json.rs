//! For programs: one JSON document. `version` rises when a field changes its meaning.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde::Serialize;
use serde_json::Value;

use super::coverage::LocatedGap;
use super::{Section, count, count_known, place, waived};
use crate::diagnostics::{BaselineState, Label};

/// The machine-readable results of a command.
#[derive(Serialize, JsonSchema)]
#[schemars(title = "hagen report")]
struct Report<'a> {
    /// The version of this format. It rises when a field changes its meaning or is removed. New fields may appear at any time.
    #[schemars(range(min = 1, max = 1))]
    version: u32,
    /// The number of findings, by level.
    summary: Summary,
    /// The findings: in the order of the environments, and of the places in the blueprint.
    findings: Vec<Finding<'a>>,
    /// The things that `check --files` did not check; absent where there is none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unjudged: Vec<UnjudgedInput<'a>>,
    /// Additional results of the command: `files` and `stale` of `render`.
    #[serde(flatten)]
    more: BTreeMap<&'a str, Value>,
}

#[derive(Serialize, JsonSchema)]
struct Summary {
    /// Findings of level `error` that are not waived and were not there before.
    errors: usize,
    /// Findings of level `warning` that are not waived and were not there before.
    warnings: usize,
    /// Findings of level `info` that are not waived and were not there before.
    infos: usize,
    /// Findings that are waived; absent where there is none.
    #[serde(skip_serializing_if = "is_none")]
    waived: usize,
    /// Findings that were there before, by the baseline or the revision that was compared with; absent where there is none.
    #[serde(skip_serializing_if = "is_none")]
    known: usize,
    /// The length of the list `unjudged`; absent where it is empty.
    #[serde(skip_serializing_if = "is_none")]
    unjudged: usize,
}

#[derive(Serialize, JsonSchema)]
struct UnjudgedInput<'a> {
    /// The class of the gap, such as `kind`, `chart`, `release` or `patch`. docs/gitops.md lists them.
    reason: &'a str,
    /// A short description.
    title: String,
    /// The kind with its API group, the name of the release, the field of the patch or the cause.
    #[serde(skip_serializing_if = "str::is_empty")]
    subject: &'a str,
    /// The file or directory.
    file: &'a str,
    /// The line; 1 for a whole file.
    line: usize,
    /// What to do so that hagen can check it.
    next: &'a str,
}

/// Whether there are none: commands that know no waivers and no baseline say nothing of them.
const fn is_none(count: &usize) -> bool {
    *count == 0
}

#[derive(Serialize, JsonSchema)]
struct Finding<'a> {
    /// The permanent id of the rule or check: `K8012`, `BP004`. `hagen explain ID` describes it.
    id: &'a str,
    /// `error`, `warning` or `info`.
    #[schemars(extend("enum" = ["error", "warning", "info"]))]
    level: &'a str,
    /// A short description of the problem.
    title: &'a str,
    /// The environment that has this finding; absent if the base blueprint has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    environment: Option<&'a str>,
    #[serde(flatten)]
    place: Place<'a>,
    /// The subject of the finding, by names that do not change when lines move: `Deployment/shop/api:spec.replicas`.
    #[serde(skip_serializing_if = "Option::is_none")]
    about: Option<&'a str>,
    /// The reason why it is a problem.
    #[serde(skip_serializing_if = "Option::is_none")]
    why: Option<&'a str>,
    /// The suggested change.
    #[serde(skip_serializing_if = "Option::is_none")]
    fix: Option<&'a str>,
    /// Related places, such as the other side of a conflict.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    related: Vec<Place<'a>>,
    /// The value that `hagen check --fix` writes, if the rule knows it.
    #[serde(skip_serializing_if = "Option::is_none")]
    edit: Option<Edit<'a>>,
    /// The setting that changed the level, if it is not the rule's default.
    #[serde(skip_serializing_if = "Option::is_none")]
    decided: Option<&'a str>,
    /// The waiver that covers the finding. A waived finding does not fail the check.
    #[serde(skip_serializing_if = "Option::is_none")]
    waived: Option<Waived<'a>>,
    /// The state relative to the baseline or revision: `new`, or `unchanged`, which does not fail the check.
    #[serde(rename = "baselineState", skip_serializing_if = "Option::is_none")]
    #[schemars(extend("enum" = ["new", "unchanged"]))]
    baseline_state: Option<&'a str>,
}

#[derive(Serialize, JsonSchema)]
struct Edit<'a> {
    /// The field: `services.api.replicas.min`.
    path: String,
    /// The value as YAML.
    value: &'a str,
}

#[derive(Serialize, JsonSchema)]
struct Waived<'a> {
    /// The reason for accepting the finding.
    reason: &'a str,
    /// The person or team responsible.
    owner: &'a str,
    /// The last day on which it applies: `2027-06-30`.
    until: &'a str,
}

/// A place in a file. Lines and columns are counted from 1, columns in characters.
#[derive(Serialize, JsonSchema)]
struct Place<'a> {
    /// The file, as it was named on the command line; `-` is standard input.
    file: &'a str,
    /// The line of its first character.
    line: usize,
    /// The column of its first character.
    column: usize,
    /// The line of its end.
    #[serde(rename = "endLine")]
    end_line: usize,
    /// The column after its last character.
    #[serde(rename = "endColumn")]
    end_column: usize,
    /// The note on this place.
    #[serde(skip_serializing_if = "str::is_empty")]
    label: &'a str,
}

/// The JSON Schema of these reports.
pub(crate) fn schema() -> Value {
    SchemaSettings::draft2020_12()
        .for_serialize()
        .into_generator()
        .into_root_schema_for::<Report<'_>>()
        .to_value()
}

/// The findings as JSON, and what else a command has to tell.
pub(crate) fn render<'a>(
    sections: &'a [Section<'a>],
    gaps: &'a [LocatedGap],
    more: Option<(&'a str, Value)>,
) -> String {
    let [errors, warnings, infos] = count(sections);
    let findings = sections.iter().flat_map(|section| {
        section.findings.iter().map(|finding| Finding {
            id: &finding.id,
            level: finding.level.name(),
            title: &finding.title,
            environment: section.environment,
            place: label_location(section, &finding.primary),
            about: finding.about.as_deref().filter(|about| !about.is_empty()),
            why: finding.why.as_deref(),
            fix: finding.fix.as_deref(),
            related: finding
                .related
                .iter()
                .map(|label| label_location(section, label))
                .collect(),
            edit: finding.edit.as_ref().map(|edit| Edit {
                path: edit.path.to_string(),
                value: &edit.value,
            }),
            decided: finding.decided.as_deref(),
            waived: finding.waived.as_ref().map(|waived| Waived {
                reason: &waived.reason,
                owner: &waived.owner,
                until: &waived.until,
            }),
            baseline_state: finding.past.map(baseline_state_name),
        })
    });
    let unjudged = gaps.iter().map(|gap| UnjudgedInput {
        reason: gap.reason.name(),
        title: gap.title(),
        subject: &gap.subject,
        file: &gap.file,
        line: gap.line,
        next: gap.next_step(),
    });
    let more = more.into_iter().collect();
    let report = Report {
        version: 1,
        summary: Summary {
            errors,
            warnings,
            infos,
            waived: waived(sections),
            known: count_known(sections),
            unjudged: gaps.len(),
        },
        findings: findings.collect(),
        unjudged: unjudged.collect(),
        more,
    };
    let mut text = place::sanitize_json(&serde_json::to_string_pretty(&report).unwrap_or_default());
    text.push('\n');
    text
}

/// Uses SARIF's names.
pub(super) const fn baseline_state_name(baseline: BaselineState) -> &'static str {
    match baseline {
        BaselineState::New => "new",
        BaselineState::Recorded | BaselineState::Unchanged => "unchanged",
    }
}

fn label_location<'a>(section: &Section<'a>, label: &'a Label) -> Place<'a> {
    let at = place::locate_label(section, label);
    Place {
        file: at.file,
        line: at.line,
        column: at.column,
        end_line: at.end_line,
        end_column: at.end_column,
        label: &label.text,
    }
}

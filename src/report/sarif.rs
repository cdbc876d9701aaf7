//! SARIF 2.1.0: what code scanning reads. Columns are counted in characters, and say so.

use serde_json::{Value, json};

use super::Section;
use super::coverage::LocatedGap;
use super::json::baseline_state_name;
use super::place::{self, fingerprint, locate_label};
use super::rule_description::{RuleDescription, describe_rule};
use crate::diagnostics::{BaselineState, Diagnostic, Label, Level};

const SCHEMA: &str = "https://docs.oasis-open.org/sarif/sarif/v2.1.0/errata01/os/schemas/sarif-schema-2.1.0.json";

/// The findings as one SARIF run.
pub(crate) fn render(sections: &[Section<'_>], gaps: &[LocatedGap]) -> String {
    let mut ids: Vec<&str> = sections
        .iter()
        .flat_map(|section| section.findings)
        .map(|f| &*f.id)
        .collect();
    ids.sort_unstable();
    ids.dedup();
    let rules: Vec<Value> = ids.iter().map(|id| rule_json(&describe_rule(id))).collect();
    let mut results: Vec<Value> = sections
        .iter()
        .flat_map(|section| {
            section
                .findings
                .iter()
                .filter(|finding| place::needs_action(finding))
                .map(|finding| result_json(section, finding, &ids))
        })
        .collect();
    // By the standard all results have a list of suppressions, or none has.
    if results.iter().any(|result| result.get("suppressions").is_some()) {
        results
            .iter_mut()
            .filter(|result| result.get("suppressions").is_none())
            .for_each(|result| {
                result["suppressions"] = json!([]);
            });
    }
    let mut log = json!({
        "$schema": SCHEMA,
        "version": "2.1.0",
        "runs": [{
            "tool": {"driver": {
                "name": "hagen",
                "semanticVersion": env!("CARGO_PKG_VERSION"),
                "rules": rules,
            }},
            "columnKind": "unicodeCodePoints",
            "results": results,
        }],
    });
    if !gaps.is_empty() {
        let notifications: Vec<Value> = gaps.iter().map(notification_json).collect();
        log["runs"][0]["invocations"] =
            json!([{"executionSuccessful": true, "toolExecutionNotifications": notifications}]);
    }
    let mut text = place::sanitize_json(&serde_json::to_string_pretty(&log).unwrap_or_default());
    text.push('\n');
    text
}

/// A gap is a limit of the run. As a result it would open an alert.
fn notification_json(gap: &LocatedGap) -> Value {
    let location = json!({"artifactLocation": {"uri": file_uri(&gap.file)}, "region": {"startLine": gap.line}});
    json!({
        "level": if gap.reason.error_id().is_some() { "warning" } else { "note" },
        "message": {"text": gap.message()},
        "locations": [{"physicalLocation": location}],
        "properties": {"reason": gap.reason.name()},
    })
}

fn rule_json(description: &RuleDescription) -> Value {
    json!({
        "id": description.id,
        "name": description.name,
        "shortDescription": {"text": description.summary},
        "help": {"text": description.fix, "markdown": description.help},
        "properties": {"tags": description.tags},
    })
}

const fn sarif_level(level: Level) -> &'static str {
    match level {
        Level::Error => "error",
        Level::Warning => "warning",
        Level::Info => "note",
    }
}

fn result_json(section: &Section<'_>, finding: &Diagnostic, ids: &[&str]) -> Value {
    let parts = [Some(&finding.title), finding.why.as_ref(), finding.fix.as_ref()];
    let mut message: Vec<String> = parts.into_iter().flatten().cloned().collect();
    if let Some(environment) = section.environment {
        message.insert(1, format!("in the environment `{environment}`"));
    }
    let mut result = json!({
        "ruleId": finding.id,
        "ruleIndex": ids.binary_search(&&*finding.id).unwrap_or_default(),
        "level": sarif_level(finding.level),
        "message": {"text": message.join("\n")},
        "locations": [location_json(section, &finding.primary, None)],
        "partialFingerprints": {"hagen/v1": fingerprint(section, finding)},
    });
    if !finding.related.is_empty() {
        let related = finding
            .related
            .iter()
            .enumerate()
            .map(|(at, label)| location_json(section, label, Some(at)));
        result["relatedLocations"] = related.collect();
    }
    if let Some(waived) = &finding.waived {
        let justification = format!("{} ({}, until {})", waived.reason, waived.owner, waived.until);
        result["suppressions"] = json!([{"kind": "external", "status": "accepted", "justification": justification}]);
    } else if finding.past == Some(BaselineState::Recorded) {
        let justification = "it is in the baseline";
        result["suppressions"] = json!([{"kind": "external", "status": "accepted", "justification": justification}]);
    }
    if let Some(baseline) = finding.past {
        result["baselineState"] = baseline_state_name(baseline).into();
    }
    result
}

fn location_json(section: &Section<'_>, label: &Label, id: Option<usize>) -> Value {
    let at = locate_label(section, label);
    let mut location = json!({
        "physicalLocation": {
            "artifactLocation": {"uri": file_uri(at.file)},
            "region": {
                "startLine": at.line,
                "startColumn": at.column,
                "endLine": at.end_line,
                "endColumn": at.end_column,
            },
        },
    });
    if let Some(id) = id {
        location["id"] = id.into();
    }
    if !label.text.is_empty() {
        location["message"] = json!({"text": label.text});
    }
    location
}

/// A file's name as a URI reference: bytes that mean something in one are escaped.
fn file_uri(file: &str) -> String {
    let mut out = String::from(if file.starts_with('/') { "file://" } else { "" });
    // A colon in the first step would read as a scheme.
    for byte in file.strip_prefix("./").unwrap_or(file).bytes() {
        match byte {
            b'A'..=b'Z' | b'a'..=b'z' | b'0'..=b'9' | b'-' | b'.' | b'_' | b'~' | b'/' => out.push(char::from(byte)),
            _ => out.push_str(&format!("%{byte:02X}")),
        }
    }
    out
}

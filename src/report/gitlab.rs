//! GitLab's Code Quality report: what a merge request shows beside the lines.

use serde_json::{Value, json};

use super::Section;
use super::coverage::{LocatedGap, distinct_gaps};
use super::place::{self, fingerprint, locate_label, needs_action};
use crate::diagnostics::Level;

/// The findings as a Code Quality report; those that are waived or were there before are left out.
pub(crate) fn render(sections: &[Section<'_>], gaps: &[LocatedGap]) -> String {
    let mut issues: Vec<Value> = Vec::new();
    for section in sections {
        for finding in section
            .findings
            .iter()
            .filter(|finding| finding.counts() && needs_action(finding))
        {
            let at = locate_label(section, &finding.primary);
            let severity = match finding.level {
                Level::Error => "critical",
                Level::Warning => "major",
                Level::Info => "info",
            };
            let environment = section
                .environment
                .map(|name| format!(" (in `{name}`)"))
                .unwrap_or_default();
            issues.push(json!({
                "description": format!("{}{environment}", finding.title),
                "check_name": finding.id,
                "fingerprint": fingerprint(section, finding),
                "severity": severity,
                "location": {
                    "path": at.file.strip_prefix("./").unwrap_or(at.file),
                    "lines": {"begin": at.line, "end": at.end_line},
                },
            }));
        }
    }
    for gap in distinct_gaps(gaps) {
        let path = gap.file.strip_prefix("./").unwrap_or(&gap.file);
        issues.push(json!({
            "description": gap.message(),
            "check_name": "not-judged",
            "fingerprint": place::hash_parts(&[gap.reason.name(), &gap.subject, path]),
            "severity": "info",
            "location": {"path": path, "lines": {"begin": gap.line, "end": gap.line}},
        }));
    }
    let mut text = place::sanitize_json(&serde_json::to_string_pretty(&issues).unwrap_or_default());
    text.push('\n');
    text
}

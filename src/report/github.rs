//! Workflow commands of GitHub Actions: annotations in the diff of a pull request.

use std::fmt::Write as _;

use super::coverage::{LocatedGap, group_gaps};
use super::place::{locate_label, needs_action, one_line};
use super::{Places, Section};
use crate::diagnostics::Level;

/// The findings, a command each; those that are waived or were there before are left out.
pub(crate) fn render(sections: &[Section<'_>]) -> String {
    let mut out = String::new();
    for section in sections {
        for finding in section
            .findings
            .iter()
            .filter(|finding| finding.counts() && needs_action(finding))
        {
            let at = locate_label(section, &finding.primary);
            let command = match finding.level {
                Level::Error => "error",
                Level::Warning => "warning",
                Level::Info => "notice",
            };
            // An end column is only understood within one line.
            let columns = if at.line == at.end_line {
                format!(",col={},endColumn={}", at.column, at.end_column)
            } else {
                format!(",endLine={}", at.end_line)
            };
            let mut text = vec![finding.title.clone()];
            text.extend(section.environment.map(|name| format!("in the environment `{name}`")));
            text.extend(finding.why.iter().cloned());
            text.extend(finding.fix.iter().cloned());
            let _ = writeln!(
                out,
                "::{command} file={},line={}{columns},title={}::{}",
                escape_property(at.file.strip_prefix("./").unwrap_or(at.file)),
                at.line,
                escape_property(&finding.id),
                escape_data(&text.join("\n"))
            );
        }
    }
    out
}

/// One notice for each reason why something was not judged, because a step shows only a few annotations.
pub(super) fn render_gaps(gaps: &[LocatedGap], places: Places) -> String {
    let mut out = String::new();
    for group in group_gaps(gaps) {
        let _ = writeln!(
            out,
            "::notice title=Not checked::{}",
            escape_data(&group.sentence(places))
        );
    }
    out
}

/// An error at a line of a file, as a command.
pub fn annotation(file: &str, line: usize, title: &str, text: &str) -> String {
    format!(
        "::error file={},line={line},title={}::{}\n",
        escape_property(file),
        escape_property(title),
        escape_data(text)
    )
}

/// Escapes a command's message so that it stays on one line. Control characters are made visible, because logs keep
/// them.
fn escape_data(text: &str) -> String {
    let escaped = |line: &str| one_line(line).replace('%', "%25");
    text.split('\n')
        .map(|line| escaped(line.strip_suffix('\r').unwrap_or(line)))
        .collect::<Vec<_>>()
        .join("%0A")
}

/// Escapes a property value, where `:` and `,` are also special.
fn escape_property(text: &str) -> String {
    escape_data(text).replace(':', "%3A").replace(',', "%2C")
}

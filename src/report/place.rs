//! Label positions and fingerprints for reports, and escaping of untrusted text.

use std::fmt::Write as _;

use sha2::{Digest, Sha256};

use super::Section;
use crate::diagnostics::{Diagnostic, Label, Level, Place as At};
use crate::rules::policy;

/// A place as people read it: lines and columns from 1, columns in characters.
pub(crate) struct LabelPosition<'a> {
    /// The file's name as it was given; empty when there is none.
    pub file: &'a str,
    /// The first line.
    pub line: usize,
    /// The first column.
    pub column: usize,
    /// The last line.
    pub end_line: usize,
    /// The column behind the last.
    pub end_column: usize,
}

pub(crate) fn locate_label<'a>(section: &Section<'a>, label: &Label) -> LabelPosition<'a> {
    let span = section.document.span(&label.place);
    let Some(source) = section.document.sources.get(span.file as usize) else {
        return LabelPosition {
            file: "",
            line: 1,
            column: 1,
            end_line: 1,
            end_column: 1,
        };
    };
    let start = source.position(span.start);
    let end = source.position(span.end);
    LabelPosition {
        file: &source.name,
        line: start.line,
        column: start.column,
        end_line: end.line,
        end_column: end.column,
    }
}

/// Identifies a finding across runs, even if it moves in its file, by id, blueprint path, environment and file. The
/// title replaces a missing path, and is added for Rego rules, which may report several findings at one path.
pub(crate) fn fingerprint(section: &Section<'_>, finding: &Diagnostic) -> String {
    let at = match &finding.primary.place {
        At::Value(path) | At::Key(path) => path.to_string(),
        At::Span(_) => finding.title.clone(),
    };
    let file = locate_label(section, &finding.primary).file.to_owned();
    let mut parts = vec![&*finding.id, &at, section.environment.unwrap_or_default(), &file];
    if policy::is_rego(&finding.id) {
        parts.push(&finding.title);
    }
    hash_parts(&parts)
}

pub(crate) fn hash_parts(parts: &[&str]) -> String {
    let text = parts.join("\0");
    Sha256::digest(text.as_bytes())
        .iter()
        .take(16)
        .map(|byte| format!("{byte:02x}"))
        .collect()
}

/// Whether a character can control a terminal, end a line or change the writing direction.
pub(crate) fn is_unsafe_char(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Escapes line breaks and other control characters as in a Rust string, so that the text stays on one line.
pub(crate) fn one_line(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        if is_unsafe_char(c) {
            out.extend(c.escape_default())
        } else {
            out.push(c)
        }
    }
    out
}

/// Escapes a multi-line message for logs. A line that starts with `::` or `##`, even after spaces, gets a prefix so
/// that GitHub and Azure runners do not execute it as a command.
pub(crate) fn sanitize_message(text: &str) -> String {
    let is_command = |line: &str| line.trim_start().starts_with("::") || line.trim_start().starts_with("##");
    let shown = |line: &str| format!("{}{}", if is_command(line) { "| " } else { "" }, one_line(line));
    text.lines().map(shown).collect::<Vec<_>>().join("\n")
}

/// Escapes the unsafe characters in serialized JSON, which a log or editor may show verbatim. They occur only in
/// strings, and those below U+0020 are already escaped.
pub(crate) fn sanitize_json(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        if is_unsafe_char(c) && c >= '\u{7f}' {
            let _ = write!(out, "\\u{:04x}", u32::from(c));
        } else {
            out.push(c);
        }
    }
    out
}

/// An info that only says what hagen leaves to others is no annotation.
pub(super) fn needs_action(finding: &Diagnostic) -> bool {
    finding.level != Level::Info || !matches!(&*finding.id, "BP168" | "BP286")
}

#[cfg(test)]
mod tests {
    use super::{one_line, sanitize_json};

    #[test]
    fn control_characters_are_escaped() {
        assert_eq!(
            one_line("a\n::error\r\u{1b}[2J\u{9b}\u{202e}é ok"),
            "a\\n::error\\r\\u{1b}[2J\\u{9b}\\u{202e}é ok"
        );
        let value = serde_json::json!({"a\u{9b}": "b\u{1b}\u{7f}\u{202e}\u{2028}é\n"});
        let text = sanitize_json(&serde_json::to_string_pretty(&value).unwrap());
        assert!(text.chars().all(|c| c == '\n' || !super::is_unsafe_char(c)), "{text:?}");
        assert_eq!(serde_json::from_str::<serde_json::Value>(&text).unwrap(), value);
    }
}

//! Terminal output that was saved under the name of a YAML file.

use crate::diagnostics::{Diagnostic, Level, Place};
use crate::document::{Source, Span};

/// The finding that replaces the syntax error of a file that begins with a command, or with the output of `kubectl
/// describe`.
pub(super) fn detect_saved_output(source: &Source, file: u32) -> Option<Diagnostic> {
    let text = source.text.trim_start();
    let first = text.lines().next()?;
    let command = first
        .rsplit_once("$ ")
        .or_else(|| first.rsplit_once("# "))
        .map_or(first, |(_, command)| command);
    let is_command = !first.starts_with('#')
        && !first.contains(": ")
        && matches!(
            command.split_whitespace().next(),
            Some("cat" | "helm" | "k" | "kubectl" | "oc")
        );
    let is_described = first.starts_with("Name:  ") && text.contains("\nAnnotations:  ");
    if !is_command && !is_described {
        return None;
    }
    // Without the state that a server adds, it may be a manifest that was pasted with its command.
    let level = if is_described || text.contains(" resourceVersion: ") {
        Level::Info
    } else {
        Level::Warning
    };
    let start = (source.text.len() - text.len()) as u32;
    let place = Place::Span(Span {
        file,
        start,
        end: start + first.len() as u32,
    });
    Some(
        Diagnostic::new("BP001", level, place, "this file is saved terminal output, not YAML")
            .label(if is_command {
                "a command"
            } else {
                "the output of `kubectl describe`"
            })
            .because("the file cannot be applied or checked in this form")
            .fix("keep only the YAML, or rename the file to end in `.log`"),
    )
}

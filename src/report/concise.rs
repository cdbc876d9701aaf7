//! One line a finding, as compilers and `grep` write them: what an editor jumps to.

use std::fmt::Write as _;

use super::coverage::{LocatedGap, group_gaps};
use super::place::{locate_label, one_line};
use super::{Places, Section};

/// The findings, a line each: `FILE:LINE:COLUMN: LEVEL[ID]: TITLE`.
pub(crate) fn render(sections: &[Section<'_>]) -> String {
    let mut out = String::new();
    for section in sections {
        let environment = section
            .environment
            .map(|name| format!(" (in `{}`)", one_line(name)))
            .unwrap_or_default();
        for finding in section.findings.iter().filter(|finding| finding.counts()) {
            let at = locate_label(section, &finding.primary);
            let file = one_line(at.file);
            let line = at.line;
            let column = at.column;
            let level = finding.level.name();
            let id = one_line(&finding.id);
            let title = one_line(&finding.title);
            let _ = writeln!(out, "{file}:{line}:{column}: {level}[{id}]: {title}{environment}");
        }
    }
    out
}

/// A line for each reason why something was not judged. It does not begin with a place, so no editor takes it for a
/// finding.
pub(super) fn render_gaps(gaps: &[LocatedGap], places: Places) -> String {
    group_gaps(gaps).map(|group| group.sentence(places) + "\n").collect()
}

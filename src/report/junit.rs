//! JUnit XML: what most CI systems show as tests. A suite for each blueprint and environment; a finding is a case that
//! fails, if the command fails because of it; below the level that fails it is one that passes, with its text; those
//! that are waived or were there before are skipped.

use std::collections::HashMap;
use std::fmt::Write as _;

use super::coverage::{LocatedGap, distinct_gaps};
use super::place::locate_label;
use super::{Section, is_failing};
use crate::diagnostics::Diagnostic;
use crate::document::Source;

/// The findings as test suites.
pub(crate) fn render(sections: &[Section<'_>], gaps: &[LocatedGap]) -> String {
    let mut out = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"hagen check\">\n");
    for section in sections {
        let failures = section.findings.iter().filter(|f| is_failing(section, f)).count();
        let skipped = section.findings.iter().filter(|f| !f.counts()).count();
        // A suite without a case reads as one that did not run.
        let cases = section.findings.len().max(1);
        let subject = suite_name(&section.document.sources);
        let name = section
            .environment
            .map_or_else(|| subject.clone(), |name| format!("{subject} ({name})"));
        let _ = writeln!(
            out,
            "  <testsuite name=\"{}\" tests=\"{cases}\" failures=\"{failures}\" skipped=\"{skipped}\">",
            escaped(&name)
        );
        if section.findings.is_empty() {
            out.push_str("    <testcase classname=\"hagen\" name=\"nothing found\"/>\n");
        }
        let mut seen: HashMap<_, usize> = HashMap::new();
        for finding in section.findings {
            let mut name = case_name(section, finding);
            let count = seen.entry((&finding.id, name.clone())).or_default();
            *count += 1;
            // Readers keep one of the cases that share a name.
            if *count > 1 {
                let _ = write!(name, " ({count})");
            }
            write_case(&mut out, section, finding, &name);
        }
        out.push_str("  </testsuite>\n");
    }
    write_gaps(&mut out, &distinct_gaps(gaps));
    out.push_str("</testsuites>\n");
    out
}

/// Writes a suite with a skipped case for each thing that was not judged.
fn write_gaps(out: &mut String, gaps: &[&LocatedGap]) {
    let count = gaps.len();
    if count == 0 {
        return;
    }
    let _ = writeln!(
        out,
        "  <testsuite name=\"not judged\" tests=\"{count}\" failures=\"0\" skipped=\"{count}\">"
    );
    for gap in gaps {
        let file = escaped(&gap.file);
        let title = escaped(&gap.title());
        let next = escaped(gap.next_step());
        let _ = writeln!(
            out,
            "    <testcase classname=\"not-judged\" name=\"{file}: {title}\" file=\"{file}\" line=\"{}\">\
             <skipped message=\"{next}\"/></testcase>",
            gap.line
        );
    }
    out.push_str("  </testsuite>\n");
}

/// A blueprint's first file, or the common directory of hand-written files.
fn suite_name(sources: &[Source]) -> String {
    let Some((first, rest)) = sources.split_first() else {
        return String::new();
    };
    if rest.is_empty() || first.text.contains("hagen.dev/") {
        return first.name.clone();
    }
    let mut common: Vec<&str> = first.name.split('/').collect();
    common.pop();
    for other in rest {
        let same = common
            .iter()
            .zip(other.name.split('/'))
            .take_while(|(left, other)| *left == other)
            .count();
        common.truncate(same);
    }
    let directory = common.join("/");
    if directory.is_empty() {
        "hand-written files".to_owned()
    } else {
        directory
    }
}

/// The name of a case. It has no line number: CI would show a finding that moved as one test fixed and another one
/// broken.
fn case_name(section: &Section<'_>, finding: &Diagnostic) -> String {
    let parts = [
        locate_label(section, &finding.primary).file,
        finding.about.as_deref().unwrap_or_default(),
        &finding.title,
    ];
    parts
        .into_iter()
        .filter(|part| !part.is_empty())
        .collect::<Vec<_>>()
        .join(": ")
}

fn write_case(out: &mut String, section: &Section<'_>, finding: &Diagnostic, name: &str) {
    let at = locate_label(section, &finding.primary);
    let _ = write!(
        out,
        "    <testcase classname=\"{}\" name=\"{}\" file=\"{}\" line=\"{}\">",
        finding.id,
        escaped(name),
        escaped(at.file),
        at.line
    );
    let text: Vec<&str> = [finding.why.as_deref(), finding.fix.as_deref()]
        .into_iter()
        .flatten()
        .collect();
    let text = escaped(&text.join("\n"));
    let title = escaped(&finding.title);
    let _ = match &finding.waived {
        Some(waived) => write!(
            out,
            "<skipped message=\"{}\"/>",
            escaped(&format!("waived: {}", waived.reason))
        ),
        None if finding.is_known() => write!(out, "<skipped message=\"it was there before\"/>"),
        None if is_failing(section, finding) => {
            write!(
                out,
                "<failure type=\"{}\" message=\"{title}\">{text}</failure>",
                finding.level.name()
            )
        }
        None => write!(out, "<system-out>{}: {text}</system-out>", finding.level.name()),
    };
    out.push_str("</testcase>\n");
}

/// A text as XML 1.0 takes it, in an attribute as well, where a bare line's end becomes a space: what means something
/// is escaped, what no XML may hold or acts on a terminal is replaced.
pub fn escaped(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\'' => out.push_str("&apos;"),
            '\n' => out.push_str("&#10;"),
            '\t' => out.push_str("&#9;"),
            c if super::place::is_unsafe_char(c) || matches!(c, '\u{fffe}' | '\u{ffff}') => out.push('\u{fffd}'),
            c => out.push(c),
        }
    }
    out
}

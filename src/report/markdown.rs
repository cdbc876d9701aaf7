//! Findings as a pull request comment: a summary table first, then collapsible details.

use std::fmt::Write as _;

pub(super) use super::coverage::SkippedFile;
use super::coverage::{LocatedGap, count_gaps, group_gaps, list_skipped_files};
use super::kinds::{self, FindingGroup, SectionFinding};
use super::place::{locate_label, one_line};
use super::{Places, Section, fit, is_failing, summary};
use crate::diagnostics::{Diagnostic, Level};

/// `examples/ci/scripts/judge` looks for these words in the heading, and users have copies of it. With other words,
/// their "May merge" line would no longer mention the gaps.
const GAP_WORDS: &str = "not judged: ";

/// The longest title that the heading quotes, in characters.
const MAX_QUOTED_CHARS: usize = 200;

/// The findings as a page: a table of those that count, a row for each kind, with its reasons and places below, then
/// what is waived. Each of them goes as far as the limit in bytes allows.
pub(crate) fn render(sections: &[Section<'_>], gaps: &[LocatedGap], places: Places, limit: usize) -> String {
    let skipped = list_skipped_files(gaps);
    // With `--since`, a list of the whole repository's gaps would be the same in every comment.
    let gaps = Vec::from_iter(gaps.iter().filter(|gap| gap.changed_files.is_none()).cloned());
    let kinds = kinds::group_findings(sections);

    let mut heading = vec![summary(sections, &[]).trim_end().to_owned()];
    heading.extend(quote_worst(&kinds).filter(|quote| quote.len() <= limit / 2));
    heading.extend(match skipped.len() {
        0 => count_gaps(&gaps).map(|counts| format!("{GAP_WORDS}{counts}")),
        1 => Some(format!("{GAP_WORDS}1 changed file")),
        count => Some(format!("{GAP_WORDS}{count} changed files")),
    });
    let mut out = format!("### hagen check: {}\n", heading.join("; "));
    let skipped = tabulate_skipped_files("checked", &skipped, limit.saturating_sub(out.len()) / 2);

    if !kinds.is_empty() {
        out.push_str("\n| | where | what |\n|---|---|---|\n");
    }
    let mut rows = Vec::new();
    for kind in &kinds {
        let Some((section, finding)) = kind.first() else {
            continue;
        };
        let icon = match finding.level {
            Level::Error => "❌",
            Level::Warning => "⚠️",
            Level::Info => "ℹ️",
        };
        let all: Vec<SectionFinding<'_>> = kind.wordings.iter().flatten().skip(1).copied().collect();
        let more = if all.is_empty() {
            String::new()
        } else {
            format!(" and {}", kinds::count_locations(&all, true))
        };
        rows.push(format!(
            "| {icon} {} | {}{more} | {}{} |\n",
            code_span(&finding.id),
            code_span(&file_and_line(section, finding)),
            escape_text(&finding.title),
            section
                .environment
                .map(|name| format!(" (in {})", code_span(name)))
                .unwrap_or_default()
        ));
    }
    out += &fit::take_fitting(&rows, limit.saturating_sub(out.len() + skipped.len()), |at| {
        format!("| | | and {} more rules |\n", rows.len() - at)
    });
    out += &skipped;

    let mut blocks = vec![String::new(); kinds.len()];
    blocks
        .iter_mut()
        .zip(&kinds)
        .for_each(|(block, kind)| write_details(block, kind, places));
    blocks.extend(render_gaps(&gaps, places));
    blocks.push(render_waivers(sections));
    let rest = |_| "\nMore details do not fit into this comment; `hagen check` prints them.\n".to_owned();
    out += &fit::take_fitting(&blocks, limit.saturating_sub(out.len()), rest);
    out
}

/// The first finding that fails the check, or else the first error or warning.
fn quote_worst(kinds: &[FindingGroup<'_>]) -> Option<String> {
    let findings = || kinds.iter().flat_map(|kind| kind.wordings.iter().flatten());
    let (section, finding) = findings()
        .find(|(section, finding)| is_failing(section, finding))
        .or_else(|| findings().find(|(_, finding)| finding.level != Level::Info))?;

    let mut title: String = finding.title.chars().take(MAX_QUOTED_CHARS).collect();
    if title.len() < finding.title.len() {
        title.push('…');
    }
    let quote = format!(
        "worst: {} {} ({})",
        code_span(&finding.id),
        escape_text(&title),
        code_span(&file_and_line(section, finding))
    );
    // A script would cut the heading at these words, and text from the files would leave its code span.
    Some(quote.replace(GAP_WORDS, &GAP_WORDS.replace(' ', "\u{a0}")))
}

/// The changed files that were not "checked" or not "compared", in at most `room` bytes.
/// `examples/ci/scripts/skipped.awk` joins the tables of both commands.
pub(super) fn tabulate_skipped_files(verb: &str, files: &[SkippedFile], room: usize) -> String {
    let header = format!("\n| changed file that was not {verb} | why | next step |\n|---|---|---|\n");
    let mut rows: Vec<String> = files.iter().map(skipped_row).collect();
    // If the room is short, the names of the files matter more than the causes.
    if header.len() + fit::total_size(&rows) > room {
        for (row, skipped) in rows.iter_mut().zip(files) {
            *row = format!("| {} | | |\n", code_span(&skipped.file));
        }
    }
    let rows = fit::take_fitting(&rows, room.saturating_sub(header.len()), |shown| {
        format!("| and {} more | | |\n", files.len() - shown)
    });
    if rows.is_empty() { rows } else { header + &rows }
}

fn skipped_row(skipped: &SkippedFile) -> String {
    format!(
        "| {} | {} | {} |\n",
        code_span(&skipped.file),
        escape_text(&skipped.cause),
        escape_text(&skipped.next_step)
    )
}

/// A collapsible list for each reason why something was not judged.
fn render_gaps(gaps: &[LocatedGap], places: Places) -> impl Iterator<Item = String> {
    group_gaps(gaps).map(move |group| {
        let lines: Vec<String> = group.lines(places).iter().map(|line| escape_text(line)).collect();
        let heading = group.heading();
        let lines = lines.join("\n- ");
        // The step of a single gap may quote the files.
        let next = if group.first.own_step.is_some() {
            escape_text(group.next_step())
        } else {
            group.next_step().to_owned()
        };
        format!("\n<details><summary>not checked: {heading}</summary>\n\n- {lines}\n\n**Next**: {next}\n\n</details>\n")
    })
}

/// A collapsible table of the waived findings.
fn render_waivers(sections: &[Section<'_>]) -> String {
    let mut out = String::new();
    let waived = filter_findings(sections, |finding| finding.waived.is_some());
    if !waived.is_empty() {
        let _ = write!(out, "\n<details><summary>{} waived</summary>\n\n", waived.len());
        out.push_str("| | where | what | why it is accepted | by | until |\n|---|---|---|---|---|---|\n");
    }
    for (section, finding) in &waived {
        let Some(by) = &finding.waived else { continue };
        let _ = writeln!(
            out,
            "| {} | {} | {} | {} | {} | {} |",
            code_span(&finding.id),
            code_span(&file_and_line(section, finding)),
            escape_text(&finding.title),
            escape_text(&by.reason),
            escape_text(&by.owner),
            escape_text(&by.until)
        );
    }
    if !waived.is_empty() {
        out.push_str("\n</details>\n");
    }
    out
}

/// Writes a group's collapsible details, unless the table already shows everything.
fn write_details(out: &mut String, kind: &FindingGroup<'_>, places: Places) {
    let Some((_, first)) = kind.first() else { return };
    if first.why.is_none() && first.fix.is_none() && kind.count() == 1 {
        return;
    }
    let _ = writeln!(
        out,
        "\n<details><summary><code>{}</code> {}</summary>\n",
        escape_html(&first.id),
        escape_html(&first.title)
    );
    let (others, omitted) = kind.other_wordings(places);
    for (number, findings) in kind.wordings.iter().take(1).chain(others).enumerate() {
        let Some((section, finding)) = findings.first() else {
            continue;
        };
        if number > 0 {
            let _ = writeln!(out, "\n**Also**: {}\n", escape_text(&finding.title));
        }
        let (named, left) = kinds::truncate_locations(findings, places);
        let mut names: Vec<String> = named
            .iter()
            .map(|(section, finding)| code_span(&file_and_line(section, finding)))
            .collect();
        names.extend((left > 0).then(|| format!("and {left} more")));
        let _ = writeln!(out, "{}\n", names.join(", "));
        for label in finding.related.iter().filter(|label| !label.text.is_empty()) {
            let location = locate_label(section, label);
            let _ = writeln!(
                out,
                "- {}: {}",
                code_span(&format!("{}:{}", location.file, location.line)),
                escape_text(&label.text)
            );
        }
        if let Some(why) = &finding.why {
            let _ = writeln!(out, "\n**Why**: {}", escape_text(why));
        }
        if let Some(fix) = &finding.fix {
            let _ = writeln!(out, "\n**Fix**: {}", escape_text(fix));
        }
        if let Some(decided) = &finding.decided {
            let _ = writeln!(out, "\n**Level**: {}", escape_text(decided));
        }
    }
    if omitted > 0 {
        let _ = writeln!(out, "\n{omitted} more findings of this rule have a different message");
    }
    out.push_str("\n</details>\n");
}

fn filter_findings<'a>(
    sections: &'a [Section<'a>],
    wanted: impl Fn(&Diagnostic) -> bool,
) -> Vec<(&'a Section<'a>, &'a Diagnostic)> {
    let mut found: Vec<_> = sections
        .iter()
        .flat_map(|section| section.findings.iter().map(move |finding| (section, finding)))
        .filter(|(_, finding)| wanted(finding))
        .collect();
    found.sort_by_key(|(_, finding)| finding.level);
    found
}

fn file_and_line(section: &Section<'_>, finding: &Diagnostic) -> String {
    let place = locate_label(section, &finding.primary);
    format!("{}:{}", place.file, place.line)
}

/// A text in a cell or a line: nothing in it opens a table, a tag, a link or a mention. Code in single backticks stays
/// code. A run of several would be a fence of its own, which ends where no single one does: it is shown as other
/// quotes, and so is a backtick that is left over.
pub(super) fn escape_text(text: &str) -> String {
    let plain = flatten_lines(text);
    let mut parts: Vec<String> = vec![String::new()];
    let mut rest = plain.as_str();
    while let Some(c) = rest.chars().next() {
        let run = rest.len() - rest.trim_start_matches('`').len();
        match run {
            0 => parts.last_mut().unwrap_or(&mut String::new()).push(c),
            1 => parts.push(String::new()),
            _ => parts
                .last_mut()
                .unwrap_or(&mut String::new())
                .push_str(&"'".repeat(run)),
        }
        rest = &rest[run.max(c.len_utf8())..];
    }
    let mut out = String::with_capacity(text.len());
    let last = parts.len() - 1;
    for (at, part) in parts.iter().enumerate() {
        // Between two backticks, of which the second must be there.
        match at % 2 {
            0 => out.push_str(&escape_prose(part)),
            _ if at < last => out.push_str(&code_span(part)),
            _ => out.push_str(&format!("'{}", escape_prose(part))),
        }
    }
    out
}

/// Escapes text outside code spans.
fn escape_prose(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '|' | '*' | '_' | '[' | ']' | '\\' | '#' | '~' | '$' => {
                out.push('\\');
                out.push(c);
            }
            // Some Markdown renderers do not support backslash escapes for these.
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '&' => out.push_str("&amp;"),
            // A mention would notify that user on every run.
            '@' => out.push_str("@\u{200b}"),
            c => out.push(c),
        }
    }
    out
}

/// Joins lines and escapes control characters.
fn flatten_lines(text: &str) -> String {
    text.lines().map(one_line).collect::<Vec<_>>().join(" ")
}

/// A text in an HTML element.
pub(super) fn escape_html(text: &str) -> String {
    flatten_lines(text)
        .replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
        .replace('@', "@\u{200b}")
}

/// A name as code.
pub(super) fn code_span(text: &str) -> String {
    // Nothing between two backticks would be a fence of two.
    let text = if text.is_empty() { " " } else { text };
    format!("`{}`", one_line(text).replace('`', "'").replace('|', "\\|"))
}

#[cfg(test)]
mod tests {
    use super::{code_span, escape_text};

    #[test]
    fn nothing_gets_out_of_its_code() {
        assert_eq!(
            escape_text("the path `/a|b` is <not> & @known"),
            "the path `/a\\|b` is &lt;not&gt; &amp; @\u{200b}known"
        );
        for value in [
            "``<img src=x> @acme/all",
            "`` ` <img>",
            "`",
            "``",
            "```",
            "a` <b> `c",
            "a\\` <b>",
            "\\``<b>",
        ] {
            let shown = escape_text(&format!("`{value}` is no path"));
            assert!(!shown.contains("``"), "{shown}");
            // CommonMark pairs single backticks, and knows no escapes within.
            let outside: String = shown.split('`').step_by(2).collect();
            assert!(
                shown.matches('`').count().is_multiple_of(2) && !outside.contains('<'),
                "{shown}"
            );
            assert!(!outside.replace("@\u{200b}", "").contains('@'), "{shown}");
        }
        assert_eq!(code_span("a\n`b`\u{1b}"), "`a\\n'b'\\u{1b}`");
    }
}

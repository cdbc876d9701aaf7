//! Headings, tables and sentences, which a terminal, Markdown and the page each print in their own way.

use super::layout::{COLUMNS, align_columns, wrap_text};
use super::words::capitalize;
use crate::report::markdown;
use crate::verdict::standing::Standing;

pub(super) const FIXES_HEADING: &str = "Fix first";

/// One thing that needs attention, with its reasons.
pub(crate) struct ReportPoint {
    pub label: &'static str,
    /// The standing whose colour the label has.
    pub tone: Standing,
    /// The part of the page that has the working.
    pub anchor: &'static str,
    pub title: String,
    pub text: String,
    /// Each entry has one or more lines.
    pub details: Vec<Vec<String>>,
}

/// One entry of the list of fixes on the first screen.
pub(crate) struct ReportFix {
    pub label: &'static str,
    /// The standing whose colour the label has.
    pub tone: Standing,
    /// The part of the HTML report that has the calculation.
    pub anchor: &'static str,
    pub title: &'static str,
    pub items: Vec<String>,
    pub problem: String,
    pub advice: String,
    pub location: Option<String>,
}

/// A table cell that the HTML report can colour.
pub(crate) struct VerdictCell {
    pub text: String,
    pub tone: Option<Standing>,
}

impl VerdictCell {
    pub(super) fn plain(text: &str) -> Self {
        Self {
            text: text.to_owned(),
            tone: None,
        }
    }

    pub(super) fn coloured(text: &str, tone: Standing) -> Self {
        Self {
            text: text.to_owned(),
            tone: Some(tone),
        }
    }
}

pub(super) fn cell_texts(rows: &[Vec<VerdictCell>]) -> Vec<Vec<String>> {
    let texts = |row: &Vec<VerdictCell>| row.iter().map(|cell| cell.text.clone()).collect();
    rows.iter().map(texts).collect()
}

pub(crate) enum ReportBlock {
    Heading(String),
    Text(String),
    List(Vec<String>),
    Points(Vec<ReportPoint>),
    /// Lines to paste, which are never wrapped.
    Yaml(Vec<String>),
    /// A sentence, and the shell command that it introduces. The command is never wrapped.
    Command(String, String),
    /// The first row is the head.
    Table(Vec<Vec<String>>),
    /// A table with coloured cells. The first row is the head.
    Verdicts(Vec<Vec<VerdictCell>>),
    /// A numbered list under [`FIXES_HEADING`].
    Fixes(Vec<ReportFix>),
}

impl ReportBlock {
    pub(crate) fn table(head: &[&str], rows: impl IntoIterator<Item = Vec<String>>) -> Self {
        Self::Table(
            [head.iter().map(ToString::to_string).collect()]
                .into_iter()
                .chain(rows)
                .collect(),
        )
    }

    /// The block below a heading, or nothing if it is empty.
    pub(super) fn with_heading(self, heading: &str) -> Vec<Self> {
        if self.is_empty() {
            Vec::new()
        } else {
            vec![Self::Heading(heading.to_owned()), self]
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        match self {
            Self::Heading(text) | Self::Text(text) | Self::Command(_, text) => text.is_empty(),
            Self::List(items) | Self::Yaml(items) => items.is_empty(),
            Self::Points(points) => points.is_empty(),
            Self::Table(rows) => rows.len() < 2,
            Self::Verdicts(rows) => rows.len() < 2,
            Self::Fixes(fixes) => fixes.is_empty(),
        }
    }
}

fn point_text((number, point): (usize, &ReportPoint)) -> Vec<String> {
    let marker = format!("{number}. ");
    let indent = " ".repeat(marker.len());
    let head = format!("[{}] {}. {}", point.label, capitalize(&point.title), point.text);
    let bullet = format!("{indent}- ");
    let blank = format!("{indent}  ");
    let lines = point.details.iter().flat_map(|entry| entry.iter().enumerate());
    let details = lines.flat_map(|(at, line)| wrap_text(line, if at == 0 { &bullet } else { &blank }, &blank));
    wrap_text(head.trim_end(), &marker, &indent)
        .into_iter()
        .chain(details)
        .collect()
}

fn point_markdown((number, point): (usize, &ReportPoint)) -> Vec<String> {
    let label = markdown::escape_text(point.label);
    let title = markdown::escape_text(&capitalize(&point.title));
    let text = markdown::escape_text(&point.text);
    let lines = point.details.iter().flat_map(|entry| entry.iter().enumerate());
    let details = lines.map(|(at, line)| format!("{}- {}", "    ".repeat(1 + at.min(1)), markdown::escape_text(line)));
    [format!("{number}. **{label}** {title}. {text}")]
        .into_iter()
        .chain(details)
        .collect()
}

fn fixes_text(fixes: &[ReportFix]) -> Vec<String> {
    let mut lines = vec![FIXES_HEADING.to_owned()];
    for (number, fix) in (1..).zip(fixes) {
        let head = format!("[{}] {}: {}", fix.label, capitalize(fix.title), fix.problem);
        lines.extend(wrap_text(&head, &format!("{number}. "), "   "));
        lines.extend(wrap_text(&fix.advice, "   ", "   "));
        if let Some(location) = &fix.location {
            lines.extend(wrap_text(location, "   → ", "     "));
        }
    }
    lines
}

fn fixes_markdown(fixes: &[ReportFix]) -> Vec<String> {
    let mut lines = vec![format!("#### {FIXES_HEADING}"), String::new()];
    for (number, fix) in (1..).zip(fixes) {
        let label = markdown::escape_text(fix.label);
        let problem = markdown::escape_text(&fix.problem);
        lines.push(format!("{number}. **{label}** {}: {problem}", capitalize(fix.title)));
        for detail in [&fix.advice].into_iter().chain(&fix.location) {
            lines.push(format!("    - {}", markdown::escape_text(detail)));
        }
    }
    lines
}

fn table_markdown(rows: &[Vec<String>]) -> Vec<String> {
    let mut lines = Vec::new();
    for row in rows {
        let cells = Vec::from_iter(row.iter().map(|cell| markdown::escape_text(cell)));
        lines.push(format!("| {} |", cells.join(" | ")));
    }
    lines.insert(1, format!("|{}", "---|".repeat(rows[0].len())));
    lines
}

fn join_blocks(blocks: &[ReportBlock], lines: impl Fn(&ReportBlock) -> Vec<String>) -> String {
    blocks
        .iter()
        .filter(|block| !block.is_empty())
        .map(|block| lines(block).join("\n") + "\n")
        .collect::<Vec<_>>()
        .join("\n")
}

pub(crate) fn render_text(blocks: &[ReportBlock]) -> String {
    join_blocks(blocks, |block| match block {
        ReportBlock::Heading(text) => [
            wrap_text(text, "", ""),
            vec!["─".repeat(text.chars().count().min(COLUMNS))],
        ]
        .concat(),
        ReportBlock::Text(text) => wrap_text(text, "", ""),
        ReportBlock::List(items) => items.iter().flat_map(|item| wrap_text(item, "- ", "  ")).collect(),
        ReportBlock::Points(points) => (1..).zip(points).flat_map(point_text).collect(),
        ReportBlock::Yaml(lines) => lines.clone(),
        ReportBlock::Command(text, command) => [wrap_text(text, "", ""), vec![format!("  {command}")]].concat(),
        ReportBlock::Table(rows) => align_columns(rows),
        ReportBlock::Verdicts(rows) => align_columns(&cell_texts(rows)),
        ReportBlock::Fixes(fixes) => fixes_text(fixes),
    })
}

pub(crate) fn render_markdown(blocks: &[ReportBlock]) -> String {
    join_blocks(blocks, |block| match block {
        ReportBlock::Heading(text) => vec![format!("### {}", markdown::escape_text(text))],
        ReportBlock::Text(text) => vec![markdown::escape_text(text)],
        ReportBlock::List(items) => items
            .iter()
            .map(|item| format!("- {}", markdown::escape_text(item)))
            .collect(),
        ReportBlock::Points(points) => (1..).zip(points).flat_map(point_markdown).collect(),
        ReportBlock::Yaml(lines) => vec![format!("```yaml\n{}\n```", lines.join("\n"))],
        ReportBlock::Command(text, command) => {
            vec![format!("{}\n\n```sh\n{command}\n```", markdown::escape_text(text))]
        }
        ReportBlock::Table(rows) => table_markdown(rows),
        ReportBlock::Verdicts(rows) => table_markdown(&cell_texts(rows)),
        ReportBlock::Fixes(fixes) => fixes_markdown(fixes),
    })
}

//! Headings, tables and sentences, which a terminal, Markdown and the page each print in their own way.

use super::layout::{COLUMNS, align_columns, wrap_text};
use super::words::capitalize;
use crate::report::markdown;
use crate::verdict::model::Verdict;

/// One thing that needs attention, with its reasons.
pub(crate) struct ReportPoint {
    pub label: &'static str,
    /// The verdict whose colour the label has.
    pub tone: Verdict,
    /// The part of the page that has the working.
    pub anchor: &'static str,
    pub title: String,
    pub text: String,
    /// Each entry has one or more lines.
    pub details: Vec<Vec<String>>,
}

pub(crate) enum ReportBlock {
    Heading(String),
    Text(String),
    List(Vec<String>),
    Points(Vec<ReportPoint>),
    /// Lines to paste, which are never wrapped.
    Yaml(Vec<String>),
    /// The first row is the head.
    Table(Vec<Vec<String>>),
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
            Self::Heading(text) | Self::Text(text) => text.is_empty(),
            Self::List(items) | Self::Yaml(items) => items.is_empty(),
            Self::Points(points) => points.is_empty(),
            Self::Table(rows) => rows.len() < 2,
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
    let [title, text] = [&capitalize(&point.title), &point.text].map(|text| markdown::escape_text(text));
    let lines = point.details.iter().flat_map(|entry| entry.iter().enumerate());
    let details = lines.map(|(at, line)| format!("{}- {}", "    ".repeat(1 + at.min(1)), markdown::escape_text(line)));
    [format!("{number}. **{}** {title}. {text}", point.label)]
        .into_iter()
        .chain(details)
        .collect()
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
        ReportBlock::Table(rows) => align_columns(rows),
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
        ReportBlock::Table(rows) => {
            let line = |row: &Vec<String>| {
                format!(
                    "| {} |",
                    row.iter()
                        .map(|cell| markdown::escape_text(cell))
                        .collect::<Vec<_>>()
                        .join(" | ")
                )
            };
            let mut lines: Vec<String> = rows.iter().map(line).collect();
            lines.insert(1, format!("|{}", "---|".repeat(rows[0].len())));
            lines
        }
    })
}

pub(super) const MAX_FIXES: usize = 3;

/// The parts of the full report that the first screen abridges.
pub(crate) struct ScreenEnding {
    pub fixes: Vec<ReportPoint>,
    pub unjudged: Vec<String>,
    pub assumed: Vec<String>,
}

//! Headings, tables and sentences, which a terminal, Markdown and the page each print in their own way.

use crate::report::markdown;

#[derive(PartialEq, Eq)]
pub enum Block {
    Heading(String),
    Text(String),
    List(Vec<String>),
    /// The first row is the head.
    Table(Vec<Vec<String>>),
}

impl Block {
    pub fn table(head: &[&str], rows: impl IntoIterator<Item = Vec<String>>) -> Self {
        Self::Table([head.iter().map(ToString::to_string).collect()].into_iter().chain(rows).collect())
    }

    pub(super) fn is_empty(&self) -> bool {
        match self {
            Self::Heading(text) | Self::Text(text) => text.is_empty(),
            Self::List(items) => items.is_empty(),
            Self::Table(rows) => rows.len() < 2,
        }
    }
}

fn aligned(rows: &[Vec<String>]) -> Vec<String> {
    let width = |at: usize| rows.iter().map(|row| row[at].chars().count()).max().unwrap_or_default();
    let widths: Vec<usize> = (0..rows[0].len()).map(width).collect();
    let line = |row: &Vec<String>| {
        let cells =
            row.iter().zip(&widths).map(|(cell, width)| cell.clone() + &" ".repeat(width + 2 - cell.chars().count()));
        cells.collect::<String>().trim_end().to_owned()
    };
    rows.iter().map(line).collect()
}

fn joined(blocks: &[Block], lines: impl Fn(&Block) -> Vec<String>) -> String {
    blocks
        .iter()
        .filter(|block| !block.is_empty())
        .map(|block| lines(block).join("\n") + "\n")
        .collect::<Vec<_>>()
        .join("\n")
}

pub fn text(blocks: &[Block]) -> String {
    joined(blocks, |block| match block {
        Block::Heading(text) => vec![text.clone(), "─".repeat(text.chars().count().min(100))],
        Block::Text(text) => vec![text.clone()],
        Block::List(items) => items.iter().map(|item| format!("- {item}")).collect(),
        Block::Table(rows) => aligned(rows),
    })
}

pub fn markdown(blocks: &[Block]) -> String {
    joined(blocks, |block| match block {
        Block::Heading(text) => vec![format!("### {}", markdown::text(text))],
        Block::Text(text) => vec![markdown::text(text)],
        Block::List(items) => items.iter().map(|item| format!("- {}", markdown::text(item))).collect(),
        Block::Table(rows) => {
            let line = |row: &Vec<String>| {
                format!("| {} |", row.iter().map(|cell| markdown::text(cell)).collect::<Vec<_>>().join(" | "))
            };
            let mut lines: Vec<String> = rows.iter().map(line).collect();
            lines.insert(1, format!("|{}", "---|".repeat(rows[0].len())));
            lines
        }
    })
}

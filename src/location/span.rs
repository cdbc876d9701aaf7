//! Source locations: byte offsets and their conversion to lines and columns.

use std::sync::OnceLock;

/// A range of bytes in one of the files that were read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Span {
    /// The index of the file.
    pub file: u32,
    /// The first byte.
    pub start: u32,
    /// One past the last byte.
    pub end: u32,
}

/// A file that was read.
#[derive(Debug, Clone)]
pub struct Source {
    /// The name as the user wrote it; `-` is standard input.
    pub name: String,
    /// The contents.
    pub text: String,
    lines: OnceLock<Vec<u32>>,
    /// The offsets of UTF-8 continuation bytes. They give a column without scanning the line, which may be the whole
    /// file.
    continuation_bytes: Vec<u32>,
    /// The offset of the first carriage return that was read as a line feed.
    first_converted_return: Option<u32>,
}

/// The offsets of the carriage returns that no line feed follows, not even behind further ones.
fn bare_returns(text: &str) -> impl Iterator<Item = usize> {
    text.match_indices('\r')
        .map(|(at, _)| at)
        .filter(|at| !text[at + 1..].starts_with(['\r', '\n']))
}

/// A place as people read it, counted from 1; columns count characters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct LineColumn {
    /// The line.
    pub line: usize,
    /// The column.
    pub column: usize,
}

impl Source {
    /// A file with its text. If most lines end in a carriage return alone, they get line feeds; no offset changes.
    pub fn new(name: impl Into<String>, text: impl Into<String>) -> Self {
        let mut text: String = text.into();
        let first = bare_returns(&text)
            .next()
            .filter(|_| bare_returns(&text).count() > text.matches('\n').count());
        if first.is_some() {
            text = text
                .split("\r\n")
                .map(|part| part.replace('\r', "\n"))
                .collect::<Vec<_>>()
                .join("\r\n");
        }
        let searched = if text.is_ascii() { 0 } else { text.len() as u32 };
        let continuation_bytes = (0..searched)
            .filter(|at| !text.is_char_boundary(*at as usize))
            .collect();
        let first_converted_return = first.map(|at| at as u32);
        Self {
            name: name.into(),
            text,
            lines: OnceLock::new(),
            continuation_bytes,
            first_converted_return,
        }
    }

    /// The offset of the first line end, if the file ended its lines with carriage returns alone.
    pub(crate) const fn first_converted_return(&self) -> Option<u32> {
        self.first_converted_return
    }

    /// The offsets of single carriage returns inside the lines of any other file.
    pub(crate) fn stray_returns(&self) -> impl Iterator<Item = usize> {
        bare_returns(&self.text)
    }

    /// Computed lazily, since most files have no finding.
    fn line_starts(&self) -> &[u32] {
        let later = || self.text.match_indices('\n').map(|(at, _)| at as u32 + 1);
        self.lines.get_or_init(|| std::iter::once(0).chain(later()).collect())
    }

    /// The line and column of a byte.
    pub fn position(&self, offset: u32) -> LineColumn {
        let offset = offset.min(self.text.len() as u32);
        let line = self.line_starts().partition_point(|start| *start <= offset).max(1);
        let characters = |end: u32| end as usize - self.continuation_bytes.partition_point(|tail| *tail < end);
        LineColumn {
            line,
            column: characters(offset) - characters(self.line_starts()[line - 1]) + 1,
        }
    }

    /// The range of bytes of the lines that a span touches, with so many lines before and after, and the number of the
    /// first.
    pub(crate) fn window(&self, span: Span, around: usize) -> (std::ops::Range<usize>, usize) {
        let last = self.line_starts().len();
        let line_of = |offset: u32| self.line_starts().partition_point(|start| *start <= offset).max(1);
        let first = line_of(span.start).saturating_sub(around).max(1);
        let until = (line_of(span.end.max(span.start)) + around).min(last);
        let end = if until < last {
            self.line_starts()[until] as usize
        } else {
            self.text.len()
        };
        (self.line_starts()[first - 1] as usize..end, first)
    }
}

//! Where something stands in a file: byte offsets, and the lines and columns that people read.
//! The only arithmetic on offsets.

use std::sync::OnceLock;

/// A range of bytes in one of the files that were read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Span {
    /// The index of the file.
    pub file: u32,
    /// The first byte.
    pub start: u32,
    /// The byte behind the last.
    pub end: u32,
}

/// A file that was read.
#[derive(Debug, Clone)]
pub struct Source {
    /// Its name as the user wrote it; `-` is standard input.
    pub name: String,
    /// Its text.
    pub text: String,
    lines: OnceLock<Vec<u32>>,
    /// The bytes that go on with a character: a column is found by them without walking a line, which may be the whole file.
    tails: Vec<u32>,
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
    /// A file with its text.
    pub fn new(name: impl Into<String>, text: impl Into<String>) -> Self {
        let text = text.into();
        let searched = if text.is_ascii() { 0 } else { text.len() as u32 };
        let tails = (0..searched).filter(|at| !text.is_char_boundary(*at as usize)).collect();
        Self { name: name.into(), text, lines: OnceLock::new(), tails }
    }

    /// Where each line begins. Most files have no finding, so nobody asks.
    fn lines(&self) -> &[u32] {
        let later = || self.text.match_indices('\n').map(|(at, _)| at as u32 + 1);
        self.lines.get_or_init(|| std::iter::once(0).chain(later()).collect())
    }

    /// The line and column of a byte.
    pub fn position(&self, offset: u32) -> LineColumn {
        let offset = offset.min(self.text.len() as u32);
        let line = self.lines().partition_point(|start| *start <= offset).max(1);
        let characters = |end: u32| end as usize - self.tails.partition_point(|tail| *tail < end);
        LineColumn { line, column: characters(offset) - characters(self.lines()[line - 1]) + 1 }
    }

    /// The range of bytes of the lines that a span touches, with so many lines before and after, and the number of the first.
    pub fn window(&self, span: Span, around: usize) -> (std::ops::Range<usize>, usize) {
        let last = self.lines().len();
        let line_of = |offset: u32| self.lines().partition_point(|start| *start <= offset).max(1);
        let first = line_of(span.start).saturating_sub(around).max(1);
        let until = (line_of(span.end.max(span.start)) + around).min(last);
        let end = if until < last { self.lines()[until] as usize } else { self.text.len() };
        (self.lines()[first - 1] as usize..end, first)
    }
}

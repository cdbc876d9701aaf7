//! Where each value of a YAML file begins and ends, with its brackets, and where the comments are.
//!
//! The spans of a [`Node`](super::Node) serve messages: they leave out closing brackets, and an alias has the span of
//! its anchor. An edit needs the exact text.

use std::ops::Range;

use granit_parser::{Event, ScalarStyle, StructureStyle};

use super::loose_yaml::new_parser;

pub(super) struct YamlLayout {
    pub root: WrittenValue,
    pub comments: Vec<Range<usize>>,
    /// The text with spaces in place of its comments, so that a search for punctuation finds none in a comment.
    pub code: String,
}

pub(super) struct WrittenValue {
    pub range: Range<usize>,
    pub form: WrittenForm,
}

pub(super) enum WrittenForm {
    /// A scalar or an alias.
    Word,
    /// A text after `|` or `>`.
    BlockText,
    /// A map or a list in brackets.
    Flow(Vec<WrittenItem>),
    /// A map or a list with one item on each line.
    Block(Vec<WrittenItem>),
}

/// An entry of a map, or an item of a list.
pub(super) struct WrittenItem {
    /// The offset of the key, of the dash, or of the value in a list with brackets.
    pub start: usize,
    pub value: WrittenValue,
}

impl YamlLayout {
    /// `None` if the text is not YAML, or has no value.
    pub(super) fn read(text: &str) -> Option<Self> {
        let mut events = Vec::new();
        for next in new_parser(text) {
            let (event, place) = next.ok()?;
            events.push((event, place.byte_range()?));
        }

        let comments = find_comments(text, &events);
        let mut code = text.to_owned();
        for comment in &comments {
            code.replace_range(comment.clone(), &" ".repeat(comment.len()));
        }

        let mut reader = LayoutReader {
            code: &code,
            events: events.into_iter(),
            position: 0,
        };
        let root = reader.next_value()?;
        Some(Self { root, comments, code })
    }
}

/// A comment begins at a `#` that follows white space and is not part of a scalar.
fn find_comments(text: &str, events: &[(Event<'_>, Range<usize>)]) -> Vec<Range<usize>> {
    let scalars: Vec<&Range<usize>> = events
        .iter()
        .filter(|(event, range)| matches!(event, Event::Scalar(..)) && !range.is_empty())
        .map(|(_, range)| range)
        .collect();

    let mut comments: Vec<Range<usize>> = Vec::new();
    for (at, _) in text.match_indices('#') {
        let next_scalar = scalars.get(scalars.partition_point(|scalar| scalar.end <= at));
        let is_in_scalar = next_scalar.is_some_and(|scalar| scalar.contains(&at));
        let is_in_comment = comments.last().is_some_and(|comment| comment.contains(&at));
        let follows_space = text[..at].chars().next_back().is_none_or(char::is_whitespace);
        if follows_space && !is_in_scalar && !is_in_comment {
            comments.push(at..line_end(text, at));
        }
    }
    comments
}

/// The offset at which the line of `at` begins.
pub(super) fn line_start(text: &str, at: usize) -> usize {
    text[..at].rfind('\n').map_or(0, |line_feed| line_feed + 1)
}

/// The offset of the line break after `at`, or the end of the text.
pub(super) fn line_end(text: &str, at: usize) -> usize {
    text[at..].find(['\r', '\n']).map_or(text.len(), |length| at + length)
}

struct LayoutReader<'a> {
    code: &'a str,
    events: std::vec::IntoIter<(Event<'a>, Range<usize>)>,
    /// The end of the last token that was read.
    position: usize,
}

impl LayoutReader<'_> {
    /// Reads one value. At the end of a map or a list, it consumes that end and returns `None`.
    fn next_value(&mut self) -> Option<WrittenValue> {
        loop {
            let (event, range) = self.events.next()?;
            let value = match event {
                Event::Scalar(_, ScalarStyle::Literal | ScalarStyle::Folded, ..) => self.block_text(range),
                // The parser puts an empty value at some later token.
                Event::Scalar(..) if range.is_empty() => self.empty_value(),
                Event::Scalar(..) | Event::Alias(_) => WrittenValue {
                    range,
                    form: WrittenForm::Word,
                },
                Event::MappingStart(style, ..) => self.collection(style, range, Self::next_entry),
                Event::SequenceStart(style, ..) => self.collection(style, range, Self::next_item),
                Event::MappingEnd | Event::SequenceEnd => {
                    if matches!(self.code.get(range.clone()), Some(token) if token.starts_with(['}', ']'])) {
                        self.position = range.start + 1;
                    }
                    return None;
                }
                _ => continue,
            };
            self.position = value.range.end;
            return Some(value);
        }
    }

    fn block_text(&self, range: Range<usize>) -> WrittenValue {
        let end = self.code[..range.end].trim_end().len();
        WrittenValue {
            range: range.start.min(end)..end,
            form: WrittenForm::BlockText,
        }
    }

    /// An empty value stands right behind its colon or dash.
    fn empty_value(&self) -> WrittenValue {
        let rest = self.code[self.position..].trim_start();
        let end = if rest.starts_with([':', '-']) {
            self.code.len() - rest.len() + 1
        } else {
            self.position
        };
        WrittenValue {
            range: end..end,
            form: WrittenForm::Word,
        }
    }

    fn collection(
        &mut self,
        style: StructureStyle,
        opening: Range<usize>,
        next: fn(&mut Self, bool) -> Option<WrittenItem>,
    ) -> WrittenValue {
        let is_flow = matches!(style, StructureStyle::Flow);
        let items: Vec<WrittenItem> = std::iter::from_fn(|| next(self, is_flow)).collect();
        if is_flow {
            return WrittenValue {
                range: opening.start..self.position,
                form: WrittenForm::Flow(items),
            };
        }
        let start = items.first().map_or(opening.start, |item| item.start);
        WrittenValue {
            range: start..self.position,
            form: WrittenForm::Block(items),
        }
    }

    fn next_entry(&mut self, _is_flow: bool) -> Option<WrittenItem> {
        let start = self.next_value()?.range.start;
        let value = self.next_value()?;
        Some(WrittenItem { start, value })
    }

    fn next_item(&mut self, is_flow: bool) -> Option<WrittenItem> {
        let previous_end = self.position;
        let value = self.next_value()?;
        let dash = self.find_dash(previous_end..value.range.start).filter(|_| !is_flow);
        Some(WrittenItem {
            start: dash.unwrap_or(value.range.start),
            value,
        })
    }

    /// The name of an anchor may also have a dash, but never after white space.
    fn find_dash(&self, gap: Range<usize>) -> Option<usize> {
        let dashes = self.code.get(gap.clone())?.match_indices('-');
        dashes
            .map(|(offset, _)| gap.start + offset)
            .find(|at| self.code[..*at].ends_with(char::is_whitespace))
    }
}

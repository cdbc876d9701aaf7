//! Names a place in a built object by its path, and finds that path in a source.

use crate::document::{Node, NodeKind, Source, Span};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::objects::{list_items, text_at};

#[derive(Clone, Copy)]
pub(super) enum FieldStep<'a> {
    Key(&'a str),
    Item(usize, &'a Node),
}

/// The field of a built object that a finding marks.
pub(super) struct BuiltField<'a> {
    pub object: &'a Node,
    pub steps: Vec<FieldStep<'a>>,
    pub value: &'a Node,
    /// The marked line of the output, trimmed.
    pub line: &'a str,
    is_key: bool,
    /// The number of equal lines above it in the same value.
    repeats: usize,
}

/// The end of a path in a source, or the nearest node above it.
pub(super) struct SourceField<'a> {
    pub value: &'a Node,
    pub is_whole: bool,
    key: Option<Span>,
}

pub(crate) fn encloses(outer: Span, inner: Span) -> bool {
    outer.file == inner.file && outer.start <= inner.start && inner.end <= outer.end
}

impl<'a> BuiltField<'a> {
    pub(super) fn at(output: &'a Source, object: &'a Node, span: Span) -> Self {
        let mut steps = Vec::new();
        let mut value = object;
        let mut is_key = false;
        while value.span != span && !is_key {
            let mut entries = value.map().unwrap_or_default().iter();
            if let Some(entry) = entries.find(|entry| {
                encloses(
                    Span {
                        end: entry.value.span.end,
                        ..entry.key_span
                    },
                    span,
                )
            }) {
                steps.push(FieldStep::Key(&entry.key));
                value = &entry.value;
                is_key = span.start < entry.key_span.end;
            } else if let Some((at, item)) = list_items(value)
                .enumerate()
                .find(|(_, item)| encloses(item.span, span))
            {
                steps.push(FieldStep::Item(at, item));
                value = item;
            } else {
                break;
            }
        }
        let (range, _) = output.window(
            Span {
                end: span.start,
                ..span
            },
            0,
        );
        let above = output
            .text
            .get(value.span.start as usize..range.start)
            .unwrap_or_default();
        let line = output.text[range].trim();
        Self {
            object,
            steps,
            value,
            line,
            is_key,
            repeats: above.lines().filter(|other| other.trim() == line).count(),
        }
    }

    pub(super) fn text(&self) -> Option<&'a str> {
        text_at(self.value, &[])
    }

    pub(super) fn has_key(&self, key: &str) -> bool {
        matches!(self.steps.last(), Some(FieldStep::Key(last)) if *last == key)
    }

    /// Finds the marked line in a part of a source, if the value is an embedded file.
    pub(super) fn find_line(&self, sources: &[Source], within: Span) -> Option<Span> {
        self.text().filter(|text| text.contains('\n') && !self.is_key)?;
        trimmed_lines(sources, within)
            .filter(|(line, _)| *line == self.line)
            .nth(self.repeats)
            .map(|(_, span)| span)
    }

    /// The span to mark in the source.
    pub(super) fn span_in(&self, sources: &[Source], found: &SourceField<'_>) -> Span {
        if found.is_whole && !self.is_key && found.value.scalar().is_some() {
            return self.find_line(sources, found.value.span).unwrap_or(found.value.span);
        }
        let first = found.value.map().and_then(<[_]>::first).map(|entry| entry.key_span);
        found.key.or(first).unwrap_or(found.value.span)
    }
}

pub(super) fn whole_file(sources: &[Source], file: u32) -> Span {
    Span {
        file,
        start: 0,
        end: sources[file as usize].text.len() as u32,
    }
}

pub(super) fn trimmed_lines(sources: &[Source], within: Span) -> impl Iterator<Item = (&str, Span)> {
    let text = sources[within.file as usize]
        .text
        .get(within.start as usize..within.end as usize);
    text.unwrap_or_default()
        .split_inclusive('\n')
        .scan(within.start, move |offset, line| {
            let start = *offset + (line.len() - line.trim_start().len()) as u32;
            *offset += line.len() as u32;
            Some((
                line.trim(),
                Span {
                    start,
                    end: start + line.trim().len() as u32,
                    ..within
                },
            ))
        })
}

pub(super) fn follow_steps<'a>(root: &'a Node, steps: &[FieldStep<'_>]) -> SourceField<'a> {
    let mut found = SourceField {
        value: root,
        is_whole: true,
        key: None,
    };
    for step in steps {
        let next = match *step {
            FieldStep::Key(key) => found.value.entry(key).map(|entry| (&entry.value, Some(entry.key_span))),
            FieldStep::Item(at, item) => find_item(found.value, at, item).map(|item| (item, None)),
        };
        let Some((value, key)) = next else {
            return SourceField {
                is_whole: false,
                ..found
            };
        };
        found = SourceField {
            value,
            is_whole: true,
            key,
        };
    }
    found
}

/// Merging reorders lists, so an item's position counts only if nothing else identifies it.
fn find_item<'a>(list: &'a Node, at: usize, built: &Node) -> Option<&'a Node> {
    const MERGE_KEYS: [&str; 5] = ["mountPath", "name", "containerPort", "port", "topologyKey"];
    let is_same = |item: &Node| {
        MERGE_KEYS
            .iter()
            .find_map(|key| Some(item.get(key)?.same(built.get(key)?)))
    };
    // Two ports may share a number, and a long list need not be searched.
    if let Some(unmoved) = list.items().get(at).filter(|item| item.same(built)) {
        return Some(unmoved);
    }
    let by_position = list_items(list).nth(at).filter(|item| item.get("name").is_none());
    list_items(list)
        .find(|item| is_same(item).unwrap_or_else(|| item.same(built)))
        .or(by_position)
}

/// The levels of maps and lists in a value.
pub(super) fn nesting_depth(node: &Node) -> usize {
    match &node.kind {
        NodeKind::Scalar(_) => 0,
        NodeKind::List(items) => 1 + items.iter().map(nesting_depth).max().unwrap_or(0),
        NodeKind::Map(entries) => {
            1 + entries
                .iter()
                .map(|entry| nesting_depth(&entry.value))
                .max()
                .unwrap_or(0)
        }
    }
}

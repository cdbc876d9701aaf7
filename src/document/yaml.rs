//! YAML text → tree.
//!
//! Bounded in depth, size and the expansion of aliases, so that no input can take long or much memory. Duplicate keys,
//! tags, merge keys and second documents are refused with their place.

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};

use granit_parser::{Event, ScalarStyle};

use super::expansion::copy_tree;
use super::loose_yaml::{MAX_DEPTH, join_block_indicators, join_quoted_lines, new_parser};
use super::node::{Entry, Node, NodeKind, Scalar};
use super::stream::{PartKind, StreamPart, split_stream};
use super::{Source, Span, alike};
use crate::diagnostics::{Diagnostic, Place, SyntaxKind, limit};

/// The size limit of a file that is not a blueprint.
pub(crate) const BYTES: usize = 64 << 20;
/// The size limit of a blueprint file: about 15,000 services, whose problems are still reported in seconds.
pub const BLUEPRINT: usize = 4 << 20;
/// The most nodes that aliases may add. A string counts once more for every `BYTES_PER_NODE`.
const MAX_ALIASED_NODES: usize = 100_000;
const BYTES_PER_NODE: usize = 64;

/// The documents of a file, as far as they can be read.
#[derive(Default)]
pub(crate) struct ParsedYaml {
    pub(crate) documents: Vec<Node>,
    pub(crate) problems: Vec<Diagnostic>,
}

/// The YAML features to accept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum YamlMode {
    /// A blueprint: one document, no tags, no merge keys.
    Blueprint,
    /// Another program's file: several documents, tags such as `!Ref`, merge keys.
    Foreign,
}

/// Parses another program's file into its readable documents and its YAML errors. A duplicate key is reported, and the
/// last wins, as in kubectl.
pub(crate) fn parse_foreign(source: &Source, file: u32) -> ParsedYaml {
    let found = parse_documents(&source.text, file, YamlMode::Foreign);
    let last = found.problems.last().and_then(|problem| problem.syntax.as_ref());
    if !matches!(last, Some(SyntaxKind::Malformed(_))) {
        return found;
    }
    let mut strict = source.text.clone();
    for part in split_stream(&source.text) {
        let joined = join_quoted_lines(&join_block_indicators(&source.text[part.range.clone()]));
        strict.replace_range(part.range, &joined);
    }
    if strict == source.text {
        found
    } else {
        parse_documents(&strict, file, YamlMode::Foreign)
    }
}

/// Reads a file: its tree, as far as there is one, and what is wrong with it as YAML. With a duplicate key the first
/// one counts, so that the rest of the file can be checked in the same run.
pub fn parse(source: &Source, file: u32) -> (Option<Node>, Vec<Diagnostic>) {
    let ParsedYaml {
        mut documents,
        problems,
    } = parse_documents(&source.text, file, YamlMode::Blueprint);
    (
        if documents.is_empty() {
            None
        } else {
            Some(documents.swap_remove(0))
        },
        problems,
    )
}

fn parse_documents(text: &str, file: u32, mode: YamlMode) -> ParsedYaml {
    let most = if mode == YamlMode::Blueprint { BLUEPRINT } else { BYTES };
    if text.len() > most {
        return ParsedYaml {
            problems: vec![larger_than(most, file)],
            ..ParsedYaml::default()
        };
    }
    if let Some(at) = text.find('\0') {
        let span = Span {
            file,
            start: at as u32,
            end: at as u32 + 1,
        };
        let problem =
            Diagnostic::error("BP001", Place::Span(span), "the file contains a NUL byte").fix("save it as UTF-8 text");
        return ParsedYaml {
            problems: vec![problem],
            ..ParsedYaml::default()
        };
    }
    let mut builder = YamlTreeBuilder {
        file,
        problems: Vec::new(),
        anchors: HashMap::new(),
        aliased: 0,
        stack: Vec::new(),
        roots: Vec::new(),
        lookalike: None,
        fatal: false,
        ended: false,
        mode,
    };
    let whole = || {
        vec![StreamPart {
            kind: PartKind::Yaml,
            range: 0..text.len(),
        }]
    };
    for part in if mode == YamlMode::Foreign {
        split_stream(text)
    } else {
        whole()
    } {
        if !builder.fatal {
            builder.read_part(text, part);
        }
    }
    let mut problems = builder.problems;
    // The error at which the parser gave up must stay, because it tells that the rest was not read.
    let fatal = if builder.fatal { problems.pop() } else { None };
    limit::truncate(&mut problems);
    problems.extend(fatal);
    if let Some(lookalike) = builder.lookalike {
        // The other problems may be consequences of this one.
        problems = vec![lookalike_error(&lookalike, file)];
        builder.fatal = true;
    }
    if builder.fatal {
        problems = find_merge_conflict(text, file).map_or(problems, |conflict| vec![conflict]);
        // The documents before the fault were read whole.
        let before = if mode == YamlMode::Foreign {
            builder.roots
        } else {
            Vec::new()
        };
        return ParsedYaml {
            documents: before,
            problems,
        };
    }
    if builder.roots.is_empty() && mode == YamlMode::Blueprint {
        let place = Place::Span(Span { file, start: 0, end: 0 });
        problems
            .push(Diagnostic::error("BP001", place, "the file is empty").fix("`hagen init` writes one to start from"));
    }
    ParsedYaml {
        documents: builder.roots,
        problems,
    }
}

/// The first conflict that a merge left in a text.
fn find_merge_conflict(text: &str, file: u32) -> Option<Diagnostic> {
    const OPEN: &str = "<<<<<<< ";
    let (at, _) = text
        .match_indices(OPEN)
        .find(|(at, _)| *at == 0 || text[..*at].ends_with('\n'))?;
    let span = Span {
        file,
        start: at as u32,
        end: (at + OPEN.trim_end().len()) as u32,
    };
    let problem = Diagnostic::error("BP001", Place::Span(span), "a merge left a conflict here");
    text[at..]
        .contains("\n>>>>>>> ")
        .then(|| problem.fix("keep the lines that you want, and remove the markers"))
}

/// The 0-based line of the first syntax error.
fn error_line(text: &str) -> Option<usize> {
    let error = new_parser(text).find_map(Result::err)?;
    Some(text.get(..error.marker().byte_offset()?)?.matches('\n').count())
}

fn lookalike_error(lookalike: &alike::Alike, file: u32) -> Diagnostic {
    let span = Span {
        file,
        start: lookalike.range.start as u32,
        end: lookalike.range.end as u32,
    };
    Diagnostic::error("BP001", Place::Span(span), lookalike.said.clone()).fix(lookalike.fix)
}

/// A file of a blueprint of more than [`BLUEPRINT`].
pub(crate) fn too_large(file: u32) -> Diagnostic {
    larger_than(BLUEPRINT, file)
}

fn larger_than(most: usize, file: u32) -> Diagnostic {
    let start = Place::Span(Span { file, start: 0, end: 0 });
    let title = format!("the file is larger than {} MiB", most >> 20);
    Diagnostic::error("BP001", start, title).fix("split it into several files; a blueprint may have overlays")
}

/// Finds the next indenting tab, because the parser reports the end of the preceding token.
fn find_tab(text: &str, at: u32) -> u32 {
    let from = text
        .get(..at as usize)
        .and_then(|before| before.rfind('\n'))
        .map_or(0, |line| line + 1);
    let mut start = from;
    for line in text.get(from..).unwrap_or("").split_inclusive('\n') {
        let indent = line.len() - line.trim_start_matches([' ', '\t']).len();
        if let Some(tab) = line[..indent].find('\t') {
            return (start + tab) as u32;
        }
        start += line.len();
    }
    at
}

fn syntax_error(info: &str, span: Span) -> Diagnostic {
    let is_too_deep = info.contains("nest") || info.contains("limit");
    let hint = if info.contains("tab") {
        "indent with spaces; YAML does not allow tabs"
    } else if info.contains("mapping values")
        || info.contains("did not find expected key")
        || info.contains("simple key")
    {
        "check the indentation, and quote any text that contains `: ` or `#`"
    } else if info.contains("character: `@") {
        "put a value that starts with `@` in quotes: `\"@daily\"`"
    } else if is_too_deep {
        "a blueprint is at most 64 levels deep"
    } else {
        "check quotes, brackets and indentation on this line and the one above"
    };
    let kind = if is_too_deep {
        SyntaxKind::TooDeep
    } else {
        SyntaxKind::Malformed(info.to_owned())
    };
    Diagnostic {
        syntax: Some(kind),
        ..Diagnostic::error("BP001", Place::Span(span), format!("this is not YAML: {info}")).fix(hint)
    }
}

enum YamlFrame {
    List {
        node: Span,
        items: Vec<Node>,
        anchor: usize,
    },
    Map {
        node: Span,
        entries: Vec<Entry>,
        seen: YamlKeySet,
        key: Option<(Box<str>, Span, bool)>,
        anchor: usize,
    },
}

/// Detects duplicate keys. Only large maps fill the set; small ones are searched linearly.
#[derive(Default)]
struct YamlKeySet(HashSet<Box<str>>);

impl YamlKeySet {
    /// The most entries that are looked at one by one.
    const FEW: usize = 16;

    /// Whether a key is new beside these entries.
    fn is_new(&mut self, name: &str, entries: &[Entry]) -> bool {
        if entries.len() < Self::FEW {
            return !entries.iter().any(|entry| &*entry.key == name);
        }
        if self.0.is_empty() {
            self.0.extend(entries.iter().map(|entry| entry.key.clone()));
        }
        self.0.insert(name.into())
    }
}

struct YamlTreeBuilder {
    file: u32,
    problems: Vec<Diagnostic>,
    anchors: HashMap<usize, Node>,
    aliased: usize,
    stack: Vec<YamlFrame>,
    roots: Vec<Node>,
    /// A lookalike character that changed the structure of the tree.
    lookalike: Option<alike::Alike>,
    fatal: bool,
    /// Whether a second document began where one belongs: what was read before it counts.
    ended: bool,
    mode: YamlMode,
}

impl YamlTreeBuilder {
    fn read_part(&mut self, text: &str, StreamPart { kind, range }: StreamPart) {
        let file = self.file;
        let span = |start: usize, end: usize| Span {
            file,
            start: (range.start + start) as u32,
            end: (range.start + end) as u32,
        };
        let text = &text[range.clone()];
        if kind == PartKind::Failure {
            let title = "the program that wrote this file reported an error, so objects may be missing";
            return self.report_error(span(0, 0), title, "fix its cause, and write the file again");
        }
        for next in new_parser(text) {
            match next {
                Ok((event, place)) => {
                    let place = place.byte_range().unwrap_or(0..0);
                    self.handle_event(event, span(place.start, place.end));
                }
                Err(error) => {
                    let at = error.marker().byte_offset().unwrap_or(0).min(text.len());
                    let at = if error.info().contains("tab") {
                        find_tab(text, at as u32) as usize
                    } else {
                        at
                    };
                    if let Some(lookalike) = alike::cause(text, at, error_line) {
                        self.lookalike.get_or_insert(lookalike.behind(range.start));
                    } else {
                        self.problems.push(syntax_error(&error.info(), span(at, at)));
                    }
                    self.fatal = true;
                }
            }
            if self.fatal || self.ended {
                break;
            }
        }
    }

    fn report_error(&mut self, span: Span, title: impl Into<String>, fix: &str) {
        // Only the latest error beyond the limit is kept: it may be the fatal one.
        self.problems.truncate(limit::MAX_ERRORS + 1);
        self.problems
            .push(Diagnostic::error("BP001", Place::Span(span), title).fix(fix));
    }

    fn handle_event(&mut self, event: Event<'_>, span: Span) {
        match event {
            Event::DocumentStart(..) if !self.roots.is_empty() && self.mode == YamlMode::Blueprint => {
                self.report_error(
                    span,
                    "a second document begins here",
                    "put each document in its own file",
                );
                self.ended = true;
            }
            Event::Scalar(text, style, anchor, tag) => {
                self.reject_tag(tag.is_some(), span);
                let plain = style == ScalarStyle::Plain;
                // The reader gives an empty value as `~` with an empty place.
                let text: Cow<'_, str> = if plain && span.start == span.end {
                    Cow::Borrowed("")
                } else {
                    text
                };
                let node = Node {
                    span,
                    kind: NodeKind::Scalar(Scalar {
                        text: text.into(),
                        plain,
                    }),
                };
                self.push_value(node, anchor);
            }
            Event::Alias(id) => {
                if let Some(node) = self.anchors.get(&id).map(copy_tree) {
                    self.aliased += count_nodes(&node);
                    if self.aliased > MAX_ALIASED_NODES {
                        self.report_error(
                            span,
                            "the aliases of this file expand to more than 100,000 values, or to long texts",
                            "write the values out, or use an overlay",
                        );
                        self.fatal = true;
                        return;
                    }
                    self.push_value(node, 0);
                } else {
                    self.report_error(span, "an alias is used inside its own anchor", "write the value out");
                    self.fatal = true;
                }
            }
            Event::SequenceStart(_, anchor, tag) => {
                self.reject_tag(tag.is_some(), span);
                self.open_frame(
                    span,
                    YamlFrame::List {
                        node: span,
                        items: Vec::new(),
                        anchor,
                    },
                );
            }
            Event::MappingStart(_, anchor, tag) => {
                self.reject_tag(tag.is_some(), span);
                self.open_frame(
                    span,
                    YamlFrame::Map {
                        node: span,
                        entries: Vec::new(),
                        seen: YamlKeySet::default(),
                        key: None,
                        anchor,
                    },
                );
            }
            Event::SequenceEnd | Event::MappingEnd => self.close_frame(span),
            _ => {}
        }
    }

    fn reject_tag(&mut self, tagged: bool, span: Span) {
        if tagged && self.mode == YamlMode::Blueprint {
            self.report_error(
                span,
                "a YAML tag is not allowed",
                "leave it out: the schema decides the type",
            );
        }
    }

    fn open_frame(&mut self, span: Span, frame: YamlFrame) {
        if self.stack.len() >= MAX_DEPTH {
            self.report_error(
                span,
                "values are nested more than 64 deep",
                "a blueprint is at most 64 levels deep",
            );
            self.fatal = true;
        }
        if let Some(YamlFrame::Map { key: None, .. }) = self.stack.last() {
            self.report_error(span, "a key must be a string", "use a string as the key");
            self.fatal = true;
        }
        self.stack.push(frame);
    }

    fn close_frame(&mut self, end: Span) {
        let Some(frame) = self.stack.pop() else { return };
        let (node, anchor) = match frame {
            YamlFrame::List {
                mut node,
                mut items,
                anchor,
            } => {
                items.shrink_to_fit();
                node.end = items
                    .last()
                    .map_or(end.end.max(node.end), |last| last.span.end.max(node.end));
                (
                    Node {
                        span: node,
                        kind: NodeKind::List(items),
                    },
                    anchor,
                )
            }
            YamlFrame::Map {
                mut node,
                mut entries,
                anchor,
                ..
            } => {
                merge_keys(&mut entries);
                // Most maps are small, and spare capacity would be a third of the tree.
                entries.shrink_to_fit();
                node.end = entries
                    .last()
                    .map_or(end.end.max(node.end), |last| last.value.span.end.max(last.key_span.end));
                (
                    Node {
                        span: node,
                        kind: NodeKind::Map(entries),
                    },
                    anchor,
                )
            }
        };
        self.push_value(node, anchor);
    }

    fn push_value(&mut self, node: Node, anchor: usize) {
        if anchor != 0 {
            self.anchors.insert(anchor, copy_tree(&node));
        }
        let file = self.file;
        let whole = self.mode == YamlMode::Foreign && self.stack.len() == 1;
        match self.stack.last_mut() {
            None => self.roots.push(node),
            Some(YamlFrame::List { items, .. }) => items.push(node),
            Some(YamlFrame::Map {
                node: begun,
                entries,
                seen,
                key,
                ..
            }) => match key.take() {
                None => match node.kind {
                    NodeKind::Scalar(scalar) if &*scalar.text == "<<" && scalar.plain => {
                        if self.mode == YamlMode::Blueprint {
                            self.report_error(
                                node.span,
                                "merge keys (`<<`) are not YAML 1.2",
                                "write the values out, or use an overlay",
                            );
                        }
                        // Keep the merged value until the map ends, so that later checks miss no fields.
                        if let Some(YamlFrame::Map { key, .. }) = self.stack.last_mut() {
                            *key = Some((scalar.text, node.span, true));
                        }
                    }
                    NodeKind::Scalar(scalar) => {
                        if scalar.plain && self.mode == YamlMode::Blueprint && alike::is_misread(&scalar.text) {
                            self.lookalike = self
                                .lookalike
                                .take()
                                .or_else(|| Some(alike::in_value(&scalar.text)?.behind(node.span.start as usize)));
                        }
                        *key = Some((scalar.text, node.span, scalar.plain));
                    }
                    _ => {
                        self.report_error(node.span, "a key must be a string", "use a string as the key");
                        self.fatal = true;
                    }
                },
                Some((name, key_span, key_plain)) => {
                    if seen.is_new(&name, entries) {
                        // An empty value has no place of its own: point at its key.
                        let mut node = node;
                        if node.span.start == node.span.end && node.is_null() {
                            node.span = Span {
                                file,
                                start: key_span.start,
                                end: key_span.end,
                            };
                        }
                        entries.push(Entry {
                            key: name,
                            key_span,
                            key_plain,
                            value: node,
                        });
                    } else if let Some(separator) = entries
                        .last_mut()
                        .filter(|_| whole)
                        .and_then(|last| strip_separator(&mut last.value))
                    {
                        // Close the current document and start the next one.
                        let mut before = std::mem::take(entries);
                        merge_keys(&mut before);
                        self.roots.push(Node {
                            span: Span {
                                end: separator.start,
                                ..*begun
                            },
                            kind: NodeKind::Map(before),
                        });
                        self.problems.push(glued_documents_error(&name, key_span, separator));
                        begun.start = key_span.start;
                        *seen = YamlKeySet::default();
                        entries.push(Entry {
                            key: name,
                            key_span,
                            key_plain,
                            value: node,
                        });
                    } else if !limit::is_exceeded(&self.problems) {
                        // At the top level, a repeated key may be the remains of another object.
                        let is_same = self.mode == YamlMode::Foreign
                            && !whole
                            && entries.iter().any(|first| first.key == name && first.value.same(&node));
                        let problem = Diagnostic {
                            syntax: Some(SyntaxKind::DuplicateKey { same_value: is_same }),
                            ..duplicate_key_error(&name, key_span, entries)
                        };
                        self.problems.push(if is_same {
                            problem.label("with the same value")
                        } else {
                            problem
                        });
                        if self.mode == YamlMode::Foreign && !whole && !is_same && &*name != "<<" {
                            entries.retain(|first| first.key != name);
                            entries.push(Entry {
                                key: name,
                                key_span,
                                key_plain,
                                value: node,
                            });
                        }
                    }
                }
            },
        }
    }
}

fn duplicate_key_error(name: &str, key_span: Span, entries: &[Entry]) -> Diagnostic {
    const MAX_LOOKBACK: usize = 200;
    let first = entries
        .iter()
        .find(|entry| &*entry.key == name)
        .map(|entry| entry.key_span);
    // A key without a value between the two may be the parent that the second one has slipped out of.
    let mut between = entries
        .iter()
        .rev()
        .take(MAX_LOOKBACK)
        .take_while(|entry| &*entry.key != name);
    let parent = between.find(|entry| entry.value.is_null());
    let title = format!("`{}` appears twice", name.escape_debug());
    let problem = Diagnostic::error("BP002", Place::Span(key_span), title)
        .because("YAML readers disagree on which of the two counts")
        .fix(parent.map_or_else(
            || "keep one of them, or merge the two".to_owned(),
            |parent| {
                format!(
                    "if it belongs to `{}`, indent it; otherwise keep one of them",
                    parent.key.escape_debug()
                )
            },
        ));
    match first {
        Some(first) => problem.also(Place::Span(first), "first defined here"),
        None => problem,
    }
}

/// Takes the `---` off the end of the last value of a tree, where it has one: it was to begin a new document.
fn strip_separator(node: &mut Node) -> Option<Span> {
    match &mut node.kind {
        NodeKind::Scalar(scalar) => {
            let text = scalar
                .text
                .strip_suffix("---")
                .filter(|text| scalar.plain && !text.is_empty())?;
            scalar.text = text.trim_end().into();
            Some(Span {
                start: node.span.end.checked_sub(3)?,
                ..node.span
            })
        }
        NodeKind::List(items) => strip_separator(items.last_mut()?),
        NodeKind::Map(entries) => strip_separator(&mut entries.last_mut()?.value),
    }
}

/// Two documents without a line between them.
fn glued_documents_error(key: &str, again: Span, separator: Span) -> Diagnostic {
    Diagnostic::error("BP002", Place::Span(separator), "two documents are glued together")
        .label("belongs on a line of its own")
        .also(
            Place::Span(again),
            format!("as a result, `{}` appears twice", key.escape_debug()),
        )
        .because("`---` begins a document only at the start of a line; here it is a part of the value before it")
        .fix("begin a new line before `---`")
}

/// Expands merge keys. In a blueprint they have already been reported.
fn merge_keys(entries: &mut Vec<Entry>) {
    while let Some(at) = entries.iter().position(|entry| &*entry.key == "<<" && entry.key_plain) {
        let merged = entries.remove(at).value;
        let maps = match merged.kind {
            NodeKind::List(items) => items,
            _ => vec![merged],
        };
        let mut known: HashSet<Box<str>> = entries.iter().map(|entry| entry.key.clone()).collect();
        for entry in maps.iter().filter_map(Node::map).flatten() {
            if known.insert(entry.key.clone()) {
                entries.push(entry.clone());
            }
        }
    }
}

fn count_nodes(node: &Node) -> usize {
    1 + match &node.kind {
        NodeKind::Scalar(scalar) => scalar.text.len() / BYTES_PER_NODE,
        NodeKind::List(items) => items.iter().map(count_nodes).sum(),
        NodeKind::Map(entries) => entries
            .iter()
            .map(|entry| entry.key.len() / BYTES_PER_NODE + count_nodes(&entry.value))
            .sum(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_text(text: &str) -> (Vec<Node>, Vec<Diagnostic>) {
        let parsed = parse_foreign(&Source::new("a.yaml", text), 0);
        (parsed.documents, parsed.problems)
    }

    #[test]
    fn foreign_files_allow_under_indented_quotes() {
        for line in ["\n", "\r\n"] {
            let text = ["m:", "  a: '[", "    1", "  ]'", "  b: last", ""].join(line);
            let (documents, problems) = parse_text(&text);
            assert!(problems.is_empty(), "{problems:?}");
            let last = documents[0].get("m").and_then(|m| m.get("b")).unwrap().span;
            assert_eq!(&text[last.start as usize..last.end as usize], "last");
        }
    }

    #[test]
    fn documents_that_are_glued_together_are_read_as_two() {
        let text = "kind: A\nspec:\n  - end: 50---\nkind: B\nspec: []\n";
        let (documents, problems) = parse_text(text);
        assert_eq!((documents.len(), problems.len()), (2, 1));
        let Place::Span(separator) = problems[0].primary.place else {
            panic!("a place in the file")
        };
        assert_eq!(&text[separator.start as usize..separator.end as usize], "---");
        assert_eq!(
            documents[1].get("kind").and_then(Node::scalar).map(|kind| &*kind.text),
            Some("B")
        );
    }
}

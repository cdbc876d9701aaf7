//! Edits trees without losing their spans, and writes them as YAML.

use crate::document::expansion::spend_on_text;
use crate::document::node::{Entry, Scalar};
use crate::document::quote::push_yaml;
use crate::document::{Node, NodeKind, Span, plain};
use crate::kubernetes::tree::ObjectTree;

pub(crate) fn text_node(text: &str, span: Span) -> Node {
    spend_on_text(text);
    let kind = NodeKind::Scalar(Scalar {
        text: text.into(),
        plain: false,
    });
    Node { span, kind }
}

pub(crate) const fn empty_map(span: Span) -> Node {
    let kind = NodeKind::Map(Vec::new());
    Node { span, kind }
}

/// The text at a path, unless it is missing or empty. The controllers treat both alike.
pub(crate) fn given_text<'a>(node: &'a impl ObjectTree, path: &str) -> Option<&'a str> {
    Some(node.text(path)).filter(|text| !text.is_empty())
}

pub(super) fn given_texts<'a>(node: &'a Node, path: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    node.at(path).items().iter().filter_map(ObjectTree::string)
}

pub(crate) fn is_true(node: &Node, path: &str) -> bool {
    plain::json(node.at(path)) == true
}

/// The span of a field, or else of the nearest map above it.
pub(super) fn span_at(node: &Node, path: &str) -> Span {
    let mut nearest = node;
    for key in path.split('.') {
        let Some(child) = nearest.get(key) else { break };
        nearest = child;
    }
    nearest.span
}

pub(crate) fn api_group(object: &Node) -> &str {
    object.text("apiVersion").split_once('/').map_or("", |(group, _)| group)
}

/// The value of a key, which is added as an empty map if it is missing. A node that is no map becomes one.
pub(crate) fn field_mut<'a>(node: &'a mut Node, key: &str) -> &'a mut Node {
    let span = node.span;
    if node.map().is_none() {
        *node = empty_map(span);
    }
    let NodeKind::Map(entries) = &mut node.kind else {
        unreachable!("the node was made a map")
    };
    let index = entries
        .iter()
        .position(|entry| &*entry.key == key)
        .unwrap_or(entries.len());
    if index == entries.len() {
        spend_on_text(key);
        entries.push(Entry {
            key: key.into(),
            key_span: span,
            key_plain: false,
            value: empty_map(span),
        });
    }
    &mut entries[index].value
}

/// The items under a key. A value that is no list becomes an empty list.
pub(crate) fn items_mut<'a>(node: &'a mut Node, key: &str) -> &'a mut Vec<Node> {
    let list = field_mut(node, key);
    if !list.is_list() {
        list.kind = NodeKind::List(Vec::new());
    }
    let NodeKind::List(items) = &mut list.kind else {
        unreachable!("the node was made a list")
    };
    items
}

pub(crate) fn set_text(node: &mut Node, key: &str, text: &str) {
    let field = field_mut(node, key);
    *field = text_node(text, field.span);
}

/// Removes a key, and returns its value or null.
pub(crate) fn take_field(node: &mut Node, key: &str) -> Node {
    if let NodeKind::Map(entries) = &mut node.kind
        && let Some(index) = entries.iter().position(|entry| &*entry.key == key)
    {
        return entries.remove(index).value;
    }
    Node::null().clone()
}

/// The values of a map, or the items of a list.
fn children(node: &Node) -> impl Iterator<Item = &Node> {
    node.entries().map(|(_, value)| value).chain(node.items())
}

pub(crate) fn scalars(node: &Node) -> Vec<&Node> {
    let mut found = Vec::new();
    collect_scalars(node, &mut found);
    found
}

fn collect_scalars<'a>(node: &'a Node, found: &mut Vec<&'a Node>) {
    match &node.kind {
        NodeKind::Scalar(_) => found.push(node),
        NodeKind::List(items) => items.iter().for_each(|item| collect_scalars(item, found)),
        NodeKind::Map(entries) => entries.iter().for_each(|entry| collect_scalars(&entry.value, found)),
    }
}

pub(super) fn visit_scalars(node: &mut Node, visit: &impl Fn(&mut Scalar)) {
    match &mut node.kind {
        NodeKind::Scalar(scalar) => visit(scalar),
        NodeKind::List(items) => items.iter_mut().for_each(|item| visit_scalars(item, visit)),
        NodeKind::Map(entries) => entries
            .iter_mut()
            .for_each(|entry| visit_scalars(&mut entry.value, visit)),
    }
}

/// The approximate length of a tree as YAML.
pub(crate) fn size_in_bytes(node: &Node) -> usize {
    const SEPARATOR_BYTES: usize = 4;
    let keys: usize = node.entries().map(|(key, _)| key.len()).sum();
    let values: usize = children(node).map(size_in_bytes).sum();
    SEPARATOR_BYTES + node.text("").len() + keys + values
}

/// The objects among documents, with each List replaced by its items.
pub(super) fn flatten_lists(documents: Vec<Node>) -> Vec<Node> {
    let mut objects = Vec::new();
    for mut document in documents {
        if document.text("kind").ends_with("List") && document.get("items").is_some() {
            objects.extend(flatten_lists(std::mem::take(items_mut(&mut document, "items"))));
        } else if document.entries().next().is_some() {
            objects.push(document);
        }
    }
    objects
}

/// Appends an object as a document in block style. Unlike JSON, it keeps the lines of embedded files for findings.
pub(super) fn write_document(object: &Node, out: &mut String) {
    out.push_str("---");
    write_value(object, 0, out);
    out.push('\n');
}

fn write_value(node: &Node, indent: usize, out: &mut String) {
    match &node.kind {
        NodeKind::Scalar(scalar) => write_scalar(scalar, indent, out),
        NodeKind::List(items) if items.is_empty() => out.push_str(" []"),
        NodeKind::Map(entries) if entries.is_empty() => out.push_str(" {}"),
        NodeKind::List(items) => {
            for item in items {
                start_line(indent, out);
                out.push('-');
                write_value(item, indent + 2, out);
            }
        }
        NodeKind::Map(entries) => {
            for entry in entries {
                start_line(indent, out);
                write_key(entry, out);
                out.push(':');
                write_value(&entry.value, indent + 2, out);
            }
        }
    }
}

/// The key `on` means `true`, and would mean something else in quotes.
fn write_key(entry: &Entry, out: &mut String) {
    if entry.key_plain && !entry.key.is_empty() && is_word(&entry.key) {
        out.push_str(&entry.key);
    } else {
        push_yaml(&entry.key, out);
    }
}

/// Only numbers, Booleans and null must stay without quotes, and they consist of these characters.
fn is_word(text: &str) -> bool {
    text != "-" && text.chars().all(|c| c.is_ascii_alphanumeric() || "+-._~".contains(c))
}

fn write_scalar(scalar: &Scalar, indent: usize, out: &mut String) {
    let text = &*scalar.text;
    out.push(' ');
    if scalar.plain && is_word(text) {
        out.push_str(if text.is_empty() { "null" } else { text });
    } else if fits_literal_block(text) {
        out.push_str(if text.ends_with('\n') { "|" } else { "|-" });
        for line in text.lines() {
            start_line(indent, out);
            out.push_str(line);
        }
    } else {
        push_yaml(text, out);
    }
}

fn fits_literal_block(text: &str) -> bool {
    let needs_escape =
        |c: char| c.is_control() && !matches!(c, '\n' | '\t') || "\u{2028}\u{2029}\u{feff}\u{fffe}\u{ffff}".contains(c);
    let body = text.strip_suffix('\n').unwrap_or(text).trim_start_matches('\n');
    text.contains('\n') && !body.is_empty() && body.trim() == body && !text.contains(needs_escape)
}

fn start_line(indent: usize, out: &mut String) {
    out.push('\n');
    out.extend(std::iter::repeat_n(' ', indent));
}

#[cfg(test)]
mod tests {
    use crate::document::{Source, plain, yaml};

    #[test]
    fn a_written_object_reads_back_the_same() {
        let text = r#"{typed: [1, 0644, on, ~, -1.5], quoted: ["1", "on", "", "-", "a: b", " #"], empty: [{}, []],
            lines: ["a\nb", "a\n\n  b\n", "a\n\n", "\na\n", " a\nb", "\n", "a\r\nb", "a\n---\nb"],
            keys: {on: a, "off": b, 0644: c, "0755": d}, "<<": [[{a: b c}]]}"#;
        let parse = |text: &str| yaml::parse_foreign(&Source::new("a", text), 0).documents.remove(0);
        let mut written = String::new();
        super::write_document(&parse(text), &mut written);
        assert_eq!(plain::json(&parse(&written)), plain::json(&parse(text)));
    }
}

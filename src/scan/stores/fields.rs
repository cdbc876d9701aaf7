//! Reads fields of custom resources by dotted paths, and builds the configuration trees that operators derive from them.

use super::model::{DataStore, Stated, StoreDuty, StoreEngine, StorePodRole, StorePods, StoreRunner, StoreService};
use crate::document::node::{Entry, Scalar};
use crate::document::{Node, NodeKind, Span};
use crate::scan::objects::{Object, list_items, node_at, string_map};

/// The value at a path such as `spec.instances`, unless it is null.
pub(super) fn field<'a>(node: &'a Node, path: &str) -> Option<&'a Node> {
    path.split('.').try_fold(node, Node::get).filter(|node| !node.is_null())
}

pub(super) fn items<'a>(node: &'a Node, path: &str) -> impl Iterator<Item = &'a Node> + use<'a> {
    field(node, path).into_iter().flat_map(list_items)
}

pub(super) fn entries<'a>(node: &'a Node, path: &str) -> &'a [Entry] {
    field(node, path).and_then(Node::map).unwrap_or_default()
}

/// An empty text counts as unset, as it does for the operators.
pub(super) fn text<'a>(node: &'a Node, path: &str) -> Option<&'a str> {
    Some(&*field(node, path)?.scalar()?.text).filter(|text| !text.is_empty())
}

pub(super) fn stated_text<'a>(node: &'a Node, path: &'static str) -> Option<Stated<&'a str>> {
    Some(Stated::new(text(node, path)?, field(node, path)?.span, path))
}

pub(super) fn stated_count(node: &Node, path: &'static str) -> Option<Stated<u32>> {
    let written = stated_text(node, path)?;
    Some(written.with(written.value.parse().ok()?))
}

/// The default stands at the object's name. `None` for a value that is no number, such as a placeholder.
pub(super) fn count_or(node: &Node, path: &'static str, default: u32) -> Option<Stated<u32>> {
    match field(node, path) {
        Some(_) => stated_count(node, path),
        None => Some(Stated::new(default, name_span(node), path)),
    }
}

/// The field, if it has this truth value. kubectl reads YAML 1.1, which has several words for each.
pub(super) fn flag(node: &Node, path: &'static str, value: bool) -> Option<Stated<()>> {
    let words = if value {
        ["true", "on", "yes"]
    } else {
        ["false", "off", "no"]
    };
    let written = stated_text(node, path)?;
    words
        .iter()
        .any(|word| written.value.eq_ignore_ascii_case(word))
        .then_some(written.with(()))
}

pub(super) fn annotation<'a>(node: &'a Node, name: &'static str) -> Option<Stated<&'a str>> {
    let value = node_at(node, &["metadata", "annotations", name])?;
    Some(Stated::new(&value.scalar()?.text, value.span, name))
}

pub(super) fn name_span(node: &Node) -> Span {
    field(node, "metadata.name")
        .or_else(|| node.get("name"))
        .map_or(node.span, |name| name.span)
}

/// The duties that flags switch off. Each row has the flag's path and the value that does so.
pub(super) fn read_switches(node: &Node, flags: &[(&'static str, bool, StoreDuty)]) -> Vec<Stated<StoreDuty>> {
    flags
        .iter()
        .filter_map(|(path, value, duty)| Some(flag(node, path, *value)?.with(*duty)))
        .collect()
}

pub(super) fn new_store(object: Object<'_>, engine: StoreEngine, runner: StoreRunner) -> DataStore<'_> {
    DataStore {
        object: Some(object),
        ..DataStore::new(object.name(), name_span(object.node), engine, runner)
    }
}

/// Pods with the labels that the user gives them, and the operator's. An empty value is one that varies.
pub(super) fn new_pods<'a>(
    part: StorePodRole,
    count: Option<Stated<u32>>,
    given: &[Option<&'a Node>],
    own: &[(&'static str, &str)],
) -> StorePods<'a> {
    let given = given.iter().flat_map(|labels| string_map(*labels));
    let given = given.filter(|(key, _)| !own.iter().any(|(name, _)| name == key));
    let mut labels: Vec<_> = given.map(|(key, value)| (key, Some(value.to_owned()))).collect();
    labels.extend(
        own.iter()
            .map(|(key, value)| (*key, (!value.is_empty()).then(|| (*value).to_owned()))),
    );
    StorePods {
        part,
        count,
        labels,
        object: None,
        hosts: Vec::new(),
        spread: None,
    }
}

/// Adds pods with the names of the Services that lead to them.
pub(super) fn add_pods<'a>(
    store: &mut DataStore<'a>,
    pods: StorePods<'a>,
    port: u16,
    services: impl IntoIterator<Item = String>,
) {
    let hosts = Vec::from_iter(services);
    store.services.extend(hosts.iter().map(|name| StoreService {
        name: name.clone(),
        port,
    }));
    store.pods.push(StorePods { hosts, ..pods });
}

pub(super) fn map_node(span: Span, entries: impl IntoIterator<Item = Entry>) -> Node {
    Node {
        span,
        kind: NodeKind::Map(entries.into_iter().collect()),
    }
}

pub(super) fn new_entry(key: &str, value: Node) -> Entry {
    Entry {
        key: key.into(),
        key_span: value.span,
        key_plain: true,
        value,
    }
}

pub(super) fn text_entry(key: &str, text: &str, span: Span) -> Entry {
    new_entry(
        key,
        Node {
            span,
            kind: NodeKind::Scalar(Scalar {
                text: text.into(),
                plain: true,
            }),
        },
    )
}

/// Reads a list item that is a line of pg_hba.conf or redis.conf.
pub(super) fn line_entry(line: &Node) -> Option<Entry> {
    let text = line.scalar()?.text.trim();
    let (key, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    (!key.starts_with('#')).then(|| text_entry(key, rest.trim_start(), line.span))
}

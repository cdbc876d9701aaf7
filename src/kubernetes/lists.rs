//! Takes the objects out of the lists that hold them.

use super::tree::ObjectTree;
use crate::document::node::{Entry, Scalar};
use crate::document::{Node, NodeKind, Span};

/// The fields that the items of a typed list, such as a `DeploymentList`, omit. `None` if it is no list.
pub(crate) fn item_defaults(list: &impl ObjectTree) -> Option<Vec<(&'static str, &str)>> {
    let version = list.at("apiVersion").string()?;
    let kind = list.text("kind").strip_suffix("List")?;
    Some(if kind.is_empty() {
        Vec::new()
    } else {
        vec![("apiVersion", version), ("kind", kind)]
    })
}

/// Whether a document was meant as an object, even if its type is missing.
pub(crate) fn has_object_shape(document: &Node) -> bool {
    document.at("metadata.name").is_set()
        && ["apiVersion", "kind", "spec"]
            .iter()
            .any(|key| document.at(key).is_set())
}

fn take_items(node: &mut Node, key: &str) -> Vec<Node> {
    match &mut node.kind {
        NodeKind::List(items) => std::mem::take(items),
        NodeKind::Map(entries) => {
            let entry = entries.iter_mut().find(|entry| &*entry.key == key);
            entry.map(|entry| take_items(&mut entry.value, key)).unwrap_or_default()
        }
        NodeKind::Scalar(_) => Vec::new(),
    }
}

/// The objects of a `List`, of a typed list, or of a bare array as `jq .items` prints it. Otherwise the document itself.
pub(crate) fn unpack_list(mut document: Node) -> Vec<Node> {
    let is_object = |item: &Node| {
        ["apiVersion", "kind", "metadata"]
            .iter()
            .all(|key| item.at(key).is_set())
    };
    let is_list = item_defaults(&document).is_some_and(|typed| typed.is_empty() || document.get("items").is_some());
    if !is_list && !document.items().first().is_some_and(is_object) {
        return vec![document];
    }
    let items = take_items(&mut document, "items");
    let defaults = item_defaults(&document).unwrap_or_default();
    items
        .into_iter()
        .flat_map(|item| unpack_list(with_defaults(item, &defaults)))
        .collect()
}

/// The objects of a `Template` of OpenShift, with their parameters unfilled. Otherwise the document itself.
pub(crate) fn unpack_template(mut document: Node) -> Vec<Node> {
    let is_template = document.text("kind") == "Template" && !document.at("objects").items().is_empty();
    if is_template {
        take_items(&mut document, "objects")
    } else {
        vec![document]
    }
}

/// Adds the entries that a map lacks.
pub(crate) fn with_defaults(mut document: Node, defaults: &[(&str, &str)]) -> Node {
    let place = Span {
        end: document.span.start,
        ..document.span
    };
    let NodeKind::Map(entries) = &mut document.kind else {
        return document;
    };
    for (key, text) in defaults {
        if entries.iter().all(|entry| &*entry.key != *key) {
            let value = Node {
                span: place,
                kind: NodeKind::Scalar(Scalar {
                    text: (*text).into(),
                    plain: true,
                }),
            };
            entries.push(Entry {
                key: (*key).into(),
                key_span: place,
                key_plain: true,
                value,
            });
        }
    }
    document
}

//! Finds the values of Kubernetes Secrets that the search by lines misses: those in JSON, in flow style, in a list, or
//! under a misspelt key.

use std::ops::Range;

use crate::document::{Node, NodeKind, Source, Span, yaml};

/// Leaves out the embedded files inside `known`, whose keys stay readable.
pub(super) fn secret_values(source: &Source, file: u32, known: &[Range<usize>]) -> Vec<Span> {
    if !source
        .text
        .lines()
        .any(|line| line.contains("kind") && line.contains("Secret"))
    {
        return Vec::new();
    }
    let is_known = |at: usize| {
        known
            .get(known.partition_point(|own| own.end <= at))
            .is_some_and(|own| own.start <= at)
    };
    let documents = yaml::parse_foreign(source, file).documents;
    let mut spans = Vec::new();
    let mut open = documents.iter().map(|node| (node, false)).collect::<Vec<_>>();
    while let Some((node, is_hidden)) = open.pop() {
        match &node.kind {
            NodeKind::Scalar(scalar) if scalar.text.contains('\n') && is_known(node.span.start as usize) => {}
            NodeKind::Scalar(_) => spans.extend(is_hidden.then_some(node.span)),
            NodeKind::List(items) => open.extend(items.iter().map(|item| (item, is_hidden))),
            NodeKind::Map(entries) => {
                let kind = node.get("apiVersion").and(node.get("kind")).and_then(Node::scalar);
                let is_secret = kind.is_some_and(|kind| &*kind.text == "Secret");
                for entry in entries {
                    let is_public = matches!(&*entry.key, "apiVersion" | "kind" | "type");
                    open.push((&entry.value, is_hidden || is_secret && !is_public));
                }
            }
        }
    }
    spans
}

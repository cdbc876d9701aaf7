//! Completes a merged blueprint in memory with the values that earlier releases assumed.

use std::collections::BTreeSet;

use serde_json::Value;

use super::deserialize_and_resolve;
use crate::blueprint::Blueprint;
use crate::diagnostics::{Diagnostic, FormerDefault};
use crate::document::fields::insert_field;
use crate::document::merge::Merge;
use crate::document::{Document, Node, NodeKind, Path, Span};

/// Resolves a tree of valid form, after giving it the former defaults that it needs. These are added to `assumed`.
pub(super) fn resolve_with_former_defaults(
    document: &mut Document,
    environment: Option<&str>,
    assumed: &mut Vec<FormerDefault>,
) -> (Option<Blueprint>, Vec<Diagnostic>) {
    // One value can make another field necessary, and one run reports only so many errors.
    loop {
        let (blueprint, problems) = deserialize_and_resolve(document, environment);
        if !assume_former_defaults(&mut document.root, &problems, assumed) {
            return (blueprint, problems);
        }
    }
}

/// Gives `root` the former defaults of the fields that `problems` miss, and adds them to `assumed`. Returns whether
/// there were any.
fn assume_former_defaults(root: &mut Node, problems: &[Diagnostic], assumed: &mut Vec<FormerDefault>) -> bool {
    // A field that is reported again despite its value must not keep the caller's loop going.
    let known: BTreeSet<_> = assumed.iter().map(|former| &former.path).collect();
    let missing: Vec<FormerDefault> = problems
        .iter()
        .filter_map(|problem| problem.former_default.as_deref())
        .filter(|former| !known.contains(&former.path))
        .cloned()
        .collect();
    if missing.is_empty() {
        return false;
    }

    add_fields(root, missing.iter().map(|former| (&former.path, &former.value)));
    assumed.extend(missing);
    true
}

pub(super) fn add_fields<'a>(root: &mut Node, fields: impl Iterator<Item = (&'a Path, &'a Value)>) {
    let mut patch = Value::Null;
    for (path, value) in fields {
        insert_field(&mut patch, path, value.clone());
    }
    Merge::default().apply(root, &Node::from_json(&patch));
    inherit_places(root, root.span);
}

/// Puts each value that no file has at the key above it, where a finding about a default stands too.
fn inherit_places(node: &mut Node, above: Span) {
    if node.span == Span::default() {
        node.span = above;
    }
    match &mut node.kind {
        NodeKind::Scalar(_) => {}
        NodeKind::List(items) => items.iter_mut().for_each(|item| inherit_places(item, above)),
        NodeKind::Map(entries) => {
            for entry in entries {
                if entry.key_span == Span::default() {
                    entry.key_span = above;
                }
                inherit_places(&mut entry.value, entry.key_span);
            }
        }
    }
}

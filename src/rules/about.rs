//! Identifies the subject of a finding by names instead of lines: `Deployment/shop/api:spec.replicas`. The subject
//! survives moved lines, renamed neighbours and reformatting, so findings can be compared between runs.

use std::collections::BTreeMap;

use crate::diagnostics::{Diagnostic, Place};
use crate::document::{Document, Node, NodeKind, Path, Span, Step};

/// The fields that tell the items of a list apart, in Kubernetes, Prometheus, Alertmanager, Patroni and Route 53.
const IDENTITY_KEYS: [&str; 11] = [
    "name",
    "alert",
    "record",
    "job_name",
    "receiver",
    "host",
    "path",
    "topologyKey",
    "Name",
    "Type",
    "SetIdentifier",
];

/// An index of document trees by source position.
#[derive(Default)]
pub(crate) struct Trees<'a> {
    /// By the index of their file, in the order in which they begin; of two that begin together the longer one is
    /// first.
    files: BTreeMap<u32, Vec<NestedTree<'a>>>,
}

/// A tree and the index of its enclosing tree, as for a file embedded in a ConfigMap.
struct NestedTree<'a> {
    node: &'a Node,
    outer: Option<usize>,
}

impl<'a> Trees<'a> {
    /// Trees of files, in any order.
    pub(crate) fn of(nodes: impl Iterator<Item = &'a Node>) -> Self {
        let mut files: BTreeMap<u32, Vec<NestedTree<'a>>> = BTreeMap::new();
        for node in nodes {
            files
                .entry(node.span.file)
                .or_default()
                .push(NestedTree { node, outer: None });
        }
        for trees in files.values_mut() {
            trees.sort_by_key(|tree| (tree.node.span.start, std::cmp::Reverse(tree.node.span.end)));
            let mut open: Vec<usize> = Vec::new();
            for at in 0..trees.len() {
                let span = trees[at].node.span;
                while open
                    .last()
                    .is_some_and(|outer| !contains_span(trees[*outer].node.span, span))
                {
                    open.pop();
                }
                trees[at].outer = open.last().copied();
                open.push(at);
            }
        }
        Self { files }
    }

    /// Returns the path to a span through each tree that contains it.
    fn subject_at(&self, span: Span) -> String {
        let Some(trees) = self.files.get(&span.file) else {
            return String::new();
        };
        let mut next = trees
            .partition_point(|tree| tree.node.span.start <= span.start)
            .checked_sub(1);
        let mut names = Vec::new();
        while let Some(tree) = next.and_then(|at| trees.get(at)) {
            if contains_span(tree.node.span, span) {
                names.push(subject_in_tree(tree.node, span));
            }
            next = tree.outer;
        }
        names.reverse();
        names.retain(|name| !name.is_empty());
        names.join(">")
    }
}

/// Sets the subject of each finding in hand-written files that has none yet.
pub(crate) fn in_files(trees: &Trees<'_>, findings: &mut [Diagnostic]) {
    for finding in findings {
        if let Place::Span(span) = finding.primary.place {
            finding.about.get_or_insert_with(|| trees.subject_at(span));
        }
    }
}

/// Sets the subject of each finding in a blueprint.
pub(crate) fn in_blueprint(document: &Document, findings: &mut [Diagnostic]) {
    for finding in findings {
        finding.about = Some(match &finding.primary.place {
            Place::Value(path) | Place::Key(path) => subject_at_path(&document.root, path),
            Place::Span(span) => subject_in_tree(&document.root, *span),
        });
    }
}

const fn contains_span(outer: Span, inner: Span) -> bool {
    outer.file == inner.file && outer.start <= inner.start && inner.end <= outer.end
}

/// Returns the path to a span, prefixed with the Kubernetes object if the tree is one.
fn subject_in_tree(tree: &Node, span: Span) -> String {
    let mut steps = Vec::new();
    let mut node = tree;
    loop {
        node = match &node.kind {
            NodeKind::Scalar(_) => break,
            NodeKind::List(items) => {
                let Some(item) = items.iter().find(|item| contains_span(item.span, span)) else {
                    break;
                };
                steps.push(item_step(item));
                item
            }
            NodeKind::Map(entries) => {
                let inside = |entry: &&crate::document::node::Entry| {
                    let end = entry.value.span.end.max(entry.key_span.end);
                    contains_span(Span { end, ..entry.key_span }, span)
                };
                let Some(entry) = entries.iter().find(inside) else {
                    break;
                };
                steps.push(key_step(&entry.key, &entry.value));
                &entry.value
            }
        };
    }
    [object_name(tree), join_steps(&steps)]
        .into_iter()
        .filter(|part| !part.is_empty())
        .collect::<Vec<_>>()
        .join(":")
}

/// A path of a blueprint, with the names of the items of lists in place of their numbers.
fn subject_at_path(root: &Node, path: &Path) -> String {
    let mut node = Some(root);
    let mut steps = Vec::new();
    for step in path.steps() {
        match step {
            Step::Key(key) => {
                node = node.and_then(|node| node.get(key));
                steps.push(redact_name(key).to_owned());
            }
            Step::Index(index) => {
                node = node.and_then(|node| match &node.kind {
                    NodeKind::List(items) => items.get(*index),
                    _ => None,
                });
                steps.push(node.map_or_else(|| "[]".to_owned(), item_step));
            }
        }
    }
    join_steps(&steps)
}

/// The steps as a path: `spec.containers[api].image`.
fn join_steps(steps: &[String]) -> String {
    let mut out = String::new();
    for step in steps {
        if !out.is_empty() && !step.starts_with('[') {
            out.push('.');
        }
        out.push_str(step);
    }
    out
}

/// `KIND/NAMESPACE/NAME` of an object of Kubernetes, without what is not written; nothing for other trees.
pub(super) fn object_name(tree: &Node) -> String {
    let text = |node: Option<&Node>| {
        node.and_then(Node::scalar)
            .map(|scalar| redact_name(&scalar.text).to_owned())
    };
    let Some(kind) = text(tree.get("kind")) else {
        return String::new();
    };
    let metadata = tree.get("metadata");
    let of = |key: &str| text(metadata.and_then(|metadata| metadata.get(key)));
    [Some(kind), of("namespace"), of("name")]
        .into_iter()
        .flatten()
        .collect::<Vec<_>>()
        .join("/")
}

/// Identifies a list item by name. Unnamed items share `[]`, because an index changes with the neighbours.
fn item_step(item: &Node) -> String {
    let names = |node: &Node| -> Vec<String> {
        let texts = IDENTITY_KEYS
            .iter()
            .filter_map(|key| node.get(key).and_then(Node::scalar));
        texts.map(|scalar| redact_name(&scalar.text).to_owned()).collect()
    };
    let mut found = names(item);
    if found.is_empty() {
        // A change of Route 53 has its record one step deeper.
        found = item.get("ResourceRecordSet").map(names).unwrap_or_default();
    }
    format!("[{}]", found.join("/"))
}

/// Masks unparsed lines of line-based files, where the whole line becomes the key.
fn key_step(key: &str, value: &Node) -> String {
    let is_line = key.contains(char::is_whitespace) && value.scalar().is_some();
    if is_line {
        "?".to_owned()
    } else {
        redact_name(key).to_owned()
    }
}

/// Masks names that may contain a secret: URLs, assignments and very long or non-printable text.
fn redact_name(name: &str) -> &str {
    const LONGEST: usize = 100;
    let is_sensitive =
        name.len() > LONGEST || name.contains("://") || name.contains('=') || name.contains(char::is_control);
    if is_sensitive { "?" } else { name }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scan::FileSet;

    fn subject_of_word(name: &str, text: &str, word: &str) -> String {
        let files = FileSet::read([(name.to_owned(), text.to_owned())]);
        let trees = Trees::of(files.files.iter().flat_map(|file| &file.documents));
        let start = text.find(word).unwrap() as u32;
        trees.subject_at(Span {
            file: 0,
            start,
            end: start + word.len() as u32,
        })
    }

    const POD: &str = "apiVersion: v1\nkind: Pod\nmetadata:\n  name: a\n  namespace: shop\nspec:\n  containers:\n  \
                       - image: one:1\n    name: first\n  - image: two:2\n    name: second\n---\napiVersion: v1\n\
                       kind: ConfigMap\nmetadata: {name: c}\ndata:\n  redis.conf: |\n    port 6379\n    \
                       requirepass swordfish\n";

    #[test]
    fn subject_is_independent_of_lines() {
        assert_eq!(
            subject_of_word("a.yaml", POD, "two:2"),
            "Pod/shop/a:spec.containers[second].image"
        );
        let moved = POD
            .replace("spec:\n", "spec:\n  # a line more\n")
            .replace("first", "other");
        assert_eq!(
            subject_of_word("a.yaml", &moved, "two:2"),
            "Pod/shop/a:spec.containers[second].image"
        );
        assert_eq!(
            subject_of_word("a.yaml", POD, "6379"),
            "ConfigMap/c:data.redis.conf>port"
        );
    }

    #[test]
    fn subject_omits_values() {
        assert_eq!(
            subject_of_word("a.yaml", POD, "swordfish"),
            "ConfigMap/c:data.redis.conf>requirepass"
        );
        let rules = "groups:\n- name: g\n  rules:\n  - {alert: Down, expr: up == 0}\n";
        assert_eq!(
            subject_of_word("r.yaml", rules, "up == 0"),
            "groups[g].rules[Down].expr"
        );
        assert_eq!(redact_name("postgres://shop:swordfish@db"), "?");
        assert_eq!(redact_name("password=swordfish"), "?");
        assert_eq!(redact_name("example.com/note"), "example.com/note");
    }
}

//! Accessors for Kubernetes objects: kind, name, labels, pod template, containers.

use std::collections::BTreeMap;

use crate::diagnostics::Place;
use crate::document::{Node, Span};
use crate::kubernetes::kinds::{WORKLOADS, template_path};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::{FileSet, Kind};

/// A Kubernetes object.
#[derive(Clone, Copy)]
pub(crate) struct Object<'a> {
    /// The root node.
    pub node: &'a Node,
}

/// An object that cannot run as it is written.
pub(crate) struct RefusedObject<'a> {
    pub object: Object<'a>,
    /// The id of the rule that says so.
    pub rule: &'static str,
    pub span: Span,
}

impl<'a> Object<'a> {
    fn text_or_empty(self, path: &[&str]) -> &'a str {
        text_at(self.node, path).unwrap_or_default()
    }

    /// The kind, such as `Deployment`.
    pub(crate) fn kind(self) -> &'a str {
        self.text_or_empty(&["kind"])
    }

    /// The value of `metadata.name`.
    pub(crate) fn name(self) -> &'a str {
        self.text_or_empty(&["metadata", "name"])
    }

    /// The namespace, or `default`.
    pub(crate) fn namespace(self) -> &'a str {
        text_at(self.node, &["metadata", "namespace"]).unwrap_or("default")
    }

    /// The API group; empty for the core API.
    pub(crate) fn api_group(self) -> &'a str {
        self.text_or_empty(&["apiVersion"])
            .split_once('/')
            .map_or("", |(group, _)| group)
    }

    /// Whether it is a Rollout of Argo. OpenKruise has another kind of that name.
    pub(crate) fn is_rollout(self) -> bool {
        self.kind() == "Rollout" && self.api_group() == "argoproj.io"
    }

    /// The pod template of a workload, Job or CronJob, or a Pod itself.
    pub(crate) fn template(self) -> Option<&'a Node> {
        let (group, kind) = WORKLOADS.iter().find(|(_, kind)| *kind == self.kind())?;
        let is_judged = !group.contains('.') || self.is_rollout();
        template_path(kind)
            .split_terminator('.')
            .try_fold(self.node, Node::get)
            .filter(|_| is_judged)
    }

    /// The place to report a missing field: the name, or else the kind.
    pub(crate) fn place(self) -> Place {
        let name = node_at(self.node, &["metadata", "name"]).or_else(|| self.node.get("kind"));
        Place::Span(name.map_or(self.node.span, |node| node.span))
    }
}

pub(crate) fn all_objects(files: &FileSet) -> impl Iterator<Item = Object<'_>> {
    files.of(Kind::Kubernetes).map(|node| Object { node })
}

pub(crate) fn objects_of_kind<'a>(files: &'a FileSet, kind: &'static str) -> impl Iterator<Item = Object<'a>> {
    files.objects(kind).map(|node| Object { node })
}

/// The value at the end of a path of keys.
pub(crate) fn node_at<'a>(node: &'a Node, path: &[&str]) -> Option<&'a Node> {
    path.iter().try_fold(node, |node, key| node.get(key))
}

/// The text at the end of a path of keys.
pub(crate) fn text_at<'a>(node: &'a Node, path: &[&str]) -> Option<&'a str> {
    node_at(node, path).and_then(Node::scalar).map(|scalar| &*scalar.text)
}

/// The whole number at the end of a path of keys.
pub(crate) fn int_at(node: &Node, path: &[&str]) -> Option<i64> {
    text_at(node, path)?.parse().ok()
}

/// The items of a list; none for anything else.
pub(crate) fn list_items(node: &Node) -> impl Iterator<Item = &Node> {
    node.items().iter()
}

/// The items of the list at the end of a path of keys.
pub(crate) fn list_at<'a>(node: &'a Node, path: &[&str]) -> impl Iterator<Item = &'a Node> + use<'a> {
    node_at(node, path).into_iter().flat_map(list_items)
}

/// A map of texts, such as labels.
pub(crate) fn string_map(node: Option<&Node>) -> BTreeMap<&str, &str> {
    let entries = node.and_then(Node::map).unwrap_or_default().iter();
    entries
        .filter_map(|entry| Some((&*entry.key, &*entry.value.scalar()?.text)))
        .collect()
}

/// The words of a container's `command` and `args`, each with its node. Shell command lines are split too.
pub(crate) fn command_words(container: &Node) -> impl Iterator<Item = (&Node, &str)> {
    let arguments = list_at(container, &["command"]).chain(list_at(container, &["args"]));
    arguments.flat_map(|node| {
        let words = node.scalar().map_or("", |scalar| &*scalar.text).split_whitespace();
        words
            .filter(|word| *word != "\\")
            .map(move |word| (node, word.trim_matches(['"', '\''])))
    })
}

/// The value after a command-line option, with its node.
pub(crate) fn command_option<'a>(container: &'a Node, option: &str) -> Option<(&'a Node, &'a str)> {
    command_words(container).skip_while(|(_, word)| *word != option).nth(1)
}

/// An object without a namespace may be in any.
pub(crate) fn may_share_namespace(first: Object<'_>, other: Object<'_>) -> bool {
    let written = |object: Object<'_>| node_at(object.node, &["metadata", "namespace"]).is_some();
    first.namespace() == other.namespace() || !written(first) || !written(other)
}

/// Returns `default` if the field is unset, and `None` if it is not a non-negative 32-bit integer.
pub(crate) fn number_at_or(node: &Node, path: &[&str], default: i64) -> Option<i64> {
    match node_at(node, path).filter(|node| !node.is_null()) {
        None => Some(default),
        Some(node) => whole_number(node),
    }
}

/// A whole number from 0 on that fits into 32 bits, so that products of two fit into 64.
pub(crate) fn whole_number(node: &Node) -> Option<i64> {
    node.scalar()?
        .text
        .parse::<i32>()
        .ok()
        .map(i64::from)
        .filter(|number| *number >= 0)
}

/// Whether SOPS has encrypted a document. No program reads it in this form.
pub(crate) fn is_encrypted(document: &Node) -> bool {
    document.get("sops").is_some_and(|sops| sops.map().is_some())
}

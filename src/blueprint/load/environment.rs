//! Applies an environment's patch, and checks whether the environment would be deployed over the base.

use crate::blueprint::Blueprint;
use crate::diagnostics::{Diagnostic, Place, limit, nearest};
use crate::document::merge::Merge;
use crate::document::node::{Node, NodeKind};
use crate::document::{Path, Span, Step};
use crate::path;

/// Applies the patch of an environment to a base.
pub(crate) fn apply(root: &mut Node, name: &str, merge: &mut Merge) {
    let environments = root.get("environments").cloned();
    match environments.as_ref().and_then(|all| all.get(name)) {
        Some(patch) if patch.map().is_some() => {
            let mut fields = patch.clone();
            remove_path(&mut fields, path!["unset"].steps());
            merge.apply(root, &fields);
            if let Some(paths) = patch.get("unset") {
                unset_paths(root, paths, merge);
            }
        }
        Some(_) => {}
        None => {
            let known: Vec<&str> = environments
                .iter()
                .filter_map(Node::map)
                .flatten()
                .map(|entry| &*entry.key)
                .collect();
            let place = root.entry("environments").map_or(
                Span {
                    end: root.span.start,
                    ..root.span
                },
                |entry| entry.key_span,
            );
            let title = format!("there is no environment `{}`", name.escape_debug());
            merge
                .problems
                .push(Diagnostic::error("BP025", Place::Span(place), title).fix(instead(name, &known)));
        }
    }
}

/// Drops the paths that an environment lists under `unset`.
fn unset_paths(root: &mut Node, paths: &Node, merge: &mut Merge) {
    let items = match &paths.kind {
        NodeKind::List(items) => items.as_slice(),
        _ => std::slice::from_ref(paths),
    };
    for item in items {
        if limit::is_exceeded(&merge.problems) {
            return;
        }
        let path = item.scalar().and_then(|scalar| scalar.text.parse::<Path>().ok());
        if path.and_then(|path| remove_path(root, path.steps())).is_none() {
            merge.problems.push(
                Diagnostic::error(
                    "BP004",
                    Place::Span(item.span),
                    "`unset` names a field that does not exist",
                )
                .fix("use the path of a field, such as `regions.eu-west-1`, or leave it out"),
            );
        }
    }
}

/// Takes the value at a path out of its map.
fn remove_path(node: &mut Node, steps: &[Step]) -> Option<Node> {
    let NodeKind::Map(entries) = &mut node.kind else {
        return None;
    };
    let [Step::Key(key), rest @ ..] = steps else {
        return None;
    };
    let at = entries.iter().position(|entry| *entry.key == **key)?;
    if rest.is_empty() {
        Some(entries.remove(at).value)
    } else {
        remove_path(&mut entries[at].value, rest)
    }
}

/// Leaves out the patches of all other environments.
pub(crate) fn leave(root: &mut Node, name: &str) {
    let NodeKind::Map(sections) = &mut root.kind else {
        return;
    };
    let environments = sections.iter_mut().find(|section| &*section.key == "environments");
    if let Some(NodeKind::Map(patches)) = environments.map(|section| &mut section.value.kind) {
        patches.retain(|patch| &*patch.key == name);
    }
}

/// Suggests a known environment for an unknown name.
pub(crate) fn instead(name: &str, known: &[&str]) -> String {
    match nearest(name, known.iter().copied()) {
        Some(near) => format!("did you mean `{near}`?"),
        None if known.is_empty() => "the blueprint has no environments".to_owned(),
        None => format!("use one of: {}", known.join(", ")),
    }
}

/// A deployment target: a namespace in a set of clusters.
#[derive(Debug)]
pub(crate) struct Target {
    namespace: Option<String>,
    contexts: Vec<Option<String>>,
}

impl Target {
    /// The target of a tree.
    pub(crate) fn of(root: &Node) -> Self {
        let text = |node: Option<&Node>| node.and_then(Node::scalar).map(|scalar| scalar.text.to_string());
        let namespace = text(root.get("platform").and_then(|platform| platform.get("namespace")))
            .or_else(|| text(root.get("metadata").and_then(|metadata| metadata.get("name"))));
        let regions = root.get("regions").and_then(Node::map).unwrap_or_default();
        Self {
            namespace,
            contexts: regions
                .iter()
                .map(|region| text(region.value.get("kubeContext")))
                .collect(),
        }
    }
}

/// A warning where an environment would be applied over the base: one namespace, and nothing that tells the clusters
/// apart.
pub(crate) fn shared(blueprint: &Blueprint, name: &str, base: &Target, own: &Target) -> Option<Diagnostic> {
    let on_kubernetes = super::claims::has_pods(blueprint);
    let same_cluster = |context: &Option<String>| context.is_none() || base.contexts.contains(context);
    if !on_kubernetes || own.namespace != base.namespace || !own.contexts.iter().any(same_cluster) {
        return None;
    }
    let problem = Diagnostic::warning(
        "BP167",
        Place::Key(path!["environments", name]),
        format!("applying `{name}` would overwrite the base"),
    )
    .because(format!(
        "both use the namespace `{}`, and the environment has no `kubeContext` that selects another cluster",
        blueprint.namespace
    ));
    Some(problem.fix(format!(
        "give it `platform: {{namespace: {}-{name}}}`, or give its regions their own `kubeContext`",
        blueprint.namespace
    )))
}

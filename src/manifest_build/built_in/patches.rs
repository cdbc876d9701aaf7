//! Applies strategic merge patches and JSON patches as Kustomize does.

use regex_lite::Regex;

use super::included::IncludedObject;
use crate::document::expansion::copy_tree;
use crate::document::{Node, NodeKind, plain};
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::nodes::{api_group, empty_map, field_mut, given_text, set_text, size_in_bytes, take_field};

/// Repeated copies could double an object with each operation.
const MAX_COPIED_BYTES: usize = 16 << 10;
/// The most steps in the path of an operation, which limits how deep an object can grow.
const MAX_PATH_STEPS: usize = 64;

/// The objects that a patch applies to.
pub(super) struct PatchSelector<'a> {
    target: &'a Node,
    group: NamePattern<'a>,
    kind: NamePattern<'a>,
    name: NamePattern<'a>,
    namespace: NamePattern<'a>,
}

/// A regular expression for a whole name. An empty pattern matches every name.
struct NamePattern<'a>(&'a str, Option<Regex>);

impl<'a> NamePattern<'a> {
    fn new(text: &'a str) -> Self {
        let is_literal = !text.contains(['*', '+', '?', '|', '(', '[', '^', '$', '\\']);
        Self(
            text,
            (!is_literal)
                .then(|| Regex::new(&format!("^(?:{text})$")).ok())
                .flatten(),
        )
    }

    fn matches(&self, name: &str) -> bool {
        self.0.is_empty() || self.0 == name || self.1.as_ref().is_some_and(|pattern| pattern.is_match(name))
    }
}

impl<'a> PatchSelector<'a> {
    /// Without a `target`, the patch itself names its object.
    pub(super) fn new(target: &'a Node, patch: &'a Node) -> Self {
        let [group, kind, name, namespace] = if target.is_set() {
            ["group", "kind", "name", "namespace"].map(|key| target.text(key))
        } else {
            [
                api_group(patch),
                patch.text("kind"),
                patch.text("metadata.name"),
                patch.text("metadata.namespace"),
            ]
        };
        Self {
            target,
            group: NamePattern::new(group),
            kind: NamePattern::new(kind),
            name: NamePattern::new(name),
            namespace: NamePattern::new(namespace),
        }
    }

    pub(super) fn selects(&self, object: &IncludedObject) -> bool {
        let node = &*object.node;
        let former = || object.former_ids.iter();
        let is_namespace = |name: &str| self.namespace.matches(if name.is_empty() { "default" } else { name });
        self.kind.matches(node.text("kind"))
            && (self.name.matches(node.text("metadata.name")) || former().any(|id| self.name.matches(&id.name)))
            && self.group.matches(api_group(node))
            && (is_namespace(node.text("metadata.namespace")) || former().any(|id| is_namespace(&id.namespace)))
            && matches_labels(self.target.text("labelSelector"), node.at("metadata.labels"))
            && matches_labels(self.target.text("annotationSelector"), node.at("metadata.annotations"))
    }
}

/// Evaluates a selector such as `tier=db,zone notin (a, b),!legacy`.
fn matches_labels(selector: &str, labels: &Node) -> bool {
    let mut is_in_set = false;
    let mut requirements = selector.split(|c| {
        is_in_set = c == '(' || is_in_set && c != ')';
        c == ',' && !is_in_set
    });
    requirements.all(|requirement| meets_requirement(requirement, labels))
}

fn meets_requirement(requirement: &str, labels: &Node) -> bool {
    let words = requirement.split([' ', '=', '!', '(', ')', ',']);
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).collect();
    let is_among = |key: &str, values: &[&str]| values.contains(&labels.child(key).text(""));
    let is_negated = requirement.contains('!');
    match words.as_slice() {
        [] => true,
        [key] => labels.get(key).is_some() != is_negated,
        [key, "notin", values @ ..] => !is_among(key, values),
        [key, "in", values @ ..] | [key, values @ ..] => is_among(key, values) != is_negated,
    }
}

pub(super) fn deletes(patch: &Node) -> bool {
    patch.text("$patch") == "delete"
}

/// Applies one document of a patch, and returns the first operation of a JSON patch that does not fit the object.
///
/// The other operations are still applied, because they will reach the cluster once the patch is corrected.
pub(super) fn apply_patch<'a>(object: &mut IncludedObject, patch: &'a Node, options: &Node) -> Option<&'a Node> {
    object.remember_id();
    if patch.is_list() {
        return apply_operations(object.edit(), patch.items());
    }

    // Kustomize has no schema of custom kinds, and replaces their lists.
    let merges_lists = !api_group(&object.node).contains('.');
    let mut patch = copy_tree(patch);
    take_field(&mut patch, "apiVersion");
    take_field(field_mut(&mut patch, "metadata"), "namespace");
    if options.text("allowKindChange") != "true" {
        take_field(&mut patch, "kind");
    }
    if options.text("allowNameChange") != "true" {
        take_field(field_mut(&mut patch, "metadata"), "name");
    }
    take_field(&mut patch, "$patch");
    merge(object.edit(), &patch, merges_lists);
    None
}

fn apply_operations<'a>(object: &mut Node, operations: &'a [Node]) -> Option<&'a Node> {
    // Kustomize keeps its own notes in the annotations during a build, so that map always exists.
    let lacked_annotations = object.at("metadata.annotations").map().is_none();
    if lacked_annotations {
        *field_mut(field_mut(object, "metadata"), "annotations") = empty_map(object.span);
    }

    let mut first_failed = None;
    for operation in operations {
        if apply_operation(object, operation).is_none() {
            first_failed.get_or_insert(operation);
        }
    }
    if lacked_annotations && object.at("metadata.annotations").map().is_some_and(<[_]>::is_empty) {
        take_field(field_mut(object, "metadata"), "annotations");
    }
    first_failed
}

fn merge(target: &mut Node, patch: &Node, merges_lists: bool) {
    if patch.map().is_none() {
        return target.clone_from(patch);
    }
    if patch.text("$patch") == "replace" || target.map().is_none() {
        *target = empty_map(patch.span);
    }

    for (key, value) in patch.entries().filter(|(key, _)| *key != "$patch") {
        if value.is_null() || deletes(value) {
            take_field(target, key);
        } else if merges_lists && let Some(merge_key) = find_merge_key(key, value) {
            let items = merge_items(target.child(key).items(), value.items(), merge_key);
            field_mut(target, key).kind = NodeKind::List(items);
        } else if value.map().is_some() && target.get(key).is_some() {
            merge(field_mut(target, key), value, merges_lists);
        } else {
            merge(put_field(target, key, empty_map(value.span)), value, merges_lists);
        }
    }
}

/// Sets a field, so that its key also points at the patch.
fn put_field<'a>(map: &'a mut Node, key: &str, value: Node) -> &'a mut Node {
    let span = value.span;
    *field_mut(map, key) = value;
    if let NodeKind::Map(entries) = &mut map.kind
        && let Some(entry) = entries.iter_mut().find(|entry| &*entry.key == key)
    {
        entry.key_span = span;
    }
    field_mut(map, key)
}

/// The `patchMergeKey` of a list in the Kubernetes API. Other lists, such as `volumeClaimTemplates`, are replaced.
fn find_merge_key(field: &str, list: &Node) -> Option<&'static str> {
    let key = match field {
        "containers" | "initContainers" | "env" | "volumes" | "imagePullSecrets" | "secrets" => "name",
        "volumeMounts" => "mountPath",
        "volumeDevices" => "devicePath",
        "hostAliases" => "ip",
        "topologySpreadConstraints" => "topologyKey",
        "ports" if list.items().iter().any(|item| item.get("port").is_some()) => "port",
        "ports" => "containerPort",
        _ => return None,
    };
    list.is_list().then_some(key)
}

/// The items of the patch come first, which matters to a later patch that counts positions.
fn merge_items(existing: &[Node], patch: &[Node], key: &str) -> Vec<Node> {
    let is_directive = |item: &Node| item.get("$patch").is_some() && item.get(key).is_none();
    let mut rest = if patch.iter().any(is_directive) {
        Vec::new()
    } else {
        existing.to_vec()
    };
    let mut merged = Vec::new();
    for item in patch.iter().filter(|item| !is_directive(item)) {
        let position = rest.iter().position(|other| other.text(key) == item.text(key));
        let mut target = position.map_or_else(|| empty_map(item.span), |position| rest.remove(position));
        if !deletes(item) {
            merge(&mut target, item, true);
            merged.push(target);
        }
    }
    merged.extend(rest);
    merged
}

fn apply_operation(object: &mut Node, operation: &Node) -> Option<()> {
    let path = split_pointer(operation.text("path"));
    let from = split_pointer(operation.text("from"));
    let verb = operation.text("op");
    let value = match verb {
        "add" | "replace" => copy_tree(operation.get("value")?),
        "copy" => copy_tree(follow(object, &from).filter(|value| size_in_bytes(value) <= MAX_COPIED_BYTES)?),
        "move" => remove(object, &from)?,
        "remove" => return remove(object, &path).map(drop),
        "test" => {
            let found = follow(object, &path).map(|found| plain::json(found));
            return (found.unwrap_or_default() == plain::json(operation.child("value"))).then_some(());
        }
        _ => return None,
    };

    let (last, above) = path.split_last().filter(|_| path.len() <= MAX_PATH_STEPS)?;
    let holder = follow(object, above).filter(|holder| holder.scalar().is_none())?;
    let NodeKind::List(items) = &mut holder.kind else {
        // Unlike RFC 6902, Kustomize lets `replace` add a key.
        put_field(holder, last, value);
        return Some(());
    };
    let index = if last == "-" {
        items.len()
    } else {
        last.parse().ok().filter(|index| *index <= items.len())?
    };
    if verb == "replace" {
        *items.get_mut(index)? = value;
    } else {
        items.insert(index, value);
    }
    Some(())
}

fn split_pointer(pointer: &str) -> Vec<String> {
    let steps = pointer.split('/').skip(1);
    steps.map(|step| step.replace("~1", "/").replace("~0", "~")).collect()
}

fn follow<'a>(object: &'a mut Node, steps: &[String]) -> Option<&'a mut Node> {
    let mut node = object;
    for step in steps {
        node = match &mut node.kind {
            NodeKind::List(items) => items.get_mut(step.parse::<usize>().ok()?)?,
            NodeKind::Map(entries) => &mut entries.iter_mut().find(|entry| *entry.key == **step)?.value,
            NodeKind::Scalar(_) => return None,
        };
    }
    Some(node)
}

/// Adds the maps above a path, as far as no list lies on the way.
fn add_parents(object: &mut Node, path: &[String]) {
    let mut node = object;
    for step in path.iter().take(path.len().saturating_sub(1).min(MAX_PATH_STEPS)) {
        if node.is_list() {
            return;
        }
        node = field_mut(node, step);
    }
}

fn remove(object: &mut Node, path: &[String]) -> Option<Node> {
    let (last, above) = path.split_last()?;
    let holder = follow(object, above)?;
    let NodeKind::List(items) = &mut holder.kind else {
        return holder.get(last).is_some().then(|| take_field(holder, last));
    };
    let index = last.parse().ok().filter(|index| *index < items.len())?;
    Some(items.remove(index))
}

/// The part of an unread object that a patch shows.
pub(super) fn describe_target(target: &Node, patch: &Node) -> Option<Node> {
    if !patch.is_list() {
        return (!deletes(patch) && patch.at("metadata.name").is_set()).then(|| patch.clone());
    }
    let mut object = empty_map(patch.span);
    let version = format!(
        "{}/{}",
        target.text("group"),
        given_text(target, "version").unwrap_or("v1")
    );
    set_text(&mut object, "apiVersion", version.trim_start_matches('/'));
    set_text(&mut object, "kind", given_text(target, "kind")?);
    set_text(field_mut(&mut object, "metadata"), "name", given_text(target, "name")?);
    for operation in patch.items() {
        add_parents(&mut object, &split_pointer(operation.text("path")));
        apply_operation(&mut object, operation);
    }
    Some(object)
}

//! Finds the fields in which two trees differ, and takes such an edit back.

use super::node::Entry;
use super::{Node, NodeKind, Path, Span, Step};

/// A field that differs. `None` is a side that lacks it.
pub(crate) struct FieldEdit<'a> {
    pub path: Path,
    pub before: Option<&'a Node>,
    pub after: Option<&'a Node>,
}

/// The innermost fields that differ. A list, and a map that only one side has, count as one field.
pub(crate) fn find_edits<'a>(old: &'a Node, new: &'a Node) -> Vec<FieldEdit<'a>> {
    let mut edits = Vec::new();
    collect_edits(Path::root(), Some(old), Some(new), &mut edits);
    edits
}

fn collect_edits<'a>(path: Path, before: Option<&'a Node>, after: Option<&'a Node>, edits: &mut Vec<FieldEdit<'a>>) {
    let both = before.zip(after);
    if both.is_some_and(|(old, new)| old.same(new)) {
        return;
    }
    let Some((old, new)) = both.filter(|(old, new)| old.map().is_some() && new.map().is_some()) else {
        edits.push(FieldEdit { path, before, after });
        return;
    };
    let removed = old.map().into_iter().flatten().filter(|it| new.get(&it.key).is_none());
    for Entry { key, .. } in new.map().into_iter().flatten().chain(removed) {
        collect_edits(path.key(key), old.get(key), new.get(key), edits);
    }
}

impl FieldEdit<'_> {
    /// Gives the field its old value in a copy of the new tree.
    pub(crate) fn revert(&self, root: &mut Node) {
        replace_field(root, self.path.steps(), self.before);
    }
}

fn replace_field(node: &mut Node, steps: &[Step], value: Option<&Node>) {
    let NodeKind::Map(entries) = &mut node.kind else { return };
    let [Step::Key(key), rest @ ..] = steps else { return };
    let position = entries.iter().position(|entry| *entry.key == **key);
    match (position, value.filter(|_| rest.is_empty())) {
        (Some(at), _) if !rest.is_empty() => replace_field(&mut entries[at].value, rest, value),
        (Some(at), Some(value)) => entries[at].value = without_places(value),
        (Some(at), None) => drop(entries.remove(at)),
        (None, Some(value)) => entries.push(placeless_entry(key, value)),
        (None, None) => {}
    }
}

/// The places of the old tree may lie outside the new files.
fn without_places(node: &Node) -> Node {
    let kind = match &node.kind {
        NodeKind::Scalar(_) => node.kind.clone(),
        NodeKind::List(items) => NodeKind::List(items.iter().map(without_places).collect()),
        NodeKind::Map(entries) => NodeKind::Map(entries.iter().map(|it| placeless_entry(&it.key, &it.value)).collect()),
    };
    Node {
        span: Span::default(),
        kind,
    }
}

fn placeless_entry(key: &str, value: &Node) -> Entry {
    Entry {
        key: key.into(),
        key_span: Span::default(),
        key_plain: false,
        value: without_places(value),
    }
}

//! Walks the values of a chart, which have no schema.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::diff::Step;
use crate::diff::path::format_path;
use crate::kubernetes::tree::ObjectTree;

fn item_name(item: &Value) -> Option<&str> {
    item["name"].as_str()
}

/// A missing value reads as null.
pub(crate) fn value_at<'a>(values: &'a Value, path: &[Step]) -> &'a Value {
    path.iter().fold(values, |value, step| match step {
        Step::Key(key) => &value[key],
        Step::Index(index) => &value[index],
        Step::Item(name) => {
            let found = value.items().iter().find(|item| item_name(item) == Some(name));
            found.unwrap_or(&Value::Null)
        }
    })
}

/// Appends keys, which are separated by dots.
pub(crate) fn child_path(path: &[Step], keys: &str) -> Vec<Step> {
    let keys = keys.split('.').map(|key| Step::Key(key.to_owned()));
    path.iter().cloned().chain(keys).collect()
}

/// The key or the item's name at the end of a path. It is empty for an item without a name.
pub(super) fn last_name(path: &[Step]) -> &str {
    path.last().map_or("", step_name)
}

pub(super) fn step_name(step: &Step) -> &str {
    match step {
        Step::Key(name) | Step::Item(name) => name,
        Step::Index(_) => "",
    }
}

pub(super) fn parent_path(path: &[Step]) -> &[Step] {
    &path[..path.len().saturating_sub(1)]
}

/// The beginnings of a path, from the empty path to the whole path.
pub(super) fn path_prefixes(path: &[Step]) -> impl Iterator<Item = &[Step]> {
    (0..=path.len()).map(|length| &path[..length])
}

/// The entries of a map, or the items of a list of maps. A list of scalars counts as one value.
pub(super) fn child_values(value: &Value) -> Vec<(Step, &Value)> {
    let items = value.items();
    if !items.iter().any(Value::is_object) {
        return value
            .entries()
            .map(|(key, child)| (Step::Key(key.to_owned()), child))
            .collect();
    }
    let names: BTreeSet<_> = items.iter().filter_map(item_name).collect();
    let steps = items.iter().enumerate().map(|(index, item)| match item_name(item) {
        Some(name) if names.len() == items.len() => Step::Item(name.to_owned()),
        _ => Step::Index(index),
    });
    steps.zip(items).collect()
}

/// Whether two values are equal, apart from the quotes around a number or a Boolean.
pub(super) fn is_same_value(before: &Value, after: &Value) -> bool {
    before == after || !before.literal().is_empty() && before.literal() == after.literal()
}

/// The paths of the innermost values that differ. `path` leads to `before` and `after`.
pub(super) fn changed_leaves(path: &[Step], before: &Value, after: &Value) -> Vec<Vec<Step>> {
    if is_same_value(before, after) {
        return Vec::new();
    }
    let old = child_values(before);
    let new = child_values(after);
    let is_scalar = |value: &Value| !value.literal().is_empty();
    if old.is_empty() && new.is_empty() || is_scalar(before) || is_scalar(after) {
        return vec![path.to_vec()];
    }

    let mut leaves = Vec::new();
    let mut seen = BTreeSet::new();
    for (step, _) in old.into_iter().chain(new) {
        let step = [step];
        if seen.insert(format_path(&step)) {
            leaves.extend(changed_leaves(
                &[path, &step].concat(),
                value_at(before, &step),
                value_at(after, &step),
            ));
        }
    }
    leaves
}

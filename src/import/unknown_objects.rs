//! The little that can be told about a custom resource of an unknown kind.

use std::collections::BTreeSet;

use serde_json::Value;

use super::kinds::{group_and_kind, listed_kinds};
use crate::kubernetes::tree::ObjectTree;

/// Parts of the kinds of objects that copy data, and do not serve it.
const COPY_WORDS: [&str; 5] = ["Backup", "Snapshot", "Restore", "Schedule", "Destination"];
/// Parts of the keys, in lower case, under which a name means something other than data.
const UNRELATED_KEYS: [&str; 12] = [
    "service",
    "backend",
    "route",
    "host",
    "secret",
    "selector",
    "label",
    "namespace",
    "targetref",
    "chart",
    "release",
    "values",
];

fn copies_data(object: &Value) -> bool {
    COPY_WORDS.iter().any(|word| object.text("kind").contains(word))
}

/// Whether it comes from the makers of an operator that hagen reads, as Kibana does.
fn has_known_vendor(object: &Value) -> bool {
    let (group, _) = group_and_kind(object);
    listed_kinds().any(|(known, _)| known.rsplit('.').take(2).eq(group.rsplit('.').take(2)))
}

/// Whether its kind saves nothing, whatever it names.
pub(super) fn is_bystander(object: &Value) -> bool {
    let kind = object.text("kind");
    has_known_vendor(object) && !kind.contains("Backup") || kind.contains("Route")
}

/// The names of the things that an unknown object may back up.
pub(super) fn possible_subjects(object: &Value) -> BTreeSet<&str> {
    let is_copy = copies_data(object);
    let mut names = BTreeSet::new();
    let mut open = Vec::from_iter((!is_bystander(object)).then_some(&object["spec"]));
    while let Some(value) = open.pop() {
        names.extend(value.as_str());
        open.extend(value.items());
        for (key, inner) in value.entries() {
            let key = key.to_ascii_lowercase();
            open.extend((is_copy || !UNRELATED_KEYS.iter().any(|word| key.contains(word))).then_some(inner));
        }
    }
    names
}

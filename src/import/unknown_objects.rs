//! The little that can be told about a custom resource of an unknown kind.

use std::collections::BTreeSet;

use serde_json::Value;

use super::kinds::{group_and_kind, is_unknown, listed_kinds};
use crate::kubernetes::tree::ObjectTree;

/// The beginnings of the keys, in lower case, with which operators ask for a lasting volume.
const STORAGE_KEYS: [&str; 7] = [
    "volumeclaimtemplate",
    "persistentvolumeclaim",
    "storageclass",
    "storagesize",
    "disksize",
    "datavolume",
    "pvc",
];
/// These keys may also name a bucket or a driver, so they count only with a size.
const SIZED_KEYS: [&str; 5] = ["storage", "persistence", "persistentvolume", "volume", "disk"];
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

fn has_size(value: &Value) -> bool {
    let text = value.text("");
    text.starts_with(|c: char| c.is_ascii_digit()) && text.trim_end_matches(['i', 'B']).ends_with(['M', 'G', 'T'])
        || value["enabled"] != false && value.entries().any(|(_, inner)| has_size(inner))
}

fn requests_storage(value: &Value) -> bool {
    let asks = |(key, inner): (&str, &Value)| {
        let key = key.to_ascii_lowercase();
        STORAGE_KEYS.iter().any(|start| key.starts_with(start))
            || SIZED_KEYS.contains(&key.as_str()) && has_size(inner)
            || requests_storage(inner)
    };
    value["enabled"] != false && value.entries().any(asks) || value.items().iter().any(requests_storage)
}

/// Whether hagen reads the other kinds of its operator, so that it is a user, a topic or a setting.
fn is_accessory(object: &Value) -> bool {
    let (group, _) = group_and_kind(object);
    group.contains('.') && listed_kinds().any(|(known, _)| known == group)
}

/// Whether it comes from the makers of an operator that hagen reads, as Kibana does.
fn has_known_vendor(object: &Value) -> bool {
    let (group, _) = group_and_kind(object);
    listed_kinds().any(|(known, _)| known.rsplit('.').take(2).eq(group.rsplit('.').take(2)))
}

pub(super) fn is_unknown_store(object: &Value) -> bool {
    is_unknown(object)
        && object["metadata"]["ownerReferences"][0].is_null()
        && !copies_data(object)
        && !is_accessory(object)
        && requests_storage(&object["spec"])
}

/// The names of the things that an unknown object may back up.
pub(super) fn possible_subjects(object: &Value) -> BTreeSet<&str> {
    let is_copy = copies_data(object);
    let is_bystander =
        has_known_vendor(object) && !object.text("kind").contains("Backup") || object.text("kind").contains("Route");
    let mut names = BTreeSet::new();
    let mut open = Vec::from_iter((!is_bystander).then_some(&object["spec"]));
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

//! Tells which of a store's several addresses the workloads use: a pooler's, a replica's or the primary's.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::import::draft::Draft;
use crate::import::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use crate::knowledge::hosts::connection_names;
use crate::scan::stores::KINDS;

/// Those of some hosts that stand in a container, a ConfigMap or a Secret.
pub(super) fn find_mentioned<'h>(
    objects: &NamespaceObjects<'_>,
    draft: &Draft<'_>,
    hosts: &BTreeSet<&'h str>,
) -> BTreeSet<&'h str> {
    let mut found = BTreeSet::new();
    if hosts.is_empty() {
        return found;
    }
    let mut search = |text: &str| {
        for word in text
            .split(|c: char| !c.is_ascii_alphanumeric() && !"-.".contains(c))
            .chain(connection_names(text))
        {
            found.extend(hosts.get(word).or_else(|| hosts.get(word.split_once('.')?.0)).copied());
        }
    };
    // An operator's own objects name every address.
    let written = |kind: &'static str| {
        objects.of_kind(kind).map(|(_, it)| it).filter(|it| {
            let mut owners = array_or_empty(&it["metadata"]["ownerReferences"]).iter();
            !owners.any(|owner| KINDS.iter().any(|(_, kind)| owner["kind"] == *kind))
        })
    };
    for (_, value) in written("Secret")
        .filter_map(|secret| secret["data"].as_object())
        .flatten()
    {
        let bytes = data_encoding::BASE64_MIME
            .decode(str_or_empty(value).as_bytes())
            .unwrap_or_default();
        search(&String::from_utf8_lossy(&bytes));
    }
    let mut open: Vec<&Value> = draft
        .services
        .values()
        .map(|workload| &workload.pod["containers"])
        .collect();
    open.extend(
        written("ConfigMap")
            .map(|it| &it["data"])
            .chain(written("Secret").map(|it| &it["stringData"])),
    );
    open.extend(written("Service").map(|service| &service["spec"]["externalName"]));
    while let Some(value) = open.pop() {
        search(str_or_empty(value));
        open.extend(array_or_empty(value));
        open.extend(value.as_object().into_iter().flat_map(|map| map.values()));
    }
    found
}

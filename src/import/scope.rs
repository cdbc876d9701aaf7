//! Selects the namespace of an import, and names the objects that the import leaves out.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::Value;

use super::kinds::{group_and_kind, is_operated, is_unknown};
use super::objects::{is_workload, str_or_empty};
use crate::document::Source;
use crate::scan::FileSet;
use crate::scan::stores::zalando_operator::may_configure_spilo;
use crate::state::running::{RunningSources, SourceObject};

pub(super) fn namespace_of(object: &Value) -> &str {
    str_or_empty(&object["metadata"]["namespace"])
}

/// The number of workloads and stores in each namespace that the objects name.
pub(super) fn count_by_namespace(objects: &[SourceObject]) -> BTreeMap<String, usize> {
    let counted = objects.iter().map(|it| &it.value).filter(|it| is_workload(it) || is_operated(it));
    let distinct: BTreeSet<[&str; 3]> = counted
        .map(|it| [&it["metadata"]["namespace"], &it["kind"], &it["metadata"]["name"]].map(str_or_empty))
        .collect();
    let mut counts = BTreeMap::new();
    distinct.iter().for_each(|[namespace, ..]| *counts.entry((*namespace).to_owned()).or_default() += 1);
    counts
}

/// Kubernetes' own namespaces count only if nothing else runs.
pub(super) fn busiest_namespace(counts: &BTreeMap<String, usize>) -> Option<&str> {
    let rank = |name: &str| (!name.starts_with("kube-"), !name.is_empty());
    let (name, _) = counts.iter().rev().max_by_key(|(name, count)| (rank(name), **count))?;
    Some(name.as_str()).filter(|name| !name.is_empty())
}

/// Moves the texts and the trees of one namespace into a set of files. Velero backs up from another namespace.
pub(super) fn take_files(sources: &mut RunningSources, namespace: &str) -> FileSet {
    let mut trees = BTreeMap::new();
    for SourceObject { value, tree, .. } in &mut sources.objects {
        let (kind, tree) = (group_and_kind(value), tree.take());
        let is_shared = kind.0 == "velero.io"
            || kind.1 == "OperatorConfiguration"
            || kind.1 == "ConfigMap" && may_configure_spilo(&*value);
        let is_own = [namespace, ""].contains(&namespace_of(value));
        // The namespace's own objects come last, so that they win a look-up by name.
        let key = (is_own, kind, str_or_empty(&value["metadata"]["name"]), (!is_own).then(|| namespace_of(value)));
        trees.extend(tree.filter(|_| is_shared || is_own).map(|tree| (key, tree)));
    }
    let texts = Arc::new(std::mem::take(&mut sources.texts));
    let mut files = FileSet::read_part(texts, |at| sources.terraform.contains(&at)).with_objects(trees.into_values());
    for at in &sources.generated {
        if let Some(text) = Arc::make_mut(&mut files.sources).get_mut(*at) {
            *text = Source::new(text.name.clone(), "");
        }
    }
    files
}

/// The first few names, and the number of the others.
pub(super) fn abridge<T: AsRef<str>>(names: impl IntoIterator<Item = T>) -> String {
    const MAX_NAMED: usize = 8;
    let mut names = names.into_iter();
    let named: Vec<String> = names.by_ref().take(MAX_NAMED).map(|name| name.as_ref().to_owned()).collect();
    match names.count() {
        0 => named.join(", "),
        more => format!("{} and {more} more", named.join(", ")),
    }
}

/// One line for each unknown kind, and for each workload without a name.
pub(super) fn describe_unknown(objects: &[SourceObject], namespace: &str) -> Vec<String> {
    let (mut kinds, mut lines) = (BTreeMap::<_, BTreeSet<&str>>::new(), Vec::new());
    for object in objects.iter().map(|it| &it.value).filter(|it| [namespace, ""].contains(&namespace_of(it))) {
        let (kind, name) = (group_and_kind(object), object["metadata"]["name"].as_str().filter(|it| !it.is_empty()));
        if name.is_some() && is_unknown(object) && object["metadata"]["ownerReferences"][0].is_null() {
            kinds.entry(kind).or_default().extend(name);
        } else if name.is_none() && kind.1 != "Job" && (is_workload(object) || is_operated(object)) {
            lines.push(format!("a {}: it has no name, so its source may be cut off", kind.1));
        }
    }
    for ((group, kind), names) in kinds {
        let group = if group.is_empty() { String::new() } else { format!(" ({group})") };
        lines.push(format!("{kind} {}: hagen does not read this kind{group}", abridge(names)));
    }
    lines
}

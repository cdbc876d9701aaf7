//! Selects the namespaces of an import, and names the objects that the import leaves out.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::Value;

use super::kinds::{group_and_kind, is_listed_store, is_operated, is_unknown, is_workload};
use super::unknown_stores::{may_keep_data, store_target_namespace};
use crate::document::Source;
use crate::kubernetes::tree::str_or_empty;
use crate::scan::FileSet;
use crate::scan::stores::zalando_operator::may_configure_spilo;
use crate::state::running::unread::UnreadPart;
use crate::state::running::{RunningSources, SourceObject};

pub(super) fn namespace_of(object: &Value) -> &str {
    str_or_empty(&object["metadata"]["namespace"])
}

/// A release that stands for a datastore belongs to the namespace of its pods, where its clients and backups are.
fn home_namespace(object: &Value) -> &str {
    store_target_namespace(object).unwrap_or_else(|| namespace_of(object))
}

/// The number of workloads and stores in each namespace that the objects name.
fn count_by_namespace(objects: &[SourceObject]) -> BTreeMap<String, usize> {
    let counted = objects
        .iter()
        .map(|it| &it.value)
        .filter(|it| is_workload(it) || is_operated(it) || is_listed_store(it) || may_keep_data(it));
    let distinct: BTreeSet<[&str; 3]> = counted
        .map(|it| {
            [
                home_namespace(it),
                str_or_empty(&it["kind"]),
                str_or_empty(&it["metadata"]["name"]),
            ]
        })
        .collect();
    let mut counts = BTreeMap::new();
    distinct
        .iter()
        .for_each(|[namespace, ..]| *counts.entry((*namespace).to_owned()).or_default() += 1);
    counts
}

/// Kubernetes' own namespaces count only if nothing else runs.
fn busiest_namespace(counts: &BTreeMap<String, usize>) -> Option<&str> {
    let rank = |name: &str| (!name.starts_with("kube-"), !name.is_empty());
    let (name, _) = counts.iter().rev().max_by_key(|(name, count)| (rank(name), **count))?;
    Some(name.as_str()).filter(|name| !name.is_empty())
}

/// The namespaces to import.
#[derive(Clone, Copy)]
pub(crate) enum NamespaceChoice<'a> {
    Named(&'a str),
    /// A blueprint renders into one namespace.
    Busiest,
    All,
}

pub(super) struct ImportScope {
    /// The busiest first. The objects that name no namespace belong to that one.
    pub namespaces: Vec<String>,
    /// Whether neither the user nor a workload names the first one.
    pub is_assumed: bool,
    /// The other namespaces, with the number of their workloads and stores.
    pub others: BTreeMap<String, usize>,
}

impl ImportScope {
    pub(super) fn new(objects: &[SourceObject], choice: NamespaceChoice<'_>) -> Self {
        let mut others = count_by_namespace(objects);
        let named = if let NamespaceChoice::Named(name) = choice {
            Some(name)
        } else {
            busiest_namespace(&others)
        };
        let is_assumed = named.is_none();
        let mut namespaces = vec![named.unwrap_or("default").to_owned()];
        others.retain(|name, _| !name.is_empty() && *name != namespaces[0]);
        if matches!(choice, NamespaceChoice::All) {
            namespaces.extend(others.keys().filter(|name| !name.starts_with("kube-")).cloned());
            others.retain(|name, _| name.starts_with("kube-"));
        }
        Self {
            namespaces,
            is_assumed,
            others,
        }
    }

    /// The position in `namespaces` of a namespace.
    pub(super) fn find(&self, namespace: &str) -> Option<usize> {
        if namespace == self.namespaces[0] {
            return Some(0);
        }
        Some(
            1 + self.namespaces[1..]
                .binary_search_by_key(&namespace, String::as_str)
                .ok()?,
        )
    }

    /// The position in `namespaces` of an object's namespace.
    pub(super) fn position(&self, object: &Value) -> Option<usize> {
        match home_namespace(object) {
            "" => Some(0),
            namespace => self.find(namespace),
        }
    }

    pub(super) fn describe_others(&self) -> String {
        abridge(self.others.iter().map(|(name, count)| format!("{name} ({count})")))
    }

    /// Moves the texts and the trees into a set of files for each namespace. Velero and Zalando's operator act from
    /// another one.
    pub(super) fn take_files(&self, sources: &mut RunningSources) -> Vec<FileSet> {
        let mut trees = vec![BTreeMap::new(); self.namespaces.len()];
        for SourceObject { value, tree, .. } in &mut sources.objects {
            let Some(tree) = tree.take() else { continue };
            let kind = group_and_kind(value);
            let name = str_or_empty(&value["metadata"]["name"]);
            let home = self.position(value);
            if kind.0 == "velero.io"
                || kind.1 == "OperatorConfiguration"
                || kind.1 == "ConfigMap" && may_configure_spilo(&*value)
            {
                for (_, foreign) in trees.iter_mut().enumerate().filter(|(at, _)| Some(*at) != home) {
                    foreign.insert((false, kind, name, namespace_of(value)), tree.clone());
                }
            }
            // A namespace's own objects come last, so that they win a look-up by name.
            if let Some(home) = home {
                trees[home].insert((true, kind, name, ""), tree);
            }
        }
        let texts = Arc::new(std::mem::take(&mut sources.texts));
        let mut first = FileSet::read_part(texts, |at| sources.terraform.contains(&at));
        for at in &sources.generated {
            if let Some(text) = Arc::make_mut(&mut first.sources).get_mut(*at) {
                *text = Source::new(text.name.clone(), "");
            }
        }
        let texts = Arc::clone(&first.sources);
        let others = std::iter::repeat_with(|| FileSet::read_part(Arc::clone(&texts), |_| false));
        let sets = trees.into_iter().zip([first].into_iter().chain(others));
        sets.map(|(trees, files)| files.with_objects(trees.into_values()))
            .collect()
    }
}

/// The first few names, and the number of the others.
pub(super) fn abridge<T: AsRef<str>>(names: impl IntoIterator<Item = T>) -> String {
    const MAX_NAMED: usize = 8;
    let mut names = names.into_iter();
    let named: Vec<String> = names
        .by_ref()
        .take(MAX_NAMED)
        .map(|name| name.as_ref().to_owned())
        .collect();
    match names.count() {
        0 => named.join(", "),
        more => format!("{} and {more} more", named.join(", ")),
    }
}

/// One line for each unknown kind, and for each workload without a name.
pub(super) fn describe_unknown(sources: &RunningSources, scope: &ImportScope) -> Vec<String> {
    let mut kinds = BTreeMap::<_, BTreeSet<&str>>::new();
    let mut lines = Vec::new();
    // The gap of a deployer that was not built says more than this line would.
    let has_gap = |object: &SourceObject| {
        let (group, _) = group_and_kind(&object.value);
        let is_followed = group != "helm.cattle.io" && sources.built.contains_key(&object.span.file);
        is_followed && UnreadPart::from_deployer(&object.value).is_some()
    };
    for object in sources
        .objects
        .iter()
        .filter(|object| !has_gap(object))
        .map(|it| &it.value)
        .filter(|object| scope.position(object).is_some())
    {
        let kind = group_and_kind(object);
        let name = object["metadata"]["name"].as_str().filter(|it| !it.is_empty());
        if name.is_some() && is_unknown(object) && object["metadata"]["ownerReferences"][0].is_null() {
            kinds.entry(kind).or_default().extend(name);
        } else if name.is_none() && kind.1 != "Job" && (is_workload(object) || is_operated(object)) {
            lines.push(format!("a {}: it has no name, so its source may be cut off", kind.1));
        }
    }
    for ((group, kind), names) in kinds {
        let group = if group.is_empty() {
            String::new()
        } else {
            format!(" ({group})")
        };
        lines.push(format!(
            "{kind} {}: hagen does not read this kind{group}",
            abridge(names)
        ));
    }
    lines
}

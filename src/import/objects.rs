//! Indexes the objects of one namespace.

use std::collections::BTreeMap;

use serde_json::Value;

use super::cluster::{ClusterObjects, ObjectIndex, is_cluster_kind};
use super::kinds::{is_namesake, is_unknown};
pub(super) use crate::kubernetes::tree::{array_or_empty, str_or_empty};
use crate::scan::FileSet;
use crate::state::running::SourceObject;

/// The objects of one namespace.
pub(super) struct NamespaceObjects<'a> {
    pub namespace: &'a str,
    pub all: ObjectIndex<'a>,
    /// The custom resources that no reader knows and that nothing owns.
    pub unknown: Vec<&'a Value>,
    /// The same objects with their positions, except those that Kubernetes generates. It also holds Velero's objects,
    /// and for the first namespace Terraform's resources.
    pub files: &'a FileSet,
    pub cluster: &'a ClusterObjects<'a>,
    /// A sentence for each object that the sources define in several ways.
    pub conflicts: Vec<String>,
}

impl<'a> NamespaceObjects<'a> {
    /// Of an object that the sources define in several ways, the last counts, as in `kubectl apply` and `hagen diff`.
    pub(super) fn new(
        namespace: &'a str,
        objects: &[&'a SourceObject],
        files: &'a FileSet,
        cluster: &'a ClusterObjects<'a>,
    ) -> Self {
        let mut all = BTreeMap::new();
        let mut conflicts = BTreeMap::new();
        let mut unknown = Vec::new();
        for SourceObject {
            value: object, span, ..
        } in objects.iter().copied()
        {
            let source = &files.sources[span.file as usize].name;
            let kind = str_or_empty(&object["kind"]);
            let name = str_or_empty(&object["metadata"]["name"]);
            let key = (kind, name);
            if !name.is_empty() && is_unknown(object) && object["metadata"]["ownerReferences"][0].is_null() {
                unknown.push(object);
            }
            if name.is_empty() || is_namesake(object) {
                continue;
            }
            let Some((before, known)) = all.insert(key, (source, object)) else {
                continue;
            };
            // Two dumps of one object differ in what the server writes.
            let mut parts = object
                .as_object()
                .into_iter()
                .flatten()
                .filter(|(part, _)| !["metadata", "status"].contains(&part.as_str()));
            if parts.any(|(part, value)| known[part] != *value) {
                conflicts.insert(
                    key,
                    format!("{kind} {name} differs between {before} and {source}. hagen uses the last one."),
                );
            }
        }
        let all = all.into_iter().map(|(key, (_, object))| (key, object)).collect();
        Self {
            namespace,
            all,
            unknown,
            files,
            cluster,
            conflicts: conflicts.into_values().collect(),
        }
    }

    fn index_of(&self, kind: &str) -> &ObjectIndex<'a> {
        if is_cluster_kind(kind) {
            &self.cluster.shared
        } else {
            &self.all
        }
    }

    /// An object, or null.
    pub(super) fn find(&self, kind: &str, name: &str) -> &'a Value {
        let all: &BTreeMap<(&str, &str), &'a Value> = self.index_of(kind);
        all.get(&(kind, name)).copied().unwrap_or(&Value::Null)
    }

    pub(super) fn finder(&self) -> impl Fn(&str, &str) -> &'a Value {
        move |kind: &str, name: &str| self.find(kind, name)
    }

    pub(super) fn of_kind<'s>(&'s self, kind: &'s str) -> impl Iterator<Item = (&'a str, &'a Value)> + 's {
        self.index_of(kind)
            .range((kind, "")..)
            .take_while(move |((listed, _), _)| *listed == kind)
            .map(|((_, name), item)| (*name, *item))
    }
}

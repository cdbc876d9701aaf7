//! Indexes the objects of one namespace.

use std::collections::BTreeMap;

use serde_json::Value;

pub(super) use crate::kubernetes::tree::{array_or_empty, str_or_empty};
use crate::scan::FileSet;

/// The objects of the imported namespace, by kind and name.
pub(super) struct NamespaceObjects<'a> {
    pub namespace: &'a str,
    pub all: BTreeMap<(&'a str, &'a str), &'a Value>,
    /// The objects of other namespaces.
    pub elsewhere: Vec<&'a Value>,
    /// The same objects with their positions, except those that Kubernetes generates. It also holds Velero's objects
    /// and Terraform's resources.
    pub files: &'a FileSet,
    /// The groups and kinds of which the cluster may have objects that are missing here.
    pub unlisted: Vec<(&'a str, &'a str)>,
    /// The zone of each node, which `places` derives on first use.
    pub node_zones: std::sync::OnceLock<BTreeMap<String, String>>,
}

impl<'a> NamespaceObjects<'a> {
    /// Of an object that the sources define in several ways, the last counts, as in `kubectl apply` and `hagen diff`. A
    /// sentence names each such object.
    pub(super) fn from_sources(
        namespace: &'a str,
        sourced: &[(&str, &'a Value)],
        files: &'a FileSet,
    ) -> (Self, Vec<String>) {
        let (mut all, mut conflicts) = (BTreeMap::new(), BTreeMap::new());
        for (source, object) in
            sourced.iter().filter(|(_, item)| [namespace, ""].contains(&str_or_empty(&item["metadata"]["namespace"])))
        {
            let key @ (kind, name) = (str_or_empty(&object["kind"]), str_or_empty(&object["metadata"]["name"]));
            let Some((before, known)) = all.insert(key, (source, *object)) else { continue };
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
        let elsewhere = sourced.iter().map(|(_, object)| *object);
        let elsewhere =
            elsewhere.filter(|item| ![namespace, ""].contains(&str_or_empty(&item["metadata"]["namespace"]))).collect();
        let objects = Self { namespace, all, elsewhere, files, unlisted: Vec::new(), node_zones: Default::default() };
        (objects, conflicts.into_values().collect())
    }

    /// An object, or null.
    pub(super) fn find(&self, kind: &str, name: &str) -> &'a Value {
        let all: &BTreeMap<(&str, &str), &'a Value> = &self.all;
        all.get(&(kind, name)).copied().unwrap_or(&Value::Null)
    }

    pub(super) fn finder(&self) -> impl Fn(&str, &str) -> &'a Value {
        move |kind: &str, name: &str| self.find(kind, name)
    }

    pub(super) fn of_kind<'s>(&'s self, kind: &'s str) -> impl Iterator<Item = (&'a str, &'a Value)> + 's {
        self.all
            .range((kind, "")..)
            .take_while(move |((own, _), _)| *own == kind)
            .map(|((_, name), item)| (*name, *item))
    }
}

/// Objects that a controller owns do not count.
pub(super) fn is_workload(object: &Value) -> bool {
    super::kinds::has_pods(object) && array_or_empty(&object["metadata"]["ownerReferences"]).is_empty()
}

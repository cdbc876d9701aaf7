//! Finds the custom resources of operators, and resolves the references between them.

use std::collections::{BTreeMap, BTreeSet};

use super::fields::text;
use crate::scan::FileSet;
use crate::scan::kustomize::Kustomize;
use crate::scan::objects::{Object, objects_of_kind};

/// An API group and a kind.
pub(super) type ResourceKind = (&'static str, &'static str);

pub(super) fn resources(files: &FileSet, (group, kind): ResourceKind) -> impl Iterator<Item = Object<'_>> {
    objects_of_kind(files, kind)
        .filter(move |object| text(object.node, "apiVersion").and_then(|api| api.split('/').next()) == Some(group))
}

pub(super) fn patch_files(files: &FileSet) -> BTreeSet<u32> {
    Kustomize::from_files(files).all_patch_files()
}

/// Objects by the value of one field and by their written namespace.
pub(super) struct ResourceIndex<'a> {
    files: &'a FileSet,
    objects: BTreeMap<&'a str, BTreeMap<Option<&'a str>, Vec<Object<'a>>>>,
}

impl<'a> ResourceIndex<'a> {
    pub(super) fn new(files: &'a FileSet, objects: impl Iterator<Item = Object<'a>>, path: &str) -> Self {
        let mut index = Self {
            files,
            objects: BTreeMap::new(),
        };
        for object in objects {
            let Some(key) = text(object.node, path) else { continue };
            let namespace = text(object.node, "metadata.namespace");
            index
                .objects
                .entry(key)
                .or_default()
                .entry(namespace)
                .or_default()
                .push(object);
        }
        index
    }

    pub(super) fn by_name(files: &'a FileSet, kind: ResourceKind) -> Self {
        Self::new(files, resources(files, kind), "metadata.name")
    }

    /// The objects with this key that may be in the namespace of `from`.
    pub(super) fn all(&self, from: Object<'a>, key: &str) -> Vec<Object<'a>> {
        self.in_namespace(text(from.node, "metadata.namespace"), key)
    }

    pub(super) fn in_namespace(&self, namespace: Option<&'a str>, key: &str) -> Vec<Object<'a>> {
        let Some(found) = self.objects.get(key) else {
            return Vec::new();
        };
        match namespace {
            None => found.values().flatten().copied().collect(),
            own => [own, None]
                .iter()
                .filter_map(|namespace| found.get(namespace))
                .flatten()
                .copied()
                .collect(),
        }
    }

    /// The object that a reference means. Nearness in the tree breaks a tie.
    pub(super) fn resolve(&self, from: Object<'a>, key: &str) -> Option<Object<'a>> {
        self.all(from, key)
            .into_iter()
            .max_by_key(|other| self.nearness(from, *other))
    }

    /// The objects that refer to `target`. Of several definitions of one, the nearest counts.
    pub(super) fn referrers(&self, target: Object<'a>) -> Vec<Object<'a>> {
        let mut found = self.all(target, target.name());
        found.sort_by_key(|other| (other.name(), std::cmp::Reverse(self.nearness(target, *other))));
        found.dedup_by_key(|other| other.name());
        found
    }

    fn nearness(&self, from: Object<'_>, other: Object<'_>) -> usize {
        let path = |object: Object<'_>| {
            self.files
                .sources
                .get(object.node.span.file as usize)
                .map_or("", |source| &*source.name)
                .split('/')
        };
        path(from)
            .zip(path(other))
            .take_while(|(left, right)| left == right)
            .count()
    }
}

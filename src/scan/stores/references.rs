//! Finds references between the objects of operators that lead nowhere.

use super::fields::{field, items, stated_text};
use super::model::Stated;
use super::resources::{ResourceIndex, ResourceKind, resources};
use super::{cloudnative, redis, velero};
use crate::document::Node;
use crate::scan::FileSet;
use crate::scan::objects::Object;
use crate::scan::placeholders::has_template_marker;

/// A name for which the files have no object in the namespace.
pub(crate) struct UnresolvedName<'a> {
    pub from: Object<'a>,
    pub name: Stated<&'a str>,
    /// The kind that is named.
    pub kind: &'static str,
}

/// The references on which backups depend.
pub(crate) fn unresolved_for_backups(files: &FileSet) -> Vec<UnresolvedName<'_>> {
    let mut found = unresolved(files, cloudnative::SCHEDULE, cloudnative::CLUSTER, cluster_name);
    found.extend(unresolved_object_stores(files));
    // Velero's installer creates the location `default`.
    found.extend(unresolved(files, velero::SCHEDULE, velero::LOCATION, |node| {
        Vec::from_iter(stated_text(node, "spec.template.storageLocation").filter(|name| name.value != "default"))
    }));
    found
}

pub(crate) fn unresolved_object_stores(files: &FileSet) -> Vec<UnresolvedName<'_>> {
    unresolved(
        files,
        cloudnative::CLUSTER,
        cloudnative::OBJECT_STORE,
        object_store_names,
    )
}

/// The same for the files of one namespace, if only another namespace may have ObjectStores.
pub(crate) fn absent_object_stores(files: &FileSet) -> Vec<UnresolvedName<'_>> {
    absent(
        files,
        cloudnative::CLUSTER,
        cloudnative::OBJECT_STORE,
        object_store_names,
    )
}

fn object_store_names(node: &Node) -> Vec<Stated<&str>> {
    let sources = items(node, "spec.externalClusters").filter_map(|source| field(source, "plugin"));
    let plugins = items(node, "spec.plugins").chain(sources.filter(|_| field(node, "spec.replica").is_some()));
    plugins
        .filter_map(|plugin| stated_text(plugin, "parameters.barmanObjectName"))
        .collect()
}

pub(crate) fn unresolved_for_poolers(files: &FileSet) -> Vec<UnresolvedName<'_>> {
    unresolved(files, cloudnative::POOLER, cloudnative::CLUSTER, cluster_name)
}

pub(crate) fn unresolved_for_sentinels(files: &FileSet) -> Vec<UnresolvedName<'_>> {
    unresolved(files, redis::SENTINEL, redis::REPLICATION, |node| {
        Vec::from_iter(stated_text(node, redis::WATCHED))
    })
}

fn cluster_name(node: &Node) -> Vec<Stated<&str>> {
    Vec::from_iter(stated_text(node, "spec.cluster.name"))
}

/// Files without any object of the target's kind show nothing about its names.
fn unresolved(
    files: &FileSet,
    from: ResourceKind,
    to: ResourceKind,
    names: fn(&Node) -> Vec<Stated<&str>>,
) -> Vec<UnresolvedName<'_>> {
    if resources(files, to).next().is_none() {
        return Vec::new();
    }
    absent(files, from, to, names)
}

fn absent(
    files: &FileSet,
    from: ResourceKind,
    to: ResourceKind,
    names: fn(&Node) -> Vec<Stated<&str>>,
) -> Vec<UnresolvedName<'_>> {
    let targets = ResourceIndex::by_name(files, to);
    resources(files, from)
        .flat_map(|from| {
            names(from.node)
                .into_iter()
                .map(move |name| UnresolvedName { from, name, kind: to.1 })
        })
        .filter(|it| !has_template_marker(it.name.value) && targets.all(it.from, it.name.value).is_empty())
        .collect()
}

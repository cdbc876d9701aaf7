//! Checks that references from CloudNativePG objects resolve, and that selectors of their pods name an existing object.

use super::world::{FileFault, RegionObjects, WHOLE_CLUSTER, object_fault};
use crate::blueprint::Blueprint;
use crate::blueprint::cloudnative::{CLUSTER_LABEL, POOL_LABEL};
use crate::document::Node;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::objects::{Object, list_at, node_at, objects_of_kind};

fn scalar_text(node: &Node) -> &str {
    node.scalar().map_or("", |scalar| &scalar.text)
}

fn require_object(
    world: &RegionObjects<'_, '_>,
    by: Object<'_>,
    (kind, name): (&str, &Node),
    found: &mut Vec<FileFault>,
) {
    let namespace = if kind == "PriorityClass" {
        WHOLE_CLUSTER
    } else {
        by.namespace()
    };
    if world.get(kind, namespace, scalar_text(name)).is_none() {
        found.push(object_fault(
            by,
            name,
            format!("there is no {kind} `{}`", scalar_text(name)),
        ));
    }
}

/// Whether a selector means pods that the operator makes. Their Cluster or Pooler must then be there.
pub(crate) fn check_operator_selector(
    world: &RegionObjects<'_, '_>,
    by: Object<'_>,
    selector: &Node,
    found: &mut Vec<FileFault>,
) -> bool {
    let labels = selector.get("matchLabels").unwrap_or(selector);
    let owners = [("Cluster", CLUSTER_LABEL), ("Pooler", POOL_LABEL)];
    let owner = owners
        .into_iter()
        .find_map(|(kind, label)| Some((kind, labels.get(label)?)));
    let Some((kind, name)) = owner else { return false };
    let is_rendered = world.get(kind, by.namespace(), scalar_text(name)).is_some();
    if !is_rendered && !is_created_by_job(world, scalar_text(name)) {
        require_object(world, by, (kind, name), found);
    }
    true
}

/// Whether a Role lets a job create a Cluster of this name, as a test restore does.
fn is_created_by_job(world: &RegionObjects<'_, '_>, name: &str) -> bool {
    objects_of_kind(world.files, "Role")
        .flat_map(|role| list_at(role.node, &["rules"]))
        .any(|rule| {
            let wanted = [("resourceNames", name), ("resources", "clusters"), ("verbs", "create")];
            wanted
                .into_iter()
                .all(|(field, value)| list_at(rule, &[field]).any(|item| scalar_text(item) == value))
        })
}

/// The schedules and references that `kubernetes` blocks set. They may name the user's own objects.
fn written_values(blueprint: &Blueprint) -> Vec<&str> {
    let mut values = Vec::new();
    for cluster in blueprint.cnpg_clusters() {
        let block = blueprint.merged_cluster(cluster).block;
        values.extend(block.scheduled_backup.spec.field("schedule").as_str());
        values.extend(block.spec.field("priorityClassName").as_str());

        let sources = block
            .spec
            .field("externalClusters")
            .items()
            .iter()
            .map(|entry| &entry["plugin"]);
        let plugins = sources.chain(block.spec.field("plugins").items());
        values.extend(plugins.filter_map(|plugin| plugin["parameters"]["barmanObjectName"].as_str()));
    }
    values
}

/// Reports dangling references and schedules that the operator would accept and then wait on or misread.
pub(crate) fn find_missing_owners(blueprint: &Blueprint, world: &RegionObjects<'_, '_>) -> Vec<FileFault> {
    let written = written_values(blueprint);
    let is_derived = |value: &&Node| !written.contains(&scalar_text(value));
    let mut found = Vec::new();
    for object in objects_of_kind(world.files, "Pooler").chain(objects_of_kind(world.files, "ScheduledBackup")) {
        if let Some(name) = node_at(object.node, &["spec", "cluster", "name"]) {
            require_object(world, object, ("Cluster", name), &mut found);
        }
        if let Some(time) = node_at(object.node, &["spec", "schedule"])
            .filter(is_derived)
            .filter(|time| scalar_text(time).split_whitespace().count() != 6)
        {
            found.push(object_fault(
                object,
                time,
                "the schedule needs six fields, because the operator reads the first as seconds",
            ));
        }
    }
    for cluster in objects_of_kind(world.files, "Cluster") {
        let sources = list_at(cluster.node, &["spec", "externalClusters"]).filter_map(|entry| entry.get("plugin"));
        let plugins = list_at(cluster.node, &["spec", "plugins"]).chain(sources);
        let stores = plugins.filter_map(|plugin| node_at(plugin, &["parameters", "barmanObjectName"]));
        for name in stores.filter(is_derived) {
            require_object(world, cluster, ("ObjectStore", name), &mut found);
        }
        if let Some(class) = node_at(cluster.node, &["spec", "priorityClassName"])
            .filter(is_derived)
            .filter(|name| !scalar_text(name).starts_with("system-"))
        {
            require_object(world, cluster, ("PriorityClass", class), &mut found);
        }
    }
    found
}

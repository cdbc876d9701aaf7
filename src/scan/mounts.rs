//! Finds the containers that mount a file from a ConfigMap or Secret.

use super::FileSet;
use super::containers::WorkloadPod;
use super::objects::{Object, all_objects, list_at, objects_of_kind};
use crate::document::Node;

#[derive(Clone, Copy)]
pub(crate) struct MountingContainer<'a> {
    /// The workload.
    pub object: Object<'a>,
    pub template: &'a Node,
    pub container: &'a Node,
}

/// The ConfigMap or Secret that embeds a file.
pub(crate) fn find_holder<'a>(files: &'a FileSet, file: &Node) -> Option<Object<'a>> {
    let holds = |object: &Object<'_>| {
        let outer = object.node.span;
        let inner = file.span;
        outer.file == inner.file && outer.start <= inner.start && inner.start < outer.end
    };
    objects_of_kind(files, "ConfigMap")
        .chain(objects_of_kind(files, "Secret"))
        .find(holds)
}

/// Empty for a file that is not embedded.
pub(crate) fn mounting_containers<'a>(files: &'a FileSet, file: &Node) -> Vec<MountingContainer<'a>> {
    let Some(holder) = find_holder(files, file) else {
        return Vec::new();
    };
    let entries = ["data", "stringData"]
        .into_iter()
        .filter_map(|key| holder.node.get(key)?.map())
        .flatten();
    let key = entries
        .filter(|entry| entry.key_span.start <= file.span.start)
        .max_by_key(|entry| entry.key_span.start);
    let key = key.map_or("", |entry| &entry.key);
    let mut readers = Vec::new();
    for object in all_objects(files).filter(|object| object.namespace() == holder.namespace()) {
        let Some(template) = object.template() else { continue };
        let pod = WorkloadPod::new(object, template);
        let shows_file = |mount: &'a Node| {
            let mut named = pod.mounted_objects(mount).filter(|source| source.name == holder.name());
            named.any(|source| source.kind == holder.kind() && source.file_name(mount, key).is_some())
        };
        let mounts = |container: &&'a Node| list_at(container, &["volumeMounts"]).any(shows_file);
        let containers = list_at(template, &["spec", "containers"]).filter(mounts);
        readers.extend(containers.map(|container| MountingContainer {
            object,
            template,
            container,
        }));
    }
    readers
}

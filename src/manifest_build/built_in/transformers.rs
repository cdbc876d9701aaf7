//! Applies the fields of a Kustomization that set namespaces, names, labels, replicas and images.

use std::collections::BTreeSet;

use super::included::IncludedObject;
use crate::document::expansion::copy_tree;
use crate::document::{Node, NodeKind};
use crate::knowledge::image::ImageName;
use crate::kubernetes::id::ObjectId;
use crate::kubernetes::kinds::{is_cluster_scoped, template_path};
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::nodes::{api_group, field_mut, given_text, is_true, items_mut, text_node};

/// A field that follows the object which it names.
struct NameReference {
    /// The key of the map that has the field, or of the list of such maps.
    parent: &'static str,
    field: &'static str,
    /// `None` if the field `kind` beside it says so.
    kind: Option<&'static str>,
}

const fn reference(parent: &'static str, field: &'static str, kind: Option<&'static str>) -> NameReference {
    NameReference { parent, field, kind }
}

const REFERENCES: [NameReference; 20] = [
    reference("configMap", "name", Some("ConfigMap")),
    reference("configMapKeyRef", "name", Some("ConfigMap")),
    reference("configMapRef", "name", Some("ConfigMap")),
    reference("imagePullSecrets", "name", Some("Secret")),
    reference("persistentVolumeClaim", "claimName", Some("PersistentVolumeClaim")),
    reference("roleRef", "name", None),
    reference("scaleTargetRef", "name", None),
    reference("secret", "name", Some("Secret")),
    reference("secret", "secretName", Some("Secret")),
    reference("secretKeyRef", "name", Some("Secret")),
    reference("secretRef", "name", Some("Secret")),
    reference("service", "name", Some("Service")),
    reference("spec", "priorityClassName", Some("PriorityClass")),
    reference("spec", "serviceAccountName", Some("ServiceAccount")),
    reference("spec", "serviceName", Some("Service")),
    reference("spec", "storageClassName", Some("StorageClass")),
    reference("spec", "volumeName", Some("PersistentVolume")),
    reference("subjects", "name", None),
    reference("tls", "secretName", Some("Secret")),
    reference("valuesFrom", "name", None),
];

/// Sets the namespace, the names, the labels and the annotations.
pub(super) fn set_metadata(objects: &mut [IncludedObject], fields: &Node) {
    rename(objects, fields);
    for object in objects {
        set_namespace(object, fields.child("namespace"));
        for entry in fields.child("labels").items() {
            let pairs = entry.child("pairs");
            add_pairs(object, "metadata.labels", pairs);
            if is_true(entry, "includeSelectors") {
                add_to_selector(object, pairs);
            }
            if is_true(entry, "includeSelectors") || is_true(entry, "includeTemplates") {
                add_to_templates(object, "labels", pairs);
            }
        }
        if let Some(pairs) = fields.get("commonLabels") {
            add_pairs(object, "metadata.labels", pairs);
            add_to_selector(object, pairs);
            add_to_templates(object, "labels", pairs);
        }
        if let Some(pairs) = fields.get("commonAnnotations") {
            add_pairs(object, "metadata.annotations", pairs);
            add_to_templates(object, "annotations", pairs);
        }
    }
}

/// Kustomize also renames a Namespace.
fn set_namespace(object: &mut IncludedObject, namespace: &Node) {
    let Some(name) = given_text(namespace, "") else { return };
    let path = match object.node.text("kind") {
        "Namespace" => "metadata.name",
        kind if is_cluster_scoped(kind) => return,
        _ => "metadata.namespace",
    };
    if object.node.text(path) != name {
        object.remember_id();
        *path_mut(object.edit(), path) = copy_tree(namespace);
    }
}

fn rename(objects: &mut [IncludedObject], fields: &Node) {
    let Some(affix) = fields.get("namePrefix").or(fields.get("nameSuffix")) else {
        return;
    };
    let extend = |name: &mut Node| {
        let parts = [fields.text("namePrefix"), name.text(""), fields.text("nameSuffix")];
        *name = text_node(&parts.concat(), affix.span);
    };
    let ids = objects.iter().map(|object| ObjectId::in_cluster(&*object.node));
    let known: BTreeSet<(String, String)> = ids.map(|id| (id.kind, id.name)).collect();

    for object in objects {
        if matches!(
            object.node.text("kind"),
            "Namespace" | "CustomResourceDefinition" | "APIService"
        ) {
            continue;
        }
        object.remember_id();
        extend(path_mut(object.edit(), "metadata.name"));
        if has_known_references(&object.node) {
            visit_fields(object.edit(), &|key, value| follow_renamed(key, value, &known, &extend));
        }
    }
}

/// Kustomize knows only the references of Kubernetes' own kinds. A HelmRelease needs a `configurations` entry, without
/// which it would not find its renamed values.
fn has_known_references(object: &Node) -> bool {
    let group = api_group(object);
    !group.contains('.') || group.ends_with(".k8s.io") || object.text("kind") == "HelmRelease"
}

/// Extends the references in the value of a key that name one of the `renamed` objects, which are kinds and names.
fn follow_renamed(key: &str, value: &mut Node, renamed: &BTreeSet<(String, String)>, extend: &impl Fn(&mut Node)) {
    if let NodeKind::List(items) = &mut value.kind {
        for item in items {
            follow_renamed(key, item, renamed, extend);
        }
        return;
    }
    for reference in REFERENCES.iter().filter(|reference| reference.parent == key) {
        let kind = reference.kind.unwrap_or(value.text("kind"));
        if renamed.contains(&(kind.to_owned(), value.text(reference.field).to_owned())) {
            extend(field_mut(value, reference.field));
        }
    }
}

fn add_pairs(object: &mut IncludedObject, path: &str, pairs: &Node) {
    for (key, value) in pairs.entries() {
        *field_mut(path_mut(object.edit(), path), key) = copy_tree(value);
    }
}

fn add_to_selector(object: &mut IncludedObject, pairs: &Node) {
    let (path, is_created) = match object.node.text("kind") {
        "Service" | "ReplicationController" => ("spec.selector", true),
        "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet" => ("spec.selector.matchLabels", true),
        "Job" | "PodDisruptionBudget" => ("spec.selector.matchLabels", false),
        "NetworkPolicy" => ("spec.podSelector.matchLabels", false),
        _ => return,
    };
    if is_created || object.node.at(path).is_set() {
        add_pairs(object, path, pairs);
    }
}

fn add_to_templates(object: &mut IncludedObject, field: &str, pairs: &Node) {
    let kind = object.node.text("kind");
    if !matches!(
        kind,
        "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet" | "Job" | "CronJob"
    ) {
        return;
    }
    let path = format!("{}.metadata.{field}", template_path(kind));
    add_pairs(object, &path, pairs);

    if field == "labels" && object.node.at("spec.volumeClaimTemplates").is_list() {
        for template in items_mut(field_mut(object.edit(), "spec"), "volumeClaimTemplates") {
            for (key, value) in pairs.entries() {
                *field_mut(path_mut(template, "metadata.labels"), key) = copy_tree(value);
            }
        }
    }
}

/// Applies one item of `replicas`, and returns whether it names a workload.
pub(super) fn set_replicas(objects: &mut [IncludedObject], entry: &Node) -> bool {
    let name = entry.text("name");
    let mut is_found = false;
    for object in objects {
        let is_scalable = matches!(
            object.node.text("kind"),
            "Deployment" | "StatefulSet" | "ReplicaSet" | "ReplicationController"
        );
        let has_name = object.node.text("metadata.name") == name || object.former_ids.iter().any(|id| id.name == name);
        if is_scalable && has_name {
            *path_mut(object.edit(), "spec.replicas") = copy_tree(entry.child("count"));
            is_found = true;
        }
    }
    is_found
}

pub(super) fn set_images(objects: &mut [IncludedObject], entries: &[&Node]) {
    let set_in_containers = |key: &str, value: &mut Node| {
        if matches!(key, "containers" | "initContainers")
            && let NodeKind::List(containers) = &mut value.kind
        {
            for container in containers {
                entries.iter().for_each(|entry| set_image(container, entry));
            }
        }
    };
    // Kustomize skips the schemas of custom kinds.
    let may_have_images = |object: &&mut IncludedObject| object.node.text("kind") != "CustomResourceDefinition";
    for object in objects
        .iter_mut()
        .filter(may_have_images)
        .filter(|_| !entries.is_empty())
    {
        visit_fields(object.edit(), &set_in_containers);
    }
}

fn set_image(container: &mut Node, entry: &Node) {
    let written = container.text("image");
    let repository = ImageName::parse(written).repository;
    if written.is_empty() || ![repository, written].contains(&entry.text("name")) {
        return;
    }

    let version = match (given_text(entry, "newTag"), given_text(entry, "digest")) {
        (Some(tag), Some(digest)) => format!(":{tag}@{digest}"),
        (Some(tag), None) => format!(":{tag}"),
        (None, Some(digest)) => format!("@{digest}"),
        (None, None) => format!("{}{}", &written[repository.len()..], entry.text("tagSuffix")),
    };
    let image = format!("{}{version}", given_text(entry, "newName").unwrap_or(repository));
    *field_mut(container, "image") = text_node(&image, entry.get("newTag").unwrap_or(entry).span);
}

fn path_mut<'a>(node: &'a mut Node, path: &str) -> &'a mut Node {
    path.split('.').fold(node, field_mut)
}

/// Visits the fields at any depth.
fn visit_fields(node: &mut Node, visit: &impl Fn(&str, &mut Node)) {
    match &mut node.kind {
        NodeKind::Scalar(_) => {}
        NodeKind::List(items) => {
            for item in items {
                visit_fields(item, visit);
            }
        }
        NodeKind::Map(entries) => {
            for entry in entries {
                visit(&entry.key, &mut entry.value);
                visit_fields(&mut entry.value, visit);
            }
        }
    }
}

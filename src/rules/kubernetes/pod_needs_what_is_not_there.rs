//! A pod needs a key or an object that does not exist.
//!
//! # What it finds
//! A pod requires a key that its ConfigMap or Secret in the files does not have. For a Secret that is a warning,
//! because keys are often added outside the repository.
//! It is also a warning if a ConfigMap, Secret, PVC, ServiceAccount, PriorityClass, StorageClass or a StatefulSet's
//! Service is not in the files, but one with nearly that name is. Other missing objects are not reported, because they
//! are often created by hand.
//!
//! # Why it matters
//! Running pods keep working. The fault shows when a pod must be replaced, and the new one cannot start.
//!
//! # Example
//! ```yaml
//! env:
//!   - name: MODE
//!     valueFrom: {configMapKeyRef: {name: settings, key: mdoe}}
//! ```
//!
//! # Fix
//! Correct the name, or add the key or the object.
//!
//! # Source
//! Kubernetes documentation, Configure a Pod to Use a ConfigMap, "Restrictions".

use std::collections::BTreeSet;

use super::objects::{Object, all_objects, list_at, node_at, text_at};
use super::services::{Pods, is_templated};
use super::workloads::{are_together, doubt_if_patched, object_label};
use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::names::ObjectNames;

pub(crate) static RULE: Rule = Rule {
    id: "K8126",
    name: "pod-needs-what-is-not-there",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_missing_pod_inputs),
};

fn find_missing_pod_inputs(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let names = files.cluster().names();
    let generated = generated_names(files);
    for pods in files.cluster().all_pods() {
        for input in pod_inputs(pods) {
            let Some(name) = text_at(input.name, &[]).filter(|name| !is_templated(name)) else {
                continue;
            };
            if !(matches!(input.kind, "ConfigMap" | "Secret") && generated.contains(name)) {
                findings.extend(check_input(files, names, pods.object, &input, name));
            }
        }
    }
}

/// An object that a pod requires, and the keys that it reads there.
struct PodInput<'a> {
    kind: &'static str,
    name: &'a Node,
    keys: Vec<&'a Node>,
}

fn pod_inputs<'a>(pods: &Pods<'a>) -> Vec<PodInput<'a>> {
    let mut inputs = Vec::new();
    let mut add = |kind, parent: Option<&'a Node>, field: &str| {
        let Some(parent) = parent.filter(|parent| text_at(parent, &["optional"]) != Some("true")) else {
            return;
        };
        let keys = list_at(parent, &["items"])
            .chain([parent])
            .filter_map(|item| item.get("key"))
            .collect();
        inputs.extend(parent.get(field).map(|name| PodInput { kind, name, keys }));
    };
    for container in pods.all_containers() {
        for variable in list_at(container, &["env"]) {
            add(
                "ConfigMap",
                node_at(variable, &["valueFrom", "configMapKeyRef"]),
                "name",
            );
            add("Secret", node_at(variable, &["valueFrom", "secretKeyRef"]), "name");
        }
        for source in list_at(container, &["envFrom"]) {
            add("ConfigMap", source.get("configMapRef"), "name");
            add("Secret", source.get("secretRef"), "name");
        }
    }
    for volume in list_at(pods.template, &["spec", "volumes"]) {
        add("ConfigMap", volume.get("configMap"), "name");
        add("Secret", volume.get("secret"), "secretName");
        add(
            "PersistentVolumeClaim",
            volume.get("persistentVolumeClaim"),
            "claimName",
        );
    }
    for claim in list_at(pods.object.node, &["spec", "volumeClaimTemplates"]) {
        add("StorageClass", claim.get("spec"), "storageClassName");
    }
    add("ServiceAccount", pods.template.get("spec"), "serviceAccountName");
    add("PriorityClass", pods.template.get("spec"), "priorityClassName");
    add("Service", pods.object.node.get("spec"), "serviceName");
    inputs
}

/// The ConfigMaps and Secrets that Kustomize or a controller fills.
fn generated_names(files: &FileSet) -> BTreeSet<&str> {
    let mut names = BTreeSet::new();
    for object in all_objects(files) {
        match object.kind() {
            "Kustomization" | "Component" => {
                let all =
                    list_at(object.node, &["configMapGenerator"]).chain(list_at(object.node, &["secretGenerator"]));
                names.extend(all.filter_map(|generator| text_at(generator, &["name"])));
            }
            "ExternalSecret" | "SealedSecret" => {
                names.extend(text_at(object.node, &["spec", "target", "name"]).or(Some(object.name())))
            }
            "Certificate" => names.extend(text_at(object.node, &["spec", "secretName"])),
            _ => {}
        }
    }
    names
}

fn check_input(
    files: &View<'_>,
    names: &ObjectNames<'_>,
    owner: Object<'_>,
    input: &PodInput<'_>,
    name: &str,
) -> Option<Diagnostic> {
    let kind = input.kind;
    let shown = name.escape_debug();
    let namespace = if kind.ends_with("Class") {
        "default"
    } else {
        owner.namespace()
    };
    let named = names.find(kind, namespace, name);
    if named.is_empty() {
        let near = names.mistyped(kind, namespace, name)?;
        let mut found = RULE
            .finding(
                Place::Span(input.name.span),
                format!(
                    "`{}` needs the {kind} `{shown}`, which is not in the files",
                    object_label(owner)
                ),
            )
            .label("not found")
            .because(if kind == "Service" {
                "the pods get no DNS names without it"
            } else {
                "a new pod cannot start without it"
            })
            .fix(format!("did you mean `{}`?", near.escape_debug()));
        files.mark_doubted(&mut found, "it may be created elsewhere");
        return Some(found);
    }
    let data = ["data", "stringData", "binaryData"];
    let is_filled = |own: &Object<'_>| {
        data.iter().any(|part| {
            own.node
                .get(part)
                .and_then(Node::map)
                .is_some_and(|map| !map.is_empty())
        })
    };
    let source = named
        .iter()
        .find(|own| is_filled(own) && are_together(files, **own, owner))?;
    let has = |key: &str| {
        named
            .iter()
            .any(|own| data.iter().any(|part| node_at(own.node, &[part, key]).is_some()))
    };
    let mut keys = input.keys.iter().filter_map(|node| Some((node, text_at(node, &[])?)));
    let (node, key) = keys.find(|(_, key)| !is_templated(key) && !has(key))?;
    let title = format!(
        "`{}` needs the key `{}`, which the {kind} `{shown}` does not have",
        object_label(owner),
        key.escape_debug()
    );
    let mut found = RULE
        .finding(Place::Span(node.span), title)
        .label("no such key")
        .because("a new pod cannot start without it")
        .fix(format!("add the key to the {kind}, or name one that it has"));
    if kind == "Secret" {
        files.mark_doubted(&mut found, "the real Secret may have more keys");
    } else {
        doubt_if_patched(files, *source, &data, &mut found);
    }
    Some(found)
}

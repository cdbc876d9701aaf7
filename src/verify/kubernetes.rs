//! Validates Kubernetes objects against strict schemas, like `kubectl apply --validate=strict`, including the PromQL in
//! PrometheusRules and the files in ConfigMaps.

use super::tree::{Node, Value};
use super::{Fault, KUBERNETES_SCHEMAS, grafana, haproxy, ini, patroni, prometheus, redis, schema, shell};
use crate::blueprint::names::{is_label_key, is_label_value};
use crate::diagnostics::nearest;
use crate::document;
use crate::render::Object;
use crate::render::artifact::DASHBOARD_KEY;
use crate::scan::objects::text_at;

/// The kinds that belong to the whole cluster and have no namespace.
const CLUSTER_WIDE: [&str; 11] = [
    "Namespace",
    "PriorityClass",
    "ClusterRole",
    "ClusterRoleBinding",
    "StorageClass",
    "ClusterIssuer",
    "ClusterSecretStore",
    "GatewayClass",
    "CustomResourceDefinition",
    "ValidatingAdmissionPolicy",
    "ValidatingAdmissionPolicyBinding",
];

/// Checks one object.
pub(crate) fn verify_object(node: &Node<'_>, faults: &mut Vec<Fault>) {
    let version = node.text_at(&["apiVersion"]);
    let kind = node.text_at(&["kind"]);
    let Some((version, kind)) = version.zip(kind) else {
        faults.push(Fault::at(
            node.line,
            "this is not a Kubernetes object: `apiVersion` or `kind` is missing",
        ));
        return;
    };
    let name = format!("{version}/{kind}");
    if !schema::validate(&KUBERNETES_SCHEMAS, &name, node, faults) {
        let near = nearest(&name, KUBERNETES_SCHEMAS.kinds());
        let hint = near.map(|near| format!("; did you mean `{near}`?")).unwrap_or_default();
        faults.push(Fault::at(node.line, format!("the kind `{name}` is not known{hint}")));
        return;
    }
    let metadata = node.get("metadata");
    if metadata.and_then(|m| m.text_at(&["name"])).is_none() {
        faults.push(Fault::at(node.line, "metadata.name is missing"));
    }
    let namespaced = !CLUSTER_WIDE.contains(&kind);
    match metadata.and_then(|m| m.get("namespace")) {
        None if namespaced => {
            faults.push(Fault::at(
                node.line,
                "metadata.namespace is missing, so kubectl would use its current namespace",
            ));
        }
        Some(namespace) if !namespaced => {
            faults.push(Fault::at(
                namespace.line,
                format!("a {kind} is cluster-scoped and cannot have a namespace"),
            ));
        }
        _ => {}
    }
    verify_labels(node, faults);
    match kind {
        "PrometheusRule" => node
            .get("spec")
            .into_iter()
            .for_each(|spec| prometheus::verify_rules(spec, faults)),
        // A service's own files are the user's, whatever they are called.
        "ConfigMap"
            if node
                .text_at(&["metadata", "name"])
                .is_some_and(|name| name.starts_with("files.")) => {}
        "ConfigMap" => verify_embedded_files(node, faults),
        "Secret" => faults.push(Fault::at(node.line, "hagen never writes a Secret; refer to it by name")),
        _ => {}
    }
}

/// Labels have a form that the schemas do not say, because the server checks it in code.
fn verify_labels(node: &Node<'_>, faults: &mut Vec<Fault>) {
    let template = node.at(&["spec", "template", "metadata", "labels"]);
    for labels in node.at(&["metadata", "labels"]).into_iter().chain(template) {
        for (key, value) in labels.entries() {
            let text = value.text().unwrap_or_default();
            if !is_label_value(text) {
                faults.push(Fault::at(
                    value.line,
                    format!("the label {} has an invalid value: {text:?}", key.text),
                ));
            }
            if !is_label_key(&key.text) {
                faults.push(Fault::at(key.line, format!("{:?} is not a valid label name", key.text)));
            }
        }
    }
}

/// Checks the files in a ConfigMap that have a reader here.
fn verify_embedded_files(node: &Node<'_>, faults: &mut Vec<Fault>) {
    for (key, value) in node.get("data").map_or(&[][..], Node::entries) {
        let Value::Text(text) = &value.value else { continue };
        let found = match key.text.as_ref() {
            name if name.ends_with(".sh") => shell::verify_embedded(text),
            name if name.ends_with(DASHBOARD_KEY) => grafana::verify_embedded(text),
            "redis.conf" => redis::verify_config(text, false),
            "sentinel.conf" => redis::verify_config(text, true),
            "pgbouncer.ini" => ini::verify_pgbouncer(text),
            "pgbackrest.conf" => ini::verify_pgbackrest(text),
            "haproxy.cfg" => haproxy::verify_config(text),
            "patroni.yml" | "patroni.yaml" => patroni::verify_embedded(text),
            _ => continue,
        };
        // The text of a literal block begins on the line below its key.
        let shift = |line: u32| {
            if value.line > 0 && line > 0 {
                value.line + line
            } else {
                value.line
            }
        };
        faults.extend(
            found
                .into_iter()
                .map(|f| Fault::at(shift(f.line), format!("in `{}`: {}", key.text, f.message))),
        );
    }
}

/// The objects of a file, for the lock.
pub(crate) fn object_ids(documents: &[document::Node]) -> Vec<Object> {
    let object = |node: &document::Node| {
        Some(Object {
            api_version: text_at(node, &["apiVersion"])?.to_owned(),
            kind: text_at(node, &["kind"])?.to_owned(),
            namespace: text_at(node, &["metadata", "namespace"]).map(str::to_owned),
            name: text_at(node, &["metadata", "name"])?.to_owned(),
        })
    };
    documents.iter().filter_map(object).collect()
}

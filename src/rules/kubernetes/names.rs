//! The names in an object that the API server rejects (F-K8-28).

use super::objects::{Object, list_at};
use crate::document::Node;
use crate::kubernetes::tree::ObjectTree;
use crate::kubernetes::versions::SERVED;
use crate::rules::view::View;
use crate::scan::build_membership::build_directory;

/// The endings of API groups that are known to be CRDs. Other files with a `kind` may never reach an API server.
const CUSTOM_GROUPS: [&str; 10] = [
    "argoproj.io",
    "cert-manager.io",
    "cnpg.io",
    "external-secrets.io",
    "gateway.networking.k8s.io",
    "keda.sh",
    "monitoring.coreos.com",
    "networking.istio.io",
    "toolkit.fluxcd.io",
    "velero.io",
];

#[derive(Clone, Copy)]
pub(super) enum NameSyntax {
    /// DNS labels that are joined by dots, with the greatest length.
    Subdomain(usize),
    Label,
    ContainerPort,
}

impl NameSyntax {
    fn of_object(object: Object<'_>) -> Option<Self> {
        match (object.api_group(), object.kind()) {
            ("rbac.authorization.k8s.io" | "policy", _) | (_, "IPAddress") => None,
            ("", "Namespace" | "Service") | ("apps", "StatefulSet") => Some(Self::Label),
            // A CronJob appends 11 characters for its Jobs, and the name of a Job becomes the value of a label.
            ("batch", "CronJob") => Some(Self::Subdomain(52)),
            ("batch", "Job") if object.node.text("spec.manualSelector") != "true" => Some(Self::Subdomain(63)),
            _ => Some(Self::Subdomain(253)),
        }
    }

    fn allows(self, name: &str) -> bool {
        match self {
            Self::Subdomain(length) => name.len() <= length && name.split('.').all(has_label_characters),
            Self::Label => name.len() <= 63 && has_label_characters(name),
            Self::ContainerPort => {
                name.len() <= 15
                    && has_label_characters(name)
                    && name.contains(char::is_alphabetic)
                    && !name.contains("--")
            }
        }
    }

    pub(super) fn advice(self) -> String {
        let (length, marks, further) = match self {
            Self::Subdomain(length) => (length, "`-` or `.`", ""),
            Self::Label => (63, "`-`", ""),
            Self::ContainerPort => (15, "single `-`", ", including a letter"),
        };
        format!("use at most {length} characters{further}: lower-case letters and digits, with {marks} between them")
    }
}

pub(super) struct WrittenName<'a> {
    pub node: &'a Node,
    pub key: &'static str,
    /// What a message calls it.
    pub role: &'static str,
    pub form: NameSyntax,
}

pub(super) fn invalid_names<'a>(files: &View<'_>, object: Object<'a>) -> Vec<WrittenName<'a>> {
    let mut invalid = Vec::new();
    let mut check = |holder: &'a Node, key, role, form: NameSyntax| {
        let node = holder.child(key);
        if !form.allows(node.text("")) && is_final(files, node) && reaches_api_server(object) {
            invalid.push(WrittenName { node, key, role, form });
        }
    };

    let metadata = object.node.child("metadata");
    // A name that a patch or a replacement overwrites is only a placeholder.
    if let Some(form) = NameSyntax::of_object(object).filter(|form| !form.allows(object.name()))
        && !files.workloads().patches.may_write(object, &["name"])
    {
        check(metadata, "name", "name", form);
    }
    // A Kustomization may replace the namespace.
    if !files.places().is_built(metadata.span.file) {
        check(metadata, "namespace", "namespace", NameSyntax::Label);
    }
    for port in list_at(object.node, &["spec", "ports"]).filter(|_| object.kind() == "Service") {
        check(port, "name", "port name", NameSyntax::Label);
    }

    let pod = object.template().unwrap_or(Node::null()).child("spec");
    for volume in list_at(pod, &["volumes"]) {
        check(volume, "name", "volume name", NameSyntax::Label);
    }
    for container in list_at(pod, &["initContainers"]).chain(list_at(pod, &["containers"])) {
        check(container, "name", "container name", NameSyntax::Label);
        for port in list_at(container, &["ports"]) {
            check(port, "name", "port name", NameSyntax::ContainerPort);
        }
    }
    invalid
}

fn has_label_characters(name: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    !name.is_empty() && name.trim_matches('-') == name && name.chars().all(is_allowed)
}

fn reaches_api_server(object: Object<'_>) -> bool {
    let version = object.node.text("apiVersion");
    let is_known = SERVED
        .iter()
        .any(|(own, kinds)| *own == version && kinds.contains(&object.kind()))
        || CUSTOM_GROUPS.iter().any(|group| object.api_group().ends_with(group));
    let is_local = object
        .node
        .at("metadata.annotations")
        .child("config.kubernetes.io/local-config")
        .is_set();
    // An API server has accepted an exported object.
    is_known && !is_local && !object.node.at("metadata.uid").is_set()
}

/// Whether the API server gets a name as it is written, unlike `${APP}`, `web-VERSION` or `_name_`.
fn is_final(files: &View<'_>, node: &Node) -> bool {
    let name = node.text("");
    let has_marks = name.contains(|c: char| !c.is_ascii_alphanumeric() && !"-_.:/ ".contains(c))
        || name.contains("__")
        || name.trim_matches(['_', '.']) != name;
    let has_capitals = name
        .as_bytes()
        .windows(2)
        .any(|pair| pair.iter().all(u8::is_ascii_uppercase));
    let is_as_written = files.span_text(node.span).trim_matches(['"', '\'']) == name;

    // Kustomize may add a prefix or a suffix, and a chart may lack a value that its user sets.
    let file = node.span.file;
    let is_fragment =
        name.trim_matches('-') != name && (files.places().is_built(file) || build_directory(files, file).is_some());
    !name.is_empty() && is_as_written && !has_marks && !has_capitals && !is_fragment
}

//! Whether the objects exist that the rendered objects name and the apply does not create, except for Secrets.

use std::collections::BTreeSet;

use serde_json::Value;

use super::super::placement::has_condition;
use super::super::result::{ReadyResult, ReadyTopic};
use super::check::{ClusterCheck, access_advice};
use super::controllers::{check_class_controller, not_visible};
use super::workloads::ExpectedPods;
use crate::blueprint::pod_fields::ReferencedKind;
use crate::kubernetes::api::collection_path;
use crate::kubernetes::kinds::is_cluster_scoped;
use crate::kubernetes::tree::ObjectTree;

const TOPIC: ReadyTopic = ReadyTopic::Object;
pub(super) const SECRETS_STORE_API: &str = "secrets-store.csi.x-k8s.io/v1";

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct RequiredObject<'a> {
    kind: &'a str,
    name: &'a str,
    api_version: &'a str,
    /// Only set if the reference names a namespace.
    namespace: Option<&'a str>,
    /// The condition with which its controller reports that it works.
    condition: Option<&'static str>,
    /// The field of the blueprint that names it.
    field: &'static str,
}

impl<'a> RequiredObject<'a> {
    const fn new(api_version: &'a str, kind: &'a str, name: &'a str) -> Self {
        Self {
            kind,
            name,
            api_version,
            namespace: None,
            condition: None,
            field: "its name",
        }
    }

    /// `reference` has the keys `name` and, optionally, `kind` and `namespace`.
    fn from_reference(api_version: &'a str, default_kind: &'a str, reference: &'a Value) -> Self {
        let kind = reference["kind"].as_str().unwrap_or(default_kind);
        Self {
            namespace: reference["namespace"].as_str(),
            ..Self::new(api_version, kind, reference.text("name"))
        }
    }

    const fn with_condition(mut self, condition: &'static str) -> Self {
        self.condition = Some(condition);
        self
    }

    const fn named_by(mut self, field: &'static str) -> Self {
        self.field = field;
        self
    }
}

pub(super) fn check_references(check: &ClusterCheck<'_>, workloads: &[ExpectedPods]) -> Vec<ReadyResult> {
    let of_pods = workloads
        .iter()
        .flat_map(ExpectedPods::references)
        .filter_map(|reference| required_by_pod(reference.kind, reference.name));
    let required: BTreeSet<_> = check
        .objects
        .iter()
        .flat_map(required_by_object)
        .chain(of_pods)
        .collect();
    required
        .iter()
        .filter(|object| !object.name.is_empty() && !is_created(check, object))
        .map(|object| check_object(check, object))
        .collect()
}

fn required_by_pod(kind: ReferencedKind, name: &str) -> Option<RequiredObject<'_>> {
    let (api_version, kind) = match kind {
        ReferencedKind::Secret => return None,
        ReferencedKind::ConfigMap => ("v1", "ConfigMap"),
        ReferencedKind::PersistentVolumeClaim => ("v1", "PersistentVolumeClaim"),
        ReferencedKind::ServiceAccount => ("v1", "ServiceAccount"),
        ReferencedKind::SecretProviderClass => (SECRETS_STORE_API, "SecretProviderClass"),
        ReferencedKind::PriorityClass => ("scheduling.k8s.io/v1", "PriorityClass"),
        ReferencedKind::RuntimeClass => ("node.k8s.io/v1", "RuntimeClass"),
    };
    Some(RequiredObject::new(api_version, kind, name))
}

fn required_by_object(object: &Value) -> Vec<RequiredObject<'_>> {
    let version = object.text("apiVersion");
    let spec = &object["spec"];
    match object.text("kind") {
        "Certificate" => {
            let issuer = RequiredObject::from_reference(version, "Issuer", &spec["issuerRef"]);
            vec![issuer.with_condition("Ready").named_by("edge.tls.issuer")]
        }
        "ExternalSecret" => {
            let store = RequiredObject::from_reference(version, "SecretStore", &spec["secretStoreRef"]);
            vec![store.with_condition("Ready").named_by("platform.secrets.store")]
        }
        "Ingress" => {
            let class = RequiredObject::new(version, "IngressClass", spec.text("ingressClassName"));
            vec![class.named_by("edge.ingress or edge.ingressClass")]
        }
        "Gateway" => {
            let name = spec.text("gatewayClassName");
            let field = if name == "istio-waypoint" {
                "edge.mesh"
            } else {
                "edge.gateway.class"
            };
            let class = RequiredObject::new(version, "GatewayClass", name);
            vec![class.with_condition("Accepted").named_by(field)]
        }
        "HTTPRoute" => spec["parentRefs"]
            .items()
            .iter()
            .map(|parent| RequiredObject::from_reference(version, "Gateway", parent))
            .filter(|parent| parent.kind == "Gateway")
            .map(|gateway| gateway.with_condition("Programmed").named_by("edge.gateway"))
            .collect(),
        "Cluster" => spec["plugins"]
            .items()
            .iter()
            .map(|plugin| plugin.text("parameters.barmanObjectName"))
            .map(|name| RequiredObject::new("barmancloud.cnpg.io/v1", "ObjectStore", name))
            .chain([RequiredObject::from_reference(
                version,
                "ImageCatalog",
                &spec["imageCatalogRef"],
            )])
            .collect(),
        _ => Vec::new(),
    }
}

/// Whether the apply creates the object, or a controller does so afterwards.
fn is_created(check: &ClusterCheck<'_>, object: &RequiredObject<'_>) -> bool {
    let is_automatic = match object.kind {
        "ServiceAccount" => object.name == "default" || check.renders("Cluster", object.name),
        "ConfigMap" => object.name == "kube-root-ca.crt",
        _ => false,
    };
    let is_elsewhere = object
        .namespace
        .is_some_and(|name| name != check.blueprint.namespace.as_str());
    is_automatic || (!is_elsewhere && check.renders(object.kind, object.name))
}

fn check_object(check: &ClusterCheck<'_>, required: &RequiredObject<'_>) -> ReadyResult {
    let RequiredObject { kind, name, field, .. } = *required;
    let subject = format!("{kind} {name}");
    let namespace = required.namespace.unwrap_or(check.blueprint.namespace.as_str());
    let namespace = (!is_cluster_scoped(kind)).then_some(namespace);
    let has_controller = matches!(kind, "IngressClass" | "GatewayClass");

    let object = match check
        .api
        .get(&collection_path(required.api_version, kind, namespace), name)
    {
        Ok(Some(object)) => object,
        Ok(None) => {
            let place = namespace
                .map(|name| format!(" in the namespace {name}"))
                .unwrap_or_default();
            let remedy = if has_controller {
                "install its controller"
            } else {
                "create it"
            };
            let fix = format!("{remedy}, or change {field} in the blueprint");
            return TOPIC.problem(subject, format!("not found{place}"), fix);
        }
        Err(why) => return TOPIC.unknown(subject, why, access_advice(&format!("get this {kind}"))),
    };

    if let Some(condition) = required.condition.filter(|wanted| !has_condition(&object, wanted)) {
        let scope = namespace.map(|name| format!(" --namespace {name}")).unwrap_or_default();
        let (group, _) = required.api_version.split_once('/').unwrap_or_default();
        let resource = format!("{}.{group}", kind.to_lowercase());
        let fix = format!("find the cause: {}{scope} describe {resource} {name}", check.kubectl());
        return TOPIC.problem(subject, format!("not {condition}"), fix);
    }
    if has_controller && let Some(result) = check_class_controller(check, &subject, &object) {
        return result;
    }
    match required.condition {
        Some(condition) => TOPIC.pass(subject, condition),
        // An IngressClass has no status, so nothing shows that a controller serves it.
        None if has_controller => not_visible(&subject),
        None => TOPIC.pass(subject, "exists"),
    }
}

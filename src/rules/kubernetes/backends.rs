//! Finds the references to Services in routes, Rollouts and environment variables.

use std::collections::BTreeSet;

use super::needs::{Variables, parse_addresses};
use super::objects::{Object, all_objects, list_at, node_at, objects_of_kind, text_at};
use super::services::{ingress_backends, items_at};
use crate::document::Node;
use crate::rules::view::View;
use crate::scan::FileSet;

/// A reference to a Service and an optional port.
pub(super) struct Backend<'a> {
    pub route: Object<'a>,
    pub namespace: &'a str,
    pub name: &'a str,
    pub at: &'a Node,
    /// The place of the port, and its number or name.
    pub port: Option<(&'a Node, String)>,
    /// Whether it is an address in the environment of a container.
    pub is_call: bool,
}

/// The addresses in variables that may mean Services. One in a shared ConfigMap is listed once.
pub(super) fn called_backends<'v>(view: &'v View<'_>) -> Vec<Backend<'v>> {
    let variables = Variables::from_files(view);
    let mut seen = BTreeSet::new();
    let mut all = Vec::new();
    for pods in view.cluster().all_pods().filter(|_| !view.is_complete()) {
        for (variable, at) in variables
            .environment(pods)
            .into_iter()
            .filter(|(_, at)| seen.insert(std::ptr::from_ref(*at)))
        {
            for address in parse_addresses(variable, text_at(at, &[]).unwrap_or_default()) {
                // An image with its tag looks like a host with its port.
                let service = address
                    .service(pods.object.namespace())
                    .filter(|_| !variable.contains("IMAGE"));
                let port = address.port.map(|port| (at, port.to_string()));
                all.extend(service.map(|(name, namespace)| Backend {
                    route: pods.object,
                    namespace,
                    name,
                    at,
                    port,
                    is_call: true,
                }));
            }
        }
    }
    all
}

fn read_port(node: &Node) -> Option<(&Node, String)> {
    Some((node, text_at(node, &[])?.to_owned()))
}

/// All backends that must be Services.
pub(super) fn service_backends(files: &FileSet) -> Vec<Backend<'_>> {
    let hosts = objects_of_kind(files, "ServiceEntry").flat_map(|entry| list_at(entry.node, &["spec", "hosts"]));
    let declared: BTreeSet<&str> = hosts.filter_map(|host| text_at(host, &[])).collect();
    let mut all = Vec::new();
    for route in all_objects(files) {
        match (route.api_group(), route.kind()) {
            ("networking.k8s.io", "Ingress") => all.extend(ingress_backends(route).into_iter().filter_map(|node| {
                let port = node.get("port");
                let port = port.and_then(|port| port.get("number").or_else(|| port.get("name")));
                named_backend(route, node, route.namespace(), port)
            })),
            ("gateway.networking.k8s.io", "HTTPRoute" | "GRPCRoute" | "TCPRoute" | "TLSRoute" | "UDPRoute") => {
                let rules = list_at(route.node, &["spec", "rules"]);
                let references = rules
                    .flat_map(|rule| items_at(rule, "backendRefs"))
                    .filter(|reference| {
                        matches!(text_at(reference, &["kind"]), None | Some("Service"))
                            && matches!(text_at(reference, &["group"]), None | Some("" | "core"))
                    });
                all.extend(references.filter_map(|node| {
                    let namespace = text_at(node, &["namespace"]).unwrap_or_else(|| route.namespace());
                    named_backend(route, node, namespace, node.get("port"))
                }));
            }
            ("networking.istio.io", "VirtualService") => {
                all.extend(istio_destinations(route).filter_map(|node| istio_backend(route, node, &declared)));
            }
            ("traefik.io" | "traefik.containo.us", "IngressRoute" | "IngressRouteTCP") => {
                let services = list_at(route.node, &["spec", "routes"]).flat_map(|rule| items_at(rule, "services"));
                for node in services.filter(|node| matches!(text_at(node, &["kind"]), None | Some("Service"))) {
                    let namespace = text_at(node, &["namespace"]).unwrap_or_else(|| route.namespace());
                    all.extend(named_backend(route, node, namespace, node.get("port")));
                }
            }
            ("argoproj.io", "Rollout") => {
                let fields = [
                    ("blueGreen", "activeService"),
                    ("blueGreen", "previewService"),
                    ("canary", "stableService"),
                    ("canary", "canaryService"),
                ];
                all.extend(fields.into_iter().filter_map(|(strategy, key)| {
                    let at = node_at(route.node, &["spec", "strategy", strategy, key])?;
                    Some(Backend {
                        route,
                        namespace: route.namespace(),
                        name: text_at(at, &[])?,
                        at,
                        port: None,
                        is_call: false,
                    })
                }));
            }
            _ => {}
        }
    }
    // Such a backend is an action of an ALB.
    all.retain(|backend| backend.port.as_ref().is_none_or(|(_, port)| port != "use-annotation"));
    all
}

fn named_backend<'a>(
    route: Object<'a>,
    node: &'a Node,
    namespace: &'a str,
    port: Option<&'a Node>,
) -> Option<Backend<'a>> {
    let at = node.get("name")?;
    Some(Backend {
        route,
        namespace,
        name: &at.scalar()?.text,
        at,
        port: port.and_then(read_port),
        is_call: false,
    })
}

/// A destination of Istio that is a Service by its name: a short one, or one below `svc`.
pub(super) fn istio_backend<'a>(route: Object<'a>, node: &'a Node, declared: &BTreeSet<&str>) -> Option<Backend<'a>> {
    let at = node.get("host")?;
    let host = &*at.scalar()?.text;
    if declared.contains(host) || host.contains('*') {
        return None;
    }
    let labels: Vec<&str> = host.split('.').collect();
    let (name, namespace) = match labels[..] {
        [name] => (name, route.namespace()),
        // Accept any cluster domain.
        [name, namespace, "svc", ..] => (name, namespace),
        _ => return None,
    };
    let port = node.get("port").and_then(|port| port.get("number"));
    (!name.is_empty()).then_some(Backend {
        route,
        namespace,
        name,
        at,
        port: port.and_then(read_port),
        is_call: false,
    })
}

pub(super) fn istio_destinations(route: Object<'_>) -> impl Iterator<Item = &Node> {
    let rules = ["http", "tcp", "tls"]
        .into_iter()
        .flat_map(move |key| list_at(route.node, &["spec", key]));
    rules
        .flat_map(|rule| items_at(rule, "route"))
        .filter_map(|way| way.get("destination"))
}

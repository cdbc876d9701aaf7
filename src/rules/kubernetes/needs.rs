//! Finds the connections that pods need: the ports that monitors scrape and the Services that environment variables
//! name.

use std::collections::{BTreeMap, BTreeSet};

use super::objects::{Object, list_at, node_at, objects_of_kind, string_map, text_at};
use super::selector::ByLabel;
use super::services::{
    Cluster, Picked, Pods, Selector, find_port, is_templated, service_ports, service_selector, target_port,
};
use crate::document::Node;
use crate::document::url::UrlParts;
use crate::scan::FileSet;

/// A pod port that a monitor scrapes.
pub(crate) struct Scrape<'c, 'a> {
    /// The ServiceMonitor or PodMonitor.
    pub monitor: Object<'a>,
    /// The endpoint in it.
    pub at: &'a Node,
    pub pods: &'c Pods<'a>,
    /// The number of the port.
    pub number: i64,
}

/// Finds the scrape targets whose pods and port are both known.
pub(crate) fn find_scrapes<'c, 'a>(files: &'a FileSet, cluster: &'c Cluster<'a>) -> Vec<Scrape<'c, 'a>> {
    let mut scrapes = Vec::new();
    let services: Vec<(Object<'a>, BTreeMap<&str, &str>)> = objects_of_kind(files, "Service")
        .map(|service| (service, string_map(node_at(service.node, &["metadata", "labels"]))))
        .collect();
    let mut labelled = ByLabel::default();
    services
        .iter()
        .enumerate()
        .for_each(|(number, (_, labels))| labelled.add(number, labels));
    for monitor in objects_of_kind(files, "ServiceMonitor") {
        let namespaces = monitored_namespaces(monitor);
        let Some(wanted) = node_at(monitor.node, &["spec", "selector"]).map(Selector::Labels) else {
            continue;
        };
        let numbers = labelled
            .candidates(wanted)
            .unwrap_or_else(|| (0..services.len()).collect());
        let selected = numbers
            .into_iter()
            .filter_map(|number| services.get(number))
            .filter(|(service, labels)| {
                namespaces
                    .as_ref()
                    .is_none_or(|known| known.contains(service.namespace()))
                    && wanted.may_match(labels)
            });
        for (service, _) in selected {
            let service = *service;
            for pods in service_pods(cluster, service) {
                scrapes.extend(list_at(monitor.node, &["spec", "endpoints"]).filter_map(|endpoint| {
                    let of_service = || target_port(find_port(service, text_at(endpoint, &["port"])?)?);
                    let text = text_at(endpoint, &["targetPort"]).or_else(of_service)?;
                    Some(Scrape {
                        monitor,
                        at: endpoint,
                        pods,
                        number: pods.port_number(text)?,
                    })
                }));
            }
        }
    }
    for monitor in objects_of_kind(files, "PodMonitor") {
        let namespaces = monitored_namespaces(monitor);
        let Some(wanted) = node_at(monitor.node, &["spec", "selector"]).map(Selector::Labels) else {
            continue;
        };
        let selected = cluster
            .namespaces()
            .filter(|name| namespaces.as_ref().is_none_or(|known| known.contains(name)));
        for pods in selected.flat_map(|namespace| cluster.candidate_pods(namespace, wanted)) {
            scrapes.extend(
                list_at(monitor.node, &["spec", "podMetricsEndpoints"]).filter_map(|endpoint| {
                    let text = ["portNumber", "port", "targetPort"]
                        .into_iter()
                        .find_map(|key| text_at(endpoint, &[key]))?;
                    Some(Scrape {
                        monitor,
                        at: endpoint,
                        pods,
                        number: pods.port_number(text)?,
                    })
                }),
            );
        }
    }
    scrapes
}

/// `None` means all namespaces.
fn monitored_namespaces(monitor: Object<'_>) -> Option<BTreeSet<&str>> {
    let chosen = ["spec", "namespaceSelector"];
    if node_at(monitor.node, &chosen).is_some_and(|node| text_at(node, &["any"]) == Some("true")) {
        return None;
    }
    let names = list_at(monitor.node, &["spec", "namespaceSelector", "matchNames"]);
    let names: BTreeSet<&str> = names.filter_map(|name| Some(&*name.scalar()?.text)).collect();
    Some(if names.is_empty() {
        BTreeSet::from([monitor.namespace()])
    } else {
        names
    })
}

/// The pods that a Service leads to.
fn service_pods<'c, 'a>(cluster: &'c Cluster<'a>, service: Object<'_>) -> Vec<&'c Pods<'a>> {
    match service_selector(service).map(|node| cluster.select_pods(service.namespace(), Selector::Map(node))) {
        Some(Picked::Pods(pods)) => pods,
        _ => Vec::new(),
    }
}

/// A Service that pods are configured to call.
pub(crate) struct ServiceCall<'c, 'a> {
    pub caller: &'c Pods<'a>,
    /// The value that holds the address.
    pub at: &'a Node,
    pub service: Object<'a>,
    /// The pods behind it, each with the number of the port there.
    pub callees: Vec<(&'c Pods<'a>, i64)>,
}

/// The calls that the environment of containers names: an address with a scheme or a port, or a name below `svc`.
pub(crate) fn find_calls<'c, 'a>(files: &'a FileSet, cluster: &'c Cluster<'a>) -> Vec<ServiceCall<'c, 'a>> {
    let mut calls = Vec::new();
    let mut seen = BTreeSet::new();
    let variables = Variables::from_files(files);
    let mut services: BTreeMap<(&str, &str), Object<'a>> = BTreeMap::new();
    for service in objects_of_kind(files, "Service") {
        services.entry((service.namespace(), service.name())).or_insert(service);
    }
    for caller in cluster.all_pods() {
        for (name, node) in variables.environment(caller) {
            let Some(scalar) = node.scalar() else { continue };
            for address in parse_addresses(name, &scalar.text) {
                let Some(call) = resolve_call(&services, cluster, caller, node, &address) else {
                    continue;
                };
                let own = caller.object.node.span;
                // A URL and a host name may mean the same port.
                let ports: Vec<i64> = call.callees.iter().map(|(_, port)| *port).collect();
                if seen.insert((own.file, own.start, std::ptr::from_ref(call.service.node), ports)) {
                    calls.push(call);
                }
            }
        }
    }
    calls
}

fn resolve_call<'c, 'a>(
    services: &BTreeMap<(&str, &str), Object<'a>>,
    cluster: &'c Cluster<'a>,
    caller: &'c Pods<'a>,
    at: &'a Node,
    address: &HostAndPort<'_>,
) -> Option<ServiceCall<'c, 'a>> {
    let (name, namespace) = address.service(caller.object.namespace())?;
    let service = *services.get(&(namespace, name))?;
    let number = match (address.port, service_ports(service).count()) {
        (Some(number), _) => find_port(service, &number.to_string())?,
        (None, 1) => service_ports(service).next()?,
        _ => return None,
    };
    let text = target_port(number)?;
    let pods = service_pods(cluster, service);
    let is_caller = |pods: &&Pods<'_>| std::ptr::eq(pods.object.node, caller.object.node);
    if pods.iter().any(is_caller) {
        return None;
    }
    let callees: Vec<_> = pods
        .into_iter()
        .filter_map(|pods| Some((pods, pods.port_number(text)?)))
        .collect();
    (!callees.is_empty()).then_some(ServiceCall {
        caller,
        at,
        service,
        callees,
    })
}

/// The ConfigMaps among the files, by namespace and name.
pub(crate) struct Variables<'a>(BTreeMap<(&'a str, &'a str), &'a Node>);

impl<'a> Variables<'a> {
    pub(crate) fn from_files(files: &'a FileSet) -> Self {
        let data = |config: Object<'a>| Some(((config.namespace(), config.name()), node_at(config.node, &["data"])?));
        Self(objects_of_kind(files, "ConfigMap").filter_map(data).collect())
    }

    /// The variables of the containers of pods, by name: those that are written there, and those of ConfigMaps.
    pub(crate) fn environment(&self, pods: &Pods<'a>) -> Vec<(&'a str, &'a Node)> {
        let own = pods.object.namespace();
        let data = |name: &'a str| self.0.get(&(own, name)).copied();
        let mut variables = Vec::new();
        for container in pods.containers() {
            for variable in list_at(container, &["env"]) {
                let name = text_at(variable, &["name"]).unwrap_or_default();
                let reference = node_at(variable, &["valueFrom", "configMapKeyRef"]);
                let referred = reference.and_then(|r| data(text_at(r, &["name"])?)?.get(text_at(r, &["key"])?));
                variables.extend(variable.get("value").or(referred).map(|value| (name, value)));
            }
            for source in list_at(container, &["envFrom"]) {
                let found = text_at(source, &["configMapRef", "name"]).and_then(data);
                let entries = found.and_then(Node::map).unwrap_or_default();
                variables.extend(entries.iter().map(|entry| (&*entry.key, &entry.value)));
            }
        }
        variables
    }
}

/// A host that a text names, and the port.
pub(crate) struct HostAndPort<'a> {
    pub host: &'a str,
    /// The port: the one that is written, or that of the scheme.
    pub port: Option<i64>,
}

impl<'a> HostAndPort<'a> {
    /// The name and namespace of the Service that the host means for a pod in `namespace`.
    pub(crate) fn service(&self, namespace: &'a str) -> Option<(&'a str, &'a str)> {
        match self.host.split('.').collect::<Vec<_>>()[..] {
            [name] => Some((name, namespace)),
            [name, other] | [name, other, "svc"] | [name, other, "svc", "cluster", "local"] => Some((name, other)),
            _ => None,
        }
    }
}

/// The addresses in the value of a variable.
pub(crate) fn parse_addresses<'a>(variable: &str, text: &'a str) -> Vec<HostAndPort<'a>> {
    // Bundlers copy these into the page, so the browser makes the call.
    if ["REACT_APP_", "VITE_", "VUE_APP_"]
        .iter()
        .any(|start| variable.starts_with(start))
    {
        return Vec::new();
    }
    let is_host = variable.to_ascii_uppercase().ends_with("HOST");
    let parts = text.split(|c: char| c.is_whitespace() || matches!(c, ',' | ';' | '"' | '\''));
    parts.filter_map(|part| parse_address(part, is_host)).collect()
}

fn parse_address(part: &str, is_host: bool) -> Option<HostAndPort<'_>> {
    let url = UrlParts::split(part);
    let scheme = url.scheme.unwrap_or_default();
    let (host, written) = url.host_and_port();
    let known = match scheme.rsplit([':', '+']).next().unwrap_or_default() {
        "http" | "ws" => Some(80),
        "https" | "wss" => Some(443),
        "postgres" | "postgresql" => Some(5432),
        "redis" | "rediss" | "valkey" | "valkeys" => Some(6379),
        "amqp" => Some(5672),
        "mongodb" => Some(27017),
        _ => None,
    };
    let port: Option<i64> = match written {
        Some(text) => Some(text.parse().ok()?),
        None => known,
    };
    let is_name = host.starts_with(|c: char| c.is_ascii_alphabetic())
        && host
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '.'))
        && host != "localhost";
    let meant = !scheme.is_empty() || written.is_some() || host.contains(".svc") || is_host;
    (is_name && meant && !is_templated(part)).then_some(HostAndPort { host, port })
}

#[cfg(test)]
mod tests {
    use super::parse_addresses;

    fn hosts_and_ports(variable: &str, text: &str) -> Vec<(String, Option<i64>)> {
        parse_addresses(variable, text)
            .into_iter()
            .map(|address| (address.host.to_owned(), address.port))
            .collect()
    }

    #[test]
    fn an_address_is_a_name_with_a_scheme_or_a_port() {
        assert_eq!(
            hosts_and_ports("URL", "http://orders/v1"),
            [("orders".to_owned(), Some(80))]
        );
        assert_eq!(
            hosts_and_ports("DSN", "postgresql://app:x@db.shop.svc:5433/o"),
            [("db.shop.svc".to_owned(), Some(5433))]
        );
        assert_eq!(hosts_and_ports("NODES", "a:1,b:2").len(), 2);
        assert_eq!(hosts_and_ports("REDIS_HOST", "cache"), [("cache".to_owned(), None)]);
        for plain in [
            "orders",
            "10.0.0.1:80",
            "http://127.0.0.1:80",
            "localhost:80",
            "http://${HOST}",
            "a:b",
            "",
            "://",
            "@:",
        ] {
            assert!(hosts_and_ports("NAME", plain).is_empty(), "{plain}");
        }
    }
}

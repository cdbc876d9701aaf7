//! Checks that the targets and ports of Services and monitors exist.
//!
//! Other selectors that match nothing are reported by the lint rules, as for hand-written manifests.

use std::collections::BTreeMap;

use super::world::{FileFault, RegionObjects, format_selector, object_fault};
use crate::document::Node;
use crate::scan::objects::{Object, list_at, node_at, objects_of_kind, string_map, text_at};
use crate::scan::selector::ByLabel;
use crate::scan::services::{Pods, Selector, service_ports, service_selector};

/// The port of a sidecar's metrics: no file has it, Istio adds the container.
const SIDECAR_METRICS: &str = "http-envoy-prom";
/// The label that a Gateway's controller writes on the pods that it makes.
const GATEWAY_LABEL: &str = "gateway.networking.k8s.io/gateway-name";

pub(crate) fn find_missing_targets(world: &RegionObjects<'_, '_>) -> Vec<FileFault> {
    let mut found = Vec::new();
    objects_of_kind(world.files, "Service").for_each(|service| check_service(world, service, &mut found));
    check_pod_monitors(world, &mut found);
    check_service_monitors(world, &mut found);
    found
}

fn check_service(world: &RegionObjects<'_, '_>, service: Object<'_>, found: &mut Vec<FileFault>) {
    let Some(selector) = service_selector(service) else {
        return;
    };
    if check_controller_selector(world, service, selector, found) {
        return;
    }
    let pods = world.select_pods(service.namespace(), Selector::Map(selector));
    if pods.is_empty() {
        return;
    }
    if let Some(pod) = text_at(selector, &["statefulset.kubernetes.io/pod-name"])
        && !pods.iter().any(|p| {
            pod.strip_prefix(p.object.name())
                .is_some_and(|rest| rest.starts_with('-'))
        })
    {
        found.push(object_fault(
            service,
            selector,
            format!("no StatefulSet creates a pod `{pod}`"),
        ));
    }
    for target in service_ports(service).filter_map(|port| port.get("targetPort").or_else(|| port.get("port"))) {
        check_port(service, target, &pods, found);
    }
}

/// Whether a selector means pods that a controller makes, such as the proxies of a Gateway. Their owner has to be
/// there.
pub(crate) fn check_controller_selector(
    world: &RegionObjects<'_, '_>,
    by: Object<'_>,
    selector: &Node,
    found: &mut Vec<FileFault>,
) -> bool {
    let labels = selector.get("matchLabels").unwrap_or(selector);
    let Some(gateway) = labels.get(GATEWAY_LABEL) else {
        return super::operator::check_operator_selector(world, by, selector, found);
    };
    let name = gateway.scalar().map_or("", |name| &name.text);
    if world.get("Gateway", by.namespace(), name).is_none() {
        found.push(object_fault(by, gateway, format!("there is no Gateway `{name}`")));
    }
    true
}

/// Finds a port that none of the pods has.
fn check_port(by: Object<'_>, port: &Node, pods: &[&Pods<'_>], found: &mut Vec<FileFault>) {
    let Some(text) = port.scalar().map(|scalar| &*scalar.text) else {
        return;
    };
    let has = |pods: &&Pods<'_>| {
        let injected = pods.labels.get("sidecar.istio.io/inject") == Some(&"true");
        let number = text.parse::<i64>().ok();
        injected && text == SIDECAR_METRICS
            || pods
                .ports()
                .into_iter()
                .any(|(name, port)| name == text || Some(port) == number)
    };
    if !pods.iter().any(has) {
        found.push(object_fault(
            by,
            port,
            format!("no container of its pods has the port `{text}`"),
        ));
    }
}

/// Checks that PodMonitors select pods that have the scraped port.
fn check_pod_monitors(world: &RegionObjects<'_, '_>, found: &mut Vec<FileFault>) {
    for monitor in objects_of_kind(world.files, "PodMonitor") {
        let Some(selector) = node_at(monitor.node, &["spec", "selector"]) else {
            continue;
        };
        if check_controller_selector(world, monitor, selector, found) {
            continue;
        }
        for namespace in monitored_namespaces(monitor) {
            let pods = world.select_pods(namespace, Selector::Labels(selector));
            if pods.is_empty() {
                if namespace == monitor.namespace() {
                    found.push(object_fault(
                        monitor,
                        selector,
                        format!("selects no pod: none has the labels {}", format_selector(selector)),
                    ));
                }
                continue;
            }
            for endpoint in list_at(monitor.node, &["spec", "podMetricsEndpoints"]) {
                if let Some(port) = endpoint.get("port").or_else(|| endpoint.get("portNumber")) {
                    check_port(monitor, port, &pods, found);
                }
            }
        }
    }
}

/// Checks that ServiceMonitors select Services that have the scraped port.
fn check_service_monitors(world: &RegionObjects<'_, '_>, found: &mut Vec<FileFault>) {
    let services: Vec<(Object<'_>, BTreeMap<&str, &str>)> = objects_of_kind(world.files, "Service")
        .map(|service| (service, string_map(node_at(service.node, &["metadata", "labels"]))))
        .collect();
    let mut labelled = ByLabel::default();
    services
        .iter()
        .enumerate()
        .for_each(|(number, (_, labels))| labelled.add(number, labels));
    for monitor in objects_of_kind(world.files, "ServiceMonitor") {
        let Some(selector) = node_at(monitor.node, &["spec", "selector"]) else {
            continue;
        };
        let wanted = Selector::Labels(selector);
        let near = labelled
            .candidates(wanted)
            .unwrap_or_else(|| (0..services.len()).collect());
        let picked = near
            .into_iter()
            .filter_map(|number| services.get(number))
            .filter(|(_, has)| wanted.matches(has));
        let picked: Vec<Object<'_>> = picked.map(|(service, _)| *service).collect();
        for namespace in monitored_namespaces(monitor) {
            let in_namespace = picked
                .iter()
                .copied()
                .filter(|service| service.namespace() == namespace);
            let in_namespace: Vec<Object<'_>> = in_namespace.collect();
            if in_namespace.is_empty() {
                found.push(object_fault(
                    monitor,
                    selector,
                    format!("selects no Service: none has the labels {}", format_selector(selector)),
                ));
                continue;
            }
            for port in list_at(monitor.node, &["spec", "endpoints"]).filter_map(|endpoint| endpoint.get("port")) {
                let text = port.scalar().map(|scalar| &*scalar.text);
                if !in_namespace
                    .iter()
                    .any(|service| service_ports(*service).any(|port| text_at(port, &["name"]) == text))
                {
                    let shown = text.unwrap_or_default();
                    found.push(object_fault(
                        monitor,
                        port,
                        format!("no Service that it selects has a port `{shown}`"),
                    ));
                }
            }
        }
    }
}

/// The namespaces that a monitor looks into.
fn monitored_namespaces(monitor: Object<'_>) -> Vec<&str> {
    let names = list_at(monitor.node, &["spec", "namespaceSelector", "matchNames"]);
    let names: Vec<&str> = names.filter_map(|name| Some(&*name.scalar()?.text)).collect();
    if names.is_empty() {
        vec![monitor.namespace()]
    } else {
        names
    }
}

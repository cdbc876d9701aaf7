//! A Service or probe uses a port that no container has.
//!
//! # What it finds
//! The `targetPort` of a Service is not among the ports of any pod that it selects, or the port of a probe is not among
//! those of its container.
//! An unknown name is an error. An unknown number is a warning, because a process may listen on a port that it does not
//! declare. A number counts as declared if an argument or a variable of the pod has it. Numbers are not checked for a
//! container that declares no port.
//!
//! # Why it matters
//! The Service has no endpoint for that port. A readiness probe never succeeds, so a rollout stalls and a replaced pod
//! gets no traffic.
//!
//! # Example
//! ```yaml
//! ports: [{name: http, containerPort: 8080}]
//! readinessProbe: {httpGet: {path: /ready, port: web}}
//! ```
//!
//! # Fix
//! Use a name or number from `ports`, or declare the port there.
//!
//! # Source
//! Kubernetes documentation, Service, "Port definitions"; Configure Liveness, Readiness and Startup Probes, "Use a
//! named port".

use super::objects::{Object, command_words, list_at, node_at, text_at};
use super::probes::{PROBES, probe_port};
use super::services::{Pods, core_services, is_templated, service_ports};
use super::workloads::{container_label, doubt_if_patched, object_label};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8120",
    name: "port-that-no-container-has",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_missing_ports),
};

fn find_missing_ports(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for service in core_services(files).filter(|service| !files.workloads().patches.has_file(service.node.span.file)) {
        let pods = files.cluster().pods_behind(service, files.places());
        findings.extend(service_ports(service).filter_map(|port| check_target(files, service, port, &pods)));
    }
    for pods in files
        .cluster()
        .all_pods()
        .filter(|pods| !files.workloads().patches.has_file(pods.template.span.file))
    {
        for container in pods.containers() {
            findings.extend(
                PROBES
                    .into_iter()
                    .filter_map(|key| check_probe(files, pods, container, key)),
            );
        }
    }
}

/// The ports of the proxies that Istio and Linkerd inject.
const MESH_PORTS: [&str; 6] = ["15020", "15021", "15090", "4191", "http-envoy-prom", "linkerd-admin"];

fn check_target(files: &View<'_>, service: Object<'_>, port: &Node, behind: &[&Pods<'_>]) -> Option<Diagnostic> {
    let node = port
        .get("targetPort")
        .filter(|node| !node.is_null())
        .or_else(|| port.get("port"))?;
    let wanted = text_at(node, &[])?;
    let first = behind.first()?;
    let may_listen = |pods: &&Pods<'_>| {
        let is_probed = |own: &Node| {
            PROBES
                .iter()
                .any(|key| probe_port(own, key).is_some_and(|port| port.same(node)))
        };
        pods.all_containers().any(|container| declares(container, wanted))
            || is_number(wanted)
                && (pods.containers().next().is_some_and(|main| main.get("ports").is_none())
                    || pods.all_containers().any(|own| mentions(own, wanted) || is_probed(own)))
    };
    // Clients of a headless Service connect to the pods directly, on a port of their choice.
    let is_headless = text_at(service.node, &["spec", "clusterIP"]) == Some("None");
    if is_headless && is_number(wanted) || behind.iter().any(may_listen) {
        return None;
    }
    let title = format!(
        "the Service `{}` sends traffic to port `{}`, which its pods do not have",
        object_label(service),
        wanted.escape_debug()
    );
    let mut found = port_finding(
        files,
        first,
        node,
        title,
        "connections to this port of the Service fail",
    )?;
    doubt_if_patched(files, service, &["ports", "selector"], &mut found);
    Some(found)
}

fn check_probe(files: &View<'_>, pods: &Pods<'_>, container: &Node, key: &str) -> Option<Diagnostic> {
    let node = probe_port(container, key)?;
    let wanted = text_at(node, &[])?;
    let is_remote = ["httpGet", "tcpSocket"]
        .iter()
        .any(|kind| node_at(container, &[key, kind, "host"]).is_some());
    // Probes that agree on a number show a port for health checks, which needs no declaration.
    let agreeing = PROBES
        .iter()
        .filter_map(|key| probe_port(container, key))
        .filter(|port| port.same(node))
        .count();
    let may_listen = is_remote
        || agreeing > 1
        || container.get("ports").is_none()
        || pods
            .all_containers()
            .any(|own| declares(own, wanted) || mentions(own, wanted));
    if declares(container, wanted) || is_number(wanted) && may_listen {
        return None;
    }
    let title = format!(
        "the `{key}` of `{}` uses port `{}`, which the container does not have",
        container_label(pods.object, container),
        wanted.escape_debug()
    );
    let mut found = port_finding(files, pods, node, title, "the probe can never succeed")?;
    doubt_if_patched(files, pods.object, &[key], &mut found);
    Some(found)
}

fn port_finding(files: &View<'_>, pods: &Pods<'_>, node: &Node, title: String, why: &str) -> Option<Diagnostic> {
    let wanted = text_at(node, &[]).filter(|port| !is_templated(port) && !MESH_PORTS.contains(port))?;
    let describe = |(name, number): (&str, i64)| match name {
        "" => number.to_string(),
        name => format!("{number} ({})", name.escape_debug()),
    };
    let ports: Vec<String> = pods.ports().into_iter().map(describe).collect();
    let ports = if ports.is_empty() {
        "no port".to_owned()
    } else {
        ports.join(", ")
    };
    let mut found = RULE
        .finding(Place::Span(node.span), title)
        .label("no such port")
        .also(pods.object.place(), format!("its pods declare {ports}"))
        .because(why)
        .fix("use a port that the container declares, or add this one to its `ports`");
    if is_number(wanted) {
        files.mark_doubted(&mut found, "the process may listen on a port that it does not declare");
    } else if !wanted.contains(char::is_lowercase) {
        files.mark_doubted(&mut found, "a name in capitals may be a placeholder");
    } else {
        doubt_if_patched(files, pods.object, &["ports"], &mut found);
    }
    Some(found)
}

fn is_number(port: &str) -> bool {
    port.parse::<u32>().is_ok()
}

/// A placeholder may become the wanted name or number.
fn declares(container: &Node, wanted: &str) -> bool {
    let key = if is_number(wanted) { "containerPort" } else { "name" };
    let mut values = list_at(container, &["ports"]).filter_map(|port| port.get(key));
    values.any(|value| text_at(value, &[]).is_none_or(|own| own == wanted || is_templated(own)))
}

/// Whether an argument or variable may tell the process to listen there. The address of another host does not.
fn mentions(container: &Node, number: &str) -> bool {
    let values = list_at(container, &["env"]).filter_map(|variable| text_at(variable, &["value"]));
    let words = command_words(container).map(|(_, word)| word).chain(values);
    let mut fronts = words.filter_map(|word| word.strip_suffix(number));
    fronts.any(|front| {
        matches!(front, "" | ":")
            || ["=", "=:", "0.0.0.0:", "]:", "+:", "*:"]
                .iter()
                .any(|end| front.ends_with(end))
    })
}

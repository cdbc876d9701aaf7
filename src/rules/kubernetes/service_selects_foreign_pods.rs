//! A Service also sends requests to pods of another program.
//!
//! # What it finds
//! A Service selects the pods of two workloads. One declares the number in `targetPort` and the other does not, as a
//! worker or a Job with the same labels. Or both have the port, but run different images and differ in the label `app`
//! or `app.kubernetes.io/name`. Headless Services and ports for metrics are exempt.
//!
//! # Why it matters
//! A share of the requests fails or gets the wrong answer, while every pod is healthy.
//!
//! # Example
//! ```yaml
//! kind: Service
//! spec: {selector: {app.kubernetes.io/part-of: shop}}
//! ```
//!
//! # Fix
//! Add a label to the selector that only the serving pods have.
//!
//! # Source
//! Kubernetes documentation, Service, "Defining a Service".

use std::collections::BTreeSet;

use super::backends::service_backends;
use super::objects::text_at;
use super::services::{Pods, core_services, service_ports, service_selector, target_port};
use super::volumes::image_name;
use super::workloads::{are_together, doubt_if_patched, object_label};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8129",
    name: "service-selects-foreign-pods",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_foreign_endpoints),
};

fn find_foreign_endpoints(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    // Argo Rollouts narrows the selectors of the Services that it names.
    let managed = service_backends(files)
        .into_iter()
        .filter(|backend| backend.route.is_rollout());
    let managed: BTreeSet<(&str, &str)> = managed.map(|backend| (backend.namespace, backend.name)).collect();
    for service in core_services(files).filter(|own| text_at(own.node, &["spec", "clusterIP"]) != Some("None")) {
        if managed.contains(&(service.namespace(), service.name())) {
            continue;
        }
        let mut behind = files.cluster().pods_behind(service, files.places());
        behind.sort_by_key(|pods| (pods.object.name() != service.name(), pods.object.name()));
        let ports = service_ports(service)
            .filter(|port| text_at(port, &["name"]).is_none_or(|name| !name.ends_with("metrics")));
        let pair = ports.filter_map(target_port).find_map(|port| {
            let server = behind.iter().find(|pods| has_port(pods, port))?;
            let is_foreign = |other: &&&Pods<'_>| {
                is_other_program(server, other, port) && are_together(files, server.object, other.object)
            };
            Some((server, behind.iter().find(is_foreign)?))
        });
        let Some(((server, other), selector)) = pair.zip(service_selector(service)) else {
            continue;
        };
        let title = format!(
            "the Service `{}` also selects the pods of `{}`",
            object_label(service),
            object_label(other.object)
        );
        let mut found = RULE
            .finding(Place::Span(selector.span), title)
            .label("matches both workloads")
            .also(server.object.place(), "serves the port")
            .also(other.object.place(), "gets a share of the requests")
            .because("a Service spreads connections over all ready pods that have its labels")
            .fix(format!(
                "select a label that only the pods of `{}` have",
                object_label(server.object)
            ));
        doubt_if_patched(files, service, &["selector"], &mut found);
        findings.push(found);
    }
}

fn has_port(pods: &Pods<'_>, port: &str) -> bool {
    pods.ports()
        .iter()
        .any(|(name, number)| *name == port || port.parse() == Ok(*number))
}

fn is_other_program(server: &Pods<'_>, other: &Pods<'_>, port: &str) -> bool {
    if server.object.name() == other.object.name() {
        return false;
    }
    if !has_port(other, port) {
        // A pod without a named port is no endpoint for it.
        return port.parse::<u16>().is_ok();
    }
    server.containers().next().map(image_name) != other.containers().next().map(image_name)
        && ["app", "app.kubernetes.io/name"]
            .iter()
            .any(|key| server.labels.get(key) != other.labels.get(key))
}

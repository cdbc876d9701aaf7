//! A new pod receives requests before it is ready.
//!
//! # What it finds
//! A workload behind a Service or route has no `readinessProbe`. Or a Service that balances requests has
//! `publishNotReadyAddresses`.
//!
//! The finding is an info with one pod, which is down during each restart anyway, for a large internal StatefulSet,
//! whose pods are mostly called by name, and for a stock `nginx` or `httpd`. Workloads with zero pods and Istio's
//! gateways (`image: auto`) are exempt, and so is a probe that a patch adds in every Kustomize build.
//!
//! # Why it matters
//! Without a probe, a pod counts as ready as soon as its process exists. Every rollout, scale-up and restart sends requests to a
//! port that is not open yet. The rollout of a version that never starts continues until no working pod is left.
//!
//! # Example
//! ```yaml
//! containers:
//!   - name: shop
//!     image: registry.example.com/shop:1.4.0
//!     ports: [{containerPort: 8080}]   # and no readinessProbe
//! ```
//!
//! # Fix
//! Add `readinessProbe: {httpGet: {path: /ready, port: 8080}}`. Use `tcpSocket` if the service has no such path.
//!
//! # Source
//! Kubernetes, Configure Liveness, Readiness and Startup Probes.

use super::objects::{Object, list_at, node_at, text_at};
use super::services::core_services;
use super::traffic::TrafficIndex;
use super::volumes::{image_name, may_be_a_store, needs_exclusive_data};
use super::workloads::{containers, object_label, unpatched_workloads};
use crate::knowledge::image::ImageName;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8103",
    name: "requests-before-it-is-ready",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_missing_readiness_probes, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::WholeObject];

fn find_missing_readiness_probes(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    findings.extend(core_services(files).filter_map(check_service));
    let traffic = TrafficIndex::from_view(files);
    for workload in unpatched_workloads(files, &["readinessProbe"]).filter(|workload| workload.has_replica_count()) {
        // The probe of an exporter says nothing about the program beside it.
        let mut serving = containers(workload.template)
            .enumerate()
            .filter(|(at, own)| *at == 0 || !image_name(own).contains("exporter"));
        let probed = serving.any(|(_, container)| container.get("readinessProbe").is_some());
        // Istio replaces the image `auto` with its proxy, which has a probe.
        let probed = probed || containers(workload.template).any(|own| text_at(own, &["image"]) == Some("auto"));
        let gated = list_at(workload.template, &["spec", "readinessGates"]).next().is_some();
        let runs = workload.min_replicas().is_none_or(|least| least.count > 0);
        if probed || gated || !runs {
            continue;
        }
        let outside = traffic.outside_traffic(workload);
        let matters = workload.max_replicas().map_or(outside.is_some(), |most| {
            most.count > 1 && (outside.is_some() || workload.uses_replica_sets() || may_be_a_store(workload))
        });
        let Some((sender, label)) = traffic.any_traffic(workload) else {
            continue;
        };
        let Some(container) = containers(workload.template).next() else {
            continue;
        };
        let port = list_at(container, &["ports"]).find_map(|port| text_at(port, &["containerPort"]));
        let place = node_at(container, &["name"]).unwrap_or(container);
        let name = object_label(workload.object);
        let (title, why) = if container.get("startupProbe").is_some() {
            (
                format!("a pod of `{name}` still gets requests when it cannot answer"),
                "a startup probe runs only until its first success",
            )
        } else {
            (
                format!("a new pod of `{name}` gets requests before it can answer"),
                "without a probe a pod is ready as soon as its process exists, in each rollout and after each restart",
            )
        };
        // Most datastores do not speak HTTP.
        let stricter_probe = if needs_exclusive_data(container) {
            "`exec` with a command that queries the datastore"
        } else {
            "`httpGet` with a readiness path"
        };
        let mut found = RULE
            .finding(Place::Span(place.span), title)
            .label("no `readinessProbe`")
            .also(sender, label)
            .because(why)
            .fix(format!(
                "add `readinessProbe: {{tcpSocket: {{port: {}}}}}`, or {stricter_probe}",
                port.unwrap_or("PORT").escape_debug()
            ));
        found.level = if matters { Level::Warning } else { Level::Info };
        let image = text_at(container, &["image"]).map(|image| ImageName::parse(image).repository);
        if containers(workload.template).count() == 1 && matches!(image, Some("httpd" | "nginx")) {
            lower(&mut found, Level::Info, "a stock web server opens its port at once");
        }
        findings.push(found);
    }
}

/// Members of a cluster find each other through headless Services or one for each pod, also before they are ready.
fn check_service(service: Object<'_>) -> Option<Diagnostic> {
    let node = node_at(service.node, &["spec", "publishNotReadyAddresses"])?;
    let is_for_members = text_at(service.node, &["spec", "clusterIP"]) == Some("None")
        || node_at(
            service.node,
            &["spec", "selector", "statefulset.kubernetes.io/pod-name"],
        )
        .is_some();
    (text_at(node, &[]) == Some("true") && !is_for_members).then(|| {
        RULE.finding(
            Place::Span(node.span),
            format!(
                "the Service `{}` sends requests to pods that are not ready",
                object_label(service)
            ),
        )
        .because("it ignores readiness probes, so starting, stopping and broken pods get requests too")
        .fix("remove `publishNotReadyAddresses`, and give peers a headless Service that has it")
    })
}

//! A per-client rate limit counts all clients as one.
//!
//! # What it finds
//! An Ingress for ingress-nginx sets `limit-rps`, `limit-rpm` or `limit-connections`, but the controller does not see the
//! client's address. The controller sees it if its ConfigMap sets `use-forwarded-headers` (or `enable-real-ip`) behind an HTTP
//! load balancer, or `use-proxy-protocol` behind a TCP load balancer. It also sees it if its Service has
//! `externalTrafficPolicy: Local`, or if it uses the host network.
//!
//! If the controller is not in the files, the rule assumes default settings and a load balancer in front, as in nearly all
//! installations. The finding then states this assumption.
//! In hand-written files the finding is at most a warning, because the files do not show what stands in front of the controller.
//!
//! # Why it matters
//! The controller sees the address of the load balancer or node that forwards the traffic. All users share the request and
//! connection limit of one client. In a busy hour they exceed it and get 503.
//!
//! # Example
//! ```yaml
//! nginx.ingress.kubernetes.io/limit-rps: "100"   # of all users together
//! ```
//!
//! # Fix
//! In the controller's ConfigMap, set `use-forwarded-headers: "true"` and set `proxy-real-ip-cidr` to the load balancer's range.
//! Or set `use-proxy-protocol: "true"` and enable the protocol on the load balancer too.
//!
//! # Source
//! R-K8-33: ingress-nginx, annotations.md, "Rate limiting", and configmap.md.

use super::ingress_nginx::{controller_configs, controller_images, find_nginx_marker, nginx_annotations};
use super::objects::{Object, node_at, objects_of_kind, text_at};
use super::services::service_selector;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8033",
    name: "all-clients-share-one-limit",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_shared_client_limits, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::Assumed(
    "the files do not show what stands in front of the controller",
)];

/// The annotations that count by the address of the client.
const LIMITS: [&str; 3] = ["limit-rps", "limit-rpm", "limit-connections"];
/// The settings of the controller that give it this address.
const SETTINGS: [&str; 3] = ["use-forwarded-headers", "use-proxy-protocol", "enable-real-ip"];

fn find_shared_client_limits(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    if controller_configs(files).any(preserves_client_ip) || is_reached_directly(files) {
        return;
    }
    let config = controller_configs(files).next();
    for ingress in objects_of_kind(files, "Ingress").filter(|ingress| find_nginx_marker(files, *ingress).is_some()) {
        for (name, entry) in nginx_annotations(ingress).filter(|(name, _)| LIMITS.contains(name)) {
            let value = entry.value.scalar().map_or("", |scalar| &*scalar.text);
            if value == "0" {
                continue;
            }
            // ingress-nginx ignores a limit that is not a number.
            let limit = value.parse().map_or(Amount::Unbounded, Amount::Finite);
            let finding = RULE
                .finding(
                    Place::Span(entry.value.span),
                    format!("all clients of `{}` share one `{name}`", ingress.name().escape_debug()),
                )
                .worse_if_lower(limit)
                .label("counted by the load balancer's address")
                .fix(
                    "set `use-forwarded-headers: \"true\"` and `proxy-real-ip-cidr` in the controller's ConfigMap, \
                     or `use-proxy-protocol: \"true\"` on both sides",
                );
            findings.push(match config {
                Some(config) => finding
                    .also(config.place(), "neither use-forwarded-headers nor use-proxy-protocol")
                    .because(
                        "the controller uses the connection's source address, which belongs to the load balancer or \
                         node in front of it (R-K8-33)",
                    ),
                None => Diagnostic {
                    level: Level::Warning,
                    ..finding
                }
                .because(
                    "the controller sees only the load balancer's address; its ConfigMap is not in the files, so \
                     default settings and a load balancer are assumed (R-K8-33)",
                ),
            });
        }
    }
}

fn preserves_client_ip(config: Object<'_>) -> bool {
    SETTINGS
        .into_iter()
        .any(|key| text_at(config.node, &["data", key]) == Some("true"))
}

/// Whether clients reach the controller without source NAT.
fn is_reached_directly(files: &FileSet) -> bool {
    let mut on_host = controller_images(files).filter_map(|(object, _)| object.template());
    let local = objects_of_kind(files, "Service").filter(|service| {
        text_at(service.node, &["spec", "externalTrafficPolicy"]) == Some("Local")
            && (service.name().contains("ingress-nginx")
                || service_selector(*service)
                    .is_some_and(|selector| text_at(selector, &["app.kubernetes.io/name"]) == Some("ingress-nginx")))
    });
    local.count() > 0
        || on_host.any(|template| {
            node_at(template, &["spec", "hostNetwork"])
                .and_then(|node| node.scalar())
                .is_some_and(|s| &*s.text == "true")
        })
}

//! A route or Ingress points to a missing Service or port.
//!
//! # What it finds
//! An Ingress, Gateway API route, VirtualService, Traefik IngressRoute or Argo Rollout names a Service that is not in
//! the files, or a port that the Service does not have. An Ingress that names the `targetPort` is an info with
//! ingress-nginx, and a warning without a class. A mistyped Service or a wrong port in a container's environment is a
//! warning.
//!
//! It is an error if the reference is a near miss of an object in the files, and otherwise a warning, because the
//! target may be defined elsewhere. A name or label that contains the name of a Helm release or of an operator's
//! resource is assumed to come from that release or resource. The rule checks only namespaces whose contents are in the
//! files, and skips `kube-system` and the like.
//!
//! The rule also reports an Istio subset that the host's DestinationRule lacks, or that has no pods.
//!
//! # Why it matters
//! Requests get 503 (Ingress, Istio) or 500 (Gateway API). The API server accepts the object, and it usually looks healthy.
//!
//! # Example
//! ```yaml
//! kind: Ingress
//! spec:
//!   defaultBackend: {service: {name: orders, port: {number: 8080}}}
//! ---
//! kind: Service
//! metadata: {name: orders}
//! spec: {ports: [{name: http, port: 80, targetPort: 8080}]}   # the port of the Service is 80
//! ```
//!
//! # Fix
//! Use the Service's name and the number or name of one of its ports, not the `targetPort`.
//!
//! # Source
//! R-K8-40: Kubernetes, Ingress; Gateway API, HTTPRoute; Istio, virtual_service.proto.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use super::backends::{Backend, called_backends, istio_backend, istio_destinations, service_backends};
use super::objects::{Object, list_at, objects_of_kind, text_at};
use super::references::References;
use super::services::{Selector, core_services, find_port, ingress_class, is_managed, is_templated, service_ports};
use super::workloads::are_together;
use crate::rules::prelude::*;
use crate::scan::aliases::Aliases;
use crate::scan::kustomize::Kustomize;

pub(crate) static RULE: Rule = Rule {
    id: "K8040",
    name: "backend-is-not-there",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_missing_backends, view, findings)),
};

const PREMISES: &[Premise] = &[
    Premise::MissingObject,
    Premise::Labels,
    Premise::Fields(&[
        "backend",
        "backendRefs",
        "defaultBackend",
        "destination",
        "ports",
        "subsets",
    ]),
];

fn find_missing_backends(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let names = files.cluster().names();
    let references = References::new(files);
    let aliases = LazyCell::new(|| Aliases::from_files(files));
    let namespaced = LazyCell::new(|| Kustomize::from_files(files).namespaced_files());
    let by_name: BTreeMap<&str, Object<'_>> = core_services(files).map(|own| (own.name(), own)).collect();
    let operated: BTreeSet<&str> = files
        .stores()
        .iter()
        .flat_map(|own| &own.services)
        .map(|own| own.name.as_str())
        .collect();
    for backend in service_backends(files).into_iter().chain(called_backends(files)) {
        let Backend {
            route, namespace, name, ..
        } = backend;
        if is_templated(name) || is_templated(namespace) || operated.contains(name) {
            continue;
        }
        let mut named = names.find("Service", namespace, name);
        if named.is_empty() {
            // Kustomize renames a Service, but not the references in a route of Istio or the Gateway API.
            named = names.find("Service", namespace, aliases.strip_affixes(name));
        }
        if !named.is_empty() {
            named.retain(|own| files.is_complete() || are_together(files, *own, route));
            findings.extend(check_port(files, &backend, &named));
            continue;
        }
        let is_shown = names.has_kind("Service", namespace) && (files.is_complete() || !is_managed(namespace));
        let is_typo = names.mistyped("Service", namespace, name).is_some();
        // A variable may name any host, so only a near miss shows that it means a Service.
        if !is_shown || aliases.is_templated("Service", name) || backend.is_call && !is_typo {
            continue;
        }
        // A Kustomization's `namespace` replaces the namespaces that the route and the Service write.
        let is_joined = |service: Object<'_>| {
            let both = [service, route].map(|object| object.node.span.file);
            service.name() == name
                && namespaced
                    .iter()
                    .any(|build| both.iter().all(|file| build.contains(file)))
        };
        if namespace == route.namespace() && by_name.contains_key(name) && core_services(files).any(is_joined) {
            continue;
        }
        let mut found = missing_service_finding(&backend, names.nearest("Service", namespace, name).as_deref());
        if let Some(service) = by_name.get(name).filter(|own| are_together(files, **own, route)) {
            found = found
                .also(
                    service.place(),
                    format!("in namespace `{}`", service.namespace().escape_debug()),
                )
                .fix("give the route and the Service the same `metadata.namespace`");
        }
        findings.extend(references.weigh(found, &[name], is_typo && !backend.is_call));
    }
    find_missing_subsets(files, findings);
}

/// Reports a route to a subset that the host's DestinationRules do not define, or that has no pods.
fn find_missing_subsets(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let host = |owner, node| istio_backend(owner, node, &BTreeSet::new()).map(|own| (own.namespace, own.name));
    let mut by_host = BTreeMap::<_, Vec<Object<'_>>>::new();
    for rule in objects_of_kind(files, "DestinationRule") {
        by_host
            .entry(rule.node.get("spec").and_then(|spec| host(rule, spec)))
            .or_default()
            .push(rule);
    }
    for route in objects_of_kind(files, "VirtualService") {
        for destination in istio_destinations(route) {
            let Some((service, node)) = host(route, destination).zip(destination.get("subset")) else {
                continue;
            };
            let Some(name) = text_at(node, &[]).filter(|name| !is_templated(name)) else {
                continue;
            };
            let Some(rules) = by_host.get(&Some(service)) else {
                continue;
            };
            let finding = |fault: &str| {
                let title = format!(
                    "`{}` points to the subset `{}`, which {fault}",
                    route.name().escape_debug(),
                    name.escape_debug()
                );
                RULE.finding(Place::Span(node.span), title)
                    .because("requests on this route get 503 (R-K8-40)")
            };
            let mut subsets = rules.iter().flat_map(|rule| list_at(rule.node, &["spec", "subsets"]));
            let Some(subset) = subsets.find(|own| text_at(own, &["name"]) == Some(name)) else {
                findings.push(
                    finding("is not defined")
                        .also(rules[0].place(), "has no such subset")
                        .fix("name one of its `subsets`, or add this one"),
                );
                continue;
            };
            // A route with several destinations often waits for a canary that does not run yet.
            if let Some(labels) = subset.get("labels")
                && istio_destinations(route).all(|own| text_at(own, &["subset"]) == Some(name))
                && misses_all_pods(files, service, Selector::Map(labels))
            {
                let mut found = finding("has no pods")
                    .also(Place::Span(labels.span), "no pod of the Service has these labels")
                    .fix("give the subset the labels of the template");
                files.mark_doubted(&mut found, "the pods may be defined elsewhere");
                findings.push(found);
            }
        }
    }
}

fn misses_all_pods(files: &View<'_>, (namespace, name): (&str, &str), selector: Selector<'_>) -> bool {
    let services = files.cluster().names().find("Service", namespace, name);
    let pods: Vec<_> = services
        .into_iter()
        .flat_map(|own| files.cluster().pods_behind(own, files.places()))
        .collect();
    let wanted = selector.requirements();
    !pods.is_empty()
        && !pods
            .iter()
            .any(|pods| wanted.iter().all(|own| own.is_runtime_label() || pods.may_meet(own)))
}

fn missing_service_finding(backend: &Backend<'_>, near: Option<&str>) -> Diagnostic {
    let namespace = backend.namespace.escape_debug();
    RULE.finding(
        Place::Span(backend.at.span),
        format!(
            "`{}` points to the Service `{}`, which does not exist",
            backend.route.name().escape_debug(),
            backend.name.escape_debug()
        ),
    )
    .label(format!("no such Service in namespace `{namespace}`"))
    .because(
        "the files contain the other Services of this namespace but not this one; requests to a missing \
         backend fail (R-K8-40)",
    )
    .fix(near.map_or_else(
        || "name a Service that exists".to_owned(),
        |near| format!("did you mean `{}`?", near.escape_debug()),
    ))
}

fn check_port(files: &View<'_>, backend: &Backend<'_>, named: &[Object<'_>]) -> Option<Diagnostic> {
    let (node, wanted) = backend.port.as_ref().map(|(node, text)| (node, text.as_str()))?;
    // An ExternalName Service needs no port, and placeholders are unknown.
    let vague = named.iter().any(|service| {
        text_at(service.node, &["spec", "type"]) == Some("ExternalName")
            || backend.is_call && text_at(service.node, &["spec", "clusterIP"]) == Some("None")
            || service_ports(*service).next().is_none()
            || service_ports(*service).any(|port| text_at(port, &["port"]).is_some_and(is_templated))
    });
    if vague || is_templated(wanted) || named.iter().any(|s| find_port(*s, wanted).is_some()) {
        return None;
    }
    let service = named.first()?;
    let has: Vec<String> = service_ports(*service)
        .filter_map(|port| {
            let number = text_at(port, &["port"])?.escape_debug();
            Some(text_at(port, &["name"]).map_or_else(
                || number.to_string(),
                |name| format!("{number} ({})", name.escape_debug()),
            ))
        })
        .collect();
    let target = service_ports(*service).find(|port| text_at(port, &["targetPort"]) == Some(wanted));
    let fix = match target.and_then(|port| text_at(port, &["port"])) {
        Some(port) => {
            format!(
                "use {}: {} is the `targetPort` of that port",
                port.escape_debug(),
                wanted.escape_debug()
            )
        }
        None => format!("use a port that the Service has: {}", has.join(", ")),
    };
    let mut found = RULE
        .finding(
            Place::Span(node.span),
            format!(
                "`{}` points to port `{}`, which the Service `{}` does not have",
                backend.route.name().escape_debug(),
                wanted.escape_debug(),
                backend.name.escape_debug()
            ),
        )
        .label("no such port")
        .also(service.place(), format!("it has {}", has.join(", ")))
        .because("requests to a missing port fail (R-K8-40)")
        .fix(fix);
    if backend.is_call {
        files.mark_doubted(&mut found, "the program may not use this address as it is written");
    } else if target.is_some() && backend.route.kind() == "Ingress" {
        let reason = "ingress-nginx also accepts the `targetPort`, but other controllers do not";
        match ingress_class(backend.route).and_then(|class| text_at(class, &[])) {
            None => files.mark_doubted(&mut found, reason),
            Some(class) if class.contains("nginx") => lower(&mut found, Level::Info, reason),
            Some(_) => {}
        }
    }
    Some(found)
}

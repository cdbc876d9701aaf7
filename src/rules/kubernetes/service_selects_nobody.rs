//! A Service selects no pods.
//!
//! # What it finds
//! A Service's selector matches no pod in its namespace. Labels that Kubernetes, Kustomize, Patroni or an operator adds
//! count as present.
//!
//! It is an error if the reference is a near miss of an object in the files, and otherwise a warning, because the
//! target may be defined elsewhere. A name or label that contains the name of a Helm release or of an operator's
//! resource is assumed to come from that release or resource. The rule checks only namespaces whose contents are in the
//! files, and skips `kube-system` and the like.
//!
//! # Why it matters
//! The Service has no endpoints, and Kubernetes reports no error. Clients time out or get 503 although every pod is
//! healthy.
//!
//! # Example
//! ```yaml
//! kind: Service
//! spec: {selector: {app: orders}}
//! ---
//! kind: Deployment
//! spec: {template: {metadata: {labels: {app: order}}}}
//! ```
//!
//! # Fix
//! Use the template's labels in the selector.
//!
//! # Source
//! R-K8-37: Kubernetes, Service, "Services with selectors".

use super::objects::text_at;
use super::references::References;
use super::services::{Selector, core_services, service_ports, service_selector};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8037",
    name: "service-selects-nobody",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_services_without_pods, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::MissingObject, Premise::Labels, Premise::Fields(&["selector"])];

fn find_services_without_pods(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let references = References::new(files);
    for service in core_services(files).filter(|service| service_selector(*service).is_some()) {
        let Some(entry) = service.node.get("spec").and_then(|spec| spec.entry("selector")) else {
            continue;
        };
        let selector = Selector::Map(&entry.value);
        let finding = || {
            RULE.finding(
                Place::Span(entry.key_span),
                format!("`{}` selects no pod", service.name().escape_debug()),
            )
            .because(format!(
                "no pod template of namespace `{}` has all labels of the selector: the Service has no endpoints \
                 (R-K8-37)",
                service.namespace().escape_debug()
            ))
        };
        let Some(mut found) = references.check_selector(service, selector, finding) else {
            continue;
        };
        let is_headless = text_at(service.node, &["spec", "clusterIP"]) == Some("None");
        if !files.is_complete() && is_headless && service_ports(service).next().is_none() {
            files.mark_doubted(&mut found, "the Service has no port, so it may have no clients");
        } else if is_set_by_a_script(files, selector) {
            files.mark_doubted(&mut found, "a script gives running pods such a label");
        }
        findings.push(found);
    }
}

fn is_set_by_a_script(files: &FileSet, selector: Selector<'_>) -> bool {
    let mut scripts = files.sources_containing(" label pod").into_iter();
    scripts.any(|(source, _)| {
        selector
            .match_labels()
            .any(|(key, value)| source.text.contains(&format!("{key}={value}")))
    })
}

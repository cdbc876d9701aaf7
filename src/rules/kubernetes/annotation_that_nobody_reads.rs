//! No controller reads an annotation.
//!
//! # What it finds
//! An Ingress annotation with the prefix `nginx.ingress.kubernetes.io/` that no ingress-nginx release since 1.0 reads.
//! `annotations.txt` lists the known names, including those that a later release dropped (OpenTracing, InfluxDB, the global rate
//! limit). The finding is an info if nothing is lost: WebSockets need no annotation, or the correct annotation is
//! present too.
//!
//! On any object or pod template, the rule also reports a near miss of an annotation that protects pods or data, such
//! as `karpenter.sh/do-not-disrupt`, `helm.sh/resource-policy` or `backup.velero.io/backup-volumes`.
//!
//! # Why it matters
//! The controller silently ignores the annotation. The usual case is a health check: ingress-nginx has none, and sends requests
//! to all endpoints that pass their readiness probes.
//!
//! # Example
//! ```yaml
//! metadata:
//!   annotations:
//!     nginx.ingress.kubernetes.io/health-check-path: /ready
//! ```
//!
//! # Fix
//! Remove the annotation, or correct its name.
//!
//! # Source
//! R-K8-30, F-LB-06: ingress-nginx, annotations.md and annotations-risk.md.

use std::collections::BTreeMap;

use super::ingress_nginx::nginx_annotations;
use super::objects::{Object, all_objects, node_at, objects_of_kind};
use crate::diagnostics::nearest;
use crate::rules::prelude::*;
use crate::rules::spelling::{KEYS, intended_key};

pub(crate) static RULE: Rule = Rule {
    id: "K8030",
    name: "annotation-that-nobody-reads",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_unknown_annotations),
};

/// The annotations of ingress-nginx, without their prefix, one a line.
const KNOWN: &str = include_str!("annotations.txt");

fn find_unknown_annotations(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_misspelt_annotations(files, findings);
    for ingress in objects_of_kind(files, "Ingress") {
        for (name, entry) in nginx_annotations(ingress) {
            if KNOWN.lines().any(|known| known == name) || super::services::is_templated(name) {
                continue;
            }
            let is_rate = name.starts_with("rate-limit") && !name.contains("window");
            let near = if is_rate {
                Some("limit-rps")
            } else {
                nearest(name, KNOWN.lines())
            };
            let why = if name.contains("health") {
                "ingress-nginx has no health checks; it sends requests to all endpoints that pass their readiness \
                 probes (F-LB-06)"
            } else {
                "the controller silently ignores unknown annotations (R-K8-30)"
            };
            findings.push(
                RULE.finding_as(
                    if is_harmless(name, ingress) {
                        Level::Info
                    } else {
                        RULE.level
                    },
                    Place::Span(entry.key_span),
                    format!("ingress-nginx has no annotation `{}`", name.escape_debug()),
                )
                .label("has no effect")
                .also(ingress.place(), "in this Ingress")
                .because(why)
                .fix(near.map_or_else(|| "remove it".to_owned(), |near| format!("did you mean `{near}`?"))),
            );
        }
    }
}

/// Whether the controller does what the annotation asks for anyway, by default or because of another annotation.
fn is_harmless(name: &str, ingress: Object<'_>) -> bool {
    let has = |wanted: &str| nginx_annotations(ingress).into_iter().any(|(other, _)| other == wanted);
    name.contains("websocket")
        || name.starts_with("rate-limit") && (has("limit-rps") || has("limit-rpm"))
        || name.ends_with("body-size") && has("proxy-body-size")
}

fn find_misspelt_annotations(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let templates = all_objects(files)
        .filter(|object| object.kind() != "Pod")
        .filter_map(Object::template);
    let holders = all_objects(files).map(|object| object.node).chain(templates);
    let mut judged = BTreeMap::new();
    for entry in holders
        .filter_map(|holder| node_at(holder, &["metadata", "annotations"])?.map())
        .flatten()
    {
        let intended = judged
            .entry(&entry.key)
            .or_insert_with(|| intended_key(&entry.key, &KEYS.annotations));
        let Some(intended) = intended else { continue };
        let title = format!("the annotation `{}` is misspelt", entry.key.escape_debug());
        findings.push(
            RULE.finding(Place::Span(entry.key_span), title)
                .label("has no effect")
                .because("the controller silently ignores unknown annotations (R-K8-30)")
                .fix(format!("use `{intended}`")),
        );
    }
}

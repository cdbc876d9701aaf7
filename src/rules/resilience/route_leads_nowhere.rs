//! An HTTP route of a VirtualService has no destination.
//!
//! # What it finds
//! An entry of `spec.http` in a VirtualService that has none of `route` (with at least one destination), `redirect`,
//! `directResponse` and `delegate`. Or it has several destinations, and none has a weight above 0.
//! The rule checks hand-written files.
//!
//! # Why it matters
//! Istio rejects the whole object. None of its timeouts, retries or routes take effect, including those of other entries.
//!
//! # Example
//! ```yaml
//! kind: VirtualService
//! spec:
//!   http:
//!     - timeout: 10s            # and no route
//! ```
//!
//! # Fix
//! Give every entry a destination. Put a route's settings in the same entry as its destination.
//!
//! # Source
//! F-IS-05: Istio, virtual_service.proto.

use super::mesh::http_routes;
use crate::document::{Node, NodeKind};
use crate::rules::prelude::*;
use crate::scan::objects::{Object, list_at, number_at_or};

pub(crate) static RULE: Rule = Rule {
    id: "RT002",
    name: "route-leads-nowhere",
    group: Group::Resilience,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_routes_without_destination),
};

fn find_routes_without_destination(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for (object, route) in http_routes(files) {
        findings.extend(check_weights(object, route));
        let leads = |key: &str| route.get(key).is_some_and(is_nonempty_collection);
        if ["route", "redirect", "directResponse", "direct_response", "delegate"]
            .into_iter()
            .any(leads)
        {
            continue;
        }
        findings.push(
            RULE.finding(
                Place::Span(route.span),
                format!("a route of `{}` has no destination", object.name()),
            )
            .label("no route, redirect, directResponse or delegate")
            .also(object.place(), "the whole object is rejected")
            .because("Istio rejects an HTTP route without a destination (F-IS-05)")
            .fix(format!(
                "add `route: [{{destination: {{host: {}}}}}]` to this entry, or move its settings to the entry that \
                 has a destination",
                object.name()
            )),
        );
    }
}

fn check_weights(object: Object<'_>, route: &Node) -> Option<Diagnostic> {
    let weights: Vec<_> = list_at(route, &["route"])
        .map(|way| number_at_or(way, &["weight"], 0))
        .collect();
    let entry = route
        .entry("route")
        .filter(|_| weights.len() > 1 && weights.iter().all(|own| *own == Some(0)))?;
    Some(
        RULE.finding(
            Place::Span(entry.key_span),
            format!("no destination of a route of `{}` has a weight", object.name()),
        )
        .also(object.place(), "the whole object is rejected")
        .because("Istio rejects a route whose weights add up to 0")
        .fix("give the destinations weights that add up to 100"),
    )
}

fn is_nonempty_collection(node: &Node) -> bool {
    match &node.kind {
        NodeKind::List(items) => !items.is_empty(),
        NodeKind::Map(entries) => !entries.is_empty(),
        NodeKind::Scalar(_) => false,
    }
}

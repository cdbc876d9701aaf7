//! A circuit breaker is configured in the wrong place.
//!
//! # What it finds
//! `outlierDetection` appears anywhere in a VirtualService, or in a DestinationRule next to `trafficPolicy` instead of inside it.
//! The rule also finds `circuitBreaker` in either kind, because Istio has no field of that name. It checks hand-written files.
//!
//! # Why it matters
//! The field is unknown there, so the API server drops it or rejects the object. Failing pods are never ejected.
//!
//! # Example
//! ```yaml
//! kind: VirtualService
//! spec:
//!   http:
//!     - outlierDetection: {consecutive5xxErrors: 5}
//! ```
//!
//! # Fix
//! Add a DestinationRule for the host, with `trafficPolicy.outlierDetection`.
//!
//! # Source
//! F-IS-01: Istio, destination_rule.proto and virtual_service.proto.

use super::mesh::{find_entries, istio_objects};
use crate::document::node::Entry;
use crate::rules::kubernetes::objects::{Object, node_at};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RT001",
    name: "circuit-breaker-stands-in-a-route",
    group: Group::Resilience,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_misplaced_breakers),
};

fn find_misplaced_breakers(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let virtual_services = istio_objects(files, "VirtualService").flat_map(|object| {
        find_entries(object.node, "outlierDetection")
            .into_iter()
            .map(move |entry| (object, entry))
    });
    let beside = istio_objects(files, "DestinationRule").filter_map(|object| {
        Some((
            object,
            node_at(object.node, &["spec"]).and_then(|spec| spec.entry("outlierDetection"))?,
        ))
    });
    for (object, entry) in virtual_services.chain(beside) {
        let own = object.kind() == "DestinationRule";
        findings.push(
            RULE.finding(
                Place::Span(entry.key_span),
                format!("the circuit breaker of `{}` has no effect", object.name()),
            )
            .label("Istio has no such field here")
            .also(object.place(), format!("a {}", object.kind()))
            .because(
                "outlierDetection works only in a DestinationRule's trafficPolicy; anywhere else it is unknown, and \
                 no pod is ejected (F-IS-01)",
            )
            .fix(if own {
                "move it into spec.trafficPolicy"
            } else {
                "move it into the trafficPolicy of a DestinationRule for the host"
            }),
        );
    }
    findings.extend(invented_breakers(files));
}

/// Istio's documentation speaks of circuit breakers, so people write a field of that name.
fn invented_breakers(files: &View<'_>) -> Vec<Diagnostic> {
    let objects = istio_objects(files, "DestinationRule").chain(istio_objects(files, "VirtualService"));
    let specs = objects.filter_map(|object| Some((object, object.node.get("spec")?)));
    let written = specs.flat_map(|(object, spec)| {
        // A label of a subset or a header may have any name, but its value is a text.
        let blocks = find_entries(spec, "circuitBreaker")
            .into_iter()
            .filter(|entry| entry.value.map().is_some());
        blocks.map(move |entry| (object, entry))
    });
    let finding = |(object, entry): (Object<'_>, &Entry)| {
        RULE.finding(
            Place::Span(entry.key_span),
            format!("the circuit breaker of `{}` has no effect", object.name()),
        )
        .label("Istio has no such field")
        .because("the API server drops an unknown field or rejects the object, and no pod is ejected (F-IS-01)")
        .fix("set `outlierDetection` and `connectionPool` in the trafficPolicy of a DestinationRule")
    };
    written.map(finding).collect()
}

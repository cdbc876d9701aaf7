//! A circuit breaker is configured in the wrong place.
//!
//! # What it finds
//! `outlierDetection` appears anywhere in a VirtualService, or in a DestinationRule next to `trafficPolicy` instead of inside it.
//! The rule checks hand-written files.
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
//! Write a DestinationRule for the host, with `trafficPolicy.outlierDetection`.
//!
//! # Source
//! F-IS-01: Istio, destination_rule.proto and virtual_service.proto.

use super::mesh::{entries, of_istio};
use crate::rules::kubernetes::objects::at;
use crate::rules::prelude::*;

pub static RULE: Rule = Rule {
    id: "RT001",
    name: "circuit-breaker-stands-in-a-route",
    group: Group::Resilience,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_misplaced_breakers),
};

fn find_misplaced_breakers(estate: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let virtual_services = of_istio(estate, "VirtualService")
        .flat_map(|object| entries(object.node, "outlierDetection").into_iter().map(move |entry| (object, entry)));
    let beside = of_istio(estate, "DestinationRule").filter_map(|object| {
        Some((object, at(object.node, &["spec"]).and_then(|spec| spec.entry("outlierDetection"))?))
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
}

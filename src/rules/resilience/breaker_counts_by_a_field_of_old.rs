//! A circuit breaker uses the deprecated field `consecutiveErrors`.
//!
//! # What it finds
//! `consecutiveErrors` under `outlierDetection`, in a DestinationRule or in a VirtualService, where it is also misplaced (RT001).
//! The rule checks hand-written files.
//!
//! # Why it matters
//! Newer Istio releases ignore the field and use their default of 5, or reject the object.
//!
//! # Example
//! ```yaml
//! kind: DestinationRule
//! spec:
//!   trafficPolicy:
//!     outlierDetection: {consecutiveErrors: 3}
//! ```
//!
//! # Fix
//! Use `consecutive5xxErrors`, or `consecutiveGatewayErrors` to count only 502, 503 and 504.
//!
//! # Source
//! F-IS-02: Istio, destination_rule.proto.

use super::mesh::{find_entries, istio_objects};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RT003",
    name: "breaker-counts-by-a-field-of-old",
    group: Group::Resilience,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_deprecated_breaker_fields),
};

fn find_deprecated_breaker_fields(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let objects = istio_objects(files, "DestinationRule").chain(istio_objects(files, "VirtualService"));
    for object in objects {
        let breakers = find_entries(object.node, "outlierDetection");
        for entry in breakers
            .into_iter()
            .filter_map(|breaker| breaker.value.entry("consecutiveErrors"))
        {
            findings.push(
                RULE.finding(
                    Place::Span(entry.key_span),
                    format!("the circuit breaker of `{}` uses a deprecated field", object.name()),
                )
                .label("deprecated")
                .because(
                    "consecutiveErrors is deprecated; without its replacement, the default of 5 consecutive errors \
                     applies (F-IS-02)",
                )
                .fix("use `consecutive5xxErrors`"),
            );
        }
    }
}

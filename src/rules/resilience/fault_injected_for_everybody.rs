//! A route injects faults into ordinary requests.
//!
//! # What it finds
//! An HTTP route of a VirtualService aborts or delays a share of its requests with `fault`. The rule skips a route that
//! matches only requests with certain headers or query parameters, as tests use.
//!
//! # Why it matters
//! An experiment that is left in place is a permanent outage of that share. The pods look healthy.
//!
//! # Example
//! ```yaml
//! fault: {abort: {httpStatus: 503, percentage: {value: 10}}}
//! ```
//!
//! # Fix
//! Remove `fault`, or move it to a route that matches a test header.
//!
//! # Source
//! Istio, virtual_service.proto.

use super::mesh::http_routes;
use crate::rules::prelude::*;
use crate::scan::objects::{list_at, node_at};

pub(crate) static RULE: Rule = Rule {
    id: "RT160",
    name: "fault-injected-for-everybody",
    group: Group::Resilience,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_injected_faults),
};

fn find_injected_faults(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for (object, route) in http_routes(files) {
        let mut matches = list_at(route, &["match"]).peekable();
        if matches.peek().is_some() && matches.all(|own| own.get("headers").or(own.get("queryParams")).is_some()) {
            continue;
        }
        for action in ["abort", "delay"] {
            let Some(node) = node_at(route, &["fault", action, "percentage", "value"]) else {
                continue;
            };
            let share = node.scalar().and_then(|scalar| scalar.text.parse::<f64>().ok());
            let Some(share) = share.filter(|share| *share > 0.0) else {
                continue;
            };
            let title = format!(
                "a route of `{}` {action}s {share} % of its requests",
                object.name().escape_debug()
            );
            findings.push(
                RULE.finding(Place::Span(node.span), title)
                    .identified_by(&[object.name(), action])
                    // Positive floating-point numbers have the same order as their bits.
                    .worse_if_higher(share.to_bits())
                    .because("the proxy injects this fault for every client, however healthy the pods are")
                    .fix("remove `fault`, or move it to a route that matches a test header"),
            );
        }
    }
}

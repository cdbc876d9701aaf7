//! A route retries writes that may already have succeeded.
//!
//! # What it finds
//! An HTTP route of a VirtualService has `500`, `502`, `504`, `5xx`,
//! `gateway-error`, `reset`, `retriable-4xx` or `retriable-status-codes` in
//! `retries.retryOn`, and accepts writes. It accepts writes if it has no `match`, or if a match names no method or names POST,
//! PATCH or CONNECT. The rule checks hand-written files; hagen renders retries only for requests that never reached the service.
//!
//! # Why it matters
//! A 5xx response or a connection reset does not show whether the service processed the request. A retry can duplicate a payment,
//! an order or a message.
//!
//! # Example
//! ```yaml
//! http:
//!   - route: [{destination: {host: orders}}]
//!     retries: {attempts: 2, retryOn: "5xx,reset"}
//! ```
//!
//! # Fix
//! Set `retryOn: reset-before-request,connect-failure,refused-stream`, or give GET and HEAD their own route. If the service
//! detects duplicates by an idempotency key, waive the finding with that reason.
//!
//! # Source
//! F-IS-07: AWS Builders' Library, "Timeouts, retries and backoff with jitter".

use super::mesh::http_routes;
use crate::document::Node;
use crate::rules::kubernetes::objects::{int_at, list_at, node_at, text_at};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RT006",
    name: "writes-are-tried-again",
    group: Group::Resilience,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_retried_writes),
};

/// Conditions under which a request may have been carried out.
const UNSAFE_CONDITIONS: [&str; 8] = [
    "500",
    "502",
    "504",
    "5xx",
    "gateway-error",
    "reset",
    "retriable-4xx",
    "retriable-status-codes",
];

/// Methods that may be sent twice (RFC 9110: safe or idempotent).
const IDEMPOTENT_METHODS: [&str; 6] = ["GET", "HEAD", "OPTIONS", "TRACE", "PUT", "DELETE"];

fn find_retried_writes(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for (object, route) in http_routes(files) {
        let path = ["retries", "retryOn"];
        let Some((written, on)) = node_at(route, &path).zip(text_at(route, &path)) else {
            continue;
        };
        let after: Vec<&str> = on
            .split(',')
            .map(str::trim)
            .filter(|condition| UNSAFE_CONDITIONS.contains(condition))
            .collect();
        if after.is_empty() || int_at(route, &["retries", "attempts"]) == Some(0) || is_idempotent(route) {
            continue;
        }
        findings.push(
            RULE.finding(
                Place::Span(written.span),
                format!("`{}` may get a write twice", object.name()),
            )
            .label(format!(
                "retries requests that may have been processed: {}",
                after.join(", ")
            ))
            .also(Place::Span(route.span), "accepts writes")
            .because(
                "the service may have processed the request before the error or reset, and a retry repeats it \
                 (R-RT-06)",
            )
            .fix(
                "set `retryOn: reset-before-request,connect-failure,refused-stream`, or give GET and HEAD a \
                 route of their own",
            ),
        );
    }
}

/// Whether a route takes only methods that may be sent twice.
fn is_idempotent(route: &Node) -> bool {
    let mut matches = list_at(route, &["match"]).peekable();
    matches.peek().is_some()
        && matches.all(|matcher| {
            let exact =
                text_at(matcher, &["method", "exact"]).is_some_and(|method| IDEMPOTENT_METHODS.contains(&method));
            let any = text_at(matcher, &["method", "regex"]).is_some_and(|regex| {
                let methods = regex.trim_matches(['^', '$', '(', ')']);
                methods.split('|').all(|method| IDEMPOTENT_METHODS.contains(&method))
            });
            exact || any
        })
}

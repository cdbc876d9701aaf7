//! A dependency's timeout is longer than the timeouts of the service's clients.
//!
//! # What it finds
//! The `timeout` of an entry in `needs` is longer than any client waits. The clients are the route of a public service
//! and every service that needs this one. The rule reports nothing if no client is known or if a client sets no
//! timeout. Validation checks the sum of a call and its fallback (BP132).
//!
//! hagen cannot tell whether a service calls several dependencies in sequence, or whether it also works without a
//! client, for example on a queue. For such background work, waive the finding with that reason.
//!
//! In files: an HTTPRoute's `timeouts.backendRequest` exceeds its `timeouts.request`. The API server rejects that.
//!
//! # Why it matters
//! Work that continues after the client has given up is wasted. It ties up connections, threads and locks, and the
//! client's retry takes more of them.
//!
//! # Example
//! ```yaml
//! services:
//!   api:
//!     exposure: public
//!     route: {path: /, timeout: 30s}
//!     needs: {postgres.main: {timeout: 60s}}
//! ```
//!
//! # Fix
//! Shorten the inner timeout or lengthen the outer one: client > edge > service > database.
//!
//! # Source
//! X-IS-3.

use std::collections::BTreeMap;

use super::mesh::parse_duration;
use crate::blueprint::units::Duration;
use crate::blueprint::{ItemRef, Service};
use crate::document::Path;
use crate::rules::prelude::*;
use crate::scan::objects::{list_at, node_at, objects_of_kind};

pub(crate) static RULE: Rule = Rule {
    id: "RT014",
    name: "inner-timeout-outlives-its-caller",
    group: Group::Resilience,
    level: Level::Error,
    security: false,
    fields: &["services.*.needs.*.timeout", "services.*.route.timeout"],
    check: Check::Both(find_long_inner_timeouts, find_long_inner_timeouts_in_files),
};

/// The longest caller timeout per service; `None` if any caller has none.
type LongestTimeoutByService<'a> = BTreeMap<&'a str, Option<(Duration, Path, &'a str)>>;

fn find_long_inner_timeouts(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let longest = longest_timeouts(blueprint);
    for service in &blueprint.services {
        let Some(Some((waits, place, caller))) = longest.get(service.name.as_str()) else {
            continue;
        };
        for need in &service.needs {
            let Some(timeout) = need.spec.timeout.filter(|timeout| timeout > waits) else {
                continue;
            };
            let at = path!["services", service.name, "needs", need.reference, "timeout"];
            let late = Duration::from_millis(timeout.millis() - waits.millis());
            let by = if *caller == service.name {
                "its route".to_owned()
            } else {
                format!("`{caller}`")
            };
            findings.push(
                RULE.finding(
                    Place::Value(at),
                    format!(
                        "`{}` still waits for `{}` after its clients have given up",
                        service.name, need.reference
                    ),
                )
                .label(format!("{timeout:#} > {waits:#}"))
                .also(
                    Place::Value(place.clone()),
                    format!("{by} waits {waits:#}, and no client waits longer"),
                )
                .because(format!(
                    "{timeout:#} - {waits:#} = {late:#} of wasted work; an outer timeout must cover the inner ones \
                     (X-IS-3)"
                ))
                .fix(format!("set `timeout: {waits}` or less, or let the client wait longer")),
            );
        }
    }
}

fn longest_timeouts(blueprint: &Blueprint) -> LongestTimeoutByService<'_> {
    let mut longest = LongestTimeoutByService::new();
    let mut add = |name, wait: Option<(Duration, Path, _)>| {
        let known = longest.entry(name).or_insert_with(|| wait.clone());
        *known = known
            .take()
            .zip(wait)
            .map(|(known, wait)| if wait.0 > known.0 { wait } else { known });
    };
    for service in &blueprint.services {
        if service.is_public()
            && let Some(route) = &service.spec.route
        {
            let at = path!["services", service.name, "route", "timeout"];
            add(service.name.as_str(), Some((route.timeout, at, service.name.as_str())));
        }
        for (name, wait) in outgoing_calls(service) {
            add(name, wait);
        }
    }
    longest
}

/// The called services with their timeouts. A fallback that is not also a need has an unknown timeout.
fn outgoing_calls(service: &Service) -> impl Iterator<Item = (&str, Option<(Duration, Path, &str)>)> {
    let needs = service.needs.iter().filter_map(|need| {
        let name = ItemRef::service_name(&need.reference)?;
        let at = path!["services", service.name, "needs", need.reference, "timeout"];
        Some((
            name,
            need.spec.timeout.map(|timeout| (timeout, at, service.name.as_str())),
        ))
    });
    let fallbacks = service.needs.iter().filter_map(|need| {
        let fallback = need.spec.fallback.as_ref()?.as_str();
        let name = ItemRef::service_name(fallback)?;
        (!service.needs.iter().any(|other| other.reference == fallback)).then_some((name, None))
    });
    needs.chain(fallbacks)
}

fn find_long_inner_timeouts_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for route in objects_of_kind(files, "HTTPRoute") {
        for rule in list_at(route.node, &["spec", "rules"]) {
            let [outer, inner] = ["request", "backendRequest"].map(|key| {
                let node = node_at(rule, &["timeouts", key])?;
                Some((parse_duration(&node.scalar()?.text)?, Place::Span(node.span)))
            });
            let Some(((outer, outer_at), (inner, inner_at))) = outer.zip(inner) else {
                continue;
            };
            if inner > outer {
                let name = route.name().escape_debug();
                findings.push(
                    RULE.finding(
                        inner_at,
                        format!("`{name}` waits longer for its backend than for the whole request"),
                    )
                    .label(format!("{inner:#} > {outer:#}"))
                    .also(outer_at, "the limit for the whole request")
                    .because("an outer timeout must cover the inner ones, so the route is rejected (X-IS-3)")
                    .fix(format!("set `backendRequest: {outer}` or less")),
                );
            }
        }
    }
}

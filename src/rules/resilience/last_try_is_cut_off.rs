//! A route's timeout cuts off its last retry.
//!
//! # What it finds
//! An entry in `needs` for another service has `timeout` < (1 + `retries`) × `perTry`. In files: an HTTP route of a
//! VirtualService has `timeout` < (1 + `retries.attempts`) × `retries.perTryTimeout`. The rule applies only if all three fields
//! are set.
//!
//! In a blueprint, validation rejects a single try that is longer than the timeout (BP159), and a mesh without sidecars does not
//! enforce `perTry` (BP273). In files the finding is an info if a try that hangs leaves time for another.
//!
//! # Why it matters
//! `attempts` counts retries, so the number of tries is one higher. The last tries start and are cut off. They add load to a
//! struggling service and return no response.
//!
//! # Example
//! ```yaml
//! timeout: 10s
//! retries: {attempts: 3, perTryTimeout: 3s}   # 4 × 3 s = 12 s
//! ```
//!
//! # Fix
//! Raise `timeout`, lower `attempts` or shorten `perTryTimeout`.
//!
//! # Source
//! X-IS-2, F-IS-03: Istio, virtual_service.proto.

use super::mesh::{http_routes, parse_duration};
use super::tries::truncated_calls;
use crate::blueprint::units::Duration;
use crate::blueprint::{Need, NeedTarget, Service};
use crate::rules::kubernetes::objects::{int_at, node_at, text_at};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RT004",
    name: "last-try-is-cut-off",
    group: Group::Resilience,
    level: Level::Warning,
    security: false,
    fields: &[
        "services.*.needs.*.perTry",
        "services.*.needs.*.timeout",
        "services.*.needs.*.retries",
    ],
    check: Check::Both(find_cut_off_retries, find_cut_off_retries_in_files),
};

fn find_cut_off_retries(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let by_waypoint =
        |name: &str| blueprint.spec.edge.is_ambient() && blueprint.service(name).is_some_and(Service::on_kubernetes);
    let between = |need: &Need| need.target == NeedTarget::Service && !by_waypoint(&need.name);
    for cut in truncated_calls(blueprint).filter(|cut| between(cut.need())) {
        let title = format!("the last try of {} is cut off", cut.description());
        findings.push(cut.finding(
            &RULE,
            title,
            "the timeout expires before the last try can finish (X-IS-2)",
        ));
    }
}

fn find_cut_off_retries_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for (object, route) in http_routes(files) {
        let time = |path: &[&str]| Some((node_at(route, path)?, text_at(route, path).and_then(parse_duration)?));
        let Some((whole, timeout)) = time(&["timeout"]) else {
            continue;
        };
        let Some((each, per_try)) = time(&["retries", "perTryTimeout"]) else {
            continue;
        };
        let attempts = ["retries", "attempts"];
        let Some((retries, written)) = int_at(route, &attempts).zip(node_at(route, &attempts)) else {
            continue;
        };
        let Ok(tries) = u64::try_from(retries).map(|retries| retries.saturating_add(1)) else {
            continue;
        };
        let needed = per_try.millis().saturating_mul(tries);
        if tries < 2 || timeout.millis() >= needed {
            continue;
        }
        let fit = (timeout.millis() / per_try.millis().max(1)).saturating_sub(1);
        let mut found = RULE
            .finding(
                Place::Span(whole.span),
                format!("the last try of a route of `{}` is cut off", object.name()),
            )
            .label("the limit for all tries together")
            .also(Place::Span(written.span), format!("{tries} tries"))
            .also(Place::Span(each.span), "the limit for each try")
            .because(format!(
                "(1 + {retries}) × {per_try:#} = {:#} > {timeout:#}: the timeout expires before the last try can \
                 finish (X-IS-2)",
                Duration::from_millis(needed)
            ))
            .fix(format!(
                "set `timeout: {}` or more, or `attempts: {fit}`",
                Duration::from_millis(needed.saturating_add(tries.saturating_mul(250)).div_ceil(1000) * 1000)
            ));
        if per_try < timeout {
            lower(
                &mut found,
                Level::Info,
                "a try that hangs still leaves time for another",
            );
        }
        findings.push(found);
    }
}

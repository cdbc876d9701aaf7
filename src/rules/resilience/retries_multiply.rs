//! Retries multiply one request into more than four calls.
//!
//! # What it finds
//! A call chain in which the product of `1 + retries` exceeds 4. Between services in a mesh the factor is 1: hagen renders those
//! retries only in the mesh, not in the clients, and only for requests that never reached the service. Each call in a cycle
//! counts once. hagen cannot see retries that an ingress, library, client or mesh without sidecars makes by itself.
//!
//! In files: an HTTP route of a VirtualService has 1 + `retries.attempts` > 4, and `retryOn` covers more than requests that never
//! reached the service (`connect-failure`, `refused-stream`, `reset-before-request`). Istio's default does.
//!
//! # Why it matters
//! Each layer retries independently. A slow or failing dependency gets several times its normal load when it can least handle it,
//! and does not recover until the clients give up.
//!
//! # Example
//! ```yaml
//! services:
//!   gateway:
//!     needs: {services.orders: {timeout: 30s, retries: 2}}     # 3 tries
//!   orders:
//!     needs: {external.payment: {timeout: 9s, retries: 2}}     # 3 × 3 = 9 calls for one request
//! ```
//!
//! # Fix
//! Retry only at the layer closest to the failing dependency. Set `retries: 0` at the others.
//!
//! # Source
//! X-IS-1, F-IS-07: AWS Builders' Library, "Timeouts, retries and backoff with jitter".

use std::collections::BTreeMap;

use super::mesh::http_routes;
use crate::blueprint::{NeedTarget, Service};
use crate::document::Path;
use crate::rules::kubernetes::objects::{int_at, node_at, text_at};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RT005",
    name: "retries-multiply",
    group: Group::Resilience,
    level: Level::Warning,
    security: false,
    fields: &["services.*.needs.*.retries", "edge.mesh"],
    check: Check::Both(find_multiplied_retries, find_multiplied_retries_in_files),
};

/// The maximum number of calls that one request may cause.
const MAX_CALLS: u64 = 4;

#[derive(Clone, Copy)]
struct RetriedCall<'a> {
    caller: usize,
    reference: &'a str,
    tries: u64,
}

/// The maximum number of calls to a service per request, and the call that causes it.
#[derive(Clone, Copy)]
struct RetryAmplification<'a> {
    times: u64,
    by: Option<RetriedCall<'a>>,
}

fn find_multiplied_retries(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let services = &blueprint.services;
    let places: BTreeMap<&str, usize> = services
        .iter()
        .enumerate()
        .map(|(at, s)| (s.name.as_str(), at))
        .collect();
    let called = |at: usize| -> Vec<(usize, RetriedCall<'_>)> {
        let needs = services[at]
            .needs
            .iter()
            .filter(|need| need.target == NeedTarget::Service);
        needs
            .filter_map(|need| {
                let tries = tries_per_request(blueprint, need);
                Some((
                    *places.get(need.name.as_str())?,
                    RetriedCall {
                        caller: at,
                        reference: &need.reference,
                        tries,
                    },
                ))
            })
            .collect()
    };
    let mut waiting = vec![0usize; services.len()];
    for at in 0..services.len() {
        for (target, _) in called(at) {
            waiting[target] += 1;
        }
    }
    let mut reached = vec![RetryAmplification { times: 1, by: None }; services.len()];
    // Topological order. Services in a cycle keep the count that reached them from outside.
    let mut ready: Vec<usize> = (0..services.len()).filter(|at| waiting[*at] == 0).collect();
    while let Some(at) = ready.pop() {
        for (target, call) in called(at) {
            let times = reached[at].times.saturating_mul(call.tries);
            if times > reached[target].times {
                reached[target] = RetryAmplification { times, by: Some(call) };
            }
            waiting[target] -= 1;
            if waiting[target] == 0 {
                ready.push(target);
            }
        }
    }
    for (at, service) in services.iter().enumerate() {
        // Report only the first call in a chain that exceeds the limit.
        if reached[at].times > MAX_CALLS {
            continue;
        }
        for need in &service.needs {
            let call = RetriedCall {
                caller: at,
                reference: &need.reference,
                tries: tries_per_request(blueprint, need),
            };
            if reached[at].times.saturating_mul(call.tries) > MAX_CALLS {
                findings.push(chain_finding(services, &reached, call));
            }
        }
    }
}

fn tries_per_request(blueprint: &Blueprint, need: &crate::blueprint::Need) -> u64 {
    let in_mesh = need.target == NeedTarget::Service
        && blueprint.spec.edge.mesh.is_some()
        && blueprint.service(&need.name).is_some_and(Service::on_kubernetes);
    if in_mesh {
        1
    } else {
        1 + u64::from(need.spec.retries.unwrap_or(0))
    }
}

fn chain_finding(services: &[Service], reached: &[RetryAmplification<'_>], last: RetriedCall<'_>) -> Diagnostic {
    let times = reached[last.caller].times.saturating_mul(last.tries);
    let place = |call: &RetriedCall<'_>| -> Path {
        path![
            "services",
            services[call.caller].name,
            "needs",
            call.reference,
            "retries"
        ]
    };
    let mut chain = vec![last];
    while let Some(before) = chain.last().and_then(|call| reached[call.caller].by) {
        chain.push(before);
    }
    chain.reverse();
    let retried: Vec<&RetriedCall<'_>> = chain.iter().filter(|call| call.tries > 1).collect();
    let factors: Vec<String> = retried.iter().map(|call| format!("(1 + {})", call.tries - 1)).collect();
    let mut finding = RULE
        .finding(
            Place::Value(place(&last)),
            format!("one request may become {times} calls of `{}`", last.reference),
        )
        .identified_by(&[last.reference])
        .worse_if_higher(times)
        .label(format!("{} tries", last.tries));
    for call in retried.iter().filter(|call| place(call) != place(&last)) {
        let name = &services[call.caller].name;
        finding = finding.also(
            Place::Value(place(call)),
            format!("`{name}` tries {} times as well", call.tries),
        );
    }
    finding
        .because(format!(
            "{} = {times}, but a failing dependency should get at most {MAX_CALLS} calls per request (X-IS-1)",
            factors.join(" × ")
        ))
        .fix(if retried.len() > 1 {
            "retry only at the layer closest to the failing dependency, and set `retries: 0` at the others".to_owned()
        } else {
            format!(
                "set `retries: {}` or less",
                (MAX_CALLS / reached[last.caller].times.max(1)).saturating_sub(1)
            )
        })
}

/// F-IS-04.
const DEFAULT_RETRY_CONDITIONS: &str = "connect-failure,refused-stream,unavailable,cancelled";
/// Retries of these cost nothing: the service saw nothing of the request.
const FREE_RETRY_CONDITIONS: [&str; 3] = ["connect-failure", "refused-stream", "reset-before-request"];

fn find_multiplied_retries_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for (object, route) in http_routes(files) {
        let path = ["retries", "attempts"];
        let Some((attempts, written)) = int_at(route, &path).zip(node_at(route, &path)) else {
            continue;
        };
        let on = text_at(route, &["retries", "retryOn"]).unwrap_or(DEFAULT_RETRY_CONDITIONS);
        let mut costly = on
            .split(',')
            .map(str::trim)
            .filter(|condition| !condition.is_empty() && !FREE_RETRY_CONDITIONS.contains(condition));
        let times = attempts.saturating_add(1);
        if u64::try_from(times).is_ok_and(|times| times <= MAX_CALLS) || times < 0 || costly.next().is_none() {
            continue;
        }
        findings.push(
            RULE.finding(
                Place::Span(written.span),
                format!("one request may become {times} calls of `{}`", object.name()),
            )
            .identified_by(&[object.name()])
            .worse_if_higher(times.unsigned_abs())
            .label(format!("{times} tries"))
            .because(format!(
                "1 + {attempts} = {times}, but a failing dependency should get at most {MAX_CALLS} calls per request \
                 (X-IS-1)"
            ))
            .fix(format!("set `attempts: {}` or less", MAX_CALLS - 1)),
        );
    }
}

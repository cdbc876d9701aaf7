//! A pod is killed before its requests finish.
//!
//! # What it finds
//! `shutdown.grace` is set and is shorter than `drain` plus the longest request. The longest request is the largest of
//! the route's timeout, the timeouts in the service's `needs`, and its clients' timeouts. If none of these is set, the
//! rule reports nothing.
//!
//! In files: `terminationGracePeriodSeconds` (default 30 s) is shorter than the `preStop` sleep plus the longest
//! timeout of a route to the workload. That is `proxy-read-timeout` of an nginx Ingress, `timeout` of a VirtualService
//! or `timeouts.request` of an HTTPRoute. If a route's Service is not in the files, the rule uses the workload with the
//! same name and namespace.
//!
//! The rule ignores nginx's default of one minute. It also ignores timeouts above ten minutes: those are for streams,
//! which clients reopen. The finding is a warning, because few requests use the full timeout. In hand-written files it
//! is an info for a workload with one pod. The timeout of an Ingress is only a ceiling, so the finding notes that
//! requests may be shorter.
//!
//! Without a timeout, the rule reports a sleep that fills the grace period, and a grace period of one second or less.
//!
//! # Why it matters
//! Kubernetes sends SIGKILL when the grace period ends. Every rollout and node drain then aborts the requests in flight.
//!
//! # Example
//! ```yaml
//! services:
//!   api:
//!     route: {path: /, timeout: 60s}
//!     shutdown: {drain: 10s, grace: 30s}   # 70 s are needed
//! ```
//!
//! # Fix
//! Remove `grace`. hagen then renders `drain` + the longest request + 5 s.
//!
//! # Source
//! X-K8-9, F-K8-11.

use super::objects::{node_at, text_at};
use super::probes::pre_stops;
use super::services::ingress_backends;
use super::traffic::TrafficIndex;
use super::volumes::is_store;
use super::workloads::{number_at_or, object_label, workloads};
use crate::blueprint::units::Duration;
use crate::blueprint::{ItemRef, Service};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8021",
    name: "killed-before-requests-end",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[
        "services.*.shutdown.grace",
        "services.*.shutdown.drain",
        "services.*.route.timeout",
        "services.*.needs.*.timeout",
    ],
    check: Check::Both(find_short_grace_periods, |view, findings| {
        check_with(PREMISES, find_short_grace_periods_in_files, view, findings)
    }),
};

const PREMISES: &[Premise] = &[Premise::WorkloadFields(&["lifecycle", "terminationGracePeriodSeconds"])];

/// The time that a shutdown needs, if the grace period is shorter.
fn needed_grace(grace: Duration, drain: Duration, longest_request: Duration) -> Option<Duration> {
    let needed = Duration::from_millis(drain.millis().saturating_add(longest_request.millis()));
    (grace < needed).then_some(needed)
}

fn from_secs(seconds: i64) -> Duration {
    Duration::from_secs(seconds.max(0).unsigned_abs())
}

fn find_short_grace_periods(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for service in blueprint
        .services
        .iter()
        .filter(|service| service.on_kubernetes() && service.spec.port != 0)
    {
        let Some(grace) = service.spec.shutdown.grace else {
            continue;
        };
        let drain = service.spec.shutdown.drain;
        let longest = service.longest_request;
        let Some(needed) = needed_grace(grace, drain, longest) else {
            continue;
        };
        let Some((place, whose)) = longest_request_source(blueprint, service) else {
            continue;
        };
        let at = path!["services", service.name, "shutdown"];
        findings.push(
            RULE.finding(
                Place::Value(at.key("grace")),
                format!("`{}` is killed before its requests have ended", service.name),
            )
            .worse_if_lower(grace)
            .label(format!("{grace:#} and then SIGKILL"))
            .also(
                Place::Value(at.key("drain")),
                format!("requests still arrive for {drain:#}"),
            )
            .also(place, format!("{whose} {longest:#}"))
            .because(format!(
                "preStop delay {drain:#} + longest request {longest:#} = {needed:#} > {grace:#} (X-K8-9)"
            ))
            .fix(format!(
                "remove `grace`, or set it to `{}` or more",
                Duration::from_secs(needed.secs() + 5)
            )),
        );
    }
}

/// Finds the timeout that determines the longest request; `None` if the duration is assumed.
fn longest_request_source(blueprint: &Blueprint, service: &Service) -> Option<(Place, &'static str)> {
    let at = path!["services", service.name];
    let longest = service.longest_request;
    if service
        .spec
        .route
        .as_ref()
        .is_some_and(|route| route.timeout == longest)
    {
        return Some((Place::Value(at.key("route").key("timeout")), "its route waits"));
    }
    if let Some(need) = service.needs.iter().find(|need| need.spec.timeout == Some(longest)) {
        let place = at.key("needs").key(&need.reference).key("timeout");
        return Some((Place::Value(place), "a call to a dependency may take"));
    }
    let reference = ItemRef::Service(&service.name).to_string();
    blueprint.callers.get(&reference)?.iter().find_map(|caller| {
        let caller = blueprint.services.get(*caller)?;
        let need = caller.spec.needs.get(reference.as_str())?;
        let place = path!["services", caller.name, "needs", reference, "timeout"];
        (need.timeout == Some(longest)).then_some((Place::Value(place), "a client waits"))
    })
}

/// A longer timeout is meant for streams, not requests.
const MAX_REQUEST_SECS: i64 = 600;

/// Spelling out this default is not a deliberate choice.
const NGINX_DEFAULT_SECS: i64 = 60;

fn find_short_grace_periods_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let traffic = TrafficIndex::from_view(files);
    for workload in workloads(files) {
        let chosen = |timeout: i64, kind: &str| {
            timeout <= MAX_REQUEST_SECS && (timeout != NGINX_DEFAULT_SECS || kind != "Ingress")
        };
        let timed = traffic
            .routes_to(workload)
            .filter_map(|route| Some((route, route.timeout.clone()?)));
        let slowest = timed
            .filter(|(route, (timeout, _))| chosen(*timeout, route.object.kind()))
            .max_by_key(|(_, (timeout, _))| *timeout);
        let path = ["spec", "terminationGracePeriodSeconds"];
        let Some(grace) = number_at_or(workload.template, &path, 30) else {
            continue;
        };
        let hooks = pre_stops(workload.template);
        let slept = hooks
            .iter()
            .filter_map(|hook| Some((hook.sleeps?, hook)))
            .max_by_key(|(seconds, _)| *seconds);
        let Some((route, (longest, place))) = slowest else {
            let is_abrupt =
                grace <= 1 && slept.is_none() && (is_store(workload) || traffic.any_traffic(workload).is_some());
            findings.extend(node_at(workload.template, &path).filter(|_| is_abrupt).map(|node| {
                RULE.finding(
                    Place::Span(node.span),
                    format!("`{}` gets no time to shut down", object_label(workload.object)),
                )
                .because("each rollout and node drain cuts off running requests and writes (X-K8-9)")
                .fix("remove it to get the default of 30 s")
            }));
            findings.extend(slept.filter(|(seconds, _)| *seconds >= grace).map(|(seconds, hook)| {
                let title = format!(
                    "`{}` is killed before its `preStop` hook has ended",
                    object_label(workload.object)
                );
                RULE.finding(Place::Span(hook.node.span), title)
                    .worse_if_higher(from_secs(seconds.saturating_sub(grace)))
                    .label(format!("sleeps for {seconds} s"))
                    .because(format!(
                        "the grace period of {grace} s includes the hook, so no time is left to shut down (X-K8-9)"
                    ))
                    .fix(format!("set `terminationGracePeriodSeconds: {}` or more", seconds + 30))
            }));
            continue;
        };
        let drain = slept.map_or(0, |(seconds, _)| seconds);
        let Some(needed) = needed_grace(from_secs(grace), from_secs(drain), from_secs(longest)) else {
            continue;
        };
        let needed = needed.secs();
        let written = node_at(workload.template, &path).filter(|node| !node.is_null());
        let mut found = RULE
            .finding(
                written.map_or_else(|| workload.object.place(), |node| Place::Span(node.span)),
                format!(
                    "`{}` is killed before its requests have ended",
                    object_label(workload.object)
                ),
            )
            .worse_if_lower(from_secs(grace))
            .label(if written.is_some() {
                format!("{grace} s and then SIGKILL")
            } else {
                format!("{grace} s by default, and then SIGKILL")
            })
            .also(place, format!("a request may take {longest} s"))
            .also(route.place.clone(), route.description());
        if let Some((seconds, hook)) = slept {
            found = found.also(
                Place::Span(hook.node.span),
                format!("requests still arrive for {seconds} s"),
            );
        }
        let services: Vec<_> = ingress_backends(route.object)
            .into_iter()
            .map(|backend| text_at(backend, &["name"]))
            .collect();
        let mut found = found
            .because(format!(
                "preStop {drain} s + longest request {longest} s = {needed} s > {grace} s (X-K8-9)"
            ))
            .fix(format!("set `terminationGracePeriodSeconds: {}` or more", needed + 5));
        if services.iter().any(|name| Some(name) != services.first()) {
            files.mark_doubted(&mut found, "the Ingress has one timeout for several Services");
        } else if !files.is_complete() && workload.max_replicas().is_some_and(|most| most.count == 1) {
            lower(
                &mut found,
                Level::Info,
                "a workload with one pod loses requests in each node drain anyway",
            );
        } else if route.object.kind() == "Ingress" && !files.is_complete() {
            files.mark_doubted(
                &mut found,
                "the timeout of an Ingress is a ceiling, and requests may be shorter",
            );
        }
        findings.push(found);
    }
}

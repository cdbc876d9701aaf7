//! A pod stops while load balancers still send it requests.
//!
//! # What it finds
//! `shutdown.drain` is below 5 s for a service that is public or that other services call. A service that receives no
//! requests may stop at once.
//!
//! In files: a workload always runs two or more pods and receives external traffic through an Ingress, a route or a
//! LoadBalancer Service. No container has a `preStop` hook, or the hook only sleeps for less than 5 s. If a route's
//! Service is not in the files, the rule uses the workload with the same name and namespace. For a workload with
//! neither probes nor resources, the finding is an info: add those first (K8103, K8104).
//!
//! A single pod is exempt, because it is down during its replacement anyway. Admin consoles, recognised by their images
//! (Kibana, pgAdmin), are exempt.
//!
//! A field counts as present if a patch sets it in every Kustomize build.
//!
//! # Why it matters
//! Kubernetes signals a pod to stop and removes it from the endpoints at the same time. Requests still arrive until every proxy,
//! kernel table and load balancer is updated. A process that has closed its port refuses them. Every rollout, scale-down and node
//! drain then causes errors.
//!
//! # Example
//! ```yaml
//! services:
//!   api:
//!     exposure: public
//!     shutdown: {drain: 0s}
//! ```
//!
//! # Fix
//! Set `drain` to between 5 s and 15 s, or remove it to get the default of 10 s.
//!
//! # Source
//! F-K8-11, X-K8-9: Kubernetes, Pod Lifecycle, termination.

use super::objects::node_at;
use super::probes::{PreStop, pre_stops};
use super::traffic::TrafficIndex;
use super::volumes::is_console;
use super::workloads::{number_at_or, object_label, unpatched_workloads};
use crate::blueprint::ItemRef;
use crate::blueprint::units::Duration;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8020",
    name: "stops-before-balancers-know",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &["services.*.shutdown.drain", "services.*.exposure", "services.*.needs"],
    check: Check::Both(find_short_drains, |view, findings| {
        check_with(PREMISES, find_short_drains_in_files, view, findings)
    }),
};

const PREMISES: &[Premise] = &[Premise::WholeObject];

/// The minimum time for an endpoint removal to reach all load balancers.
const MIN_DRAIN: Duration = Duration::from_secs(5);

/// `drain` is unknown where a hook does more than sleep, which may take long enough.
fn is_too_short(drain: Option<Duration>) -> bool {
    drain.is_some_and(|drain| drain < MIN_DRAIN)
}

fn find_short_drains(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for service in blueprint.services.iter().filter(|service| service.on_kubernetes()) {
        let drain = service.spec.shutdown.drain;
        let hooks = service
            .block_fields(None)
            .map(|fields| fields.container.field("lifecycle"));
        let has_hook = hooks.is_some_and(|hooks| hooks["preStop"].is_object());
        if !is_too_short((!has_hook).then_some(drain)) {
            continue;
        }
        let at = path!["services", service.name];
        let callers = blueprint.callers.get(&ItemRef::Service(&service.name).to_string());
        let caller = callers.and_then(|callers| blueprint.services.get(*callers.first()?));
        let (place, who) = match caller {
            _ if service.is_public() => (
                Place::Value(at.key("exposure")),
                "load balancers send requests to it".to_owned(),
            ),
            Some(caller) => (
                Place::Key(path![
                    "services",
                    caller.name,
                    "needs",
                    ItemRef::Service(&service.name).to_string()
                ]),
                format!("`{}` calls it", caller.name),
            ),
            None => continue,
        };
        findings.push(
            RULE.finding(
                Place::Value(at.key("shutdown").key("drain")),
                format!("`{}` stops while it still receives requests", service.name),
            )
            .worse_if_lower(drain)
            .label(format!("{drain:#} after it is told to stop"))
            .also(place, who)
            .because(format!(
                "Kubernetes stops the pod and removes its endpoints at the same time, so requests still arrive for \
                 some seconds; {drain:#} is less than {MIN_DRAIN:#} (X-K8-9)"
            ))
            .fix("remove `drain` to get the default of 10 s, or set it to between `5s` and `15s`"),
        );
    }
}

/// The recommended `preStop` sleep.
const SLEEP_SECS: i64 = 10;

fn find_short_drains_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let traffic = TrafficIndex::from_view(files);
    for workload in unpatched_workloads(files, &["lifecycle", "terminationGracePeriodSeconds"]) {
        let several = workload.has_replica_count() && workload.min_replicas().is_some_and(|least| least.count >= 2);
        if !several || is_console(workload) {
            continue;
        }
        let Some((sender, sender_label)) = traffic.outside_traffic(workload) else {
            continue;
        };
        let hooks = pre_stops(workload.template);
        if !hooks.iter().map(PreStop::duration).all(is_too_short) {
            continue;
        }
        let longest_sleep = hooks.iter().filter_map(PreStop::duration).max();
        let path = ["spec", "terminationGracePeriodSeconds"];
        let Some(grace) = number_at_or(workload.template, &path, 30) else {
            continue;
        };
        let written = node_at(workload.template, &path).filter(|node| !node.is_null());
        let (place, label) = match (hooks.first(), written) {
            (Some(hook), _) => (
                Place::Span(hook.node.span),
                format!("sleeps for less than {MIN_DRAIN:#}"),
            ),
            (None, Some(node)) => (Place::Span(node.span), "a grace period, but no `preStop`".to_owned()),
            (None, None) => (workload.object.place(), "no `preStop`".to_owned()),
        };
        // The grace period includes the sleep, and in-flight requests need part of it too.
        let longer = if grace < 2 * SLEEP_SECS {
            format!(
                ", and `terminationGracePeriodSeconds: {}`, because the grace period includes the sleep",
                grace + SLEEP_SECS
            )
        } else {
            String::new()
        };
        findings.push(
            RULE.finding_as(
                if workload.is_bare() { Level::Info } else { RULE.level },
                place,
                format!(
                    "`{}` stops while it still receives requests",
                    object_label(workload.object)
                ),
            )
            .worse_if_lower(longest_sleep.unwrap_or(Duration::from_secs(0)))
            .label(label)
            .also(sender, sender_label)
            .because(
                "Kubernetes stops the pod and removes its endpoints at the same time, so requests still arrive for \
                 some seconds (X-K8-9)",
            )
            .fix(format!(
                "add `lifecycle: {{preStop: {{sleep: {{seconds: {SLEEP_SECS}}}}}}}`{longer}; an image with a shell \
                 may run `sleep {SLEEP_SECS}` instead"
            )),
        );
    }
}

//! A slow pod is restarted before it is removed from the load balancer.
//!
//! # What it finds
//! The liveness probe can fail before the readiness probe does. Liveness fails after `(failures − 1) × period` at the
//! earliest, and readiness after `failures × period + timeout` at the latest. For an omitted probe, the rule uses the
//! values that hagen renders. For a service that keeps its `probes`, as an imported service does, the finding is an
//! info unless liveness always fails first.
//!
//! In files, both probes must be present. Omitted fields have the Kubernetes defaults: a period of 10 s, a timeout of 1
//! s and 3 failures. The rule reports only if liveness always fails first: its latest time is before the earliest time
//! of readiness. A liveness probe with its own `terminationGracePeriodSeconds` is exempt, because it fences a process
//! that must stop. The finding is an info for a workload with at most one pod, because no other pod can take its
//! requests.
//!
//! # Why it matters
//! A slow pod needs less load, and a failed readiness probe gives it that. A restart discards its work and caches and moves its
//! load to the other pods, which then slow down too.
//!
//! # Example
//! ```yaml
//! services:
//!   api:
//!     probes:
//!       readiness: {http: /ready, period: 10s, failures: 3}   # out after 32 s at the latest
//!       liveness: {http: /live, period: 10s, failures: 3}     # killed after 20 s at the soonest
//! ```
//!
//! # Fix
//! Raise `failures` for liveness, or probe readiness more often: `period: 5s`.
//!
//! # Source
//! X-K8-2, X-K8-3 (arithmetic on F-K8-04).

use super::probes::ProbeEntry;
use super::times::ProbeTimings;
use super::workloads::{ManifestWorkload, container_label, containers, long_running_pods, workloads};
use crate::blueprint::raw::block::KeptPart;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8016",
    name: "restarted-before-taken-out",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &["services.*.probes.readiness", "services.*.probes.liveness"],
    check: Check::Both(find_early_restarts, |view, findings| {
        check_with(PREMISES, find_early_restarts_in_files, view, findings)
    }),
};

const PREMISES: &[Premise] = &[Premise::WorkloadFields(&[
    "livenessProbe",
    "readinessProbe",
    "startupProbe",
])];

/// How often liveness fails before readiness. Pods that hagen designs are reported for both, manifests for `Always`.
enum EarlyRestart {
    Sometimes,
    Always,
}

/// Returns how often a pod is restarted early, and the failure threshold of liveness that prevents it.
fn early_restart(ready: ProbeTimings, live: ProbeTimings) -> Option<(EarlyRestart, u64)> {
    let failures = ready.latest_failure() / live.period + 2;
    if live.latest_failure() < ready.earliest_failure() {
        return Some((EarlyRestart::Always, failures));
    }
    (live.earliest_failure() <= ready.latest_failure()).then_some((EarlyRestart::Sometimes, failures))
}

fn find_early_restarts(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for service in blueprint
        .services
        .iter()
        .filter(|service| service.on_kubernetes() && service.spec.port != 0)
    {
        let probes = &service.spec.probes;
        if service.keeps(KeptPart::Probes) && (probes.readiness.is_none() || probes.liveness.is_none()) {
            continue;
        }
        let ready = ProbeTimings::readiness(service);
        let live = ProbeTimings::liveness(service);
        let Some((restart, failures)) = early_restart(ready, live) else {
            continue;
        };
        let at = path!["services", service.name, "probes"];
        let written = service.spec.probes.liveness.is_some();
        // If only readiness is configured, blame it for being slower than the default liveness probe.
        let (here, other) = if written {
            ("liveness", "readiness")
        } else {
            ("readiness", "liveness")
        };
        let words = [
            format!("killed after {} s at the earliest", live.earliest_failure()),
            format!("removed after {} s at the latest", ready.latest_failure()),
        ];
        let (label, also) = if written {
            (&words[0], &words[1])
        } else {
            (&words[1], &words[0])
        };
        let mut finding = RULE
            .finding(
                Place::Value(at.key(here).key(if written { "failures" } else { "period" })),
                format!(
                    "`{}` may be restarted before it is removed from the load balancer",
                    service.name
                ),
            )
            .label(label)
            .also(Place::Value(at.key(other)), also)
            .because(format!(
                "liveness gives up after ({} − 1) × {} s = {} s, readiness after {} × {} s + {} s = {} s (X-K8-2, \
                 X-K8-3)",
                live.failures,
                live.period,
                live.earliest_failure(),
                ready.failures,
                ready.period,
                ready.timeout,
                ready.latest_failure()
            ))
            .fix(format!(
                "set `failures: {failures}` for liveness, or probe readiness more often"
            ));
        if service.keeps(KeptPart::Probes) && matches!(restart, EarlyRestart::Sometimes) {
            lower(
                &mut finding,
                Level::Info,
                "the existing probes can also fail in the right order",
            );
        }
        findings.push(if written {
            finding.edit(at.key(here).key("failures"), failures)
        } else {
            finding
        });
    }
}

fn find_early_restarts_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for (object, template) in long_running_pods(files) {
        for container in containers(template) {
            let Some(ready) = ProbeEntry::from_container(container, "readinessProbe") else {
                continue;
            };
            let Some(live) = ProbeEntry::from_container(container, "livenessProbe") else {
                continue;
            };
            if live.explicit_field("terminationGracePeriodSeconds").is_some() {
                continue;
            }
            let Some(mut found) = check_probe_order(&container_label(object, container), ready, live) else {
                continue;
            };
            let workload = workloads(files)
                .iter()
                .find(|workload| std::ptr::eq(workload.template, template));
            if workload
                .and_then(ManifestWorkload::max_replicas)
                .is_some_and(|most| most.count <= 1)
            {
                lower(&mut found, Level::Info, "no other pod can take the requests");
            } else if live
                .explicit_field("exec")
                .is_some_and(|command| ready.explicit_field("exec").is_none_or(|other| !other.same(command)))
            {
                files.mark_doubted(
                    &mut found,
                    "the command of the liveness probe may still succeed in a slow pod",
                );
            }
            findings.push(found);
        }
    }
}

fn check_probe_order(container_name: &str, ready: ProbeEntry<'_>, live: ProbeEntry<'_>) -> Option<Diagnostic> {
    let readiness = ready.timings()?;
    let liveness = live.timings()?;
    let (EarlyRestart::Always, needed) = early_restart(readiness, liveness)? else {
        return None;
    };
    let killed = liveness.latest_failure();
    let out = readiness.earliest_failure();
    Some(
        RULE.finding(
            live.place_of("failureThreshold"),
            format!("`{container_name}` is restarted before it is removed from the load balancer"),
        )
        .label(format!("killed after {killed} s at the latest"))
        .also(ready.place(), format!("removed after {out} s at the earliest"))
        .because(format!(
            "liveness gives up after {} × {} s + {} s = {killed} s, readiness after ({} − 1) × {} s = {out} s \
             (X-K8-2, X-K8-3)",
            liveness.failures, liveness.period, liveness.timeout, readiness.failures, readiness.period
        ))
        .fix(format!(
            "set `failureThreshold: {needed}` for liveness, or probe readiness more often"
        )),
    )
}

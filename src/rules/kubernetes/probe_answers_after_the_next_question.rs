//! A probe's timeout is too long for its period, or too short for a pause.
//!
//! # What it finds
//! The `timeout` of a readiness or liveness probe is at least as long as its `period`. The default timeout in a
//! blueprint is 2 s. Startup probes are exempt, because only their total time matters (K8017). For a service that
//! keeps its `probes`, as an imported service does, the finding is an info.
//!
//! In files: a liveness probe that the process must answer has the default `timeoutSeconds` of 1. A garbage
//! collection pause or a busy node then counts as a failure, and a few failures in a row kill the container. If the
//! pause must last 30 s or more, the rule reports nothing.
//!
//! In files, TCP probes are exempt because the kernel answers them. So are readiness probes: a failure only stops
//! traffic briefly, as intended.
//!
//! The finding is a warning for a datastore, or if a pause under 10 s is enough, as with `failureThreshold: 1`.
//! Otherwise it is an info, and only for workloads with external traffic.
//!
//! # Why it matters
//! Kubernetes waits for one probe to end before it sends the next, so the timeout becomes the real period. Every time derived
//! from the period is then wrong just when pods are slow: how soon a hung pod stops receiving traffic, and how soon it restarts.
//!
//! # Example
//! ```yaml
//! services:
//!   api:
//!     probes:
//!       readiness: {http: /ready, period: 2s, timeout: 2s}
//! ```
//!
//! # Fix
//! Raise `period`, or set a `timeout` of 1 s to 3 s that is shorter than the period.
//!
//! # Source
//! F-K8-04: Kubernetes, Configure Liveness, Readiness and Startup Probes.

use super::probes::ProbeEntry;
use super::traffic::TrafficIndex;
use super::volumes::needs_exclusive_data;
use super::workloads::{container_label, containers, workloads};
use crate::blueprint::raw::block::KeptPart;
use crate::blueprint::service::{LIVENESS, READINESS};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8015",
    name: "probe-answers-after-the-next-question",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[
        "services.*.probes.readiness.timeout",
        "services.*.probes.readiness.period",
        "services.*.probes.liveness.timeout",
        "services.*.probes.liveness.period",
    ],
    check: Check::Both(find_bad_probe_timeouts, |view, findings| {
        check_with(PREMISES, find_bad_probe_timeouts_in_files, view, findings)
    }),
};

const PREMISES: &[Premise] = &[Premise::WorkloadFields(&[
    "livenessProbe",
    "readinessProbe",
    "startupProbe",
])];

fn find_bad_probe_timeouts(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for service in blueprint.services.iter().filter(|service| service.on_kubernetes()) {
        let probes = &service.spec.probes;
        let configured = [
            ("readiness", &probes.readiness, READINESS),
            ("liveness", &probes.liveness, LIVENESS),
        ];
        for (name, probe, default) in configured {
            let Some(probe) = probe.as_ref().filter(|probe| probe.timeout >= probe.period) else {
                continue;
            };
            let at = path!["services", service.name, "probes", name];
            let failures = probe.failures.unwrap_or(default.failures);
            let mut finding = RULE
                .finding(
                    Place::Value(at.key("timeout")),
                    format!(
                        "the {name} probe of `{}` has a timeout at least as long as its period",
                        service.name
                    ),
                )
                .label(format!("waits {:#}", probe.timeout))
                .also(
                    Place::Value(at.key("period")),
                    format!("probes every {:#}", probe.period),
                )
                .because(format!(
                    "{:#} ≥ {:#}: each probe delays the next, so {failures} failures take longer than {failures} × \
                     {:#} (F-K8-04)",
                    probe.timeout, probe.period, probe.period
                ))
                .fix(format!(
                    "set a period longer than {:#}, or shorten the timeout",
                    probe.timeout
                ));
            if service.keeps(KeptPart::Probes) {
                lower(
                    &mut finding,
                    Level::Info,
                    "the existing probe works, and only reacts later",
                );
            }
            findings.push(finding);
        }
    }
}

/// A shorter pause must not restart a pod.
const PAUSE_SECS: u64 = 10;
/// A process that is unresponsive for this long has hung.
const HANG_SECS: u64 = 30;

fn find_bad_probe_timeouts_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let traffic = TrafficIndex::from_view(files);
    for workload in workloads(files) {
        for container in containers(workload.template) {
            let found = check_liveness_timeout(&container_label(workload.object, container), container);
            // Without outside traffic, report only findings that are likely to hurt.
            findings.extend(found.filter(|found| {
                found.level < Level::Info
                    || needs_exclusive_data(container)
                    || traffic.outside_traffic(workload).is_some()
            }));
        }
    }
}

/// A liveness probe that gives a process one second.
fn check_liveness_timeout(container_name: &str, container: &Node) -> Option<Diagnostic> {
    let probe = ProbeEntry::from_container(container, "livenessProbe")?;
    let timings = probe.timings()?;
    let needs_response = ["exec", "grpc", "httpGet"]
        .iter()
        .any(|key| probe.entry.value.get(key).is_some());
    // A probe with its own grace period fences a process that must stop at once.
    if timings.failures == 1
        && probe.explicit_field("timeoutSeconds").is_some()
        && timings.timeout < PAUSE_SECS
        && probe.explicit_field("terminationGracePeriodSeconds").is_none()
    {
        return Some(
            RULE.finding(
                probe.place_of("failureThreshold"),
                format!("one failed liveness probe restarts `{container_name}`"),
            )
            .because(
                "under load one slow answer kills the container, and its share of the load then slows the other pods \
                 (F-K8-04)",
            )
            .fix("set `failureThreshold: 3` or more"),
        );
    }
    if !needs_response || timings.timeout > 1 {
        return None;
    }
    let soonest = timings.earliest_failure();
    let failures = timings.failures;
    if soonest >= HANG_SECS {
        return None;
    }
    let when = match failures {
        1 => "after the first failure".to_owned(),
        _ => format!("after {failures} failures in a row, which can take only {soonest} s"),
    };
    let mut found = RULE
        .finding(
            probe.place(),
            format!("a pause restarts `{container_name}`: its liveness probe waits 1 s for an answer"),
        )
        .label("`timeoutSeconds` has its default")
        .because(format!(
            "a busy node or a garbage collection pause exceeds the default of 1 s; the container is killed {when} \
             (F-K8-04)"
        ))
        .fix("set `timeoutSeconds: 5`");
    if soonest >= PAUSE_SECS && !needs_exclusive_data(container) {
        found.level = Level::Info;
    }
    Some(found)
}

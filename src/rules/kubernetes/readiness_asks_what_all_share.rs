//! The readiness probe checks a dependency that all pods share.
//!
//! # What it finds
//! `probes.readiness.asks` names a datastore, service or external service. A `fallback`, a switch or `critical: false`
//! does not help, because an unready pod gets no requests. hagen cannot see what a path really checks, so it uses only
//! this declaration. If the probe passes while the dependency is down, leave it out of `asks`.
//!
//! In files, it is a warning if the probe connects to another host, or if its path names a datastore (`/health/db`) and
//! an environment variable points the container to a datastore.
//!
//! # Why it matters
//! When the dependency fails, all pods become unready within seconds. The load balancer has no healthy target: it sends to all of
//! them (an ALB fails open), or DNS abandons the region over a brief database outage. Requests that do not need the dependency
//! fail too, and the probe's recovery time extends the outage.
//!
//! # Example
//! ```yaml
//! services:
//!   api:
//!     probes:
//!       readiness: {http: /ready, asks: [postgres.main]}
//! ```
//!
//! # Fix
//! Make the probe check only the process. Let requests that need the dependency fail individually, and report its state as a
//! metric. If nothing works without it and you intend to fail closed, waive the finding with that reason.
//!
//! # Source
//! X-K8-11, F-LB-04, F-DN-07.

use super::probes::probed_dependency;
use super::workloads::{containers, long_running_pods, object_label};
use crate::blueprint::probes::{ProbePurpose, probed_items};
use crate::blueprint::service::READINESS;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8019",
    name: "readiness-asks-what-all-share",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &["services.*.probes.readiness.asks"],
    check: Check::Both(
        find_shared_readiness_dependencies,
        find_shared_readiness_dependencies_in_files,
    ),
};

fn find_shared_readiness_dependencies(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for service in blueprint.services.iter().filter(|service| service.on_kubernetes()) {
        for probed in probed_items(&service.spec.probes).filter(|probed| probed.purpose == ProbePurpose::Readiness) {
            let reference = probed.item;
            let readiness = probed.probe;
            findings.push(
                RULE.finding(
                    Place::Value(probed.field(&service.name)),
                    format!(
                        "an outage of `{reference}` makes all pods of `{}` unready at once",
                        service.name
                    ),
                )
                .label("every pod checks this dependency")
                .because(format!(
                    "after {} failures, {:#} apart, no pod is ready; the service is down until `{reference}` recovers \
                     and the probe succeeds again (X-K8-11)",
                    readiness.failures.unwrap_or(READINESS.failures),
                    readiness.period
                ))
                .fix("check only the process, and let requests that need the dependency fail or degrade"),
            );
        }
    }
}

fn find_shared_readiness_dependencies_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for (object, template) in long_running_pods(files) {
        for node in
            containers(template).filter_map(|container| probed_dependency(files, object, container, "readinessProbe"))
        {
            let mut found = RULE
                .finding(
                    Place::Span(node.span),
                    format!(
                        "an outage of a dependency makes all pods of `{}` unready at once",
                        object_label(object)
                    ),
                )
                .label("names another system")
                .because(
                    "all pods fail the probe together, so even requests that do not need the dependency fail (X-K8-11)",
                )
                .fix("check only the process, and let requests that need the dependency fail or degrade");
            files.mark_doubted(&mut found, "the files do not show when the check fails");
            findings.push(found);
        }
    }
}

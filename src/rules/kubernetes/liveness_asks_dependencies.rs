//! The liveness probe depends on other systems.
//!
//! # What it finds
//! `probes.liveness.asks` names a dependency, or a service with `needs` uses the same path for liveness and readiness.
//! Readiness may check dependencies, but liveness must not. A service without `needs` may use one path for both. So may
//! a service whose liveness probe has `asks: []`, unless its readiness probe checks a dependency.
//!
//! In files, it is a warning if the probe connects to another host. It is also a warning if an environment variable
//! points the container to a datastore and the probe's path usually checks that datastore: Spring Boot's full
//! `/actuator/health`, a readiness path (`/ready`, `/readyz`) or a path for a datastore (`/health/db`). The name of a
//! path alone is no evidence.
//!
//! For a service that keeps its `probes`, as an imported service does, a shared path is an info, or a warning if it is
//! one of those paths. It remains an error if `probes.readiness.asks` names a dependency.
//!
//! # Why it matters
//! An outage of the dependency restarts every pod. A restart fixes a hung process, but not a database. All pods return at once,
//! with cold caches and new connections, and keep the database from recovering.
//!
//! # Example
//! ```yaml
//! services:
//!   api:
//!     probes:
//!       readiness: {http: /health}
//!       liveness: {http: /health}
//!     needs: {postgres.main: {via: pool}}
//! ```
//!
//! # Fix
//! Give liveness its own path that checks only the process. Or remove `http` to probe only the port.
//!
//! # Source
//! X-K8-11: Kubernetes, Liveness, Readiness and Startup Probes.

use super::probes::{ProbeEntry, probed_dependency, uses_store};
use super::workloads::{container_label, containers, long_running_pods};
use crate::blueprint::Service;
use crate::blueprint::raw::block::KeptPart;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8018",
    name: "liveness-asks-dependencies",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[
        "services.*.probes.liveness.http",
        "services.*.probes.liveness.asks",
        "services.*.probes.readiness.http",
        "services.*.needs",
    ],
    check: Check::Both(find_liveness_dependencies, |view, findings| {
        check_with(PREMISES, find_liveness_dependencies_in_files, view, findings)
    }),
};

const PREMISES: &[Premise] = &[Premise::WorkloadFields(&[
    "livenessProbe",
    "readinessProbe",
    "startupProbe",
])];

fn find_liveness_dependencies(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for service in blueprint.services.iter().filter(|service| service.on_kubernetes()) {
        findings.extend(check_declared_dependencies(service).or_else(|| check_shared_path(service)));
    }
}

fn check_declared_dependencies(service: &Service) -> Option<Diagnostic> {
    let probed = &service.spec.probes.liveness.as_ref()?.asks();
    let first = probed.first()?;
    let at = path!["services", service.name, "probes", "liveness", "asks"];
    let all: Vec<&str> = probed.iter().map(|reference| reference.as_str()).collect();
    Some(
        RULE.finding(
            Place::Value(at.index(0)),
            format!("an outage of `{first}` restarts every pod of `{}`", service.name),
        )
        .because(format!(
            "liveness checks {}; while that is down, all pods are killed together, and again after each restart \
             (X-K8-11)",
            all.join(", ")
        ))
        .fix("make liveness check only the process, and remove `asks`"),
    )
}

fn check_shared_path(service: &Service) -> Option<Diagnostic> {
    let probes = &service.spec.probes;
    // Only a written `asks: []` says that the probe checks no dependency.
    let is_independent = probes.liveness.as_ref()?.asks.as_ref().is_some_and(Vec::is_empty);
    if is_independent && probes.readiness.as_ref()?.asks().is_empty() {
        return None;
    }
    let live = probes.liveness.as_ref()?.http.as_ref()?;
    let ready = probes.readiness.as_ref()?.http.as_ref()?;
    let need = service.needs.first().filter(|_| live.as_str() == ready.as_str())?;
    let at = path!["services", service.name];
    let mut finding = RULE
        .finding(
            Place::Value(at.key("probes").key("liveness").key("http")),
            format!("liveness and readiness of `{}` use the same path", service.name),
        )
        .label("controls restarts")
        .also(
            Place::Value(at.key("probes").key("readiness").key("http")),
            "controls traffic",
        )
        .also(
            Place::Key(at.key("needs").key(&need.reference)),
            "readiness may check this dependency",
        )
        .because(format!(
            "if `{live}` checks a dependency for readiness, an outage of that dependency also restarts every pod \
             (X-K8-11)"
        ))
        .fix("give liveness its own path, or set `asks: []` in both probes if this path checks only the process");

    if service.keeps(KeptPart::Probes) && probes.readiness.as_ref()?.asks().is_empty() {
        let is_suspect = classify_health_path(live.as_str()).is_some();
        let level = if is_suspect { Level::Warning } else { Level::Info };
        lower(&mut finding, level, "nothing shows what the existing probes check");
    }
    Some(finding)
}

fn find_liveness_dependencies_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for (object, template) in long_running_pods(files) {
        for container in containers(template) {
            let by_path = ProbeEntry::from_container(container, "livenessProbe")
                .and_then(ProbeEntry::http_path)
                .and_then(|(probed, place)| Some((place, classify_health_path(probed)?)))
                .filter(|_| uses_store(files, object, container));
            let by_name = probed_dependency(files, object, container, "livenessProbe")
                .map(|node| (Place::Span(node.span), ("names another system", None)));
            let Some((place, (what, path))) = by_name.or(by_path) else {
                continue;
            };
            let container_name = container_label(object, container);
            let mut found = RULE
                .finding(
                    place,
                    format!("the liveness probe of `{container_name}` checks more than its process"),
                )
                .label(what)
                .because(
                    "if the path checks a dependency, an outage of that dependency kills all pods together, and again \
                     after each restart (X-K8-11)",
                )
                .fix(path.as_ref().map_or_else(
                    || "probe a path that checks only the process, or probe only the port (`tcpSocket`)".to_owned(),
                    |path| format!("probe `{path}`, or another path that checks only the process"),
                ));
            files.mark_doubted(&mut found, "the files do not show when the check fails");
            findings.push(found);
        }
    }
}

/// Describes a path that checks more than the process, with a liveness-only alternative if one is known.
fn classify_health_path(path: &str) -> Option<(&'static str, Option<String>)> {
    let path = path.split('?').next().unwrap_or_default().trim_end_matches('/');
    if let Some(base) = path.strip_suffix("/actuator/health") {
        return Some((
            "also checks the database and the broker",
            Some(format!("{base}/actuator/health/liveness").escape_debug().to_string()),
        ));
    }
    let last = path.rsplit('/').next()?;
    matches!(last, "ready" | "readyz" | "readiness").then_some(("a readiness path", None))
}

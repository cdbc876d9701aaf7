//! A probe may kill a pod during startup.
//!
//! # What it finds
//! A service declares `start`, and its startup probe gives up sooner: `initialDelay + failures × period < start`. The
//! default startup probe allows five minutes. An adopted workload gets none, so its liveness probe counts. The rule
//! skips services without `start`.
//!
//! In files, the startup time is unknown. The rule reports a container without a startup probe whose liveness probe
//! gives up after 15 s or less (`initialDelaySeconds + failures × period`). A database needs five minutes, because it
//! replays its log after a crash. Jenkins and Keycloak have no such log and need two minutes. The finding is an info if
//! a database has no volume, because it then starts empty.
//!
//! TCP probes are exempt, because most programs open their port first. So are load balancers and caches, which start at
//! once.
//!
//! A startup probe has to meet the same limits.
//!
//! # Why it matters
//! Startup is slowest after a failure, when everything starts at once and caches are cold. A probe tuned for a quiet day then
//! causes a restart loop, with a back-off that grows to 300 s.
//!
//! # Example
//! ```yaml
//! services:
//!   api:
//!     start: 90s
//!     probes:
//!       startup: {http: /live, period: 5s, failures: 12}   # gives up after 60 s
//! ```
//!
//! # Fix
//! Raise `failures`. A startup probe that succeeds early costs nothing.
//!
//! # Source
//! F-K8-04, X-K8-1: Kubernetes, Configure Liveness, Readiness and Startup Probes.

use super::probes::ProbeEntry;
use super::volumes::{keeps_own_data, plain_database, starts_at_once, starts_slowly};
use super::workloads::{container_label, containers, long_running_pods};
use crate::assess::survival::readiness::StartupLimit;
use crate::blueprint::service::STARTUP;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8017",
    name: "killed-while-it-starts",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &["services.*.probes.startup", "services.*.start"],
    check: Check::Both(find_short_startup_limits, |view, findings| {
        check_with(PREMISES, find_short_startup_limits_in_files, view, findings)
    }),
};

const PREMISES: &[Premise] = &[Premise::WorkloadFields(&[
    "livenessProbe",
    "readinessProbe",
    "startupProbe",
])];

fn find_short_startup_limits(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for service in &blueprint.services {
        let Some((start, limit)) = service.spec.start.zip(StartupLimit::exceeded_by(service)) else {
            continue;
        };
        let written = service.spec.probes.startup.as_ref();
        let StartupLimit {
            delay,
            period,
            failures,
        } = limit;
        let startup_limit = limit.seconds();
        let needed = start
            .secs()
            .saturating_sub(written.map_or(0, |_| delay))
            .div_ceil(period);
        let at = path!["services", service.name];
        let startup = at.key("probes").key("startup");
        let place = if written.is_some() {
            startup.key("failures")
        } else {
            at.key("start")
        };
        let mut finding = RULE
            .finding(
                Place::Value(place),
                format!("`{}` may be killed during startup", service.name),
            )
            .worse_if_lower(startup_limit)
            .label(format!("gives up after {startup_limit} s"))
            .because(format!(
                "{delay} s + {failures} × {period} s = {startup_limit} s, and startup takes up to {start:#} (X-K8-1)"
            ))
            .fix(format!(
                "set `startup: {{period: {period}s, failures: {needed}}}` or more"
            ));
        if written.is_some() {
            finding = finding
                .also(Place::Value(at.key("start")), format!("takes up to {start:#}"))
                .edit(startup.key("failures"), needed);
        } else {
            finding = finding.rests_on(startup);
        }
        findings.push(finding);
    }
}

/// Seconds in which a small program starts on a node where all pods start at once.
const QUICK_START_SECS: u64 = 16;

/// Seconds in which a large Java program starts that has no data to go through.
const SLOW_START_SECS: u64 = 120;

fn find_short_startup_limits_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let recovery_secs = u64::from(STARTUP.period * STARTUP.failures);
    for (object, template) in long_running_pods(files) {
        for container in containers(template) {
            let startup = ProbeEntry::from_container(container, "startupProbe");
            let Some(live) = startup.or_else(|| ProbeEntry::from_container(container, "livenessProbe")) else {
                continue;
            };
            let store = plain_database(files, container);
            let slow = starts_slowly(container);
            let is_tcp_probe = live.entry.value.get("tcpSocket").is_some() && !slow;
            if is_tcp_probe && startup.is_none() || starts_at_once(container) {
                continue;
            }
            let start = if store.is_some() || slow && keeps_own_data(container) {
                recovery_secs
            } else if slow {
                SLOW_START_SECS
            } else {
                QUICK_START_SECS
            };
            let Some(limit) = live.startup_limit().filter(|limit| limit.ends_before(start)) else {
                continue;
            };
            let StartupLimit {
                delay,
                period,
                failures,
            } = limit;
            let startup_limit = limit.seconds();
            let container_name = container_label(object, container);
            let why = match store {
                Some(store) => format!(
                    "{} replays its log after a crash before it responds, and starts over after each kill",
                    store.title
                ),
                None => "startup is slower when the whole node starts, and each kill increases the back-off".to_owned(),
            };
            let mut found = RULE
                .finding(live.place(), format!("`{container_name}` may be killed during startup"))
                .worse_if_lower(startup_limit)
                .label(format!(
                    "gives up after {startup_limit} s{}",
                    if startup.is_some() {
                        ""
                    } else {
                        ", and there is no startup probe"
                    }
                ))
                .because(format!(
                    "{delay} s + {failures} × {period} s = {startup_limit} s; {why} (X-K8-1)"
                ))
                .fix(format!(
                    "use a `startupProbe` with `periodSeconds: {}` and `failureThreshold: {}`: it costs nothing if \
                     startup is fast",
                    STARTUP.period, STARTUP.failures
                ));
            if !limit.ends_before(QUICK_START_SECS)
                && store.is_some()
                && container.get("volumeMounts").is_none()
                && !files.workloads().patches.may_write(object, &["volumeMounts"])
            {
                lower(
                    &mut found,
                    Level::Info,
                    "without a volume, the database starts empty and has no log to replay",
                );
            }
            findings.push(found);
        }
    }
}

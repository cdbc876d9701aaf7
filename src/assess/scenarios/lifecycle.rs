//! Container start times and probe failure times, on any platform.

use super::system::SystemPart;
use crate::assess::derivation::Term;
use crate::assess::detection::Alarm;
use crate::assess::survival::readiness::{start_step, startup_requirement};
use crate::assess::time::Time;
use crate::blueprint::Service;
use crate::blueprint::raw::Probe;
use crate::blueprint::service::ProbeDefault;
use crate::plan::alert_timing;

type ContainerPart<'a> = SystemPart<'a, Service>;

/// The time of `rounds` sequential starts.
pub(crate) fn start_time(pods: &ContainerPart<'_>, what: &str, rounds: u32) -> Term {
    Term {
        id: "start".to_owned(),
        what: what.to_owned(),
        ..start_step(pods, rounds)
    }
    .requiring(startup_requirement(pods))
}

/// The alert that fires when a service has no pod. Other kinds than Deployments show only in their callers' errors.
pub(crate) fn down_alarm(pods: &ContainerPart<'_>) -> Option<Alarm> {
    let is_watched = pods.is_deployment() && !pods.spec.is_job();
    if is_watched {
        Some(Alarm::new(alert_timing::SERVICE_DOWN))
    } else {
        pods.symptom_alarm()
    }
}

/// Until a probe gives a hung pod up. The kernel answers a TCP probe for a process that hangs.
pub(crate) fn probe_failure_time(
    pods: &ContainerPart<'_>,
    name: &str,
    probe: Option<&Probe>,
    default: ProbeDefault,
) -> Option<Term> {
    let probe = probe.filter(|probe| probe.requires_response())?;
    let failures = probe.failures.unwrap_or(default.failures);
    let at = pods.field_path("probes").key(name);
    // A probe that takes longer than its period delays the next one.
    let time = Time::from_checks(probe.period.max(probe.timeout), failures, probe.timeout);
    let term = Term::new(
        name,
        format!("the {name} probe fails"),
        time,
        "failures × period + timeout (X-K8-2, X-K8-3)",
    );
    Some(
        term.with_input(&at.key("period"), probe.period)
            .with_input(&at.key("failures"), failures)
            .with_input(&at.key("timeout"), probe.timeout),
    )
}

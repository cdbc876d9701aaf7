//! A probe that asks a dependency fails with it, and passes only some time after it is back.

use super::case::Effect;
use super::lifecycle::start_time;
use super::system::SystemPart;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::requirement::RecoveryResource::Readiness;
use crate::assess::time::{Bound, Millis, Time};
use crate::blueprint::Service;
use crate::blueprint::probes::{ProbePurpose, ProbedItem};
use crate::blueprint::service::{LIVENESS, READINESS, STARTUP};

/// The first delay before the kubelet restarts a container.
const INITIAL_BACK_OFF_MILLIS: u64 = 10_000;
/// The delay doubles with each restart, up to this limit.
const MAX_BACK_OFF_MILLIS: u64 = 300_000;

/// The outage of a service whose probe checks a dependency that has this `outage`. `None` if the probe adds nothing.
///
/// The probe fails in all pods at once, and passes again up to one period after the dependency is back (X-K8-11). A
/// liveness probe also kills the containers, which must then start again first. A startup probe affects only the
/// containers that start during the outage, and hagen assumes that all of them do.
///
/// For example, a liveness probe with a period of 10 s and a threshold of 6 fails after 50 s at the earliest, so it
/// adds nothing to a database outage of 40 s. If the database is down for 60 s and a container starts in 30 s, the
/// service is down for up to 60 s + 70 s of back-off + 30 s + 10 s = 170 s.
pub(super) fn probe_effect(
    pods: &SystemPart<'_, Service>,
    probed: &ProbedItem<'_>,
    mut outage: Derivation,
) -> Option<Effect> {
    let downtime = outage.time;
    match downtime.bound {
        Bound::Known if downtime.worst < earliest_probe_failure(probed) => return None,
        // The service's outage is unbounded even without the probe, so advice to change the probe would not help.
        Bound::Unbounded if is_hard_dependency(pods, probed.item) => return None,
        Bound::Known | Bound::Unknown | Bound::Unbounded => {}
    }

    let restarts_containers = match probed.purpose {
        ProbePurpose::Readiness => false,
        ProbePurpose::Liveness | ProbePurpose::Startup => true,
    };
    if restarts_containers {
        if pods.on_kubernetes() {
            outage = outage.then(restart_back_off(downtime));
        }
        outage = outage.then(start_time(pods, "the containers start again", 1));
    }

    Some(Effect::new(outage.then(probe_recovery(pods, probed, downtime))))
}

/// The shortest outage of the dependency in which the probe can reach its failure threshold.
fn earliest_probe_failure(probed: &ProbedItem<'_>) -> Millis {
    let default = match probed.purpose {
        ProbePurpose::Readiness => READINESS,
        ProbePurpose::Liveness => LIVENESS,
        ProbePurpose::Startup => STARTUP,
    };
    let probe = probed.probe;
    Time::from_checks(probe.period, probe.failures.unwrap_or(default.failures), probe.timeout).best
}

/// Whether the service cannot work without `item`, regardless of its probes.
fn is_hard_dependency(pods: &SystemPart<'_, Service>, item: &str) -> bool {
    pods.needs
        .iter()
        .any(|need| need.reference == item && need.spec.is_hard() && !pods.blueprint.is_optional(need))
}

/// The time that a container may still spend in `CrashLoopBackOff` when the dependency is back (X-K8-1).
///
/// The delay doubles, so each delay is 10 s longer than all earlier delays together, and those fit into the downtime.
/// For example, after 10 s + 20 s + 40 s = 70 s, the next delay is 80 s.
fn restart_back_off(downtime: Time) -> Term {
    let longest_delay = downtime
        .worst
        .0
        .saturating_add(INITIAL_BACK_OFF_MILLIS)
        .min(MAX_BACK_OFF_MILLIS);
    Term::new(
        "back-off",
        "the killed containers wait for their restart",
        Time::between(0, longest_delay),
        "the outage + 10 s, at most 300 s (X-K8-1)",
    )
}

/// The wait for the next run of the probe. If the dependency's downtime is unbounded, the step names the probe as the
/// reason why the service stays down.
fn probe_recovery(pods: &SystemPart<'_, Service>, probed: &ProbedItem<'_>, downtime: Time) -> Term {
    let key = probed.purpose.key();
    let item = probed.item;
    let field = probed.field(&pods.name);
    let description = format!("the {key} probe passes again");
    let step = Term::new("probe", description, Time::up_to(probed.probe.period), "X-K8-11").with_input(&field, item);
    if downtime.bound != Bound::Unbounded {
        return step;
    }

    step.requiring([Readiness.lost(
        &field,
        format!("the {key} probe checks {item}, so no pod passes it until {item} is back"),
        "let the probe check only the process, and remove the entry from `asks`",
    )])
}

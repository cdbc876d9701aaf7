//! A probe that asks a dependency fails with it, and passes only some time after it is back.

use super::case::Effect;
use super::lifecycle::start_time;
use super::system::SystemPart;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::requirement::RecoveryResource::Readiness;
use crate::assess::time::{Bound, Time};
use crate::blueprint::Service;
use crate::blueprint::probes::{ProbePurpose, ProbedItem};
use crate::blueprint::service::{LIVENESS, READINESS, STARTUP};

/// The first and the longest delay before the kubelet restarts a container, in milliseconds.
const BACK_OFF: (u64, u64) = (10_000, 300_000);

/// The outage of a service whose probe asks an item with this outage. `None` if the probe adds nothing to it.
pub(super) fn probe_effect(
    pods: &SystemPart<'_, Service>,
    probed: &ProbedItem<'_>,
    mut outage: Derivation,
) -> Option<Effect> {
    let ProbedItem {
        purpose, probe, item, ..
    } = probed;
    let down = outage.time;
    let (default, restarts) = match purpose {
        ProbePurpose::Readiness => (READINESS, false),
        ProbePurpose::Liveness => (LIVENESS, true),
        ProbePurpose::Startup => (STARTUP, true),
    };
    let fails_after = Time::from_checks(probe.period, probe.failures.unwrap_or(default.failures), probe.timeout).best;
    let is_critical = pods
        .needs
        .iter()
        .any(|need| need.reference == *item && need.spec.is_hard() && !pods.blueprint.is_optional(need));
    match down.bound {
        Bound::Known if down.worst < fails_after => return None,
        Bound::Unbounded if is_critical => return None,
        Bound::Known | Bound::Unknown | Bound::Unbounded => {}
    }
    if restarts && pods.on_kubernetes() {
        let time = Time::between(0, down.worst.0.saturating_add(BACK_OFF.0).min(BACK_OFF.1));
        let source = "the outage + 10 s, at most 300 s (X-K8-1)";
        outage = outage.then(Term::new(
            "back-off",
            "the killed containers wait for their restart",
            time,
            source,
        ));
    }
    if restarts {
        outage = outage.then(start_time(pods, "the containers start again", 1));
    }
    let key = purpose.key();
    let at = probed.field(&pods.name);
    let lost = (down.bound == Bound::Unbounded).then(|| {
        Readiness.lost(
            &at,
            format!("the {key} probe checks {item}, so no pod passes it until {item} is back"),
            "let the probe check only the process, and remove the entry from `asks`",
        )
    });
    let passes = Term::new(
        "probe",
        format!("the {key} probe passes again"),
        Time::up_to(probe.period),
        "X-K8-11",
    );
    Some(Effect::new(outage.then(passes.with_input(&at, item).requiring(lost))))
}

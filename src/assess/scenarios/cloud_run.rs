//! Failures of services on Cloud Run, and of the global load balancer before them. Each function has an answer only for
//! a service that the rendered Terraform creates.

use super::case::Effect;
use super::lifecycle::{probe_failure_time, start_time};
use super::system::SystemPart;
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::detection::Alarm;
use crate::assess::survival::load::load_shortfall;
use crate::blueprint::service::{LIVENESS, READINESS};
use crate::blueprint::{Region, Service};
use crate::plan::google::serving_regions;
use crate::plan::workloads;

type CloudRunPart<'a> = SystemPart<'a, Service>;

pub(crate) fn is_created(run: &CloudRunPart<'_>) -> bool {
    run.blueprint.spec.creates_cloud_run(&run.spec)
}

/// New instances count as outage only if none is left.
fn replacement_effect(run: &CloudRunPart<'_>, lost: u32, removed: Derivation) -> Effect {
    let back = start_time(run, "a new instance starts", 1);
    if let Some(shortfall) = load_shortfall(run, run.region) {
        Effect::new(removed.then(back).then(shortfall))
    } else if run.replicas(run.region).0 > lost {
        Effect::new(removed.with_follow_up(back.into())).note("Only the connections to the lost instance fail.")
    } else {
        Effect::new(removed.then(back))
    }
}

/// Instances end, alone or with their machine.
pub(crate) fn instances_lost(run: &CloudRunPart<'_>, lost: usize) -> Option<Effect> {
    is_created(run)
        .then(|| replacement_effect(run, lost as u32, run.constant_term(constant::CLOUD_RUN_INSTANCE).into()))
}

pub(crate) fn hang_effect(run: &CloudRunPart<'_>, lost: usize) -> Option<Effect> {
    is_created(run).then(|| {
        let probes = &run.spec.probes;
        let unready = probe_failure_time(run, "readiness", probes.readiness.as_ref(), READINESS)
            .filter(|_| run.spec.replicas.min as usize > lost);
        let found = unready
            .or_else(|| probe_failure_time(run, "liveness", probes.liveness.as_ref(), LIVENESS))
            .map(Derivation::from);
        let by_hand = || {
            let alarm = Alarm::errors_of_one_pod(run.blueprint, run);
            run.time_to_respond(alarm).then(
                run.constant_term(constant::INTERVENTION)
                    .with_description("the on-call engineer deploys a new revision"),
            )
        };
        replacement_effect(run, lost as u32, found.unwrap_or_else(by_hand))
    })
}

/// Google does not say where the instances run, so all may be in the lost zone.
pub(crate) fn zone_lost(run: &CloudRunPart<'_>) -> Option<Effect> {
    is_created(run).then(|| replacement_effect(run, u32::MAX, run.constant_term(constant::CLOUD_RUN_ZONE).into()))
}

/// The time from the decision to roll back until the former revision serves.
pub(crate) fn rollback_time(run: &CloudRunPart<'_>) -> Option<Derivation> {
    is_created(run).then(|| {
        run.constant_term(constant::CLOUD_RUN_TRAFFIC)
            .then(start_time(run, "the previous revision starts", 1))
    })
}

pub(crate) fn overload_effect(run: &CloudRunPart<'_>) -> Option<Effect> {
    is_created(run).then(|| {
        let wanted = 2 * workloads::needed_pods(run, run.region).max(run.spec.replicas.min.into()) as usize;
        let more = start_time(run, "Cloud Run starts more instances", 1)
            .with_input(&run.field_path("replicas.max"), run.max());
        if wanted <= run.max() as usize {
            return Effect::new(more);
        }
        let raised = run
            .constant_term(constant::INTERVENTION)
            .with_description("the on-call engineer raises the maximum");
        Effect::new(
            run.time_to_respond(Alarm::error_budget(run.blueprint, run))
                .then(raised)
                .then(more),
        )
    })
}

/// The loss of a region, for a service behind the global load balancer.
pub(crate) fn region_lost(run: &CloudRunPart<'_>, lost: &Region, by_steps: &Derivation) -> Option<Effect> {
    let blueprint = run.blueprint;
    if !blueprint.spec.balances_globally(&run.spec) {
        return None;
    }
    let (gone, left): (Vec<&Region>, Vec<&Region>) =
        serving_regions(blueprint, run).partition(|region| region.name == lost.name);
    if gone.is_empty() {
        return Some(Effect::new(Term::zero_time(
            "the load balancer sends no client to that region",
            "F-MS-152",
        )));
    }
    let is_rated = !left.is_empty() && left.iter().chain(&gone).all(|region| !run.is_scaled_to_zero(region));
    Some(
        match probe_failure_time(run, "readiness", run.spec.probes.readiness.as_ref(), READINESS).filter(|_| is_rated) {
            Some(unready) => {
                let grown = start_time(run, "the other regions start more instances", 1);
                Effect::new(unready.then(run.constant_term(constant::SERVICE_HEALTH)).then(grown))
                    .note("Only the clients of that region are cut off. They must connect again.")
            }
            None => Effect::new(by_steps.clone()),
        },
    )
}

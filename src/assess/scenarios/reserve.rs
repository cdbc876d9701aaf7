//! The loss of every region that runs. A reserve region is built from what lies elsewhere.

use super::case::{Effect, FaultCase};
use super::copies::{database_loss, redis_loss};
use super::system::{EVERY_REGION, System, map_effects};
use super::takeover::with_requirements;
use crate::assess::time::Bound;
use crate::blueprint::raw::Scenario;

pub(crate) fn all_lost(system: &System<'_>) -> Vec<FaultCase> {
    let blueprint = system.blueprint;
    // With one region, this is the scenario `region-loss`.
    if (blueprint.regions.len() == 1 || blueprint.spec.reserve_regions.is_empty())
        && !blueprint.has_objective_for(Scenario::AllRegionsLoss)
    {
        return Vec::new();
    }
    vec![all_regions_case(system)]
}

pub(crate) fn all_regions_case(system: &System<'_>) -> FaultCase {
    let recovery = (system.recovery)(EVERY_REGION);
    let lost = Vec::from_iter(&system.blueprint.regions);
    let effects = map_effects(system.services(), |_| Effect::new(recovery.serves.clone()))
        .chain(map_effects(system.postgres(), |cluster| {
            let loss = database_loss(cluster, &lost);
            Effect::new(
                if loss.time.bound == Bound::Unbounded {
                    &loss
                } else {
                    &recovery.writes
                }
                .clone(),
            )
            .with_loss(loss)
        }))
        .chain(map_effects(system.redis(), |store| {
            Effect::new(recovery.serves.clone()).with_loss(redis_loss(store, &lost))
        }))
        .chain(map_effects(system.brokers(), |broker| {
            Effect::new(recovery.serves.clone()).with_loss(super::managed::broker_loss(broker, &lost))
        }));
    let effects = effects.chain(super::storage::region_effects(system, &lost, &recovery));
    FaultCase::new(
        "every running region is lost",
        with_requirements(system, &lost, &recovery, effects),
    )
}

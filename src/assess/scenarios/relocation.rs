//! What the pods of a service or a job need in the region that takes over, and what becomes of their volumes.

use super::case::Effect;
use super::claims::{VolumeRecovery, untouched_loss};
use super::system::{RegionRecovery, StepWork, System};
use crate::assess::derivation::Term;
use crate::assess::requirement::{RecoveryResource, Requirement};
use crate::assess::state::{assumed_room, job_room_requirement};
use crate::assess::survival::LostRegions;
use crate::assess::survival::load::load_shortfall;
use crate::assess::survival::placement::PodSite;
use crate::assess::survival::readiness::startup_requirement;
use crate::assess::survival::volumes::VolumeFault;
use crate::assess::time::Time;
use crate::blueprint::raw::Strategy;
use crate::blueprint::{ItemRef, Region, Service, strategy};
use crate::plan::pod_profile::PodProfile;
use crate::plan::pod_volumes::pod_volumes;
use crate::plan::workloads;

/// The needs of pods that must carry the whole load in `target`. A new region is built to fit.
pub(super) fn start_needs(system: &System<'_>, service: &Service, target: Option<&Region>) -> Vec<Requirement> {
    let mut needs = load_shortfall(service, system.blueprint.primary())
        .map(|step| step.needs)
        .unwrap_or_default();
    if !service.on_kubernetes() || target.is_some_and(Region::is_primary) {
        return needs;
    }
    let blueprint = system.blueprint;
    let needed = workloads::needed_pods(service, blueprint.primary());
    let survivor = target.and_then(|target| blueprint.region(&target.name));
    let must_start = service.spec.is_job() || survivor.is_none_or(|it| u64::from(service.replicas(it).0) < needed);
    needs.extend(startup_requirement(service).filter(|_| must_start));
    let Some(target) = target else { return needs };
    let profile = PodProfile::new(blueprint, service, target);
    needs.extend(PodSite::intact(&profile, target).requirements(needed));
    needs.extend(match target.spec.nodes {
        None => must_start.then(|| assumed_room(target)),
        Some(_) if service.spec.is_job() => job_room_requirement(service, target),
        Some(_) => system
            .remaining_capacity(target)
            .and_then(|room| room.takeover_requirement(service, target, needed)),
    });
    needs.extend(
        profile
            .volumes
            .iter()
            .filter(|volume| volume.claim.scratch)
            .map(|volume| {
                let assumption = format!("{} has its own PVC `{}`", target.name, volume.name);
                RecoveryResource::Volume.assumed(&volume.field_path("scratch"), assumption)
            }),
    );
    needs
}

/// Adds the loss and the return of the volumes to an effect. Without a lost region, the primary's only zone is lost.
pub(super) fn add_volumes(
    system: &System<'_>,
    service: &Service,
    lost: LostRegions<'_>,
    recovery: &RegionRecovery,
    effect: &mut Effect,
) {
    let volumes = pod_volumes(system.blueprint, service);
    let Some(untouched) = untouched_loss(&volumes) else {
        return;
    };
    let pods = system.service(service);
    let mut after = VolumeRecovery::new(&pods, &volumes, VolumeFault::Regions(lost));
    if !lost.regions.is_empty() && !lost.includes(system.blueprint.primary()) {
        // Each cluster has a claim of its own, which holds data if clients reach that region.
        let is_active = strategy::for_service(&system.blueprint.spec, &service.spec) == Strategy::ActiveActive;
        effect.loss = if is_active && !service.spec.is_job() {
            after.loss
        } else {
            Some(untouched)
        };
        return;
    }
    let mut outage = std::mem::take(&mut effect.outage);
    if after.restore.is_some() {
        outage = outage.in_parallel(recovery.serves.clone());
    }
    let store = system
        .blueprint
        .store_of_service(&service.name)
        .map(|(name, _)| ItemRef::Store(name).to_string());
    let mut works = store
        .map(StepWork::ProvidesData)
        .into_iter()
        .chain([StepWork::RestoresVolumes]);
    if works.any(|work| recovery.find_step(&outage, &work).is_some()) {
        // That step of the procedure has the time already.
        let first = after.restore.and_then(|restore| restore.steps.into_iter().next());
        after.restore = first.map(|step| Term::new(step.id, "its data is back", Time::default(), step.source).into());
    }
    effect.outage = outage.then(after.steps());
    effect.loss = match lost.regions {
        [] if after.restore.is_none() => VolumeRecovery::new(&pods, &volumes, VolumeFault::Zone).loss,
        _ => after.loss,
    };
}

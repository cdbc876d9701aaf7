//! Applies the known or assumed places of an imported workload to the effect of lost nodes or zones.

use super::case::Effect;
use super::claims::{VolumeRecovery, untouched_loss};
use super::lifecycle::start_time;
use super::system::SystemPart;
use crate::assess::derivation::Term;
use crate::assess::requirement::{RecoveryResource, Requirement, RequirementStatus};
use crate::assess::state::assumed_room;
use crate::assess::survival::neighbours::LostPlaces;
use crate::assess::survival::placement::PodSite;
use crate::assess::survival::volumes::{VolumeFault, volume_requirement};
use crate::blueprint::Service;
use crate::kubernetes::scheduling::RuleDefect;

type DisplacedPart<'a> = SystemPart<'a, Service>;

fn is_imported(pods: &DisplacedPart<'_>, site: PodSite<'_>) -> bool {
    site.profile.places.is_some() || (pods.spec.adopted.is_some() && pods.blueprint.spec.cluster.is_some())
}

/// The effect on a workload that is down already. Its volumes can still be lost.
pub(super) fn down_effect(pods: &DisplacedPart<'_>, site: PodSite<'_>) -> Effect {
    let fault = if site.lost_zones.is_empty() {
        VolumeFault::Node
    } else {
        VolumeFault::Zone
    };
    let struck = site.profile.volumes.iter().filter(|volume| {
        let mut zones = volume.claim.zone.iter().chain(&volume.claim.zones).peekable();
        site.lost_nodes > 0 || zones.peek().is_none() || zones.any(|zone| site.lost_zones.contains(&zone.as_str()))
    });
    let loss = VolumeRecovery::new(pods, struck, fault)
        .loss
        .or_else(|| untouched_loss(&site.profile.volumes));
    Effect {
        is_certain: true,
        ..Effect::new(start_time(pods, "its pods start", 1))
    }
    .with_loss(loss)
}

/// The effect of a loss that takes no ready pod. It may still take the volume of one that is not ready.
pub(super) fn spared_effect(site: PodSite<'_>) -> Effect {
    let zonal = site
        .profile
        .volumes
        .iter()
        .filter(|volume| volume.claim.is_zonal() && !volume.claim.scratch);
    let idle = zonal.filter_map(|volume| {
        let zone = volume
            .claim
            .zones
            .iter()
            .find(|zone| site.lost_zones.contains(&zone.as_str()))?;
        let reason = format!(
            "{zone} contains a volume of the PVC `{}` whose pod is not ready",
            volume.name
        );
        Some(RecoveryResource::Volume.unknown(&volume.field_path("zones"), reason, "get that pod ready"))
    });
    let loss = untouched_loss(&site.profile.volumes).map(|loss| loss.requiring(idle));
    Effect::new(Term::zero_time("its pods run in other zones", "X-K8-15")).with_loss(loss)
}

/// The worst need of the new pods that bring a service from `left` to `needed` pods.
pub(super) fn room_requirement(
    pods: &DisplacedPart<'_>,
    site: PodSite<'_>,
    left: u64,
    needed: u64,
) -> Option<Requirement> {
    let places = site.profile.places.as_ref();
    let counted = match pods.system.remaining_capacity(site.region) {
        _ if places.is_some_and(|places| places.has_nodes) => None,
        Some(shortages) => shortages.loss_requirement(pods, site, left, needed),
        None => (left < needed).then(|| assumed_room(site.region)),
    };
    if !is_imported(pods, site) || left >= needed {
        return counted;
    }
    let nodes = site.worst_nodes();
    let wanted = needed - left;
    let limits = pods.system.placed_cluster().limits(
        &pods.name,
        LostPlaces {
            zones: site.lost_zones,
            nodes: &nodes,
        },
        wanted,
    );
    let needs = limits
        .into_iter()
        .filter(|limit| limit.pods < wanted)
        .map(|limit| limit.need);
    needs.chain(counted).rev().max_by_key(|need| need.status)
}

/// The clause that names the place of the lost pods, for a workload that was imported.
pub(super) fn describe_holder(pods: &DisplacedPart<'_>, site: PodSite<'_>, lost: u64, all: u64) -> Option<String> {
    is_imported(pods, site).then(|| site.holder_clause(pods, lost, all))
}

/// Gives that clause as the reason why the volumes are lost.
pub(super) fn name_holder(volumes: &mut VolumeRecovery, clause: &str) {
    let of_loss = volumes
        .loss
        .iter_mut()
        .flat_map(|loss| &mut loss.steps)
        .flat_map(|step| &mut step.needs);
    for need in volumes.needs.iter_mut().chain(of_loss) {
        if (need.resource, need.status) == (RecoveryResource::Volume, RequirementStatus::Lost) {
            clause.clone_into(&mut need.reason);
            need.fix = need
                .fix
                .take()
                .map(|fix| format!("use storage that spans zones, or {fix}"));
        }
    }
}

/// A misspelt topology key leaves the pods Pending, unless the nodes were given that label too.
fn scheduling_doubt(pods: &DisplacedPart<'_>, site: PodSite<'_>) -> Option<Requirement> {
    let at = site.profile.blocking_rule.as_ref()?;
    let reason = format!(
        "a topology spread constraint of {} has a misspelt `topologyKey`, so no pod may get a node",
        pods.name
    );
    Some(RecoveryResource::Placement.unknown(at, reason, RuleDefect::AdmitsNoNode.advice()))
}

/// Adds the assumptions, and the volumes that may lie in a lost zone wherever the pods run.
pub(super) fn add_caveats(pods: &DisplacedPart<'_>, site: PodSite<'_>, all: u64, effect: Effect) -> Effect {
    let is_placed = site.profile.places.is_some();
    let unplaced = site
        .profile
        .volumes
        .iter()
        .filter(|_| !site.lost_zones.is_empty())
        .filter(|volume| is_placed && volume.claim.scope.is_none() || volume.is_unlocated_share());
    let doubts: Vec<_> = unplaced
        .map(|volume| volume_requirement(volume, VolumeFault::Zone))
        .collect();
    Effect {
        outage: effect
            .outage
            .requiring(doubts.clone())
            .requiring(scheduling_doubt(pods, site))
            .requiring(site.assumptions(pods.blueprint, pods, all)),
        loss: effect.loss.map(|loss| loss.requiring(doubts)),
        is_certain: effect.is_certain || (pods.spec.adopted.is_some() && site.is_exact()),
        ..effect
    }
}

//! The steps that bring the PVCs of services and jobs into the new primary region. hagen does not create or back up a
//! PVC, so people do each step. The steps precede the start of the services, which would otherwise write to an empty
//! or stale volume.

use std::collections::BTreeMap;

use super::builder::ProcedureBuilder;
use super::declared::{StoreMethod, list_moves};
use super::site::RecoverySite;
use super::step::{RecoveryStep, RepeatPolicy};
use super::step_id::StepKind;
use crate::assess::constants::VOLUME_RESTORE;
use crate::assess::survival::LostRegions;
use crate::assess::survival::volumes::{VolumeFault, is_restored, is_volume_lost};
use crate::blueprint::raw::Strategy;
use crate::blueprint::{Service, strategy};
use crate::plan::pod_volumes::{PodVolume, VolumeOrigin, pod_volumes};

/// A volume that must get its data in the new primary region.
struct MovedVolume<'a> {
    volume: PodVolume,
    /// The services and jobs that mount it.
    workloads: Vec<&'a Service>,
}

pub(super) fn add_steps(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    if !builder.moves_primary() {
        return;
    }
    for moved in list_volumes(builder) {
        builder.add_step(volume_step(builder, &moved, &site.region));
    }
}

fn is_primary_lost(builder: &ProcedureBuilder<'_>) -> bool {
    builder.intent.lost.as_ref() == Some(&builder.blueprint.primary().name)
}

/// After a loss, the volumes that `assess` expects to be restored. In a planned move, all that would stay behind.
fn list_volumes<'a>(builder: &ProcedureBuilder<'a>) -> Vec<MovedVolume<'a>> {
    let blueprint = builder.blueprint;
    let left_regions = [blueprint.primary()];
    let fault = VolumeFault::Regions(LostRegions::new(blueprint, &left_regions));
    let is_moved = |service: &Service, volume: &PodVolume| {
        if is_primary_lost(builder) {
            return is_restored(volume, fault);
        }
        // An active-active service has a volume of its own in each region, and goes on using both.
        let is_active = strategy::for_service(&blueprint.spec, &service.spec) == Strategy::ActiveActive;
        is_volume_lost(volume, fault) && (service.spec.is_job() || !is_active)
    };

    // The steps of a declared store cover the volumes of its pods.
    let store_moves = list_moves(blueprint, builder.intent);
    let moved_stores = store_moves
        .iter()
        .filter(|change| !matches!(change.method, StoreMethod::Stay));
    let store_pods: Vec<&str> = moved_stores
        .flat_map(|change| &change.store.services)
        .map(|name| name.as_str())
        .collect();

    let mut by_name = BTreeMap::<String, MovedVolume<'a>>::new();
    let workloads = blueprint.services.iter().chain(&blueprint.jobs);
    for service in workloads.filter(|service| !store_pods.contains(&service.name.as_str())) {
        for volume in pod_volumes(blueprint, service)
            .into_iter()
            .filter(|volume| is_moved(service, volume))
        {
            let moved = by_name.entry(volume.name.clone()).or_insert(MovedVolume {
                volume,
                workloads: Vec::new(),
            });
            moved.workloads.push(service);
        }
    }
    by_name.into_values().collect()
}

fn volume_step(builder: &ProcedureBuilder<'_>, moved: &MovedVolume<'_>, to: &str) -> RecoveryStep {
    let volume = &moved.volume;
    let name = &volume.name;
    let subject = match volume.origin {
        VolumeOrigin::Claim => format!("the PVC {name}"),
        VolumeOrigin::Template => format!("the PVCs {name}-0 and so on"),
        VolumeOrigin::Inline | VolumeOrigin::NodeDisk | VolumeOrigin::Ephemeral => format!("the volume {name}"),
    };
    let workloads = moved
        .workloads
        .iter()
        .map(|service| service.name.as_str())
        .collect::<Vec<_>>()
        .join(", ");
    let id = StepKind::VolumeRestore.qualified(name);

    let step = if is_primary_lost(builder) {
        let place = volume
            .claim
            .backup
            .as_ref()
            .and_then(|backup| backup.region.as_deref())
            .unwrap_or(to);
        builder
            .manual_step(id, format!("Restore {subject} in {to}"))
            .note(format!(
                "Use the newest backup, which is kept in {place}. Writes after that backup are lost."
            ))
    } else {
        let from = &builder.blueprint.primary().name;
        builder
            .manual_step(id, format!("Copy {subject} from {from} to {to}"))
            .note(format!(
                "A volume does not move with its pods. Stop {workloads} in {from}, and then copy the data."
            ))
    };
    let step = step
        .note(format!(
            "If {workloads} has pods in {to} already, stop them while you do this, and start them again afterwards."
        ))
        .note("Approve when the data is there. Without it, the pods would work on an empty or stale volume.")
        .with_estimate(
            VOLUME_RESTORE
                .for_services(builder.blueprint, moved.workloads.iter().copied())
                .into(),
        );
    RecoveryStep {
        repeat_policy: RepeatPolicy::Once,
        ..step
    }
}

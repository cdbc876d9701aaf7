//! The data on the volumes of services and jobs: what a fault loses, and what brings it back.

use super::case::{Effect, FaultCase};
use super::system::{System, SystemPart};
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::people::Alarm;
use crate::assess::requirement::{Requirement, RequirementStatus};
use crate::assess::survival::declared::{CopySearch, StoreCopy};
use crate::assess::survival::volumes::{VolumeFault, is_restored, volume_backup_requirement, volume_requirement};
use crate::assess::time::Time;
use crate::blueprint::Service;
use crate::path;
use crate::plan::pod_volumes::{PodVolume, pod_volumes};

/// The state of some volumes after a fault.
#[derive(Default)]
pub(super) struct VolumeRecovery {
    /// The requirements for mounting them again.
    pub needs: Vec<Requirement>,
    /// The restore of those that have a surviving backup.
    pub restore: Option<Term>,
    /// Whether a scratch volume is lost.
    pub starts_empty: bool,
    /// `None` if they keep no data.
    pub loss: Option<Derivation>,
}

impl VolumeRecovery {
    pub(super) fn new<'v>(
        pods: &SystemPart<'_, Service>,
        volumes: impl IntoIterator<Item = &'v PodVolume>,
        fault: VolumeFault<'_>,
    ) -> Self {
        let mut all = Self::default();
        for volume in volumes {
            let mut need = volume_requirement(volume, fault);
            let is_lost = need.status == RequirementStatus::Lost;
            if volume.claim.scratch {
                all.starts_empty |= is_lost;
                all.needs.extend((!is_lost).then_some(need));
                continue;
            }
            let mut loss = Term::new("volume", "the data is read from its volume", Time::default(), "X-K8-16");
            if is_lost
                && let Some((backup, kept)) = volume
                    .claim
                    .backup
                    .as_ref()
                    .zip(volume_backup_requirement(volume, fault))
            {
                loss = Term::new(
                    "volume-backup",
                    "the last copy lacks the latest writes",
                    backup.max_age.map(Time::up_to).unwrap_or_default(),
                    "X-K8-16",
                )
                .require_input(&volume.field_path("backup").key("maxAge"), backup.max_age);
                if is_restored(volume, fault) {
                    all.restore = Some(pods.constant_term(constant::VOLUME_RESTORE));
                }
                need = kept;
            }
            if let Some(found) = is_lost.then(|| find_store_copy(pods, volume, fault)).flatten() {
                match found {
                    Ok(copy) if (copy.need.status.bound(), copy.loss.time) < (need.status.bound(), loss.time) => {
                        all.restore = Some(copy.work);
                        loss = copy.loss;
                        need = copy.need;
                    }
                    Err(missing) if volume.claim.backup.is_none() => match fault {
                        // The place that takes the volume is the cause, and the missing backup only adds to it.
                        VolumeFault::Node | VolumeFault::Zone => loss = loss.requiring([missing]),
                        VolumeFault::Regions(_) | VolumeFault::Corruption | VolumeFault::Account => need = missing,
                    },
                    Ok(_) | Err(_) => {}
                }
            }
            all.loss = Some(all.loss.unwrap_or_default().in_parallel(loss.requiring([need.clone()])));
            all.needs.push(need);
        }
        all
    }

    /// The steps until the pods have their data again.
    pub(super) fn steps(&self) -> Derivation {
        if self.needs.is_empty() {
            return Derivation::default();
        }
        let mount = || Term::new("volume", "the pods get their volumes", Time::default(), "X-K8-16");
        self.restore
            .clone()
            .unwrap_or_else(mount)
            .requiring(self.needs.clone())
            .into()
    }
}

/// The best backup or standby of the declared store that the pods run, if they run one.
fn find_store_copy(
    pods: &SystemPart<'_, Service>,
    volume: &PodVolume,
    fault: VolumeFault<'_>,
) -> Option<Result<StoreCopy, Requirement>> {
    let (name, store) = pods.blueprint.store_of_service(&pods.name)?;
    let places = pods.spec.adopted.iter().flat_map(|rest| rest.places.iter().flatten());
    let zones = places
        .filter_map(|place| place.zone.as_ref())
        .chain(&volume.claim.zone)
        .chain(&volume.claim.zones);
    let zones = Vec::from_iter(zones.map(String::as_str));
    Some(
        CopySearch {
            blueprint: pods.blueprint,
            name,
            store,
            fault,
            lost_zones: &zones,
        }
        .best_copy(),
    )
}

/// The loss of volumes that a fault does not reach, if they keep data.
pub(super) fn untouched_loss(volumes: &[PodVolume]) -> Option<Derivation> {
    let keeps_data = volumes.iter().any(|volume| !volume.claim.scratch);
    keeps_data.then(|| Term::zero_time("its volumes are elsewhere", "X-K8-16").into())
}

/// The services and jobs that keep data, after a fault that strikes all of it.
pub(super) fn struck_volumes<'a>(
    system: &'a System<'a>,
    fault: VolumeFault<'a>,
) -> impl Iterator<Item = (SystemPart<'a, Service>, VolumeRecovery)> {
    system
        .blueprint
        .services
        .iter()
        .chain(&system.blueprint.jobs)
        .filter_map(move |service| {
            let volumes = pod_volumes(system.blueprint, service);
            let pods = volumes
                .iter()
                .any(|volume| !volume.claim.scratch)
                .then(|| system.service(service))?;
            let recovery = VolumeRecovery::new(&pods, &volumes, fault);
            Some((pods, recovery))
        })
}

pub(super) fn corruption_cases(system: &System<'_>) -> Vec<FaultCase> {
    let at = path!["operations", "decision", "restore"];
    let time = system.blueprint.spec.operations.decision.restore;
    let effects = struck_volumes(system, VolumeFault::Corruption).map(|(pods, recovery)| {
        let mut outage = recovery.steps();
        if recovery.restore.is_some() {
            let alarm = pods
                .symptom_alarm()
                .or_else(|| Alarm::error_budget(pods.blueprint, &pods));
            let decide = Term::from_field("decide", "people choose the copy to restore", &at, time, "X-PG-4");
            outage = pods.time_to_respond(alarm).then(decide.by_people()).then(outage);
        }
        (pods.item, Effect::new(outage).with_loss(recovery.loss))
    });
    // One case for all volumes keeps the cost linear in the number of services.
    let case = FaultCase::new("files on a volume are damaged or deleted", effects).with_subject("claims");
    if case.effects.is_empty() {
        Vec::new()
    } else {
        vec![case]
    }
}

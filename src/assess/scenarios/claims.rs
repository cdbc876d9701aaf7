//! The data on the volumes of services and jobs: what a fault loses, and what brings it back.

use super::case::{Effect, FaultCase};
use super::redis_persistence::unsaved_writes;
use super::restores::emptying_time;
use super::system::{System, SystemPart};
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::detection::Alarm;
use crate::assess::requirement::{Requirement, RequirementStatus};
use crate::assess::survival::declared::{CopySearch, StoreCopy};
use crate::assess::survival::volumes::{VolumeFault, is_restored, volume_backup_requirement, volume_requirement};
use crate::assess::time::Time;
use crate::blueprint::Service;
use crate::blueprint::raw::AppendFsync;
use crate::path;
use crate::plan::pod_volumes::{PodVolume, pod_volumes};

/// The state of some volumes after a fault.
#[derive(Default)]
pub(super) struct VolumeRecovery {
    /// The requirements for mounting them again.
    pub needs: Vec<Requirement>,
    /// The restore of those that have a surviving backup.
    pub restore: Option<Derivation>,
    /// Whether a scratch volume is lost.
    pub starts_empty: bool,
    /// `None` if they keep no data.
    pub loss: Option<Derivation>,
}

impl VolumeRecovery {
    /// Decides for each volume whether it survives the fault, starts empty, or must be restored.
    ///
    /// The pods need all their volumes, so the requirements accumulate. The data loss is that of the worst volume: two
    /// lost volumes whose backups are up to 1 h and 24 h old give a data loss of 24 h.
    pub(super) fn new<'v>(
        pods: &SystemPart<'_, Service>,
        volumes: impl IntoIterator<Item = &'v PodVolume>,
        fault: VolumeFault<'_>,
    ) -> Self {
        let mut recovery = Self::default();
        for volume in volumes {
            if volume.claim.scratch {
                recovery.add_scratch_volume(volume_requirement(volume, fault));
            } else {
                recovery.add_data_volume(best_data_source(pods, volume, fault));
            }
        }
        recovery
    }

    fn add_scratch_volume(&mut self, need: Requirement) {
        // A lost scratch volume is replaced by an empty volume. Keeping its requirement would make the outage
        // unbounded.
        if need.status == RequirementStatus::Lost {
            self.starts_empty = true;
        } else {
            self.needs.push(need);
        }
    }

    fn add_data_volume(&mut self, source: VolumeDataSource) {
        // The volumes are restored at the same time, and the pods wait for the slowest.
        let restores = self.restore.take().into_iter().chain(source.restore);
        self.restore = restores.max_by_key(|restore| restore.time);

        let loss = source.loss.requiring([source.need.clone()]);
        self.loss = Some(self.loss.take().unwrap_or_default().in_parallel(loss));
        self.needs.push(source.need);
    }

    /// Whether a restored or an empty volume takes the place of a lost volume.
    pub(super) const fn replaces_volume(&self) -> bool {
        self.restore.is_some() || self.starts_empty
    }

    /// The steps until the pods have their data again.
    pub(super) fn steps(&self) -> Derivation {
        if self.needs.is_empty() {
            return Derivation::default();
        }
        let mount = || Term::new("volume", "the pods get their volumes", Time::default(), "X-K8-16");
        self.restore
            .clone()
            .unwrap_or_else(|| mount().into())
            .requiring(self.needs.clone())
    }
}

/// Where the data of one volume comes from after a fault: the volume itself, a backup or a standby.
struct VolumeDataSource {
    /// Whether the source survives the fault.
    need: Requirement,
    /// The period of writes that the source lacks.
    loss: Derivation,
    /// The restore or the promotion that brings the data back, if there is one.
    restore: Option<Derivation>,
}

/// Chooses the source of a volume's data.
///
/// The volume itself is used unless it is certainly lost. Next comes the backup of its PVC. If the pods run a declared
/// datastore, a backup or standby of that datastore is used instead where it is better. Without any of these, the
/// result is the lost volume, whose requirement makes the data loss unbounded.
fn best_data_source(pods: &SystemPart<'_, Service>, volume: &PodVolume, fault: VolumeFault<'_>) -> VolumeDataSource {
    let original = VolumeDataSource {
        need: volume_requirement(volume, fault),
        loss: Term::new("volume", "the data is read from its volume", Time::default(), "X-K8-16").into(),
        restore: None,
    };
    if original.need.status != RequirementStatus::Lost {
        return original;
    }

    let mut source = pvc_backup_source(pods, volume, fault).unwrap_or(original);
    match find_store_copy(pods, volume, fault) {
        Some(Ok(copy)) if is_better_source(&copy, &source) => {
            source = VolumeDataSource {
                need: copy.need,
                loss: copy.loss,
                restore: Some(copy.work),
            };
        }
        Some(Err(missing_backup)) if volume.claim.backup.is_none() => match fault {
            // The cause of the outage is that the volume depends on one node or zone, so that requirement stays. The
            // missing backup is reported as a further cause of the data loss.
            VolumeFault::Node | VolumeFault::Zone => source.loss = source.loss.requiring([missing_backup]),
            VolumeFault::Regions(_) | VolumeFault::Corruption | VolumeFault::Account => source.need = missing_backup,
        },
        Some(Ok(_) | Err(_)) | None => {}
    }
    source
}

/// Whether `copy` is more certain to survive than `current`, or equally certain and loses less data.
fn is_better_source(copy: &StoreCopy, current: &VolumeDataSource) -> bool {
    (copy.need.status.bound(), copy.loss.time) < (current.need.status.bound(), current.loss.time)
}

/// The backup of a lost volume's PVC, if it has one. The fault may have destroyed that backup, too.
fn pvc_backup_source(
    pods: &SystemPart<'_, Service>,
    volume: &PodVolume,
    fault: VolumeFault<'_>,
) -> Option<VolumeDataSource> {
    let backup = volume.claim.backup.as_ref()?;
    let need = volume_backup_requirement(volume, fault)?;

    let age = backup.max_age.map(Time::up_to).unwrap_or_default();
    let loss = Term::new(
        "volume-backup",
        "the last backup lacks the latest writes",
        age,
        "X-K8-16",
    )
    .require_input(&volume.field_path("backup").key("maxAge"), backup.max_age);
    let restore = if is_restored(volume, fault) {
        Some(pods.constant_term(constant::VOLUME_RESTORE).into())
    } else {
        None
    };
    Some(VolumeDataSource {
        need,
        loss: Derivation::from(loss).then(snapshot_lag(pods)),
        restore,
    })
}

/// Without an append-only file, the backup of a Redis volume contains only the last snapshot.
fn snapshot_lag(pods: &SystemPart<'_, Service>) -> Derivation {
    let Some(store) = pods.system.store_written_by(pods) else {
        return Derivation::default();
    };
    match &store.persistence {
        Some(persistence) if persistence.append_fsync == AppendFsync::Never => unsaved_writes(&store, persistence),
        Some(_) | None => Derivation::default(),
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
            at: crate::path!["stores", name],
            item: store.item(name),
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
            let decide = Term::from_field(
                "decide",
                "the on-call engineer chooses the backup to restore",
                &at,
                time,
                "X-PG-4",
            );
            outage = pods.time_to_respond(alarm).then(decide.by_people()).then(outage);
        } else if let Some((_, store)) = pods.blueprint.store_of_service(&pods.name)
            && store.is_redis()
        {
            outage = emptying_time(&pods);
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

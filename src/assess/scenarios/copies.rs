//! The data that survives a region: in a copy that lags, or in backups elsewhere.

use super::system::SystemPart;
use super::{backup, managed};
use crate::assess::backup_replica::BackupReplica;
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, LagWatch};
use crate::assess::detection::Alarm;
use crate::assess::requirement::{RecoveryResource, Requirement};
use crate::assess::restore::restore_doubts;
use crate::assess::survival::backup::undersized_volume;
use crate::assess::survival::existing_backups::ExistingBackups;
use crate::assess::survival::volumes::VolumeFault;
use crate::assess::survival::{LostRegions, standby};
use crate::assess::time::{Bound, Millis};
use crate::blueprint::raw::{Scenario, Severity};
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, ItemRef, Postgres, Redis, Region};
use crate::plan::alert_timing::CROSS_REGION_LAG;
use crate::plan::alerts::time::{lag_threshold, page_latency};

/// The rendered alert on the lag, if it pages. Its threshold may follow the RPO, so it says nothing about the lag.
fn lag_watch(cluster: &SystemPart<'_, Postgres>) -> Option<LagWatch> {
    let blueprint = cluster.blueprint;
    let monitoring = blueprint.spec.prometheus()?;
    let page = Alarm::new(CROSS_REGION_LAG).time_to_page(blueprint)?;
    let written = monitoring
        .alerts
        .get(CROSS_REGION_LAG.name)
        .cloned()
        .unwrap_or_default();
    let rpo = blueprint
        .targets(
            &cluster.spec.objectives,
            cluster.spec.tier.as_ref(),
            Some(Scenario::RegionLoss),
        )
        .rpo;
    let latency = page_latency(
        monitoring.interval,
        written.hold.unwrap_or(CROSS_REGION_LAG.hold),
        Severity::Critical,
    );
    let derived = rpo
        .filter(|rpo| rpo.millis() > 0)
        .map_or(Duration::from_secs(30), |rpo| lag_threshold(rpo, latency).0);
    let pages_at = Millis(
        written
            .above
            .unwrap_or(derived)
            .millis()
            .saturating_add(page.time.worst.0),
    );
    Some(LagWatch {
        alert: CROSS_REGION_LAG.name,
        pages_at,
    })
}

/// The lag of the copy in another region. It is unknown unless the blueprint or a vendor states it.
fn region_lag(cluster: &SystemPart<'_, Postgres>) -> Derivation {
    if let Some(store) = cluster.blueprint.managed_store(&cluster.item) {
        return managed::region_lag(cluster, &store);
    }
    let mut lag = cluster.constant_term(constant::REGION_LAG);
    if lag.time.bound == Bound::Unknown && cluster.is_self_hosted() {
        lag.watch = lag_watch(cluster);
        // Commits do not wait for the other region, so an RPO of zero fails whatever the lag is.
        lag.is_never_zero = true;
    }
    lag.into()
}

pub(crate) fn database_loss(cluster: &SystemPart<'_, Postgres>, lost: &[&Region]) -> Derivation {
    let mut living = cluster
        .blueprint
        .regions
        .iter()
        .filter(|region| lost.iter().all(|gone| gone.name != region.name));
    if living.any(|region| cluster.role(region).is_some()) {
        return region_lag(cluster).requiring([standby::remote_standby(cluster)]);
    }
    if let Some(replica) = BackupReplica::needed_after(LostRegions::new(cluster.blueprint, lost), &cluster.item) {
        let own =
            managed::backup_age(cluster, &replica.store).then(cluster.constant_term(constant::BACKUP_REPLICATION));
        return super::hosted::region_loss(cluster, lost)
            .filter(|dumps| dumps.time < own.time)
            .unwrap_or(own);
    }
    if let Some(loss) = super::hosted::region_loss(cluster, lost) {
        return loss;
    }
    if !cluster.is_self_hosted() {
        return managed::without_copy(cluster).unwrap_or_else(|| unlocated_backups(cluster));
    }
    surviving_backup(cluster, lost).0
}

/// The data loss of a self-hosted database's best backup. If hagen does not render that backup, its restore is
/// returned too, because the recovery has no step for it.
pub(super) fn surviving_backup(
    cluster: &SystemPart<'_, Postgres>,
    lost: &[&Region],
) -> (Derivation, Option<Derivation>) {
    let fault = VolumeFault::Regions(LostRegions::new(cluster.blueprint, lost));
    let existing = ExistingBackups::new(cluster.blueprint, cluster, fault);
    let to = cluster.spec.backup.as_ref().map_or(&[][..], |backup| &backup.to);
    let loss = match existing.local_archive() {
        Some(need) => backup::archive_loss(cluster).requiring([need]),
        None => backup::loss_off_site(cluster, to, lost, backup::archive_loss(cluster)),
    };
    match existing.better_backup(&loss) {
        Some(copy) => (copy.loss, Some(copy.work)),
        None => (loss, None),
    }
}

/// The loss of a database that has no declared copy elsewhere, and whose provider may keep its backups anywhere.
fn unlocated_backups(cluster: &SystemPart<'_, Postgres>) -> Derivation {
    let at = cluster.field_path("crossRegion");
    let reason = "no replica or backup is declared outside the lost region, and the location of the provider's \
                  backups is unknown";
    let fix = format!("name the region of a replica in `{at}.to`, or send dumps to another region");
    backup::unrestorable(RecoveryResource::Backup.unknown(&at, reason, fix)).into()
}

pub(crate) fn redis_loss(store: &SystemPart<'_, Redis>, lost: &[&Region]) -> Option<Derivation> {
    if let Some(own) = store
        .blueprint
        .managed_store(&store.item)
        .filter(|_| backup::keeps_data(store))
    {
        let mut living = store
            .blueprint
            .regions
            .iter()
            .filter(|it| lost.iter().all(|gone| gone.name != it.name));
        if own.is_replicated() && living.any(|region| own.in_region(region)) {
            return Some(managed::region_lag(store, &own));
        }
        if let Some(loss) = managed::without_copy(store) {
            return Some(loss);
        }
    }
    let to = store.spec.backup.as_ref().map_or(&[][..], |backup| &backup.to);
    backup::snapshot_loss(store).map(|loss| backup::loss_off_site(store, to, lost, loss))
}

/// Whether a loss is that of a promoted copy, and not that of a restore.
pub(super) fn is_promoted(loss: &Derivation) -> bool {
    loss.requirements()
        .any(|need| need.resource == RecoveryResource::Standby)
}

pub(super) fn copy_notes(cluster: &Postgres, loss: &Derivation) -> Vec<String> {
    let logical = "A logical subscriber lacks sequences and schema changes, whatever its lag.";
    let unlimited = "Nothing limits the lag. The data loss is whatever has not reached the other region at the time \
                     of the failure.";
    let notes = [
        standby::is_logical(cluster).then_some(logical),
        is_promoted(loss).then_some(unlimited),
    ];
    notes.into_iter().flatten().map(str::to_owned).collect()
}

/// The needs of the promotion or restore behind a loss. Redis and brokers can start empty, so they have none.
pub(super) fn copy_needs(blueprint: &Blueprint, item: &str, loss: &Derivation) -> Vec<Requirement> {
    let mut needs: Vec<Requirement> = loss.requirements().cloned().collect();
    match ItemRef::parse(item) {
        Some(ItemRef::Postgres(name)) if !needs.is_empty() => {
            let cluster = blueprint.postgres.iter().find(|cluster| cluster.name == name);
            needs.extend(if is_promoted(loss) {
                cluster.and_then(|cluster| standby::subscriber_requirement(blueprint, cluster))
            } else {
                cluster.and_then(undersized_volume)
            });
            if let Some(cluster) = cluster.filter(|cluster| cluster.spec.backup.is_some() && !is_promoted(loss)) {
                needs.extend(restore_doubts(blueprint, cluster));
            }
            needs
        }
        Some(ItemRef::Storage(_)) => needs,
        _ => Vec::new(),
    }
}

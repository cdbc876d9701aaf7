//! The loss of a backup store.

use super::backup::{intact_data, keeps_data, unrestorable};
use super::case::{Effect, FaultCase};
use super::restores::{other_postgres_restore, postgres_restore, redis_restore};
use super::storage::bucket_restore;
use super::system::{System, SystemPart};
use crate::assess::derivation::{Derivation, Term};
use crate::assess::requirement::RecoveryResource::Backup;
use crate::blueprint::raw::{ObjectStorage, Reference};
use crate::blueprint::{Postgres, Redis};
use crate::path;

/// What the loss of a backup destination means for one datastore that backs up to it.
struct DestinationLoss {
    /// The datastore's reference, such as `postgres.main`.
    item: String,
    /// The effect while the datastore's own data is intact.
    immediate: Effect,
    /// The restore from another backup if that data is damaged, too. `None` if there is no other backup.
    restore: Option<Effect>,
}

/// Two cases for each backup destination: its loss, and damaged data as a second failure on top of that loss.
///
/// The loss alone causes no immediate outage, because no request waits for a backup. The scenario `full-disk` covers
/// the WAL that piles up. Only the second case shows which datastores have no other backup to restore.
pub(crate) fn destination_loss_cases(system: &System<'_>) -> Vec<FaultCase> {
    let mut cases = Vec::new();
    for name in system.blueprint.spec.backup.keys() {
        let destination = format!("backup.{name}");
        let postgres = system
            .postgres()
            .filter_map(|cluster| loss_for_postgres(&cluster, &destination));
        let redis = system.redis().filter_map(|store| loss_for_redis(&store, &destination));
        let buckets = system
            .storage()
            .filter_map(|bucket| loss_for_bucket(&bucket, &destination));

        let mut immediate_effects = Vec::new();
        let mut damage_effects = Vec::new();
        for loss in postgres.chain(redis).chain(buckets) {
            let after_damage = loss.restore.unwrap_or_else(|| unrestorable_effect(name.as_str()));
            immediate_effects.push((loss.item.clone(), loss.immediate));
            damage_effects.push((loss.item, after_damage));
        }

        cases.push(FaultCase::new("the destination is lost", immediate_effects).with_subject(&destination));
        cases.push(FaultCase::second_failure("data is damaged, too", damage_effects).with_subject(&destination));
    }
    cases
}

fn loss_for_postgres(cluster: &SystemPart<'_, Postgres>, destination: &str) -> Option<DestinationLoss> {
    let backup = cluster.spec.backup.as_ref()?;
    if !lists_destination(&backup.to, destination) {
        return None;
    }

    // If the destination holds only logical dumps, the provider's own backups remain, and no WAL waits to be archived.
    let holds_only_dumps = cluster.spec.logical_dumps().is_some();
    let has_other_backup = holds_only_dumps || backup.to.len() > 1;
    let mut immediate = uninterrupted_effect();
    if !holds_only_dumps {
        immediate = immediate
            .note("WAL piles up on the primary until the destination returns or you remove it; see full-disk.");
    }
    if cluster.uses_cnpg() && !cluster.blueprint.merged_cluster(cluster).has_archive_hook() {
        immediate = immediate.note(
            "A failover in that time waits for the destination, so its estimate does not hold. To prevent that, remove \
             `pods` from `kubernetes.keep`, and set no PYTHONPATH in `kubernetes` (F-CN-134).",
        );
    }

    Some(DestinationLoss {
        item: cluster.item.clone(),
        immediate,
        restore: has_other_backup
            .then(|| postgres_restore(cluster, false))
            .or_else(|| other_postgres_restore(cluster)),
    })
}

fn loss_for_redis(store: &SystemPart<'_, Redis>, destination: &str) -> Option<DestinationLoss> {
    let backup = store.spec.backup.as_ref()?;
    if !lists_destination(&backup.to, destination) {
        return None;
    }

    let has_other_backup = backup.to.len() > 1;
    Some(DestinationLoss {
        item: store.item.clone(),
        immediate: uninterrupted_effect().with_loss(keeps_data(store).then(intact_data)),
        restore: has_other_backup.then(|| redis_restore(store, false)),
    })
}

fn loss_for_bucket(bucket: &SystemPart<'_, ObjectStorage>, destination: &str) -> Option<DestinationLoss> {
    if !lists_destination(&bucket.to, destination) {
        return None;
    }

    // A versioned bucket can be restored from the previous versions of its own objects.
    let has_other_backup = bucket.versions.is_some() || bucket.to.len() > 1;
    Some(DestinationLoss {
        item: bucket.item.clone(),
        immediate: uninterrupted_effect(),
        restore: has_other_backup.then(|| bucket_restore(bucket)),
    })
}

fn lists_destination(references: &[Reference], destination: &str) -> bool {
    references.iter().any(|reference| reference.as_str() == destination)
}

/// No outage and no data loss.
fn uninterrupted_effect() -> Effect {
    Effect::new(Term::zero_time("no request waits for a backup", "X-PG-1")).with_loss(intact_data())
}

/// An unbounded outage and data loss, because the destination with this name held the only backup.
fn unrestorable_effect(name: &str) -> Effect {
    let field = path!["backup", name];
    let need = Backup.lost(&field, "no other destination has a backup", "add a destination");
    let failed_restore = Derivation::from(unrestorable(need));
    Effect::new(failed_restore.clone()).with_loss(failed_restore)
}

//! The restore of a store whose data is damaged, or that has no member left.

use super::backup::{archive_loss, keeps_data, snapshot_loss};
use super::case::{Effect, FaultCase};
use super::commits::leaderless_alarm;
use super::decision::{restore_or_repair, time_to_decide};
use super::lost_replicas::Hit;
use super::managed;
use super::system::{System, SystemPart};
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::requirement::{RecoveryResource, Requirement, RequirementStatus};
use crate::assess::survival::backup::{self, provider_retention, retention_requirement};
use crate::assess::survival::existing_backups::ExistingBackups;
use crate::assess::survival::volumes::VolumeFault;
use crate::assess::time::Bound;
use crate::assess::{dump, guided};
use crate::blueprint::offer::Days;
use crate::blueprint::raw::Reference;
use crate::blueprint::{Postgres, Redis, Region};

const DAMAGE: &str = "data is damaged or deleted";
const UNNOTICED: &str = "The outage is measured from the first failing request, and the data loss up to the time of \
    the damage. A restore in place also drops all later writes.";

/// A restore needs everything that its data loss rests on.
pub(super) fn restore_effect(decided: Derivation, work: Derivation, loss: Derivation) -> Effect {
    Effect::new(decided.then(work.requiring(loss.requirements().cloned()))).with_loss(loss)
}

/// A restore to a point in time.
pub(super) fn postgres_restore(cluster: &SystemPart<'_, Postgres>, is_newest_backup_unusable: bool) -> Effect {
    let blueprint = cluster.blueprint;
    let decided = time_to_decide(cluster);
    let loss = archive_loss(cluster);
    let own = cluster.spec.backup.as_ref().map(|backup| backup.retention());
    let policy = blueprint
        .merged_cluster(cluster)
        .block
        .object_store
        .spec
        .field("retentionPolicy");
    let field = if policy.is_null() {
        "backup.retention"
    } else {
        "kubernetes.objectStore.spec.retentionPolicy"
    };
    let own = retention_requirement(blueprint, &cluster.field_path(field), own, decided.worst());
    let (work, loss, kept) = match blueprint.managed_store(&cluster.item) {
        Some(store) => {
            let kept = provider_retention(blueprint, &store);
            let kept = retention_requirement(blueprint, &store.retention_field(), kept, decided.worst());
            match dump::rebuild_time(blueprint, cluster).zip(dump::data_loss(blueprint, cluster)) {
                // Only a dump may reach back far enough.
                Some((work, loss)) if kept.is_unmet() && own.status <= kept.status => (work, loss, own),
                Some(_) | None => (managed::restore_time(cluster), loss, kept),
            }
        }
        None if cluster.is_self_hosted() => (
            guided::guided_time(blueprint, cluster, is_newest_backup_unusable).unwrap_or_else(|| loss.clone()),
            loss,
            own,
        ),
        None => (managed::restore_time(cluster), loss, own),
    };
    let loss = with_retention(loss, kept);
    let effect = match ExistingBackups::new(blueprint, cluster, VolumeFault::Corruption).better_backup(&loss) {
        Some(copy) => restore_effect(decided, copy.work, copy.loss),
        None => restore_effect(decided, work, loss),
    };
    effect.note(UNNOTICED)
}

/// A restore from a backup that hagen does not render, if the database has one.
pub(super) fn other_postgres_restore(cluster: &SystemPart<'_, Postgres>) -> Option<Effect> {
    let copy = ExistingBackups::new(cluster.blueprint, cluster, VolumeFault::Corruption).other_backup()?;
    Some(restore_effect(time_to_decide(cluster), copy.work, copy.loss))
}

/// The retention matters only for backups that are made.
fn with_retention(loss: Derivation, kept: Requirement) -> Derivation {
    let is_made = loss.requirements().all(|need| need.status != RequirementStatus::Lost);
    loss.requiring(is_made.then_some(kept))
}

/// Whether the rendered Terraform exports a store, so that people can import it again.
fn is_exported(store: &SystemPart<'_, Redis>) -> bool {
    store.spec.backup.is_some() && store.blueprint.spec.creates_memorystore(&store.spec)
}

/// The outage of any damaged Redis without a usable backup. Emptying it ends the outage, and loses the data.
pub(super) fn emptying_time<T>(store: &SystemPart<'_, T>) -> Derivation {
    let work = store
        .constant_term(constant::REDIS_RESTORE)
        .with_description("the on-call engineer empties the Redis, because nothing can be restored");
    time_to_decide(store).then(work)
}

/// The restore of a Redis under `redis`. Without a usable snapshot, it is emptied.
pub(super) fn redis_restore(store: &SystemPart<'_, Redis>, is_newest_backup_unusable: bool) -> Effect {
    let work = if store.is_self_hosted() || is_exported(store) {
        store.constant_term(constant::REDIS_RESTORE).into()
    } else {
        managed::restore_time(store)
    };
    let own = store.spec.backup.as_ref().map(|backup| backup.retention);
    let provider = store.blueprint.managed_store(&store.item).filter(|managed| {
        !matches!(managed.vendor.offer().backups, Days::None) && (managed.vendor.is_aws() || own.is_none())
    });
    let (at, kept) = match provider {
        Some(managed) => (managed.retention_field(), managed.retention()),
        None => (store.field_path("backup.retention"), own),
    };
    let decided = time_to_decide(store);
    let kept = retention_requirement(store.blueprint, &at, kept, decided.worst());
    let loss = snapshot_loss(store).map(|loss| {
        if is_newest_backup_unusable {
            loss.clone().then(loss)
        } else {
            loss
        }
    });
    let loss = loss.map(|loss| with_retention(loss, kept));
    let is_emptied = store.is_self_hosted() && loss.iter().any(|loss| loss.time.bound == Bound::Unbounded);
    let outage = if is_emptied {
        emptying_time(store)
    } else {
        decided.then(work)
    };
    Effect::new(outage).with_loss(loss).note(UNNOTICED)
}

pub(crate) fn corruption_cases(system: &System<'_>) -> Vec<FaultCase> {
    let cases = |item: &str, effect: &dyn Fn(bool) -> Effect| {
        let effect = |is_newest_backup_unusable| [(item.to_owned(), effect(is_newest_backup_unusable))];
        [
            FaultCase::new(DAMAGE, effect(false)),
            FaultCase::second_failure("the newest full backup is bad", effect(true)),
        ]
        .map(|case| case.with_subject(item))
    };
    let clusters = system
        .postgres()
        .flat_map(|cluster| cases(&cluster.item, &|bad| postgres_restore(&cluster, bad)));
    clusters
        .chain(
            system
                .redis()
                .filter(|store| keeps_data(store) || is_exported(store))
                .flat_map(|store| cases(&store.item, &|bad| redis_restore(&store, bad))),
        )
        .collect()
}

/// Damaged data in one database.
pub(crate) fn damage_case(system: &System<'_>, name: &str) -> FaultCase {
    let damaged = system.postgres().filter(|cluster| cluster.name == name);
    FaultCase::new(
        DAMAGE,
        damaged.map(|cluster| (cluster.item.clone(), postgres_restore(&cluster, false))),
    )
}

/// The needs of a restore after the machines of a self-hosted store are lost. `None` if no zone is left for it.
pub(super) fn replacement_needs<T>(
    store: &SystemPart<'_, T>,
    region: &Region,
    hit: Hit<'_>,
    to: &[Reference],
) -> Option<Vec<Requirement>> {
    if matches!(hit, Hit::Zones(lost) if region.spec.zones.iter().all(|zone| lost.contains(&zone.as_str()))) {
        return None;
    }
    let machine =
        RecoveryResource::Capacity.assumed(&store.at, "a machine with room for the restored datastore is ready");
    Some(
        [machine]
            .into_iter()
            .chain(backup::outlives_machines(store.blueprint, to))
            .collect(),
    )
}

/// The loss of every member of a self-hosted database.
pub(super) fn memberless_effect(cluster: &SystemPart<'_, Postgres>, hit: Hit<'_>, repair: Term) -> Effect {
    let to = cluster.spec.backup.as_ref().map_or(&[][..], |backup| &backup.to);
    let (fault, lost_zones) = hit.volume_fault();
    let mut existing = ExistingBackups::new(cluster.blueprint, cluster, fault);
    existing.lost_zones = lost_zones;

    let place = existing
        .local_archive()
        .or_else(|| backup::outlives_machines(cluster.blueprint, to));
    let loss = archive_loss(cluster).requiring(place);
    let (work, loss) = match existing.better_backup(&loss) {
        Some(copy) => (Some(copy.work), copy.loss),
        None => (guided::guided_time(cluster.blueprint, cluster, false), loss),
    };
    let work = work
        .zip(replacement_needs(cluster, cluster.region, hit, to))
        .map(|(work, needs)| work.requiring(loss.requirements().cloned().chain(needs)));
    let outage = cluster
        .time_to_respond(leaderless_alarm(cluster))
        .then(restore_or_repair(cluster, work, repair));
    Effect::new(outage).with_loss(loss)
}

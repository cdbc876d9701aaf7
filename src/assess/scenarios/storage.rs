//! The effects of corruption and region loss on buckets.

use super::backup::{loss_off_site, unrestorable};
use super::case::{Effect, FaultCase};
use super::decision::time_to_decide;
use super::restores::restore_effect;
use super::system::{RegionRecovery, System, SystemPart};
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::requirement::RecoveryResource;
use crate::assess::survival::backup::retention_requirement;
use crate::assess::time::{Bound, Time};
use crate::blueprint::raw::{ObjectStorage, ObjectStorageKind};
use crate::blueprint::storage::is_cloud_region;
use crate::blueprint::{Blueprint, Region};
use crate::plan::alerts::time::longest_gap;
use crate::plan::backups::all_backups;

type BucketPart<'a> = SystemPart<'a, ObjectStorage>;

fn total_loss(bucket: &BucketPart<'_>, why: &str, field: &str) -> Effect {
    let field = if bucket.kind == ObjectStorageKind::Supabase {
        "to"
    } else {
        field
    };
    let at = bucket.field_path(field);
    let term = unrestorable(RecoveryResource::Backup.lost(
        &at,
        why,
        format!("set `{at}` to keep a replica or backup that survives"),
    ));
    Effect::new(term.clone()).with_loss(Derivation::from(term))
}

/// The data loss of a restore from the latest scheduled copy.
pub(super) fn copy_loss(bucket: &BucketPart<'_>) -> Option<Derivation> {
    let schedule = bucket.copy.as_ref()?;
    let ages = Term::new(
        "copy",
        "the last backup lacks the latest writes",
        Time::up_to(longest_gap(schedule)),
        "the longest gap in the schedule (X-PG-2)",
    );
    Some(
        ages.with_input(&bucket.field_path("copy"), schedule)
            .then(bucket.constant_term(constant::BUCKET_COPY)),
    )
}

fn replication_lag(bucket: &BucketPart<'_>) -> Derivation {
    let what = "the provider copies the newest objects to the other region";
    match bucket.replicate_within {
        Some(time) => Term::new("replication", what, Time::up_to(time), "F-MS-11, F-MS-170")
            .with_input(&bucket.field_path("replicateWithin"), time)
            .into(),
        None => bucket
            .constant_term(constant::BUCKET_REPLICATION)
            .with_description(what)
            .into(),
    }
}

/// A restore of damaged objects, from their versions or from a copy.
pub(super) fn bucket_restore(bucket: &BucketPart<'_>) -> Effect {
    let blueprint = bucket.blueprint;
    let decided = time_to_decide(bucket);
    let versions = bucket.versions.map(|time| {
        let at = bucket.field_path("versions");
        let kept = retention_requirement(blueprint, &at, Some(time), decided.worst());
        Derivation::from(
            Term::zero_time("previous versions are kept", "F-MS-171")
                .with_input(&at, time)
                .requiring([kept]),
        )
    });
    let copies =
        copy_loss(bucket).map(|loss| {
            let sets = all_backups(blueprint).filter(|set| set.origin == bucket.at);
            let longest = sets.max_by_key(|set| set.retention);
            loss.requiring(longest.map(|set| {
                retention_requirement(blueprint, &set.retention_field, Some(set.retention), decided.worst())
            }))
        });
    match versions.into_iter().chain(copies).min_by_key(|loss| loss.time) {
        Some(loss) => restore_effect(decided, bucket.constant_term(constant::BUCKET_RESTORE).into(), loss),
        None => total_loss(
            bucket,
            "it keeps no versions and has no backup, so nothing can be restored",
            "versions",
        ),
    }
}

pub(crate) fn corruption_cases(system: &System<'_>) -> Vec<FaultCase> {
    let case = |bucket: BucketPart<'_>| {
        let effect = bucket_restore(&bucket);
        FaultCase::new("objects are damaged or deleted", [(bucket.item.clone(), effect)]).with_subject(&bucket.item)
    };
    system.storage().map(case).collect()
}

/// Whether Cloud Storage keeps it in several regions under one name.
fn is_spread(blueprint: &Blueprint, bucket: &ObjectStorage) -> bool {
    bucket.kind == ObjectStorageKind::Gcs
        && (bucket.replicate_to.is_some() || !is_cloud_region(bucket.home_region(blueprint)))
}

fn after_loss(bucket: &BucketPart<'_>, lost: &[&Region], recovery: &RegionRecovery) -> Option<Effect> {
    let is_lost = |name: &str| lost.iter().any(|region| region.is_called(name));
    let home = bucket.home_region(bucket.blueprint);
    let replica = bucket.replicate_to.as_deref();
    if is_spread(bucket.blueprint, bucket) {
        if is_lost(home) && replica.is_some_and(is_lost) {
            return Some(total_loss(bucket, "both regions of the bucket are lost", "replicateTo"));
        }
        // A multi-region may keep the newest objects in any of its regions.
        let is_hit = replica.is_none_or(|replica| is_lost(home) || is_lost(replica));
        return is_hit.then(|| {
            Effect::new(Term::zero_time("the bucket answers from another region", "F-MS-170"))
                .with_loss(replication_lag(bucket))
        });
    }
    if !is_lost(home) {
        return None;
    }
    if replica.is_some_and(|replica| !is_lost(replica)) {
        // Only a failover rolls the services out with the replica's name. Otherwise people do that alone.
        let outage = if lost.iter().any(|region| region.is_primary()) {
            recovery.serves.clone()
        } else {
            time_to_decide(bucket).then(bucket.constant_term(constant::BUCKET_SWITCH))
        };
        let note =
            "The newest objects are missing in the replica. They return with their region, unless it is destroyed.";
        return Some(Effect::new(outage).with_loss(replication_lag(bucket)).note(note));
    }
    let loss = copy_loss(bucket).map(|loss| loss_off_site(bucket, &bucket.to, lost, loss));
    Some(match loss.filter(|loss| loss.time.bound != Bound::Unbounded) {
        Some(loss) => Effect::new(
            recovery
                .serves
                .clone()
                .then(bucket.constant_term(constant::BUCKET_RESTORE)),
        )
        .with_loss(loss),
        None => total_loss(
            bucket,
            "the bucket has no replica or backup outside the lost region",
            "replicateTo",
        ),
    })
}

/// The buckets that the loss of these regions hits.
pub(crate) fn region_effects(
    system: &System<'_>,
    lost: &[&Region],
    recovery: &RegionRecovery,
) -> Vec<(String, Effect)> {
    system
        .storage()
        .filter_map(|bucket| Some((bucket.item.clone(), after_loss(&bucket, lost, recovery)?)))
        .collect()
}

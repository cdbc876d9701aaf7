//! Stage edits to the buckets of `storage`.

use super::edit::StageEditor;
use super::names::RegionMove;
use crate::blueprint::raw::{ObjectStorage, ObjectStorageKind};
use crate::blueprint::region_names::replace_word;
use crate::blueprint::storage::provider_region;
use crate::blueprint::{Region, residency};

/// A bucket without `region` lies in the primary region. It must not follow that role into another root module.
pub(crate) fn pin_buckets(edit: &mut StageEditor<'_>) {
    let blueprint = edit.blueprint;
    for (name, bucket) in &blueprint.spec.storage {
        if bucket.region.is_none() && bucket.kind != ObjectStorageKind::Supabase {
            edit.set(&format!("storage.{name}.region"), bucket.home_region(blueprint));
        }
    }
}

/// A bucket and its replica, after one of the two was lost with its region.
struct BrokenBucketPair<'a> {
    lost_bucket: &'a str,
    surviving_bucket: &'a str,
    /// The provider's name for the region of the surviving bucket.
    surviving_region: &'a str,
}

/// Edits the buckets of `storage` for the loss of a region. `new` is the region that replaces it, if the stage has one.
///
/// If a bucket was lost, its replica takes its place, because the services would otherwise keep calling the lost
/// region. The surviving bucket of a pair then replicates to the new region, or stops replicating. Two problems that
/// hagen cannot solve get a note: a lost bucket without a replica, and a new region where data may not be kept.
pub(crate) fn replace_buckets(edit: &mut StageEditor<'_>, lost: &Region, new: Option<&Region>) {
    let blueprint = edit.blueprint;
    for (name, bucket) in &blueprint.spec.storage {
        replace_bucket(edit, name.as_str(), bucket, lost, new);
    }

    if let Some(new) = new {
        note_residency_violation(edit, new);
    }
}

fn replace_bucket(edit: &mut StageEditor<'_>, name: &str, bucket: &ObjectStorage, lost: &Region, new: Option<&Region>) {
    let blueprint = edit.blueprint;
    let path = |field: &str| format!("storage.{name}.{field}");
    let source_bucket = bucket.bucket_name(name);
    let source_region = bucket.home_region(blueprint);

    let replica = bucket.replicate_to.as_deref().zip(bucket.replica_bucket.as_deref());
    let Some((replicate_to, replica_bucket)) = replica else {
        if lost.is_called(source_region) && needs_replica_bucket(bucket) {
            edit.notes.add_guessed(format!(
                "`storage.{name}` stays in {source_region}, because it has no replica: calls fail while it is down."
            ));
        }
        return;
    };

    let replica_region = provider_region(blueprint, replicate_to);
    let pair = if lost.is_called(source_region) {
        BrokenBucketPair {
            lost_bucket: source_bucket,
            surviving_bucket: replica_bucket,
            surviving_region: replica_region,
        }
    } else if lost.is_called(replica_region) {
        BrokenBucketPair {
            lost_bucket: replica_bucket,
            surviving_bucket: source_bucket,
            surviving_region: source_region,
        }
    } else {
        return;
    };

    if pair.surviving_bucket != source_bucket {
        let why = format!("this replica in {} survives", pair.surviving_region);
        edit.set_derived(&path("bucket"), pair.surviving_bucket, &why);
        edit.set(&path("region"), pair.surviving_region);
    }

    // A replica in the region of the surviving bucket would be lost together with that bucket.
    if let Some(to) = new
        && to.aws_region() != pair.surviving_region
    {
        edit.set(&path("replicateTo"), to.aws_region());
        let replica_name = guess_replica_name(&pair, RegionMove { from: lost, to });
        let why = "it needs a new replica; S3 copies the existing objects only with Batch Replication";
        edit.set_guessed(&path("replicaBucket"), replica_name, why);
    } else {
        for field in ["replicateTo", "replicaBucket", "replicateWithin"] {
            edit.remove(&path(field));
        }
    }
}

/// Whether a bucket depends on a second bucket to survive its region. With `replicateTo`, Cloud Storage keeps one
/// bucket in both regions. Supabase Storage is part of its project and has no region of its own.
fn needs_replica_bucket(bucket: &ObjectStorage) -> bool {
    let is_dual_region = bucket.kind == ObjectStorageKind::Gcs && bucket.replicate_to.is_some();
    !is_dual_region && bucket.kind != ObjectStorageKind::Supabase
}

/// Guesses the name of the replica in the new region. If us-west-2 replaces us-east-1 and the surviving bucket is in
/// eu-west-1, the first of these patterns that fits applies:
///
/// ```text
/// lost bucket       surviving bucket  new replica
/// images-us-east-1  (any)             images-us-west-2
/// images            spare-eu-west-1   spare-us-west-2
/// images            spare             images-us-west-2
/// ```
fn guess_replica_name(pair: &BrokenBucketPair<'_>, change: RegionMove<'_>) -> String {
    let new_region = change.to.aws_region();
    change
        .map_name(pair.lost_bucket)
        .or_else(|| replace_word(pair.surviving_bucket, pair.surviving_region, new_region))
        .unwrap_or_else(|| format!("{}-{new_region}", pair.lost_bucket))
}

fn note_residency_violation(edit: &mut StageEditor<'_>, new: &Region) {
    let allowed = &edit.blueprint.spec.objectives.residency;
    let is_restricted = !allowed.is_empty();
    if is_restricted && !residency::is_allowed(allowed, &[&new.name, new.aws_region()]) {
        edit.notes.add_guessed(format!(
            "`objectives.residency` does not list {}: choose another region, or get approval to keep data there.",
            new.name
        ));
    }
}

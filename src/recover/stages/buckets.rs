//! Stage edits to the buckets of `storage`.

use super::edit::StageEditor;
use super::names::RegionMove;
use crate::blueprint::raw::ObjectStorageKind;
use crate::blueprint::region_names::replace_word;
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

/// Leads the services to the replica of a lost bucket, and gives a new region a replica of what survives.
pub(crate) fn replace_buckets(edit: &mut StageEditor<'_>, lost: &Region, new: Option<&Region>) {
    let blueprint = edit.blueprint;
    for (name, bucket) in &blueprint.spec.storage {
        let at = |field: &str| format!("storage.{name}.{field}");
        let own = bucket.bucket_name(name.as_str());
        let home = bucket.home_region(blueprint);
        let Some((region, replica)) = bucket.replicate_to.as_deref().zip(bucket.replica_bucket.as_deref()) else {
            let is_spread = bucket.kind == ObjectStorageKind::Gcs && bucket.replicate_to.is_some();
            if lost.is_called(home) && !is_spread && bucket.kind != ObjectStorageKind::Supabase {
                edit.notes.add_guessed(format!(
                    "`storage.{name}` stays in {home}, because it has no replica: calls fail while it is down."
                ));
            }
            continue;
        };
        let region = blueprint.region(region).map_or(region, Region::aws_region);
        let (gone, left, left_in) = match (lost.is_called(home), lost.is_called(region)) {
            (true, _) => (own, replica, region),
            (_, true) => (replica, own, home),
            _ => continue,
        };
        if left != own {
            edit.set_derived(&at("bucket"), left, &format!("this replica in {left_in} survives"));
            edit.set(&at("region"), left_in);
        }
        let Some(to) = new.filter(|new| new.aws_region() != left_in) else {
            for field in ["replicateTo", "replicaBucket", "replicateWithin"] {
                edit.remove(&at(field));
            }
            continue;
        };
        edit.set(&at("replicateTo"), to.aws_region());
        let named = RegionMove { from: lost, to }
            .map_name(gone)
            .or_else(|| replace_word(left, left_in, to.aws_region()));
        let why = "it needs a new replica; S3 copies the existing objects only with Batch Replication";
        edit.set_guessed(
            &at("replicaBucket"),
            named.unwrap_or_else(|| format!("{gone}-{}", to.aws_region())),
            why,
        );
    }
    let allowed = &blueprint.spec.objectives.residency;
    if let Some(new) =
        new.filter(|new| !allowed.is_empty() && !residency::is_allowed(allowed, &[&new.name, new.aws_region()]))
    {
        edit.notes.add_guessed(format!(
            "`objectives.residency` does not list {}: choose another region, or get approval to keep data there.",
            new.name
        ));
    }
}

//! A bucket and all its replicas and backups are in one region.
//!
//! # What it finds
//! The system must survive the loss of a region, and an entry of `storage` has no replica and no backup outside that region.
//!
//! # Why it matters
//! After a failover, the databases refer to objects that nobody can read.
//!
//! # Example
//! ```yaml
//! storage:
//!   images: {kind: s3, bucket: shop-images, region: us-east-1, versions: 30d}
//! ```
//!
//! # Fix
//! Set `replicateTo`, and for S3 also `replicaBucket`. For Supabase Storage, copy to a destination in another region.
//!
//! # Source
//! R-BK-04, R-BK-21.

use super::locations::{must_survive, sole_region};
use crate::blueprint::raw::ObjectStorageKind;
use crate::blueprint::{ItemRef, storage};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "BK171",
    name: "bucket-lost-with-its-region",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &["storage.*.region", "storage.*.replicateTo", "storage.*.to"],
    check: Check::Blueprint(find_buckets_in_one_region),
};

fn find_buckets_in_one_region(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for (name, bucket) in &blueprint.spec.storage {
        let places = storage::bucket_locations(blueprint, name.as_str(), bucket);
        let Some(region) = sole_region(blueprint, &places) else {
            continue;
        };
        if !must_survive(blueprint, Some(&ItemRef::Storage(name.as_str()).to_string())) {
            continue;
        }
        let fix = match bucket.kind {
            ObjectStorageKind::Supabase => "copy it to a destination in another region, with `copy` and `to`",
            ObjectStorageKind::Gcs => "set `replicateTo`",
            ObjectStorageKind::S3 => "set `replicateTo` and `replicaBucket`",
        };
        findings.push(
            RULE.finding(
                Place::Key(path!["storage", name]),
                format!("the bucket `{name}` is lost with `{}`", region.name),
            )
            .because("it has no replica or backup in another region (R-BK-04)")
            .fix(fix),
        );
    }
}

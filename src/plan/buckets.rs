//! Prerequisites for the buckets of `storage`.

use super::calls;
use crate::blueprint::ItemRef;
use crate::blueprint::raw::{ObjectStorage, ObjectStorageKind};
use crate::blueprint::{Blueprint, identity::IamRoleArn};
use crate::document::Path;
use crate::path;

/// Whether a rendered root module creates the bucket.
fn is_terraformed(blueprint: &Blueprint, bucket: &ObjectStorage) -> bool {
    match bucket.kind {
        ObjectStorageKind::S3 => blueprint.spec.platform.aws.is_some(),
        ObjectStorageKind::Gcs => blueprint.spec.platform.google.is_some(),
        ObjectStorageKind::Supabase => false,
    }
}

/// Each prerequisite with its field.
pub(super) fn bucket_prerequisites(blueprint: &Blueprint) -> Vec<(Path, String)> {
    let account = blueprint.spec.platform.aws.as_ref().map(|aws| aws.account.as_str());
    let mut all = Vec::new();
    for (name, bucket) in &blueprint.spec.storage {
        let at = path!["storage", name];
        let own = bucket.bucket_name(name.as_str());
        if !is_terraformed(blueprint, bucket) {
            let versions = bucket
                .versions
                .map(|time| format!(" It keeps replaced and deleted objects for {time:#}."));
            let within = bucket
                .replicate_within
                .map(|time| format!(" within {time:#}"))
                .unwrap_or_default();
            let replica = bucket
                .replicate_to
                .as_ref()
                .map(|to| format!(" It is replicated to {to}{within}."));
            let settings: String = versions.into_iter().chain(replica).collect();
            all.push((
                at.clone(),
                format!("The bucket {own} in {}.{settings}", bucket.home_region(blueprint)),
            ));
        }
        let has_role = |identity: &String| {
            bucket.kind == ObjectStorageKind::S3
                && IamRoleArn::parse(identity).is_some_and(|role| Some(role.account) == account)
        };
        let callers = calls::find_callers(blueprint, &ItemRef::Storage(name.as_str()).to_string());
        let others = callers
            .iter()
            .filter(|(service, _)| !service.spec.workload_identity.as_ref().is_some_and(has_role));
        let others: Vec<&str> = others.map(|(service, _)| service.name.as_str()).collect();
        if !others.is_empty() {
            let text = format!(
                "Access to the bucket {own} for {}, through a workloadIdentity or a key in secrets.",
                others.join(", ")
            );
            all.push((at, text));
        }
    }
    all
}

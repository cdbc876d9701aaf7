//! Buckets in Cloud Storage. One that lies in a single region belongs to that region's root module.

use super::ProjectScope;
use crate::blueprint::units::Duration;
use crate::plan::google::buckets::{self, GcsBucket};
use crate::render::hcl::{Expr, HclBlock};
use crate::render::terraform::roots::{GLOBAL, Roots};

pub(crate) fn add_buckets(scope: ProjectScope<'_>, roots: &mut Roots) {
    for bucket in buckets::gcs_buckets(scope.blueprint) {
        let place = bucket.only_region().unwrap_or(GLOBAL);
        if scope.blueprint.spec.lost_regions.contains_key(place) {
            continue;
        }
        let root = roots.root_mut(place);
        let block = bucket_resource(scope, &bucket);
        root.add_blocks("gcs", "Buckets in Cloud Storage.", &bucket.origin, [block]);
        root.add_note(
            "If one of these buckets contains the Terraform state, create it first with a local state: `terraform \
             apply -target=google_storage_bucket.NAME`. Then add your `gcs` backend, with a `prefix` for each root \
             module, and run `terraform init -migrate-state`.",
        );
    }
}

/// Deletes versions some time after they were replaced. The current one always stays.
fn expiry_rule(kept: Duration, directory: Option<&String>) -> HclBlock {
    let condition = HclBlock::new("condition")
        .set("days_since_noncurrent_time", kept.secs().div_ceil(86_400).max(1))
        .set_optional("matches_prefix", directory.map(|directory| Expr::list([directory])));
    HclBlock::new("lifecycle_rule")
        .nest(HclBlock::new("action").set("type", "Delete"))
        .nest(condition)
}

fn bucket_resource(scope: ProjectScope<'_>, bucket: &GcsBucket<'_>) -> HclBlock {
    let location = match bucket.location.split_once('-').filter(|_| bucket.second.is_some()) {
        Some(("europe", _)) => "eu",
        Some((continent, _)) => continent,
        None => bucket.location,
    };
    let pair = bucket.second.map(|second| {
        HclBlock::new("custom_placement_config").set(
            "data_locations",
            Expr::list([bucket.location, second].map(str::to_uppercase)),
        )
    });
    let protection = bucket.immutable.map(|time| {
        HclBlock::new("retention_policy")
            .with_comment(
                "An administrator can lift this until you lock it. A lock is for ever, so hagen leaves it to you.",
            )
            .set("retention_period", time.secs().to_string())
    });
    let has_versions = bucket.versions.is_some() || !bucket.exports.is_empty();
    scope
        .resource("google_storage_bucket", bucket.name)
        .set("name", bucket.name)
        .set("location", location.to_uppercase())
        .set_optional(
            "rpo",
            (bucket.is_turbo && bucket.second.is_some()).then_some("ASYNC_TURBO"),
        )
        .set("uniform_bucket_level_access", true)
        .set("public_access_prevention", "enforced")
        .set("deletion_policy", "PREVENT")
        .nest_all(pair)
        .nest(HclBlock::new("versioning").set("enabled", has_versions))
        .nest_all(protection)
        .nest_all(bucket.versions.map(|kept| expiry_rule(kept, None)))
        .nest_all(
            bucket
                .exports
                .iter()
                .map(|(directory, kept)| expiry_rule(*kept, Some(directory))),
        )
}

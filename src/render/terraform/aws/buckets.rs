//! Each bucket, in the root module of its region. Resources are named after the bucket, so a replica keeps its address
//! when it takes over.

use super::policy::{self, Account};
use crate::blueprint::Blueprint;
use crate::plan::aws::{self, S3Bucket, S3Store};
use crate::render::hcl::{Expr, HclBlock};
use crate::render::terraform::Roots;

const TITLE: &str = "Buckets in S3.";

pub(super) fn add_buckets(blueprint: &Blueprint, account: Account<'_>, store: &S3Store<'_>, roots: &mut Roots) {
    let holds_state = blueprint.spec.sources.values().any(|source| {
        source.holds == crate::blueprint::raw::SourceContent::TerraformState && source.at == store.origin.to_string()
    });
    for bucket in store.buckets() {
        let Some(place) = aws::module_directory(blueprint, bucket.region) else {
            continue;
        };
        let root = roots.root_mut(&place);
        root.add_blocks("s3", TITLE, &store.origin, bucket_resources(account, store, bucket));
        if let Some(replica) = store.replica.filter(|replica| *replica != bucket) {
            root.add_note(format!(
                "S3 accepts the replication only when the replica exists, so apply the root module of `{}` first. \
                 Apply the global one, which has the role, before anything writes. Objects from before then need S3 \
                 Batch Replication.",
                aws::module_directory(blueprint, replica.region)
                    .as_deref()
                    .unwrap_or(replica.region)
            ));
        }
        if let Some(days) = store.lock_days {
            root.add_note(format!(
                "Nobody can delete a version in `{}` for {days} days, not even the root user.",
                bucket.name
            ));
        }
        if store.has_versions() && store.version_days.is_none() {
            root.add_note(format!(
                "`{}` keeps deleted objects for ever. Set `{}.retention` to limit that.",
                bucket.name, store.origin
            ));
        }
        if store.has_key {
            root.add_note(
                "Whoever reads or writes a bucket with a key needs `kms:Decrypt` and `kms:GenerateDataKey` on that \
                 key. The rendered roles have both.",
            );
        }
        if holds_state && bucket == store.own {
            root.add_note(format!(
                "`{}` contains the Terraform state. Create it with a local state, then add the backend and run \
                 `terraform init -migrate-state`.",
                bucket.name
            ));
        }
    }
}

fn enabled_block(block: &str) -> HclBlock {
    HclBlock::new(block).set("status", "Enabled")
}

fn prevent_destroy() -> HclBlock {
    HclBlock::new("lifecycle").set("prevent_destroy", true)
}

fn bucket_resources(account: Account<'_>, store: &S3Store<'_>, bucket: S3Bucket<'_>) -> Vec<HclBlock> {
    let regional = |kind: &str| HclBlock::resource(kind, bucket.name).set("region", bucket.region);
    let role = if bucket == store.own { "" } else { "The replica of " };
    let own = regional("aws_s3_bucket")
        .with_comment(format!("{role}{}", store.origin))
        .set("bucket", bucket.name)
        .nest(prevent_destroy());
    let part = |kind: &str| regional(&format!("aws_s3_bucket_{kind}")).set("bucket", own.attribute("bucket"));
    let private = [
        "block_public_acls",
        "block_public_policy",
        "ignore_public_acls",
        "restrict_public_buckets",
    ]
    .into_iter()
    .fold(part("public_access_block"), |block, setting| block.set(setting, true));
    let arn = policy::bucket_arn(bucket);
    let in_clear = [
        ("Principal", "*".into()),
        ("Resource", Expr::list([arn.clone(), format!("{arn}/*")])),
        (
            "Condition",
            policy::iam_condition("Bool", "aws:SecureTransport", "false"),
        ),
    ];
    let only_tls = part("policy").set(
        "policy",
        policy::policy_document([policy::iam_statement("Deny", &["s3:*"], in_clear)]),
    );
    let mut all = vec![
        own.clone(),
        private.clone(),
        only_tls.set("depends_on", Expr::list([private.reference()])),
    ];
    let mut cipher = HclBlock::new("apply_server_side_encryption_by_default");
    if store.has_key {
        let key = regional("aws_kms_key").set("description", format!("The objects in {}", bucket.name));
        let key = key.set("enable_key_rotation", true).nest(prevent_destroy());
        cipher = cipher
            .set("sse_algorithm", "aws:kms")
            .set("kms_master_key_id", key.attribute("arn"));
        let alias = regional("aws_kms_alias")
            .set("name", policy::key_alias(bucket))
            .set("target_key_id", key.attribute("key_id"));
        all.extend([key, alias]);
    } else {
        cipher = cipher.set("sse_algorithm", "AES256");
    }
    let rule = HclBlock::new("rule")
        .set("bucket_key_enabled", store.has_key)
        .nest(cipher);
    all.push(part("server_side_encryption_configuration").nest(rule));
    let versions = store
        .has_versions()
        .then(|| part("versioning").nest(enabled_block("versioning_configuration")));
    let versioned = |kind: &str| {
        part(kind).set_optional(
            "depends_on",
            versions.as_ref().map(|versioning| Expr::list([versioning.reference()])),
        )
    };
    all.extend(versions.clone());
    all.push(versioned("lifecycle_configuration").nest(expiry_rule(store)));
    all.extend(store.lock_days.map(|days| {
        let retention = HclBlock::new("default_retention")
            .set("mode", "COMPLIANCE")
            .set("days", days);
        versioned("object_lock_configuration").nest(HclBlock::new("rule").nest(retention))
    }));
    if let Some(replica) = store.replica.filter(|replica| *replica != bucket) {
        let role = account.iam_arn(bucket.region, &format!("role/{}", policy::replication_role(bucket)));
        all.push(
            versioned("replication_configuration")
                .set("role", role)
                .nest(replication_rule(account, store, replica)),
        );
    }
    all
}

/// No rule expires a current object: the backup tools know which ones they still need.
fn expiry_rule(store: &S3Store<'_>) -> HclBlock {
    let rule = HclBlock::new("rule")
        .set("id", "expire")
        .set("status", "Enabled")
        .nest(HclBlock::new("filter"));
    let rule = rule.nest(HclBlock::new("abort_incomplete_multipart_upload").set("days_after_initiation", 7));
    let Some(days) = store.version_days else { return rule };
    rule.nest(HclBlock::new("noncurrent_version_expiration").set("noncurrent_days", days))
        .nest(HclBlock::new("expiration").set("expired_object_delete_marker", true))
}

fn replication_rule(account: Account<'_>, store: &S3Store<'_>, replica: S3Bucket<'_>) -> HclBlock {
    let mut rule = HclBlock::new("rule")
        .set("id", "all")
        .set("status", "Enabled")
        .nest(HclBlock::new("filter"));
    rule = rule.comment_next("A deletion hides the object in the replica too. Its versions stay there.");
    rule = rule.nest(enabled_block("delete_marker_replication"));
    let mut destination = HclBlock::new("destination").set("bucket", policy::bucket_arn(replica));
    if store.has_key {
        rule = rule.nest(HclBlock::new("source_selection_criteria").nest(enabled_block("sse_kms_encrypted_objects")));
        let key = account.kms_arn(replica.region, &policy::key_alias(replica));
        destination = destination.nest(HclBlock::new("encryption_configuration").set("replica_kms_key_id", key));
    }
    if store.is_timed {
        let within = |block: &str| HclBlock::new(block).set("minutes", 15);
        destination = destination.nest(enabled_block("replication_time").nest(within("time")));
        destination = destination.nest(enabled_block("metrics").nest(within("event_threshold")));
    } else {
        destination = destination
            .nest(enabled_block("metrics").with_comment("Without these, nothing shows that replication fails."));
    }
    rule.nest(destination)
}

//! `guards.tf`: what a state must remember after the blueprint has changed.
//!
//! `prevent_destroy` leaves together with its block, so it cannot protect a store that leaves the blueprint. Here each
//! store is one key of a block that stays. If that block goes too, so does its provider configuration, and Terraform
//! refuses to plan a state that still needs one.

use std::collections::BTreeMap;

use crate::render::hcl::{Expr, HclBlock};

pub(super) const TITLE: &str = "What the state remembers, so that no apply loses a store unnoticed.";
pub(super) const NOTE: &str = "Once `guards.tf` is applied, Terraform refuses any plan in which a datastore has been \
                               removed from the blueprint. Its error names `terraform_data.hagen_guard`. Save the \
                               datastore's data, then run `terraform state rm` with the address in that error. The \
                               next apply tries to delete the datastore; to keep it, also remove its own resource \
                               address from the state.";

const GUARD: &str = "hagen_guard";

/// The guard of the stores among these blocks; nothing if there is none.
pub(super) fn guard_blocks<'a>(blocks: impl Iterator<Item = &'a HclBlock>) -> Vec<HclBlock> {
    // A store with a `count` is in reserve, and drills create and delete it.
    let stores = blocks.filter(|block| holds_data(block) && block.argument("count").is_none());
    let addresses: Vec<String> = stores.map(HclBlock::address).collect();
    if addresses.is_empty() {
        return Vec::new();
    }
    let provider = HclBlock::labelled("provider", &["terraform"])
        .with_comment("Without this block Terraform cannot delete the guards, so they hold even if this file is gone.")
        .set("alias", GUARD);
    let guard = HclBlock::resource("terraform_data", GUARD)
        .with_comment("A store that leaves this list stops every plan. To let it go, save its data and run")
        .with_comment(format!("terraform state rm 'terraform_data.{GUARD}[\"ADDRESS\"]'"))
        .set("provider", Expr::code(format!("terraform.{GUARD}")))
        .set("for_each", Expr::call("toset", [Expr::list(addresses)]))
        .nest(HclBlock::new("lifecycle").set("prevent_destroy", true));
    vec![provider, guard]
}

/// Global databases are missing here: their members hold the data, and a failover moves them to another root module.
fn holds_data(block: &HclBlock) -> bool {
    const STORES: [&str; 9] = [
        "aws_db_instance",
        "aws_elasticache_replication_group",
        "aws_kms_key",
        "aws_rds_cluster",
        "aws_s3_bucket",
        "google_redis_instance",
        "google_storage_bucket",
        "supabase_project",
        "vercel_project",
    ];
    block.kind == "resource" && block.labels.first().is_some_and(|kind| STORES.contains(&kind.as_str()))
}

/// Takes a resource out of the state, if it is there, and leaves it running.
pub(super) fn removed_block(resource: &HclBlock) -> HclBlock {
    HclBlock::new("removed")
        .set("from", resource.reference())
        .nest(HclBlock::new("lifecycle").set("destroy", false))
}

pub(super) fn settings_block(settings: BTreeMap<&'static str, Expr>) -> Option<HclBlock> {
    (!settings.is_empty()).then(|| {
        HclBlock::resource("terraform_data", "hagen_settings")
            .with_comment("You set these yourself, outside these files. They are here so that a plan shows a change.")
            .set("input", Expr::object(settings))
    })
}

//! An RDS instance, or its replica in another region.

use super::{AwsStoreBuilder, guards, lifecycle_guard};
use crate::assess::backup_replica::BackupReplica;
use crate::blueprint::{Blueprint, Postgres};
use crate::render::hcl::{Expr, HclBlock};

/// The largest volume, in GiB (F-MS-140).
const MAX_STORAGE_GIB: u64 = 65_536;

pub(super) fn add_instance(site: &mut AwsStoreBuilder<'_>, blueprint: &Blueprint, cluster: &Postgres) {
    let size = cluster
        .spec
        .storage
        .as_ref()
        .map_or(0, |storage| storage.size.mebibytes().div_ceil(1024));
    let (subnets, groups) = site.network_variables();
    let key = site.kms_key_variable();
    let instance = site
        .resource("aws_db_instance")
        .set("identifier", &site.id)
        .set("instance_class", site.class);
    let instance = if site.is_copy() {
        let source = site.add_variable(
            "source",
            "string",
            "the ARN that the primary region prints as its output.",
        );
        instance.set("replicate_source_db", source)
    } else {
        instance
            .set("engine", "postgres")
            .set("engine_version", cluster.spec.version().to_string())
            .set("db_name", &cluster.database)
            .set("username", "postgres")
            .set(
                "password_wo",
                site.add_password(HclBlock::secret, "the password of the administrator postgres."),
            )
            .set("password_wo_version", 1)
    };
    // Replicas have backups of their own only from PostgreSQL 14 on.
    let days = site
        .store
        .retention_days()
        .filter(|_| !site.is_copy() || cluster.spec.version() >= 14);
    let instance = instance
        .set("apply_immediately", site.apply_immediately())
        .set("allow_major_version_upgrade", site.allow_major_upgrade())
        .set("port", site.store.port())
        .set("multi_az", site.store.standby_count() > 0)
        .set("db_subnet_group_name", subnets)
        .set("vpc_security_group_ids", groups)
        .set("publicly_accessible", false)
        .comment_next("RDS grows the volume by itself, up to twice its size.")
        .set("storage_type", "gp3")
        .set("allocated_storage", size)
        .set_optional(
            "max_allocated_storage",
            Some(size * 2).filter(|most| *most <= MAX_STORAGE_GIB),
        )
        .set("storage_encrypted", true)
        .set_optional("kms_key_id", key)
        .comment_next("The backups outlive the instance.")
        .set_optional("backup_retention_period", days)
        .set("delete_automated_backups", false)
        .set("copy_tags_to_snapshot", true)
        .set("deletion_protection", true)
        .set("final_snapshot_identifier", format!("{}-final", site.id))
        .nest(lifecycle_guard(&[
            "identifier",
            "replicate_source_db",
            "db_name",
            "username",
            "password_wo_version",
            "kms_key_id",
        ]));
    site.add_output("address", instance.attribute("address"), "its address in this region.");
    if site.store.is_replicated() {
        site.add_output(
            "arn",
            instance.attribute("arn"),
            "the source for the replicas in other regions.",
        );
    }
    let arn = instance.attribute("arn");
    site.add_block(instance);
    if site.store.backups_to().is_some() {
        add_backup_replication(site, blueprint, arn);
    }
}

/// It belongs to the instance's root module, so that one apply protects a new instance.
fn add_backup_replication(site: &mut AwsStoreBuilder<'_>, blueprint: &Blueprint, source: Expr) {
    let resource = HclBlock::resource("aws_db_instance_automated_backups_replication", &site.name);
    let Some(replica) = BackupReplica::find(blueprint, &site.store.item_ref()).filter(|_| !site.is_copy()) else {
        let why = "Backups that were replicated from here before a recovery stay where they are.";
        return site.blocks.push(guards::removed_block(&resource).with_comment(why));
    };
    let region = replica.region.aws_region();
    let purpose = format!("the ARN of a KMS key in {region}, for the replicated backups.");
    let key = site.add_variable("backup_kms_key", "string", &purpose);
    let resource = resource
        .with_comment("These backups survive the loss of the instance's region. Any change starts them anew.")
        .set("region", region)
        .set("source_db_instance_arn", source)
        .set("kms_key_id", key)
        .set_optional("retention_period", site.store.retention_days());
    site.add_block(resource);
}

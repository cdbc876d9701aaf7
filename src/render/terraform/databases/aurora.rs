//! An Aurora cluster with its instances, and the global database that joins the regions.

use super::{AwsStoreBuilder, lifecycle_guard};
use crate::blueprint::Postgres;
use crate::render::hcl::{Expr, HclBlock};

const ENGINE: &str = "aurora-postgresql";
const GLOBAL: &str = "aws_rds_global_cluster";

/// The global database's identifier, if the cluster belongs to one.
fn add_global_cluster(site: &mut AwsStoreBuilder<'_>, cluster: &Postgres, version: &Expr) -> Option<Expr> {
    if !site.store.is_replicated() {
        return None;
    }
    if site.is_copy() {
        site.forget_resource(GLOBAL);
        return Some(site.store.global_id().into());
    }
    let global = site
        .resource(GLOBAL)
        .set("global_cluster_identifier", site.store.global_id())
        .set("engine", ENGINE)
        .set("engine_version", version.clone())
        .set("database_name", &cluster.database)
        .set("storage_encrypted", true)
        .set("deletion_protection", true)
        .nest(lifecycle_guard(&["global_cluster_identifier", "database_name"]));
    let id = global.attribute("id");
    site.add_block(global);
    Some(id)
}

/// A global database needs a minor version, which the blueprint lacks. The validation ties it to the major one.
fn add_version_variable(site: &mut AwsStoreBuilder<'_>, cluster: &Postgres) -> Expr {
    let item = site.store.item_ref();
    let major = cluster.spec.version();
    let description = format!("{item}: the exact version, {major}.MINOR. Every region needs the same.");
    let variable = HclBlock::variable(&format!("{}_version", site.name), "string", &description);
    let check = HclBlock::new("validation")
        .set(
            "condition",
            Expr::call("startswith", [variable.reference(), format!("{major}.").into()]),
        )
        .set(
            "error_message",
            format!("The blueprint says version {major}, so write {major}.MINOR."),
        );
    site.add_block(variable.nest(check))
}

pub(super) fn add_cluster(site: &mut AwsStoreBuilder<'_>, cluster: &Postgres) {
    let major = cluster.spec.version();
    let region = site.region.aws_region();
    let version = if site.store.is_replicated() {
        add_version_variable(site, cluster)
    } else {
        major.to_string().into()
    };
    let (subnets, groups) = site.network_variables();
    let key = site.kms_key_variable();
    let global = add_global_cluster(site, cluster, &version);
    let mut block = site
        .resource("aws_rds_cluster")
        .set("cluster_identifier", &site.id)
        .set_optional("global_cluster_identifier", global)
        .set("engine", ENGINE)
        .set("engine_version", version);
    if !site.is_copy() {
        block = block
            .set("database_name", &cluster.database)
            .set("master_username", "postgres")
            .set(
                "master_password_wo",
                site.add_password(HclBlock::secret, "the password of the administrator postgres."),
            )
            .set("master_password_wo_version", 1);
    }
    let mut ignored = vec![
        "cluster_identifier",
        "database_name",
        "master_username",
        "master_password_wo_version",
        "kms_key_id",
    ];
    if site.store.is_replicated() {
        // The global database sets the version of its members.
        ignored.extend([
            "global_cluster_identifier",
            "replication_source_identifier",
            "engine_version",
        ]);
    }
    let block = block
        .set("apply_immediately", site.apply_immediately())
        .set("allow_major_version_upgrade", site.allow_major_upgrade())
        .set("port", site.store.port())
        .set("db_subnet_group_name", subnets.clone())
        .set("vpc_security_group_ids", groups)
        .set("storage_encrypted", true)
        .set_optional("kms_key_id", key)
        .comment_next("The backups outlive the cluster.")
        .set_optional("backup_retention_period", site.store.retention_days())
        .set("delete_automated_backups", false)
        .set("copy_tags_to_snapshot", true)
        .set("deletion_protection", true)
        .set("final_snapshot_identifier", format!("{}-final", site.id))
        .nest(lifecycle_guard(&ignored));
    let instances = HclBlock::resource("aws_rds_cluster_instance", &site.name)
        .with_comment(
            "The data lies in the cluster's volume. One instance writes, and Aurora promotes another if it fails.",
        )
        .set("count", site.store.standby_count() + 1)
        .set("region", region)
        .set(
            "identifier",
            Expr::Joined(vec![format!("{}-", site.id).into(), Expr::code("count.index + 1")]),
        )
        .set("cluster_identifier", block.attribute("id"))
        .set("engine", ENGINE)
        .set("instance_class", site.class)
        .set("db_subnet_group_name", subnets)
        .set("apply_immediately", site.apply_immediately())
        .set("publicly_accessible", false)
        .set("auto_minor_version_upgrade", !site.store.is_replicated())
        .nest(HclBlock::new("lifecycle").set("ignore_changes", Expr::list([Expr::code("identifier")])));
    site.add_output("address", block.attribute("endpoint"), "its address in this region.");
    site.add_output(
        "reader_address",
        block.attribute("reader_endpoint"),
        "the address of its readers in this region.",
    );
    site.blocks.extend([block, instances]);
}

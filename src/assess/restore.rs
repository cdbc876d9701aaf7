//! The restore of a database under `postgres` from its archive, with what that restore needs.

use super::archive::WalArchive;
use super::derivation::Derivation;
use super::requirement::RecoveryResource::{Backup, Images};
use super::requirement::Requirement;
use super::survival::backup::{stopped_schedule, undersized_volume};
use crate::blueprint::raw::Strategy;
use crate::blueprint::{Blueprint, Postgres, Redis, Region, strategy};
use crate::path;

/// A restore without a guide, if hagen renders the cluster and its backups.
pub(crate) fn restore_time(
    blueprint: &Blueprint,
    cluster: &Postgres,
    is_newest_backup_unusable: bool,
) -> Option<Derivation> {
    let time = WalArchive::for_cluster(blueprint, cluster)?.restore_time(is_newest_backup_unusable);
    Some(
        time.requiring(restore_doubts(blueprint, cluster))
            .requiring(undersized_volume(cluster)),
    )
}

/// Whether a failover must create the Redis store in this region, because its strategy keeps no standby there.
pub(crate) fn is_recreated(blueprint: &Blueprint, store: &Redis, region: &Region) -> bool {
    let strategy = strategy::for_item(&blueprint.spec, &store.spec.objectives, store.spec.tier.as_ref());
    strategy == Strategy::BackupAndRestore
        && store.on_kubernetes()
        && store.in_region(blueprint.primary())
        && !store.in_region(region)
}

/// The machine's part of a restore.
pub(crate) fn data_restore_time(
    blueprint: &Blueprint,
    cluster: &Postgres,
    is_newest_backup_unusable: bool,
) -> Option<Derivation> {
    let time = WalArchive::for_cluster(blueprint, cluster)?.data_time(is_newest_backup_unusable);
    Some(time.requiring(restore_doubts(blueprint, cluster)))
}

/// The settings of an existing CloudNativePG Cluster that leave the time of a restore open.
pub(crate) fn restore_doubts(blueprint: &Blueprint, cluster: &Postgres) -> Vec<Requirement> {
    let merged = blueprint.merged_cluster(cluster);
    let mut doubts = Vec::new();
    if let Some(at) = stopped_schedule(merged) {
        let reason = "no new base backup is made, so nothing limits the WAL that a restore replays";
        doubts.push(Backup.unknown(&at, reason, format!("remove `{at}`")));
    }
    if cluster.uses_cnpg() && !merged.names_image() {
        let at = path!["postgres", cluster.name, "image"];
        let reason = "hagen plans no restore with the operator's default image, which may be a later major version";
        doubts.push(Images.unknown(&at, reason, format!("set `{at}` to the image that the instances run")));
    }
    doubts
}

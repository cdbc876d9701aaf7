//! Finds the datastores, volumes and backups among the objects of one side, and what they depend on.

mod configs;
mod workloads;

use serde_json::Value;

use super::backups::ComparedBackup;
use super::harmless::DataStake;
use super::index::IndexedSide;
use super::kinds::backup_row;
use super::pods::read_pod;
use super::roles::DataRole;
use super::sides::ManifestObject;
use super::stake_signs::{is_backup_container, names_backup, runs_copy};
use crate::knowledge::keys::has_word;
use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::kinds::group_and_kind;
use crate::kubernetes::tree::ObjectTree;
use configs::is_configured_for_backups;
pub(super) use configs::{ConfigUse, StakeIndex, recognise_file};
pub(super) use workloads::{WorkloadStakes, writes_data};

/// A job with one of these words in its name only looks at backups.
const WATCHING_WORDS: &str = "alert check exporter monitor report test verify";

/// The stake of an object that is about data as a whole, apart from deployers and the workloads that keep running.
pub(super) fn whole_stake(object: &ManifestObject, side: &IndexedSide<'_>) -> Option<DataStake> {
    match DataRole::of(object) {
        _ if is_deployer(&object.value) => None,
        Some(DataRole::Store | DataRole::Presumed(_)) => Some(DataStake::Datastore),
        Some(DataRole::Claim | DataRole::Volume) => Some(DataStake::Volume),
        Some(DataRole::ClaimTemplates) => None,
        None if matches!(object.value.text("kind"), "StorageClass" | "VolumeSnapshotClass") => Some(DataStake::Volume),
        None => serves_backups(&object.value, side).then_some(DataStake::Backup),
    }
}

pub(super) fn is_deployer(object: &Value) -> bool {
    object["kind"] == "HelmChart" || DeployerType::of(object).is_some()
}

/// Whether an object takes, stores or prunes backups. A Job has run already, and a restore changes no backup.
fn serves_backups(object: &Value, side: &IndexedSide<'_>) -> bool {
    if backup_row(object).is_some() || !ComparedBackup::read_all(object, side).is_empty() {
        return true;
    }
    let (group, kind) = group_and_kind(object);
    let name = object.text("metadata.name");
    let is_named = names_backup(name) && !has_word(name, WATCHING_WORDS);
    match read_pod(object) {
        Some(pod) if kind == "CronJob" && !has_word(name, WATCHING_WORDS) => {
            let mut containers = pod.spec["containers"].items().iter();
            is_named
                || containers.any(|container| is_backup_container(container) || runs_copy(container))
                || is_configured_for_backups(&pod, side)
        }
        Some(_) => false,
        None if has_word(kind, "workflow pipeline task") => is_named,
        None => {
            let is_of_tool = names_backup(kind) || names_backup(group) || ["velero.io", "longhorn.io"].contains(&group);
            is_of_tool && group != "snapshot.storage.k8s.io" && !has_word(kind, "destination restore")
        }
    }
}

//! Tells which fields of a changed object hold or protect data. The old revision decides, because it has the data.

use super::environment::IndexedEnvironment;
use super::harmless::{DataStake, ValueEdit};
use super::pods::read_pod;
use super::roles::DataRole;
use super::sides::ManifestObject;
use super::stake_signs::{application_stake, names_backup};
use super::stakes::{ConfigUse, WorkloadStakes, is_deployer, recognise_file, whole_stake, writes_data};
use crate::knowledge::keys::has_word;
use crate::kubernetes::tree::ObjectTree;

/// The stakes in one object.
pub(super) enum ObjectStakes<'a> {
    Whole(DataStake),
    Workload(WorkloadStakes<'a>),
    /// A CronJob that writes to a volume, or a Namespace with data.
    Surrounding,
    /// A ConfigMap, with the ways in which datastores and backups read it.
    Config(&'a [ConfigUse<'a>]),
    /// An object that provides a Secret to a datastore or a backup.
    Secret,
}

impl<'a> ObjectStakes<'a> {
    /// `None` for a stateless object.
    pub(super) fn find(
        environment: &'a IndexedEnvironment<'_>,
        old: &'a ManifestObject,
        new: &'a ManifestObject,
    ) -> Option<Self> {
        let value = &*old.value;
        if is_deployer(value) {
            return environment.held_data(value).map(|_| Self::Whole(DataStake::Deployer));
        }
        if let Some(stake) = whole_stake(old, &environment.old) {
            return Some(Self::Whole(stake));
        }
        match value.text("kind") {
            "ConfigMap" => Some(Self::Config(environment.old_stakes().uses_of(value))),
            // A new reclaim policy makes its operator drop the database with the object.
            "Database" => DataRole::of(new).map(|_| Self::Whole(DataStake::Datastore)),
            "Service" | "NetworkPolicy" | "CiliumNetworkPolicy" | "PodDisruptionBudget" => {
                let is_of_datastore = environment.old_stakes().selects_datastore(value);
                is_of_datastore.then_some(Self::Whole(DataStake::Access))
            }
            "ImageCatalog" | "ClusterImageCatalog" => {
                let is_used = environment.provides_to_data(old);
                is_used.then_some(Self::Whole(DataStake::Datastore))
            }
            "Namespace" => environment.held_data(value).map(|_| Self::Surrounding),
            "CronJob" => read_pod(value).filter(writes_data).map(|_| Self::Surrounding),
            kind if kind.contains("Secret") => environment.provides_to_data(old).then_some(Self::Secret),
            _ => WorkloadStakes::read(value, &new.value).map(Self::Workload),
        }
    }

    /// The stake of an edit whose field is unknown.
    pub(super) fn overall(&self) -> Option<DataStake> {
        match self {
            Self::Whole(stake) => Some(*stake),
            Self::Workload(workload) => Some(workload.overall()),
            Self::Surrounding => None,
            Self::Config(uses) => uses.first().map(|it| it.stake),
            Self::Secret => Some(DataStake::Backup),
        }
    }

    /// The stake of an edit that is not known to be harmless.
    pub(super) fn find_endangered(&self, edit: &ValueEdit<'_>) -> Option<DataStake> {
        self.stake_of(edit).filter(|stake| !edit.is_harmless(*stake))
    }

    fn stake_of(&self, edit: &ValueEdit<'_>) -> Option<DataStake> {
        match self {
            Self::Whole(stake) => Some(*stake),
            Self::Workload(workload) => workload.stake_of(edit),
            Self::Surrounding => application_stake(edit),
            Self::Config(uses) => match edit.names[..] {
                ["data" | "binaryData", entry] => {
                    let of_reader = uses.iter().find_map(|it| it.stake_of(entry));
                    of_reader.or_else(|| recognise_file(entry, edit.before.text("")))
                }
                _ => None,
            },
            Self::Secret if fetches_other_values(edit) => Some(DataStake::Access),
            Self::Secret => locates_backups(edit).then_some(DataStake::Backup),
        }
    }
}

/// Whether an ExternalSecret takes its values from another place.
fn fetches_other_values(edit: &ValueEdit<'_>) -> bool {
    edit.before.is_string() && edit.after.is_string() && edit.is_below("extract remoteRef")
}

/// Whether an entry of a Secret says where the backups are, or decrypts them. Logins may be rotated.
fn locates_backups(edit: &ValueEdit<'_>) -> bool {
    let [.., "data" | "stringData" | "encryptedData", entry] = edit.names[..] else {
        return false;
    };
    let is_key = has_word(entry, "passphrase") || names_backup(entry) && has_word(entry, "password");
    edit.before.is_set() && (is_key || has_word(entry, "bucket destination prefix repo repository"))
}

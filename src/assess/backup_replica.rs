//! The automated backups that RDS replicates to another region, and the restore from them (F-MS-180).

use super::constants::{ADDRESS_CHANGE, PROVIDER_RESTORE};
use super::derivation::Derivation;
use super::requirement::RecoveryResource::Backup;
use super::requirement::Requirement;
use super::survival::LostRegions;
use crate::blueprint::storage::reserve_regions;
use crate::blueprint::vendor::ManagedStore;
use crate::blueprint::{Blueprint, Region};

pub(crate) struct BackupReplica<'a> {
    pub store: ManagedStore<'a>,
    pub region: Region,
}

impl<'a> BackupReplica<'a> {
    /// The replica of an item's backups, unless its region is given up.
    pub(crate) fn find(blueprint: &'a Blueprint, item: &str) -> Option<Self> {
        let store = blueprint.managed_store(item)?;
        let name = store.backups_to()?;
        let reserve = || {
            reserve_regions(&blueprint.spec)
                .into_iter()
                .find(|region| region.name == name)
        };
        Some(Self {
            store,
            region: blueprint.region(name).cloned().or_else(reserve)?,
        })
    }

    /// The replica, if it survives and no instance does.
    pub(crate) fn needed_after(lost: LostRegions<'a>, item: &str) -> Option<Self> {
        let replica = Self::find(lost.blueprint, item)?;
        let has_instance = lost.survivors().any(|region| replica.store.in_region(region));
        (!has_instance && !lost.includes(&replica.region)).then_some(replica)
    }

    /// Until the services use the restored instance.
    pub(crate) fn restore_time(&self, blueprint: &Blueprint) -> Derivation {
        let item = self.store.item_ref();
        PROVIDER_RESTORE
            .to_term(blueprint, &item)
            .then(ADDRESS_CHANGE.to_term(blueprint, &item))
    }

    /// RDS restores only in the region of the backups, and nothing times a further move.
    pub(crate) fn requirement(&self, target: Option<&Region>) -> Requirement {
        let at = self.store.backups_to_field();
        let reason = format!("RDS restores its replicated backups in {}", self.region.name);
        match target
            .map(|target| &target.name)
            .filter(|name| **name != self.region.name)
        {
            Some(name) => Backup.unknown(
                &at,
                format!("{reason}, but {name} takes over"),
                format!("set `backupsTo: {name}`"),
            ),
            None => Backup.met(&at, reason),
        }
    }
}

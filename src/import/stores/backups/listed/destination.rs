//! Finds where a backup of the catalog and its log are kept.

use serde_json::Value;

use super::ListedBackup;
use crate::blueprint::raw::declared_stores::DeclaredBackup;
use crate::import::naming::is_name;
use crate::import::stores::object_store::locate_endpoint;
use crate::knowledge::catalog::rows::LogUpload;

/// How close a backup is to its datastore. More failures destroy an earlier variant.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum BackupDistance {
    SameCluster,
    Unlocated,
    SameRegion,
    UnknownRegion,
    OtherRegion,
}

impl<'a> ListedBackup<'a> {
    /// The settings of the storage to which the schedule writes, or null.
    pub(super) fn destination(&self) -> &'a Value {
        self.fields.destination(self.row)
    }

    /// The storage that the log names, or else the only storage or the main storage.
    pub(super) fn log_destination(&self, log: &LogUpload) -> Option<&'a Value> {
        let has_own_storage = !log.storage.0.is_empty() || !log.main.0.is_empty();
        let Some(storage) = self.row.storage.as_ref().filter(|_| has_own_storage) else {
            return Some(self.destination());
        };
        if let Some(name) = self.fields.text(&log.storage) {
            return self.fields.find_storage(storage, name);
        }
        let all = self.fields.storages(storage);
        all.iter()
            .map(|(_, settings)| *settings)
            .find(|settings| all.len() == 1 || self.fields.within(settings).is_on(&log.main))
    }

    pub(super) fn locate(&self, destination: &'a Value, backup: &mut DeclaredBackup) {
        let place = self.fields.within(destination);
        backup.unlocated = !place.is_on(&self.row.bucket);
        backup.region = place
            .text(&self.row.region)
            .filter(|region| is_name(region))
            .map(str::to_owned);
        if let Some(endpoint) = place.text(&self.row.endpoint) {
            let scheme = if endpoint.contains("://") { "" } else { "https://" };
            locate_endpoint(self.objects, self.draft, &format!("{scheme}{endpoint}"), backup);
        }
    }

    /// Point-in-time recovery needs the full backup and the log, so it takes the location that is lost first.
    /// Returns whether that is the location of the log.
    pub(super) fn narrow_to_log(&self, destination: &'a Value, backup: &mut DeclaredBackup) -> bool {
        let mut log = DeclaredBackup {
            claim: None,
            in_cluster: false,
            ..backup.clone()
        };
        self.locate(destination, &mut log);

        let is_elsewhere = log.region != backup.region || log.claim != backup.claim;
        let order = self.distance(&log).cmp(&self.distance(backup));
        // The sources may not name the cluster's region, so either of two other regions may turn out to be it.
        log.region.take_if(|_| order.is_eq() && is_elsewhere);
        let is_exposed = order.is_lt() || order.is_eq() && is_elsewhere;
        if is_exposed {
            *backup = log;
        }
        is_exposed
    }

    fn distance(&self, backup: &DeclaredBackup) -> BackupDistance {
        match &backup.region {
            _ if backup.in_cluster || backup.claim.is_some() => BackupDistance::SameCluster,
            _ if backup.unlocated => BackupDistance::Unlocated,
            Some(region) if region == self.draft.region.as_str() => BackupDistance::SameRegion,
            None => BackupDistance::UnknownRegion,
            Some(_) => BackupDistance::OtherRegion,
        }
    }
}

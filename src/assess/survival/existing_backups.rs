//! The backups of a CloudNativePG Cluster that hagen has taken over: an archive that may be inside the Kubernetes
//! cluster, and the backups that hagen does not render.

use super::declared::{CopySearch, StoreCopy};
use super::volumes::VolumeFault;
use crate::assess::derivation::Derivation;
use crate::assess::requirement::Requirement;
use crate::blueprint::merged_cluster::MergedCluster;
use crate::blueprint::raw::Name;
use crate::blueprint::raw::declared_stores::{DeclaredBackup, DeclaredStore};
use crate::blueprint::storage::is_cloud_region;
use crate::blueprint::{Blueprint, ItemRef, Postgres};
use crate::document::url::UrlParts;
use crate::kubernetes::service_hosts::service_behind;
use crate::kubernetes::tree::ObjectTree;
use crate::path;

pub(crate) struct ExistingBackups<'a> {
    blueprint: &'a Blueprint,
    merged: MergedCluster<'a>,
    fault: VolumeFault<'a>,
    /// The zones in which the fault strikes. Empty if they are unknown.
    pub lost_zones: &'a [&'a str],
}

impl<'a> ExistingBackups<'a> {
    pub(crate) fn new(blueprint: &'a Blueprint, cluster: &'a Postgres, fault: VolumeFault<'a>) -> Self {
        Self {
            blueprint,
            merged: blueprint.merged_cluster(cluster),
            fault,
            lost_zones: &[],
        }
    }

    fn search<'s>(&'s self, store: &'s DeclaredStore) -> CopySearch<'s> {
        let name = &self.merged.cluster.name;
        CopySearch {
            blueprint: self.blueprint,
            name,
            at: self.merged.block_field("observed"),
            item: ItemRef::Postgres(name).to_string(),
            store,
            fault: self.fault,
            lost_zones: self.lost_zones,
        }
    }

    /// The best usable backup that hagen does not render. Its loss includes what it needs.
    pub(crate) fn other_backup(&self) -> Option<StoreCopy> {
        let block = self.merged.block;
        let mut store = DeclaredStore::default();
        store
            .backups
            .extend(block.observed.iter().flat_map(|observed| observed.backups.clone()));

        // Another archiver may keep backups, so "no backup" would be a guess.
        let mut plugins = block.spec.field("plugins").items().iter();
        let has_archiver = plugins.any(|plugin| plugin["isWALArchiver"] == true && plugin["enabled"] != false);
        if has_archiver && store.backups.is_empty() && self.merged.cluster.spec.backup.is_none() {
            store.backups.insert(Name::new("archive"), DeclaredBackup::default());
        }

        let mut copy = self.search(&store).best_copy().ok()?;
        copy.loss = copy.loss.requiring([copy.need.clone()]);
        Some(copy)
    }

    /// That backup, if it loses less data than a restore from hagen's archive.
    pub(crate) fn better_backup(&self, archive_loss: &Derivation) -> Option<StoreCopy> {
        self.other_backup().filter(|copy| copy.loss.time < archive_loss.time)
    }

    /// Whether an archive inside the Kubernetes cluster survives. `None` if the archive is elsewhere.
    pub(crate) fn local_archive(&self) -> Option<Requirement> {
        let merged = self.merged;
        let destination = self.blueprint.archive_destination(merged.cluster)?;
        let written = merged.block.object_store.spec.at("configuration.endpointURL");
        let (at, endpoint) = if let Some(endpoint) = written.as_str() {
            (
                merged.block_field("objectStore.spec.configuration.endpointURL"),
                endpoint,
            )
        } else {
            // Any other destination states its location in `region`.
            let endpoint = destination
                .endpoint
                .as_ref()
                .filter(|_| merged.own_archive_path().is_some())?;
            let name = merged.cluster.spec.backup.as_ref()?.to.first()?.parts().1;
            (path!["backup", name, "endpoint"], endpoint.as_str())
        };
        service_behind(UrlParts::split(endpoint).host_and_port().0, &self.blueprint.namespace)?;

        // A Service may lead out of the cluster, which the user states by naming another site. The name of a cloud
        // region may only sign the requests.
        let is_elsewhere =
            |place: &str| place != "auto" && !is_cloud_region(place) && !self.blueprint.primary().is_called(place);
        if destination.region.as_deref().is_some_and(is_elsewhere) {
            return None;
        }

        let archive = DeclaredBackup {
            in_cluster: true,
            claim: merged
                .block
                .observed
                .as_ref()
                .and_then(|observed| observed.archive_claim.clone()),
            ..DeclaredBackup::default()
        };
        let subject = format!("the archive of {}", merged.cluster.name);
        let need = self
            .search(&DeclaredStore::default())
            .backup_requirement(&subject, &at, &archive);
        Some(need.moved_to(
            &at,
            format!("archive to an object store outside the cluster, and change `{at}`"),
        ))
    }
}

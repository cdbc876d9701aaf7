//! The blueprint that the steps of an import fill in.

use std::collections::{BTreeMap, BTreeSet};

use super::naming::unique_name;
use super::origins::Origins;
use super::workload::ImportedWorkload;
use crate::blueprint::raw::declared_stores::DeclaredStore;
use crate::blueprint::raw::volume_claims::VolumeClaim;

/// An entry of `stores`, with the marks by which its callers and its pods are found.
#[derive(Default)]
pub(super) struct ImportedStore {
    pub name: String,
    /// The name of its custom resource.
    pub object: Option<String>,
    pub spec: DeclaredStore,
    /// The names of its Services, or its whole host names outside the cluster.
    pub hosts: Vec<String>,
    /// The names after which an unknown operator or an unread chart probably names the Services.
    pub host_stems: Vec<String>,
    /// The host at which workloads call a store that the sources do not define. It may come from a Secret.
    pub called_host: Option<String>,
    /// The names of the Secrets that belong to it.
    pub secrets: Vec<String>,
    /// The labels that all of its pods have.
    pub pod_labels: BTreeMap<String, String>,
    /// The number of instances for which its placement rules have no node or zone. `spec` does not count them.
    pub pending_members: u32,
    /// The Nodes in each zone that its instances may use. Empty if they are unknown, or enough for an even spread.
    pub eligible_nodes: BTreeMap<String, u32>,
    /// The classes of the PVCs that its operator creates. `None` stands for the default class.
    pub storage_classes: Vec<Option<String>>,
    /// Whether another cluster writes to one of its archives.
    pub shares_archive: bool,
    /// The major version of PostgreSQL that its custom resource asks for.
    pub postgres_major: Option<u32>,
    pub notes: Vec<String>,
}

#[derive(Default)]
pub(super) struct Draft<'a> {
    /// By their names in the blueprint, which may differ from those of the objects.
    pub services: BTreeMap<&'a str, ImportedWorkload>,
    pub stores: Vec<ImportedStore>,
    /// The `backup` and `scratch` of entries of `claims`.
    pub claim_protection: BTreeMap<String, VolumeClaim>,
    pub claims: BTreeMap<String, VolumeClaim>,
    /// The keys of `claims` that stand for a claim template.
    pub claim_templates: BTreeSet<String>,
    /// The region in which the workloads run.
    pub region: String,
    /// The number of workloads that could not be imported.
    pub refused: usize,
    pub origins: Origins,
    /// The entries of `assessment.unread`.
    pub unread: BTreeSet<String>,
}

impl ImportedStore {
    /// Whether a pod or a claim has the labels of its members.
    pub(super) fn has_labels_of(&self, object: &serde_json::Value) -> bool {
        !self.pod_labels.is_empty()
            && self
                .pod_labels
                .iter()
                .all(|(key, value)| object["metadata"]["labels"][key] == *value)
    }
}

impl Draft<'_> {
    /// The workloads whose pods weigh on a topology spread constraint. A job's pods come and go, and a DaemonSet adds
    /// the same number to every node.
    pub(super) fn counted_workloads(&self) -> impl Iterator<Item = (&str, &ImportedWorkload)> {
        let all = self.services.iter().map(|(name, workload)| (*name, workload));
        all.filter(|(_, workload)| !["CronJob", "DaemonSet", "Job"].contains(&workload.kind.as_str()))
    }

    /// A valid name that no store has yet.
    pub(super) fn store_name(&self, wanted: &str) -> String {
        unique_name(wanted, |name| self.stores.iter().any(|store| store.name == name))
    }
}

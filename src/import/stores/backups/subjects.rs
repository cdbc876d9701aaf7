//! Finds the stores and claims that a backup tool names.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::found::BackupSubject;
use crate::import::draft::Draft;
use crate::import::objects::NamespaceObjects;
use crate::import::stores::charts::server::StoreServer;
use crate::import::stores::lasting_volumes::lasting_volumes;

/// A PersistentVolumeClaim that holds data.
pub(super) struct DataClaim<'a> {
    pub subject: BackupSubject,
    /// The claim, or else its template; null if the sources have neither.
    pub object: &'a Value,
    /// Whether a copy of this claim alone has all the data of its subject.
    pub is_whole: bool,
}

#[derive(Default)]
pub(super) struct BackupSubjects<'a> {
    /// By the name in Kubernetes. Of a StatefulSet's claims, only the first is listed.
    pub claims: BTreeMap<String, DataClaim<'a>>,
    /// By the name of their workload or custom resource.
    pub owners: BTreeMap<&'a str, BTreeSet<BackupSubject>>,
}

impl<'a> BackupSubjects<'a> {
    pub(super) fn new(objects: &NamespaceObjects<'a>, draft: &'a Draft<'_>) -> Self {
        let mut all = Self::default();
        let mut members = BTreeMap::new();
        for (at, store) in draft.stores.iter().enumerate() {
            members.extend(store.spec.services.iter().map(|service| (service.as_str(), at)));
            all.owners
                .entry(store.object.as_ref().unwrap_or(&store.name))
                .or_default()
                .insert(BackupSubject::Store(at));
            for (name, object) in objects
                .of_kind("PersistentVolumeClaim")
                .take_while(|_| !store.pod_labels.is_empty())
            {
                if store.has_labels_of(object) {
                    all.claims.insert(
                        name.to_owned(),
                        DataClaim {
                            subject: BackupSubject::Store(at),
                            object,
                            is_whole: false,
                        },
                    );
                }
            }
        }
        for (service, workload) in draft
            .services
            .iter()
            .filter(|(_, workload)| !workload.fields.contains_key("job"))
        {
            let store = members.get(*service).copied();
            let data = store
                .and_then(|_| StoreServer::find(objects, service, workload))
                .map(|server| server.data_place().lasting);
            let is_copy = store
                .map(|at| &draft.stores[at].spec)
                .is_some_and(|spec| spec.replicates() && spec.shard_count() == 1);
            let pod = workload.pod_in(objects);
            let is_single = pod.object["spec"]["replicas"].as_u64().unwrap_or(1) == 1;
            for volume in lasting_volumes(objects, service, workload) {
                let Some(key) = volume.key else { continue };
                let is_template = pod.claim_template(volume.name).is_some();
                let name = if is_template {
                    format!("{}-{}-0", volume.name, workload.name)
                } else {
                    key.clone()
                };
                let of_store = data.as_ref().filter(|data| data.contains(&volume.name));
                let subject = of_store
                    .and(store)
                    .map_or(BackupSubject::Claim(key), BackupSubject::Store);
                let is_whole = (!is_template || is_single || is_copy) && of_store.is_none_or(|data| data.len() == 1);
                all.owners.entry(&workload.name).or_default().insert(subject.clone());
                all.claims.insert(
                    name,
                    DataClaim {
                        subject,
                        object: volume.claim,
                        is_whole,
                    },
                );
            }
        }
        all
    }

    /// The subjects that a claim, a workload or a store of this name belongs to.
    pub(super) fn named(&self, name: &str) -> impl Iterator<Item = &BackupSubject> {
        self.owners
            .get(name)
            .into_iter()
            .flatten()
            .chain(self.claims.get(name).map(|claim| &claim.subject))
    }
}

//! Finds the stores and claims that a backup tool names.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::found::BackupSubject;
use crate::blueprint::raw::declared_stores::MemberVolume;
use crate::import::draft::{Draft, ImportedStore};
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
    claims: BTreeMap<String, DataClaim<'a>>,
    /// The further subjects of those claims, as when an application and its database share one.
    shared: Vec<(String, DataClaim<'a>)>,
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
            all.add_operator_claim(at, store);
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
                all.add_claim(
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

    /// Each claim by its name, once for each subject that keeps data on it.
    pub(super) fn all_claims(&self) -> impl Iterator<Item = (&String, &DataClaim<'a>)> {
        self.claims
            .iter()
            .chain(self.shared.iter().map(|(name, claim)| (name, claim)))
    }

    fn add_claim(&mut self, name: String, claim: DataClaim<'a>) {
        let subject = claim.subject.clone();
        let earlier = self.claims.insert(name.clone(), claim);
        if let Some(earlier) = earlier.filter(|earlier| earlier.subject != subject) {
            self.shared.push((name, earlier));
        }
    }

    /// Manifests lack the PVCs that an operator creates, yet a tool that saves all PVCs will find them. The stand-in
    /// has the name that CloudNativePG gives to its first PVC.
    fn add_operator_claim(&mut self, at: usize, store: &ImportedStore) {
        let subject = BackupSubject::Store(at);
        let has_volume = store.spec.services.is_empty() && store.spec.volume != Some(MemberVolume::Pod);
        if let Some(name) = &store.object
            && has_volume
            && !store.pod_labels.is_empty()
            && self.claims.values().all(|claim| claim.subject != subject)
        {
            let claim = DataClaim {
                subject,
                object: &Value::Null,
                is_whole: false,
            };
            self.claims.insert(format!("{name}-1"), claim);
        }
    }
}

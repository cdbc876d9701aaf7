//! The faults of an operator's archive that only other objects show. `check` reports them from the same facts.

use std::collections::BTreeMap;

use crate::import::objects::NamespaceObjects;
use crate::scan::stores::model::{BackupSite, DataStore, Stated};
use crate::scan::stores::references::absent_object_stores;
use crate::scan::stores::shared_archives::find_shared_archives;

pub(in crate::import) struct ArchiveFaults<'s> {
    /// The names of the clusters that write to each shared address.
    writers: BTreeMap<&'s str, Vec<&'s str>>,
    /// The ObjectStores that the sources lack although they have others, by the namespace and name of the Cluster.
    missing: BTreeMap<(&'s str, &'s str), Stated<&'s str>>,
}

impl<'s> ArchiveFaults<'s> {
    /// `stores` has the stores of each namespace, because the namespace is no part of an archive's address.
    pub(in crate::import) fn new(namespaces: &'s [NamespaceObjects<'_>], stores: &'s [Vec<DataStore<'_>>]) -> Self {
        let mut writers = BTreeMap::<_, Vec<_>>::new();
        for shared in find_shared_archives(stores.iter().flatten()) {
            let (first, site) = shared.first;
            if let Some(address) = site.address.as_deref().filter(|_| !shared.may_be_one) {
                let names = writers.entry(address).or_insert_with(|| vec![first.name]);
                names.push(shared.other.0.name);
            }
        }

        let mut missing = BTreeMap::new();
        // Sources without any ObjectStore show nothing about their names.
        let shows_names = |objects: &&NamespaceObjects<'_>| objects.cluster.of_kind("ObjectStore").next().is_some();
        for objects in namespaces.iter().filter(shows_names) {
            for reference in absent_object_stores(objects.files) {
                missing.insert((objects.namespace, reference.from.name()), reference.name);
            }
        }
        Self { writers, missing }
    }

    /// The name of another cluster that writes to this archive of `store`.
    pub(super) fn other_writer(&self, store: &DataStore<'_>, site: &BackupSite<'_>) -> Option<&'s str> {
        let names = self.writers.get(site.address.as_deref()?)?;
        // Clusters in different namespaces may have the same name.
        names
            .iter()
            .find(|name| **name != store.name)
            .or(names.first())
            .copied()
    }

    /// The name of the missing ObjectStore that stands behind this archive of `store`.
    pub(super) fn missing_object_store(
        &self,
        namespace: &'s str,
        store: &DataStore<'s>,
        site: &BackupSite<'_>,
    ) -> Option<Stated<&'s str>> {
        let name = self.missing.get(&(namespace, store.name))?;
        site.address.is_none().then_some(*name)
    }
}

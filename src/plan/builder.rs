//! Collects the components of one region. Adding a component returns its id, so what starts after it is added after it.

use std::collections::{BTreeMap, BTreeSet};

use super::component::{Component, Id, Kind, Maker, Runs};
use super::secrets::{self, SecretKeyUse};
use crate::blueprint::{Blueprint, Region, raw};
use crate::document::Path;
use crate::path;

/// The components that take connections for a data store, by store, part and region.
pub(crate) type StoreEntryPoints = BTreeMap<(String, Kind, String), Vec<Id>>;

/// The components of a region so far.
pub(crate) struct PlanBuilder<'a> {
    pub blueprint: &'a Blueprint,
    pub region: &'a Region,
    pub components: Vec<Component>,
    known: BTreeSet<Id>,
    secrets: BTreeMap<Path, BTreeSet<Id>>,
    /// Shared by all regions. The primary region is planned first, so the others find its entries.
    entries: &'a mut StoreEntryPoints,
}

impl<'a> PlanBuilder<'a> {
    /// Begins a region with its Secrets.
    pub(crate) fn new(
        blueprint: &'a Blueprint,
        region: &'a Region,
        keys: &[SecretKeyUse],
        entries: &'a mut StoreEntryPoints,
    ) -> Self {
        let mut plan = Self {
            blueprint,
            region,
            components: Vec::new(),
            known: BTreeSet::new(),
            secrets: BTreeMap::new(),
            entries,
        };
        for key in keys {
            let id = plan.add(Component {
                maker: key.maker,
                ..plan.component(key.kind, &key.secret, &key.user)
            });
            plan.secrets.entry(key.user.clone()).or_default().insert(id);
        }
        plan
    }

    /// A component of this region.
    pub(crate) fn component(&self, kind: Kind, name: &str, origin: &Path) -> Component {
        Component::new(Some(&self.region.name), kind, name, origin.clone())
    }

    /// Pods that the scheduler spreads over the zones.
    pub(crate) fn pod_component(&self, kind: Kind, name: &str, origin: &Path, count: usize) -> Component {
        let zones = self.region.spec.zones.clone();
        let after = self.secrets_of(&secrets::registry_logins());
        Component {
            zones,
            runs: Runs::Pods(count),
            after,
            ..self.component(kind, name, origin)
        }
    }

    /// Adds a component, unless it is there already.
    pub(crate) fn add(&mut self, component: Component) -> Id {
        let id = component.id.clone();
        if self.known.insert(id.clone()) {
            self.components.push(component);
        }
        id
    }

    /// Adds a component that starts after these others.
    pub(crate) fn add_after(&mut self, mut component: Component, after: &[&[Id]]) -> Id {
        component.after.extend(after.concat());
        component.after.sort();
        component.after.dedup();
        self.add(component)
    }

    /// Adds something that people must provide.
    pub(crate) fn add_prerequisite(&mut self, kind: Kind, name: &str, origin: &Path) -> Id {
        self.add(Component {
            maker: Maker::People,
            ..self.component(kind, name, origin)
        })
    }

    /// Adds a volume claim for each pod of a StatefulSet. A claim binds only when its pod is scheduled, so the pods do
    /// not wait for it.
    pub(crate) fn with_claims(&mut self, mut set: Component) -> Component {
        let Runs::Pods(count) = set.runs else { return set };
        for at in 0..count {
            let claim = self.component(
                Kind::Volume,
                &format!("data-{}-{at}", set.id.name),
                &set.origin.key("storage"),
            );
            set.needs.push(self.add(Component {
                zones: set.zones.clone(),
                maker: Maker::Controller,
                ..claim
            }));
        }
        set
    }

    /// Adds the destinations of a backup, as this region uses them.
    pub(crate) fn backup_stores<'r>(&mut self, to: impl IntoIterator<Item = &'r raw::Reference>) -> Vec<Id> {
        let names = to.into_iter().map(|reference| reference.parts().1);
        names
            .map(|name| self.add_prerequisite(Kind::BackupStore, name, &path!["backup", name]))
            .collect()
    }

    /// The Secrets and certificates that an item of the blueprint reads.
    pub(crate) fn secrets_of(&self, item: &Path) -> Vec<Id> {
        self.secrets.get(item).into_iter().flatten().cloned().collect()
    }

    /// Records what must be ready for a client of this part of a store.
    pub(crate) fn register_entry(&mut self, store: &Path, part: Kind, ids: &[Id]) {
        self.entries
            .insert((store.to_string(), part, self.region.name.clone()), ids.to_vec());
    }

    /// The components that must be ready before a client can use this part of a store, such as `postgres.main`.
    pub(crate) fn entry_points(&self, store: &str, part: Kind, region: &str) -> Vec<Id> {
        self.entries
            .get(&(store.to_owned(), part, region.to_owned()))
            .cloned()
            .unwrap_or_default()
    }
}

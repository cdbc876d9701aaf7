//! Resolves the settings of a workload to the datastores that they lead to.

use std::collections::{BTreeMap, BTreeSet};

use super::directory::{NeededStore, StoreDirectory};
use super::settings::{SettingContent, SettingKey, UnreadObject, WorkloadSettings};
use crate::knowledge::hosts::HostMention;
use crate::knowledge::keys::{EngineHint, KeyMeaning, names_store_address, selects_sqlite};

/// The place where a setting makes a program keep its data.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum DataPlace {
    /// A datastore with all of its addresses, by the name of its objects.
    Store(String),
    Host(String),
    /// An address in a key that no source shows.
    Unread(UnreadObject, String),
    Sqlite,
}

pub(super) type DataPlaces = BTreeMap<DataPlace, EngineHint>;

pub(super) struct AddressResolver<'a> {
    directory: &'a StoreDirectory,
    namespace: &'a str,
    /// The hosts that hagen passes to this workload for its dependencies.
    passed: BTreeMap<String, &'a NeededStore>,
}

pub(super) fn hosts_in(settings: &WorkloadSettings, key: &SettingKey) -> BTreeSet<HostMention> {
    let text = settings.text(key).unwrap_or_default();
    key.name.find_hosts(text, |other| settings.text(&key.sibling(other)))
}

/// Whether a container had the login of a dependency before, which shows that it already used that datastore.
fn keeps_login(old: &WorkloadSettings, new: &WorkloadSettings, key: &SettingKey, prefix: &str) -> bool {
    // A Redis without a password has only `MODE`.
    let keys = ["PASSWORD", "MODE"].map(|ending| key.sibling(&format!("{prefix}_{ending}")));
    let login = keys.iter().find(|key| new.values.contains_key(key));
    login.is_some_and(|key| old.values.get(key) == new.values.get(key))
}

impl<'a> AddressResolver<'a> {
    /// `is_overridden` tells whether the service sets a variable itself, instead of hagen.
    pub(super) fn new(
        directory: &'a StoreDirectory,
        namespace: &'a str,
        [old, new]: [&WorkloadSettings; 2],
        is_overridden: impl Fn(&str) -> bool,
    ) -> Self {
        let mut passed = BTreeMap::new();
        for key in new.values.keys() {
            let variable = key.variable().filter(|name| !is_overridden(name));
            let Some((prefix, store)) = variable.and_then(|name| directory.need_of_variable(name)) else {
                continue;
            };

            let mut hosts = hosts_in(new, key);
            // A failover or a new router gives the same data another address, which no object shows.
            if store.object.as_ref().is_some_and(|object| !directory.is_empty(object))
                && keeps_login(old, new, key, prefix)
            {
                hosts.extend(hosts_in(old, key));
            }
            // Any other Service in the namespace is not an address of this datastore.
            hosts.retain(|host| match (host.local_service(namespace), &store.object) {
                (Some(service), Some(object)) => !store.has_chosen_name && service.starts_with(object),
                _ => true,
            });
            passed.extend(hosts.into_iter().map(|mention| (mention.host, store)));
        }
        Self {
            directory,
            namespace,
            passed,
        }
    }

    /// The places of each setting that has any.
    pub(super) fn resolve_all<'s>(&self, settings: &'s WorkloadSettings) -> BTreeMap<&'s SettingKey, DataPlaces> {
        let mut all = BTreeMap::new();
        for (key, content) in &settings.values {
            let variable = key.variable().unwrap_or_default();
            let places = match content {
                SettingContent::Text(text) if key.variable().is_some() && selects_sqlite(variable, text) => {
                    DataPlaces::from([(DataPlace::Sqlite, EngineHint::Database)])
                }
                SettingContent::Text(_) => {
                    let hosts = hosts_in(settings, key);
                    hosts.iter().filter_map(|host| self.resolve_host(host)).collect()
                }
                SettingContent::Unread { object, key } => {
                    DataPlaces::from_iter(self.resolve_entry(variable, object, key))
                }
            };
            if !places.is_empty() {
                all.insert(key, places);
            }
        }
        all
    }

    fn resolve_host(&self, mention: &HostMention) -> Option<(DataPlace, EngineHint)> {
        let service = mention.local_service(self.namespace);
        if let Some(store) = service.and_then(|name| self.directory.store_of_service(name)) {
            let engine = self.directory.engine(store).unwrap_or(EngineHint::Database);
            return Some((DataPlace::Store(store.to_owned()), engine));
        }

        let host = DataPlace::Host(service.unwrap_or(&mention.host).to_owned());
        match self.passed.get(&mention.host) {
            Some(store) => Some((store.object.clone().map_or(host, DataPlace::Store), store.engine)),
            None => Some((host, mention.engine?)),
        }
    }

    fn resolve_entry(&self, variable: &str, object: &UnreadObject, key: &str) -> Option<(DataPlace, EngineHint)> {
        if !KeyMeaning::from_name(variable).is_address() && !KeyMeaning::from_name(key).is_address() {
            return None;
        }
        if let Some(store) = self.directory.store_of_secret(&object.name) {
            return Some((DataPlace::Store(store.to_owned()), EngineHint::Postgres));
        }

        let place = DataPlace::Unread(object.clone(), key.to_owned());
        let engine = EngineHint::from_name(&format!("{variable} {key}"));
        (names_store_address(variable) || names_store_address(key)).then_some((place, engine))
    }

    /// Whether the blueprint says that the datastore may start empty.
    pub(super) fn is_cache(&self, place: &DataPlace) -> bool {
        match place {
            DataPlace::Store(store) => self.directory.is_cache(store),
            DataPlace::Host(host) => self.passed.get(host).is_some_and(|store| store.is_cache),
            DataPlace::Unread(..) | DataPlace::Sqlite => false,
        }
    }
}

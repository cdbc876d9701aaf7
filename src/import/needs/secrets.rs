//! Draws conclusions from a reference to a Secret, without its values.

use std::collections::{BTreeMap, BTreeSet};

use super::parties::{Parties, PartyId};
use super::references::{SettingsDelivery, SettingsReference, all_containers, list_references};
use crate::knowledge::keys::{KeyMeaning, mentions_certificate, mentions_credential, mentions_store};

/// The stores that use each Secret.
#[derive(Default)]
pub(super) struct StoreSecrets<'a> {
    /// The Secrets that were made for a store.
    owners: BTreeMap<&'a str, BTreeSet<PartyId>>,
    /// The other Secrets, with the key that the store reads.
    readers: BTreeMap<&'a str, BTreeSet<(PartyId, Option<&'a str>)>>,
}

fn is_certificate(reference: &SettingsReference<'_>) -> bool {
    mentions_certificate(reference.key.unwrap_or(reference.object.name))
        || matches!(reference.delivery, SettingsDelivery::Mount { path } if mentions_certificate(path))
}

impl<'a> StoreSecrets<'a> {
    pub(super) fn new(parties: &Parties<'a>) -> Self {
        let mut own = Self::default();
        for (id, party) in parties.all.iter().enumerate().filter(|(_, party)| !party.is_replica()) {
            let Some(store) = party.store else { continue };
            let Some(workload) = party.workload else {
                store
                    .secrets
                    .iter()
                    .for_each(|name| own.owners.entry(name).or_default().extend([id]));
                continue;
            };
            let references = all_containers(&workload.pod).flat_map(|it| list_references(&workload.pod, it));
            for reference in references.filter(|it| it.object.is_secret && !is_certificate(it)) {
                let name = reference.object.name;
                let is_named_after = format!("{name}-").starts_with(&format!("{}-", workload.name));
                if is_named_after || workload.name.starts_with(name) && mentions_store(name) {
                    own.owners.entry(name).or_default().insert(id);
                } else if is_login(&reference) {
                    own.readers.entry(name).or_default().insert((id, reference.key));
                }
            }
        }
        own
    }

    /// The stores whose credentials a reference reads.
    pub(super) fn find_stores(&self, reference: &SettingsReference<'_>) -> Vec<PartyId> {
        let name = reference.object.name;
        if let Some(owners) = self.owners.get(name) {
            return owners.iter().copied().collect();
        }
        let overlaps = |key: Option<&str>| match (key, reference.key) {
            (Some(of_store), Some(own)) => of_store == own,
            (None, Some(own)) => mentions_store(own) || mentions_store(name),
            (_, None) => true,
        };
        self.readers
            .get(name)
            .into_iter()
            .flatten()
            .filter(|(_, key)| overlaps(*key))
            .map(|(id, _)| *id)
            .collect()
    }

    pub(super) fn has_owner(&self, name: &str) -> bool {
        self.owners.contains_key(name)
    }
}

/// Whether a store may read its own users there. It also reads keys for buckets and for monitoring.
fn is_login(reference: &SettingsReference<'_>) -> bool {
    match reference.delivery {
        SettingsDelivery::Variable(name) => mentions_store(name) || name.contains("PASS"),
        SettingsDelivery::Environment { .. } | SettingsDelivery::Mount { .. } => true,
    }
}

/// Whether unread values may name a host. `paths` are the container's variables that hold a path, with their values.
pub(super) fn may_hold_address(reference: &SettingsReference<'_>, paths: &[(&str, &str)]) -> bool {
    let mut names = Vec::from_iter(reference.key);
    match reference.delivery {
        SettingsDelivery::Environment { .. } => return true,
        SettingsDelivery::Variable(name) => names.push(name),
        SettingsDelivery::Mount { .. } if is_certificate(reference) => return false,
        SettingsDelivery::Mount { path } if names.is_empty() => {
            // A variable such as `DB_PASSWORD_FILE` tells what a mounted Secret is for.
            let inside = paths
                .iter()
                .filter(|(_, value)| value.starts_with(path))
                .map(|(name, _)| *name);
            let mut inside = inside.peekable();
            return inside.peek().is_none() || !inside.all(mentions_credential);
        }
        SettingsDelivery::Mount { .. } => {}
    }
    let meanings = Vec::from_iter(names.into_iter().map(KeyMeaning::from_name));
    meanings.iter().any(|it| it.is_address()) || meanings.iter().all(|it| *it == KeyMeaning::Unknown)
}

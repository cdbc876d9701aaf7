//! The size of a declared store, where its entry leaves that to its workloads or places.

use crate::blueprint::raw::declared_stores::DeclaredStore;
use crate::blueprint::raw::unknown_settings::UnknownSetting;
use crate::blueprint::{Blueprint, Service};

/// The least number of a service's pods, unless it is unknown.
pub(crate) fn count_replicas(service: &Service) -> Option<u32> {
    let is_unknown = service.spec.unknown.contains(&UnknownSetting::Replicas);
    (!is_unknown).then_some(service.spec.replicas.min)
}

pub(crate) fn count_members(blueprint: &Blueprint, store: &DeclaredStore) -> Option<u32> {
    let services = store
        .services
        .iter()
        .filter_map(|name| blueprint.service(name.as_str()));
    let pods = services
        .map(count_replicas)
        .sum::<Option<u32>>()?
        .max(store.places.len() as u32);
    store
        .members
        .or((pods > 0).then_some(pods / store.shards.unwrap_or(1).max(1)))
}

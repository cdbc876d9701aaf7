//! The Secrets that no controller writes, across all regions.

use std::collections::BTreeMap;

use super::secrets::{TLS, scraping_secrets};
use super::{Maker, Plan, RegionPlan};
use crate::blueprint::Blueprint;

#[derive(Default)]
pub(crate) struct RequiredSecret<'a> {
    /// The regions that need it, the primary first.
    pub regions: Vec<&'a str>,
    /// Empty if the whole Secret is the user's, so that it only has to exist.
    pub keys: BTreeMap<&'a str, RequiredKey<'a>>,
}

pub(crate) struct RequiredKey<'a> {
    pub description: String,
    pub regions: Vec<&'a str>,
}

impl<'a> RequiredSecret<'a> {
    fn add_key(&mut self, region: &'a str, key: &'a str, description: String) {
        let regions = Vec::new();
        let required = self.keys.entry(key).or_insert(RequiredKey { description, regions });
        if !required.regions.contains(&region) {
            required.regions.push(region);
        }
    }
}

/// The Secrets by name.
pub(crate) fn required_secrets<'a>(plan: &'a Plan<'_>) -> BTreeMap<String, RequiredSecret<'a>> {
    let mut all = BTreeMap::<String, RequiredSecret<'_>>::new();
    for region_plan in plan.regions.iter().filter(|region_plan| region_plan.on_kubernetes) {
        let region = region_plan.region.name.as_str();
        for (name, keys) in region_plan.secrets_made_by(Maker::People) {
            let secret = all.entry(name.to_owned()).or_default();
            secret.regions.push(region);
            for (key, description) in keys {
                secret.add_key(region, key, description.to_owned());
            }
        }

        for name in foreign_secrets(plan.blueprint, region_plan) {
            let secret = all.entry(name).or_default();
            if !secret.regions.contains(&region) {
                secret.regions.push(region);
            }
        }

        // No pod of the system reads these, so a recovery does not wait for them.
        for name in scraping_secrets(plan.blueprint, region_plan.region) {
            if region_plan.fetched_secrets.contains(&name.as_str()) {
                continue;
            }
            let secret = all.entry(name).or_default();
            for (key, what) in TLS {
                secret.add_key(region, key, format!("{what} with which Prometheus scrapes the hosts"));
            }
        }
    }
    all
}

/// The fields of a Cluster's `kubernetes` block that name a Secret without a key.
const CLUSTER_SECRETS: [&str; 5] = [
    "superuserSecret.name",
    "certificates.serverTLSSecret",
    "certificates.serverCASecret",
    "certificates.clientCASecret",
    "certificates.replicationTLSSecret",
];

/// The Secrets of a migration's source and of a Cluster's block, unless a controller is known to write them.
fn foreign_secrets(blueprint: &Blueprint, region_plan: &RegionPlan<'_>) -> Vec<String> {
    let mut names = Vec::new();
    for cluster in blueprint.cnpg_clusters_in(region_plan.region) {
        if let Some(source) = blueprint.migration_source(&cluster.name) {
            names.extend(source.passwords().map(|password| password.secret.to_string()));
        }
        let merged = blueprint.merged_cluster(cluster);
        for field in CLUSTER_SECRETS {
            names.extend(merged.block.spec.at(field).as_str().map(str::to_owned));
        }
    }
    let fetched = region_plan.secrets_made_by(Maker::ExternalSecrets);
    names.retain(|name| !fetched.contains_key(name.as_str()) && !blueprint.is_generated_secret(name));
    names
}

//! The components of one region.

use std::collections::{BTreeMap, BTreeSet};

use rayon::prelude::*;

use super::builder::{PlanBuilder, StoreEntryPoints};
use super::component::{Component, Kind, Maker, Runs, Traffic};
use super::connections::ServiceClient;
use super::secrets::{self, SecretKeyUse};
use super::{calls, hosts, platform, pods, serving};
use crate::blueprint::pod_fields::PodReference;
use crate::blueprint::{Blueprint, Region};
use crate::document::Path;

/// The plan of one region.
#[derive(Debug)]
pub struct RegionPlan<'a> {
    /// The region.
    pub region: &'a Region,
    /// Whether anything is applied to a Kubernetes cluster here.
    pub on_kubernetes: bool,
    /// The components, in start order.
    pub components: Vec<Component>,
    pub(crate) clients: Vec<ServiceClient<'a>>,
    /// The same for the jobs of the blueprint.
    pub(crate) jobs: Vec<ServiceClient<'a>>,
    keys: Vec<SecretKeyUse>,
    /// The Secrets of `platform.secrets.entries`. Every cluster gets all, since hagen does not see every reader.
    pub(crate) fetched_secrets: Vec<&'a str>,
    /// The Secrets that `kubernetes` blocks read and that people create.
    block_secrets: Vec<PodReference<'a>>,
}

impl<'a> RegionPlan<'a> {
    pub(super) fn new(blueprint: &'a Blueprint, region: &'a Region, entries: &mut StoreEntryPoints) -> Self {
        let services: Vec<_> = calls::kubernetes_services(blueprint).collect();
        let clients: Vec<_> = services
            .into_par_iter()
            .map(|service| ServiceClient::new(blueprint, region, service))
            .collect();
        let jobs: Vec<_> = blueprint
            .jobs
            .iter()
            .map(|job| ServiceClient::new(blueprint, region, job))
            .collect();
        let on_kubernetes = platform::has_objects(blueprint, region);
        let keys = if on_kubernetes {
            secrets::collect_keys(blueprint, region, clients.iter().chain(&jobs))
        } else {
            Vec::new()
        };
        let mut plan = PlanBuilder::new(blueprint, region, &keys, entries);
        let fetched = blueprint.secret_entries().keys().filter(|_| on_kubernetes);
        let fetched_secrets: Vec<&str> = fetched.map(|name| name.as_str()).collect();
        for name in fetched_secrets
            .iter()
            .filter(|name| keys.iter().all(|key| key.secret != **name))
        {
            let secret = plan.component(Kind::Secret, name, &super::secret_entries::entry_path(name));
            plan.add(Component {
                maker: Maker::ExternalSecrets,
                ..secret
            });
        }
        for cluster in blueprint
            .postgres
            .iter()
            .filter(|p| p.uses_patroni() && p.role(region).is_some())
        {
            if cluster.on_kubernetes() {
                pods::add_postgres(&mut plan, cluster)
            } else {
                hosts::add_postgres(&mut plan, cluster)
            }
        }
        blueprint
            .cnpg_clusters_in(region)
            .for_each(|cluster| super::cloudnative::add_postgres(&mut plan, cluster));
        for store in blueprint
            .redis
            .iter()
            .filter(|r| r.is_self_hosted() && r.in_region(region))
        {
            if store.on_kubernetes() {
                pods::add_redis(&mut plan, store)
            } else {
                hosts::add_redis(&mut plan, store)
            }
        }
        super::google::add_components(&mut plan);
        serving::add_services(&mut plan, jobs.iter().chain(&clients));
        serving::add_ingress(&mut plan);
        super::projects::add_projects(&mut plan);
        super::projects::add_export_jobs(&mut plan);
        let mut block_secrets = super::block_needs::outside_secrets(blueprint, region);
        block_secrets.retain(|it| {
            keys.iter()
                .all(|key| key.secret != it.name || key.maker == Maker::People)
        });
        Self {
            region,
            on_kubernetes,
            components: plan.components,
            clients,
            jobs,
            keys,
            fetched_secrets,
            block_secrets,
        }
    }

    /// The components that come from an item of the blueprint, such as `postgres.main`.
    pub(crate) fn components_of(&self, item: &Path) -> impl Iterator<Item = &Component> {
        self.components
            .iter()
            .filter(move |component| component.origin.starts_with(item))
    }

    /// The data stores whose members are pods here, such as `postgres.main`.
    pub(crate) fn stores_in_pods(&self) -> BTreeSet<Path> {
        let members = self
            .components
            .iter()
            .filter(|part| matches!(part.id.kind, Kind::Member | Kind::RedisNode));
        members
            .filter(|part| matches!(part.runs, Runs::Pods(_)))
            .map(|part| part.origin.clone())
            .collect()
    }

    /// The names of the Secrets that the chosen items of the blueprint read.
    pub(crate) fn secrets_read_by(&self, is_chosen: impl Fn(&Path) -> bool) -> BTreeSet<&str> {
        self.keys
            .iter()
            .filter(|key| is_chosen(&key.user))
            .map(|key| key.secret.as_str())
            .collect()
    }

    /// The traffic of one part of a data store. All components of one kind in a store have the same.
    pub(crate) fn traffic_of(&self, store: &Path, kind: Kind) -> Traffic {
        self.components_of(store)
            .find(|part| part.id.kind == kind)
            .map(|part| part.traffic.clone())
            .unwrap_or_default()
    }

    /// The Kubernetes Secrets that somebody creates, each with its keys and what they hold.
    pub(crate) fn secrets_made_by(&self, maker: Maker) -> BTreeMap<&str, BTreeMap<&str, &str>> {
        let mut all: BTreeMap<&str, BTreeMap<&str, &str>> = BTreeMap::new();
        if maker == Maker::ExternalSecrets {
            all.extend(self.fetched_secrets.iter().map(|name| (*name, BTreeMap::new())));
        }
        for key in self.keys.iter().filter(|key| key.maker == maker) {
            // Stores come before services, so a shared password is described by its owner.
            let holds = all
                .entry(&key.secret)
                .or_default()
                .entry(&key.key)
                .or_insert(&key.description);
            if key.kind == Kind::Certificate {
                *holds = &key.description;
            }
        }
        for secret in self.block_secrets.iter().filter(|_| maker == Maker::People) {
            let keys = all.entry(secret.name).or_default();
            for key in &secret.keys {
                keys.entry(key).or_insert("a value that a `kubernetes` block reads");
            }
        }
        all
    }
}

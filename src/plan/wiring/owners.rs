//! Tells which item of a blueprint answers at a host.

use std::collections::BTreeMap;

use crate::blueprint::raw::cluster_spec::CnpgBlock;
use crate::blueprint::raw::migration::MigrationSource;
use crate::blueprint::{Blueprint, ItemRef, Need, NeedTarget, Postgres, PostgresRuntime, names, raw};
use crate::knowledge::hosts::{HostMention, local_service, name_stems};
use crate::knowledge::keys::EngineHint;
use crate::kubernetes::tree::ObjectTree;
use crate::plan::component::Peer;
use crate::plan::connections::connect_after_cutover;

/// A datastore of the blueprint.
pub(super) struct AddressedStore {
    pub engine: EngineHint,
    /// The name of its objects, if hagen runs it.
    pub object: Option<String>,
    /// False for an entry of `stores` without a `url`, which may answer at any host.
    pub has_variables: bool,
    /// Whether it is a Cluster that hagen has taken over. It replaces no Service, and its clients know its address.
    pub is_taken_over: bool,
}

impl AddressedStore {
    /// Whether a Secret belongs to the datastore, and so may hold its address.
    pub(super) fn has_secret(&self, name: &str) -> bool {
        let ending = self.object.as_deref().and_then(|object| name.strip_prefix(object));
        // An existing Cluster often has the name of its application, whose own Secrets begin in the same way.
        ending.is_some_and(|ending| !self.is_taken_over || matches!(ending, "-app" | "-superuser"))
    }
}

/// Items go by their references, such as `postgres.main`.
pub(super) struct HostOwners<'a> {
    blueprint: &'a Blueprint,
    pub stores: BTreeMap<String, AddressedStore>,
    by_host: BTreeMap<String, String>,
    /// Charts and operators begin the names of a datastore's other Services with these: `db-rw`, `db-headless`.
    by_stem: BTreeMap<String, String>,
}

/// The Services through which clients reach a cluster.
fn postgres_services(cluster: &Postgres) -> Vec<String> {
    let name = &cluster.name;
    let object = cluster.object();
    let mut services = match cluster.runtime() {
        PostgresRuntime::Cnpg => ["rw", "ro", "r"].map(|ending| format!("{object}-{ending}")).to_vec(),
        PostgresRuntime::Patroni => vec![object, names::postgres_replicas(name), names::postgres_members(name)],
        PostgresRuntime::External => return Vec::new(),
    };
    services.push(cluster.endpoint_object());
    services.extend(cluster.has_pool().then(|| cluster.pool_object()));
    services
}

/// The additional Services of a Cluster, and the Services and Poolers that hagen does not render.
fn block_services(block: &CnpgBlock) -> Vec<String> {
    let mut services = Vec::new();
    for service in block.spec.at("managed.services.additional").items() {
        services.push(service.text("serviceTemplate.metadata.name").to_owned());
    }
    if let Some(observed) = &block.observed {
        services.extend(observed.services.iter().map(ToString::to_string));
    }
    services
}

/// A dependency without any settings.
pub(super) fn plain_need(section: &str, name: &str) -> Need {
    Need {
        reference: format!("{section}.{name}"),
        target: NeedTarget::of_section(section),
        name: name.to_owned(),
        spec: raw::Need::default(),
    }
}

/// The item under which the source of a migration is assessed.
///
/// A service without an entry in `stores` does not count, nor does an entry of `external`. Such an item may be a proxy,
/// and would pass without any word on the data.
pub(crate) fn source_item(blueprint: &Blueprint, source: &MigrationSource) -> Option<String> {
    if let Some((name, store)) = blueprint.locate_source(source).store {
        return Some(store.item(name));
    }
    let owner = HostOwners::new(blueprint).owner_of_source(source)?;
    let cluster = owner.strip_prefix("postgres.")?;
    blueprint.migration_source(cluster).is_none().then_some(owner)
}

impl<'a> HostOwners<'a> {
    pub(super) fn new(blueprint: &'a Blueprint) -> Self {
        let mut owners = Self {
            blueprint,
            stores: BTreeMap::new(),
            by_host: BTreeMap::new(),
            by_stem: BTreeMap::new(),
        };
        for service in &blueprint.services {
            owners.add_host(service.service_address().0, &owners.item_of_service(&service.name));
        }
        for (name, external) in &blueprint.spec.external {
            owners.add_host(
                names::host_and_port(external.url.as_str()).0,
                &format!("external.{name}"),
            );
        }
        owners.add_declared_stores();

        for cluster in &blueprint.postgres {
            let object = cluster.is_self_hosted().then(|| cluster.object());
            let mut services = postgres_services(cluster);
            services.extend(block_services(blueprint.merged_cluster(cluster).block));
            owners.add_store(("postgres", &cluster.name), object, services);
        }
        for redis in &blueprint.redis {
            let object = redis.is_self_hosted().then(|| redis.object());
            let mut services = vec![redis.object(), names::redis_nodes(&redis.name)];
            services.extend(
                blueprint
                    .has_redis_router(redis)
                    .then(|| names::redis_router(&redis.name)),
            );
            let services = services.into_iter().filter(|_| redis.on_kubernetes()).collect();
            owners.add_store(("redis", &redis.name), object, services);
        }
        owners
    }

    fn add_host(&mut self, host: &str, item: &str) {
        let host = host.to_ascii_lowercase();
        let name = local_service(&host, &self.blueprint.namespace).unwrap_or(&host);
        self.by_host.insert(name.to_owned(), item.to_owned());
    }

    fn add_store(&mut self, (section, name): (&str, &str), object: Option<String>, mut hosts: Vec<String>) {
        let need = plain_need(section, name);
        for region in &self.blueprint.regions {
            if let Peer::Hosts(addresses) = connect_after_cutover(self.blueprint, region, &need).peer {
                hosts.extend(addresses);
            }
        }
        for host in &hosts {
            self.add_host(host, &need.reference);
        }

        let cluster = self
            .blueprint
            .postgres(name)
            .filter(|_| need.target == NeedTarget::Postgres);
        let store = AddressedStore {
            engine: EngineHint::from_name(section),
            object,
            has_variables: true,
            is_taken_over: cluster.is_some_and(|cluster| cluster.spec.cluster_id().is_some())
                && self.blueprint.migration_source(name).is_none(),
        };
        self.stores.insert(need.reference, store);
    }

    fn add_declared_stores(&mut self) {
        for (name, store) in self.blueprint.declared_stores() {
            let item = ItemRef::Store(name).to_string();
            let url = store.url.as_ref().map(|url| url.as_str());
            if let Some(url) = url {
                self.add_host(names::host_and_port(url).0, &item);
            }
            for stem in store.service_stems(name) {
                self.by_stem.insert(stem.to_owned(), item.clone());
            }

            let addressed = AddressedStore {
                engine: store.engine_hint(name),
                object: None,
                has_variables: url.is_some(),
                is_taken_over: false,
            };
            self.stores.insert(item, addressed);
        }
    }

    /// The pods of a datastore count as that datastore.
    pub(super) fn item_of_service(&self, name: &str) -> String {
        let store = self.blueprint.store_of_service(name);
        // Without an engine, the entry describes the volume of an application.
        match store.filter(|(_, store)| store.engine.is_some()) {
            Some((store, _)) => ItemRef::Store(store).to_string(),
            None => ItemRef::Service(name).to_string(),
        }
    }

    pub(super) fn item_of_need(&self, need: &Need) -> String {
        if need.target == NeedTarget::Service {
            self.item_of_service(&need.name)
        } else {
            need.reference.clone()
        }
    }

    /// The item that answers at the host of a source, whether or not it describes the data.
    pub(super) fn owner_of_source(&self, source: &MigrationSource) -> Option<String> {
        let location = self.blueprint.locate_source(source);
        if let Some(service) = location.service {
            return Some(self.item_of_service(&service.name));
        }
        if let Some((name, _)) = location.store {
            return Some(ItemRef::Store(name).to_string());
        }
        let mut hosts = self.by_host.iter();
        let (_, item) = hosts.find(|(host, _)| source.has_host(host, &self.blueprint.namespace))?;
        // An entry of `stores` that `locate_source` has passed over is another server on the same host.
        ItemRef::store_name(item).is_none().then(|| item.clone())
    }

    pub(super) fn owner_of(&self, mention: &HostMention) -> Option<&str> {
        self.owner_of_host(&mention.host, mention.engine.is_some())
    }

    pub(super) fn owner_of_host(&self, host: &str, is_store: bool) -> Option<&str> {
        let service = local_service(host, &self.blueprint.namespace);
        if let Some(item) = self.by_host.get(service.unwrap_or(host)) {
            return Some(item);
        }

        // `db-admin` belongs to `db` only if it is used as the address of a datastore.
        let service = service.filter(|_| is_store)?;
        let item = name_stems(service).find_map(|stem| self.by_stem.get(stem));
        item.map(String::as_str)
    }
}

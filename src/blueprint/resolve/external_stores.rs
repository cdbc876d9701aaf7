//! Reports data stores that a provider or an operator manages. hagen does not render them; services get only the
//! connection settings that the blueprint contains.

use super::Resolver;
use crate::blueprint::vendor::{ManagedStore, Vendor};
use crate::blueprint::{NeedTarget, Region, Service, addresses, names, raw};
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::document::Path;
use crate::path;

/// A store that hagen does not render.
struct UnrenderedStore<'a> {
    name: &'a str,
    target: NeedTarget,
    /// The field that says who runs it.
    at: Path,
    /// The manager's name in messages.
    manager: &'static str,
    /// Whether the blueprint leaves open if this Redis is a cluster.
    topology_unknown: bool,
    managed: Option<ManagedStore<'a>>,
}

impl Resolver<'_> {
    /// Reports each store that is not rendered; with a warning if a service lacks its address.
    pub(super) fn check_external_stores(&mut self, services: &[Service]) {
        let spec = self.spec;
        let mut stores = Vec::new();
        for (name, cluster) in &spec.postgres {
            // The Terraform and the address of a Supabase database come from its project.
            let is_project = cluster.manager == raw::Manager::Supabase && spec.platform.supabase.is_some();
            if cluster.is_self_hosted() || (is_project && cluster.cross_region.is_none()) {
                continue;
            }
            let managed = ManagedStore::find_postgres(spec, name.as_str());
            let manager = managed.map_or("the CloudNativePG operator", |store| store.vendor.offer().name);
            // Of these hagen renders the promotion, and an alert reports a copy that is missing.
            let is_known = managed.is_some_and(|managed_store| {
                managed_store.vendor.has_commands() && managed_store.has_native_replication()
            });
            if cluster.cross_region.as_ref().is_some_and(|cross| !cross.to.is_empty()) && !is_known {
                let place = Place::Key(path!["postgres", name, "crossRegion"]);
                self.problems.push(
                    Diagnostic::warning(
                        "BP286",
                        place,
                        format!("the cross-region replica of `postgres.{name}` is not rendered"),
                    )
                    .because(format!(
                        "{manager} manages the cluster: hagen passes `endpoints` to services, but does not create a \
                         replica with this `mode`"
                    ))
                    .fix("create the replica with the manager's tools, test a failover, then waive BP286 here"),
                );
            }
            let at = path!["postgres", name, "manager"];
            stores.push(UnrenderedStore {
                name: name.as_str(),
                target: NeedTarget::Postgres,
                at,
                manager,
                topology_unknown: false,
                managed,
            });
        }
        for (name, cluster) in &spec.redis {
            let Some(offer) = Vendor::for_redis(cluster).map(Vendor::offer) else {
                continue;
            };
            let at = path!["redis", name, "platform"];
            let manager = offer.name;
            let is_cluster = offer.is_always_cluster;
            let unclear = cluster.shards.is_none() && cluster.topology() == raw::Topology::Cluster && !is_cluster;
            let managed = ManagedStore::find_redis(spec, name.as_str());
            stores.push(UnrenderedStore {
                name: name.as_str(),
                target: NeedTarget::Redis,
                at,
                manager,
                topology_unknown: unclear,
                managed,
            });
        }
        for store in stores {
            let problem = self.external_store_problem(&store, services);
            self.problems.extend(problem);
        }
    }

    fn external_store_problem(&self, store: &UnrenderedStore<'_>, services: &[Service]) -> Option<Diagnostic> {
        let section = if store.target == NeedTarget::Postgres {
            "postgres"
        } else {
            "redis"
        };
        let needs = |service: &&Service| {
            let named = |need: &crate::blueprint::Need| need.target == store.target && need.name == store.name;
            service.needs.iter().any(named)
        };
        let callers: Vec<&Service> = services.iter().filter(needs).collect();
        // Services outside Kubernetes get the address from their own platform.
        let mut clients = callers.iter().filter(|service| service.on_kubernetes()).peekable();
        let unclear = store.topology_unknown && clients.peek().is_some();
        let unconfigured = clients.find(|service| !self.has_store_address(store, service));
        let place = Place::Value(store.at.clone());
        let lacks = store
            .managed
            .and_then(|managed_store| Some(managed_store.address_field(self.region_without_address(&managed_store)?)));
        let lacks = lacks.unwrap_or_else(|| path![section, store.name, "endpoint"]);
        if store.managed.is_some_and(|managed_store| managed_store.is_created()) {
            // With an `endpoint`, Terraform would no longer hold a Memorystore instance.
            let lacks = if store
                .managed
                .is_some_and(|managed_store| managed_store.instance_class().is_none())
            {
                path![
                    "services",
                    &unconfigured?.name,
                    "env",
                    format!("{}_HOST", names::env_prefix(store.name))
                ]
            } else {
                lacks
            };
            let title = format!(
                "`{}` does not get the address of `{section}.{}`",
                unconfigured?.name, store.name
            );
            return Some(
                Diagnostic::warning("BP286", place, title)
                    .because(format!(
                        "{} assigns the address when Terraform creates the datastore",
                        store.manager
                    ))
                    .fix(format!(
                        "apply the rendered Terraform, and set `{lacks}` to the address that it prints"
                    ))
                    .rests_on(path!["services"]),
            );
        }
        // No provider manages it, so it is a cluster of CloudNativePG.
        if let Some(client) = unconfigured.filter(|_| store.managed.is_none() && store.target == NeedTarget::Postgres) {
            return Some(neither_new_nor_existing(store.name, client));
        }
        let title = format!("`{section}.{}` is not rendered", store.name);
        let level = if callers.is_empty() || unconfigured.is_some() || unclear {
            Level::Warning
        } else {
            Level::Info
        };
        let (why, fix) = match unconfigured {
            Some(service) => (
                format!(
                    "{} manages it, and `{}` does not get its address",
                    store.manager, service.name
                ),
                format!(
                    "create it with the provider's tools, and set `{lacks}` to its address{}",
                    if store.topology_unknown {
                        "; also set `topology: instance` if it is not a cluster"
                    } else {
                        ""
                    }
                ),
            ),
            None if unclear => (
                format!(
                    "{} manages it, and services cannot tell whether it is a cluster",
                    store.manager
                ),
                "set `topology: instance` if it is not a cluster; otherwise set the number of `shards`".to_owned(),
            ),
            None if callers.is_empty() => (
                format!(
                    "{} manages it, so hagen renders neither the database nor its address",
                    store.manager
                ),
                "create it with the provider's tools; a service that lists it in `needs` gets the login settings"
                    .to_owned(),
            ),
            None => (
                format!("{} manages it", store.manager),
                "create it with the provider's tools; the blueprint needs no change".to_owned(),
            ),
        };
        Some(
            Diagnostic::new("BP286", level, place, title)
                .because(why)
                .fix(fix)
                .rests_on(path!["services"]),
        )
    }

    /// The first region in which a store takes writes at an address that the blueprint lacks.
    fn region_without_address(&self, store: &ManagedStore<'_>) -> Option<&Region> {
        self.regions
            .iter()
            .find(|region| store.writes_in(region) && store.address_in(region).is_none())
    }

    /// Whether a service has an address of a store: `crossRegion` names that of every region, or a variable of its own
    /// holds one.
    fn has_store_address(&self, store: &UnrenderedStore<'_>, service: &Service) -> bool {
        let own = service.spec.env.keys().chain(service.spec.secrets.keys());
        // `ORDERS_DB_URL` is that of `orders` alone, where the service needs such a store.
        let of_another = |name: &str| {
            service
                .needs
                .iter()
                .any(|need| need.target == store.target && addresses::is_store_address(name, &need.name))
        };
        let holds = |name: &raw::EnvName| {
            let name = name.as_str();
            addresses::is_store_address(name, store.name)
                || addresses::store_kind(name) == Some(store.target) && !of_another(name)
        };
        let reads_url = |need: &crate::blueprint::Need| {
            need.target == store.target && need.name == store.name && need.spec.env.is_some()
        };
        if own.into_iter().any(holds) || service.needs.iter().any(reads_url) {
            return true;
        }
        if let Some(managed) = &store.managed {
            return self.region_without_address(managed).is_none();
        }
        let cluster = self
            .spec
            .postgres
            .get(store.name)
            .filter(|_| store.target == NeedTarget::Postgres);
        if cluster.is_some_and(|cluster| cluster.endpoint.is_some()) {
            return true;
        }
        let Some(cross) = cluster.and_then(|cluster| cluster.cross_region.as_ref()) else {
            return false;
        };
        let known = |region: Option<&Region>| region.is_some_and(|region| cross.endpoints.contains_key(&region.name));
        known(self.regions.first())
    }
}

/// Loading leaves this a warning, so that a recovery can use a blueprint of an earlier release. It stops `render`.
fn neither_new_nor_existing(name: &str, client: &Service) -> Diagnostic {
    let at = path!["postgres", name];
    let title = format!("`{at}` has neither `storage` nor an `endpoint`");
    Diagnostic::warning("BP761", Place::Value(at.key("manager")), title)
        .because(format!(
            "without `storage`, hagen renders no database, and `{}` gets no address of an existing one",
            client.name
        ))
        .fix("add `storage: {size: 100Gi}` for a new cluster, or set `endpoint` to the address of an existing cluster")
        .stand_in(at.key("storage").key("size"), "100Gi")
        .rests_on(at.key("storage"))
        .rests_on(at.key("endpoint"))
        .rests_on(path!["services"])
}

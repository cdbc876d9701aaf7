//! Finds well-formed values that the target system rejects or misreads: reserved names, port conflicts in a pod, and
//! duplicates. `machines.rs` finds conflicts between stores on one machine.

use std::collections::BTreeMap;

use super::Resolver;
use crate::blueprint::{Postgres, Redis, names, raw};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;

/// The name of a listener and the field that sets its port.
pub(super) type PortOwner = (&'static str, Path);

/// The unit whose programs share one address.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PortScope {
    Pod,
    Machine,
}

/// Suffixes of the names of a PostgreSQL cluster's objects and files.
const POSTGRES_OBJECTS: [&str; 12] = [
    "replicas",
    "members",
    "pool",
    "etcd",
    "router",
    "endpoint",
    "backup",
    "config",
    "pgbackrest",
    "tls",
    "look",
    "recover",
];
/// The same of a Redis cluster, besides its nodes and shards by number.
const REDIS_OBJECTS: [&str; 6] = ["nodes", "scripts", "jobs", "backup", "failback", "sentinels"];
/// The longest database name that PgBouncer accepts once `_replica` is appended.
const POOLED_DATABASE: usize = 55;

impl Resolver<'_> {
    pub(super) fn check_names_and_ports(&mut self, postgres: &[Postgres], redis: &[Redis]) {
        if let Some(namespace) = &self.spec.platform.namespace {
            self.check_namespace(path!["platform", "namespace"], namespace.as_str());
        } else {
            self.check_namespace(path!["metadata", "name"], self.spec.metadata.name.as_str());
        }
        for cluster in postgres.iter().filter(|cluster| cluster.uses_patroni()) {
            self.check_sql_names(cluster);
            self.check_stanza(cluster);
            self.check_pooled_name(cluster);
            if cluster.on_kubernetes() {
                self.check_postgres_pod_ports(cluster);
            }
        }
        for store in redis
            .iter()
            .filter(|store| store.is_self_hosted() && store.on_kubernetes())
        {
            self.check_redis_pod_ports(store);
        }
        let spec = self.spec;
        for (name, service) in &spec.services {
            self.check_duplicate_mounts(
                &path!["services", name, "security", "writable"],
                service.security.writable(),
            );
        }
        for (name, cluster) in &spec.postgres {
            let to = cluster.backup.iter().flat_map(|backup| &backup.to);
            self.check_duplicate_references(&path!["postgres", name, "backup", "to"], to.clone());
            self.check_distinct_destinations(&path!["postgres", name, "backup", "to"], to);
        }
        for (name, cluster) in &spec.redis {
            let to = cluster.backup.iter().flat_map(|backup| &backup.to);
            self.check_duplicate_references(&path!["redis", name, "backup", "to"], to.clone());
            self.check_distinct_destinations(&path!["redis", name, "backup", "to"], to);
        }
        self.check_machines(postgres, redis);
        self.check_object_names(postgres, redis);
        self.check_file_names(postgres);
    }

    /// A CloudNativePG cluster called `main-pool` would get the file of the pool of a Patroni cluster `main`.
    fn check_file_names(&mut self, postgres: &[Postgres]) {
        for cluster in postgres
            .iter()
            .filter(|cluster| cluster.uses_patroni() && cluster.on_kubernetes())
        {
            let parts = [
                ("pool", cluster.has_pool()),
                ("router", cluster.has_router()),
                ("etcd", cluster.spec.consensus.kind == raw::ConsensusKind::Etcd),
                ("backup", cluster.spec.backup.is_some()),
                ("look", cluster.spec.backup.is_some()),
            ];
            for (part, _) in parts.into_iter().filter(|(_, exists)| *exists) {
                let name = format!("{}-{part}", cluster.name);
                if self
                    .spec
                    .postgres
                    .get(name.as_str())
                    .is_some_and(raw::Postgres::uses_cnpg)
                {
                    let title = format!("the name `postgres-{name}` is already used in the same rendered directory");
                    self.problems.push(
                        Diagnostic::warning("BP246", Place::Key(path!["postgres", name]), title)
                            .also(
                                Place::Key(path!["postgres", cluster.name]),
                                "this also renders a file of that name",
                            )
                            .because("`render` and `check` stop at a file that is written twice")
                            .fix("rename it"),
                    );
                }
            }
        }
    }

    /// Objects and files of one name on Kubernetes: `main` has a pool, and so would a cluster called `main-pool`.
    fn check_object_names(&mut self, postgres: &[Postgres], redis: &[Redis]) {
        let mut taken: BTreeMap<String, (Path, bool)> = BTreeMap::new();
        taken.insert("kustomization".to_owned(), (path!["regions"], false));
        for cluster in postgres.iter().filter(|c| c.uses_patroni() && c.on_kubernetes()) {
            for suffix in POSTGRES_OBJECTS {
                let at = path!["postgres", &cluster.name];
                taken
                    .entry(format!("{}-{suffix}", cluster.object()))
                    .or_insert((at, true));
            }
        }
        for cluster in redis.iter().filter(|c| c.on_kubernetes()) {
            let at = path!["redis", &cluster.name];
            // The workload of a standalone server has the name of its Service, which is checked below.
            let has_nodes = !cluster.spec.is_standalone();
            let regions = self
                .regions
                .iter()
                .filter(|region| has_nodes && cluster.in_region(region));
            for region in regions.filter(|region| !region.spec.zones.is_empty()) {
                let layout = cluster.spec.layout_in(&region.name);
                for node in cluster.placement(region).nodes(layout) {
                    taken.entry(node.name).or_insert((at.clone(), true));
                }
            }
            if self.spec.has_redis_router(&cluster.name) {
                let router = crate::blueprint::names::redis_router(&cluster.name);
                taken.entry(router).or_insert((at.clone(), true));
            }
            let shards = (0..cluster.spec.shards()).map(|shard| format!("shard-{shard}"));
            for suffix in REDIS_OBJECTS.iter().map(ToString::to_string).chain(shards) {
                taken
                    .entry(format!("{}-{suffix}", cluster.object()))
                    .or_insert((at.clone(), true));
            }
        }
        let spec = self.spec;
        let on_kubernetes = |c: &&Postgres| c.uses_patroni() && c.on_kubernetes();
        let clusters = postgres
            .iter()
            .filter(on_kubernetes)
            .map(|c| (c.object(), path!["postgres", &c.name]));
        let caches = redis
            .iter()
            .filter(|c| c.on_kubernetes())
            .map(|c| (c.object(), path!["redis", &c.name]));
        let stores: Vec<(String, Path)> = clusters.chain(caches).collect();
        let mut wanted = stores.clone();
        for (object, at) in stores {
            taken.entry(object).or_insert((at, true));
        }
        let services = spec
            .services
            .iter()
            .filter(|(_, s)| s.platform == raw::ServicePlatform::Kubernetes);
        wanted.extend(services.map(|(name, _)| (name.to_string(), path!["services", name])));
        for cluster in postgres.iter().filter(|cluster| cluster.spec.cluster_id().is_some()) {
            wanted.push((cluster.object(), path!["postgres", &cluster.name, "instance", "id"]));
        }
        for (object, at) in wanted {
            // `taken` also has each store's own name, which is not a conflict. See also `BP114`.
            let Some((other, shown)) = taken.get(&object).filter(|(other, _)| *other != at) else {
                continue;
            };
            let mut problem = Diagnostic::error(
                "BP246",
                Place::Key(at),
                format!("the name `{object}` is already used in the same rendered directory"),
            )
            .because("their objects or files would overwrite each other")
            .fix("rename it");
            if *shown {
                problem = problem.also(
                    Place::Key(other.clone()),
                    "this also renders a component with that name",
                );
            }
            self.problems.push(problem);
        }
    }

    /// The namespace is labelled, closed by policies and perhaps deleted: it must be this system's own.
    fn check_namespace(&mut self, at: Path, name: &str) {
        if (name != "default" && !name.starts_with("kube-")) || self.spec.platform.shared_namespace {
            return;
        }
        self.problems.push(
            Diagnostic::error(
                "BP240",
                Place::Value(at),
                format!("the namespace `{name}` is reserved for Kubernetes"),
            )
            .because(
                "hagen restricts its namespace with NetworkPolicies and pod security, which would break the \
                 workloads already there",
            )
            .fix("set `platform: {namespace: NAME}` with a dedicated namespace"),
        );
    }

    /// Roles and databases that PostgreSQL, Patroni or PgBouncer keep for themselves.
    fn check_sql_names(&mut self, cluster: &Postgres) {
        let at = path!["postgres", &cluster.name];
        let written = |field: &str, own: bool| {
            if own {
                Place::Value(at.key(field))
            } else {
                Place::Value(path!["metadata", "name"])
            }
        };
        let user = cluster.user.as_str();
        let pool = cluster.has_pool();
        if names::SQL_ROLES.contains(&user)
            || matches!(user, "public" | "none")
            || user.starts_with("pg_")
            || pool && user == "pgbouncer"
        {
            self.problems.push(
                Diagnostic::error(
                    "BP241",
                    written("user", cluster.spec.user.is_some()),
                    format!("the role `{user}` is reserved"),
                )
                .rests_on(at.key("user"))
                .because("the services would log in as this role, and their password would replace its password")
                .fix("set `user: NAME` with a dedicated role for the application"),
            );
        }
        let database = cluster.database.as_str();
        let of_pool = pool && database == "pgbouncer";
        if matches!(database, "postgres" | "template0" | "template1") || of_pool {
            let reason = if of_pool {
                "reserved for the PgBouncer console"
            } else {
                "reserved for PostgreSQL"
            };
            self.problems.push(
                Diagnostic::error(
                    "BP242",
                    written("database", cluster.spec.database.is_some()),
                    format!("the database `{database}` is {reason}"),
                )
                .rests_on(at.key("database"))
                .because("this database already exists and belongs to another role")
                .fix("set `database: NAME` with a dedicated database for the application"),
            );
        }
    }

    /// The pool knows the replicas' side of a database by a longer name.
    fn check_pooled_name(&mut self, cluster: &Postgres) {
        let length = cluster.database.len();
        if !cluster.has_pool() || length <= POOLED_DATABASE {
            return;
        }
        let at = path!["postgres", &cluster.name];
        self.problems.push(
            Diagnostic::error(
                "BP247",
                Place::Value(at.key("database")),
                "the name of the database is too long for PgBouncer",
            )
            .label(format!("{length} characters"))
            .rests_on(at.key("pool"))
            .because("PgBouncer allows 63 characters, and hagen appends `_replica` to the name for reads")
            .fix(format!("use at most {POOLED_DATABASE} characters")),
        );
    }

    /// pgBackRest reserves `[global]` for the settings of all stanzas.
    fn check_stanza(&mut self, cluster: &Postgres) {
        if cluster.spec.backup.is_some() && names::stanza(&cluster.name) == "global" {
            self.problems.push(
                Diagnostic::error(
                    "BP243",
                    Place::Key(path!["postgres", &cluster.name]),
                    "a PostgreSQL cluster with a backup cannot be called `global`",
                )
                .because("the section with that name in pgbackrest.conf applies to all clusters")
                .fix("rename it"),
            );
        }
    }

    fn check_duplicate_references<'r>(&mut self, at: &Path, references: impl Iterator<Item = &'r raw::Reference>) {
        let mut seen: BTreeMap<&str, usize> = BTreeMap::new();
        for (index, reference) in references.enumerate() {
            let Some(first) = seen.get(reference.as_str()) else {
                seen.insert(reference.as_str(), index);
                continue;
            };
            self.problems.push(
                Diagnostic::error(
                    "BP244",
                    Place::Value(at.index(index)),
                    format!("`{reference}` is listed twice"),
                )
                .also(Place::Value(at.index(*first)), "first listed here")
                .because("a second backup to the same location would overwrite the first or be rejected")
                .fix("leave it out, or use another destination"),
            );
        }
    }

    /// Reports two destinations of a store that are the same location in any region.
    fn check_distinct_destinations<'r>(&mut self, at: &Path, references: impl Iterator<Item = &'r raw::Reference>) {
        let mut seen: Vec<(usize, &str, &raw::Destination)> = Vec::new();
        for (index, reference) in references.enumerate() {
            let (_, name) = reference.parts();
            let Some(destination) = self.spec.backup.get(name) else {
                continue;
            };
            let same = |other: &raw::Destination| {
                self.regions.iter().any(|region| {
                    other
                        .location_key(&region.name)
                        .is_some_and(|place| destination.location_key(&region.name) == Some(place))
                })
            };
            if let Some((first, other, _)) = seen.iter().find(|(_, other, known)| *other != name && same(known)) {
                let fix = if destination.kind == raw::DestinationKind::Directory {
                    format!("give one of them another `path`, such as a separate file system: `backup.{name}.path`")
                } else {
                    "give one of them another bucket or `path`".to_owned()
                };
                self.problems.push(
                    Diagnostic::error(
                        "BP256",
                        Place::Value(at.index(index)),
                        format!("`backup.{name}` is the same location as `backup.{other}`"),
                    )
                    .also(Place::Value(at.index(*first)), "first listed here")
                    .rests_on(path!["backup", name])
                    .because(
                        "a second backup to the same location would overwrite the first or be rejected, and one \
                         failure would destroy both",
                    )
                    .fix(fix),
                );
            }
            seen.push((index, name, destination));
        }
    }

    /// Kubernetes rejects duplicate mount paths.
    fn check_duplicate_mounts(&mut self, at: &Path, directories: &[raw::AbsolutePath]) {
        let mut seen: BTreeMap<&str, usize> = BTreeMap::new();
        for (index, directory) in directories.iter().enumerate() {
            let plain = directory.as_str().trim_end_matches('/');
            let Some(first) = seen.get(plain) else {
                seen.insert(plain, index);
                continue;
            };
            self.problems.push(
                Diagnostic::error(
                    "BP248",
                    Place::Value(at.index(index)),
                    format!("`{plain}` is listed twice"),
                )
                .also(Place::Value(at.index(*first)), "first listed here")
                .because("the API server rejects two volumes with the same mount path")
                .fix("leave it out"),
            );
        }
    }

    /// The containers of a member share its pod's address.
    fn check_postgres_pod_ports(&mut self, cluster: &Postgres) {
        let at = path!["postgres", &cluster.name, "ports"];
        let ports = cluster.spec.ports;
        let mut listeners = vec![
            ("postgres", ports.postgres),
            ("rest", ports.rest),
            ("exporter", ports.exporter),
        ];
        listeners.extend(cluster.spec.backup.as_ref().map(|_| ("backup", ports.backup)));
        let mut taken: BTreeMap<u16, PortOwner> = BTreeMap::new();
        let exported = self.spec.prometheus().is_some_and(|m| m.exporters.pgbackrest.is_some());
        if exported && cluster.spec.backup.is_some() {
            // This port is fixed, so claim it first and report the other listener.
            taken.insert(
                names::PORT_PGBACKREST_EXPORTER,
                ("pgbackrest_exporter", path!["monitoring", "exporters", "pgbackrest"]),
            );
        }
        for (field, port) in listeners {
            self.claim_port(&mut taken, port, (field, at.key(field)), PortScope::Pod);
        }
    }

    /// The programs of a node share the address of its pod: the sentinel, or the bus of a cluster.
    fn check_redis_pod_ports(&mut self, store: &Redis) {
        let at = path!["redis", &store.name, "ports"];
        let ports = store.spec.ports;
        let mut taken: BTreeMap<u16, PortOwner> = BTreeMap::new();
        let beside = if store.spec.is_sentinel() {
            ("sentinel", ports.sentinel())
        } else {
            // `BP254` reports an overflow.
            ("bus", ports.bus.unwrap_or(ports.redis.saturating_add(10_000)))
        };
        for (field, port) in [("redis", ports.redis), ("exporter", ports.exporter), beside] {
            self.claim_port(&mut taken, port, (field, at.key(field)), PortScope::Pod);
        }
    }

    /// Records a listener, or reports that the port is taken.
    pub(super) fn claim_port<K: Ord>(
        &mut self,
        taken: &mut BTreeMap<K, PortOwner>,
        key: K,
        by: PortOwner,
        scope: PortScope,
    ) {
        let Some((other, at)) = taken.get(&key) else {
            taken.insert(key, by);
            return;
        };
        let (what, here) = by;
        let place = match scope {
            PortScope::Pod => "in one pod",
            PortScope::Machine => "on one machine",
        };
        let (why, fix) = match (fixed_port(what), fixed_port(other)) {
            _ if scope == PortScope::Pod => (String::new(), "give one of them another port".to_owned()),
            (Some((port, placement)), Some(_)) => (
                format!(": {what} listens on its default port {port}, which the blueprint cannot change"),
                format!("put one of the two on another machine: {placement}"),
            ),
            (Some((port, _)), None) => (
                format!(": {what} listens on its default port {port}, which the blueprint cannot change"),
                format!("give {other} another port, or put one of them on another machine"),
            ),
            (None, Some((port, _))) => (
                format!(": {other} listens on its default port {port}, which the blueprint cannot change"),
                format!("give {what} another port, or put one of them on another machine"),
            ),
            (None, None) => (
                String::new(),
                "give one of them another port, or another machine".to_owned(),
            ),
        };
        self.problems.push(
            Diagnostic::error(
                "BP245",
                Place::Value(here),
                format!("two programs {place} would listen on the same port"),
            )
            .label(what)
            .also(Place::Value(at.clone()), *other)
            .because(format!("only one of them could start{why}"))
            .fix(fix),
        );
    }
}

/// The port of a program that has no field for it, and where its machine is named.
fn fixed_port(program: &str) -> Option<(u16, &'static str)> {
    match program {
        "pgbackrest_exporter" => Some((
            names::PORT_PGBACKREST_EXPORTER,
            "it runs on every host of a cluster with a `backup`",
        )),
        "pgbouncer_exporter" => Some((
            names::PORT_PGBOUNCER_EXPORTER,
            "it runs beside the pool, on `router.hosts` or else on `hosts`",
        )),
        _ => None,
    }
}

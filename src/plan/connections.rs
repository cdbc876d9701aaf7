//! Resolves each need of a service to an address, a login and a network peer.

pub(crate) mod composed;
mod managed;
pub(crate) mod urls;

use std::collections::BTreeMap;
use std::net::IpAddr;

use self::urls::Url;
use super::component::{Flow, Kind, Peer};
use super::{calls, egress, migration, traffic};
use crate::blueprint::hosted::TRANSACTION_PORT;
use crate::blueprint::placement::Sentinel;
use crate::blueprint::raw::migration::MigrationSource;
use crate::blueprint::vendor::Vendor;
use crate::blueprint::{
    Blueprint, Need, NeedTarget, Postgres, PostgresRole, PostgresRuntime, Redis, Region, Service, names, raw,
};
use crate::document::Path;

/// A service's connection to one dependency.
#[derive(Debug)]
pub(crate) struct Connection {
    pub need: Need,
    /// Connection settings, by the part of the variable's name after `NAME_`.
    pub settings: BTreeMap<&'static str, String>,
    /// The same for settings that come from a Secret.
    pub secrets: Vec<(&'static str, raw::SecretRef)>,
    /// The same for settings that the blueprint does not give, with the reason.
    pub unknown: BTreeMap<&'static str, String>,
    /// The same for settings that fill a placeholder if `settings` lacks them, but get no variable.
    implied: BTreeMap<&'static str, &'static str>,
    /// Set if the host is unknown because the rendered Terraform has yet to create the datastore.
    awaited_address: Option<AwaitedAddress>,
    /// The other end.
    pub peer: Peer,
    /// The namespaces that the other end may be in, judging by its host names.
    namespaces: Vec<Peer>,
    /// The way to the router of a Redis under Sentinel, which a client may use instead of the nodes.
    pub router: Option<Flow>,
    /// The peer's TCP ports.
    pub ports: Vec<u16>,
    /// The part of a rendered data store that takes the connection, and its region.
    pub entry: Option<(Kind, String)>,
    /// The region whose PgBouncer takes the connection. `entry` names only the load balancer of a remote one.
    pub pool_region: Option<String>,
    /// The Secret with the certificate authority of a data store.
    pub authority: Option<String>,
    /// Whether the other end is a service on Kubernetes that speaks HTTP.
    pub speaks_http: bool,
}

/// Where an address belongs once Terraform has printed it.
#[derive(Debug)]
enum AwaitedAddress {
    Field(Path),
    /// With an `endpoint`, Terraform would no longer hold a Memorystore instance, so only a variable can take it.
    Variable,
}

/// A service on Kubernetes in one region, with its connections.
#[derive(Debug)]
pub(crate) struct ServiceClient<'a> {
    pub service: &'a Service,
    /// One connection for each need and each fallback.
    pub connections: Vec<Connection>,
    /// Allowed incoming connections.
    pub inbound: Vec<Flow>,
}

impl<'a> ServiceClient<'a> {
    pub(crate) fn new(blueprint: &Blueprint, region: &Region, service: &'a Service) -> Self {
        Self {
            service,
            connections: calls::needs_with_fallbacks(service)
                .iter()
                .map(|need| connect(blueprint, region, need))
                .collect(),
            inbound: traffic::to_service(blueprint, service),
        }
    }

    /// Allowed outgoing connections, apart from DNS.
    pub(super) fn outbound_flows(&self, blueprint: &Blueprint, region: &Region) -> Vec<Flow> {
        let mut flows = Vec::from_iter(self.connections.iter().map(Connection::flow));
        flows.extend(
            self.connections
                .iter()
                .filter_map(|connection| connection.router.clone()),
        );
        let sources = egress::CredentialSource::for_service(blueprint, self.service);
        flows.extend(sources.iter().map(|source| source.flow()));
        flows.extend(self.service.calls_api_server(region).then(egress::to_api_server));
        flows
    }

    /// The connections that the service gets variables for.
    pub(crate) fn env_connections(&self) -> impl Iterator<Item = &Connection> {
        let connections = self.connections.iter();
        connections.filter(|connection| self.service.gets_variables(&connection.need))
    }

    /// The environment variables that come from Secrets. The service's own win.
    pub(crate) fn secret_variables(&self) -> BTreeMap<String, raw::SecretRef> {
        let mut all = BTreeMap::new();
        for connection in self.env_connections() {
            let prefix = names::env_prefix(&connection.need.name);
            // A service that reads the whole URL from a Secret needs no password beside it.
            if let Some((variable, Url::Secret(secret))) = connection.url_variable(self.service) {
                all.insert(variable, secret);
                continue;
            }
            all.extend(
                connection
                    .secrets
                    .iter()
                    .map(|(key, secret)| (format!("{prefix}_{key}"), secret.clone())),
            );
        }
        all.extend(
            self.service
                .spec
                .secrets
                .iter()
                .map(|(name, secret)| (name.to_string(), secret.reference())),
        );
        all
    }
}

impl Connection {
    pub(crate) fn flow(&self) -> Flow {
        let peers = [&self.peer].into_iter().chain(&self.namespaces);
        traffic::flow(peers.cloned(), &self.ports)
    }

    pub(super) const fn awaits_address(&self) -> bool {
        self.awaited_address.is_some()
    }

    fn add_namespace_of(&mut self, blueprint: &Blueprint, host: &str) {
        let new = egress::namespace_of(blueprint, host).filter(|namespace| !self.namespaces.contains(namespace));
        self.namespaces.extend(new);
    }

    pub(super) fn set(&mut self, key: &'static str, value: impl ToString) {
        self.settings.insert(key, value.to_string());
    }

    fn set_address(&mut self, host: impl ToString, port: u16) {
        self.set("HOST", host);
        self.set("PORT", port);
    }

    pub(super) fn mark_unknown(&mut self, key: &'static str, why: String) {
        self.unknown.insert(key, why);
    }
}

/// The role that services log in to Redis as.
const REDIS_USER: &str = "app";

pub(super) fn connect(blueprint: &Blueprint, region: &Region, need: &Need) -> Connection {
    let mut connection = connect_after_cutover(blueprint, region, need);
    if need.target == NeedTarget::Postgres
        && let Some(source) = blueprint.migration_source(&need.name)
        && let Some(cluster) = blueprint.postgres(&need.name)
    {
        redirect_to_source(blueprint, cluster, source, &mut connection);
    }
    connection
}

/// Every placeholder keeps a value, so that the cutover needs no other change than the removal of `migrateFrom`.
fn redirect_to_source(blueprint: &Blueprint, cluster: &Postgres, source: &MigrationSource, to: &mut Connection) {
    to.set_address(&source.host, source.port);
    to.set("USER", source.user(cluster));
    to.set("DATABASE", source.database(cluster));
    to.secrets = vec![("PASSWORD", source.password.clone())];
    to.unknown.clear();

    // Some drivers reject `prefer`, so a URL names a mode only if the blueprint asks for one.
    let sslmode = source.sslmode.unwrap_or_default().as_str();
    to.implied.insert("SSLMODE", sslmode);
    if source.sslmode.is_some() || cluster.spec.tls().is_some() {
        to.set("SSLMODE", sslmode);
    }
    // The new cluster's authority has not signed the source's certificate. libpq ignores an empty `sslrootcert`.
    if to.authority.take().is_some() {
        to.implied.insert("CA_FILE", "");
    }

    let route = migration::to_source(blueprint, source);
    let mut peers = route.peers.into_iter();
    to.peer = peers.next().unwrap_or(Peer::Nobody);
    to.namespaces = peers.collect();
    to.ports = route.ports;
    to.entry = None;
    to.pool_region = None;
}

/// The connection as it is without `migrateFrom`.
pub(super) fn connect_after_cutover(blueprint: &Blueprint, region: &Region, need: &Need) -> Connection {
    let mut connection = Connection {
        need: need.clone(),
        settings: BTreeMap::new(),
        secrets: Vec::new(),
        unknown: BTreeMap::new(),
        implied: BTreeMap::new(),
        awaited_address: None,
        peer: Peer::Nobody,
        namespaces: Vec::new(),
        router: None,
        ports: Vec::new(),
        entry: None,
        pool_region: None,
        authority: None,
        speaks_http: false,
    };
    match need.target {
        NeedTarget::Service => connect_service(blueprint, need, &mut connection),
        NeedTarget::External if need.is_declared_store() => connect_declared(blueprint, need, &mut connection),
        NeedTarget::External => connect_external(blueprint, need, &mut connection),
        NeedTarget::Storage => connect_bucket(blueprint, need, &mut connection),
        NeedTarget::Broker => managed::connect_broker(blueprint, region, &mut connection),
        NeedTarget::Postgres => {
            if let Some(cluster) = blueprint.postgres(&need.name) {
                connect_postgres(blueprint, region, (need, cluster), &mut connection);
            }
        }
        NeedTarget::Redis => {
            if let Some(cluster) = blueprint.redis(&need.name) {
                connect_redis(blueprint, region, (need, cluster), &mut connection);
            }
        }
    }
    adjust_for_supabase(blueprint, &mut connection);
    // A rendered store with a host name is on machines or in another region.
    if let Peer::Hosts(hosts) = connection.peer.clone()
        && connection.entry.is_none()
    {
        hosts
            .iter()
            .for_each(|host| connection.add_namespace_of(blueprint, host));
    }
    connection
}

/// Corrects a pod's connection to the project: its poolers have a port and a form of user of their own (F-MS-160).
fn adjust_for_supabase(blueprint: &Blueprint, to: &mut Connection) {
    let Some(project) = &blueprint.spec.platform.supabase else {
        return;
    };
    let need = &to.need;
    let mut set = Vec::new();
    let is_function = |service: &Service| service.spec.platform == raw::ServicePlatform::EdgeFunction;
    if need.target == NeedTarget::Service && blueprint.service(&need.name).is_some_and(is_function) {
        set.extend([
            ("URL", project.function_url(&need.name)),
            ("HOST", project.host()),
            ("PORT", "443".to_owned()),
        ]);
        to.peer = Peer::Internet;
        to.ports = vec![443];
        to.unknown.remove("HOST");
    }
    let cluster = blueprint
        .supabase_database()
        .filter(|database| need.target == NeedTarget::Postgres && database.name == need.name);
    if let Some(cluster) = cluster.filter(|_| to.settings.get("HOST") == Some(&project.database_host())) {
        set.push(("USER", project.login_name(&cluster.user)));
        if need
            .spec
            .via
            .map_or(project.pooler.is_some(), |via| via == raw::Via::Pool)
        {
            set.push(("PORT", TRANSACTION_PORT.to_string()));
            to.ports = vec![TRANSACTION_PORT];
        }
    }
    to.settings.extend(set);
}

fn connect_service(blueprint: &Blueprint, need: &Need, connection: &mut Connection) {
    let Some(service) = blueprint.service(&need.name) else {
        return;
    };
    if service.on_kubernetes() {
        let (host, port) = service.service_address();
        connection.set_address(host, port);
        connection.peer = Peer::Service(service.name.clone());
        connection.ports = service.exposed_ports();
        connection.speaks_http = service.spec.protocol.is_http();
        return;
    }
    match &service.host {
        Some(host) => {
            connection.set_address(host, 443);
            connection.peer = Peer::Internet;
            connection.ports = vec![443];
        }
        None => connection.mark_unknown("HOST", format!("{} runs elsewhere and has no route", need.reference)),
    }
}

/// Replication runs one way, so every region uses the same bucket until a recovery names the replica.
fn connect_bucket(blueprint: &Blueprint, need: &Need, connection: &mut Connection) {
    let Some(bucket) = blueprint.spec.storage.get(need.name.as_str()) else {
        return;
    };
    connection.set("BUCKET", bucket.bucket_name(&need.name));
    match (bucket.kind, &blueprint.spec.platform.supabase) {
        (raw::ObjectStorageKind::S3, _) => connection.set("REGION", bucket.home_region(blueprint)),
        (raw::ObjectStorageKind::Supabase, Some(supabase)) => {
            connection.set("URL", format!("https://{}.supabase.co/storage/v1", supabase.project));
        }
        _ => {}
    }
    connection.peer = match bucket.kind {
        // A private endpoint gives the usual name a private address.
        raw::ObjectStorageKind::S3 | raw::ObjectStorageKind::Gcs => Peer::Anywhere,
        raw::ObjectStorageKind::Supabase => Peer::Internet,
    };
    connection.ports = vec![443];
}

/// A store may have a private or a public address, or be a Service of the cluster.
fn connect_declared(blueprint: &Blueprint, need: &Need, connection: &mut Connection) {
    let Some(url) = blueprint
        .declared_store(&need.name)
        .and_then(|store| store.url.as_ref())
    else {
        return connection.mark_unknown("HOST", format!("{} has no url", need.reference));
    };
    let (host, port) = names::host_and_port(url.as_str());
    connection.set("URL", url);
    connection.set_address(host, port);
    connection.peer = Peer::Hosts(vec![host.to_owned()]);
    connection.ports = vec![port];
}

fn connect_external(blueprint: &Blueprint, need: &Need, connection: &mut Connection) {
    let Some(external) = blueprint.spec.external.get(need.name.as_str()) else {
        return;
    };
    let url = external.url.as_str();
    let (host, port) = names::host_and_port(url);
    connection.set("URL", url);
    connection.set_address(host, port);
    connection
        .secrets
        .extend(external.credential.clone().map(|secret| ("CREDENTIAL", secret)));
    // A NetworkPolicy knows no host names, so only an address can be opened alone.
    let of_name = if external.private == Some(true) {
        Peer::Private
    } else {
        Peer::Internet
    };
    connection.peer = if host.parse::<IpAddr>().is_ok() {
        Peer::Hosts(vec![host.to_owned()])
    } else {
        of_name
    };
    if connection.peer == Peer::Private {
        connection.add_namespace_of(blueprint, host);
    }
    connection.ports = vec![port];
}

fn connect_postgres(blueprint: &Blueprint, region: &Region, (need, cluster): (&Need, &Postgres), to: &mut Connection) {
    let spec = &cluster.spec;
    to.set("USER", &cluster.user);
    to.set("DATABASE", &cluster.database);
    to.secrets.push(("PASSWORD", cluster.credentials.application.clone()));
    if let Some(tls) = spec.tls() {
        // The authority is checked where its Secret is known; names are not: the address may be a pool's or a router's.
        to.set("SSLMODE", if tls.secret.is_some() { "verify-ca" } else { "require" });
        to.authority = tls.secret.as_ref().map(ToString::to_string);
    }
    match cluster.runtime() {
        PostgresRuntime::Cnpg => return connect_cnpg(blueprint, region, (need, cluster), to),
        PostgresRuntime::External => {
            let store = blueprint.managed_store(&need.reference);
            if store.is_some_and(|store| managed::connect_store(blueprint, region, &store, to)) {
                return;
            }
        }
        PostgresRuntime::Patroni => {}
    }
    if let Some(host) = spec.endpoint.as_ref().filter(|_| spec.cross_region.is_none()) {
        let reader = spec.reader_endpoint.as_ref().map(ToString::to_string);
        return managed::set_endpoints(to, (host.to_string(), reader), spec.ports.postgres);
    }
    let writer_is_elsewhere = !region.is_primary()
        && (need.spec.read != Some(raw::ReadFrom::Local)
            || !matches!(
                cluster.role(region),
                Some(PostgresRole::Standby | PostgresRole::Subscriber)
            ));
    let pooled = calls::through_pool(blueprint, need);
    // A standby region has a pool of its own, which leads to the writer: after a promotion it alone is repointed.
    let by_pool = pooled && cluster.has_pods(region);
    let reachable = cluster.endpoint(&cluster.primary_region).is_some();
    if (writer_is_elsewhere && !(by_pool && reachable)) || !cluster.uses_patroni() {
        // Only the primary region takes writes, so other regions connect to its endpoint.
        let wanted = if writer_is_elsewhere {
            &cluster.primary_region
        } else {
            &region.name
        };
        let port = if cluster.on_kubernetes() || !cluster.uses_patroni() {
            spec.ports.postgres
        } else {
            spec.router.port
        };
        match cluster.endpoint(wanted) {
            Some(endpoint) => {
                to.peer = Peer::Hosts(vec![endpoint.clone()]);
                to.entry = cluster
                    .uses_patroni()
                    .then(|| (Kind::endpoint_of(cluster), wanted.clone()));
                to.set_address(endpoint, port);
            }
            None => {
                to.peer = Peer::Anywhere;
                to.set("PORT", port);
                let why = if spec.cross_region.is_none() && !cluster.is_self_hosted() {
                    format!("{} has no endpoint", need.reference)
                } else {
                    format!("{}.crossRegion.endpoints has no address for {wanted}", need.reference)
                };
                to.mark_unknown("HOST", why);
            }
        }
        to.ports = vec![port];
        return;
    }
    if by_pool && !region.is_primary() && !writer_is_elsewhere {
        to.set("DATABASE", format!("{}_replica", cluster.database));
    }
    let part = if pooled { Kind::Pool } else { Kind::front_of(cluster) };
    to.entry = Some((part, region.name.clone()));
    to.pool_region = pooled.then(|| region.name.clone());
    if cluster.on_kubernetes() {
        let object = cluster.object();
        if pooled {
            to.set_address(cluster.pool_object(), spec.pool.port);
            to.ports = vec![spec.pool.port];
        } else {
            to.set_address(&object, spec.ports.postgres);
            to.ports = vec![spec.ports.postgres];
        }
        to.peer = Peer::Store(part, object);
    } else {
        let port = if pooled { spec.pool.port } else { spec.router.port };
        let addresses: Vec<String> = match cluster.virtual_address(&region.name) {
            // Every driver understands one address; not all understand a list.
            Some(address) => vec![address.to_string()],
            None => cluster
                .routers(region)
                .into_iter()
                .map(|router| router.address)
                .collect(),
        };
        // libpq tries them in order; each leads to the primary.
        to.set_address(addresses.join(","), port);
        to.peer = Peer::Hosts(addresses);
        to.ports = vec![port];
    }
}

/// Under CloudNativePG a service reaches the cluster of its own region, or for writes the primary region.
fn connect_cnpg(blueprint: &Blueprint, region: &Region, (need, cluster): (&Need, &Postgres), to: &mut Connection) {
    let pooled = calls::through_pool(blueprint, need);
    let primary = &cluster.primary_region;
    let remote_pool = cluster.pool_endpoint(primary).filter(|_| pooled);
    to.ports = vec![cluster.spec.ports.postgres];
    to.set("PORT", cluster.spec.ports.postgres);
    // The operator's instances and pools always offer TLS.
    to.implied.insert("SSLMODE", "require");
    if region.is_primary() || need.spec.read == Some(raw::ReadFrom::Local) && cluster.role(region).is_some() {
        let part = if pooled { Kind::Pool } else { Kind::Member };
        to.set(
            "HOST",
            if pooled {
                cluster.pool_object()
            } else {
                cluster.writer_service()
            },
        );
        to.entry = Some((part, region.name.clone()));
        to.pool_region = pooled.then(|| region.name.clone());
        to.peer = Peer::Store(part, cluster.object());
    } else if let Some(host) = remote_pool.clone().or_else(|| cluster.endpoint(primary)) {
        to.pool_region = remote_pool.map(|_| primary.clone());
        to.set("HOST", &host);
        to.entry = Some((Kind::Balancer, primary.clone()));
        to.peer = Peer::Hosts(vec![host]);
    } else {
        to.peer = Peer::Anywhere;
        to.mark_unknown(
            "HOST",
            format!("{}.crossRegion.endpoints has no address for {primary}", need.reference),
        );
    }
}

fn connect_redis(blueprint: &Blueprint, region: &Region, (need, cluster): (&Need, &Redis), to: &mut Connection) {
    let spec = &cluster.spec;
    let sentinel = spec.topology() == raw::Topology::Sentinel;
    if spec.is_standalone() {
        to.set("MODE", "standalone");
    } else if cluster.is_self_hosted() {
        to.set("MODE", if sentinel { "sentinel" } else { "cluster" });
    } else {
        match cluster.provided_as_cluster() {
            Some(true) => to.set("MODE", "cluster"),
            Some(false) => to.set("MODE", "standalone"),
            None => to.mark_unknown(
                "MODE",
                format!("{}.shards does not say whether it is a cluster", need.reference),
            ),
        }
    }
    if spec.auth.enabled {
        // hagen creates this user. A managed store takes only a password, or a user of its own.
        if cluster.is_self_hosted() {
            to.set("USER", REDIS_USER);
        } else if Vendor::for_redis(spec).is_some_and(|vendor| vendor.offer().requires_user) {
            to.mark_unknown(
                "USER",
                format!("only the access list of {} knows its users", need.reference),
            );
        }
        to.secrets.push(("PASSWORD", cluster.password.clone()));
    }
    if let Some(tls) = spec.tls() {
        to.set("TLS", "true");
        to.authority = tls.secret.as_ref().map(ToString::to_string);
    }
    if blueprint
        .managed_store(&need.reference)
        .is_some_and(|store| managed::connect_store(blueprint, region, &store, to))
    {
        return;
    }
    if !cluster.is_self_hosted() || !cluster.in_region(region) {
        let why = if cluster.is_self_hosted() {
            format!("{} has no cluster in {}", need.reference, region.name)
        } else {
            format!("the provider assigns the address of {}", need.reference)
        };
        to.set("PORT", spec.ports.redis);
        to.peer = Peer::Anywhere;
        to.ports = vec![spec.ports.redis];
        to.mark_unknown("HOST", why);
        return;
    }
    to.entry = Some((Kind::RedisNode, region.name.clone()));
    if cluster.on_kubernetes() {
        let object = cluster.object();
        to.peer = Peer::Store(Kind::RedisNode, object.clone());
        to.ports = vec![spec.ports.redis];
        if sentinel {
            connect_sentinels(blueprint, region, cluster, to);
            return;
        }
        to.set_address(object, spec.ports.redis);
    } else {
        let nodes = blueprint.redis_nodes(cluster, region);
        let address = |node: &crate::blueprint::placement::Node| node.address.clone().unwrap_or_default();
        let addresses: Vec<String> = nodes.iter().map(address).collect();
        to.ports = nodes.iter().map(|node| node.ports.redis).collect();
        if sentinel {
            connect_sentinels(blueprint, region, cluster, to);
            let watching = blueprint
                .redis_sentinels(cluster, region)
                .into_iter()
                .filter_map(|s| s.address);
            let hosts: std::collections::BTreeSet<String> = addresses.into_iter().chain(watching).collect();
            to.peer = Peer::Hosts(hosts.into_iter().collect());
            return;
        }
        let all: Vec<String> = nodes
            .iter()
            .map(|node| format!("{}:{}", address(node), node.ports.redis))
            .collect();
        to.set("NODES", all.join(","));
        to.set_address(
            addresses.first().cloned().unwrap_or_default(),
            nodes.first().map_or(6379, |n| n.ports.redis),
        );
        to.peer = Peer::Hosts(addresses);
    }
}

/// Sets the sentinels' addresses and the master name. Only a router gives a HOST, because no node stays the primary.
fn connect_sentinels(blueprint: &Blueprint, region: &Region, store: &Redis, to: &mut Connection) {
    let watching = blueprint.redis_sentinels(store, region);
    let with_port = |s: &Sentinel| match &s.address {
        None => format!("{}:{}", store.pod_host(blueprint, &s.name), s.port),
        Some(v6) if v6.contains(':') => format!("[{v6}]:{}", s.port),
        Some(other) => format!("{other}:{}", s.port),
    };
    let all: Vec<String> = watching.iter().map(with_port).collect();
    to.set("SENTINELS", all.join(","));
    to.set("SENTINEL_MASTER", &store.name);
    to.ports.extend(watching.iter().map(|s| s.port));
    to.ports.sort_unstable();
    to.ports.dedup();

    if blueprint.has_redis_router(store) {
        to.set_address(names::redis_router(&store.name), store.spec.ports.redis);
        let router = Peer::Store(Kind::RedisRouter, store.object());
        to.router = Some(traffic::flow([router], &[store.spec.ports.redis]));
        to.entry = Some((Kind::RedisRouter, region.name.clone()));
    }
}

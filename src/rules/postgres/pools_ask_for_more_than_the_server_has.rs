//! PgBouncer pools may open more connections than the server accepts.
//!
//! # What it finds
//! The rule adds up one full pool (`pool_size` or `default_pool_size`, plus the reserve) for each database that leads
//! to one server. It follows HAProxy to the primary, and counts every pgbouncer.ini and every pod that leads there. It
//! reports a sum above that server's `max_connections`, minus the superuser reserve. If no file has the address, the
//! highest limit among the possible servers counts.
//! The sum is a lower bound, because each additional user has separate pools. `max_db_connections`,
//! `max_user_connections` and `max_client_conn` cap it. For a blueprint, BP190 checks the connection budget.
//! For an operator's cluster, it adds up one pool for each pod of each pooler that leads to the primary.
//!
//! The rule also reports a `maxconn` of HAProxy that is below the pools of one PgBouncer that connects through it.
//!
//! # Why it matters
//! The problem appears under load, or when all clients reconnect after a failover. PostgreSQL then answers "sorry, too many
//! clients already", and administrators compete for the remaining connections.
//!
//! # Example
//! ```ini
//! [databases]
//! orders = host=10.0.0.5
//! billing = host=10.0.0.5
//! [pgbouncer]
//! default_pool_size = 60    # 2 × 60 = 120, and the server takes 100 − 3
//! ```
//!
//! # Fix
//! Reduce the pool sizes, set `max_db_connections`, or raise `max_connections`.
//!
//! # Source
//! R-PG-32, X-PG-6; PgBouncer, config (`default_pool_size`, `max_db_connections`); PostgreSQL, runtime-config-connection.

use std::collections::{BTreeMap, BTreeSet};

use super::config_files::{PgFileSetting, PgServerConfig, node_at};
use crate::rules::prelude::*;
use crate::rules::stores::check_stores;
use crate::scan::chain::address::WrittenAddress;
use crate::scan::chain::pools::{BouncerConfig, BouncerDatabase, BouncerTarget, connection_option};
use crate::scan::stores::model::StoreRunner;

pub(crate) static RULE: Rule = Rule {
    id: "PG032",
    name: "pools-ask-for-more-than-the-server-has",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_oversized_pools),
};

/// PgBouncer's default.
const DEFAULT_POOL_SIZE: u64 = 20;
/// PostgreSQL's defaults for `max_connections` and `superuser_reserved_connections`.
const CONNECTIONS: u64 = 100;
const SUPERUSER: u64 = 3;

/// The server that a pool fills.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum PooledServer<'a> {
    /// The primary of a cluster, which the pools of all files share.
    Primary(usize),
    /// An address as the file at this position means it.
    Address(usize, WrittenAddress<'a>),
}

/// The databases of each file, by the file's position.
type DatabasesByFile<'v> = BTreeMap<usize, Vec<&'v BouncerDatabase<'v>>>;

fn find_oversized_pools(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_oversized_poolers(view, findings);
    let chain = view.chain();
    let mut servers: BTreeMap<PooledServer<'_>, DatabasesByFile<'_>> = BTreeMap::new();
    for (at, pool) in chain.pools.iter().enumerate() {
        findings.extend(check_router_limit(view, pool));
        let is_single =
            |it: &&BouncerDatabase<'_>| connection_option(it.entry, "host").is_some_and(|host| !host.contains(','));
        for database in pool.databases.iter().filter(is_single) {
            // A port alone does not show that two host names lead to one router.
            let is_proven = matches!(database.target, BouncerTarget::Backend(link) if link.is_proven);
            let primary = chain
                .primary_backend(database)
                .filter(|_| is_proven)
                .and_then(|backend| backend.cluster);
            let server = primary.map_or(PooledServer::Address(at, database.address), |link| {
                PooledServer::Primary(link.to)
            });
            servers.entry(server).or_default().entry(at).or_default().push(database);
        }
    }
    // The pools of writers and readers often share one `default_pool_size`.
    let mut seen = BTreeSet::new();
    findings.extend(
        servers
            .values()
            .filter_map(|databases| check_pool_total(view, databases))
            .filter(|found| {
                let Place::Span(span) = found.primary.place else {
                    return true;
                };
                seen.insert((span.file, span.start, found.title.clone()))
            }),
    );
}

struct ServerConnectionLimit<'a> {
    connections: u64,
    reserved: u64,
    setting: Option<PgFileSetting<'a>>,
}

impl ServerConnectionLimit<'_> {
    const fn available(&self) -> u64 {
        self.connections.saturating_sub(self.reserved)
    }
}

fn connection_limit(server: PgServerConfig<'_>) -> Option<ServerConnectionLimit<'_>> {
    let number = |name: &str, default: u64| server.setting(name).map_or(Some(default), |it| it.text.parse().ok());
    let reserved =
        number("superuser_reserved_connections", SUPERUSER)?.saturating_add(number("reserved_connections", 0)?);
    let setting = server.setting("max_connections");
    let limit = ServerConnectionLimit {
        connections: number("max_connections", CONNECTIONS)?,
        reserved,
        setting,
    };
    (setting.is_some() || !server.is_partial()).then_some(limit)
}

/// The highest limit among the clusters that a database may lead to, and whether the files prove the way.
fn find_limit<'v>(view: &'v View<'_>, database: &BouncerDatabase<'_>) -> Option<(ServerConnectionLimit<'v>, bool)> {
    let chain = view.chain();
    let (clusters, is_proven) = match &database.target {
        BouncerTarget::Backend(link) => {
            let cluster = chain.backends[link.to].cluster?;
            (vec![cluster.to], link.is_proven && cluster.is_proven)
        }
        BouncerTarget::Member(link) => (vec![link.to], link.is_proven),
        BouncerTarget::ClosedPort(_) => return None,
        BouncerTarget::Unknown(clusters) => (clusters.iter().copied().collect(), false),
    };
    let limits = clusters.into_iter().filter_map(|at| {
        let members = chain.clusters[at].members.iter();
        members
            .filter_map(|member| connection_limit(member.config))
            .min_by_key(ServerConnectionLimit::available)
    });
    Some((limits.max_by_key(ServerConnectionLimit::available)?, is_proven))
}

/// The connections that one process opens for these databases, with one user each.
fn connections_of(pool: &BouncerConfig<'_>, databases: &[&BouncerDatabase<'_>]) -> Option<u64> {
    // Zero is no limit.
    let limit = |text: Option<&str>| text.and_then(|text| text.parse().ok()).filter(|limit| *limit > 0);
    let number = |text: Option<&str>, default: u64| text.map_or(Some(default), |text| text.parse().ok());
    let mut sum = 0u64;
    for database in databases {
        let own = |name: &str| connection_option(database.entry, name);
        let inherited = |name: &str| own(name).or_else(|| pool.setting(name));
        let size = number(
            own("pool_size").or_else(|| pool.setting("default_pool_size")),
            DEFAULT_POOL_SIZE,
        )?;
        let more = number(own("reserve_pool").or_else(|| inherited("reserve_pool_size")), 0)?;
        let most = limit(inherited("max_db_connections")).unwrap_or(u64::MAX);
        sum = sum.saturating_add(size.saturating_add(more).min(most));
    }
    Some(
        ["max_user_connections", "max_client_conn"]
            .iter()
            .filter_map(|it| limit(pool.setting(it)))
            .fold(sum, u64::min),
    )
}

fn check_pool_total(view: &View<'_>, by_file: &DatabasesByFile<'_>) -> Option<Diagnostic> {
    let pools = by_file
        .iter()
        .map(|(at, databases)| (&view.chain().pools[*at], databases));
    let sized: Vec<_> = pools
        .filter_map(|(pool, all)| Some((connections_of(pool, all)?, pool, all)))
        .collect();
    let sum = sized
        .iter()
        .map(|(each, pool, _)| each.saturating_mul(pool.instances as u64))
        .fold(0, u64::saturating_add);
    let (largest, pool, databases) = sized.iter().rev().max_by_key(|(each, ..)| *each)?;
    let first = databases.first()?;
    let (room, is_proven) = find_limit(view, first).filter(|(room, _)| sum > room.available())?;
    let place = match node_at(pool.tree, &["pgbouncer", "default_pool_size"]) {
        Some(size) if databases.len() > 1 => size.span,
        _ if connection_option(first.entry, "pool_size").is_some() => first.entry.value.span,
        size => size.map_or(first.entry.key_span, |size| size.span),
    };
    let instances: usize = sized.iter().map(|(_, pool, _)| pool.instances).sum();
    let others = (instances > 1).then(|| format!(", which is one of {instances}"));
    let host = connection_option(first.entry, "host")?.escape_debug();
    let mut found = RULE
        .finding(
            Place::Span(place),
            format!("pools may open {sum} connections to `{host}`"),
        )
        .identified_by(&["server", &host.to_string()])
        .worse_if_higher(sum)
        .label(format!("{largest} from this PgBouncer{}", others.unwrap_or_default()))
        .because(format!(
            "{sum} > {} − {} = {}, the server's limit for client connections (X-PG-6)",
            room.connections,
            room.reserved,
            room.available()
        ))
        .fix("reduce the pool sizes, set `max_db_connections`, or raise `max_connections`");
    if let Some(setting) = &room.setting {
        found = found.also(setting.place(), "the server's connection limit");
    }
    if !is_proven {
        view.mark_doubted(
            &mut found,
            "no address in the files proves that the pool leads to this server",
        );
    } else if sized.len() > 1 && *largest <= room.available() {
        view.mark_doubted(&mut found, "only one of the poolers may take clients at a time");
    }
    Some(found)
}

fn check_router_limit(view: &View<'_>, pool: &BouncerConfig<'_>) -> Option<Diagnostic> {
    let mut by_backend: BTreeMap<(usize, bool), Vec<&BouncerDatabase<'_>>> = BTreeMap::new();
    for database in &pool.databases {
        if let BouncerTarget::Backend(link) = database.target {
            by_backend.entry((link.to, link.is_proven)).or_default().push(database);
        }
    }
    by_backend.into_iter().find_map(|((backend, is_proven), databases)| {
        let (limit, at) = view.chain().backends[backend].connection_limit?;
        let sum = connections_of(pool, &databases).filter(|sum| *sum > limit)?;
        let title = format!("pools may open {sum} connections, but the router accepts {limit}");
        let mut finding = RULE
            .finding(Place::Span(at.span), title)
            .identified_by(&["router"])
            .worse_if_higher(sum)
            .worse_if_lower(limit)
            .also(
                Place::Span(databases.first()?.entry.key_span),
                "connects through the router",
            )
            .because("pools keep their connections open, so further clients wait until they time out")
            .fix(format!("raise `maxconn` above {sum}, or reduce the pool sizes"));
        if !is_proven {
            view.mark_doubted(
                &mut finding,
                "no address in the files proves that the pool leads to this router",
            );
        }
        Some(finding)
    })
}

fn find_oversized_poolers(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(view, &["max_connections"], findings, |store| {
        let largest = store.pools.iter().max_by_key(|pool| pool.value)?;
        let sum: u64 = store.pools.iter().map(|pool| u64::from(pool.value)).sum();
        let number = |name, default| store.parameter(name).map_or(default, |it| it.value.parse::<u64>().ok());
        // Spilo derives its default from the memory.
        let limit = number("max_connections", (store.runner != StoreRunner::Zalando).then_some(100))?;
        let reserved = number("superuser_reserved_connections", Some(3))?;
        let server = store
            .parameter("max_connections")
            .map_or(store.place(), |it| it.place());
        (sum.saturating_add(reserved) > limit).then(|| {
            RULE.finding(
                largest.place(),
                format!("pools may open {sum} connections to `{}`", store.name.escape_debug()),
            )
            .identified_by(&["server", store.name])
            .worse_if_higher(sum)
            .label("each pod has its own pool")
            .also(server, format!("`max_connections` is {limit}"))
            .because(format!(
                "{sum} > {limit} − {reserved}, the server's limit for client connections (X-PG-6)"
            ))
            .fix(format!("lower `{}`, or raise `max_connections`", largest.field))
        })
    });
}

//! A pool does not lead to the current primary.
//!
//! # What it finds
//!
//! A database in pgbouncer.ini connects straight to one member of a Patroni cluster that has several, to a backend of
//! HAProxy that is for readers, or to a port that the router does not open. A pool that is named for readers
//! (`shop_ro`, `reports`) may connect to standbys, and so may a second name for a database whose first name reaches
//! the primary. A pool on each member is right if HAProxy chooses between the pools.
//!
//! # Why it matters
//!
//! PgBouncer does not know which server is the primary. Writes through this pool fail now, or after the next failover.
//!
//! # Example
//!
//! ```text
//! [databases]
//! shop = host=10.0.1.11 port=5432     # pg-1 of three
//! ```
//!
//! # Fix
//!
//! Connect to the address and port at which HAProxy finds the primary.
//!
//! # Source
//!
//! X-PT-9; PgBouncer, config (`[databases]`).

use std::collections::BTreeSet;

use super::config_files::{key_place, patroni_option};
use crate::rules::prelude::*;
use crate::scan::chain::ChainLink;
use crate::scan::chain::address::IntendedClients;
use crate::scan::chain::pools::{BouncerConfig, BouncerDatabase, BouncerTarget, connection_option};

pub(crate) static RULE: Rule = Rule {
    id: "PG183",
    name: "pool-misses-the-primary",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_misdirected_pools),
};

fn find_misdirected_pools(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let chain = view.chain();
    let primaries = chain
        .pools
        .iter()
        .flat_map(|pool| &pool.databases)
        .filter_map(|it| chain.primary_backend(it));
    let pooled: BTreeSet<usize> = primaries
        .filter_map(|backend| backend.cluster)
        .map(|link| link.to)
        .collect();
    let has_writer_pool = |backend: usize| {
        chain.backends[backend]
            .cluster
            .is_some_and(|it| pooled.contains(&it.to))
    };
    for pool in &chain.pools {
        let writable = pool
            .databases
            .iter()
            .filter(|it| chain.primary_backend(it).is_some())
            .filter(|it| clients(it) != IntendedClients::Readers);
        let writable: BTreeSet<&str> = writable.map(database_name).collect();
        for database in &pool.databases {
            let may_only_read = match clients(database) {
                IntendedClients::Writers => false,
                IntendedClients::Readers => true,
                IntendedClients::Unstated => {
                    &*database.entry.key != database_name(database) && writable.contains(database_name(database))
                }
            };
            findings.extend(match database.target {
                BouncerTarget::ClosedPort(backend) => Some(closed_port_finding(view, database, backend)),
                // A second PgBouncer for readers has no name with which it could say so.
                BouncerTarget::Backend(link) if &*database.entry.key == "*" && has_writer_pool(link.to) => None,
                BouncerTarget::Backend(link) if !may_only_read => check_backend(view, database, link),
                BouncerTarget::Member(link) if !may_only_read => check_member(view, pool, database, link),
                BouncerTarget::Backend(_) | BouncerTarget::Member(_) | BouncerTarget::Unknown(_) => None,
            });
        }
    }
}

fn clients(database: &BouncerDatabase<'_>) -> IntendedClients {
    IntendedClients::from_name(&database.entry.key)
}

fn database_name<'a>(database: &BouncerDatabase<'a>) -> &'a str {
    connection_option(database.entry, "dbname").unwrap_or(&database.entry.key)
}

fn pool_finding(database: &BouncerDatabase<'_>, fault: &str) -> Diagnostic {
    let title = format!("the pool `{}` {fault}", database.entry.key.escape_debug());
    RULE.finding(Place::Span(database.entry.key_span), title)
}

fn closed_port_finding(view: &View<'_>, database: &BouncerDatabase<'_>, backend: usize) -> Diagnostic {
    let mut finding = pool_finding(database, "connects to a port that the router does not open")
        .also(
            Place::Span(view.chain().backends[backend].section.entry.key_span),
            "the router on that host",
        )
        .because("no `bind` has this port, so every connection is refused")
        .fix("use the port of the backend that this pool needs");
    view.mark_doubted(&mut finding, "a program that is not in the files may listen there");
    finding
}

fn check_backend(view: &View<'_>, database: &BouncerDatabase<'_>, link: ChainLink) -> Option<Diagnostic> {
    let backend = &view.chain().backends[link.to];
    // PG180 reports a backend for writers that admits standbys.
    if backend.serves_writers() {
        return None;
    }
    let mut finding = pool_finding(database, "connects to standbys")
        .also(
            Place::Span(backend.section.entry.key_span),
            "its port leads to this backend",
        )
        .because("a standby refuses every write")
        .fix("use the port of the backend that finds the primary; if the pool is for readers, end its name in `_ro`");
    if clients(database) != IntendedClients::Writers || !link.is_proven {
        view.mark_doubted(
            &mut finding,
            "the files do not prove that writers reach this backend through the pool",
        );
    }
    Some(finding)
}

fn check_member(
    view: &View<'_>,
    pool: &BouncerConfig<'_>,
    database: &BouncerDatabase<'_>,
    link: ChainLink,
) -> Option<Diagnostic> {
    let chain = view.chain();
    let cluster = &chain.clusters[link.to];
    let size = chain.confirmed_size(cluster).unwrap_or_else(|| cluster.named_count());
    let mut servers = chain.backends_of(cluster).flat_map(|backend| &backend.servers);
    if size < 2 || !cluster.config().patroni || servers.any(|server| server.may_be_pool) {
        return None;
    }
    let is_beside = database.address.is_local() || pool.setting("listen_addr") == database.address.host;
    // Without a router, PG024 asks how clients choose between the pools.
    if is_beside && cluster.backends.is_empty() {
        return None;
    }
    let tree = cluster.config().tree;
    let mut finding = pool_finding(database, "connects to one member and does not follow a failover")
        .also(key_place(tree, &["scope"]), format!("a cluster of {size} members"))
        .because("after a failover that member is a standby or gone, and every write through the pool fails (X-PT-9)")
        .fix("use the host and port at which HAProxy finds the primary");
    if is_beside {
        view.mark_doubted(
            &mut finding,
            "clients may choose the pool that runs on the primary's host",
        );
    } else if patroni_option(tree, "callbacks").is_some() {
        view.mark_doubted(&mut finding, "a callback of Patroni may rewrite this file");
    }
    Some(finding)
}

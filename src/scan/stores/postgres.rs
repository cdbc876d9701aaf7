//! The parts that the PostgreSQL operators share: parameters, Patroni's settings and PgBouncer's pools.

use super::fields::{count_or, flag, line_entry, map_node, new_entry, stated_count, stated_text, text_entry};
use super::model::{DataStore, Stated, StoreDuty, StoreReplication};
use crate::document::Node;
use crate::document::node::Entry;
use crate::scan::Kind;

pub(super) const PORT: u16 = 5432;

pub(super) fn add_hba<'a>(store: &mut DataStore<'_>, lines: impl Iterator<Item = &'a Node>) {
    store
        .configs
        .push((Kind::PgHba, map_node(store.span, lines.filter_map(line_entry))));
}

/// Adds the patroni.yml that has these dynamic settings and the store's parameters.
pub(super) fn add_patroni(store: &mut DataStore<'_>, mut settings: Vec<Entry>) {
    let span = store.span;
    let parameters = new_entry("parameters", map_node(span, store.parameters.iter().copied().cloned()));
    settings.retain(|entry| !matches!(&*entry.key, "postgresql" | "pg_hba" | "initdb"));
    settings.push(new_entry("postgresql", map_node(span, [parameters])));
    let dcs = map_node(span, settings);
    store.replication = patroni_replication(&dcs);
    store
        .switched_off
        .extend(flag(&dcs, "pause", true).map(|at| at.with(StoreDuty::Failover)));
    let bootstrap = new_entry("bootstrap", map_node(span, [new_entry("dcs", dcs)]));
    store.configs.push((
        Kind::Patroni,
        map_node(span, [text_entry("scope", store.name, span), bootstrap]),
    ));
}

fn patroni_replication(dcs: &Node) -> Option<Stated<StoreReplication>> {
    const MODE: &str = "synchronous_mode";
    let Some(mode) = stated_text(dcs, MODE).filter(|_| flag(dcs, MODE, false).is_none()) else {
        return Some(Stated::new(StoreReplication::Asynchronous, dcs.span, MODE));
    };
    if mode.value != "quorum" {
        flag(dcs, MODE, true)?;
    }
    // Patroni lowers `synchronous_node_count` to the standbys that it has, so strict mode needs only one.
    Some(match flag(dcs, "synchronous_mode_strict", true) {
        Some(strict) => strict.with(StoreReplication::Synchronous {
            standbys: 1,
            strict: true,
        }),
        None => mode.with(StoreReplication::Synchronous {
            standbys: 1,
            strict: false,
        }),
    })
}

/// The server connections that the pods of a PgBouncer open for one database and one user.
pub(super) fn pool_connections(pods: Option<Stated<u32>>, settings: Option<&Node>) -> Option<Stated<u32>> {
    let pods = pods?;
    let empty = map_node(pods.span, []);
    let settings = settings.unwrap_or(&empty);
    let value = |name, default| Some(count_or(settings, name, default)?.value);
    let size = value("default_pool_size", 20)?.saturating_add(value("reserve_pool_size", 0)?);
    let limits = [
        value("max_db_connections", 0)?,
        value("max_user_connections", 0)?,
        value("max_client_conn", 100)?,
    ];
    let size = limits.into_iter().filter(|limit| *limit > 0).fold(size, u32::min);
    Some(
        stated_count(settings, "default_pool_size")
            .unwrap_or(pods)
            .with(size.saturating_mul(pods.value)),
    )
}

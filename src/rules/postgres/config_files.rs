//! The readers that the rules on PostgreSQL share, and Patroni's switches.

use crate::blueprint::postgres_settings::parse_bool;
use crate::diagnostics::Place;
use crate::document::Node;
use crate::rules::View;
use crate::scan::Kind;
pub(crate) use crate::scan::chain::haproxy::{
    HaproxySection, haproxy_sections, line_arguments, unspaced_path, word_after,
};
pub(crate) use crate::scan::chain::settings::{
    DYNAMIC, PgFileSetting, PgServerConfig, SHARED, bootstrap_dcs, key_place, patroni_option, server_configs,
};
pub(crate) use crate::scan::objects::{list_at, list_items, node_at, text_at};

/// A truth value as Patroni and PostgreSQL read it.
pub(crate) fn node_as_bool(node: Option<&Node>) -> Option<bool> {
    parse_bool(node?.scalar()?.text.trim())
}

/// Whether Patroni is to keep a synchronous standby.
pub(crate) fn is_synchronous(tree: &Node) -> bool {
    let mode = bootstrap_dcs(tree).and_then(|dcs| dcs.get("synchronous_mode"));
    node_as_bool(mode) == Some(true) || mode.and_then(Node::scalar).is_some_and(|mode| &*mode.text == "quorum")
}

/// Finds the tag that excludes a member from promotion.
pub(crate) fn nofailover_tag(tree: &Node) -> Option<&Node> {
    let tag = node_at(tree, &["tags", "nofailover"]).filter(|tag| node_as_bool(Some(tag)) == Some(true));
    tag.or_else(|| {
        node_at(tree, &["tags", "failover_priority"]).filter(|tag| tag.scalar().is_some_and(|t| &*t.text == "0"))
    })
}

/// The bytes that a promoted replica may lack, if no synchronous standby is promoted instead.
pub(crate) fn asynchronous_lag_limit(tree: &Node) -> Option<(Place, i64)> {
    let limit = bootstrap_dcs(tree)?
        .get("maximum_lag_on_failover")
        .filter(|_| !is_synchronous(tree))?;
    Some((Place::Span(limit.span), limit.scalar()?.text.parse().ok()?))
}

/// The servers of plain files and of stores, for a rule that judges only the values that are written.
pub(crate) fn all_server_configs<'v>(view: &'v View<'_>) -> Vec<PgServerConfig<'v>> {
    let plain = view
        .written_settings(Kind::Postgres)
        .map(|tree| PgServerConfig { tree, patroni: false });
    plain
        .chain(
            view.written_settings(Kind::Patroni)
                .map(|tree| PgServerConfig { tree, patroni: true }),
        )
        .collect()
}

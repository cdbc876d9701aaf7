//! Logical replication is configured without `wal_level: logical`.
//!
//! # What it finds
//! A cluster has `crossRegion.mode: logical`, but `parameters` sets `wal_level` to something other than `logical`. This overrides
//! the value that hagen sets.
//!
//! In patroni.yml: a slot of `type: logical` in `bootstrap.dcs.slots`, and in the dynamic configuration a `wal_level`
//! other than `logical`, or none, which is `replica`. The rule skips a placeholder.
//!
//! # Why it matters
//! A logical slot requires `wal_level = logical`. PostgreSQL creates the publication with only a warning. The subscription then
//! fails, and the other region receives no data.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     parameters: {wal_level: replica}
//!     crossRegion: {mode: logical, to: [south], endpoints: {…}}
//! ```
//!
//! # Fix
//! Leave `wal_level` out.
//!
//! # Source
//! F-PG-07, F-PG-08 (measured); PostgreSQL, logical replication, configuration.

use super::config_files::{PgServerConfig, SHARED, bootstrap_dcs, key_place, text_at};
use crate::assess::survival::standby::insufficient_wal_level;
use crate::blueprint::postgres_settings::parameter_path;
use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::placeholders::has_template_marker;

pub(crate) static RULE: Rule = Rule {
    id: "PG027",
    name: "logical-copy-without-logical-wal",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &["postgres.*.parameters", "postgres.*.crossRegion.mode"],
    check: Check::Both(find_missing_logical_wal, find_missing_logical_wal_in_files),
};

fn find_missing_logical_wal(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in &blueprint.postgres {
        let Some(level) = insufficient_wal_level(cluster) else {
            continue;
        };
        let at = parameter_path(cluster, "wal_level");
        findings.push(
            RULE.finding(
                Place::Value(at.clone()),
                format!(
                    "no region can subscribe to `{}` with `wal_level = {level}`",
                    cluster.name
                ),
            )
            .also(
                Place::Value(path!["postgres", cluster.name, "crossRegion", "mode"]),
                "a subscription needs `logical`",
            )
            .because("a logical slot cannot be created at a level below `logical` (F-PG-08)")
            .fix("leave `wal_level` out: hagen sets it")
            .edit(at, "logical"),
        );
    }
}

fn find_missing_logical_wal_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for tree in files.of(Kind::Patroni) {
        let slots = bootstrap_dcs(tree)
            .and_then(|dcs| dcs.get("slots"))
            .and_then(Node::map)
            .unwrap_or_default();
        let logical = slots
            .iter()
            .find(|slot| text_at(&slot.value, &["type"]) == Some("logical"));
        let level = PgServerConfig { tree, patroni: true }.setting("wal_level");
        let Some(slot) =
            logical.filter(|_| level.is_none_or(|level| level.text != "logical" && !has_template_marker(level.text)))
        else {
            continue;
        };
        let (place, text) = level.map_or_else(
            || (key_place(tree, &SHARED), "replica"),
            |level| (level.place(), level.text),
        );
        findings.push(
            RULE.finding(
                place,
                format!("the slot `{}` cannot be created", slot.key.escape_debug()),
            )
            .label(format!("`wal_level` is `{}`", text.escape_debug()))
            .also(Place::Span(slot.key_span), "a logical slot")
            .because("a logical slot requires `wal_level = logical` (F-PG-08)")
            .fix("set `wal_level: logical` in `bootstrap.dcs.postgresql.parameters`"),
        );
    }
}

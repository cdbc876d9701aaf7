//! Logical replication slots are lost at the first failover.
//!
//! # What it finds
//! A patroni.yml with `wal_level: logical` in the dynamic configuration, and no slot of `type: logical` in `bootstrap.dcs.slots`.
//! If no file mentions a subscriber, the level is info.
//!
//! # Why it matters
//! A logical slot exists on the primary. Patroni copies only declared slots to the next primary. A failover loses every other
//! slot, with the changes that the subscriber had not read. All tables must then be copied again.
//!
//! # Example
//! ```yaml
//! bootstrap:
//!   dcs:
//!     postgresql: {parameters: {wal_level: logical}}
//! ```
//!
//! # Fix
//! Add `slots: {NAME: {type: logical, database: …, plugin: pgoutput}}`, with the name that the subscription uses. If there are
//! no subscribers, set `wal_level: replica`.
//!
//! # Source
//! F-PT-13: Patroni, docs/dynamic_configuration.rst.

use std::cell::LazyCell;

use super::config_files::{PgServerConfig, bootstrap_dcs, text_at};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG029",
    name: "logical-slots-die-with-the-primary",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_undeclared_logical_slots),
};

/// Words that indicate a logical subscriber.
const SUBSCRIBERS: [&str; 6] = [
    "SUBSCRIPTION",
    "PUBLICATION",
    "pgoutput",
    "wal2json",
    "decoderbufs",
    "debezium",
];

fn find_undeclared_logical_slots(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    // `logical` is often written by way of precaution.
    let subscribed = LazyCell::new(|| files.mentions(&SUBSCRIBERS));
    for tree in files.of(Kind::Patroni) {
        let level = PgServerConfig { tree, patroni: true }
            .setting("wal_level")
            .filter(|level| level.text == "logical");
        let Some(level) = level else { continue };
        let Some(dcs) = bootstrap_dcs(tree) else { continue };
        let slots = dcs.get("slots").and_then(Node::map).unwrap_or_default();
        if slots
            .iter()
            .any(|slot| text_at(&slot.value, &["type"]) == Some("logical"))
        {
            continue;
        }
        let mut finding = RULE
            .finding(level.place(), "logical replication slots do not survive a failover")
            .label("for logical subscribers")
            .because("Patroni copies only the slots listed in `slots` to the next primary (F-PT-13)")
            .fix("declare the slot in `bootstrap.dcs.slots`, with `type: logical`, its database and its plugin");
        if !*subscribed {
            finding.level = Level::Info;
        }
        findings.push(finding);
    }
}

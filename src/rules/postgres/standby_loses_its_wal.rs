//! Nothing keeps the WAL that a returning standby needs.
//!
//! # What it finds
//!
//! A patroni.yml has `use_slots: false`, no `restore_command`, and less than 1 GB in `wal_keep_size`.
//!
//! # Why it matters
//!
//! The primary recycles its WAL while a standby restarts or lags. That standby can never catch up, and needs a full
//! copy.
//!
//! # Example
//!
//! ```text
//! postgresql:
//!   use_slots: false
//! ```
//!
//! # Fix
//!
//! Set `use_slots: true`, and limit the slots with `max_slot_wal_keep_size`.
//!
//! # Source
//!
//! F-PG-03; PostgreSQL, streaming replication.

use super::config_files::{node_as_bool, patroni_option};
use crate::blueprint::postgres_settings::size;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG186",
    name: "standby-loses-its-wal",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_unkept_wal),
};

fn find_unkept_wal(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for server in view.chain().members().map(|member| member.config) {
        let slots = patroni_option(server.tree, "use_slots").filter(|slots| node_as_bool(Some(slots)) == Some(false));
        let keeps = [("wal_keep_size", 1 << 20), ("wal_keep_segments", 16 << 20)]
            .into_iter()
            .any(|(name, unit)| {
                server
                    .setting(name)
                    .is_some_and(|kept| !matches!(size(kept.text, unit), Some(Ok(bytes)) if bytes < 1 << 30))
            });
        if let Some(slots) = slots.filter(|_| !keeps && server.restore_command().is_none()) {
            findings.push(
                RULE.finding(Place::Span(slots.span), "a standby that falls behind cannot catch up")
                    .label("no slots, and no `restore_command`")
                    .because("the primary recycles WAL that the standby has not received (F-PG-03)")
                    .fix("set `use_slots: true`, and limit the slots with `max_slot_wal_keep_size`"),
            );
        }
    }
}

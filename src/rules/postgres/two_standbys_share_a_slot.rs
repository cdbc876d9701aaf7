//! Two standbys use the same replication slot.
//!
//! # What it finds
//! The same `primary_slot_name` in two files: postgresql.conf, or `postgresql.parameters` and `postgresql.recovery_conf` of
//! patroni.yml; unless their `primary_conninfo` names different hosts.
//! In hand-written files the finding is at most a warning, because the two files may not be in use together.
//!
//! # Why it matters
//! A slot serves one receiver at a time. The second standby is refused for as long as the first is connected. It runs but
//! replicates nothing.
//!
//! # Example
//! ```text
//! # on each of two standbys
//! primary_slot_name = 'standby'
//! ```
//!
//! # Fix
//! Give each standby its own slot. Patroni creates and names slots itself (`use_slots`, on by default), so leave
//! `primary_slot_name` out there.
//!
//! # Source
//! F-PG-03; PostgreSQL, replication slots.

use std::collections::BTreeMap;

use super::config_files::{PgFileSetting, PgServerConfig, node_at, server_configs, word_after};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG025",
    name: "two-standbys-share-a-slot",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_shared_slots, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::Assumed("the two files may not be in use together")];

fn find_shared_slots(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let mut first: BTreeMap<(&str, Option<&str>), PgFileSetting<'_>> = BTreeMap::new();
    for server in server_configs(files) {
        let Some(slot) = primary_slot(server).filter(|slot| !slot.text.is_empty()) else {
            continue;
        };
        let host = server
            .setting("primary_conninfo")
            .and_then(|conninfo| conninfo_host(conninfo.text));
        let Some(other) = first.get(&(slot.text, host)) else {
            first.insert((slot.text, host), slot);
            continue;
        };
        findings.push(
            RULE.finding(
                slot.place(),
                format!("two standbys use the slot `{}`", slot.text.escape_debug()),
            )
            .label("the second standby")
            .also(other.place(), "the first standby")
            .because(
                "a slot serves one receiver at a time: the second standby is refused and replicates nothing \
                 (F-PG-03)",
            )
            .fix("give each standby a slot of its own"),
        );
    }
}

/// The slot that a standby reads from. The one of a `standby_cluster` is its leader's alone, whichever member that is.
fn primary_slot(server: PgServerConfig<'_>) -> Option<PgFileSetting<'_>> {
    let name = "primary_slot_name";
    let recovery = || {
        let entry = node_at(server.tree, &["postgresql", "recovery_conf"])?.entry(name)?;
        Some(PgFileSetting {
            entry,
            text: entry.value.scalar()?.text.trim(),
        })
    };
    server
        .setting(name)
        .or_else(|| if server.patroni { recovery() } else { None })
}

fn conninfo_host(conninfo: &str) -> Option<&str> {
    word_after(conninfo, "host").or_else(|| conninfo.split_whitespace().find_map(|word| word.strip_prefix("host=")))
}

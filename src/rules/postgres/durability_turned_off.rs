//! A parameter allows silent data corruption after a crash or disk fault.
//!
//! # What it finds
//! In `parameters`: `fsync: off` or `full_page_writes: off`; `zero_damaged_pages: on` or `ignore_checksum_failure: on`.
//!
//! In files: the same in a patroni.yml or postgresql.conf.
//! `full_page_writes: off` is a warning if `wal_init_zero` and `wal_recycle` are off too, as on ZFS.
//!
//! # Why it matters
//! Without `fsync` or full-page writes, a power failure leaves a member with corrupt data that looks intact. Other members may
//! then be cloned from it. The other two parameters are a last resort for rescuing a corrupt database. If they stay on, damage no
//! longer stops a query. Rows disappear silently, also from the backups.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     parameters: {fsync: "off"}
//! ```
//!
//! # Fix
//! Remove these parameters. For speed, use `synchronous_commit: off` in sessions that can afford to lose their last commits. It
//! does not corrupt data.
//!
//! # Source
//! PostgreSQL, runtime-config-wal (`fsync`, `full_page_writes`) and runtime-config-developer.

use super::config_files::{PgServerConfig, all_server_configs};
use crate::blueprint::postgres_settings::{parameter_path, parameter_value, parse_bool};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG101",
    name: "durability-turned-off",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &["postgres.*.parameters"],
    check: Check::Both(find_disabled_durability, find_disabled_durability_in_files),
};

const DANGEROUS: [(&str, bool, &str); 4] = [
    (
        "fsync",
        false,
        "commits may not be on disk when they are confirmed: a power failure leaves a corrupt database",
    ),
    (
        "full_page_writes",
        false,
        "a page that was half written at a crash cannot be repaired from the WAL",
    ),
    (
        "zero_damaged_pages",
        true,
        "a damaged page is replaced by an empty one, and its rows are gone without an error",
    ),
    (
        "ignore_checksum_failure",
        true,
        "corruption that checksums detect is ignored and spreads to the backups",
    ),
];

fn find_disabled_durability(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.is_self_hosted()) {
        for setting @ (name, ..) in DANGEROUS {
            let Some(text) = parameter_value(cluster, name) else {
                continue;
            };
            findings.extend(check_setting(
                setting,
                text,
                Place::Value(parameter_path(cluster, name)),
                &cluster.name,
            ));
        }
    }
}

fn check_setting((name, value, why): (&str, bool, &str), text: &str, place: Place, server: &str) -> Option<Diagnostic> {
    let title = format!("`{name}` can corrupt the data of `{}`", server.escape_debug());
    (parse_bool(text) == Some(value)).then(|| RULE.finding(place, title).because(why).fix("remove it"))
}

fn find_disabled_durability_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for server in all_server_configs(files) {
        for setting @ (name, ..) in DANGEROUS {
            let Some(written) = server.setting(name) else { continue };
            let Some(mut finding) = check_setting(setting, written.text, written.place(), server.name()) else {
                continue;
            };
            if name == "full_page_writes" && is_on_zfs(server) {
                files.mark_doubted(
                    &mut finding,
                    "other settings suggest ZFS, which never writes half a page",
                );
            }
            findings.push(finding);
        }
    }
}

/// Whether a server has both settings for a file system that copies on write.
fn is_on_zfs(server: PgServerConfig<'_>) -> bool {
    let is_off = |name: &&str| {
        server
            .setting(name)
            .is_some_and(|setting| parse_bool(setting.text) == Some(false))
    };
    ["wal_init_zero", "wal_recycle"].iter().all(is_off)
}

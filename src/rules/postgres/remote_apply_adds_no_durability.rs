//! `remote_apply` makes commits slower and no safer.
//!
//! # What it finds
//! `synchronous_commit: remote_apply` in `parameters`, in a synchronous mode.
//!
//! In files: `remote_apply` in a patroni.yml with `synchronous_mode`, or in a postgresql.conf with
//! `synchronous_standby_names`.
//!
//! # Why it matters
//! `on` returns when the standby has the commit on disk, and a failover keeps it. `remote_apply` waits until the standby has
//! replayed it as well. Readers on the standby then see the commit at once, but a failover preserves no more data. Every commit
//! takes longer.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     parameters: {synchronous_commit: remote_apply}
//! ```
//!
//! # Fix
//! Remove it. If clients read their own writes from a synchronous standby, set it only in those sessions.
//!
//! # Source
//! F-PG-06: PostgreSQL, runtime-config-wal.

use super::config_files::{all_server_configs, is_synchronous};
use crate::blueprint::postgres_settings::{parameter_path, parameter_value};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG010",
    name: "remote-apply-adds-no-durability",
    group: Group::Postgres,
    level: Level::Info,
    security: false,
    fields: &["postgres.*.parameters", "postgres.*.replication"],
    check: Check::Both(find_needless_remote_apply, find_needless_remote_apply_in_files),
};

fn find_needless_remote_apply(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.is_self_hosted()) {
        let commit =
            parameter_value(cluster, "synchronous_commit").filter(|_| cluster.spec.replication().is_synchronous());
        let place = Place::Value(parameter_path(cluster, "synchronous_commit"));
        let subject = format!("every commit of `{}`", cluster.name);
        findings.extend(commit.and_then(|level| check_level(level, place, &subject, "remove it")));
    }
}

fn find_needless_remote_apply_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for server in all_server_configs(files) {
        let named = server
            .setting("synchronous_standby_names")
            .is_some_and(|names| !names.text.is_empty());
        let synchronous = named || server.patroni && is_synchronous(server.tree);
        let commit = server.setting("synchronous_commit").filter(|_| synchronous);
        findings
            .extend(commit.and_then(|level| check_level(level.text, level.place(), "every commit", "set it to `on`")));
    }
}

fn check_level(level: &str, place: Place, subject: &str, fix: &str) -> Option<Diagnostic> {
    let why = "with `on` the standby has it on disk already; replay only makes it visible to readers there (F-PG-06)";
    (level == "remote_apply").then(|| {
        RULE.finding(place, format!("{subject} waits until a standby has replayed it"))
            .because(why)
            .fix(format!(
                "{fix}, unless clients read their own writes from a synchronous standby"
            ))
    })
}

//! Patroni overrides a PostgreSQL parameter.
//!
//! # What it finds
//! In `parameters`: `listen_addresses`, `port`, `cluster_name`, `hot_standby` and `wal_log_hints` with a value that differs from
//! Patroni's; `synchronous_standby_names` in a synchronous mode; and a number below Patroni's minimum, which Patroni replaces
//! with its default (`max_connections` 25, `max_wal_senders` 3, `max_replication_slots` 4, `max_worker_processes` 2,
//! `max_locks_per_transaction` 32, `wal_keep_size` 16MB).
//!
//! In patroni.yml: the member's own `postgresql.parameters` has a parameter that works only in the dynamic configuration
//! (`wal_level`, `max_connections`, `max_worker_processes`, `max_locks_per_transaction`, `max_prepared_transactions`,
//! `track_commit_timestamp`, `max_wal_senders`, `max_replication_slots`, `wal_keep_size`, `wal_log_hints`) or one that Patroni
//! sets itself (`listen_addresses`, `port`, `cluster_name`, `hot_standby`). There is one finding per file. The rule also reports
//! a number below the minimum in `bootstrap.dcs.postgresql.parameters`.
//! The finding is an info if every ignored parameter already has that value, or asks for fewer senders, fewer slots or less
//! kept WAL than the server has.
//!
//! Patroni also drops `wal_level: minimal` and `hot_standby: off` from the dynamic configuration.
//!
//! # Why it matters
//! Patroni passes these parameters on the server's command line, which overrides every file. The server uses a different value
//! than the file shows, and reports no error.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     parameters: {max_connections: 20}   # the server runs with 100
//! ```
//!
//! # Fix
//! Use the corresponding blueprint field (`ports`, `replication`, `synchronousNodes`), or a number at or above the minimum.
//! Remove the other parameters.
//!
//! # Source
//! Patroni, docs/patroni_configuration.rst and `CMDLINE_OPTIONS` of patroni/postgresql/config.py; F-PT-11.

use super::config_files::{DYNAMIC, SHARED, node_at};
use crate::blueprint::Postgres;
use crate::blueprint::postgres_settings::{parameter_path, parse_bool, size};
use crate::document::node::Entry;
use crate::document::{Node, Path};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG003",
    name: "parameter-that-patroni-decides",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &["postgres.*.parameters", "postgres.*.replication"],
    check: Check::Both(find_ignored_parameters, find_ignored_parameters_in_files),
};

/// Each parameter with its minimum and the default that Patroni uses for lower values.
const FLOORS: [(&str, u64, &str); 5] = [
    ("max_connections", 25, "100"),
    ("max_wal_senders", 3, "10"),
    ("max_replication_slots", 4, "10"),
    ("max_worker_processes", 2, "8"),
    ("max_locks_per_transaction", 32, "64"),
];

fn find_ignored_parameters(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.uses_patroni()) {
        for (name, value) in &cluster.spec.parameters {
            let name = name.as_str();
            let text = value.0.trim();
            let at = parameter_path(cluster, name);
            if let Some((instead, fix)) = patroni_override(cluster, name, text) {
                findings.push(
                    ignored_finding(&at, name, cluster)
                        .because(format!("Patroni sets it itself: {instead} (R-PG-03)"))
                        .fix(fix),
                );
                continue;
            }
            findings.extend(check_floor(name, text, ignored_finding(&at, name, cluster)));
        }
    }
}

fn ignored_finding(at: &Path, name: &str, cluster: &Postgres) -> Diagnostic {
    RULE.finding(
        Place::Value(at.clone()),
        format!("`{name}` has no effect on `{}`", cluster.name),
    )
}

/// Completes the finding if a value is below Patroni's minimum.
fn check_floor(name: &str, text: &str, ignored: Diagnostic) -> Option<Diagnostic> {
    let (least, default) = match FLOORS.into_iter().find(|(parameter, ..)| *parameter == name) {
        Some((_, least, default)) if text.parse::<u64>().ok()? < least => (least.to_string(), default),
        None if name == "wal_keep_size" && size(text, 1 << 20)?.ok()? < 16 << 20 => ("16MB".to_owned(), "128MB"),
        _ => return None,
    };
    Some(
        ignored
            .label(format!("below {least}"))
            .because(format!(
                "Patroni ignores a value below {least} and uses its default, {default} (R-PG-03)"
            ))
            .fix(format!("set it to {least} or more, or leave it out")),
    )
}

/// Returns the value that Patroni forces and a fix; `None` if it accepts or would set the same value.
fn patroni_override(cluster: &Postgres, name: &str, text: &str) -> Option<(String, String)> {
    let port = cluster.spec.ports.postgres;
    let out = || "remove it".to_owned();
    Some(match name {
        "port" if text != port.to_string() => (
            format!("the member's port, {port}"),
            format!("set `ports: {{postgres: {text}}}` instead"),
        ),
        "listen_addresses" => ("the member's address".to_owned(), out()),
        "cluster_name" if text != cluster.scope() => (format!("the scope, `{}`", cluster.scope()), out()),
        "hot_standby" | "wal_log_hints" if parse_bool(text) == Some(false) => ("`on`".to_owned(), out()),
        "synchronous_standby_names" if cluster.spec.replication().is_synchronous() => (
            "the standbys that it has chosen".to_owned(),
            "leave it out; `replication` and `synchronousNodes` control the synchronous standbys".to_owned(),
        ),
        _ => return None,
    })
}

/// Parameters that Patroni passes on the command line itself.
const MANAGED_PARAMETERS: [&str; 4] = ["listen_addresses", "port", "cluster_name", "hot_standby"];

fn find_ignored_parameters_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for tree in files.written_settings(Kind::Patroni) {
        let local = node_at(tree, &["postgresql", "parameters"])
            .and_then(Node::map)
            .unwrap_or_default();
        let ignored = |entry: &&Entry| DYNAMIC.contains(&&*entry.key) || MANAGED_PARAMETERS.contains(&&*entry.key);
        let mut ignored = local.iter().filter(ignored);
        let lost = ignored.clone().find(|entry| !is_met(tree, entry));
        if let Some(first) = ignored.next() {
            // Waivers and baselines name the first parameter, so the finding stays there even if only a later value is
            // lost.
            let name = first.key.escape_debug();
            let title = lost.filter(|lost| lost.key != first.key).map_or_else(
                || format!("`{name}` has no effect here"),
                |lost| {
                    format!(
                        "`{}` has no effect here, and `{name}` is redundant",
                        lost.key.escape_debug()
                    )
                },
            );
            let mut finding = RULE
                .finding(Place::Span(first.key_span), title)
                .label("Patroni ignores it")
                .because(
                    "Patroni takes it from the dynamic configuration or sets it itself, and passes it on the command \
                     line, which overrides a member's file (R-PG-03)",
                )
                .fix(
                    "move it to `bootstrap.dcs.postgresql.parameters`; for an existing cluster, use `patronictl \
                     edit-config`",
                );
            if lost.is_none() {
                lower(
                    &mut finding,
                    Level::Info,
                    "the server's values already meet these settings",
                );
            }
            findings.push(ignored.fold(finding, |finding, entry| {
                finding.also(
                    Place::Span(entry.key_span),
                    format!("`{}` is also ignored", entry.key.escape_debug()),
                )
            }));
        }
        let shared = node_at(tree, &SHARED).and_then(Node::map).unwrap_or_default();
        findings.extend(shared.iter().filter_map(check_minimum));
    }
}

/// A value that Patroni drops.
fn check_minimum(entry: &Entry) -> Option<Diagnostic> {
    let text = entry.value.scalar()?.text.trim();
    let ignored = RULE.finding(
        Place::Span(entry.value.span),
        format!("`{}` has no effect", entry.key.escape_debug()),
    );
    if &*entry.key == "wal_level" && text == "minimal"
        || &*entry.key == "hot_standby" && parse_bool(text) == Some(false)
    {
        return Some(
            ignored
                .because("no standby could work with this value, so Patroni uses its default (R-PG-03)")
                .fix("remove it"),
        );
    }
    check_floor(&entry.key, text, ignored)
}

/// Whether the dynamic configuration or Patroni's default gives a member what it asks for in an ignored parameter.
fn is_met(tree: &Node, entry: &Entry) -> bool {
    let name = &*entry.key;
    let Some(requested) = entry.value.scalar().map(|value| &*value.text) else {
        return false;
    };
    let shared = node_at(tree, &SHARED)
        .and_then(|all| all.get(name)?.scalar())
        .map(|value| &*value.text);
    let actual = shared.or_else(|| {
        FLOORS
            .into_iter()
            .find(|(known, ..)| *known == name)
            .map(|(.., default)| default)
    });
    let number = |text: &str| text.parse::<u64>().ok();
    match name {
        "hot_standby" => parse_bool(requested) == Some(true),
        "wal_log_hints" => parse_bool(requested) == actual.map_or(Some(true), parse_bool),
        "wal_level" if matches!(requested, "hot_standby" | "replica") => true,
        "max_replication_slots" | "max_wal_senders" => {
            number(requested).is_some_and(|requested| Some(requested) <= actual.and_then(number))
        }
        "wal_keep_size" => {
            let bytes = |text: &str| size(text, 1 << 20)?.ok();
            bytes(requested).is_some_and(|requested| Some(requested) <= bytes(actual.unwrap_or("128MB")))
        }
        _ => !MANAGED_PARAMETERS.contains(&name) && actual == Some(requested),
    }
}

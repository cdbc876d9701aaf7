//! Patroni, etcd or pgBackRest ignores a misspelt setting.
//!
//! # What it finds
//! A key differs by a letter or two, or by `-` and `_`, from a setting that matters for failover or backups. Other
//! unknown keys are not reported, because a later release may have them. PG106 covers the parameters of PostgreSQL.
//!
//! # Why it matters
//! These programs start anyway and use the default. The file reads as if the safeguard were on.
//!
//! # Example
//! ```yaml
//! bootstrap:
//!   dcs:
//!     synchronus_mode: true
//! ```
//!
//! # Fix
//! Correct the name. In a running cluster, change the settings of `bootstrap.dcs` with `patronictl edit-config`.
//!
//! # Source
//! Patroni, patroni/validator.py; `etcd --help`; `pgbackrest help`.

use crate::document::Node;
use crate::rules::prelude::*;
use crate::rules::spelling::{KEYS, intended_key};

pub(crate) static RULE: Rule = Rule {
    id: "PG193",
    name: "misspelt-setting-is-ignored",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_misspelt_settings),
};

/// Maps whose keys are names of the user's, or the options of another program.
const FREE_MAPS: [&str; 8] = [
    "barman",
    "labels",
    "loggers",
    "parameters",
    "pgbackrest",
    "slots",
    "static_fields",
    "users",
];

fn find_misspelt_settings(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let programs = [
        (Kind::Patroni, "Patroni", &KEYS.patroni),
        (Kind::Etcd, "etcd", &KEYS.etcd),
        (Kind::Pgbackrest, "pgBackRest", &KEYS.pgbackrest),
    ];
    for (kind, program, known) in programs {
        for tree in view.written_settings(kind) {
            check_keys(tree, program, known, findings);
        }
    }
}

fn check_keys(node: &Node, program: &str, known: &[String], findings: &mut Vec<Diagnostic>) {
    for entry in node
        .map()
        .unwrap_or_default()
        .iter()
        .filter(|entry| !FREE_MAPS.contains(&&*entry.key))
    {
        check_keys(&entry.value, program, known, findings);
        let numbered = entry.key.split(['-', '_']).next().unwrap_or_default();
        let stem = numbered.trim_end_matches(|c: char| c.is_ascii_digit());
        let Some(intended) = intended_key(&entry.key.replacen(numbered, stem, 1), known) else {
            continue;
        };
        let title = format!("{program} has no setting `{}`", entry.key.escape_debug());
        findings.push(
            RULE.finding(Place::Span(entry.key_span), title)
                .label("has no effect")
                .because(format!("{program} starts without it, and uses the default"))
                .fix(format!("rename it to `{}`", intended.replacen(stem, numbered, 1))),
        );
    }
}

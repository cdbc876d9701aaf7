//! The Patroni configuration has no `pg_hba` rules.
//!
//! # What it finds
//! A patroni.yml that creates a cluster (`bootstrap`) without `pg_hba` in `bootstrap`, in `postgresql` or in the dynamic
//! configuration, with no `hba_file` and with no pg_hba.conf among the files. A rewind account is not required: without
//! `authentication.rewind` Patroni uses the superuser.
//! In hand-written files the finding is at most a warning, because an image or a playbook may supply pg_hba.conf.
//! PG185 checks the lines of a pg_hba.conf among the files.
//!
//! # Why it matters
//! The default rules from initdb reject all remote logins. Standbys cannot replicate, and clients cannot connect.
//!
//! # Example
//! ```yaml
//! bootstrap:
//!   dcs: {ttl: 30}
//! postgresql:
//!   listen: 0.0.0.0:5432
//! ```
//!
//! # Fix
//! Add `postgresql.pg_hba` to the dynamic configuration, with a line for replication from each member and one for clients.
//!
//! # Source
//! Patroni, patroni/validator.py (measured: it reports it); patroni/postgresql/config.py.

use super::config_files::{key_place, node_at};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG017",
    name: "patroni-without-host-rules",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_missing_hba_rules, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::Assumed("an image or a playbook may supply pg_hba.conf")];

const HBA_PATHS: [&[&str]; 4] = [
    &["bootstrap", "pg_hba"],
    &["postgresql", "pg_hba"],
    &["bootstrap", "dcs", "postgresql", "pg_hba"],
    &["postgresql", "parameters", "hba_file"],
];

fn find_missing_hba_rules(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let elsewhere = files.of(Kind::PgHba).next().is_some();
    for tree in files.of(Kind::Patroni) {
        let ruled = elsewhere || HBA_PATHS.iter().any(|path| node_at(tree, path).is_some());
        // A fragment that an image merges into its own configuration has no `postgresql`.
        if tree.get("bootstrap").is_some() && tree.get("postgresql").is_some() && !ruled {
            let mut found = RULE
                .finding(
                    key_place(tree, &["bootstrap"]),
                    "no `pg_hba` entry lets standbys and clients log in",
                )
                .label("no `pg_hba`, here or below `postgresql`")
                .because("the defaults from initdb reject all remote logins, including replication (R-PG-17)")
                .fix("add `pg_hba` below `bootstrap.dcs.postgresql`, with a line for replication from each member");
            if let Some(misplaced) = tree.entry("pg_hba") {
                found = found.also(
                    Place::Span(misplaced.key_span),
                    "Patroni does not read `pg_hba` at the top level",
                );
            }
            if let Some(misplaced) = node_at(tree, &["bootstrap", "dcs"]).and_then(|dcs| dcs.entry("pg_hba")) {
                found = found.also(
                    Place::Span(misplaced.key_span),
                    "Patroni reads this only below `postgresql`",
                );
            }
            findings.push(found);
        }
    }
}

//! A PostgreSQL parameter is unknown or has been removed.
//!
//! # What it finds
//! A name in `parameters`, in a postgresql.conf, in a patroni.yml or in an operator's cluster, that no release of PostgreSQL
//! since 9.3 has. Names with a dot belong to extensions and are always accepted. A file with many unknown names is skipped,
//! because it is not a PostgreSQL file. The rule reports no unknown name in a file for PostgreSQL 9.
//! The rule also reports a removed parameter if the version is known, from the blueprint, an
//! image or a directory such as `/usr/lib/postgresql/16/bin`, or if no release since 13 has it. Patroni translates
//! `wal_keep_segments` by itself.
//! In a file, an unknown name is an error only if it is within two edits of a known name, or is a prefix of a known name.
//! A fork or a later release may have the other unknown names.
//!
//! # Why it matters
//! PostgreSQL does not start with an unknown parameter, so the next restart fails. Patroni skips the parameter and only logs it,
//! so the setting has no effect.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     parameters: {max_conections: 200}
//! ```
//!
//! # Fix
//! Use the name that `SHOW ALL` prints.
//!
//! # Source
//! PostgreSQL, runtime-config; Patroni, postgresql/validator.py.

use std::collections::BTreeSet;

use super::config_files::{PgServerConfig, SHARED, node_at, server_configs};
use super::removed::{detect_version, find_removal};
use crate::blueprint::postgres_settings::parameter_path;
use crate::diagnostics::nearest;
use crate::document::node::Entry;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG106",
    name: "parameter-that-postgresql-does-not-know",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &["postgres.*.parameters"],
    check: Check::Both(find_unknown_parameters, find_unknown_parameters_in_files),
};

/// The parameters of all releases since 9.3, and the words that include other files; sorted.
const KNOWN: &str = include_str!("parameters.txt");

/// Old names that PostgreSQL still maps to current ones.
const ALIASES: [&str; 2] = ["sort_mem", "vacuum_mem"];

fn find_unknown_parameters(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let known: BTreeSet<&str> = KNOWN.lines().collect();
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.is_self_hosted()) {
        let names = cluster.spec.parameters.keys().map(|name| name.as_str());
        findings.extend(names.clone().filter_map(|name| {
            check_removed(
                Place::Key(parameter_path(cluster, name)),
                name,
                cluster.uses_patroni(),
                Some(cluster.spec.version()),
            )
        }));
        for name in names.filter(|name| is_unknown(name, &known)) {
            findings.push(unknown_finding(
                Place::Key(parameter_path(cluster, name)),
                name,
                cluster.uses_patroni(),
                &known,
            ));
        }
    }
}

fn find_unknown_parameters_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let known: BTreeSet<&str> = KNOWN.lines().collect();
    // A store's object names the version. A provider has parameters of its own.
    let of_stores = files.stores().iter().filter_map(|store| {
        Some((
            store.parameters.clone(),
            store.configs_of(Kind::Patroni).next().is_some(),
            store.object?.node,
        ))
    });
    let plain = server_configs(files).map(|server| (configured_parameters(server), server.patroni, server.tree));
    for (all, patroni, tree) in plain.chain(of_stores) {
        let version = detect_version(tree);
        findings.extend(
            all.iter()
                .filter_map(|entry| check_removed(Place::Span(entry.key_span), &entry.key, patroni, version)),
        );
        let (mut unknown, rest): (Vec<&Entry>, Vec<&Entry>) = all
            .into_iter()
            .partition(|entry| is_unknown(&entry.key, &known) && !ALIASES.contains(&&*entry.key));
        // The list of known names begins with 9.3, and the releases of 9 are not told apart.
        if version == Some(9) {
            continue;
        }
        // Many unknown names suggest a fork or another kind of file; then report only a few likely typos.
        if unknown.len() * 3 > rest.len() + 2 {
            let few = unknown.len() <= 3;
            unknown.retain(|entry| few && nearest(&entry.key, known.iter().copied()).is_some());
        }
        for entry in unknown {
            let mut finding = unknown_finding(Place::Span(entry.key_span), &entry.key, patroni, &known);
            let name = entry.key.to_ascii_lowercase();
            // People also cut a name short, or write it in the singular.
            let stem = name.strip_suffix('y').unwrap_or(&name);
            if !known
                .iter()
                .any(|other| other.starts_with(stem) || is_within(name.as_bytes(), other.as_bytes(), 2))
            {
                files.mark_doubted(&mut finding, "a fork or a later release may have this parameter");
            }
            findings.push(finding);
        }
    }
}

/// Whether so many edits make one word of the other. An edit changes, adds or drops a letter, or swaps two.
fn is_within(word: &[u8], other: &[u8], edits: usize) -> bool {
    let same = word.iter().zip(other).take_while(|(a, b)| a == b).count();
    let word = &word[same..];
    let other = &other[same..];
    let [a, left @ ..] = word else {
        return other.len() <= edits;
    };
    let [b, right @ ..] = other else {
        return word.len() <= edits;
    };
    let Some(edits) = edits.checked_sub(1) else {
        return false;
    };
    let is_swapped = left.first() == Some(b) && right.first() == Some(a);
    [(left, right), (left, other), (word, right)]
        .iter()
        .any(|(word, other)| is_within(word, other, edits))
        || is_swapped && is_within(&left[1..], &right[1..], edits)
}

/// The parameters that a file writes.
fn configured_parameters(server: PgServerConfig<'_>) -> Vec<&Entry> {
    let blocks = if server.patroni {
        [
            node_at(server.tree, &["postgresql", "parameters"]),
            node_at(server.tree, &SHARED),
        ]
    } else {
        [Some(server.tree), None]
    };
    blocks
        .into_iter()
        .flatten()
        .flat_map(|block| block.map().unwrap_or_default())
        .collect()
}

/// Whether a name looks like a built-in parameter but is not one.
fn is_unknown(name: &str, known: &BTreeSet<&str>) -> bool {
    let plain = !name.is_empty() && name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_');
    plain && !known.contains(name.to_ascii_lowercase().as_str())
}

fn unknown_finding(at: Place, name: &str, patroni: bool, known: &BTreeSet<&str>) -> Diagnostic {
    let near = nearest(name, known.iter().copied());
    let mut finding = RULE
        .finding(at, format!("PostgreSQL has no parameter `{}`", name.escape_debug()))
        .because(if patroni {
            "Patroni skips parameters that PostgreSQL does not know, so it has no effect"
        } else {
            "the server does not start with it, so the next restart will fail"
        })
        .fix(near.map_or_else(
            || "remove it, or use the name that `SHOW ALL` prints".to_owned(),
            |near| format!("rename it to `{near}`"),
        ));
    // A fork may have it.
    if patroni || near.is_none() {
        finding.level = Level::Warning;
    }
    finding
}

/// A parameter that the release of a server no longer has.
fn check_removed(at: Place, name: &str, patroni: bool, version: Option<u32>) -> Option<Diagnostic> {
    let (release, instead) = find_removal(name, version).filter(|_| !(patroni && name == "wal_keep_segments"))?;
    let level = if patroni || version.is_none() {
        Level::Warning
    } else {
        RULE.level
    };
    let why = if patroni {
        "Patroni skips it, so it has no effect"
    } else {
        "the server does not start with it"
    };
    Some(
        RULE.finding_as(
            level,
            at,
            format!("PostgreSQL {release} has removed the parameter `{name}`"),
        )
        .because(format!("from that release on, {why}"))
        .fix(instead.map_or_else(
            || "remove it".to_owned(),
            |instead| format!("set `{instead}` in its place"),
        )),
    )
}

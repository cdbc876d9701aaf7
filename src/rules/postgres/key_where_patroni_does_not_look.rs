//! A cluster-wide setting is in a section where Patroni ignores it.
//!
//! # What it finds
//! Patroni reads some settings only from the dynamic configuration, such as `maximum_lag_on_failover`, `synchronous_mode` and
//! `ttl`. A patroni.yml has one of them at the top level, in `postgresql` or directly in `bootstrap`, and its value differs from
//! the dynamic configuration.
//!
//! # Why it matters
//! The members share these settings, and Patroni keeps them in the consensus store. In the file of one member they have no effect
//! and cause no error. The cluster uses its defaults, and you notice at the next failover.
//!
//! # Example
//! ```yaml
//! scope: main
//! maximum_lag_on_failover: 104857600
//! ```
//!
//! # Fix
//! For a new cluster, move the setting to `bootstrap.dcs`. For a running cluster, use `patronictl edit-config`.
//!
//! # Source
//! Patroni, docs/dynamic_configuration.rst; patroni/config.py, patroni/global_config.py.

use super::config_files::{bootstrap_dcs, node_at, text_at};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG107",
    name: "key-where-patroni-does-not-look",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_misplaced_cluster_settings),
};

/// Settings read only from the dynamic configuration, with their defaults.
const DYNAMIC_SETTINGS: [(&str, &str); 14] = [
    ("failsafe_mode", "false"),
    ("loop_wait", "10"),
    ("master_start_timeout", "300"),
    ("master_stop_timeout", "0"),
    ("maximum_lag_on_failover", "1048576"),
    ("maximum_lag_on_syncnode", "-1"),
    ("member_slots_ttl", "1800"),
    ("primary_start_timeout", "300"),
    ("primary_stop_timeout", "0"),
    ("retry_timeout", "10"),
    ("synchronous_mode", "false"),
    ("synchronous_mode_strict", "false"),
    ("synchronous_node_count", "1"),
    ("ttl", "30"),
];

fn find_misplaced_cluster_settings(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for tree in files.of(Kind::Patroni) {
        let blocks = [
            Some(tree),
            node_at(tree, &["postgresql"]),
            node_at(tree, &["bootstrap"]),
        ];
        for (name, default) in DYNAMIC_SETTINGS {
            let Some(entry) = blocks.iter().flatten().find_map(|block| block.entry(name)) else {
                continue;
            };
            let read = bootstrap_dcs(tree)
                .and_then(|dcs| text_at(dcs, &[name]))
                .unwrap_or(default);
            let Some(text) = entry.value.scalar().map(|scalar| scalar.text.trim()) else {
                continue;
            };
            if text.eq_ignore_ascii_case(read) || text.is_empty() {
                continue;
            }
            findings.push(
                RULE.finding(
                    Place::Span(entry.key_span),
                    format!("Patroni does not read `{name}` here"),
                )
                .label("has no effect")
                .because(format!(
                    "Patroni reads it from the shared dynamic configuration, where it is {}",
                    read.escape_debug()
                ))
                .fix(format!(
                    "set it in `bootstrap.dcs`; for an existing cluster, run `patronictl edit-config -s \
                     {name}={}`",
                    text.escape_debug()
                )),
            );
        }
    }
}

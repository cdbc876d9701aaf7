//! A section of patroni.yml is a text or a list instead of a mapping.
//!
//! # What it finds
//!
//! `parameters`, `recovery_conf` or `tags` is not a mapping. This happens when lines are pasted from postgresql.conf
//! with their equal signs.
//!
//! # Why it matters
//!
//! YAML reads such lines as one long text. None of the settings reaches the server.
//!
//! # Example
//!
//! ```text
//! parameters:
//!   max_connections = 400
//!   shared_buffers = 4GB
//! ```
//!
//! # Fix
//!
//! Write each setting as `name: value`.
//!
//! # Source
//!
//! Patroni, docs/yaml_configuration.rst.

use super::config_files::{SHARED, key_place, list_items, node_at, text_at};
use crate::rules::prelude::*;
use crate::scan::chain::address::literal;

pub(crate) static RULE: Rule = Rule {
    id: "PG188",
    name: "patroni-section-is-no-mapping",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_malformed_sections),
};

const MAPPINGS: [&[&str]; 5] = [
    &SHARED,
    &["bootstrap", "dcs", "postgresql", "recovery_conf"],
    &["postgresql", "parameters"],
    &["postgresql", "recovery_conf"],
    &["tags"],
];

fn find_malformed_sections(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for (tree, path) in view
        .of(Kind::Patroni)
        .flat_map(|tree| MAPPINGS.map(|path| (tree, path)))
    {
        let Some(node) = node_at(tree, path).filter(|node| !node.is_null()) else {
            continue;
        };
        let first_word = text_at(node, &[]).and_then(|text| text.split([' ', '=']).next());
        if first_word.and_then(literal).is_some() || list_items(node).next().is_some() {
            findings.push(
                RULE.finding(
                    key_place(tree, path),
                    format!("Patroni cannot read `{}`", path.join(".")),
                )
                .label("not a mapping")
                .because("YAML finds no keys here, so none of these settings takes effect")
                .fix("write each setting as `name: value`, without `=` and without a dash"),
            );
        }
    }
}

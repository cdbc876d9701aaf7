//! A server of the consensus store is listed twice.
//!
//! # What it finds
//! An address that appears twice among the `hosts` of etcd, Consul or ZooKeeper in a patroni.yml, or as the address of two
//! members in `initial-cluster` of etcd. Addresses with masked digits (`10.0.x.x`) are not compared.
//!
//! # Why it matters
//! A copied line was not edited, so one server is missing from Patroni's list. If the listed servers fail, Patroni demotes its
//! primary although the consensus store is healthy. etcd does not start if two members have the same address.
//!
//! # Example
//! ```yaml
//! etcd3:
//!   hosts: 10.0.1.21:2379,10.0.2.21:2379,10.0.2.21:2379
//! ```
//!
//! # Fix
//! Replace the duplicate with the address of the missing server.
//!
//! # Source
//! Patroni, docs/yaml_configuration.rst; etcd, clustering guide.

use std::collections::BTreeMap;

use super::config_files::{list_items, node_at};
use crate::document::url::UrlParts;
use crate::document::{Node, Span};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG111",
    name: "consensus-host-stands-twice",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_duplicate_consensus_hosts),
};

fn find_duplicate_consensus_hosts(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for tree in files.of(Kind::Patroni) {
        for store in ["etcd3", "etcd", "zookeeper"] {
            let Some(hosts) = node_at(tree, &[store, "hosts"]) else {
                continue;
            };
            if let Some((span, host)) = first_duplicate(split_items(hosts)) {
                findings.push(
                    RULE.finding(Place::Span(span), format!("`{}` is listed twice", host.escape_debug()))
                        .label("a duplicate, not an additional server")
                        .because("Patroni demotes its primary when it cannot reach any listed server")
                        .fix("use the address of the missing server, or remove the duplicate"),
                );
            }
        }
    }
    for tree in files.of(Kind::Etcd) {
        let Some(cluster) = tree.get("initial-cluster") else {
            continue;
        };
        // A member may have several addresses, each prefixed with its name.
        let members = split_items(cluster)
            .into_iter()
            .filter_map(|(span, text)| Some((span, text.split_once('=')?)));
        let mut owners: BTreeMap<&str, &str> = BTreeMap::new();
        for (span, (name, address)) in members {
            let other = owners.insert(address.trim_end_matches('/'), name);
            let Some(other) = other.filter(|other| *other != name && !is_placeholder(address)) else {
                continue;
            };
            let mut finding = RULE
                .finding(
                    Place::Span(span),
                    format!(
                        "`{}` and `{}` have the same address",
                        other.escape_debug(),
                        name.escape_debug()
                    ),
                )
                .label(address.escape_debug().to_string())
                .because("etcd does not start if two members have the same address")
                .fix(format!("use the address of `{}`", name.escape_debug()));
            finding.level = Level::Error;
            findings.push(finding);
        }
    }
}

/// The parts of a list, or of a text with commas between them, each with its place.
fn split_items(node: &Node) -> Vec<(Span, &str)> {
    let texts = std::iter::once(node)
        .chain(list_items(node))
        .filter_map(|node| Some((node.span, &*node.scalar()?.text)));
    let parts = texts.flat_map(|(span, text)| text.split(',').map(move |part| (span, part.trim())));
    parts.filter(|(_, part)| !part.is_empty()).collect()
}

fn first_duplicate(items: Vec<(Span, &str)>) -> Option<(Span, &str)> {
    let mut seen = std::collections::BTreeSet::new();
    items
        .into_iter()
        .find(|(_, text)| !is_placeholder(text) && !seen.insert(*text))
}

fn is_placeholder(text: &str) -> bool {
    text.contains(['$', '{', '<', '%', '@']) || is_masked(text)
}

/// Whether digits of an address are crossed out: `10.0.x.x`.
fn is_masked(text: &str) -> bool {
    let (host, _) = UrlParts::split(text).host_and_port();
    host.contains(['x', 'X'])
        && host.split('.').count() == 4
        && host.chars().all(|c| matches!(c, '0'..='9' | '.' | 'x' | 'X'))
}

//! Nodes of one Redis Cluster have different node timeouts.
//!
//! # What it finds
//! `cluster-node-timeout` has different values in redis.conf files whose other lines differ in numbers only, such as
//! addresses and ports. A node without it has the default, 15000.
//!
//! # Why it matters
//! A node counts as failed when a majority of primaries report it. Primaries with a longer timeout report it later. The failover
//! waits for the slowest primary of that majority, so it can take longer than one file suggests.
//!
//! # Example
//! ```text
//! # redis-1.conf, redis-2.conf
//! cluster-node-timeout 5000
//! # redis-3.conf
//! cluster-node-timeout 15000
//! ```
//!
//! # Fix
//! Use the same value on all nodes, and generate it from one source.
//!
//! # Source
//! X-RD-2, F-RD-04.

use std::collections::BTreeMap;

use super::config_files::{directive_value, first_argument, is_on};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RD024",
    name: "node-timeouts-differ",
    group: Group::Redis,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_differing_node_timeouts, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::Assumed("the files may belong to different clusters")];

const DEFAULT_TIMEOUT_MS: &str = "15000";

/// A node's timeout, and where it is written.
struct Timeout<'a> {
    text: &'a str,
    at: Place,
}

fn find_differing_node_timeouts(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    // A blueprint has one timeout for each cluster.
    if !files.is_hand_written() {
        return;
    }
    let mut clusters: BTreeMap<String, Vec<Timeout<'_>>> = BTreeMap::new();
    for file in files.of(Kind::Redis).filter(|file| is_on(file, "cluster-enabled")) {
        let others = file
            .map()
            .unwrap_or_default()
            .iter()
            .filter(|entry| &*entry.key != "cluster-node-timeout");
        let text = others.flat_map(|entry| entry.key.chars().chain(directive_value(entry).chars()));
        let unnumbered: String = text.filter(|c| !c.is_ascii_digit()).collect();
        clusters.entry(unnumbered).or_default().push(node_timeout(file));
    }
    for nodes in clusters.values() {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for node in nodes {
            *counts.entry(node.text).or_default() += 1;
        }
        let most = counts.values().copied().max().unwrap_or_default();
        let Some(first) = nodes.iter().find(|node| counts.get(node.text) == Some(&most)) else {
            continue;
        };
        for other in nodes.iter().filter(|node| node.text != first.text) {
            findings.push(
                RULE.finding(other.at.clone(), "nodes of one cluster have different node timeouts")
                    .label(format!("{} ms on this node", other.text.escape_debug()))
                    .also(
                        first.at.clone(),
                        format!("{} ms on another node", first.text.escape_debug()),
                    )
                    .because(
                        "most primaries must agree that a node has failed: the failover waits for the slower ones \
                         (F-RD-04)",
                    )
                    .fix(format!(
                        "set `cluster-node-timeout {}` on all nodes",
                        first.text.escape_debug()
                    )),
            );
        }
    }
}

fn node_timeout(file: &Node) -> Timeout<'_> {
    let enabled = first_argument(file, "cluster-enabled").map(|(entry, _)| entry.key_span);
    match first_argument(file, "cluster-node-timeout") {
        Some((entry, text)) => Timeout {
            text,
            at: Place::Span(entry.value.span),
        },
        None => Timeout {
            text: DEFAULT_TIMEOUT_MS,
            at: Place::Span(enabled.unwrap_or(file.span)),
        },
    }
}

//! Members of one cluster use different scopes, namespaces or consensus stores.
//!
//! # What it finds
//! A patroni.yml is alone in its cluster, although its `name` differs only in a number or a last letter from the
//! members of another, with which it shares the scope or a host of etcd, Consul or ZooKeeper. A `standby_cluster` may
//! have its own values. The rule also reports members of one cluster whose `bootstrap.dcs` differ.
//! In hand-written files the finding is at most a warning, because the files may describe different clusters.
//!
//! # Why it matters
//! Patroni identifies a cluster by its scope, its namespace and its consensus store. Members that disagree about one of them form
//! two clusters. Each elects a leader, and both accept writes.
//!
//! # Example
//! ```yaml
//! # pg-1/patroni.yml, pg-2/patroni.yml
//! scope: orders
//! # pg-3/patroni.yml
//! scope: order
//! ```
//!
//! # Fix
//! Generate all three settings from one source.
//!
//! # Source
//! Patroni, docs/yaml_configuration.rst (R-PG-41).

use std::collections::{BTreeMap, BTreeSet};

use super::config_files::{bootstrap_dcs, key_place, list_items, node_at, text_at};
use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::chain::members::{DatabaseCluster, follows_another_cluster};

pub(crate) static RULE: Rule = Rule {
    id: "PG041",
    name: "members-of-one-cluster-disagree",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_disagreeing_members, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::Assumed("the files may describe different clusters")];

struct PatroniMemberFile<'a> {
    tree: &'a Node,
    name: &'a str,
    scope: &'a str,
    namespace: &'a str,
    /// The consensus store's addresses: `etcd-1:2379`.
    hosts: BTreeSet<&'a str>,
    /// The section that lists them.
    store: &'static str,
}

fn find_disagreeing_members(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    // Only a file that shares its cluster with no other can have strayed. Two clusters of several members are intended.
    let (lone, whole): (Vec<_>, Vec<_>) = files.chain().patroni_clusters().partition(|it| it.members.len() == 1);
    findings.extend(whole.iter().filter_map(|cluster| compare_settings(cluster)));
    let mut families: BTreeMap<(&str, &str), &DatabaseCluster<'_>> = BTreeMap::new();
    for cluster in whole.into_iter().chain(lone) {
        let Some(member) = parse_member(cluster.members[0].config.tree) else {
            continue;
        };
        let stem = member.name.trim_end_matches(|c: char| c.is_ascii_digit());
        let stem = stem
            .rsplit_once('-')
            .filter(|(_, zone)| zone.len() == 1)
            .map_or(stem, |(stem, _)| stem);
        let keys = || member.hosts.iter().chain([&member.scope]).map(|shared| (stem, *shared));
        // The same name in both is another environment.
        let lacks_name = |other: &&&DatabaseCluster<'_>| other.members.iter().all(|it| it.name != Some(member.name));
        let family = keys().filter_map(|key| families.get(&key)).find(lacks_name);
        let first = family.filter(|_| cluster.members.len() == 1 && cluster.named_count() == 1);
        findings.extend(first.and_then(|first| compare_members(&parse_member(first.config().tree)?, &member)));
        for key in keys() {
            families.entry(key).or_insert(cluster);
        }
    }
}

fn compare_settings(cluster: &DatabaseCluster<'_>) -> Option<Diagnostic> {
    let mut all = cluster
        .members
        .iter()
        .filter_map(|member| bootstrap_dcs(member.config.tree));
    let first = all.next()?;
    let (other, path) = all.find_map(|other| Some((other, first_difference(first, other)?)))?;
    let title = format!("the members of one cluster differ in `{}`", path.last()?.escape_debug());
    Some(
        RULE.finding(key_place(other, &path), title)
            .also(key_place(first, &path), "another member")
            .because("the member that happens to create the cluster sets `bootstrap.dcs` for all (R-PG-41)")
            .fix("use the same `bootstrap.dcs` in every file"),
    )
}

/// The keys that lead to the first value that two trees do not share.
fn first_difference<'a>(first: &'a Node, other: &'a Node) -> Option<Vec<&'a str>> {
    let Some((own, theirs)) = first.map().zip(other.map()) else {
        let is_same_text = text_at(first, &[]).is_some_and(|text| text_at(other, &[]) == Some(text));
        return (!is_same_text && !first.same(other)).then(Vec::new);
    };
    let keys: BTreeSet<&str> = own.iter().chain(theirs).map(|entry| &*entry.key).collect();
    keys.into_iter().find_map(|key| {
        let below = first
            .get(key)
            .zip(other.get(key))
            .map_or(Some(Vec::new()), |(a, b)| first_difference(a, b))?;
        Some([vec![key], below].concat())
    })
}

fn compare_members(first: &PatroniMemberFile<'_>, other: &PatroniMemberFile<'_>) -> Option<Diagnostic> {
    let shared = !first.hosts.is_disjoint(&other.hosts);
    let (what, here, there) = match () {
        () if follows_another_cluster(first.tree) != follows_another_cluster(other.tree) => return None,
        () if shared && other.scope != first.scope => ("scope", "scope", "scope"),
        () if shared && other.namespace != first.namespace => ("namespace", "namespace", "namespace"),
        () if !shared && !first.hosts.is_empty() && !other.hosts.is_empty() => {
            ("consensus store", other.store, first.store)
        }
        () => return None,
    };
    let known = first.name.escape_debug();
    let name = other.name.escape_debug();
    Some(
        RULE.finding(
            key_place(other.tree, &[here]),
            format!("`{known}` and `{name}` are in different clusters"),
        )
        .label(format!("a different {what}"))
        .also(key_place(first.tree, &[there]), format!("the {what} of `{known}`"))
        .because(
            "members that do not share scope, namespace and consensus store each elect a leader, and both accept \
             writes (R-PG-41)",
        )
        .fix(format!("give all members the same {what}")),
    )
}

fn parse_member(tree: &Node) -> Option<PatroniMemberFile<'_>> {
    let stores = ["etcd3", "etcd", "consul", "zookeeper"];
    let store = stores
        .into_iter()
        .find(|store| tree.get(store).is_some())
        .unwrap_or("etcd3");
    let mut hosts = BTreeSet::new();
    for node in ["hosts", "host"]
        .into_iter()
        .filter_map(|name| node_at(tree, &[store, name]))
    {
        let texts = std::iter::once(node).chain(list_items(node)).filter_map(Node::scalar);
        hosts.extend(
            texts
                .flat_map(|text| text.text.split(','))
                .map(str::trim)
                .filter(|host| !host.is_empty()),
        );
    }
    Some(PatroniMemberFile {
        tree,
        name: text_at(tree, &["name"])?,
        scope: text_at(tree, &["scope"])?,
        namespace: text_at(tree, &["namespace"]).unwrap_or("service").trim_matches('/'),
        hosts,
        store,
    })
}

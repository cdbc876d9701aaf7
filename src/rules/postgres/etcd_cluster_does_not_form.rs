//! A member of etcd cannot join the others, or Patroni cannot talk to it.
//!
//! # What it finds
//!
//! A configuration of etcd has a `name` that its `initial-cluster` lacks, `force-new-cluster: true`, or an
//! `election-timeout` below five heartbeats. Two members of a new cluster differ in `initial-cluster` or its token. Or
//! Patroni connects to the port that etcd uses between its members.
//! etcd reads `initial-cluster` only with an empty data directory, so findings about it are warnings.
//!
//! The rule also reports an address in Patroni's list whose member of etcd serves clients on another port, or only on
//! loopback.
//!
//! # Why it matters
//!
//! With one member out, the next failure ends the quorum, and Patroni demotes its primary.
//!
//! # Example
//!
//! ```text
//! name: etcd-3
//! initial-cluster: etcd-1=https://10.0.1.21:2380,etcd-2=https://10.0.2.21:2380,etcd3=https://10.0.3.21:2380
//! ```
//!
//! # Fix
//!
//! Give all members the same list and token. Give Patroni the addresses from `advertise-client-urls`.
//!
//! # Source
//!
//! etcd, clustering guide and tuning.

use std::collections::{BTreeMap, BTreeSet};

use super::config_files::{key_place, node_as_bool, text_at};
use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::chain::address::{WrittenAddress, literal};
use crate::scan::chain::etcd::{CLIENT_PORT, EtcdPeerList};
use crate::scan::objects::number_at_or;

pub(crate) static RULE: Rule = Rule {
    id: "PG184",
    name: "etcd-cluster-does-not-form",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_broken_etcd_members),
};

const ADVERTISED: &str = "advertise-client-urls";
const LISTENING: &str = "listen-client-urls";

fn find_broken_etcd_members(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let chain = view.chain();
    findings.extend(view.of(Kind::Etcd).filter_map(check_start));
    for list in &chain.etcd.lists {
        let first = list.peers.values().find_map(|peer| chain.etcd.find(*peer));
        if let Some(mut finding) = check_name(list).or_else(|| check_agreement(list, first?)) {
            view.mark_doubted(&mut finding, "a member that already has data ignores this setting");
            findings.push(finding);
        }
    }
    let mut by_host: BTreeMap<&str, Vec<&Node>> = BTreeMap::new();
    for tree in view.of(Kind::Etcd) {
        for host in addresses_at(tree, ADVERTISED).filter_map(WrittenAddress::remote_host) {
            by_host.entry(host).or_default().push(tree);
        }
    }
    let mut seen = BTreeSet::new();
    for hosts in chain.members().filter_map(|member| member.consensus.as_ref()) {
        let is_peer = |address| {
            chain
                .etcd
                .find(address)
                .is_some_and(|list| list.peers.values().any(|it| *it == address))
        };
        if hosts
            .addresses
            .iter()
            .any(|address| address.port.is_some() && is_peer(*address))
        {
            findings.push(
                RULE.finding(
                    Place::Span(hosts.node.span),
                    "Patroni connects to the peer port of etcd",
                )
                .because("that port serves only the other members of etcd, so Patroni cannot take the leader key")
                .fix("use the port of `advertise-client-urls`, usually 2379"),
            );
        } else {
            // The members of a cluster share their list, so an address is reported once.
            let fresh: Vec<_> = hosts
                .addresses
                .iter()
                .copied()
                .filter(|address| seen.insert(*address))
                .collect();
            findings.extend(fresh.into_iter().find_map(|address| {
                check_client_address(view, hosts.node, address, by_host.get(address.remote_host()?)?)
            }));
        }
    }
}

fn addresses_at<'a>(tree: &'a Node, key: &'static str) -> impl Iterator<Item = WrittenAddress<'a>> {
    let list = tree.get(key).and_then(Node::scalar);
    list.into_iter()
        .flat_map(|list| list.text.split(','))
        .map(|url| WrittenAddress::parse(url, CLIENT_PORT))
}

/// `servers` are the members of etcd that advertise the host of the address.
fn check_client_address(
    view: &View<'_>,
    hosts: &Node,
    address: WrittenAddress<'_>,
    servers: &[&Node],
) -> Option<Diagnostic> {
    let host = address.host?.escape_debug();
    let port = address.port?;
    let listen = servers
        .iter()
        .find_map(|tree| tree.get(LISTENING).filter(|node| node.scalar().is_some()))?;
    let open = servers
        .iter()
        .flat_map(|tree| addresses_at(tree, LISTENING).chain(addresses_at(tree, "listen-client-http-urls")));
    let ports: Vec<u16> = open
        .filter(|it| !it.is_local())
        .map(|it| it.port)
        .collect::<Option<_>>()?;
    if ports.contains(&port) {
        return None;
    }
    let finding = match ports.first() {
        Some(served) => RULE
            .finding(
                Place::Span(hosts.span),
                format!("etcd on `{host}` serves no clients at port {port}"),
            )
            .also(Place::Span(listen.span), format!("listens at port {served}"))
            .fix("use the same port in both places"),
        None => RULE
            .finding(
                Place::Span(listen.span),
                format!("etcd on `{host}` serves clients only on loopback"),
            )
            .fix(format!("add the address that Patroni uses, `{host}:{port}`")),
    };
    let mut finding =
        finding.because("Patroni cannot reach this member, and has no leader key if no etcd member is reachable");
    view.mark_doubted(&mut finding, "a proxy or a published port may forward the address");
    Some(finding)
}

fn check_start(tree: &Node) -> Option<Diagnostic> {
    if node_as_bool(tree.get("force-new-cluster")) == Some(true) {
        return Some(
            RULE.finding(
                key_place(tree, &["force-new-cluster"]),
                "this member leaves its cluster at the next start",
            )
            .because("it drops the other members and serves alone, so two primaries can each hold a leader key")
            .fix("remove it; it is only for one start after the quorum was lost"),
        );
    }
    let heartbeat = number_at_or(tree, &["heartbeat-interval"], 100)?;
    let election = number_at_or(tree, &["election-timeout"], 1000)?;
    let at = tree
        .get("election-timeout")
        .or_else(|| tree.get("heartbeat-interval"))?;
    (election < 5 * heartbeat).then(|| {
        RULE.finding(Place::Span(at.span), "etcd does not start with these timing settings")
            .because(format!(
                "the election timeout, {election} ms, is below five heartbeats of {heartbeat} ms"
            ))
            .fix(format!("set `election-timeout: {}`", 10 * heartbeat))
    })
}

fn check_name(list: &EtcdPeerList<'_>) -> Option<Diagnostic> {
    let name = literal(text_at(list.config?, &["name"])?)?;
    list.peers
        .keys()
        .all(|peer| literal(peer).is_some_and(|peer| peer != name))
        .then(|| {
            RULE.finding(
                Place::Span(list.span),
                format!("`initial-cluster` lacks this member, `{}`", name.escape_debug()),
            )
            .because("etcd does not start unless it finds its own name in the list")
            .fix("list every member under its `name`")
        })
}

fn check_agreement(list: &EtcdPeerList<'_>, first: &EtcdPeerList<'_>) -> Option<Diagnostic> {
    let own = list.config?;
    let other = first.config?;
    // A member that joins later has a longer list, and other ports on the same hosts are another cluster.
    if [own, other]
        .iter()
        .any(|tree| text_at(tree, &["initial-cluster-state"]) == Some("existing"))
        || !list
            .peers
            .values()
            .any(|peer| first.peers.values().any(|same| same == peer))
    {
        return None;
    }
    let token = "initial-cluster-token";
    let key = (list.peers != first.peers).then_some("initial-cluster");
    let key = key.or((text_at(own, &[token]) != text_at(other, &[token])).then_some(token))?;
    Some(
        RULE.finding(key_place(own, &[key]), format!("two members of etcd differ in `{key}`"))
            .also(key_place(other, &[key]), "the other member")
            .because("they derive different cluster ids and refuse each other")
            .fix(format!("give all members the same `{key}`")),
    )
}

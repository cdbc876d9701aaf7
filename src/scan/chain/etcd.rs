//! The clusters of etcd, from its YAML files and from files that set its environment.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::address::WrittenAddress;
use crate::document::{Node, Span};
use crate::scan::objects::text_at;
use crate::scan::{FileSet, Kind};

pub(crate) const CLIENT_PORT: u16 = 2379;
const PEER_PORT: u16 = 2380;
const VARIABLE: &str = "ETCD_INITIAL_CLUSTER=";

/// One `initial-cluster`.
pub(crate) struct EtcdPeerList<'a> {
    pub span: Span,
    /// The peer address of each member, by name.
    pub peers: BTreeMap<&'a str, WrittenAddress<'a>>,
    /// `None` for an environment file.
    pub config: Option<&'a Node>,
}

pub(crate) struct EtcdEnsembles<'a> {
    pub lists: Vec<EtcdPeerList<'a>>,
    by_host: BTreeMap<&'a str, usize>,
}

impl<'a> EtcdEnsembles<'a> {
    pub(super) fn read(files: &'a FileSet) -> Self {
        let written = files.of(Kind::Etcd).filter_map(|tree| {
            let node = tree.get("initial-cluster")?;
            Some(EtcdPeerList {
                span: node.span,
                peers: parse_peers(&node.scalar()?.text)?,
                config: Some(tree),
            })
        });
        let mut lists: Vec<_> = written.collect();
        for (source, file) in files.search("environment of etcd", |source| is_environment(&source.text)) {
            let Some(value) = source.text.lines().rev().find_map(|line| line.strip_prefix(VARIABLE)) else {
                continue;
            };
            let start = (value.as_ptr() as usize - source.text.as_ptr() as usize) as u32;
            let span = Span {
                file,
                start,
                end: start + value.len() as u32,
            };
            let peers = parse_peers(value.trim().trim_matches(['"', '\'']));
            lists.extend(peers.map(|peers| EtcdPeerList {
                span,
                peers,
                config: None,
            }));
        }
        let setting = |list: &EtcdPeerList<'a>, key: &str| list.config.and_then(|tree| text_at(tree, &[key]));
        let identity = |list: &EtcdPeerList<'a>| (list.peers.clone(), setting(list, "initial-cluster-token"));
        let mut votes: BTreeMap<_, usize> = BTreeMap::new();
        lists
            .iter()
            .for_each(|list| *votes.entry(identity(list)).or_default() += 1);
        // The order of the files must not decide which member is the odd one.
        lists.sort_by_cached_key(|list| (Reverse(votes.get(&identity(list)).copied()), setting(list, "name")));
        let mut by_host = BTreeMap::new();
        for (at, list) in lists.iter().enumerate() {
            for host in list.peers.values().filter_map(|peer| peer.remote_host()) {
                by_host.entry(host).or_insert(at);
            }
        }
        Self { lists, by_host }
    }

    /// Of the lists with the host of this address, the one that most members have.
    pub(crate) fn find(&self, address: WrittenAddress<'_>) -> Option<&EtcdPeerList<'a>> {
        self.by_host.get(address.remote_host()?).map(|at| &self.lists[*at])
    }
}

fn is_environment(text: &str) -> bool {
    let is_setting = |line: &str| line.is_empty() || line.starts_with(['#', '[']) || line.starts_with("ETCD");
    text.contains(VARIABLE) && text.lines().map(str::trim).all(is_setting)
}

/// `None` if a template decides the number of members.
fn parse_peers(text: &str) -> Option<BTreeMap<&str, WrittenAddress<'_>>> {
    if text.trim().is_empty() || text.contains("{%") || text.contains("range ") {
        return None;
    }
    let peers = text.split(',').map(str::trim).filter(|peer| !peer.is_empty());
    peers
        .map(|peer| {
            peer.split_once('=')
                .map(|(name, url)| (name, WrittenAddress::parse(url, PEER_PORT)))
        })
        .collect()
}

//! The databases of PgBouncer, and the router or server that each one connects to.

use std::collections::{BTreeMap, BTreeSet};

use super::address::{POSTGRES_PORT, WrittenAddress, literal};
use super::haproxy::line_arguments;
use super::index::{CandidateIndex, ChainLink};
use super::members::{DatabaseCluster, pod_count};
use super::routers::RouterBackend;
use crate::document::Node;
use crate::document::node::Entry;
use crate::scan::objects::text_at;
use crate::scan::{FileSet, Kind};

pub(crate) struct BouncerConfig<'a> {
    pub tree: &'a Node,
    /// The number of processes that are known to read the file.
    pub instances: usize,
    pub databases: Vec<BouncerDatabase<'a>>,
}

pub(crate) struct BouncerDatabase<'a> {
    pub entry: &'a Entry,
    pub address: WrittenAddress<'a>,
    pub target: BouncerTarget,
}

pub(crate) enum BouncerTarget {
    Backend(ChainLink),
    /// One server of this cluster.
    Member(ChainLink),
    /// The host of this backend's router, at a port that nothing in the files opens.
    ClosedPort(usize),
    /// The files do not have the address. It may lead to any of these clusters.
    Unknown(BTreeSet<usize>),
}

impl<'a> BouncerConfig<'a> {
    pub(crate) fn setting(&self, name: &str) -> Option<&'a str> {
        text_at(self.tree, &["pgbouncer", name]).map(str::trim)
    }
}

/// A value in the connection string of a database: `host=10.0.0.5 pool_size=20`.
pub(crate) fn connection_option<'a>(entry: &'a Entry, name: &str) -> Option<&'a str> {
    let pair = |word: &'a str| word.split_once('=').filter(|(key, _)| *key == name);
    line_arguments(entry)
        .split_whitespace()
        .find_map(pair)
        .map(|(_, value)| value.trim_matches('\''))
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum PoolClue<'a> {
    Bind(WrittenAddress<'a>),
    RouterHost(&'a str),
    Server(WrittenAddress<'a>),
    ServerPort(Option<u16>),
    AnyServer,
}

pub(super) fn read_pools<'a>(
    files: &'a FileSet,
    clusters: &[DatabaseCluster<'a>],
    backends: &[RouterBackend<'a>],
) -> Vec<BouncerConfig<'a>> {
    let index = index_targets(files, clusters, backends);
    let sections = files.of(Kind::Haproxy).flat_map(|tree| tree.map().unwrap_or_default());
    let binds = sections
        .flat_map(|section| section.value.map().unwrap_or_default())
        .filter(|line| &*line.key == "bind");
    let words = binds.flat_map(|line| line_arguments(line).split([' ', ',']));
    let bound = words.filter_map(|word| word.rsplit(':').next()?.parse().ok());
    let open: BTreeSet<u16> = bound.collect();
    let read = |tree: &'a Node| {
        let entries = tree.get("databases").and_then(Node::map).unwrap_or_default();
        // Of several entries with one name, the last one counts.
        let last: BTreeMap<&str, &Entry> = entries.iter().map(|entry| (&*entry.key, entry)).collect();
        let used = entries
            .iter()
            .filter(|entry| last.get(&*entry.key).is_some_and(|own| std::ptr::eq(*own, *entry)));
        let mut databases: Vec<_> = used
            .filter_map(|entry| read_database(entry, &index, backends))
            .collect();
        mark_closed_ports(&mut databases, &index, &open);
        BouncerConfig {
            tree,
            instances: pod_count(files, tree).unwrap_or(1),
            databases,
        }
    };
    files.of(Kind::Pgbouncer).map(read).collect()
}

fn index_targets<'a>(
    files: &'a FileSet,
    clusters: &[DatabaseCluster<'a>],
    backends: &[RouterBackend<'a>],
) -> CandidateIndex<'a, PoolClue<'a>> {
    let mut index = CandidateIndex::new(files);
    for (at, cluster) in clusters.iter().enumerate() {
        for member in &cluster.members {
            let span = member.config.tree.span;
            let port = member.address.port.or(Some(POSTGRES_PORT));
            for host in member.address.host.into_iter().chain(member.name) {
                index.insert(PoolClue::Server(WrittenAddress { host: Some(host), port }), span, at);
            }
            index.insert(PoolClue::ServerPort(port), span, at);
            index.insert(PoolClue::AnyServer, span, at);
        }
    }
    for (at, backend) in backends.iter().enumerate() {
        let span = backend.section.entry.key_span;
        for bind in backend.binds.iter().filter(|bind| bind.port.is_some()) {
            index.insert(PoolClue::Bind(*bind), span, at);
            index.insert(
                PoolClue::RouterHost(bind.remote_host().unwrap_or("localhost")),
                span,
                at,
            );
        }
        let Some(cluster) = backend.cluster.filter(|_| backend.is_complete) else {
            continue;
        };
        backend
            .servers
            .iter()
            .for_each(|server| index.insert(PoolClue::Server(server.address), span, cluster.to));
    }
    index
}

fn read_database<'a>(
    entry: &'a Entry,
    index: &CandidateIndex<'a, PoolClue<'a>>,
    backends: &[RouterBackend<'a>],
) -> Option<BouncerDatabase<'a>> {
    let host = literal(connection_option(entry, "host")?.split(',').next()?);
    let port = connection_option(entry, "port").map_or(Some(POSTGRES_PORT), |port| port.parse().ok());
    let address = WrittenAddress { host, port };
    let from = entry.key_span;
    let router = |host: Option<&'a str>, is_proven| {
        let found = index.nearest(PoolClue::Bind(WrittenAddress { host, port }), from);
        let to = *found.first()?;
        let cluster = |at: usize| backends[at].cluster.map(|link| link.to);
        let agree = found.iter().all(|other| cluster(*other) == cluster(to));
        agree.then_some(BouncerTarget::Backend(ChainLink { to, is_proven }))
    };
    let server = |clue, is_proven| {
        index
            .unique(clue, from)
            .map(|to| BouncerTarget::Member(ChainLink { to, is_proven }))
    };
    let target = host
        .and_then(|_| router(host, true))
        .or_else(|| server(PoolClue::Server(address), true))
        .or_else(|| router(None, port != Some(POSTGRES_PORT)))
        .or_else(|| server(PoolClue::ServerPort(port), false).filter(|_| address.is_local()))
        .unwrap_or_else(|| BouncerTarget::Unknown(index.nearest(PoolClue::AnyServer, from)));
    Some(BouncerDatabase { entry, address, target })
}

fn mark_closed_ports<'a>(
    databases: &mut [BouncerDatabase<'a>],
    index: &CandidateIndex<'a, PoolClue<'a>>,
    open: &BTreeSet<u16>,
) {
    let routed = databases.iter().filter_map(|database| match database.target {
        BouncerTarget::Backend(link) if link.is_proven => Some((database.address.host?, link.to)),
        _ => None,
    });
    let routers: BTreeMap<&str, usize> = routed.collect();
    for database in databases
        .iter_mut()
        .filter(|database| matches!(database.target, BouncerTarget::Unknown(_)))
    {
        let WrittenAddress {
            host: Some(host),
            port: Some(port),
        } = database.address
        else {
            continue;
        };
        let clue = PoolClue::RouterHost(database.address.remote_host().unwrap_or("localhost"));
        // A server whose file lies elsewhere may have the default port.
        let bound = index
            .nearest(clue, database.entry.key_span)
            .pop_first()
            .filter(|_| port != POSTGRES_PORT);
        if let Some(backend) = routers.get(host).copied().or(bound).filter(|_| !open.contains(&port)) {
            database.target = BouncerTarget::ClosedPort(backend);
        }
    }
}

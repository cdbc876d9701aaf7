//! Groups the files of servers into clusters, as Patroni does: by scope, namespace and consensus store.

use std::collections::{BTreeMap, BTreeSet};

use super::address::{PATRONI_PORT, POSTGRES_PORT, WrittenAddress, literal};
use super::etcd::{CLIENT_PORT, EtcdEnsembles};
use super::index::{CandidateIndex, ChainLink};
use super::settings::{PgFileSetting, PgServerConfig, bootstrap_dcs, server_configs};
use crate::document::Node;
use crate::scan::mounts::mounting_containers;
use crate::scan::objects::{list_items, node_at, number_at_or, text_at};
use crate::scan::{FileSet, Kind};

pub(crate) struct DatabaseMember<'a> {
    pub config: PgServerConfig<'a>,
    /// `None` if the file serves several members, as a template does.
    pub name: Option<&'a str>,
    pub address: WrittenAddress<'a>,
    /// The port of Patroni's REST API.
    pub api_port: Option<u16>,
    pub data_directory: Option<PgFileSetting<'a>>,
    pub consensus: Option<ConsensusHosts<'a>>,
    /// A pg_hba.conf that may be this member's. Nothing in such a file names its server.
    pub hba_file: Option<&'a Node>,
    pub stanzas: Vec<ChainLink>,
}

/// The servers of etcd, Consul or ZooKeeper that a member lists.
pub(crate) struct ConsensusHosts<'a> {
    /// The key of the section: `etcd3`.
    pub store: &'static str,
    pub node: &'a Node,
    pub addresses: Vec<WrittenAddress<'a>>,
}

/// A cluster of Patroni, or a single postgresql.conf.
pub(crate) struct DatabaseCluster<'a> {
    /// Never empty.
    pub members: Vec<DatabaseMember<'a>>,
    /// The number of pods, if a workload mounts the file.
    pub replicas: Option<usize>,
    pub backends: Vec<usize>,
}

impl<'a> DatabaseCluster<'a> {
    /// The first file that has the settings of the whole cluster.
    pub(crate) fn config(&self) -> PgServerConfig<'a> {
        self.members
            .iter()
            .find(|member| !member.config.is_partial())
            .unwrap_or(&self.members[0])
            .config
    }

    /// The number of members that have a file of their own.
    pub(crate) fn named_count(&self) -> usize {
        let named = self
            .members
            .iter()
            .filter_map(|member| Some((member.name?, member.address)));
        named.collect::<BTreeSet<_>>().len()
    }

    pub(crate) fn is_standby(&self) -> bool {
        follows_another_cluster(self.config().tree)
    }
}

pub(crate) fn follows_another_cluster(tree: &Node) -> bool {
    bootstrap_dcs(tree).is_some_and(|dcs| dcs.get("standby_cluster").is_some())
}

pub(super) fn read_clusters<'a>(files: &'a FileSet, etcd: &EtcdEnsembles<'a>) -> Vec<DatabaseCluster<'a>> {
    let hba_files: Vec<&Node> = files.of(Kind::PgHba).collect();
    let mut hba_index = CandidateIndex::new(files);
    hba_files
        .iter()
        .enumerate()
        .for_each(|(at, tree)| hba_index.insert((), tree.span, at));
    let mut clusters = Vec::<DatabaseCluster<'a>>::new();
    let mut known = BTreeMap::new();
    for config in server_configs(files) {
        let hba_file = hba_index.unique((), config.tree.span).map(|at| hba_files[at]);
        let member = DatabaseMember {
            hba_file,
            ..read_member(config)
        };
        let keys = cluster_keys(&member, etcd);
        let at = keys
            .iter()
            .find_map(|key| known.get(key).copied())
            .unwrap_or(clusters.len());
        known.extend(keys.into_iter().map(|key| (key, at)));
        if at == clusters.len() {
            let replicas = member.name.is_none().then(|| pod_count(files, config.tree)).flatten();
            clusters.push(DatabaseCluster {
                members: Vec::new(),
                replicas,
                backends: Vec::new(),
            });
        }
        clusters[at].members.push(member);
    }
    for cluster in &mut clusters {
        cluster.members.sort_by_key(|member| (member.name, member.address));
    }
    clusters
}

/// The pods of all workloads that mount a file.
pub(super) fn pod_count(files: &FileSet, file: &Node) -> Option<usize> {
    let objects = mounting_containers(files, file).into_iter().map(|reader| reader.object);
    let workloads: BTreeMap<&str, Option<usize>> = objects
        .filter(|object| matches!(object.kind(), "Deployment" | "StatefulSet"))
        .map(|object| {
            (
                object.name(),
                number_at_or(object.node, &["spec", "replicas"], 1).map(|count| count as usize),
            )
        })
        .collect();
    workloads
        .into_values()
        .sum::<Option<usize>>()
        .filter(|count| *count > 0)
}

/// Members that share one of these keys are in one cluster.
fn cluster_keys<'a>(member: &DatabaseMember<'a>, etcd: &EtcdEnsembles<'a>) -> Vec<(&'a str, &'a str, bool, &'a str)> {
    let tree = member.config.tree;
    let Some(scope) = member.name.and(text_at(tree, &["scope"])) else {
        return Vec::new();
    };
    let namespace = text_at(tree, &["namespace"]).unwrap_or("service").trim_matches('/');
    let listed = || {
        member
            .consensus
            .iter()
            .flat_map(|hosts| hosts.addresses.iter().copied())
    };
    let peers = listed()
        .filter_map(|address| etcd.find(address))
        .flat_map(|list| list.peers.values().copied());
    // Members on loopback addresses share one machine, so such an address is the same store for all of them.
    let host = |store: WrittenAddress<'a>| {
        if member.address.is_local() {
            store.host
        } else {
            store.remote_host()
        }
    };
    let mut stores: BTreeSet<&str> = listed().chain(peers).filter_map(host).collect();
    if stores.is_empty() {
        // A local agent or proxy hides the store, so the member's own network has to tell environments apart.
        let host = member.address.host.unwrap_or_default();
        let network = match member.address.ip() {
            Some(_) => host.rsplitn(3, '.').nth(2),
            None => host.split_once('.').map(|(_, domain)| domain),
        };
        stores.insert(network.unwrap_or_default());
    }
    stores
        .into_iter()
        .map(|store| (scope, namespace, follows_another_cluster(tree), store))
        .collect()
}

fn read_member(config: PgServerConfig<'_>) -> DatabaseMember<'_> {
    let tree = config.tree;
    let (address, data_directory) = if config.patroni {
        let directory = tree
            .get("postgresql")
            .and_then(|section| PgFileSetting::find(section, "data_dir"));
        (section_address(tree, "postgresql", POSTGRES_PORT), directory)
    } else {
        let mut listed = config
            .setting("listen_addresses")
            .into_iter()
            .flat_map(|hosts| hosts.text.split(','));
        let host = listed.find_map(|host| WrittenAddress::parse(host, POSTGRES_PORT).remote_host());
        let port = config
            .setting("port")
            .map_or(Some(POSTGRES_PORT), |port| port.text.parse().ok());
        (WrittenAddress { host, port }, config.setting("data_directory"))
    };
    DatabaseMember {
        config,
        name: text_at(tree, &["name"]).and_then(literal),
        address,
        api_port: section_address(tree, "restapi", PATRONI_PORT).port,
        data_directory: data_directory.filter(|directory| literal(directory.text).is_some()),
        consensus: read_consensus(tree),
        hba_file: None,
        stanzas: Vec::new(),
    }
}

/// The address at which others reach PostgreSQL or the API. The environment may give one that the file omits.
fn section_address<'a>(tree: &'a Node, section: &str, default_port: u16) -> WrittenAddress<'a> {
    let read = |key| text_at(tree, &[section, key]).map(|text| WrittenAddress::parse(text, default_port));
    let connect = read("connect_address").unwrap_or_default();
    let listen = read("listen").unwrap_or_default();
    let listening = listen.host.filter(|host| !host.contains(','));
    WrittenAddress {
        host: connect.host.or(listening),
        port: connect.port.or(listen.port),
    }
}

fn read_consensus(tree: &Node) -> Option<ConsensusHosts<'_>> {
    let store = ["etcd3", "etcd", "consul", "zookeeper"]
        .into_iter()
        .find(|store| tree.get(store).is_some())?;
    let node = ["hosts", "host", "url"]
        .into_iter()
        .find_map(|key| node_at(tree, &[store, key]))?;
    let texts = std::iter::once(node).chain(list_items(node)).filter_map(Node::scalar);
    let hosts = texts
        .flat_map(|text| text.text.split(','))
        .filter(|host| !host.trim().is_empty());
    Some(ConsensusHosts {
        store,
        node,
        addresses: hosts.map(|host| WrittenAddress::parse(host, CLIENT_PORT)).collect(),
    })
}

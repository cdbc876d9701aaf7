//! Joins the workloads that hold copies of the same data.

use std::collections::BTreeMap;

use super::server::StoreServer;
use crate::blueprint::raw::Name;
use crate::blueprint::raw::declared_stores::{DeclaredStore, FailoverMode, MemberVolume, ReplicationMode};
use crate::import::origins::Origin;
use crate::import::stores::host_index::HostIndex;
use crate::knowledge::engines::EngineFamily;
use crate::knowledge::image::image_program;
use crate::kubernetes::rendered_pods::RenderedRole;
use crate::scan::containers::{ContainerText, ServerSettings};
use crate::scan::stores::servers::started_programs;

/// The workloads of one store, and the entry that the readers fill in.
pub(super) struct ServerGroup<'a> {
    pub writer: &'a StoreServer<'a>,
    pub replicas: Vec<&'a StoreServer<'a>>,
    /// The Sentinels in workloads of their own.
    pub sentinels: Vec<&'a StoreServer<'a>>,
    pub spec: DeclaredStore,
    /// By the dotted path within the entry.
    pub origins: BTreeMap<&'static str, Origin>,
}

pub(super) fn runs_patroni(server: &StoreServer<'_>) -> bool {
    let main = &server.main;
    ["spilo", "patroni"]
        .iter()
        .any(|word| image_program(main.image()).contains(word))
        || main
            .variables
            .keys()
            .any(|name| name.starts_with("PATRONI_") || name.starts_with("SPILO_"))
        || started_programs(main).any(|program| program == "patroni")
}

/// The words that may name the primary that a server follows or a Sentinel watches. Empty if it follows none.
fn followed_hosts(server: &StoreServer<'_>) -> Vec<String> {
    let mode = server.variable(&["REPLICATION_MODE"]);
    if matches!(mode, Some("master" | "primary")) {
        return Vec::new();
    }
    let is_follower = mode.is_some() || server.is_sentinel || server.variable(&["PARTNER_NODES"]).is_some();
    let stated = server
        .variable(&["MASTER_HOST", "PRIMARY_HOST"])
        .filter(|_| is_follower);
    let mut hosts = Vec::from_iter(stated.map(str::to_owned));
    let settings = ServerSettings::new(server.views());
    match server.engine.family {
        EngineFamily::Redis if server.is_sentinel => {
            hosts.extend(
                settings
                    .find_all(&["monitor"])
                    .iter()
                    .map(|found| found.word(1).to_owned()),
            );
            if hosts.iter().all(|host| host.contains('$')) {
                hosts.extend(server.views().flat_map(|view| view.words()).map(str::to_owned));
            }
        }
        EngineFamily::Redis => {
            let found = settings.find_all(&["replicaof", "slaveof"]);
            hosts.extend(
                found
                    .iter()
                    .map(|it| it.word(0).to_owned())
                    .filter(|it| !it.eq_ignore_ascii_case("no")),
            );
        }
        EngineFamily::Postgres => {
            for view in server.views().filter(|view| view.mentions("pg_basebackup")) {
                let marks = [" -R", "--write-recovery-conf", "standby.signal", "primary_conninfo"];
                if marks.iter().any(|mark| view.mentions(mark)) {
                    let lines = view.scripts.iter().flat_map(ContainerText::code_lines);
                    let text = Vec::from_iter(lines.map(|line| view.expand(line, &BTreeMap::new()))).join(" ");
                    let words = text.split([' ', '=', '"', '\'']).filter(|word| !word.is_empty());
                    let words = words.skip_while(|word| !word.ends_with("pg_basebackup"));
                    let named = words
                        .skip_while(|word| !matches!(*word, "-h" | "--host" | "host"))
                        .nth(1);
                    hosts.push(named.or(view.variable("PGHOST")).unwrap_or("$PGHOST").to_owned());
                }
            }
        }
        EngineFamily::Mysql | EngineFamily::Mongo | EngineFamily::Other => {}
    }
    hosts
}

/// The groups by the position of their writer, and the Sentinels that watch none of them.
pub(super) fn group_servers<'a>(
    servers: &'a [StoreServer<'a>],
    index: &HostIndex<'_>,
) -> (BTreeMap<usize, ServerGroup<'a>>, Vec<&'a StoreServer<'a>>) {
    let followed = Vec::from_iter(servers.iter().map(followed_hosts));
    let mut scopes = BTreeMap::new();
    let mut leaders = Vec::new();
    for (at, server) in servers.iter().enumerate() {
        let scope = server.main.variable("PATRONI_SCOPE").or(server.main.variable("SCOPE"));
        // hagen renders a StatefulSet for each Redis server, and its start script chooses the primary.
        let rendered = server.workload.rendered();
        let instance = rendered
            .filter(|pod| pod.role == RenderedRole::RedisServer)
            .map(|pod| pod.instance);
        let peer = instance
            .or(scope.filter(|_| runs_patroni(server)))
            .map(|scope| *scopes.entry(scope).or_insert(at));
        let named = followed[at].iter().flat_map(|host| index.resolve(host));
        let named = named.filter(|other| servers[*other].engine.family == server.engine.family);
        leaders.push(peer.or(named.min_by_key(|other| !followed[*other].is_empty())));
    }
    let mut groups = BTreeMap::new();
    let mut strays = Vec::new();
    for (at, server) in servers.iter().enumerate() {
        // Servers that follow each other in a circle have no writer, so each stands alone.
        let mut chain = std::iter::successors(Some(at), |at| leaders[*at]).take(servers.len());
        let root = chain
            .find(|at| leaders[*at].is_none_or(|leader| leader == *at))
            .unwrap_or(at);
        if servers[root].is_sentinel {
            strays.push(server);
            continue;
        }
        let group = groups.entry(root).or_insert_with(|| ServerGroup::new(&servers[root]));
        if server.is_sentinel {
            group.sentinels.push(server)
        } else {
            group.replicas.extend((at != root).then_some(server))
        }
    }
    for (root, group) in &mut groups {
        // A variable is a primary that the start script chooses among the pods.
        group.describe(leaders[*root] == Some(*root) || followed[*root].iter().any(|host| host.contains('$')));
        if group.spec.replication == Some(ReplicationMode::None) && group.pods() > 1 && !followed[*root].is_empty() {
            group.spec.replication = None;
        }
    }
    (groups, strays)
}

impl<'a> ServerGroup<'a> {
    fn new(writer: &'a StoreServer<'a>) -> Self {
        Self {
            writer,
            replicas: Vec::new(),
            sentinels: Vec::new(),
            spec: DeclaredStore::default(),
            origins: BTreeMap::new(),
        }
    }

    pub(super) fn members(&self) -> impl Iterator<Item = &'a StoreServer<'a>> {
        std::iter::once(self.writer).chain(self.replicas.iter().copied())
    }

    pub(super) fn pods(&self) -> u32 {
        self.members().map(StoreServer::pods).sum()
    }

    /// Writes the fields that are the same for every engine.
    fn describe(&mut self, follows_own_pod: bool) {
        let writer = self.writer;
        let pods = self.pods();
        let is_read = matches!(writer.engine.family, EngineFamily::Postgres | EngineFamily::Redis);
        self.spec.engine = Some(writer.engine.name.clone());
        self.spec.services = self.members().map(|it| Name::new(it.service)).collect();
        self.spec.members = Some(pods).filter(|pods| (1..=10_000).contains(pods));
        self.spec.volume = writer.data_volumes().is_empty().then_some(MemberVolume::Pod);
        if pods > 1 && (follows_own_pod || writer.pods() <= 1) {
            self.spec.replication = Some(ReplicationMode::Async);
            let is_fixed = writer.is_transparent() || writer.variable(&["REPLICATION_MODE"]).is_some();
            self.spec.failover.mode = is_fixed.then_some(FailoverMode::None);
        } else if is_read && (pods <= 1 || writer.is_transparent()) {
            self.spec.replication = Some(ReplicationMode::None);
        }
        if is_read && pods > 1 {
            self.spec.unread = writer.unread_settings();
        }
    }

    pub(super) fn assume(&mut self, text: &str) {
        self.spec.assumptions.push(format!("{}: {text}", self.writer.service));
    }
}

//! The backends of HAProxy that lead to members of Patroni, and the members that their health checks admit.

use std::collections::{BTreeMap, BTreeSet};

use super::address::{IntendedClients, PATRONI_PORT, PGBOUNCER_PORT, POSTGRES_PORT, WrittenAddress};
use super::haproxy::{HaproxySection, line_arguments, sections_of, word_after};
use super::index::{CandidateIndex, ChainLink};
use super::members::{DatabaseCluster, DatabaseMember};
use crate::document::Node;
use crate::document::node::Entry;
use crate::scan::objects::text_at;
use crate::scan::{FileSet, Kind};

/// The members that pass a health check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AdmittedMembers {
    Primary,
    Replicas,
    /// Patroni is asked, but not for a role.
    Running,
    /// Patroni is not asked.
    Listening,
    /// A script, an agent or the body of the answer decides.
    Unknown,
}

pub(crate) struct RoutedServer<'a> {
    pub line: &'a Entry,
    pub name: &'a str,
    pub address: WrittenAddress<'a>,
    pub check_port: Option<u16>,
    /// Whether the port may be that of a PgBouncer on the member's host.
    pub may_be_pool: bool,
    /// The position among the members of the backend's cluster.
    pub member: Option<usize>,
}

pub(crate) struct RouterBackend<'a> {
    pub section: HaproxySection<'a>,
    /// The addresses of the section and of its frontends.
    pub binds: Vec<WrittenAddress<'a>>,
    pub clients: IntendedClients,
    /// The `default_backend` of a frontend for writers, unless the backend is named for writers too.
    pub writers_route: Option<&'a Node>,
    /// The lowest `maxconn` that all its clients must pass.
    pub connection_limit: Option<(u64, &'a Node)>,
    /// Whether `clients` is inferred, because no other backend of the file serves the cluster's writers.
    pub is_presumed: bool,
    pub admits: AdmittedMembers,
    /// The line that decides `admits`.
    pub check: Option<&'a Entry>,
    pub servers: Vec<RoutedServer<'a>>,
    /// False if a template or DNS adds servers.
    pub is_complete: bool,
    pub cluster: Option<ChainLink>,
}

impl RouterBackend<'_> {
    /// Whether it is meant for writers, or its check may find the primary.
    pub(crate) fn serves_writers(&self) -> bool {
        self.clients == IntendedClients::Writers
            || matches!(self.admits, AdmittedMembers::Primary | AdmittedMembers::Unknown)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum MemberClue<'a> {
    Address(WrittenAddress<'a>),
    Host(&'a str),
    Name(&'a str),
    Port(u16),
}

pub(super) fn read_backends<'a>(files: &'a FileSet, clusters: &mut [DatabaseCluster<'a>]) -> Vec<RouterBackend<'a>> {
    let mut index = CandidateIndex::new(files);
    for (at, cluster) in clusters.iter().enumerate() {
        for member in cluster.members.iter().filter(|member| member.config.patroni) {
            let clues = [
                member.address.host.map(|_| MemberClue::Address(member.address)),
                member.address.remote_host().map(MemberClue::Host),
                member.name.map(MemberClue::Name),
                Some(MemberClue::Port(member.address.port.unwrap_or(POSTGRES_PORT))),
                Some(MemberClue::Port(member.api_port.unwrap_or(PATRONI_PORT))),
            ];
            clues
                .into_iter()
                .flatten()
                .for_each(|clue| index.insert(clue, member.config.tree.span, at));
        }
    }
    let ports = files
        .of(Kind::Pgbouncer)
        .filter_map(|tree| text_at(tree, &["pgbouncer", "listen_port"])?.parse().ok());
    let pool_ports: BTreeSet<u16> = ports.chain([PGBOUNCER_PORT]).collect();
    let mut backends = Vec::new();
    for tree in files.of(Kind::Haproxy) {
        let first = backends.len();
        let frontends = frontends_by_backend(tree);
        for section in sections_of(tree) {
            let own = frontends.get(section.name()).map(Vec::as_slice).unwrap_or_default();
            let mut backend = read_backend(tree, section, own, &pool_ports);
            backend.cluster = find_cluster(&backend, &index, clusters);
            let members = backend.cluster.map_or(&[][..], |link| &clusters[link.to].members);
            assign_members(&mut backend.servers, members);
            if carries_sql(&backend, members) {
                backend
                    .cluster
                    .iter()
                    .for_each(|link| clusters[link.to].backends.push(backends.len()));
                backends.push(backend);
            }
        }
        presume_writers(&mut backends[first..]);
    }
    backends
}

fn frontends_by_backend(tree: &Node) -> BTreeMap<&str, Vec<&Entry>> {
    let mut frontends: BTreeMap<&str, Vec<&Entry>> = BTreeMap::new();
    for section in tree
        .map()
        .unwrap_or_default()
        .iter()
        .filter(|section| section.key.starts_with("frontend"))
    {
        if let Some(backend) = text_at(&section.value, &["default_backend"]) {
            frontends.entry(backend).or_default().push(section);
        }
    }
    frontends
}

fn read_backend<'a>(
    tree: &'a Node,
    section: HaproxySection<'a>,
    frontends: &[&'a Entry],
    pools: &BTreeSet<u16>,
) -> RouterBackend<'a> {
    let entrances = || frontends.iter().copied().chain([section.entry]);
    let lines = entrances().flat_map(|entry| entry.value.map().unwrap_or_default());
    let binds = lines
        .filter(|line| &*line.key == "bind")
        .filter_map(|line| split_arguments(line).next());
    let read_server = |line: &'a Entry| {
        let mut words = split_arguments(line);
        let name = words.next()?;
        let written = words.nth(usize::from(&*line.key == "server-template"))?;
        let address = WrittenAddress::parse(written, 0);
        // Without a port, HAProxy uses the one that the client connected to.
        let address = WrittenAddress {
            port: address.port.filter(|port| *port != 0),
            ..address
        };
        let connect = || {
            section
                .check_lines()
                .find_map(|line| word_after(line_arguments(line), "port"))
        };
        let check_port = connect().or_else(|| section.server_option(line, "port"));
        let check_port = check_port.map_or(address.port, |port| port.parse().ok());
        let may_be_pool = address.port.is_none_or(|port| pools.contains(&port));
        Some(RoutedServer {
            line,
            name,
            address,
            check_port,
            may_be_pool,
            member: None,
        })
    };
    let servers: Vec<_> = section
        .own_lines("server")
        .chain(section.own_lines("server-template"))
        .filter_map(read_server)
        .collect();
    let is_fixed = |server: &RoutedServer<'_>| &*server.line.key == "server" && server.address.host.is_some();
    let (admits, check) = classify_check(section, &servers);
    let clients = entrances()
        .filter_map(|entry| entry.key.split_whitespace().nth(1))
        .map(IntendedClients::from_name);
    RouterBackend {
        section,
        binds: binds
            .flat_map(|list| list.split(','))
            .map(|bind| WrittenAddress::parse(bind, 0))
            .collect(),
        clients: clients.min().unwrap_or(IntendedClients::Unstated),
        writers_route: find_writers_route(section, frontends),
        connection_limit: find_connection_limit(tree, section, frontends),
        is_presumed: false,
        admits,
        check,
        is_complete: !section.has_template_lines() && !servers.is_empty() && servers.iter().all(is_fixed),
        servers,
        cluster: None,
    }
}

fn find_writers_route<'a>(section: HaproxySection<'a>, frontends: &[&'a Entry]) -> Option<&'a Node> {
    let is_for_writers = |entry: &Entry| IntendedClients::from_name(&entry.key) == IntendedClients::Writers;
    let frontend = frontends.iter().copied().find(|frontend| is_for_writers(frontend))?;
    frontend
        .value
        .get("default_backend")
        .filter(|_| !is_for_writers(section.entry))
}

fn find_connection_limit<'a>(
    tree: &'a Node,
    section: HaproxySection<'a>,
    frontends: &[&'a Entry],
) -> Option<(u64, &'a Node)> {
    let own = match *frontends {
        [] => section.all_lines("maxconn").next().map(|line| &line.value),
        [only] => only.value.get("maxconn"),
        _ => None,
    };
    let written = tree
        .get("global")
        .and_then(|global| global.get("maxconn"))
        .into_iter()
        .chain(own);
    let limits = written.filter_map(|node| Some((text_at(node, &[])?.trim().parse::<u64>().ok()?, node)));
    limits.filter(|(limit, _)| *limit > 0).min_by_key(|(limit, _)| *limit)
}

/// Splits at the spaces outside `{{ … }}`.
fn split_arguments(line: &Entry) -> impl Iterator<Item = &str> {
    let mut depth = 0usize;
    let separates = move |c: char| {
        depth = (depth + usize::from(c == '{')).saturating_sub(usize::from(c == '}'));
        c.is_whitespace() && depth == 0
    };
    line_arguments(line).split(separates).filter(|word| !word.is_empty())
}

fn classify_check<'a>(
    section: HaproxySection<'a>,
    servers: &[RoutedServer<'a>],
) -> (AdmittedMembers, Option<&'a Entry>) {
    let is_expectation = |line: &&Entry| line_arguments(line).starts_with("expect");
    let is_delegated = |server: &RoutedServer<'_>| {
        ["agent-check", "track"]
            .iter()
            .any(|flag| section.has_server_flag(server.line, flag))
    };
    if section.option("external-check").is_some()
        || section.all_lines("tcp-check").any(|line| is_expectation(&line))
        || servers.iter().any(is_delegated)
    {
        return (AdmittedMembers::Unknown, None);
    }
    let Some(httpchk) = section.http_check() else {
        return (
            AdmittedMembers::Listening,
            section.option("pgsql-check").or_else(|| section.option("tcp-check")),
        );
    };
    let sent = section
        .check_lines()
        .find_map(|line| Some((line, word_after(line_arguments(line), "uri")?)));
    let (line, path) =
        sent.unwrap_or_else(|| (httpchk, split_arguments(httpchk).skip(1).take(2).last().unwrap_or("/")));
    let path = path.trim_matches(['"', '\'']).split('?').next().unwrap_or_default();
    let admits = match path.split_once('/').map(|(_, endpoint)| endpoint.trim_end_matches('/')) {
        Some("" | "primary" | "master" | "leader" | "read-write") => AdmittedMembers::Primary,
        Some("replica" | "sync" | "synchronous" | "async" | "asynchronous" | "quorum") => AdmittedMembers::Replicas,
        Some("health" | "liveness" | "readiness" | "patroni" | "cluster" | "config" | "metrics") => {
            AdmittedMembers::Running
        }
        Some(endpoint) if endpoint.starts_with("read-only") => AdmittedMembers::Running,
        _ => AdmittedMembers::Unknown,
    };
    let Some(expect) = section.check_lines().find(is_expectation) else {
        return (admits, Some(line));
    };
    let statuses = line_arguments(expect).strip_prefix("expect status").map(str::trim);
    // Patroni answers 503 if the member does not have the role.
    match statuses.map(|statuses| (has_status(statuses, 200), has_status(statuses, 503))) {
        Some((true, false)) => (admits, Some(line)),
        Some((true, true)) => (AdmittedMembers::Running, Some(expect)),
        Some((false, true)) if admits == AdmittedMembers::Primary => (AdmittedMembers::Replicas, Some(expect)),
        _ => (AdmittedMembers::Unknown, Some(line)),
    }
}

/// Whether a list such as `200,500-599` contains a status.
fn has_status(list: &str, status: u16) -> bool {
    list.split(',').any(|range| {
        let (low, high) = range.split_once('-').unwrap_or((range, range));
        low.parse().is_ok_and(|low: u16| low <= status) && high.parse().is_ok_and(|high: u16| status <= high)
    })
}

fn find_cluster<'a>(
    backend: &RouterBackend<'a>,
    index: &CandidateIndex<'a, MemberClue<'a>>,
    clusters: &[DatabaseCluster<'a>],
) -> Option<ChainLink> {
    let find = |clue: fn(&RoutedServer<'a>) -> Option<MemberClue<'a>>| {
        let clues = backend.servers.iter().filter_map(clue);
        let found = clues.filter_map(|clue| index.unique(clue, backend.section.entry.key_span));
        found.max_by_key(|at| clusters[*at].members.len())
    };
    let addressed = find(|server| Some(MemberClue::Address(server.address)))
        .or_else(|| find(|server| server.address.remote_host().map(MemberClue::Host)));
    if let Some(to) = addressed {
        return Some(ChainLink { to, is_proven: true });
    }
    // Two different IP addresses, or two different names, are two machines.
    let form = |address: WrittenAddress<'_>| address.remote_host().map(|_| address.ip().is_some());
    let own = backend.servers.iter().find_map(|server| form(server.address));
    let may_match = |at: &usize| own.is_none() || clusters[*at].members.iter().all(|it| form(it.address) != own);
    let to = find(|server| Some(MemberClue::Name(server.name)))
        .or_else(|| find(|server| server.address.host?.split('.').next().map(MemberClue::Name)))
        .or_else(|| find(|server| server.check_port.map(MemberClue::Port)).filter(may_match))
        .or_else(|| find(|server| server.address.port.map(MemberClue::Port)).filter(may_match))?;
    Some(ChainLink { to, is_proven: false })
}

fn assign_members<'a>(servers: &mut [RoutedServer<'a>], members: &[DatabaseMember<'a>]) {
    for server in servers.iter_mut().filter(|server| server.address.host.is_some()) {
        let exact = members.iter().position(|member| member.address == server.address);
        let on_host = |member: &DatabaseMember<'_>| member.address.host == server.address.host;
        let checked = || {
            members
                .iter()
                .position(|member| on_host(member) && member.api_port == server.check_port)
        };
        server.member = exact.or_else(checked).or_else(|| members.iter().position(on_host));
    }
    // Beside addresses that match, a name with another address is a mistake and not the member.
    if servers.iter().all(|server| server.member.is_none()) {
        for server in servers {
            let names = [
                Some(server.name),
                server.address.host.and_then(|host| host.split('.').next()),
            ];
            server.member = members
                .iter()
                .position(|member| member.name.is_none() || names.contains(&member.name));
        }
    }
}

/// The same hosts may also serve etcd, Patroni's API or anything else.
fn carries_sql(backend: &RouterBackend<'_>, members: &[DatabaseMember<'_>]) -> bool {
    if backend.servers.is_empty() {
        return backend.admits == AdmittedMembers::Primary && backend.section.has_template_lines();
    }
    // Of several servers at once, only one can take writes, whatever manages them.
    let active = backend
        .servers
        .iter()
        .filter(|server| !backend.section.has_server_flag(server.line, "backup"));
    if backend.clients == IntendedClients::Writers
        && active.filter(|it| it.address.port == Some(POSTGRES_PORT)).count() > 1
    {
        return true;
    }
    backend.servers.iter().any(|server| {
        let member = members.get(server.member.unwrap_or(0));
        let api = Some(member.and_then(|member| member.api_port).unwrap_or(PATRONI_PORT));
        let port = server.address.port;
        let is_sql = member.is_some_and(|member| port == member.address.port.or(Some(POSTGRES_PORT)));
        let asks_role =
            backend.section.primary_check().is_some() && (server.may_be_pool || port == Some(POSTGRES_PORT));
        is_sql || asks_role || server.check_port == api && port != api
    })
}

/// If no backend of a file finds the primary or is named after it, the first one with a neutral name has the writers.
fn presume_writers(backends: &mut [RouterBackend<'_>]) {
    let cluster = |backend: &RouterBackend<'_>| backend.cluster.map(|link| link.to);
    let mut served: BTreeSet<_> = backends
        .iter()
        .filter(|backend| backend.serves_writers())
        .map(cluster)
        .collect();
    for backend in backends
        .iter_mut()
        .filter(|backend| backend.clients == IntendedClients::Unstated)
    {
        if served.insert(cluster(backend)) {
            backend.clients = IntendedClients::Writers;
            backend.is_presumed = true;
        }
    }
}

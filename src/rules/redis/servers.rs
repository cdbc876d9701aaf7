//! The Redis servers and sentinels in the files, and which of them belong together.

use std::collections::{BTreeMap, BTreeSet};

use super::config_files::{directive_value, find_directive, first_argument, is_on};
use crate::document::Node;
use crate::document::node::Entry;
use crate::rules::prelude::*;
use crate::scan::mounts::mounting_containers;
use crate::scan::objects::command_words;
use crate::scan::redis_values::is_literal;
use crate::scan::stores::model::DataStore;

/// The settings of a Redis, from its redis.conf or from the object of its operator.
#[derive(Clone, Copy)]
pub(super) struct RedisSettings<'v> {
    pub file: &'v Node,
    pub store: Option<&'v DataStore<'v>>,
}

/// All settings. A ConfigMap that an operator includes counts once, with its store.
pub(super) fn redis_settings<'v>(view: &'v View<'_>) -> Vec<RedisSettings<'v>> {
    let of_store = |store: &'v DataStore<'v>| {
        store.configs_of(Kind::Redis).map(move |file| RedisSettings {
            file,
            store: Some(store),
        })
    };
    let plain = view.of(Kind::Redis).map(|file| RedisSettings { file, store: None });
    let mut seen = BTreeSet::new();
    let mut all = Vec::new();
    for settings in view.stores().iter().flat_map(of_store).chain(plain) {
        let known = seen.len();
        seen.extend(
            settings
                .file
                .map()
                .unwrap_or_default()
                .iter()
                .map(|entry| entry.key_span),
        );
        all.extend((seen.len() > known).then_some(settings));
    }
    all
}

/// Whether a directive that a file lacks comes from an included file, or from the command of a pod that mounts it.
pub(super) fn is_set_at_start(view: &View<'_>, file: &Node, directive: &str) -> bool {
    let sets = |container| command_words(container).any(|(_, word)| word.trim_start_matches('-') == directive);
    find_directive(file, "include").is_some() || mounting_containers(view, file).iter().any(|it| sets(it.container))
}

pub(super) fn is_loopback(address: &str) -> bool {
    address == "localhost"
        || address
            .parse::<std::net::IpAddr>()
            .is_ok_and(|address| address.is_loopback())
}

/// The `bind` line of a server that listens to its own host only.
pub(super) fn local_bind(file: &Node) -> Option<&Entry> {
    let (entry, addresses) = find_directive(file, "bind")?;
    addresses
        .split_whitespace()
        .all(|address| is_loopback(address.trim_start_matches('-')))
        .then_some(entry)
}

/// The host and port of the primary that a replica follows.
pub(super) fn followed_primary(file: &Node) -> Option<(&str, &str)> {
    let (_, words) = find_directive(file, "replicaof").or_else(|| find_directive(file, "slaveof"))?;
    let (host, port) = words.rsplit_once(char::is_whitespace)?;
    (!(host.trim().eq_ignore_ascii_case("no") && port.eq_ignore_ascii_case("one"))).then_some((host.trim(), port))
}

/// A `sentinel OPTION PRIMARY VALUE` line.
#[derive(Clone, Copy)]
pub(super) struct SentinelLine<'v> {
    pub entry: &'v Entry,
    pub option: &'v str,
    /// The value, for an option that concerns no single primary.
    pub primary: &'v str,
    pub value: &'v str,
}

pub(super) fn sentinel_lines(file: &Node) -> impl Iterator<Item = SentinelLine<'_>> {
    let lines = file
        .map()
        .unwrap_or_default()
        .iter()
        .filter(|entry| entry.key.eq_ignore_ascii_case("sentinel"));
    lines.filter_map(|entry| {
        let (option, rest) = directive_value(entry).split_once(char::is_whitespace)?;
        let (primary, value) = rest.trim().split_once(char::is_whitespace).unwrap_or((rest.trim(), ""));
        Some(SentinelLine {
            entry,
            option,
            primary: primary.trim_matches('"'),
            value: value.trim().trim_matches('"'),
        })
    })
}

/// A `sentinel monitor` line.
#[derive(Clone, Copy)]
pub(super) struct SentinelMonitor<'v> {
    pub file: &'v Node,
    pub entry: &'v Entry,
    pub name: &'v str,
    pub host: &'v str,
    pub port: &'v str,
    pub quorum: Option<usize>,
}

impl<'v> SentinelMonitor<'v> {
    pub(super) const fn place(self) -> Place {
        Place::Span(self.entry.value.span)
    }

    pub(super) fn options(self, option: &'static str) -> impl Iterator<Item = SentinelLine<'v>> {
        sentinel_lines(self.file).filter(move |line| line.option == option && line.primary == self.name)
    }
}

pub(super) fn sentinel_monitors(files: &FileSet) -> impl Iterator<Item = SentinelMonitor<'_>> {
    files.of(Kind::Sentinel).flat_map(|file| {
        sentinel_lines(file)
            .filter(|line| line.option == "monitor")
            .filter_map(move |line| {
                // Split from the end, because a template may have spaces in place of the host.
                let (address, quorum) = line.value.rsplit_once(char::is_whitespace)?;
                let (host, port) = address.trim().rsplit_once(char::is_whitespace)?;
                let quorum = quorum.parse().ok();
                Some(SentinelMonitor {
                    file,
                    entry: line.entry,
                    name: line.primary,
                    host: host.trim(),
                    port,
                    quorum,
                })
            })
    })
}

/// The sentinels that watch one address, with the servers there and their replicas.
#[derive(Default)]
pub(super) struct WatchedGroup<'v> {
    pub monitors: Vec<SentinelMonitor<'v>>,
    pub servers: Vec<&'v Node>,
}

pub(super) fn watched_groups(files: &FileSet) -> Vec<WatchedGroup<'_>> {
    let mut groups: BTreeMap<(&str, &str), WatchedGroup<'_>> = BTreeMap::new();
    for monitor in sentinel_monitors(files) {
        groups
            .entry((monitor.host, monitor.port))
            .or_default()
            .monitors
            .push(monitor);
    }
    let only = groups.keys().next().copied().filter(|_| groups.len() == 1);
    for file in files.of(Kind::Redis).filter(|file| !is_on(file, "cluster-enabled")) {
        let port = listening_port(file);
        let own = own_hosts(file).map(|host| (host, port));
        let addresses: Vec<_> = followed_primary(file).into_iter().chain(own).collect();
        // One file for all hosts names no address, but its settings show that it replicates.
        let shared = || only.filter(|(_, watched)| addresses.is_empty() && *watched == port && is_replicated(file));
        let address = addresses
            .iter()
            .copied()
            .find(|address| groups.contains_key(address))
            .or_else(shared);
        if let Some(group) = address.and_then(|address| groups.get_mut(&address)) {
            group.servers.push(file);
        }
    }
    groups.into_values().collect()
}

pub(super) fn listening_port(file: &Node) -> &str {
    let ports = ["replica-announce-port", "port", "tls-port"]
        .into_iter()
        .filter_map(|name| first_argument(file, name));
    ports.map(|(_, port)| port).find(|port| *port != "0").unwrap_or("6379")
}

/// The addresses under which other hosts know a server.
pub(super) fn own_hosts(file: &Node) -> impl Iterator<Item = &str> {
    let lines = ["bind", "replica-announce-ip"]
        .into_iter()
        .filter_map(move |name| find_directive(file, name));
    let hosts = lines
        .filter(|(_, hosts)| is_literal(hosts))
        .flat_map(|(_, hosts)| hosts.split_whitespace());
    let hosts = hosts.map(|host| host.trim_start_matches('-'));
    hosts.filter(|host| !is_loopback(host) && !matches!(*host, "0.0.0.0" | "*" | "::" | "::*"))
}

fn is_replicated(file: &Node) -> bool {
    let signs = [
        "masterauth",
        "masteruser",
        "min-replicas-to-write",
        "repl-backlog-size",
        "replica-priority",
    ];
    signs.iter().any(|name| find_directive(file, name).is_some())
}

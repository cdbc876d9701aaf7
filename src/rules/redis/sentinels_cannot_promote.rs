//! The sentinels cannot promote a replica.
//!
//! # What it finds
//! Every replica has `replica-priority 0`. A watched server listens only on loopback, or renames a command that the
//! sentinels need. Sentinels watch one address under different names, a port on which the server does not listen, or a
//! replica. A RedisSentinel names a RedisReplication that the files lack.
//! A server belongs to the sentinels that watch its address or that of its primary.
//!
//! # Why it matters
//! Everything works until the primary fails. The sentinels then agree on nothing, or find no replica that they may
//! promote.
//!
//! # Example
//! ```text
//! replicaof 10.0.1.21 6379
//! replica-priority 0
//! ```
//!
//! # Fix
//! Let all sentinels watch the primary under one name, and keep one replica eligible.
//!
//! # Source
//! F-RD-18, F-RD-20.

use std::collections::BTreeMap;

use super::config_files::{directive_value, first_argument};
use super::servers::{
    WatchedGroup, followed_primary, is_loopback, listening_port, local_bind, own_hosts, watched_groups,
};
use crate::document::Node;
use crate::rules::prelude::*;
use crate::rules::stores::{check_stores, doubted, unresolved_finding};
use crate::scan::redis_values::is_literal;
use crate::scan::stores::references::unresolved_for_sentinels;

pub(crate) static RULE: Rule = Rule {
    id: "RD132",
    name: "sentinels-cannot-promote",
    group: Group::Redis,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_impossible_promotions),
};

fn find_impossible_promotions(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let mut by_host: BTreeMap<&str, Vec<&Node>> = BTreeMap::new();
    let mut followed: BTreeMap<&str, &str> = BTreeMap::new();
    for file in view.of(Kind::Redis) {
        own_hosts(file).for_each(|host| by_host.entry(host).or_default().push(file));
        followed.extend(followed_primary(file).filter(|(host, _)| !is_loopback(host)));
    }
    for group in watched_groups(view) {
        let replicas: Vec<&Node> = group
            .servers
            .iter()
            .copied()
            .filter(|it| followed_primary(it).is_some())
            .collect();
        let ineligible = check_priorities(if replicas.is_empty() { &group.servers } else { &replicas });
        findings.extend(ineligible.map(|finding| doubted(finding, "other replicas may run elsewhere")));
        findings.extend(group.servers.iter().filter_map(|file| check_server(&group, file)));
        findings.extend(
            check_names(&group)
                .into_iter()
                .chain(check_address(&group, &by_host, &followed)),
        );
    }
    check_stores(view, &["customConfig"], findings, |store| {
        let fails_over = !store.is_standby && store.shards.is_none();
        check_priorities(&store.configs_of(Kind::Redis).filter(|_| fails_over).collect::<Vec<_>>())
    });
    let effect = "the sentinels watch nothing, so no failover happens";
    findings.extend(
        unresolved_for_sentinels(view)
            .iter()
            .map(|name| unresolved_finding(&RULE, name, effect)),
    );
}

fn check_priorities(replicas: &[&Node]) -> Option<Diagnostic> {
    let zero = |file: &&Node| {
        let (entry, value) = first_argument(file, "replica-priority").or(first_argument(file, "slave-priority"))?;
        (value == "0").then_some(entry.value.span)
    };
    let spans: Vec<_> = replicas.iter().map(zero).collect::<Option<_>>()?;
    Some(
        RULE.finding(Place::Span(*spans.first()?), "no replica may become the primary")
            .because("Sentinel never promotes a replica with priority 0")
            .fix("set `replica-priority 100` on the replicas that may take over"),
    )
}

fn check_server(group: &WatchedGroup<'_>, file: &Node) -> Option<Diagnostic> {
    let monitor = group.monitors.first()?;
    if let Some(bind) = local_bind(file).filter(|_| !is_loopback(monitor.host)) {
        return Some(
            RULE.finding(Place::Span(bind.value.span), "the sentinels cannot reach this Redis")
                .also(monitor.place(), "they connect over the network")
                .because("it listens only on loopback")
                .fix("add the host's address to `bind`"),
        );
    }
    let command = |words: &str| words.split_whitespace().next().unwrap_or_default().to_ascii_uppercase();
    let renames = file.map()?.iter().filter(|entry| &*entry.key == "rename-command");
    let (entry, name) = renames
        .map(|entry| (entry, command(directive_value(entry))))
        .find(|(_, name)| {
            matches!(
                name.as_str(),
                "CONFIG" | "SLAVEOF" | "INFO" | "CLIENT" | "MULTI" | "EXEC"
            ) && !monitor
                .options("rename-command")
                .any(|line| command(line.value) == *name)
        })?;
    Some(
        RULE.finding(
            Place::Span(entry.value.span),
            format!("the sentinels need the renamed command `{name}`"),
        )
        .also(monitor.place(), "they watch this Redis")
        .because("a promotion fails if one of its commands is unknown")
        .fix("restrict the command with an ACL instead, or tell the sentinels with `sentinel rename-command`"),
    )
}

fn check_names(group: &WatchedGroup<'_>) -> Option<Diagnostic> {
    let mut monitors = group
        .monitors
        .iter()
        .filter(|it| is_literal(it.name) && is_literal(it.host) && !is_loopback(it.host));
    let first = monitors.next()?;
    let other = monitors.find(|other| other.name != first.name)?;
    Some(
        RULE.finding(other.place(), "sentinels watch one primary under different names")
            .also(first.place(), "the other name")
            .because("only sentinels with the same name count towards a quorum, and clients ask by name")
            .fix("use one name in all files"),
    )
}

/// `followed` has the port at which replicas reach each host.
fn check_address(
    group: &WatchedGroup<'_>,
    by_host: &BTreeMap<&str, Vec<&Node>>,
    followed: &BTreeMap<&str, &str>,
) -> Option<Diagnostic> {
    let monitor = group
        .monitors
        .first()
        .filter(|monitor| monitor.port.parse::<u16>().is_ok())?;
    let servers = by_host.get(monitor.host).map(Vec::as_slice).unwrap_or_default();
    let serves = |file: &&&Node| {
        listening_port(file) == monitor.port || first_argument(file, "tls-port").is_some_and(|it| it.1 == monitor.port)
    };
    let (title, (host, port)) = match servers.iter().find(serves) {
        Some(file) => ("the sentinel watches a replica as the primary", followed_primary(file)?),
        None if group.servers.is_empty() => {
            let port = servers
                .first()
                .map(|file| listening_port(file))
                .or(followed.get(monitor.host).copied())?;
            (
                "the sentinel watches a port on which Redis does not listen",
                (monitor.host, port),
            )
        }
        None => return None,
    };
    let finding = RULE
        .finding(monitor.place(), title)
        .because("it does not see the real primary fail")
        .fix(format!("monitor `{} {}`", host.escape_debug(), port.escape_debug()));
    let is_other = port.parse::<u16>().is_ok() && (host, port) != (monitor.host, monitor.port);
    is_other.then(|| doubted(finding, "the running servers may differ from these files"))
}

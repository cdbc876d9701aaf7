//! A stanza of pgBackRest does not describe the server that uses it.
//!
//! # What it finds
//!
//! The `pgN-path` or `pgN-port` of a stanza differs from the data directory or port of the server that archives to it.
//! A repository host lists only some members of a Patroni cluster. `backup-standby=y` is set with a single server. Or
//! a job names a stanza that no file defines.
//!
//! # Why it matters
//!
//! pgBackRest compares the stanza with the running server, and refuses to back up or to archive if they differ. It
//! often happens after a major upgrade, or at the first failover.
//!
//! # Example
//!
//! ```text
//! [main]
//! pg1-path=/var/lib/postgresql/15/main     # the server has 16
//! ```
//!
//! # Fix
//!
//! Use the server's data directory and port. On a repository host, list every member.
//!
//! # Source
//!
//! pgBackRest, configuration (`pg-path`, `pg-host`, `backup-standby`).

use std::collections::{BTreeMap, BTreeSet};

use crate::rules::prelude::*;
use crate::scan::chain::address::{POSTGRES_PORT, literal};
use crate::scan::chain::members::{DatabaseCluster, DatabaseMember};
use crate::scan::chain::pgbackrest::{BackrestStanza, RepositoryOptions, literal_option};
use crate::scan::chain::settings::key_place;

pub(crate) static RULE: Rule = Rule {
    id: "BK180",
    name: "stanza-misses-its-server",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_mismatched_stanzas),
};

fn find_mismatched_stanzas(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let chain = view.chain();
    let mut by_host: BTreeMap<(&str, &str), &BackrestStanza<'_>> = BTreeMap::new();
    for stanza in &chain.stanzas {
        findings.extend(check_standby(view, stanza));
        let hosts = stanza
            .servers
            .iter()
            .filter_map(|server| literal_option(server, "host"));
        by_host.extend(
            hosts
                .filter(|_| !stanza.is_on_database_host())
                .map(|host| ((stanza.name, host), stanza)),
        );
    }
    for cluster in &chain.clusters {
        findings.extend(cluster.members.iter().find_map(|member| check_own_stanza(view, member)));
        let remote = cluster.members.iter().find_map(|member| {
            let name = chain.stanzas_of(member).next()?.name;
            member
                .address
                .host
                .into_iter()
                .chain(member.name)
                .find_map(|host| by_host.get(&(name, host)))
        });
        findings.extend(remote.and_then(|stanza| check_repository_host(view, cluster, stanza)));
    }
    check_jobs(view, findings);
}

fn check_own_stanza(view: &View<'_>, member: &DatabaseMember<'_>) -> Option<Diagnostic> {
    member.stanzas.iter().find(|link| link.is_proven)?;
    let servers = view.chain().stanzas_of(member).flat_map(|stanza| &stanza.servers);
    let local = servers.filter(|server| !server.contains_key("host"));
    // Of several candidates, one that fits is the member's.
    local
        .map(|server| compare_server(server, member))
        .collect::<Option<Vec<_>>>()?
        .into_iter()
        .next()
}

fn compare_server(server: &RepositoryOptions<'_>, member: &DatabaseMember<'_>) -> Option<Diagnostic> {
    let path = server.get("path")?;
    if let Some((written, data)) = literal_option(server, "path").zip(member.data_directory)
        && written != data.text.trim_end_matches('/')
    {
        return Some(
            RULE.finding(
                Place::Span(path.value.span),
                "the stanza has a different data directory than its server",
            )
            .also(data.place(), "the server's data directory")
            .because("pgBackRest refuses to back up a server that runs in another directory")
            .fix(format!(
                "set `{}={}`",
                path.key.escape_debug(),
                data.text.escape_debug()
            )),
        );
    }
    let written = if server.contains_key("port") {
        literal_option(server, "port")?.parse().ok()?
    } else {
        POSTGRES_PORT
    };
    let port = member
        .address
        .port
        .filter(|port| *port != written && (member.config.patroni || *port != POSTGRES_PORT))?;
    Some(
        RULE.finding(
            Place::Span(server.get("port").unwrap_or(path).value.span),
            "the stanza has a different port than its server",
        )
        .also(
            key_place(member.config.tree, &["postgresql", "listen"]),
            format!("listens at {port}"),
        )
        .because(format!("every backup begins with a connection to port {written}"))
        .fix(format!(
            "set `{}={port}`",
            path.key.replace("path", "port").escape_debug()
        )),
    )
}

fn check_repository_host(
    view: &View<'_>,
    cluster: &DatabaseCluster<'_>,
    stanza: &BackrestStanza<'_>,
) -> Option<Diagnostic> {
    let size = view
        .chain()
        .confirmed_size(cluster)
        .unwrap_or_else(|| cluster.named_count());
    if stanza.server_count()? < size {
        let title = format!("the stanza lists {} of {size} members", stanza.servers.len());
        return Some(
            RULE.finding_as(Level::Warning, Place::Span(stanza.span), title)
                .because("a backup needs the primary, so backups fail while an unlisted member is the primary")
                .fix("set `pgN-host` and `pgN-path` for every member"),
        );
    }
    stanza.servers.iter().find_map(|server| {
        let host = Some(literal_option(server, "host")?);
        compare_server(
            server,
            cluster
                .members
                .iter()
                .find(|member| member.address.host == host || member.name == host)?,
        )
    })
}

fn check_standby(view: &View<'_>, stanza: &BackrestStanza<'_>) -> Option<Diagnostic> {
    let is_backed_up_here = stanza
        .repositories
        .values()
        .all(|repository| !repository.contains_key("host"));
    let option = stanza
        .option("backup-standby")
        .filter(|it| it.text == "y" && is_backed_up_here)?;
    let mut finding = RULE
        .finding(option.place(), "backups need a standby, but the stanza has one server")
        .because("pgBackRest fails unless it finds both the primary and a standby among `pgN-path`")
        .fix("add the other members with `pg2-host` and `pg2-path`, or remove `backup-standby`");
    view.mark_doubted(&mut finding, "the command line may add servers");
    (stanza.server_count()? == 1).then_some(finding)
}

fn check_jobs(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let chain = view.chain();
    let defined: BTreeSet<&str> = chain.stanzas.iter().map(|stanza| stanza.name).collect();
    // Without any stanza, or with one that a template names, there is nothing to compare with.
    if defined.is_empty() || defined.iter().any(|name| literal(name).is_none()) {
        return;
    }
    for job in &chain.jobs.all {
        let Some(name) = job
            .calls
            .iter()
            .filter_map(|call| call.stanza())
            .find(|name| !defined.contains(name))
        else {
            continue;
        };
        let mut finding = RULE
            .finding(
                Place::Span(job.span),
                format!("no file defines the stanza `{}`", name.escape_debug()),
            )
            .because("pgBackRest does not know the server of that stanza, so the job fails every time")
            .fix("put the name of the section in pgbackrest.conf after `--stanza`");
        view.mark_doubted(
            &mut finding,
            "the job may read a configuration that is not in the files",
        );
        findings.push(finding);
    }
}

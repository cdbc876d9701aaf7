//! A standby cannot connect to the primary.
//!
//! # What it finds
//!
//! The `pg_hba` of a Patroni member has no line for the database `replication` that admits the replication user from
//! another member's address. Or a member listens only on loopback while it advertises another address.
//! The finding is a warning if the lines come from `bootstrap.pg_hba` or a separate pg_hba.conf, which may not be the
//! ones in force.
//! In an operator's cluster: `max_wal_senders` is below the number of standbys, or Zalando's `pg_hba`, which replaces
//! the default lines, has none for replication.
//!
//! # Why it matters
//!
//! The standby runs but receives nothing. It cannot take over, and in strict synchronous mode the primary stops
//! writing.
//!
//! # Example
//!
//! ```text
//! pg_hba:
//!   - hostssl all all 10.0.0.0/16 scram-sha-256     # `all` does not include replication
//! ```
//!
//! # Fix
//!
//! Add `hostssl replication USER NETWORK scram-sha-256`, and listen on the advertised address.
//!
//! # Source
//!
//! PostgreSQL, auth-pg-hba-conf; Patroni, docs/yaml_configuration.rst.

use super::config_files::{key_place, line_arguments, list_items, node_at, text_at};
use crate::rules::prelude::*;
use crate::rules::stores::check_stores;
use crate::scan::chain::address::{POSTGRES_PORT, WrittenAddress, literal};
use crate::scan::chain::hba::may_replicate;
use crate::scan::chain::members::{DatabaseCluster, DatabaseMember};
use crate::scan::stores::model::StoreRunner;

pub(crate) static RULE: Rule = Rule {
    id: "PG185",
    name: "standbys-cannot-replicate",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_refused_standbys),
};

fn find_refused_standbys(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_refused_standbys_in_stores(view, findings);
    for cluster in view.chain().patroni_clusters() {
        findings.extend(cluster.members.iter().filter_map(check_listening));
        if view.chain().confirmed_size(cluster) != Some(1) {
            findings.extend(
                cluster
                    .members
                    .iter()
                    .find_map(|member| check_rules(view, cluster, member)),
            );
        }
    }
}

fn check_listening(member: &DatabaseMember<'_>) -> Option<Diagnostic> {
    ["postgresql", "restapi"].into_iter().find_map(|section| {
        let tree = member.config.tree;
        let address = |key| Some(WrittenAddress::parse(text_at(tree, &[section, key])?, POSTGRES_PORT));
        let advertised = address("connect_address")?.remote_host()?;
        address("listen")?.is_local().then(|| {
            RULE.finding(
                key_place(tree, &[section, "listen"]),
                format!("other hosts cannot reach `{section}.listen`"),
            )
            .label("only loopback")
            .because("the other members and the router connect to `connect_address`, where nothing listens")
            .fix(format!("listen on `{}` or `0.0.0.0`", advertised.escape_debug()))
        })
    })
}

/// The lines that a member uses, their place, and why they may not be in force.
fn host_rules(member: &DatabaseMember<'_>) -> Option<(Vec<String>, Place, Option<&'static str>)> {
    let tree = member.config.tree;
    let written = |path: &[&str], doubt| {
        let lines = list_items(node_at(tree, path)?)
            .filter_map(|line| text_at(line, &[]))
            .map(str::to_owned);
        Some((lines.collect::<Vec<_>>(), key_place(tree, path), doubt)).filter(|(lines, ..)| !lines.is_empty())
    };
    written(&["postgresql", "pg_hba"], None)
        .or_else(|| written(&["bootstrap", "dcs", "postgresql", "pg_hba"], None))
        .or_else(|| {
            written(
                &["bootstrap", "pg_hba"],
                Some("pg_hba.conf may have changed since the bootstrap"),
            )
        })
        .filter(|_| member.config.setting("hba_file").is_none())
        .or_else(|| {
            let file = member.hba_file?;
            let lines = file
                .map()?
                .iter()
                .map(|line| format!("{} {}", line.key, line_arguments(line)));
            Some((
                lines.collect(),
                key_place(file, &[]),
                Some("this file may belong to another server"),
            ))
        })
}

fn check_rules(view: &View<'_>, cluster: &DatabaseCluster<'_>, member: &DatabaseMember<'_>) -> Option<Diagnostic> {
    let (lines, place, doubt) = host_rules(member)?;
    let is_alone = cluster.members.len() == 1;
    let mut standbys = cluster
        .members
        .iter()
        .filter(|other| is_alone || other.name != member.name);
    let (user, from) = standbys.find_map(|standby| {
        let user = text_at(
            standby.config.tree,
            &["postgresql", "authentication", "replication", "username"],
        );
        let user = user.and_then(literal);
        // The file of one member tells nothing about the addresses of the others, unless all share a host.
        let from = standby.address.ip().filter(|from| !is_alone || from.is_loopback());
        let routed = view.chain().backends_of(cluster).flat_map(|backend| &backend.servers);
        let others = routed.filter(|server| is_alone && server.address.host != member.address.host);
        let mut sources = [from]
            .into_iter()
            .chain(others.filter_map(|server| server.address.ip()).map(Some));
        Some((user, sources.find(|from| !may_replicate(&lines, user, *from))?))
    })?;
    let who = user.map_or_else(|| "a standby".to_owned(), |user| format!("`{}`", user.escape_debug()));
    let source = from.map(|from| format!(" from {from}")).unwrap_or_default();
    let user = user.unwrap_or("USER").escape_debug();
    let mut finding = RULE
        .finding(place, format!("no line of `pg_hba` lets {who} replicate{source}"))
        .because("a standby needs a line for the database `replication`, which `all` does not include")
        .fix(format!(
            "add `hostssl replication {user} NETWORK scram-sha-256` with the network of the members"
        ));
    if let Some(doubt) = doubt {
        view.mark_doubted(&mut finding, doubt);
    }
    Some(finding)
}

fn find_refused_standbys_in_stores(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(view, &["pg_hba", "max_wal_senders"], findings, |store| {
        let standbys = store.members?.value.checked_sub(1).filter(|standbys| *standbys > 0)?;
        if store.runner == StoreRunner::CloudNativePg {
            let senders = store.parameter("max_wal_senders")?;
            return (senders.value.parse::<u32>().ok()? < standbys).then(|| {
                RULE.finding(
                    senders.place(),
                    format!("`max_wal_senders` is too low for {standbys} standbys"),
                )
                .because("each standby needs one sender, and a new standby needs two")
                .fix("remove it: the default is 10")
            });
        }
        let rules = store
            .configs_of(Kind::PgHba)
            .find(|_| store.runner == StoreRunner::Zalando)?;
        let lines: Vec<_> = rules
            .map()?
            .iter()
            .map(|line| format!("{} {}", line.key, line_arguments(line)))
            .collect();
        (!lines.is_empty() && !may_replicate(&lines, None, None)).then(|| {
            RULE.finding_as(
                Level::Warning,
                key_place(rules, &[]),
                "no line of `pg_hba` lets a standby replicate",
            )
            .because("these lines replace Spilo's own, and `all` does not include the database `replication`")
            .fix("add `hostssl replication standby all scram-sha-256`")
        })
    });
}

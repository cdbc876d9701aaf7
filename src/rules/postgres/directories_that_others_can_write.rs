//! Data, configuration or passwords are in a world-writable temporary directory.
//!
//! # What it finds
//! On hosts: the data, configuration or socket directory of a member, a router or etcd is under `/tmp`, `/var/tmp` or `/dev/shm`.
//! One finding per cluster lists them all. The socket directory contains Patroni's password file (pgpass), and the configuration
//! directory contains the other secrets. Log directories are not reported.
//!
//! In files: the data directory of Patroni, PostgreSQL, etcd or Redis is under one of them.
//! For `pgpass`, the finding has the level info.
//!
//! # Why it matters
//! Any user of the host can create the directory first and then controls its content. systemd-tmpfiles removes files that are
//! unused for some days, and a reboot empties the directory.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     platform: hosts
//!     directories: {data: /tmp/main}
//! ```
//!
//! # Fix
//! Remove these settings. The defaults are `/var/lib/postgresql`, `/etc/patroni` and `/run/postgresql`.
//!
//! # Source
//! R-PG-23 (good practice); systemd, tmpfiles.d(5).

use super::config_files::node_at;
use crate::blueprint::Postgres;
use crate::blueprint::raw::{AbsolutePath, PostgresDirectories};
use crate::document::Path;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG023",
    name: "directories-that-others-can-write",
    group: Group::Postgres,
    level: Level::Warning,
    security: true,
    fields: &[
        "postgres.*.directories",
        "postgres.*.hosts.*.directories",
        "postgres.*.router.hosts.*.directories",
        "postgres.*.consensus.data",
        "postgres.*.consensus.hosts.*.data",
    ],
    check: Check::Both(
        find_world_writable_directories,
        find_world_writable_directories_in_files,
    ),
};

fn find_world_writable_directories(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint
        .postgres
        .iter()
        .filter(|cluster| cluster.uses_patroni() && !cluster.on_kubernetes())
    {
        let shared = candidate_directories(cluster)
            .into_iter()
            .filter(|(_, _, directory)| is_world_writable(directory.as_str()));
        let mut shared = shared.map(|(at, what, _)| (Place::Value(at), what));
        let Some((at, what)) = shared.next() else { continue };
        let finding = RULE
            .finding(
                at,
                format!("directories of `{}` are in a world-writable location", cluster.name),
            )
            .label(what)
            .because("any user can create such a directory first and control its content, and the system cleans it up")
            .fix("remove these settings, or use dedicated directories under /var/lib, /etc or /run");
        findings.push(shared.fold(finding, |finding, (at, what)| finding.also(at, what)));
    }
}

/// The first directory of each block that others can write to, and all of etcd's.
fn candidate_directories(cluster: &Postgres) -> Vec<(Path, &'static str, &AbsolutePath)> {
    let spec = &cluster.spec;
    let at = path!["postgres", cluster.name];
    let mut blocks = vec![(at.key("directories"), Some(&spec.directories))];
    blocks.extend(
        spec.hosts
            .iter()
            .map(|(name, host)| (at.key("hosts").key(name).key("directories"), host.directories.as_ref())),
    );
    blocks.extend(spec.router.hosts.iter().map(|(name, host)| {
        (
            at.key("router").key("hosts").key(name).key("directories"),
            host.directories.as_ref(),
        )
    }));
    let mut places: Vec<_> = blocks
        .into_iter()
        .filter_map(|(at, block)| first_world_writable(at, block?))
        .collect();
    let consensus = at.key("consensus");
    places.push((consensus.key("data"), "the data of etcd", &spec.consensus.data));
    for (name, host) in &spec.consensus.hosts {
        let at = consensus.key("hosts").key(name);
        places.extend(
            host.data
                .as_ref()
                .map(|data| (at.key("data"), "the data of etcd", data)),
        );
    }
    places
}

fn first_world_writable(at: Path, block: &PostgresDirectories) -> Option<(Path, &'static str, &AbsolutePath)> {
    let all = [
        ("data", "the data", block.data.as_ref()),
        ("config", "configuration and secrets", Some(&block.config)),
        ("run", "the password file", Some(&block.run)),
    ];
    let (field, what, directory) = all
        .into_iter()
        .find(|(_, _, directory)| directory.is_some_and(|directory| is_world_writable(directory.as_str())))?;
    Some((at.key(field), what, directory?))
}

fn is_world_writable(directory: &str) -> bool {
    ["/tmp", "/var/tmp", "/dev/shm"].iter().any(|shared| {
        directory
            .strip_prefix(shared)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    })
}

fn find_world_writable_directories_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for tree in [Kind::Patroni, Kind::Postgres, Kind::Etcd, Kind::Redis]
        .into_iter()
        .flat_map(|kind| files.of(kind))
    {
        let data = ["data_dir", "data_directory", "data-dir", "dir"].map(|name| (name, "the data"));
        for (name, what) in data.into_iter().chain([("pgpass", "the password file")]) {
            let Some(node) = node_at(tree, &["postgresql", name]).or_else(|| tree.get(name)) else {
                continue;
            };
            if !node.scalar().is_some_and(|scalar| is_world_writable(&scalar.text)) {
                continue;
            }
            let mut finding = RULE
                .finding(
                    Place::Span(node.span),
                    format!("`{name}` is in a world-writable location"),
                )
                .label(what)
                .because("any user can create it first and control its content, and the system cleans it up (R-PG-23)")
                .fix("use a dedicated directory under /var/lib or /run");
            // Patroni writes the passwords anew whenever it needs them.
            if name == "pgpass" {
                finding.level = Level::Info;
            }
            findings.push(finding);
        }
    }
}

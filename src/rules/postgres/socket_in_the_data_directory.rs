//! A socket in the data directory makes pg_rewind fail.
//!
//! # What it finds
//! A patroni.yml with `use_pg_rewind` and a directory in `unix_socket_directories` that is `data_dir` or is inside it.
//! In hand-written files the finding is at most a warning, because the cluster runs, and an old primary can rejoin with a full
//! copy of the data.
//!
//! # Why it matters
//! pg_rewind copies the differences from the new primary, file by file. It fails at the socket, which it cannot read as a file.
//! The old primary then cannot rejoin, or needs a full copy.
//!
//! # Example
//! ```yaml
//! postgresql:
//!   data_dir: /srv/pg/data
//!   use_pg_rewind: true
//!   parameters: {unix_socket_directories: /srv/pg/data}
//! ```
//!
//! # Fix
//! Use a separate directory, such as `/run/postgresql`.
//!
//! # Source
//! Patroni, issue 781; PostgreSQL, pg_rewind.

use super::config_files::{PgServerConfig, node_as_bool, patroni_option, text_at};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG109",
    name: "socket-in-the-data-directory",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_sockets_in_data_directories, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::Assumed(
    "the cluster runs, and an old primary can rejoin with a full copy of the data",
)];

fn find_sockets_in_data_directories(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for tree in files
        .of(Kind::Patroni)
        .filter(|tree| node_as_bool(patroni_option(tree, "use_pg_rewind")) == Some(true))
    {
        let Some(data) = text_at(tree, &["postgresql", "data_dir"]).map(|path| path.trim_end_matches('/')) else {
            continue;
        };
        let Some(sockets) = (PgServerConfig { tree, patroni: true }).setting("unix_socket_directories") else {
            continue;
        };
        let inside = |path: &str| {
            path.strip_prefix(data)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        if data.is_empty() || !sockets.text.split(',').any(|path| inside(path.trim())) {
            continue;
        }
        findings.push(
            RULE.finding(sockets.place(), "an old primary cannot be rewound")
                .label("a socket in the data directory")
                .because("pg_rewind reads every file of the new primary's data directory, and fails on a socket")
                .fix("use a directory outside of `data_dir`, such as /run/postgresql"),
        );
    }
}

//! The settings of PostgreSQL, from a postgresql.conf or from the places where Patroni reads them.

use crate::diagnostics::Place;
use crate::document::Node;
use crate::document::node::Entry;
use crate::scan::objects::{list_items, node_at, text_at};
use crate::scan::{FileSet, Kind};

/// Parameters that Patroni reads only from its dynamic configuration.
pub(crate) const DYNAMIC: [&str; 10] = [
    "max_connections",
    "max_locks_per_transaction",
    "max_worker_processes",
    "max_prepared_transactions",
    "wal_level",
    "track_commit_timestamp",
    "max_wal_senders",
    "max_replication_slots",
    "wal_keep_size",
    "wal_log_hints",
];

/// The dynamic configuration with which Patroni makes a cluster.
pub(crate) fn bootstrap_dcs(tree: &Node) -> Option<&Node> {
    node_at(tree, &["bootstrap", "dcs"])
}

/// The parameters that the members of a cluster share.
pub(crate) const SHARED: [&str; 4] = ["bootstrap", "dcs", "postgresql", "parameters"];

/// The key at the end of a path, or the nearest one above it that is written.
pub(crate) fn key_place(tree: &Node, path: &[&str]) -> Place {
    let first = tree.map().and_then(|entries| entries.first());
    let mut span = first.map_or(tree.span, |entry| entry.key_span);
    let mut node = tree;
    for name in path {
        let Some(entry) = node.entry(name) else { break };
        node = &entry.value;
        span = entry.key_span;
    }
    Place::Span(span)
}

/// An option of Patroni's own about PostgreSQL (`use_slots`): the member's, or the cluster's.
pub(crate) fn patroni_option<'a>(tree: &'a Node, name: &str) -> Option<&'a Node> {
    node_at(tree, &["postgresql", name]).or_else(|| node_at(tree, &["bootstrap", "dcs", "postgresql", name]))
}

/// A parameter of PostgreSQL, where it is written.
#[derive(Clone, Copy)]
pub(crate) struct PgFileSetting<'a> {
    pub entry: &'a Entry,
    pub text: &'a str,
}

impl<'a> PgFileSetting<'a> {
    /// The last line of a block that sets a name.
    pub(crate) fn find(block: &'a Node, name: &str) -> Option<Self> {
        let entry = block
            .map()?
            .iter()
            .rev()
            .find(|entry| entry.key.eq_ignore_ascii_case(name))?;
        Some(Self {
            entry,
            text: entry.value.scalar()?.text.trim(),
        })
    }

    /// The place of the value, or of the key if the value is empty.
    pub(crate) fn place(self) -> Place {
        let value = self.entry.value.span;
        Place::Span(if value.start < value.end {
            value
        } else {
            self.entry.key_span
        })
    }
}

/// A server whose parameters a file writes: a postgresql.conf, or a member of Patroni.
#[derive(Clone, Copy)]
pub(crate) struct PgServerConfig<'a> {
    pub tree: &'a Node,
    /// Whether it is a file of Patroni.
    pub patroni: bool,
}

/// All servers whose parameters are written.
pub(crate) fn server_configs(files: &FileSet) -> impl Iterator<Item = PgServerConfig<'_>> {
    let plain = files
        .of(Kind::Postgres)
        .map(|tree| PgServerConfig { tree, patroni: false });
    plain.chain(
        files
            .of(Kind::Patroni)
            .map(|tree| PgServerConfig { tree, patroni: true }),
    )
}

impl<'a> PgServerConfig<'a> {
    /// A parameter that is written, where it has an effect: of several lines the last one counts.
    pub(crate) fn setting(self, name: &str) -> Option<PgFileSetting<'a>> {
        let shared = || node_at(self.tree, &SHARED);
        let blocks = if !self.patroni {
            [Some(self.tree), None]
        } else if DYNAMIC.contains(&name) {
            [None, shared()]
        } else {
            [node_at(self.tree, &["postgresql", "parameters"]), shared()]
        };
        blocks
            .into_iter()
            .flatten()
            .find_map(|block| PgFileSetting::find(block, name))
    }

    pub(crate) fn restore_command(self) -> Option<PgFileSetting<'a>> {
        let of_patroni = patroni_option(self.tree, "recovery_conf");
        let command = of_patroni.and_then(|block| PgFileSetting::find(block, "restore_command"));
        command
            .or_else(|| self.setting("restore_command"))
            .filter(|command| !command.text.is_empty())
    }

    /// The commands of the methods with which Patroni creates a replica.
    pub(crate) fn replica_commands(self) -> impl Iterator<Item = PgFileSetting<'a>> {
        let methods = patroni_option(self.tree, "create_replica_methods")
            .into_iter()
            .flat_map(list_items);
        methods.filter_map(move |name| PgFileSetting::find(patroni_option(self.tree, text_at(name, &[])?)?, "command"))
    }

    /// Whether what is not written here may be written elsewhere: the file includes others, or is a member's part only.
    pub(crate) fn is_partial(self) -> bool {
        if self.patroni {
            return bootstrap_dcs(self.tree).is_none();
        }
        self.tree
            .map()
            .unwrap_or_default()
            .iter()
            .any(|entry| entry.key.to_ascii_lowercase().starts_with("include"))
    }

    /// The name to use in messages.
    pub(crate) fn name(self) -> &'a str {
        if self.patroni {
            text_at(self.tree, &["scope"]).unwrap_or("Patroni")
        } else {
            "PostgreSQL"
        }
    }
}

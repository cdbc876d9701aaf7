//! The Redis commands that services may not run by default, and that `auth.allowCommands` can allow.
//!
//! The lists are closed, because Redis does not start if its users file names a command that it does not know. Every
//! supported version has all these commands (F-RD-30).

use std::collections::BTreeSet;

use super::raw;

/// Commands that can block the server, delete keys or reveal what other clients do.
pub(crate) const DATA_COMMANDS: &[&str] = &[
    "flushall", "flushdb", "keys", "lastsave", "latency", "monitor", "restore", "role", "slowlog", "sort", "sort_ro",
    "swapdb",
];

/// Commands with which a client can disturb replication, failover and backups, or obtain the rights of another user.
pub(crate) const SERVER_COMMANDS: &[&str] = &[
    "acl",
    "bgrewriteaof",
    "bgsave",
    "client",
    "client|kill",
    "client|no-evict",
    "client|unblock",
    "cluster",
    "config",
    "config|get",
    "config|resetstat",
    "config|set",
    "debug",
    "failover",
    "migrate",
    "module",
    "module|list",
    "psync",
    "replconf",
    "replicaof",
    "save",
    "shutdown",
    "slaveof",
    "sync",
];

/// All commands that `allowCommands` accepts.
pub(crate) fn withheld_commands() -> impl Iterator<Item = &'static str> {
    DATA_COMMANDS.iter().chain(SERVER_COMMANDS).copied()
}

/// The ACL's name of a withheld command: `config|get` for `CONFIG GET`.
pub(crate) fn find_withheld_command(written: &str) -> Option<&'static str> {
    let name = written.to_ascii_lowercase().replace(' ', "|");
    withheld_commands().find(|command| *command == name)
}

impl raw::RedisAuth {
    /// The commands of `allowCommands` by their names in the ACL.
    pub(crate) fn allowed_commands(&self) -> BTreeSet<&'static str> {
        let written = self.allow_commands.iter();
        written.filter_map(|command| find_withheld_command(command)).collect()
    }
}

//! The values that Redis and Sentinel accept for their directives (F-RD-24).

use super::placeholders::{has_template_marker, is_placeholder, is_variable_name};
use crate::knowledge::quantities::redis_size;

const SIZES: [&str; 4] = [
    "maxmemory",
    "repl-backlog-size",
    "auto-aof-rewrite-min-size",
    "proto-max-bulk-len",
];
const NUMBERS: &str = "cluster-node-timeout down-after-milliseconds failover-timeout maxclients min-replicas-max-lag \
    min-replicas-to-write parallel-syncs repl-backlog-ttl repl-timeout replica-priority tcp-keepalive timeout";
const SWITCHES: &str = "appendonly cluster-enabled cluster-require-full-coverage no-appendfsync-on-rewrite \
    protected-mode repl-diskless-sync replica-read-only replica-serve-stale-data stop-writes-on-bgsave-error";
const POLICIES: [&str; 10] = [
    "noeviction",
    "allkeys-lru",
    "allkeys-lfu",
    "allkeys-lrm",
    "allkeys-random",
    "volatile-lru",
    "volatile-lfu",
    "volatile-lrm",
    "volatile-random",
    "volatile-ttl",
];

/// Whether Redis gets a value as it is written.
pub(crate) fn is_literal(text: &str) -> bool {
    !has_template_marker(text)
        && !text.contains(['{', '<'])
        && !text
            .split_whitespace()
            .any(|word| is_placeholder(word) || is_variable_name(word))
}

/// Describes the values that the directive `name` takes, if `text` is none of them.
pub(crate) fn expected_value(name: &str, text: &str) -> Option<&'static str> {
    // A comment is no value.
    let value = text.split_whitespace().next().filter(|word| !word.starts_with('#'))?;
    let value = value.trim_matches(['"', '\'']).to_ascii_lowercase();
    let is_in = |names: &str| names.split(' ').any(|own| own == name);
    let (is_valid, expected) = match name {
        _ if SIZES.contains(&name) => (redis_size(&value).is_some(), "a whole number with `kb`, `mb` or `gb`"),
        _ if is_in(NUMBERS) => (value.parse::<u64>().is_ok(), "a whole number without a unit"),
        _ if is_in(SWITCHES) => (matches!(&*value, "yes" | "no"), "`yes` or `no`"),
        "appendfsync" => (
            matches!(&*value, "always" | "everysec" | "no"),
            "`always`, `everysec` or `no`",
        ),
        "maxmemory-policy" => (
            POLICIES.contains(&&*value),
            "a policy such as `noeviction` or `allkeys-lru`",
        ),
        "save" => (text.parse::<u64>().is_err(), "pairs of seconds and changes"),
        _ => return None,
    };
    (!is_valid && is_literal(text)).then_some(expected)
}

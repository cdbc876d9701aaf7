//! Lets PgBouncer open a file for each of its connections.

use crate::blueprint::raw;

/// The soft limit that a container gets from containerd 2. PgBouncer does not raise it, and at the limit it can no
/// longer connect to a new primary either.
const USUAL_LIMIT: u64 = 1024;
/// Listening sockets, logs, name lookups, and the connections of the exporter and the fence.
const OTHER_FILES: u64 = 100;
/// The pool connects to the primary and to the replicas.
const DATABASES: u64 = 2;

/// Runs the words that follow it with as many open files as the container may have.
pub(crate) const WITH_RAISED_LIMIT: [&str; 4] = ["/bin/sh", "-c", r#"ulimit -Sn "$(ulimit -Hn)"; exec "$@""#, "sh"];
/// What CloudNativePG runs in a Pooler whose template has no command.
pub(crate) const POOLER_COMMAND: [&str; 3] = ["/controller/manager", "pgbouncer", "run"];

/// The words to put before the pool's command. There are none if the usual limit is enough, so that such a pool needs no
/// shell.
pub(super) fn raise_limit_for(pool: &raw::Pool) -> Vec<String> {
    let files = u64::from(pool.clients) + DATABASES * u64::from(pool.size()) + OTHER_FILES;
    if files <= USUAL_LIMIT {
        return Vec::new();
    }
    WITH_RAISED_LIMIT.map(str::to_owned).into()
}

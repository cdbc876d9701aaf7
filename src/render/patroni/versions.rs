//! The versions that the rendered files rely on, on hosts and in images alike.
//!
//! Some older programs refuse a setting, which anybody sees; others ignore it in silence, and what it promises is gone.

use serde::Serialize;

use crate::blueprint::Postgres;
use crate::blueprint::raw::{PoolMode, Replication};
use crate::plan::archives::REGIONAL_STS_SINCE;

/// What a program must be at least.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Needed {
    /// What people call it.
    pub name: &'static str,
    /// The program.
    pub program: &'static str,
    /// What makes it say its version.
    pub argument: &'static str,
    /// The first version that will do.
    pub least: &'static str,
    /// What an older one lacks.
    pub because: &'static str,
}

/// Patroni (F-PT-16).
pub fn patroni(cluster: &Postgres) -> Needed {
    let because = match cluster.spec.replication {
        Replication::Quorum => "older versions silently treat quorum as asynchronous replication",
        _ => "older versions lack terms and metrics that the runbooks and alerts use",
    };
    Needed { name: "Patroni", program: "patroni", argument: "--version", least: "4.0", because }
}

const fn pgbackrest_since(least: &'static str, because: &'static str) -> Needed {
    Needed { name: "pgBackRest", program: "pgbackrest", argument: "version", least, because }
}

pub const ENDPOINT_PORT: Needed = pgbackrest_since("2.37", "older versions read no port in an endpoint");
pub const AZURE_IDENTITY: Needed = pgbackrest_since("2.58", "older versions lack the managed identities of Azure");
pub const REGIONAL_STS: Needed =
    pgbackrest_since(REGIONAL_STS_SINCE, "older versions ask the global STS, whose tokens an opt-in region refuses");

/// pgBackRest, where there are backups: the newest version that the cluster or one of its repositories needs.
pub fn pgbackrest(cluster: &Postgres, serves: bool, of_repositories: Vec<Needed>) -> Option<Needed> {
    cluster.spec.backup.as_ref()?;
    let base = if serves {
        pgbackrest_since("2.37", "older versions lack the TLS server that backups use to read a standby")
    } else {
        pgbackrest_since("2.33", "older versions support only one repository")
    };
    let all = of_repositories.into_iter().chain([base]);
    all.max_by_key(|needed| needed.least.split('.').map(|part| part.parse::<u32>().ok()).collect::<Vec<_>>())
}

/// HAProxy.
pub fn haproxy() -> Needed {
    let because = "older versions cannot set when a silent connection counts as dead";
    Needed { name: "HAProxy", program: "haproxy", argument: "-v", least: "2.3", because }
}

/// etcd.
pub fn etcd() -> Needed {
    let because = "Patroni uses its v3 API";
    Needed { name: "etcd", program: "etcd", argument: "--version", least: "3.4", because }
}

/// PgBouncer, where there is one.
pub fn pgbouncer(cluster: &Postgres) -> Option<Needed> {
    let (least, because) = match prepared_statements(cluster) {
        Some(_) => ("1.21", "older versions do not start with the setting for prepared statements"),
        None => ("1.13", "older versions do not start with the timeout for silent connections"),
    };
    let needed = Needed { name: "PgBouncer", program: "pgbouncer", argument: "--version", least, because };
    cluster.has_pool().then_some(needed)
}

/// How many prepared statements of each connection the pool keeps, where it is told. On hosts only where that is written: the
/// PgBouncer of Debian 12 does not start with it.
pub fn prepared_statements(cluster: &Postgres) -> Option<u32> {
    let pool = &cluster.spec.pool;
    let default = if cluster.on_kubernetes() { DEFAULT } else { 0 };
    let count = pool.prepared_statements.unwrap_or(default);
    (pool.mode == PoolMode::Transaction && count > 0).then_some(count)
}

/// The same on Kubernetes, where nothing is written: what PgBouncer itself does from 1.24 on.
const DEFAULT: u32 = 200;

//! The connection pool and the router in front of a PostgreSQL cluster.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::postgres::{port, seconds};
use super::{Host, Image, Name, PostgresDirectories, Requests, VirtualAddress};
use crate::blueprint::units::Duration;

/// The connection pool.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"mode": "session", "size": 25}]))]
pub struct Pool {
    /// PgBouncer, or none.
    #[serde(default)]
    pub kind: PoolKind,
    /// The point at which a server connection returns to the pool; required if hagen renders the pool.
    /// `session` is right for every client. Only a `transaction` pool can pause its clients during a switchover.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mode: Option<PoolMode>,
    /// The number of pools on Kubernetes.
    #[serde(default = "three")]
    #[schemars(range(min = 1, max = 100))]
    pub replicas: u32,
    /// The number of server connections per pool. Default: 25, or fewer if 25 do not fit.
    /// The pools of all regions together must fit `max_connections` (X-PG-6).
    #[serde(default, serialize_with = "size_or_default")]
    #[schemars(with = "u32", range(min = 1, max = 10_000))]
    pub size: Option<u32>,
    /// The number of clients that each pool accepts.
    #[serde(default = "default_clients")]
    #[schemars(range(min = 1, max = 1_000_000))]
    pub clients: u32,
    /// The number of prepared statements that a pool in transaction mode keeps per connection.
    /// PgBouncer before 1.21 does not start with this setting; 0 omits it. Default: 200 on Kubernetes, omitted on hosts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(max = 100_000))]
    #[schemars(extend("examples" = [200]))]
    pub prepared_statements: Option<u32>,
    /// The image of PgBouncer; required for Patroni on Kubernetes. With CloudNativePG the default is that project's image.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<Image>,
    /// The port that it listens on.
    #[serde(default = "port::<6432>")]
    #[schemars(range(min = 1))]
    pub port: u16,
    /// CPU and memory of one pool on Kubernetes.
    #[serde(default)]
    pub resources: Requests,
}

const fn three() -> u32 {
    3
}
fn size_or_default<S: serde::Serializer>(size: &Option<u32>, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_u32(size.unwrap_or(Pool::SIZE))
}
const fn default_clients() -> u32 {
    500
}

impl Pool {
    /// The default number of server connections, if they fit.
    pub(crate) const SIZE: u32 = 25;

    /// The mode. Only a pool that hagen does not render can lack one.
    pub fn mode(&self) -> PoolMode {
        self.mode.unwrap_or(PoolMode::Session)
    }

    /// The number of server connections per pool.
    pub fn size(&self) -> u32 {
        self.size.unwrap_or(Self::SIZE)
    }
}

impl Default for Pool {
    fn default() -> Self {
        Self {
            kind: PoolKind::default(),
            mode: None,
            replicas: three(),
            size: None,
            prepared_statements: None,
            clients: default_clients(),
            image: None,
            port: 6432,
            resources: Requests::default(),
        }
    }
}

/// The kind of pool.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum PoolKind {
    /// PgBouncer.
    #[default]
    Pgbouncer,
    /// No pool.
    None,
}

/// The point at which a server connection returns to the pool.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum PoolMode {
    /// After the client disconnects. Each connected client occupies one server connection.
    Session,
    /// After each transaction. Clients share sessions, so none may use `SET`, advisory locks, `LISTEN` or temporary
    /// tables beyond a transaction.
    Transaction,
}

/// The router that sends clients to the primary.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"interval": "2s"}]))]
pub struct Router {
    /// The kind of router.
    #[serde(default)]
    pub kind: RouterKind,
    /// The HAProxy image on Kubernetes. With `consensus: {kind: etcd}`, the default is the official image of 3.0.
    /// With `kind: kubernetes` and no image, the Services select pods by the role label that Patroni sets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<Image>,
    /// The port for the primary, on hosts. On Kubernetes the Service uses the PostgreSQL port.
    #[serde(default = "port::<5000>")]
    #[schemars(range(min = 1))]
    pub port: u16,
    /// The port for the replicas, on hosts. On Kubernetes the replicas have their own Service.
    #[serde(default = "port::<5001>")]
    #[schemars(range(min = 1))]
    pub replica_port: u16,
    /// The port for the synchronous standbys, on hosts and in the synchronous modes.
    /// Data read there lags only briefly and is never lost in a failover.
    #[serde(default = "port::<5002>")]
    #[schemars(range(min = 1))]
    pub sync_port: u16,
    /// The metrics port.
    #[serde(default = "port::<8405>")]
    #[schemars(range(min = 1))]
    pub metrics_port: u16,
    /// The address that the router and the pool listen on, the same on every router. Default: the host's address.
    /// For an address that moves between the routers, use `virtualAddress`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["10.0.1.31"]))]
    pub bind: Option<Host>,
    /// An unused IP address that keepalived moves to a working router, on hosts. With several regions, a map from region to address.
    /// The routers of a region must share a network that allows VRRP, which those of most clouds do not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) virtual_address: Option<VirtualAddress>,
    /// The hosts that run the router and the pool. Default: the PostgreSQL hosts.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"router-1": {"address": "10.0.1.31", "zone": "zone-a"}}]))]
    pub hosts: BTreeMap<Name, RouterHost>,
    /// The interval between health checks of a member.
    #[serde(default = "seconds::<2>")]
    pub interval: Duration,
}

impl Default for Router {
    fn default() -> Self {
        Self {
            kind: RouterKind::default(),
            image: None,
            port: 5000,
            replica_port: 5001,
            sync_port: 5002,
            metrics_port: 8405,
            bind: None,
            virtual_address: None,
            hosts: BTreeMap::new(),
            interval: seconds::<2>(),
        }
    }
}

/// The kind of router.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum RouterKind {
    /// HAProxy with Patroni's REST checks.
    #[default]
    Haproxy,
}

/// A host that runs the router and the pool.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"address": "10.0.1.31", "zone": "zone-a"}]))]
pub struct RouterHost {
    /// The host's address.
    #[schemars(extend("examples" = ["10.0.1.31"]))]
    pub address: Host,
    /// The host's zone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["zone-a"]))]
    pub zone: Option<String>,
    /// Overrides the configuration, socket and log directories for this host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub directories: Option<PostgresDirectories>,
}

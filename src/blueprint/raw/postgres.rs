//! PostgreSQL clusters.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::cluster_spec::CnpgBlock;
use super::migration::MigrationSource;
use super::resources::DatastoreResources;
use super::{
    AbsolutePath, CrossRegion, Host, Image, Name, ObjectName, ParameterName, Pool, PostgresBackup, Requests, Router,
    SecretRef, SqlName, Verbatim,
};
use crate::blueprint::units::{Bytes, Cpu, Duration, Throughput};

/// A PostgreSQL cluster.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"image": "registry.example.com/team/app:1.4.2@sha256:\
    0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef", "consensus": {"kind": "kubernetes"},
    "pool": {"kind": "none"}, "storage": {"size": "100Gi"}}]))]
pub struct Postgres {
    /// The tier whose objectives apply (`objectives.tiers`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["critical"]))]
    pub tier: Option<Name>,
    /// The major version of PostgreSQL. Under CloudNativePG, the default is the version in the tag of `image`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 13, max = 19))]
    #[schemars(extend("default" = DEFAULT_VERSION))]
    pub version: Option<u32>,
    /// The system that manages the cluster. hagen renders `patroni`, and `cloudnative-pg` if `storage` is set.
    /// For other managers, hagen renders connection settings for services, and alerts if there is an exporter.
    #[serde(default)]
    pub manager: Manager,
    /// The platform that the datastore runs on.
    #[serde(default)]
    pub platform: StorePlatform,
    /// The address that services write to, for a datastore that hagen does not render.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["pg.internal.example.com"]))]
    pub endpoint: Option<Host>,
    /// The address of its read replicas.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["pg-ro.internal.example.com"]))]
    pub reader_endpoint: Option<Host>,
    /// The datastore's identifier and class at its provider, or the name of its CloudNativePG Cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instance: Option<super::Instance>,
    /// The point-in-time recovery window of the provider's own backups. Default with `instance.class`: 7d.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["7d"]))]
    pub point_in_time: Option<Duration>,
    /// The number of instances per region on Kubernetes. Default: 3. With `hosts`, each host runs one instance.
    /// At RDS, Aurora and Cloud SQL it counts the primary and its standbys, and the default is 2.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 15))]
    #[schemars(extend("examples" = [3]))]
    pub members: Option<u32>,
    /// The image of the instances; required on Kubernetes.
    /// Under Patroni it needs PostgreSQL, Patroni and pgBackRest. Under CloudNativePG, use an image of that project.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<Image>,
    /// The replication mode, which determines when a commit is acknowledged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = Replication::default()))]
    pub replication: Option<Replication>,
    /// The number of standbys that confirm a commit in the synchronous modes.
    #[serde(default = "one")]
    #[schemars(range(min = 1, max = 14))]
    pub synchronous_nodes: u32,
    /// Patroni's failover settings.
    #[serde(default)]
    pub failover: Failover,
    /// The consensus store for Patroni's leader key.
    #[serde(default)]
    pub consensus: Consensus,
    /// The connection pool in front of the cluster. Set its `mode`, or `kind: none` for no pool.
    #[serde(default)]
    pub pool: Pool,
    /// The router that sends clients to the primary. It runs on hosts, and on Kubernetes with etcd or an `image`.
    #[serde(default)]
    pub router: Router,
    /// The volume of each instance; required on Kubernetes, ignored on hosts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage: Option<Storage>,
    /// CPU and memory of each instance on Kubernetes. Default: 500m and 1Gi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"cpu": "2", "memory": "8Gi"}]))]
    pub resources: Option<DatastoreResources>,
    /// The database that is created for the services.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["shop"]))]
    pub database: Option<SqlName>,
    /// The role that the services log in as.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["shop"]))]
    pub user: Option<SqlName>,
    /// PostgreSQL parameters, passed on unchanged.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"max_connections": "200"}]))]
    pub parameters: BTreeMap<ParameterName, Verbatim>,
    /// References to the passwords. On hosts, the passwords are in the file `directories.config`/NAME.env.
    #[serde(default)]
    pub credentials: PostgresCredentials,
    /// Replica clusters in other regions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cross_region: Option<CrossRegion>,
    /// The Patroni cluster whose database this one takes over, with `manager: cloudnative-pg`. The rendered `move.sh` starts
    /// logical replication from it, and later switches over.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["postgres.main"]))]
    pub follows: Option<super::Reference>,
    /// Objectives that override the tier's and the global objectives.
    #[serde(default)]
    pub objectives: super::Tier,
    /// Backup settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<PostgresBackup>,
    /// The data size and throughput, used to estimate restore times.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data: Option<DataFacts>,
    /// The members, with `platform: hosts`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"pg-1": {"address": "10.0.1.11", "zone": "zone-a"}}]))]
    pub hosts: BTreeMap<Name, PostgresHost>,
    /// The ports of every member, unless a member overrides them.
    #[serde(default)]
    pub ports: PostgresPorts,
    /// The directories of every member on hosts.
    #[serde(default)]
    pub directories: PostgresDirectories,
    /// The operating-system account that PostgreSQL, Patroni, PgBouncer and pgBackRest run as on hosts.
    #[serde(default = "default_account")]
    #[schemars(regex(pattern = r"^[a-z_][-a-z0-9_]{0,31}$"))]
    pub account: String,
    /// TLS for clients, instances, etcd and the REST API; required on hosts and with `crossRegion`.
    /// Without TLS, traffic is not encrypted, and etcd asks for no login.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(in crate::blueprint) tls: Option<StoreTls>,
    /// Whether each region polls the others, and refuses clients once another region is promoted. This works
    /// without hagen running. The field is required with a standby region on Kubernetes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) fence: Option<bool>,
    /// Native fields of a cluster under CloudNativePG, which are merged into the objects that hagen renders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"spec": {"affinity": {"nodeSelector": {"pool": "data"}}}}]))]
    pub(crate) kubernetes: Option<CnpgBlock>,
    /// The PostgreSQL server that has the data today. While this is set, the services connect to that server.
    /// `hagen recover plan --migrate` copies the data into this cluster, and then removes the field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"host": "old-db", "password": {"secret": "old-db", "key": "password"}}]))]
    pub(crate) migrate_from: Option<MigrationSource>,
}

const DEFAULT_VERSION: u32 = 16;
const fn one() -> u32 {
    1
}
fn default_account() -> String {
    "postgres".to_owned()
}

impl Postgres {
    /// The major version, as written or by default.
    pub fn version(&self) -> u32 {
        self.version.unwrap_or(DEFAULT_VERSION)
    }

    /// The certificates, if the cluster uses TLS.
    pub fn tls(&self) -> Option<&StoreTls> {
        self.tls.as_ref().filter(|tls| tls.is_enabled())
    }

    /// The replication mode, as written or by default.
    pub fn replication(&self) -> Replication {
        self.replication.unwrap_or_default()
    }

    /// The number of members per region on Kubernetes.
    pub(crate) fn member_count(&self) -> u32 {
        self.members.unwrap_or(3)
    }

    /// The amounts that `resources` states.
    pub(crate) fn written_resources(&self) -> DatastoreResources {
        self.resources.unwrap_or_default()
    }

    /// The CPU and memory of an instance on Kubernetes, each as written or by default.
    pub(crate) fn instance_resources(&self) -> Requests {
        self.written_resources().with_defaults(Requests {
            cpu: Cpu::from_millis(500),
            memory: Bytes::new(1 << 30),
        })
    }
}

impl Consensus {
    /// The number of etcd members per region on Kubernetes.
    pub(crate) fn member_count(&self) -> u32 {
        self.members.unwrap_or(3)
    }
}

/// The system that manages the cluster.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Manager {
    /// Patroni.
    #[default]
    Patroni,
    /// The CloudNativePG operator. With `storage` hagen renders the cluster; without it the cluster exists already.
    CloudnativePg,
    /// Amazon RDS.
    Rds,
    /// Supabase.
    Supabase,
    /// Amazon Aurora.
    Aurora,
    /// Google Cloud SQL.
    CloudSql,
    /// Another provider or team.
    Other,
}

/// The platform that the datastore runs on.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum StorePlatform {
    /// Kubernetes.
    #[default]
    Kubernetes,
    /// Virtual machines or bare metal.
    Hosts,
    /// Google Memorystore (Redis only).
    Memorystore,
    /// Amazon ElastiCache (Redis only).
    Elasticache,
    /// Amazon MemoryDB (Redis only).
    Memorydb,
    /// Another provider or team (Redis only).
    Other,
}

/// The replication mode, which determines when a commit is acknowledged.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Replication {
    /// As soon as the primary has it; a failover may lose the last transactions (X-PT-10).
    Asynchronous,
    /// Once a standby also has it; if no standby is available, the primary continues alone (X-PT-11).
    #[default]
    Synchronous,
    /// Once a standby also has it; if no standby is available, writes stop (X-PT-12).
    SynchronousStrict,
    /// Once a quorum of standbys has it; requires Patroni 4 (X-PT-13).
    Quorum,
}

impl Replication {
    /// Whether a commit waits for a standby.
    pub(crate) const fn is_synchronous(self) -> bool {
        !matches!(self, Self::Asynchronous)
    }
}

/// Patroni's failover settings. The values must satisfy `loopWait + 2 × retryTimeout ≤ ttl`, or the leader key can expire while
/// Patroni is still retrying (F-PT-02).
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"ttl": "20s", "loopWait": "5s", "retryTimeout": "5s"}]))]
pub struct Failover {
    /// The lifetime of the leader key without renewal; at least 20 s (F-PT-01).
    #[serde(default = "seconds::<20>")]
    pub ttl: Duration,
    /// The interval between runs of Patroni's control loop.
    #[serde(default = "seconds::<5>")]
    pub loop_wait: Duration,
    /// The time for which Patroni and PostgreSQL operations are retried.
    #[serde(default = "seconds::<5>")]
    pub retry_timeout: Duration,
    /// The maximum lag at which a replica can still be promoted (F-PT-05).
    #[serde(default = "default_lag")]
    pub maximum_lag: Bytes,
    /// The time that a crashed primary gets to recover before Patroni fails over (F-PT-03).
    #[serde(default = "seconds::<300>")]
    pub primary_start_timeout: Duration,
    /// Whether the primary keeps running without the consensus store, as long as it reaches all members (F-PT-08).
    #[serde(default = "yes")]
    pub failsafe: bool,
    /// Whether a watchdog resets the host if Patroni hangs; on hosts only.
    /// Without a watchdog, only the router keeps clients away from such a primary.
    #[serde(default)]
    pub(crate) watchdog: Watchdog,
}

impl Default for Failover {
    fn default() -> Self {
        Self {
            ttl: seconds::<20>(),
            loop_wait: seconds::<5>(),
            retry_timeout: seconds::<5>(),
            maximum_lag: default_lag(),
            primary_start_timeout: seconds::<300>(),
            failsafe: yes(),
            watchdog: Watchdog::default(),
        }
    }
}

pub(super) fn seconds<const N: u64>() -> Duration {
    Duration::from_secs(N)
}
fn default_lag() -> Bytes {
    Bytes::new(16 << 20)
}
const fn yes() -> bool {
    true
}

/// Whether a watchdog device is used.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Watchdog {
    /// Not used.
    Disabled,
    /// Used if the host has one.
    #[default]
    Automatic,
    /// A member without a watchdog cannot become primary.
    Required,
}

/// The consensus store for Patroni's leader key.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"kind": "kubernetes"}]))]
pub struct Consensus {
    /// etcd, or the Kubernetes API.
    #[serde(default)]
    pub kind: ConsensusKind,
    /// The number of etcd members per region. Default: 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 7))]
    #[schemars(extend("examples" = [3]))]
    pub members: Option<u32>,
    /// The image of etcd on Kubernetes. Default: that project's image of 3.5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<Image>,
    /// The volume of each etcd member on Kubernetes. Default: 4Gi. Ignored on hosts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"size": "8Gi"}]))]
    pub storage: Option<Storage>,
    /// The etcd members, with `platform: hosts`. Default: the PostgreSQL hosts.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"etcd-1": {"address": "10.0.1.21", "zone": "zone-a"}}]))]
    pub hosts: BTreeMap<Name, EtcdHost>,
    /// The ports of every etcd member, unless a member overrides them.
    #[serde(default)]
    pub ports: EtcdPorts,
    /// The data directory of each etcd member on hosts.
    #[serde(default = "default_etcd_data")]
    pub data: AbsolutePath,
}

impl Default for Consensus {
    fn default() -> Self {
        Self {
            kind: ConsensusKind::default(),
            members: None,
            image: None,
            storage: None,
            hosts: BTreeMap::new(),
            ports: EtcdPorts::default(),
            data: default_etcd_data(),
        }
    }
}

fn default_etcd_data() -> AbsolutePath {
    AbsolutePath::new("/var/lib/etcd/hagen")
}

/// The consensus store for Patroni's leader key.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ConsensusKind {
    /// etcd, through its v3 API.
    #[default]
    Etcd,
    /// The Kubernetes API; only on Kubernetes.
    Kubernetes,
}

/// An etcd member on a host.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"address": "10.0.1.21", "zone": "zone-a"}]))]
pub struct EtcdHost {
    /// The address that other hosts connect to.
    #[schemars(extend("examples" = ["10.0.1.21"]))]
    pub address: Host,
    /// The zone of the host. Without it, hagen cannot assess the loss of a zone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["zone-a"]))]
    pub zone: Option<String>,
    /// Overrides the ports for this host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ports: Option<EtcdPorts>,
    /// Overrides the data directory for this host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["/var/lib/etcd/hagen"]))]
    pub data: Option<AbsolutePath>,
    /// The configuration directory. Default: the cluster's `directories.config`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["/etc/patroni"]))]
    pub config: Option<AbsolutePath>,
}

/// Ports of etcd.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct EtcdPorts {
    /// The client port.
    #[serde(default = "port::<2379>")]
    #[schemars(range(min = 1))]
    pub client: u16,
    /// The port for the other members.
    #[serde(default = "port::<2380>")]
    #[schemars(range(min = 1))]
    pub peer: u16,
    /// The port for Prometheus, on hosts. Default: `client` plus 7000, which is 9379.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1), extend("examples" = [9379]))]
    pub(crate) metrics: Option<u16>,
}

impl EtcdPorts {
    /// It follows the client port, so that members which share a machine get different ports. etcd's usual 2381 would
    /// be the client port of many a second member.
    pub(crate) fn metrics(self) -> u16 {
        const OFFSET: u16 = 7000;
        let derived = || self.client.checked_add(OFFSET).unwrap_or_else(|| self.client - OFFSET);
        self.metrics.unwrap_or_else(derived)
    }
}

impl Default for EtcdPorts {
    fn default() -> Self {
        Self {
            client: 2379,
            peer: 2380,
            metrics: None,
        }
    }
}

pub(super) const fn port<const N: u16>() -> u16 {
    N
}

/// A volume.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"size": "100Gi"}]))]
pub struct Storage {
    /// The size of the volume.
    #[schemars(extend("examples" = ["100Gi"]))]
    pub size: Bytes,
    /// The StorageClass. Default: the cluster's default class.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["gp3"]))]
    pub class: Option<ObjectName>,
}

/// References to the passwords of a PostgreSQL cluster. Each defaults to the key `NAME-password` of the Secret `postgres-CLUSTER`.
/// CloudNativePG needs only `application` and, between regions, `replication`: the keys `username` and `password` of the Secrets
/// `postgres-CLUSTER-app` and `postgres-CLUSTER-replication`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"application": {"secret": "postgres-main", "key": "application-password"}}]))]
pub struct PostgresCredentials {
    /// The password of `postgres`, the superuser.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"secret": "postgres-main", "key": "superuser-password"}]))]
    pub superuser: Option<SecretRef>,
    /// The password of the role that standbys replicate as.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"secret": "postgres-main", "key": "replication-password"}]))]
    pub replication: Option<SecretRef>,
    /// The password of the role that `pg_rewind` uses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"secret": "postgres-main", "key": "rewind-password"}]))]
    pub rewind: Option<SecretRef>,
    /// The password of the role that the services log in as.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"secret": "postgres-main", "key": "application-password"}]))]
    pub application: Option<SecretRef>,
    /// The password of Patroni's REST API.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"secret": "postgres-main", "key": "rest-password"}]))]
    pub rest: Option<SecretRef>,
    /// The password of the role that the metrics exporter logs in as.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"secret": "postgres-main", "key": "monitoring-password"}]))]
    pub monitoring: Option<SecretRef>,
}

/// Inputs for estimating restore times. If a value is missing, hagen reports the time as unknown, not as zero (X-PG-3).
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"size": "500Gi", "restoreThroughput": "200MiB/s"}]))]
pub struct DataFacts {
    /// The size of the data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["500Gi"]))]
    pub size: Option<Bytes>,
    /// The rate at which a restore copies data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore_throughput: Option<Throughput>,
    /// The amount of WAL written in an hour.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["20GiB"]))]
    pub wal_per_hour: Option<Bytes>,
    /// The rate at which WAL is replayed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replay_throughput: Option<Throughput>,
}

/// A PostgreSQL member on a host.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"address": "10.0.1.11", "zone": "zone-a"}]))]
pub struct PostgresHost {
    /// The address that other hosts connect to.
    pub address: Host,
    /// The zone of the host, which determines its region.
    #[schemars(extend("examples" = ["zone-a"]))]
    pub zone: String,
    /// Overrides the ports for this host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ports: Option<PostgresPorts>,
    /// Overrides the directories for this host.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub directories: Option<PostgresDirectories>,
}

/// Ports of a PostgreSQL member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PostgresPorts {
    /// The PostgreSQL port.
    #[serde(default = "port::<5432>")]
    #[schemars(range(min = 1))]
    pub postgres: u16,
    /// The port of Patroni's REST API.
    #[serde(default = "port::<8008>")]
    #[schemars(range(min = 1))]
    pub rest: u16,
    /// The metrics port of postgres_exporter.
    #[serde(default = "port::<9187>")]
    #[schemars(range(min = 1))]
    pub exporter: u16,
    /// The port of the pgBackRest server, through which backups read a member's files.
    /// On hosts it is used only for backups from a standby.
    #[serde(default = "port::<8432>")]
    #[schemars(range(min = 1))]
    pub backup: u16,
}

impl Default for PostgresPorts {
    fn default() -> Self {
        Self {
            postgres: 5432,
            rest: 8008,
            exporter: 9187,
            backup: 8432,
        }
    }
}

/// Directories of a PostgreSQL member on a host.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PostgresDirectories {
    /// The data directory. Default: `/var/lib/postgresql/VERSION/NAME`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["/var/lib/postgresql/16/main"]))]
    pub data: Option<AbsolutePath>,
    /// The directory of the binaries. Default: `/usr/lib/postgresql/VERSION/bin`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["/usr/lib/postgresql/16/bin"]))]
    pub bin: Option<AbsolutePath>,
    /// The directory for Patroni's configuration and the secret files.
    #[serde(default = "default_config")]
    pub config: AbsolutePath,
    /// The directory for sockets and PID files.
    #[serde(default = "default_run")]
    pub run: AbsolutePath,
    /// The log directory.
    #[serde(default = "default_log")]
    pub log: AbsolutePath,
}

fn default_config() -> AbsolutePath {
    AbsolutePath::new("/etc/patroni")
}
fn default_run() -> AbsolutePath {
    AbsolutePath::new("/run/postgresql")
}
fn default_log() -> AbsolutePath {
    AbsolutePath::new("/var/log/postgresql")
}

impl Default for PostgresDirectories {
    fn default() -> Self {
        Self {
            data: None,
            bin: None,
            config: default_config(),
            run: default_run(),
            log: default_log(),
        }
    }
}

/// The location of the certificates. A blueprint never includes their content.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"secret": "postgres-main-tls"}]))]
pub struct StoreTls {
    /// Whether the datastore uses TLS. Set `false` alone to state that it has none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = true))]
    pub enabled: Option<bool>,
    /// On hosts: the directory with `tls.crt`, `tls.key` and `ca.crt`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["/etc/hagen/tls"]))]
    pub certificates: Option<AbsolutePath>,
    /// On Kubernetes: the Secret with `tls.crt`, `tls.key` and `ca.crt`.
    /// On hosts: the Secret from which services on Kubernetes read `ca.crt` to verify the server. An operator-managed Prometheus
    /// also reads its client certificate for Patroni and etcd from it (default: `postgres-NAME-tls`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["postgres-main-tls"]))]
    pub secret: Option<ObjectName>,
}

impl StoreTls {
    pub(crate) fn is_enabled(&self) -> bool {
        self.enabled != Some(false)
    }
}

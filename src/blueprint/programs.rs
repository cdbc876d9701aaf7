//! The programs that a data store runs on hosts, with their systemd units and ports. This is the only list of them.
//!
//! It sits below the plan because a clash of ports or units must be reported together with all other errors of a
//! blueprint, and a blueprint with errors has no plan.

use std::net::IpAddr;

use super::{BackupType, Member, Postgres, Redis, Region, names};
use crate::document::Path;
use crate::path;

/// A program that systemd runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Program {
    /// etcd.
    Etcd,
    /// Patroni, which runs PostgreSQL.
    Patroni,
    /// postgres_exporter.
    PostgresExporter,
    /// pgbackrest_exporter.
    BackupExporter,
    /// The pgBackRest server, through which a backup reads a standby.
    BackupServer,
    /// A scheduled backup of PostgreSQL.
    Backup(BackupType),
    /// The scheduled test restore.
    VerifyBackup,
    /// HAProxy.
    Haproxy,
    /// keepalived, which moves the virtual address between the routers.
    Keepalived,
    /// PgBouncer.
    Pgbouncer,
    /// pgbouncer_exporter.
    PoolExporter,
    /// A Redis node.
    Redis,
    /// redis_exporter.
    RedisExporter,
    /// A sentinel.
    Sentinel,
    /// The scheduled snapshot of Redis. People install it on any one host.
    RedisBackup,
}

impl Program {
    /// The name of its unit, without the suffix. It includes the store's name, so that two stores can share a host and
    /// the units of the distribution stay untouched.
    pub fn unit(self, store: &str) -> String {
        let of_postgres = |what: &str| names::postgres_unit(store, what);
        match self {
            Self::Etcd => of_postgres("etcd"),
            Self::Patroni => of_postgres("patroni"),
            Self::PostgresExporter => of_postgres("exporter"),
            Self::BackupExporter => of_postgres("pgbackrest-exporter"),
            Self::BackupServer => of_postgres("backup-server"),
            Self::Backup(kind) => of_postgres(&format!("backup-{}", kind.word())),
            Self::VerifyBackup => of_postgres("backup-verify"),
            Self::Haproxy => of_postgres("haproxy"),
            Self::Keepalived => of_postgres("keepalived"),
            Self::Pgbouncer => of_postgres("pgbouncer"),
            Self::PoolExporter => of_postgres("pgbouncer-exporter"),
            Self::Redis => names::redis(store),
            Self::RedisExporter => names::redis_beside(store, "exporter"),
            Self::Sentinel => names::redis_beside(store, "sentinel"),
            Self::RedisBackup => names::redis_backup(store),
        }
    }

    /// Whether a timer starts it.
    pub(crate) const fn is_timed(self) -> bool {
        matches!(self, Self::Backup(_) | Self::VerifyBackup | Self::RedisBackup)
    }
}

/// A port that a program listens on.
#[derive(Debug, Clone)]
pub(crate) struct ListenPort {
    pub port: u16,
    /// The listener's name in messages.
    pub label: &'static str,
    /// The field that sets it.
    pub field: Path,
}

/// A program on a host.
#[derive(Debug, Clone)]
pub(crate) struct InstalledProgram {
    /// The name of the host.
    pub host: String,
    /// The address of the host.
    pub address: String,
    pub program: Program,
    pub ports: Vec<ListenPort>,
}

fn install_on(host: &str, address: &str, program: Program, ports: Vec<(u16, &'static str, Path)>) -> InstalledProgram {
    let ports = ports
        .into_iter()
        .map(|(port, what, field)| ListenPort {
            port,
            label: what,
            field,
        })
        .collect();
    InstalledProgram {
        host: host.to_owned(),
        address: address.to_owned(),
        program,
        ports,
    }
}

/// The number by which VRRP tells virtual addresses apart, from 1 to 255: the last byte, which differs within a small
/// network.
pub(crate) fn virtual_router_id(address: IpAddr) -> u8 {
    let last = match address {
        IpAddr::V4(address) => address.octets()[3],
        IpAddr::V6(address) => address.octets()[15],
    };
    if last == 0 { u8::MAX } else { last }
}

/// The field with the ports of a host: its own where it has one, else the shared one.
fn ports_field(parent: &Path, host: &str, own: bool) -> Path {
    if own {
        parent.key("hosts").key(host).key("ports")
    } else {
        parent.key("ports")
    }
}

/// The programs of a PostgreSQL cluster on the hosts of a region.
pub(crate) fn postgres_programs(cluster: &Postgres, region: &Region) -> Vec<InstalledProgram> {
    let store = path!["postgres", &cluster.name];
    let spec = &cluster.spec;
    let members = cluster.members(region);
    let serves_backups = cluster.backs_up_from_standby(region);
    let mut all: Vec<_> = members
        .iter()
        .flat_map(|member| member_programs(cluster, member, serves_backups))
        .collect();
    // One member runs the test restore, or every member would.
    let verifier = members
        .last()
        .filter(|_| spec.backup.as_ref().is_some_and(|backup| backup.verify.is_some()));
    all.extend(verifier.map(|member| install_on(&member.name, &member.address, Program::VerifyBackup, Vec::new())));
    for member in cluster.etcd(region) {
        let own = spec
            .consensus
            .hosts
            .get(member.name.as_str())
            .is_some_and(|host| host.ports.is_some());
        let at = ports_field(&store.key("consensus"), &member.name, own);
        let ports = vec![
            (member.ports.client, "clients of etcd", at.key("client")),
            (member.ports.peer, "peers of etcd", at.key("peer")),
            (member.ports.metrics(), "metrics of etcd", at.key("metrics")),
        ];
        all.push(install_on(&member.name, &member.address, Program::Etcd, ports));
    }
    for host in cluster.routers(region) {
        let mut add = |program, ports| all.push(install_on(&host.name, &host.address, program, ports));
        let router = &spec.router;
        let at = store.key("router");
        let mut ports = vec![
            (router.port, "HAProxy, to the primary", at.key("port")),
            (router.replica_port, "HAProxy, to replicas", at.key("replicaPort")),
        ];
        if spec.replication().is_synchronous() {
            ports.push((router.sync_port, "HAProxy, to synchronous standbys", at.key("syncPort")));
        }
        ports.push((router.metrics_port, "HAProxy's metrics", at.key("metricsPort")));
        add(Program::Haproxy, ports);
        if cluster.virtual_address(&region.name).is_some() {
            add(Program::Keepalived, Vec::new());
        }
        if cluster.has_pool() {
            add(
                Program::Pgbouncer,
                vec![(spec.pool.port, "PgBouncer", store.key("pool").key("port"))],
            );
            add(
                Program::PoolExporter,
                vec![(names::PORT_PGBOUNCER_EXPORTER, "pgbouncer_exporter", store.key("pool"))],
            );
        }
    }
    all
}

fn member_programs(cluster: &Postgres, member: &Member, serves_backups: bool) -> Vec<InstalledProgram> {
    let store = path!["postgres", &cluster.name];
    let ports = member.ports;
    let own = cluster
        .spec
        .hosts
        .get(member.name.as_str())
        .is_some_and(|host| host.ports.is_some());
    let at = ports_field(&store, &member.name, own);
    let mut all = Vec::new();
    let mut add = |program, ports| all.push(install_on(&member.name, &member.address, program, ports));
    add(
        Program::Patroni,
        vec![
            (ports.postgres, "PostgreSQL", at.key("postgres")),
            (ports.rest, "Patroni", at.key("rest")),
        ],
    );
    add(
        Program::PostgresExporter,
        vec![(ports.exporter, "postgres_exporter", at.key("exporter"))],
    );
    if let Some(backup) = &cluster.spec.backup {
        add(
            Program::BackupExporter,
            vec![(
                names::PORT_PGBACKREST_EXPORTER,
                "pgbackrest_exporter",
                store.key("backup"),
            )],
        );
        if serves_backups {
            add(
                Program::BackupServer,
                vec![(ports.backup, "pgBackRest's server", at.key("backup"))],
            );
        }
        BackupType::made(backup).for_each(|(kind, _)| add(Program::Backup(kind), Vec::new()));
    }
    all
}

/// The programs of a Redis store on the hosts of a region.
pub(crate) fn redis_programs(redis: &Redis, region: &Region) -> Vec<InstalledProgram> {
    let store = path!["redis", &redis.name];
    let spec = &redis.spec;
    let mut all = Vec::new();
    for (name, host) in spec
        .hosts
        .iter()
        .filter(|(_, host)| region.spec.zones.contains(&host.zone))
    {
        let mut add = |program, ports| all.push(install_on(name.as_str(), &host.address.canonical(), program, ports));
        let ports = host.ports.unwrap_or(spec.ports);
        let at = ports_field(&store, name.as_str(), host.ports.is_some());
        // Under Sentinel there is no bus.
        let bus = ports
            .bus
            .or(ports.redis.checked_add(10_000))
            .filter(|_| !spec.is_sentinel());
        let mut own = vec![(ports.redis, "Redis", at.key("redis"))];
        own.extend(bus.map(|bus| (bus, "the Redis cluster bus", at.key("bus"))));
        add(Program::Redis, own);
        add(
            Program::RedisExporter,
            vec![(ports.exporter, "redis_exporter", at.key("exporter"))],
        );
        if spec.backup.is_some() {
            add(Program::RedisBackup, Vec::new());
        }
    }
    for sentinel in redis.sentinels(region) {
        let host = spec
            .sentinel
            .as_ref()
            .and_then(|own| own.hosts.get(sentinel.name.as_str()));
        let own = host.is_some_and(|host| host.ports.is_some());
        let at = if own {
            ports_field(&store.key("sentinel"), &sentinel.name, own)
        } else {
            store.key("ports")
        };
        let ports = vec![(sentinel.port, "Sentinel", at.key("sentinel"))];
        all.push(install_on(
            &sentinel.name,
            &sentinel.address.unwrap_or_default(),
            Program::Sentinel,
            ports,
        ));
    }
    all
}

//! The systemd units of a host. They have names of their own, so that those of the distribution's packages are left
//! alone.

use serde::Serialize;

use super::output::HostOutput;
use super::router;
use super::site::{PatroniHost, PatroniHostSite};
use crate::blueprint::names;
use crate::blueprint::raw::Watchdog;
use crate::plan::Program;
use crate::plan::address::host_port;
use crate::render::ArtifactKind;
use crate::render::patroni::dcs;

/// The account that etcd runs as: the one of its package.
pub(crate) const ETCD_ACCOUNT: &str = "etcd";
/// The account that HAProxy runs as: the one of its package.
pub(crate) const HAPROXY_ACCOUNT: &str = "haproxy";

#[derive(Serialize)]
struct PatroniUnitContext {
    cluster: String,
    account: String,
    environment: String,
    config: String,
    run: String,
    /// The directory under `/run` that systemd recreates after a boot.
    runtime_directory: Option<String>,
    /// The same for HAProxy's own socket.
    socket_runtime: Option<String>,
    patroni: String,
    after: Vec<String>,
    watchdog: bool,
    stop_timeout: u64,
    exporter: String,
    postgres_port: u16,
    monitoring: &'static str,
    stanza: String,
    pgbackrest_exporter: String,
    pgbouncer: String,
    pool_environment: String,
    pool_port: u16,
    pgbouncer_exporter: String,
}

/// The units of a host.
pub(crate) fn render_files(out: &mut HostOutput<'_, '_, '_>, host: &PatroniHost) {
    let site = out.site;
    let account = site.cluster.spec.account.as_str();
    for planned in &host.units {
        let (template, account) = match planned.program {
            Program::Etcd => ("patroni/hosts/etcd.service.tera", ETCD_ACCOUNT),
            Program::Patroni => ("patroni/hosts/patroni.service.tera", account),
            Program::PostgresExporter => ("patroni/hosts/exporter.service.tera", account),
            Program::BackupExporter => ("patroni/hosts/pgbackrest-exporter.service.tera", account),
            Program::BackupServer => ("patroni/hosts/backup-server.service.tera", account),
            Program::Haproxy => ("patroni/hosts/haproxy.service.tera", HAPROXY_ACCOUNT),
            // Rendered together with its configuration.
            Program::Keepalived => continue,
            Program::Pgbouncer => ("patroni/hosts/pgbouncer.service.tera", account),
            Program::PoolExporter => ("patroni/hosts/pgbouncer-exporter.service.tera", account),
            // These are rendered with their timers.
            Program::Backup(_) | Program::VerifyBackup => continue,
            Program::Redis | Program::RedisExporter | Program::Sentinel | Program::RedisBackup => continue,
        };
        let context = unit_context(site, host, account.to_owned());
        out.push_host_file(host, &planned.file(), ArtifactKind::Systemd, template, &context);
    }
}

fn unit_context(site: &PatroniHostSite<'_>, host: &PatroniHost, account: String) -> PatroniUnitContext {
    let spec = &site.cluster.spec;
    let of_etcd = host
        .etcd
        .as_ref()
        .map(|_| format!("{}.service", site.unit_name(Program::Etcd)));
    let ports = host.member.as_ref().map_or(spec.ports, |m| m.ports);
    PatroniUnitContext {
        cluster: site.cluster.name.clone(),
        account,
        environment: site.env_file(host),
        config: host.config.clone(),
        run: host.run.clone(),
        runtime_directory: runtime_directory(&host.run),
        socket_runtime: runtime_directory(&router::socket_directory(site, host)),
        patroni: format!("{}.service", site.unit_name(Program::Patroni)),
        after: of_etcd.into_iter().collect(),
        watchdog: spec.failover.watchdog != Watchdog::Disabled,
        // A shutdown checkpoint writes what shared_buffers hold; killed before its end, the next start is a recovery.
        stop_timeout: spec.failover.primary_start_timeout.secs().max(300),
        exporter: host_port(&host.address, ports.exporter),
        postgres_port: ports.postgres,
        monitoring: dcs::MONITORING,
        stanza: names::stanza(&site.cluster.name),
        pgbackrest_exporter: host_port(&host.address, names::PORT_PGBACKREST_EXPORTER),
        pgbouncer: format!("{}.service", site.unit_name(Program::Pgbouncer)),
        pool_environment: site.pool_env_file(host),
        pool_port: spec.pool.port,
        pgbouncer_exporter: host_port(&host.address, names::PORT_PGBOUNCER_EXPORTER),
    }
}

/// The path relative to `/run`, which is empty after a boot; `None` for other directories.
fn runtime_directory(run: &str) -> Option<String> {
    let below = run.strip_prefix("/run/").or_else(|| run.strip_prefix("/var/run/"))?;
    let below = below.trim_matches('/');
    (!below.is_empty()).then(|| below.to_owned())
}

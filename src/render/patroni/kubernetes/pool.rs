//! PgBouncer on Kubernetes, with its exporter.

use serde::Serialize;
use serde_json::{Value, json};

use super::site::{self, PatroniPart, PatroniPodSite, Reload, TLS_DIR, read_only_mount, volume_mount};
use crate::blueprint::units::Duration;
use crate::blueprint::{ItemRef, PostgresRole, fence, names, raw};
use crate::plan::calls;
use crate::render::Jobs;
use crate::render::kubernetes::common;
use crate::render::kubernetes::fence::{FenceObjects, GuardedDatabase, GuardedPool};
use crate::render::kubernetes::stores;
use crate::render::open_files;
use crate::render::patroni::{dcs, versions};

/// The time for which a Service may still route to a terminating pod.
const ENDPOINT_REMOVAL_SECONDS: u64 = 10;

#[derive(Serialize)]
struct PgbouncerObjects {
    pool: String,
    replicas: u32,
    image: String,
    command: Vec<String>,
    port: u16,
    traffic_distribution: Option<&'static str>,
    config: String,
    digest: String,
    grace: u64,
    pre_stop: Value,
    tolerations: Value,
    spread: Value,
    resources: Value,
    mounts: Vec<Value>,
    volumes: Vec<Value>,
    exporter: Option<PgbouncerExporter>,
    fence: Option<FenceObjects>,
    policy: Value,
    monitor: Option<Value>,
}

#[derive(Serialize)]
struct PgbouncerExporter {
    image: String,
    args: Vec<String>,
    env: Vec<Value>,
    port: u16,
}

#[derive(Serialize)]
struct PgbouncerIni {
    database: String,
    writer: String,
    writer_is_remote: bool,
    /// Whether the pool must itself close the writer's connections that reach a standby. A router does that for it.
    leaves_standbys: bool,
    replicas: String,
    postgres_port: u16,
    port: u16,
    users_key: &'static str,
    monitoring: &'static str,
    mode: raw::PoolMode,
    size: u32,
    clients: u32,
    /// Without this limit, a driver's prepared statements are missing on the next server connection.
    prepared: Option<u32>,
    certificates: Option<&'static str>,
}

#[derive(Serialize)]
struct StopScript {
    deregister_seconds: u64,
    drain_seconds: u64,
}

/// The file of the pool, where there is one.
pub(super) fn render_file(site: &PatroniPodSite<'_>, jobs: &mut Jobs<'_>) {
    let spec = &site.cluster.spec;
    if !site.cluster.has_pool() {
        return;
    }
    let Some(image) = &spec.pool.image else { return };
    let pool = names::postgres_pool(&site.cluster.name);
    let config = jobs.render_fragment("patroni/kubernetes/pgbouncer.ini.tera", &pgbouncer_context(site));
    let finish = longest_call(site).secs() + 5;
    let stop = StopScript {
        deregister_seconds: ENDPOINT_REMOVAL_SECONDS,
        drain_seconds: finish,
    };
    let mut mounts = vec![
        read_only_mount("config", "/etc/pgbouncer"),
        read_only_mount("users", "/etc/pgbouncer-users"),
        volume_mount("tmp", "/tmp"),
    ];
    let users = site.cluster.credentials.application.secret.as_str();
    let mut volumes = vec![
        json!({"name": "config", "configMap": {"name": pool}}),
        json!({
            "name": "users",
            "secret": {
                "secretName": users,
                "defaultMode": 0o440,
                "items": [{"key": names::POOL_USERS, "path": names::POOL_USERS}]
            }
        }),
        json!({"name": "tmp", "emptyDir": {}}),
    ];
    if let Some(secret) = site.tls_secret() {
        mounts.push(read_only_mount("tls", TLS_DIR));
        volumes.push(site::secret_volume("tls", &secret));
    }
    let exporter = site
        .exporters()
        .and_then(|e| e.pgbouncer.as_ref())
        .map(|image| exporter_sidecar(site, image));
    let fence = guarded_database(site).build_fence(jobs);
    let ports = [
        exporter.as_ref().map(|_| "metrics"),
        fence.as_ref().map(|_| fence::SIDECAR),
    ];
    let metrics: Vec<(&str, bool)> = ports.into_iter().flatten().map(|port| (port, false)).collect();
    let mut command = open_files::raise_limit_for(&spec.pool);
    command.extend(site::with_certificate_reload(
        site,
        jobs,
        Reload::Hangup,
        &["pgbouncer", "/etc/pgbouncer/pgbouncer.ini"],
    ));
    let context = PgbouncerObjects {
        replicas: spec.pool.replicas,
        image: site.blueprint.image_in(site.region, image.as_str()),
        command,
        port: spec.pool.port,
        traffic_distribution: common::pool_distribution(site.blueprint, site.region, site.cluster),
        digest: site::config_digest(&config),
        config,
        grace: ENDPOINT_REMOVAL_SECONDS + finish,
        pre_stop: site::shell_hook(&jobs.render_fragment("patroni/kubernetes/pgbouncer-stop.sh.tera", &stop)),
        tolerations: common::node_loss_tolerations(Duration::from_secs(30)),
        spread: site.stateless_spread(PatroniPart::Pool),
        resources: stores::resource_requirements(&spec.pool.resources),
        mounts,
        volumes,
        policy: site.network_policy(&pool, PatroniPart::Pool),
        monitor: site.pod_monitor(&pool, PatroniPart::Pool, &metrics),
        fence,
        exporter,
        pool,
    };
    site.push(jobs, PatroniPart::Pool, "patroni/kubernetes/pool.yaml.tera", context);
}

pub(super) fn guarded_database<'a>(site: &PatroniPodSite<'a>) -> GuardedDatabase<'a> {
    GuardedDatabase {
        blueprint: site.blueprint,
        cluster: site.cluster,
        region: site.region,
        pool: site.cluster.has_pool().then_some(GuardedPool {
            writer: &site.cluster.primary_region,
            socket: ("tmp", ""),
            port: site.cluster.spec.pool.port,
        }),
    }
}

/// The longest call of a client through the pool; 30 s where none is stated.
fn longest_call(site: &PatroniPodSite<'_>) -> Duration {
    let callers = calls::find_callers(site.blueprint, &ItemRef::Postgres(&site.cluster.name).to_string());
    callers
        .iter()
        .filter_map(|(_, need)| need.spec.timeout)
        .max()
        .unwrap_or(Duration::from_secs(30))
}

fn exporter_sidecar(site: &PatroniPodSite<'_>, image: &raw::Image) -> PgbouncerExporter {
    let mode = if site.cluster.spec.tls().is_some() {
        "require"
    } else {
        "disable"
    };
    let address = format!(
        "host=127.0.0.1 port={} user={} dbname=pgbouncer sslmode={mode}",
        site.cluster.spec.pool.port,
        dcs::MONITORING
    );
    PgbouncerExporter {
        image: site.blueprint.image_in(site.region, image.as_str()),
        args: vec![
            format!("--web.listen-address=:{}", names::PORT_PGBOUNCER_EXPORTER),
            format!("--pgBouncer.connectionString={address}"),
        ],
        env: vec![site::env_from_secret(
            "PGPASSWORD",
            &site.cluster.credentials.monitoring,
        )],
        port: names::PORT_PGBOUNCER_EXPORTER,
    }
}

/// The primary's endpoint, if it is in another region.
fn remote_primary(site: &PatroniPodSite<'_>) -> Option<String> {
    if site.role == PostgresRole::Primary {
        None
    } else {
        site.cluster.endpoint(&site.cluster.primary_region)
    }
}

fn pgbouncer_context(site: &PatroniPodSite<'_>) -> PgbouncerIni {
    let spec = &site.cluster.spec;
    let remote_writer = remote_primary(site);
    PgbouncerIni {
        database: site.cluster.database.clone(),
        writer_is_remote: remote_writer.is_some(),
        leaves_standbys: (site.role == PostgresRole::Primary || remote_writer.is_some()) && !site.cluster.has_router(),
        writer: remote_writer.unwrap_or_else(|| site.object.clone()),
        replicas: names::postgres_replicas(&site.cluster.name),
        postgres_port: spec.ports.postgres,
        port: spec.pool.port,
        users_key: names::POOL_USERS,
        monitoring: dcs::MONITORING,
        mode: spec.pool.mode(),
        size: spec.pool.size(),
        clients: spec.pool.clients,
        prepared: versions::prepared_statements(site.cluster),
        certificates: site.certificate_directory(),
    }
}

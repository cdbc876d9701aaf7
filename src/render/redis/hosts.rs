//! Redis Cluster on hosts: redis.conf and a systemd unit for each node, the scripts, and what to do in which order.

use serde::Serialize;

use super::layout::RedisLayout;
use super::secrets::{RedisAclContext, acl_context};
use super::settings::{
    EXPORTER_FILE, MONITOR_USER, NodeSecretPaths, RedisTlsFiles, SECRETS_FILE, redis_conf, restart_delay, tls_files,
};
use super::site::RedisSite;
use super::{backup, scripts, sentinel};
use crate::blueprint::placement::{Node, Sentinel, majority};
use crate::blueprint::raw::RedisBackup;
use crate::blueprint::{Redis, names};
use crate::plan::Program;
use crate::plan::address::host_port;
use crate::render::calendar::on_calendar;
use crate::render::{ArtifactKind, Jobs};

/// All files of a cluster on hosts in a region.
pub(super) fn render_files(site: &RedisSite<'_>, layout: &RedisLayout, jobs: &mut Jobs<'_>) {
    let redis = site.redis;
    let nodes = site.blueprint.redis_nodes(redis, site.region);
    for node in &nodes {
        let files = secret_paths(redis, node);
        let conf = redis_conf(site.blueprint, redis, node, files);
        site.push(
            jobs,
            &format!("{}/redis.conf", node.name),
            ArtifactKind::Redis,
            "redis/node.redis.tera",
            &conf,
        );
        let unit = format!("{}/{}.service", node.name, Program::Redis.unit(&redis.name));
        site.push(
            jobs,
            &unit,
            ArtifactKind::Systemd,
            "redis/redis.service.tera",
            &node_unit(redis, node),
        );
        let unit = format!("{}/{}.service", node.name, Program::RedisExporter.unit(&redis.name));
        site.push(
            jobs,
            &unit,
            ArtifactKind::Systemd,
            "redis/exporter.service.tera",
            &exporter_unit(redis, node),
        );
    }
    let Some(first) = nodes.first() else { return };
    let password_file = format!("{}/{}", first.config, redis.operator.key);
    let certificates = redis
        .spec
        .tls()
        .and_then(|t| t.certificates.as_ref())
        .map(ToString::to_string);
    let tls = tls_files(redis, certificates.as_deref().unwrap_or_default());
    let script = scripts::script_context(redis, layout, tls, password_file);
    if redis.spec.is_sentinel() {
        sentinel::render_files(site, layout, &script, jobs);
    } else {
        for (file, template) in [
            ("bootstrap.sh", "redis/bootstrap.sh.tera"),
            ("failback.sh", "redis/failback.sh.tera"),
            ("prepare.sh", "redis/prepare.sh.tera"),
        ] {
            site.push(jobs, file, ArtifactKind::Shell, template, &script);
        }
        if redis.spec.backup.is_some() {
            let context = backup::restore_script(redis, script.clone());
            site.push(
                jobs,
                "restore.sh",
                ArtifactKind::Shell,
                "redis/restore.sh.tera",
                &context,
            );
        }
    }
    super::roll::render_scripts(site, &script, Some(&first.config), jobs);
    super::upkeep::render_restart_script(site, &script, jobs);
    if redis.spec.tls().is_some() {
        site.push(
            jobs,
            "certificates.sh",
            ArtifactKind::Shell,
            "redis/certificates.sh.tera",
            &script,
        );
    }
    if let Some(spec) = &redis.spec.backup {
        render_backup(site, spec, script, jobs);
    }
    let readme = readme_context(site, layout, &nodes);
    site.push(
        jobs,
        super::setup::SYSCTL,
        ArtifactKind::Text,
        "redis/sysctl.txt.tera",
        &readme,
    );
    if redis.spec.auth.enabled {
        site.push(
            jobs,
            "secrets.sh",
            ArtifactKind::Shell,
            "redis/secrets.sh.tera",
            &readme.secrets,
        );
    }
    let page = if redis.spec.is_sentinel() {
        "redis/sentinel/hosts.md.tera"
    } else {
        "redis/hosts.md.tera"
    };
    site.render_pages(jobs, page, &readme);
}

fn secret_paths(redis: &Redis, node: &Node) -> NodeSecretPaths {
    let certificates = redis
        .spec
        .tls()
        .and_then(|t| t.certificates.as_ref())
        .map(ToString::to_string);
    NodeSecretPaths {
        users: format!("{}/{}", node.config, redis.users.key),
        secrets: format!("{}/{SECRETS_FILE}", node.config),
        tls: tls_files(redis, certificates.as_deref().unwrap_or_default()),
    }
}

#[derive(Debug, Serialize)]
struct RedisNodeUnit {
    cluster: String,
    node: String,
    account: String,
    config: String,
    data: String,
    restart: u64,
    delayed: bool,
    sentinel: bool,
}

fn node_unit(redis: &Redis, node: &Node) -> RedisNodeUnit {
    let delay = restart_delay(redis);
    RedisNodeUnit {
        cluster: redis.name.clone(),
        node: node.name.clone(),
        account: redis.spec.account.clone(),
        config: node.config.clone(),
        data: node.data.clone(),
        restart: delay.unwrap_or(1),
        delayed: delay.is_some(),
        sentinel: redis.spec.is_sentinel(),
    }
}

#[derive(Debug, Serialize)]
struct ExporterUnit {
    cluster: String,
    node: String,
    account: String,
    unit: String,
    listen: String,
    target: String,
    user: Option<&'static str>,
    environment: Option<String>,
    tls: Option<RedisTlsFiles>,
}

fn exporter_unit(redis: &Redis, node: &Node) -> ExporterUnit {
    let address = node.address.clone().unwrap_or_default();
    let scheme = if redis.spec.tls().is_some() { "rediss" } else { "redis" };
    let auth = redis.spec.auth.enabled;
    ExporterUnit {
        cluster: redis.name.clone(),
        node: node.name.clone(),
        account: redis.spec.account.clone(),
        unit: format!("{}.service", Program::Redis.unit(&redis.name)),
        listen: host_port(&address, node.ports.exporter),
        target: format!("{scheme}://{}", host_port(&address, node.ports.redis)),
        user: auth.then_some(MONITOR_USER),
        environment: auth.then(|| format!("{}/{EXPORTER_FILE}", node.config)),
        tls: secret_paths(redis, node).tls,
    }
}

/// The unit and the timer of the backup.
#[derive(Debug, Serialize)]
struct BackupUnit {
    sentinel: bool,
    cluster: String,
    account: String,
    script: String,
    environment: String,
    written: String,
    calendar: Vec<String>,
}

/// Script, unit and timer of the backup: for one machine that reaches all nodes.
fn render_backup(site: &RedisSite<'_>, spec: &RedisBackup, script: scripts::RedisScript, jobs: &mut Jobs<'_>) {
    let redis = site.redis;
    let name = Program::RedisBackup.unit(&redis.name);
    let config = site
        .blueprint
        .redis_nodes(redis, site.region)
        .first()
        .map(|node| node.config.clone())
        .unwrap_or_default();
    let unit = BackupUnit {
        sentinel: redis.spec.is_sentinel(),
        cluster: redis.name.clone(),
        account: redis.spec.account.clone(),
        script: format!("{config}/backup.sh"),
        environment: format!("{config}/backup.env"),
        written: spec.snapshot.to_string(),
        calendar: on_calendar(&spec.snapshot, &[]),
    };
    site.push(
        jobs,
        "backup.sh",
        ArtifactKind::Shell,
        "redis/backup.sh.tera",
        &backup::backup_script(site, spec, script),
    );
    site.push(
        jobs,
        &format!("{name}.service"),
        ArtifactKind::Systemd,
        "redis/backup.service.tera",
        &unit,
    );
    site.push(
        jobs,
        &format!("{name}.timer"),
        ArtifactKind::Systemd,
        "redis/backup.timer.tera",
        &unit,
    );
}

#[derive(Debug, Serialize)]
struct RedisHostReadme {
    layout: RedisLayout,
    unit: String,
    exporter_unit: String,
    account: String,
    auth: bool,
    secrets: RedisAclContext,
    logins: Option<super::logins::RedisLoginsSection>,
    tls: Option<String>,
    nodes: Vec<RedisHostRow>,
    memory: String,
    machine: String,
    failover: String,
    persisted: bool,
    sentinels: Vec<SentinelRow>,
    majority: usize,
    sentinel_unit: String,
    sentinel_state: &'static str,
    node_timeout: String,
    failover_timeout: String,
    state: String,
    backup: Option<BackupNeeds>,
}

/// The README's backup section.
#[derive(Debug, Serialize)]
struct BackupNeeds {
    unit: String,
    config: String,
    schedule: String,
    variables: Vec<backup::RedisBackupSecret>,
    directories: Vec<String>,
}

/// A host and its directories.
#[derive(Debug, Serialize)]
struct RedisHostRow {
    name: String,
    address: String,
    config: String,
    data: String,
    port: u16,
    bus: u16,
    exporter: u16,
}

#[derive(Debug, Serialize)]
struct SentinelRow {
    name: String,
    address: String,
    config: String,
    data: String,
    port: u16,
}

fn sentinel_row(sentinel: Sentinel) -> SentinelRow {
    let address = sentinel.address.unwrap_or_default();
    SentinelRow {
        name: sentinel.name,
        address,
        config: sentinel.config,
        data: sentinel.data,
        port: sentinel.port,
    }
}

fn readme_context(site: &RedisSite<'_>, layout: &RedisLayout, nodes: &[Node]) -> RedisHostReadme {
    let redis = site.redis;
    let host = |node: &Node| RedisHostRow {
        name: node.name.clone(),
        address: node.address.clone().unwrap_or_default(),
        config: node.config.clone(),
        data: node.data.clone(),
        port: node.ports.redis,
        bus: node.bus_port(),
        exporter: node.ports.exporter,
    };
    RedisHostReadme {
        layout: layout.clone(),
        unit: format!("{}.service", Program::Redis.unit(&redis.name)),
        exporter_unit: format!("{}.service", Program::RedisExporter.unit(&redis.name)),
        account: redis.spec.account.clone(),
        auth: redis.spec.auth.enabled,
        secrets: acl_context(site),
        logins: super::logins::readme_section(site),
        tls: redis
            .spec
            .tls()
            .and_then(|t| t.certificates.as_ref())
            .map(ToString::to_string),
        nodes: nodes.iter().map(host).collect(),
        memory: redis.spec.memory.to_string(),
        machine: format!("{} MiB", redis.spec.memory.mebibytes() * 5 / 3),
        failover: redis.failover_bound().to_string(),
        persisted: restart_delay(redis).is_none(),
        majority: majority(layout.sentinels.len()),
        sentinels: site
            .blueprint
            .redis_sentinels(redis, site.region)
            .into_iter()
            .map(sentinel_row)
            .collect(),
        sentinel_unit: format!("{}.service", Program::Sentinel.unit(&redis.name)),
        node_timeout: redis.spec.node_timeout().to_string(),
        failover_timeout: redis
            .spec
            .sentinel
            .clone()
            .unwrap_or_default()
            .failover_timeout
            .to_string(),
        state: sentinel::NODE_STATE.to_owned(),
        sentinel_state: sentinel::SENTINEL_STATE,
        backup: redis.spec.backup.as_ref().map(|spec| BackupNeeds {
            unit: names::redis_backup(&redis.name),
            config: nodes.first().map(|node| node.config.clone()).unwrap_or_default(),
            schedule: spec.snapshot.to_string(),
            variables: backup::secret_variables(site, spec),
            directories: backup::local_directories(site, spec),
        }),
    }
}

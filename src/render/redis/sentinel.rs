//! The additional files of Redis under Sentinel, on hosts and in pods. Each node and sentinel has a start script that
//! keeps the current roles: both rewrite their configuration, and a rendered file must never undo a failover.

use serde::Serialize;
use sha2::{Digest, Sha256};

use super::layout::{RedisLayout, advertised_host};
use super::pods::{CERTIFICATES_DIR, RUN_DIR, SECRETS_DIR};
use super::scripts::RedisScript;
use super::settings::{
    OPERATOR_USER, REPLICATION_USER, RedisTlsFiles, SECRETS_FILE, SENTINEL_USER, restart_delay, tls_files,
};
use super::site::RedisSite;
use crate::blueprint::Redis;
use crate::blueprint::placement::{Node, Sentinel, majority};
use crate::plan::Program;
use crate::render::{ArtifactKind, Jobs};

/// The file that a node starts with: redis.conf plus its current role.
pub(super) const NODE_STATE: &str = "redis-state.conf";
/// The file that a sentinel starts with: sentinel.conf and what it learned.
pub(super) const SENTINEL_STATE: &str = "sentinel-state.conf";
/// The included file with the passwords of a sentinel.
pub(super) const SENTINEL_SECRETS: &str = "sentinel-secrets.conf";

/// The start script of a node's pod.
pub(super) const POD_START: &str = "redis/sentinel/pod-start.sh.tera";
/// sentinel.conf.
pub(super) const CONFIGURATION: &str = "redis/sentinel/sentinel.redis.tera";
/// The start script of a sentinel.
pub(super) const START: &str = "redis/sentinel/sentinel-start.sh.tera";

struct SentinelSecretPaths {
    /// The directory of the secret files that are supplied.
    provided: String,
    /// The directory of the files derived from them: by the start script in a pod, by operators on hosts.
    generated: String,
    tls: Option<RedisTlsFiles>,
    /// Whether it is a pod.
    pod: bool,
}

impl SentinelSecretPaths {
    fn for_host(redis: &Redis, config: &str) -> Self {
        let directory = redis
            .spec
            .tls()
            .and_then(|t| t.certificates.as_ref())
            .map(ToString::to_string);
        let tls = tls_files(redis, &directory.unwrap_or_default());
        Self {
            provided: config.to_owned(),
            generated: config.to_owned(),
            tls,
            pod: false,
        }
    }

    fn for_pod(redis: &Redis) -> Self {
        Self {
            provided: SECRETS_DIR.to_owned(),
            generated: RUN_DIR.to_owned(),
            tls: tls_files(redis, CERTIFICATES_DIR),
            pod: true,
        }
    }
}

#[derive(Debug, Serialize)]
struct SentinelAddress {
    host: String,
    port: u16,
}

#[derive(Debug, Serialize)]
struct NodeStartScript {
    node: String,
    cluster: String,
    state: String,
    config_file: String,
    self_address: String,
    auth: bool,
    password_file: String,
    replication_user: &'static str,
    tls: Option<RedisTlsFiles>,
    majority: usize,
    sentinels: Vec<SentinelAddress>,
    /// The included file with the password of replication.
    secrets: String,
    restart_delay: Option<u64>,
}

#[derive(Debug, Serialize)]
struct SentinelContext {
    name: String,
    cluster: String,
    zone: String,
    bind: String,
    announce: String,
    hostnames: bool,
    port: u16,
    tls: Option<RedisTlsFiles>,
    auth: bool,
    data: String,
    id: String,
    quorum: usize,
    unreachable_quorum: usize,
    count: usize,
    primary_host: String,
    primary_port: u16,
    declared: String,
    down_after: u64,
    failover_timeout: u64,
    user: &'static str,
    users: String,
    secrets: String,
    password_file: String,
    operator: &'static str,
    operator_password_file: String,
    state: String,
    config: String,
    config_file: String,
    account: String,
    others: Vec<SentinelAddress>,
    pod: bool,
    /// In a pod, the ten-second window (one of `slots`) in which this sentinel may restart, so that no two restart
    /// together.
    slot: usize,
    slots: usize,
}

#[derive(Debug, Serialize)]
struct SentinelRestoreScript<'a> {
    #[serde(flatten)]
    script: &'a RedisScript,
    account: &'a str,
    directories: Vec<NodeDataDir>,
    state_name: &'static str,
    append: bool,
}

/// The data directory of a node.
#[derive(Debug, Serialize)]
struct NodeDataDir {
    name: String,
    data: String,
}

/// The files of the nodes' starts, of every sentinel, and the scripts.
pub(super) fn render_files(site: &RedisSite<'_>, layout: &RedisLayout, script: &RedisScript, jobs: &mut Jobs<'_>) {
    let redis = site.redis;
    let nodes = site.blueprint.redis_nodes(redis, site.region);
    let sentinels = site.blueprint.redis_sentinels(redis, site.region);
    for node in &nodes {
        let start = start_context(
            site,
            node,
            &sentinels,
            SentinelSecretPaths::for_host(redis, &node.config),
        );
        let file = format!("{}/start.sh", node.name);
        site.push(jobs, &file, ArtifactKind::Shell, "redis/sentinel/start.sh.tera", &start);
    }
    for sentinel in &sentinels {
        let context = sentinel_context(
            site,
            layout,
            sentinel,
            &sentinels,
            SentinelSecretPaths::for_host(redis, &sentinel.config),
        );
        let unit = format!("{}.service", Program::Sentinel.unit(&redis.name));
        for (file, kind, template) in [
            ("sentinel.conf", ArtifactKind::Redis, CONFIGURATION),
            ("sentinel-start.sh", ArtifactKind::Shell, START),
            (
                unit.as_str(),
                ArtifactKind::Systemd,
                "redis/sentinel/sentinel.service.tera",
            ),
        ] {
            site.push(jobs, &format!("{}/{file}", sentinel.name), kind, template, &context);
        }
    }
    site.push(
        jobs,
        "bootstrap.sh",
        ArtifactKind::Shell,
        "redis/sentinel/bootstrap.sh.tera",
        script,
    );
    site.push(
        jobs,
        "failback.sh",
        ArtifactKind::Shell,
        "redis/sentinel/failback.sh.tera",
        script,
    );
    if redis.spec.backup.is_some() {
        let directories = nodes
            .into_iter()
            .map(|node| NodeDataDir {
                name: node.name,
                data: node.data,
            })
            .collect();
        let restore = SentinelRestoreScript {
            script,
            account: &redis.spec.account,
            directories,
            state_name: NODE_STATE,
            append: super::settings::restart_delay(redis).is_none(),
        };
        site.push(
            jobs,
            "restore.sh",
            ArtifactKind::Shell,
            "redis/sentinel/restore.sh.tera",
            &restore,
        );
    }
}

/// The parts of the ConfigMap of a node's pod, but for redis.conf: how it starts, and its sentinel.
pub(super) fn render_parts(site: &RedisSite<'_>, layout: &RedisLayout, node: &Node, jobs: &mut Jobs<'_>) {
    let redis = site.redis;
    let sentinels = site.blueprint.redis_sentinels(redis, site.region);
    let start = start_context(site, node, &sentinels, SentinelSecretPaths::for_pod(redis));
    jobs.part(part_name(&node.name, "start.sh"), POD_START, &start);
    let Some(sentinel) = sentinels.iter().find(|sentinel| sentinel.name == node.name) else {
        return;
    };
    let context = sentinel_context(site, layout, sentinel, &sentinels, SentinelSecretPaths::for_pod(redis));
    jobs.part(part_name(&node.name, "sentinel.conf"), CONFIGURATION, &context);
    jobs.part(part_name(&node.name, "sentinel-start.sh"), START, &context);
}

/// The settings that affect the start scripts and sentinel files but not redis.conf. A change makes the pod outdated.
pub(super) fn digest_inputs(redis: &Redis) -> impl Serialize {
    (
        redis.spec.ports.sentinel(),
        &redis.sentinel.key,
        &redis.sentinel_users.key,
        redis.spec.replicas_per_shard(),
    )
}

fn part_name(node: &str, file: &str) -> String {
    format!("{node}/{file}")
}

fn sentinel_addresses<'a>(site: &RedisSite<'_>, sentinels: impl Iterator<Item = &'a Sentinel>) -> Vec<SentinelAddress> {
    let to_address = |s: &Sentinel| SentinelAddress {
        host: advertised_host(site.blueprint, site.redis, &s.name, &s.address),
        port: s.port,
    };
    sentinels.map(to_address).collect()
}

fn start_context(
    site: &RedisSite<'_>,
    node: &Node,
    sentinels: &[Sentinel],
    paths: SentinelSecretPaths,
) -> NodeStartScript {
    let redis = site.redis;
    let own = advertised_host(site.blueprint, redis, &node.name, &node.address);
    NodeStartScript {
        node: node.name.clone(),
        cluster: redis.name.clone(),
        state: format!("{}/{NODE_STATE}", node.data),
        config_file: format!("{}/redis.conf", node.config),
        self_address: format!("{own} {}", node.ports.redis),
        auth: redis.spec.auth.enabled,
        password_file: format!("{}/{}", paths.provided, redis.replication.key),
        replication_user: REPLICATION_USER,
        tls: paths.tls,
        majority: majority(sentinels.len()),
        sentinels: sentinel_addresses(site, sentinels.iter()),
        secrets: format!("{}/{SECRETS_FILE}", paths.generated),
        restart_delay: restart_delay(redis),
    }
}

fn sentinel_context(
    site: &RedisSite<'_>,
    layout: &RedisLayout,
    sentinel: &Sentinel,
    all: &[Sentinel],
    paths: SentinelSecretPaths,
) -> SentinelContext {
    let redis = site.redis;
    let address = advertised_host(site.blueprint, redis, &sentinel.name, &sentinel.address);
    let primary = layout.nodes.first();
    let (declared, port) = primary.map_or((String::new(), 0), |node| (node.host.clone(), node.port));
    let own = redis.spec.sentinel.clone().unwrap_or_default();
    let named = |host: &str| host.parse::<std::net::IpAddr>().is_err();
    SentinelContext {
        name: sentinel.name.clone(),
        cluster: redis.name.clone(),
        zone: sentinel.zone.clone(),
        bind: if paths.pod {
            "* -::*".to_owned()
        } else {
            address.clone()
        },
        // One name among the addresses is enough for all to have to look names up.
        hostnames: layout.nodes.iter().any(|node| named(&node.host)) || layout.sentinels.iter().any(|s| named(&s.host)),
        announce: address,
        port: sentinel.port,
        tls: paths.tls,
        auth: redis.spec.auth.enabled,
        data: sentinel.data.clone(),
        id: sentinel_id(site, sentinel),
        quorum: majority(all.len()),
        unreachable_quorum: super::scripts::UNREACHABLE_QUORUM,
        count: all.len(),
        declared: format!("{declared} {port}"),
        primary_host: declared,
        primary_port: port,
        down_after: redis.spec.node_timeout().millis(),
        failover_timeout: own.failover_timeout.millis(),
        user: SENTINEL_USER,
        users: format!("{}/{}", paths.provided, redis.sentinel_users.key),
        secrets: format!("{}/{SENTINEL_SECRETS}", paths.generated),
        password_file: format!("{}/{}", paths.provided, redis.sentinel.key),
        operator: OPERATOR_USER,
        operator_password_file: format!("{}/{}", paths.provided, redis.operator.key),
        state: format!("{}/{SENTINEL_STATE}", sentinel.data),
        config: sentinel.config.clone(),
        config_file: format!("{}/sentinel.conf", sentinel.config),
        account: redis.spec.account.clone(),
        others: sentinel_addresses(site, all.iter().filter(|other| other.name != sentinel.name)),
        pod: paths.pod,
        // With ten seconds between two of them.
        slot: 2 * all
            .iter()
            .position(|other| other.name == sentinel.name)
            .unwrap_or_default(),
        slots: 2 * all.len(),
    }
}

/// Forty hexadecimal digits that are this sentinel's alone, and the same whenever they are rendered.
fn sentinel_id(site: &RedisSite<'_>, sentinel: &Sentinel) -> String {
    let text = format!(
        "{}/{}/{}/{}",
        site.blueprint.namespace, site.region.name, site.redis.name, sentinel.name
    );
    Sha256::digest(text.as_bytes())
        .iter()
        .take(20)
        .map(|byte| format!("{byte:02x}"))
        .collect()
}

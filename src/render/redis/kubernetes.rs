//! Redis on Kubernetes, as a cluster or under Sentinel: one zone-bound StatefulSet per node, a disruption budget per
//! shard, and the jobs.
//!
//! Each node has its own StatefulSet because one StatefulSet cannot pin pods to different zones, and surviving a zone
//! loss depends on the placement of primaries and replicas. Budgets are per shard because a whole zone is drained at
//! once. Every node's pod runs a sentinel: it can persist the current primary on the node's zonal volume, and losing a
//! node costs exactly one vote.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::layout::RedisLayout;
use super::pods::{
    CERTIFICATES_DIR, HANDOVER_WAIT, RUN_DIR, RedisJobSpec, SCRIPTS_DIR, SECRETS_DIR, USER, backup_pod, instance_name,
    job_pod, node_volumes, scripts_name,
};
use super::roll::{self, RedisNodeRevision, RedisRollScript};
use super::scripts::{RedisScript, script_context};
use super::settings::{
    MONITOR_USER, NodeSecretPaths, RedisConf, RedisTlsFiles, SECRETS_FILE, redis_conf, restart_delay, tls_files,
};
use super::site::RedisSite;
use super::{backup, logins, page, secrets, sentinel};
use crate::blueprint::cron::{Schedule, to_portable};
use crate::blueprint::placement::Node;
use crate::blueprint::raw::AppendFsync;
use crate::blueprint::raw::{self, DestinationKind};
use crate::blueprint::units::Duration;
use crate::blueprint::{Redis, names};
use crate::path;
use crate::plan::Kind;
use crate::plan::platform;
use crate::render::kubernetes::common::{self, ObjectIdentity, ObjectLabels};
use crate::render::kubernetes::flows;
use crate::render::{ArtifactKind, File, Jobs, engine};

/// The template of all objects of a cluster.
const TEMPLATE: &str = "redis/kubernetes.yaml.tera";
/// The start script of a Redis Cluster node.
const START: &str = "redis/start.sh.tera";
/// The part of the start scripts that loads modules. A replica must have those of its primary.
const MODULES: &str = "redis/modules.sh.tera";
/// The scripts that the bootstrap Job runs.
const BOOTSTRAP: &str = "redis/bootstrap.sh.tera";
const SENTINEL_BOOTSTRAP: &str = "redis/sentinel/bootstrap.sh.tera";
/// The label that says which node a pod is.
const NODE: &str = "hagen.dev/node";
#[derive(Serialize)]
struct RedisObjects {
    name: String,
    cluster: String,
    namespace: String,
    nodes_service: String,
    labels: ObjectLabels,
    selector: ObjectLabels,
    job_labels: ObjectLabels,
    job_selector: ObjectLabels,
    image: String,
    pull_secrets: Vec<Value>,
    priority_class: Option<String>,
    pod_security: Value,
    container_security: Value,
    tolerations: Value,
    sentinel: bool,
    port: u16,
    /// The port that nodes know each other by: of the bus, or of the sentinels.
    peer: RedisPeerPort,
    grace: u64,
    cpu: String,
    memory: String,
    memory_why: String,
    storage: String,
    storage_class: Option<String>,
    auth: bool,
    tls_secret: bool,
    scripts_name: String,
    nodes: Vec<NodeContext>,
    shards: Vec<ShardContext>,
    ingress: Vec<Value>,
    job_egress: Vec<Value>,
    exporter: Option<RedisExporterSidecar>,
    monitors: Vec<RedisPodMonitor>,
    bootstrap: String,
    bootstrap_pod: Value,
    failback: String,
    failback_pod: Value,
    backup: Option<BackupContext>,
}

/// A second port of every pod.
#[derive(Serialize)]
struct RedisPeerPort {
    name: &'static str,
    port: u16,
}

/// One node.
#[derive(Serialize)]
struct NodeContext {
    name: String,
    zone: String,
    /// Whether the pod asks for its zone.
    pinned: bool,
    shard: String,
    role: &'static str,
    labels: ObjectLabels,
    selector: ObjectLabels,
    shard_selector: ObjectLabels,
    volumes: Vec<Value>,
    digest: String,
    /// See [`rendered_digest`].
    rendered: String,
}

/// The budget of one shard.
#[derive(Serialize)]
struct ShardContext {
    name: String,
    selector: ObjectLabels,
}

/// The metrics exporter beside every node.
#[derive(Serialize)]
pub(super) struct RedisExporterSidecar {
    image: String,
    port: u16,
    env: Vec<Value>,
}

/// A PodMonitor.
#[derive(Serialize)]
pub(super) struct RedisPodMonitor {
    name: String,
    /// The exporter's target, if it is not its own node.
    target: Option<String>,
    /// Overrides the `job` label, if the rules do not select on the object's name.
    job: Option<&'static str>,
    labels: ObjectLabels,
    interval: String,
    region: String,
}

/// The backup.
#[derive(Serialize)]
pub(super) struct BackupContext {
    name: String,
    schedule: String,
    deadline: u64,
    annotations: Option<BTreeMap<&'static str, String>>,
    pod_labels: ObjectLabels,
    pod: Value,
    has_upload_container: bool,
}

/// Template context of the scripts in a pod.
#[derive(Serialize)]
struct PodScript {
    #[serde(flatten)]
    script: RedisScript,
    port: u16,
    config: String,
    secrets: String,
    replication_file: String,
    restart_delay: Option<u64>,
    scripts: &'static str,
    context: Option<String>,
    namespace: String,
    sentinel_port: u16,
    handover_wait: u64,
    /// The seconds for which a replica stays ready without a link to its primary.
    link_grace: u64,
    router: bool,
}

/// All files of a cluster on Kubernetes in a region.
pub(super) fn render_files(site: &RedisSite<'_>, layout: &RedisLayout, jobs: &mut Jobs<'_>) {
    let redis = site.redis;
    let nodes = site.blueprint.redis_nodes(redis, site.region);
    let certificates = tls_files(redis, CERTIFICATES_DIR);
    let password_file = format!("{SECRETS_DIR}/{}", redis.operator.key);
    let uses_sentinel = redis.spec.is_sentinel();
    let script = script_context(redis, layout, certificates.clone(), password_file);
    let own = pod_script(site, script.clone());
    let configurations: Vec<(String, RedisConf)> = nodes
        .iter()
        .map(|node| {
            (
                node.name.clone(),
                redis_conf(site.blueprint, redis, node, secret_paths(redis, &certificates)),
            )
        })
        .collect();
    let context = objects_context(site, &nodes, &configurations, &script);
    let path = format!("{}/kubernetes/{}.yaml", site.region.name, names::redis(&redis.name));
    jobs.push(
        File {
            path,
            kind: ArtifactKind::Kubernetes,
            region: Some(site.region),
            template: TEMPLATE,
            origins: site.origins(),
        },
        &context,
    );
    jobs.one_time(&context.bootstrap);
    for (node, configuration) in &configurations {
        jobs.part(node, "redis/node.redis.tera", configuration);
    }
    if uses_sentinel {
        nodes
            .iter()
            .for_each(|node| sentinel::render_parts(site, layout, node, jobs));
    } else {
        jobs.part("start.sh", START, &own);
    }
    let either = |cluster: &'static str, sentinel: &'static str| if uses_sentinel { sentinel } else { cluster };
    for (file, template) in [
        ("probe.sh", "redis/probe.sh.tera"),
        (
            "handover.sh",
            either("redis/handover.sh.tera", "redis/sentinel/handover.sh.tera"),
        ),
        ("bootstrap.sh", either(BOOTSTRAP, SENTINEL_BOOTSTRAP)),
        (
            "failback.sh",
            either("redis/failback.sh.tera", "redis/sentinel/failback.sh.tera"),
        ),
    ] {
        jobs.part(file, template, &own);
    }
    if let Some(spec) = &redis.spec.backup {
        jobs.part(
            "restore.sh",
            "redis/restore.sh.tera",
            &backup::restore_script(redis, script.clone()),
        );
        let backup_script = backup::backup_script(site, spec, script);
        backup::render_job_scripts(site, spec, "redis/backup.sh.tera", &backup_script, jobs);
    }
    logins::render_pod_script(site, jobs);
    logins::render_load_script(site, jobs);
    let roll_script = roll_context(redis, &own, &context);
    site.push(jobs, "roll.sh", ArtifactKind::Shell, "redis/roll.sh.tera", &roll_script);
    if redis.spec.backup.is_some() {
        let template = "redis/restore-all.sh.tera";
        site.push(jobs, "restore-all.sh", ArtifactKind::Shell, template, &roll_script);
    }
    roll::render_scripts(site, &own.script, None, jobs);
    if redis.spec.auth.enabled {
        site.push(
            jobs,
            "secrets.sh",
            ArtifactKind::Shell,
            "redis/secrets.sh.tera",
            &secrets::acl_context(site),
        );
    }
    let page = either("redis/kubernetes.md.tera", "redis/sentinel/kubernetes.md.tera");
    site.render_pages(jobs, page, &page::readme_context(site, layout));
}

fn roll_context<'a>(redis: &Redis, script: &'a PodScript, objects: &'a RedisObjects) -> RedisRollScript<'a, PodScript> {
    let revisions = objects.nodes.iter().map(|node| RedisNodeRevision {
        name: &node.name,
        rendered: &node.rendered,
    });
    let client = super::local_client(redis);
    let appends = redis.spec.persistence().append_fsync != AppendFsync::Never;
    RedisRollScript {
        script,
        revisions: revisions.collect(),
        selector: roll::selector_option(&objects.selector),
        job_selector: roll::selector_option(&objects.job_selector),
        scripts_name: &objects.scripts_name,
        bootstrap: &objects.bootstrap,
        storage: &objects.storage,
        storage_class: objects.storage_class.as_deref().unwrap_or_default(),
        list_nodes: format!("{client} cluster nodes"),
        count_keys: format!("{client} dbsize"),
        append: appends.then(|| format!("{client} config set appendonly yes && {client} info persistence")),
    }
}

pub(super) fn secret_paths(redis: &Redis, certificates: &Option<RedisTlsFiles>) -> NodeSecretPaths {
    NodeSecretPaths {
        users: format!("{SECRETS_DIR}/{}", redis.users.key),
        secrets: format!("{RUN_DIR}/{SECRETS_FILE}"),
        tls: certificates.clone(),
    }
}

fn pod_script(site: &RedisSite<'_>, script: RedisScript) -> PodScript {
    let redis = site.redis;
    PodScript {
        script,
        port: redis.spec.ports.redis,
        config: "/etc/redis/redis.conf".to_owned(),
        secrets: format!("{RUN_DIR}/{SECRETS_FILE}"),
        replication_file: format!("{SECRETS_DIR}/{}", redis.replication.key),
        restart_delay: restart_delay(redis),
        scripts: SCRIPTS_DIR,
        context: site.region.spec.kube_context.clone(),
        namespace: site.blueprint.namespace.clone(),
        sentinel_port: redis.spec.ports.sentinel(),
        handover_wait: HANDOVER_WAIT,
        // For ten timeouts, both a cluster and the sentinels still promote it (F-RD-23).
        link_grace: (10 * redis.spec.node_timeout().millis()).div_ceil(1000),
        router: site.blueprint.has_redis_router(redis),
    }
}

/// The port that nodes know each other by.
fn peer_port(redis: &Redis, nodes: &[Node]) -> RedisPeerPort {
    if redis.spec.is_sentinel() {
        return RedisPeerPort {
            name: "sentinel",
            port: redis.spec.ports.sentinel(),
        };
    }
    RedisPeerPort {
        name: "bus",
        port: nodes.first().map_or(0, Node::bus_port),
    }
}

fn objects_context(
    site: &RedisSite<'_>,
    nodes: &[Node],
    configurations: &[(String, RedisConf)],
    script: &RedisScript,
) -> RedisObjects {
    let blueprint = site.blueprint;
    let redis = site.redis;
    let region = site.region;
    let instance = instance_name(redis);
    let node_identity = ObjectIdentity::store("cache", "redis", &instance);
    let job = ObjectIdentity::store("job", "redis", &instance);
    let spec = &redis.spec;
    let (cpu, memory, memory_why) = node_resources(redis);
    let selector = common::pod_selector(blueprint, node_identity);
    let job_selector = common::pod_selector(blueprint, job);
    let backup = spec.backup.as_ref().map(|b| backup_context(site, b));
    let traffic = |kind| site.plan.traffic_of(&path!["redis", &redis.name], kind);
    let bootstrap_pod = job_pod(site, &RedisJobSpec::for_nodes(redis, "bootstrap.sh", "OnFailure"));
    let mut objects = RedisObjects {
        name: instance.clone(),
        cluster: redis.name.clone(),
        namespace: blueprint.namespace.clone(),
        nodes_service: names::redis_nodes(&redis.name),
        labels: common::object_labels(blueprint, region, node_identity),
        job_labels: common::object_labels(blueprint, region, job),
        image: site.blueprint.required_image_in(site.region, spec.image.as_ref()),
        pull_secrets: common::pull_secrets(blueprint),
        priority_class: spec
            .tier
            .as_ref()
            .map(|tier| names::priority_class(&blueprint.namespace, tier.as_str())),
        pod_security: common::pod_security(USER),
        container_security: common::container_security(),
        // A pod on a zonal volume has nowhere else to go (R-K8-27); its shard fails over without it. So it stays where
        // it is for the default 300 s, and a node that was only cut off keeps it.
        tolerations: common::node_loss_tolerations(Duration::from_secs(300)),
        sentinel: spec.is_sentinel(),
        port: spec.ports.redis,
        peer: peer_port(redis, nodes),
        // The handover, the last write to disk, and 30 s. Sentinel polls priorities only every ten seconds.
        grace: if spec.is_sentinel() { HANDOVER_WAIT + 30 } else { 30 } + 30 + redis.disk_transfer_time().secs(),
        cpu,
        memory,
        memory_why,
        storage: volume_size(redis),
        storage_class: spec
            .storage
            .as_ref()
            .and_then(|s| s.class.as_ref())
            .map(ToString::to_string),
        auth: spec.auth.enabled,
        tls_secret: spec.tls().is_some(),
        scripts_name: scripts_name(redis),
        nodes: node_contexts(site, nodes, configurations, &selector),
        shards: (0..spec.shards())
            .map(|shard| ShardContext {
                name: format!("{instance}-shard-{shard}"),
                selector: shard_selector(&selector, shard),
            })
            .collect(),
        ingress: flows::ingress_rules(blueprint, &traffic(Kind::RedisNode).inbound),
        job_egress: flows::egress_rules(blueprint, &traffic(Kind::Job).outbound),
        exporter: exporter_sidecar(site),
        monitors: pod_monitors(site),
        bootstrap: format!(
            "{instance}-bootstrap-{}",
            bootstrap_digest(&bootstrap_pod, &job_selector, script)
        ),
        bootstrap_pod,
        failback: names::redis_failback(&redis.name),
        failback_pod: job_pod(site, &RedisJobSpec::for_nodes(redis, "failback.sh", "Never")),
        backup,
        selector,
        job_selector,
    };
    let digests: Vec<String> = objects
        .nodes
        .iter()
        .map(|node| rendered_digest(&objects, node))
        .collect();
    for (node, digest) in objects.nodes.iter_mut().zip(digests) {
        node.rendered = digest;
    }
    objects
}

/// Identifies the pod template of a node. It leaves out the size of the volume, which roll.sh sets by itself.
fn rendered_digest(objects: &RedisObjects, node: &NodeContext) -> String {
    short_digest(&(
        (&objects.image, &objects.pull_secrets, &objects.priority_class),
        (&objects.cpu, objects.port, &objects.peer, &objects.exporter),
        (&node.labels, node.pinned, &node.volumes),
        (&node.digest, &objects.memory, objects.grace),
    ))
}

/// A Job cannot be changed, so another content is another name, and applying the same again does nothing.
fn bootstrap_digest(pod: &Value, labels: &ObjectLabels, script: &RedisScript) -> String {
    let read = if script.is_sentinel() {
        [
            SENTINEL_BOOTSTRAP,
            "redis/sentinel/common.sh.tera",
            "redis/common.sh.tera",
            "redis/members.sh.tera",
        ]
        .as_slice()
    } else {
        [
            BOOTSTRAP,
            "redis/cluster.sh.tera",
            "redis/common.sh.tera",
            "redis/members.sh.tera",
        ]
        .as_slice()
    };
    let own = |(path, _): &(&str, &str)| read.contains(path) || path.starts_with("shell/");
    short_digest(&(
        pod,
        labels,
        script,
        engine::embedded_templates().filter(own).collect::<Vec<_>>(),
    ))
}

/// Ten digits of the hash of something.
pub(super) fn short_digest(value: &impl Serialize) -> String {
    let text = serde_json::to_string(value).unwrap_or_default();
    Sha256::digest(text.as_bytes())
        .iter()
        .take(5)
        .map(|byte| format!("{byte:02x}"))
        .collect()
}

fn shard_selector(selector: &ObjectLabels, shard: u32) -> ObjectLabels {
    let mut labels = selector.clone();
    labels.insert(names::SHARD.to_owned(), shard.to_string());
    labels
}

fn node_contexts(
    site: &RedisSite<'_>,
    nodes: &[Node],
    configurations: &[(String, RedisConf)],
    selector: &ObjectLabels,
) -> Vec<NodeContext> {
    let redis = site.redis;
    // The templates that a pod starts from. A change to them makes the pod outdated.
    let read = if redis.spec.is_sentinel() {
        [
            "redis/node.redis.tera",
            sentinel::POD_START,
            sentinel::CONFIGURATION,
            sentinel::START,
            MODULES,
        ]
        .as_slice()
    } else {
        ["redis/node.redis.tera", START, MODULES].as_slice()
    };
    let starts: Vec<(&str, &str)> = engine::embedded_templates()
        .filter(|(path, _)| read.contains(path))
        .collect();
    let all = |node: &Node| {
        let instance = instance_name(redis);
        let mut labels = common::object_labels(
            site.blueprint,
            site.region,
            ObjectIdentity::store("cache", "redis", &instance),
        );
        labels.insert(names::SHARD.to_owned(), node.shard.to_string());
        labels.insert(names::ZONE.to_owned(), node.zone.clone());
        labels.insert(NODE.to_owned(), node.name.clone());
        labels
    };
    // Selectors are immutable, so they hold only labels that never change.
    let only = |node: &Node| {
        let mut labels = selector.clone();
        labels.insert(NODE.to_owned(), node.name.clone());
        labels
    };
    let to_context = |(node, (_, settings)): (&Node, &(String, RedisConf))| NodeContext {
        name: node.name.clone(),
        zone: node.zone.clone(),
        pinned: site.blueprint.has_zone_labels(site.region),
        shard: node.shard.to_string(),
        role: super::settings::declared_role(node),
        labels: all(node),
        selector: only(node),
        volumes: node_volumes(redis, node),
        shard_selector: shard_selector(selector, node.shard),
        rendered: String::new(),
        digest: if redis.spec.is_sentinel() {
            short_digest(&(settings, &starts, sentinel::digest_inputs(redis)))
        } else {
            short_digest(&(settings, &starts))
        },
    };
    nodes.iter().zip(configurations).map(to_context).collect()
}

/// CPU and memory of a node: `maxmemory` is at most 0.6 of the limit (R-RD-15).
pub(super) fn node_resources(redis: &Redis) -> (String, String, String) {
    let resources = redis.spec.node_resources();
    let cpu = resources.cpu.to_string();
    if redis.spec.written_resources().memory.is_some() {
        return (cpu, resources.memory.to_string(), "set in the blueprint".to_owned());
    }
    let why = format!(
        "maxmemory {} / 0.6: headroom for copy-on-write during a fork (R-RD-15)",
        redis.spec.memory
    );
    (cpu, format!("{}Mi", resources.memory.mebibytes()), why)
}

/// The size of a volume.
pub(super) fn volume_size(redis: &Redis) -> String {
    let size = Redis::volume_size(&redis.spec);
    if redis.spec.storage.is_some() {
        size.to_string()
    } else {
        format!("{}Mi", size.mebibytes())
    }
}

pub(super) fn exporter_sidecar(site: &RedisSite<'_>) -> Option<RedisExporterSidecar> {
    let spec = &site.redis.spec;
    let image = site.blueprint.spec.prometheus()?.exporters.redis.as_ref()?;
    let scheme = if spec.tls().is_some() { "rediss" } else { "redis" };
    let plain = |name: &str, value: String| json!({"name": name, "value": value});
    let mut env = vec![
        plain("REDIS_ADDR", format!("{scheme}://localhost:{}", spec.ports.redis)),
        plain("REDIS_EXPORTER_WEB_LISTEN_ADDRESS", format!(":{}", spec.ports.exporter)),
    ];
    if spec.auth.enabled {
        let reference = &site.redis.monitoring;
        env.push(plain("REDIS_USER", MONITOR_USER.to_owned()));
        env.push(json!({
            "name": "REDIS_PASSWORD",
            "valueFrom": {"secretKeyRef": {"name": reference.secret.as_str(), "key": reference.key}}
        }));
    }
    if let Some(files) = tls_files(site.redis, CERTIFICATES_DIR) {
        env.push(plain("REDIS_EXPORTER_TLS_CA_CERT_FILE", files.ca));
        env.push(plain("REDIS_EXPORTER_TLS_CLIENT_CERT_FILE", files.cert));
        env.push(plain("REDIS_EXPORTER_TLS_CLIENT_KEY_FILE", files.key));
        // The certificate names the node, not `localhost`.
        env.push(plain("REDIS_EXPORTER_SKIP_TLS_VERIFICATION", "true".to_owned()));
    }
    Some(RedisExporterSidecar {
        image: site.blueprint.image_in(site.region, image.as_str()),
        port: spec.ports.exporter,
        env,
    })
}

/// Scrapes each node's exporter, once for the node and once for its sentinel. The metric names overlap, so they get the
/// same `job` labels as on hosts.
pub(super) fn pod_monitors(site: &RedisSite<'_>) -> Vec<RedisPodMonitor> {
    if exporter_sidecar(site).is_none() {
        return Vec::new();
    }
    let Some(monitoring) = site.blueprint.spec.prometheus() else {
        return Vec::new();
    };
    if !platform::has_operator(site.blueprint) {
        return Vec::new();
    }
    let instance = instance_name(site.redis);
    let labels = common::object_labels(
        site.blueprint,
        site.region,
        ObjectIdentity::store("cache", "redis", &instance),
    );
    let monitor = |name: String, target: Option<String>| RedisPodMonitor {
        name,
        target,
        job: None,
        labels: common::monitor_labels(site.blueprint, &labels),
        interval: monitoring.interval.go(),
        region: site.region.name.clone(),
    };
    let mut all = vec![monitor(instance.clone(), None)];
    if site.redis.spec.is_sentinel() {
        if let Some(first) = all.first_mut() {
            first.job = Some(names::JOB_REDIS);
        }
        let name = names::redis_sentinels(&site.redis.name);
        all.push(RedisPodMonitor {
            job: Some(names::JOB_SENTINEL),
            ..monitor(name, Some(site.redis.sentinel_beside()))
        });
    }
    all
}

pub(super) fn backup_context(site: &RedisSite<'_>, spec: &raw::RedisBackup) -> BackupContext {
    let redis = site.redis;
    let reference =
        |secret: &raw::SecretRef| json!({"secretKeyRef": {"name": secret.secret.as_str(), "key": secret.key}});
    let env: Vec<Value> = backup::secret_variables(site, spec)
        .iter()
        .map(|s| json!({"name": s.variable, "valueFrom": reference(&s.reference)}))
        .collect();
    let mut annotations = BTreeMap::new();
    let instance = instance_name(redis);
    let mut pod_labels = common::object_labels(
        site.blueprint,
        site.region,
        ObjectIdentity::store("job", "redis", &instance),
    );
    for (_, destination) in backup::named_destinations(site, spec) {
        let Some(identity) = &destination.workload_identity else {
            continue;
        };
        let key = match destination.kind {
            DestinationKind::S3 => "eks.amazonaws.com/role-arn",
            DestinationKind::Gcs => "iam.gke.io/gcp-service-account",
            DestinationKind::AzureBlob => {
                pod_labels.insert("azure.workload.identity/use".to_owned(), "true".to_owned());
                "azure.workload.identity/client-id"
            }
            DestinationKind::Directory => continue,
        };
        annotations.insert(key, identity.clone());
    }
    let name = names::redis_backup(&redis.name);
    let image = spec.image.as_ref().or(redis.spec.image.as_ref());
    let run = RedisJobSpec {
        script: "backup.sh",
        restart: "Never",
        image: image.map(ToString::to_string).unwrap_or_default(),
        account: Some(name.clone()),
        env,
        // Every shard at once, and one of them encrypted beside it.
        scratch: format!(
            "{}Mi",
            redis.spec.memory.mebibytes() * u64::from(redis.spec.shards() + 1)
        ),
    };
    // In time for the next run.
    let gap = Schedule::parse(spec.snapshot.as_str())
        .ok()
        .and_then(|schedule| schedule.longest_gap());
    BackupContext {
        pod: backup_pod(site, &run, spec.upload_image.as_ref().map(raw::Image::as_str)),
        has_upload_container: spec.upload_image.is_some(),
        name,
        schedule: to_portable(spec.snapshot.as_str()),
        deadline: gap.map_or(24 * 3600, |gap| (gap.secs() * 9 / 10).clamp(60, 24 * 3600)),
        annotations: (!annotations.is_empty()).then_some(annotations),
        pod_labels,
    }
}

//! A standalone Redis on Kubernetes: a StatefulSet if it has a volume, and otherwise a Deployment.
//!
//! Only a Deployment replaces the pod of an unreachable node by itself. Neither workload asks for a zone, so no edit of
//! the zones can separate the server from its volume.

use serde::Serialize;
use serde_json::{Value, json};

use super::backup::{self, RedisBackupScript};
use super::kubernetes::{self, BackupContext, RedisExporterSidecar, RedisPodMonitor, short_digest};
use super::layout::{LayoutNode, RedisLayout};
use super::pods::{CERTIFICATES_DIR, SECRETS_DIR, USER, node_volumes, scripts_name};
use super::scripts::script_context;
use super::settings::{redis_conf, tls_files};
use super::site::RedisSite;
use super::{logins, roll, secrets};
use crate::blueprint::placement::Node;
use crate::blueprint::raw::AppendFsync;
use crate::blueprint::redis_topology::{EPHEMERAL_TOLERATION, SERVER_LABEL};
use crate::blueprint::service::DEFAULT_TOLERATION;
use crate::blueprint::{Redis, names};
use crate::path;
use crate::plan::{Kind, platform};
use crate::render::kubernetes::common::{self, ObjectIdentity, ObjectLabels};
use crate::render::kubernetes::flows;
use crate::render::{ArtifactKind, File, Jobs};

const CONFIGURATION: &str = "redis/standalone/server.redis.tera";

/// Template context of the objects, the scripts, the README and the runbooks.
#[derive(Serialize)]
struct StandaloneServer<'a> {
    #[serde(flatten)]
    pod: StandalonePod,
    /// Identifies the pod template. It leaves out the size of the volume, which roll.sh sets by itself.
    rendered: String,
    /// Tells the templates that all topologies share which one this is.
    standalone: bool,
    layout: &'a RedisLayout,
    name: String,
    cluster: &'a str,
    region: &'a str,
    namespace: &'a str,
    context: Option<&'a str>,
    kubectl: String,
    /// The workload as kubectl names it.
    workload: String,
    nodes_service: String,
    scripts_name: String,
    labels: ObjectLabels,
    /// Selects the pods of this Redis, including those of an earlier topology.
    selector: ObjectLabels,
    selector_option: String,
    server_selector: ObjectLabels,
    job_labels: ObjectLabels,
    job_selector: ObjectLabels,
    ingress: Vec<Value>,
    job_egress: Vec<Value>,
    /// The name of the Secret with the certificate.
    tls: Option<String>,
    volume: Option<StandaloneVolume>,
    /// `maxmemory`, in bytes.
    max_memory: u64,
    logins: Option<logins::RedisLoginsSection>,
    crash_loss: &'static str,
    backup: Option<BackupContext>,
    monitors: Vec<RedisPodMonitor>,
}

/// The values of the pod template.
#[derive(Serialize)]
struct StandalonePod {
    server_labels: ObjectLabels,
    /// Identifies the settings in redis.conf.
    digest: String,
    image: String,
    pull_secrets: Vec<Value>,
    priority_class: Option<String>,
    pod_security: Value,
    container_security: Value,
    tolerations: Value,
    grace: u64,
    port: u16,
    env: Vec<Value>,
    cpu: String,
    memory: String,
    memory_why: String,
    auth: bool,
    tls_secret: bool,
    volumes: Vec<Value>,
    exporter: Option<RedisExporterSidecar>,
}

#[derive(Serialize)]
struct StandaloneVolume {
    size: String,
    /// Empty for the default class.
    class: String,
}

#[derive(Serialize)]
struct StandaloneBackupScript<'a> {
    #[serde(flatten)]
    script: RedisBackupScript,
    server: Option<&'a LayoutNode>,
}

pub(super) fn render_files(site: &RedisSite<'_>, layout: &RedisLayout, jobs: &mut Jobs<'_>) {
    let redis = site.redis;
    let nodes = site.blueprint.redis_nodes(redis, site.region);
    let Some(node) = nodes.first() else { return };
    let certificates = tls_files(redis, CERTIFICATES_DIR);
    let settings = redis_conf(
        site.blueprint,
        redis,
        node,
        kubernetes::secret_paths(redis, &certificates),
    );
    let pod = pod_context(site, node, &jobs.render_fragment(CONFIGURATION, &settings));
    let server = server_context(site, layout, pod);

    let manifest = File {
        path: format!("{}/kubernetes/{}.yaml", site.region.name, server.name),
        kind: ArtifactKind::Kubernetes,
        region: Some(site.region),
        template: "redis/standalone/kubernetes.yaml.tera",
        origins: site.origins(),
    };
    jobs.push(manifest, &server);
    jobs.part("redis.conf", CONFIGURATION, &settings);
    jobs.part("start.sh", "redis/standalone/start.sh.tera", &server);
    jobs.part("cli.sh", "redis/standalone/cli.sh.tera", &server);
    jobs.part("probe.sh", "redis/standalone/probe.sh.tera", &server);
    logins::render_pod_script(site, jobs);
    if let Some(spec) = &redis.spec.backup {
        let script = script_context(redis, layout, certificates, password_file(redis));
        let context = StandaloneBackupScript {
            script: backup::backup_script(site, spec, script),
            server: layout.nodes.first(),
        };
        backup::render_job_scripts(site, spec, "redis/standalone/backup.sh.tera", &context, jobs);
        jobs.part("restore.sh", "redis/standalone/restore.sh.tera", &server);

        let template = "redis/standalone/restore-all.sh.tera";
        site.push(jobs, "restore-all.sh", ArtifactKind::Shell, template, &server);
    }

    site.push(
        jobs,
        "roll.sh",
        ArtifactKind::Shell,
        "redis/standalone/roll.sh.tera",
        &server,
    );
    if redis.spec.auth.enabled {
        let users = secrets::acl_context(site);
        site.push(jobs, "secrets.sh", ArtifactKind::Shell, "redis/secrets.sh.tera", &users);
    }
    logins::render_load_script(site, jobs);
    site.render_pages(jobs, "redis/standalone/README.md.tera", &server);
}

fn password_file(redis: &Redis) -> String {
    format!("{SECRETS_DIR}/{}", redis.operator.key)
}

/// Keeps the pods of another topology, or of the other kind of workload, out of the Service.
fn with_server_label(redis: &Redis, mut labels: ObjectLabels) -> ObjectLabels {
    let value = if redis.spec.has_volume() {
        "persistent"
    } else {
        "ephemeral"
    };
    labels.insert(SERVER_LABEL.to_owned(), value.to_owned());
    labels
}

fn server_context<'a>(site: &RedisSite<'a>, layout: &'a RedisLayout, pod: StandalonePod) -> StandaloneServer<'a> {
    let RedisSite {
        blueprint,
        redis,
        region,
        plan,
    } = *site;
    let spec = &redis.spec;
    let name = redis.object();
    let server = ObjectIdentity::store("cache", "redis", &name);
    let job = ObjectIdentity::store("job", "redis", &name);
    let selector = common::pod_selector(blueprint, server);
    let traffic = |kind| plan.traffic_of(&path!["redis", &redis.name], kind);
    let class = spec.storage.as_ref().and_then(|storage| storage.class.as_ref());

    StandaloneServer {
        rendered: short_digest(&pod),
        pod,
        logins: logins::readme_section(site),
        standalone: true,
        layout,
        cluster: &redis.name,
        region: &region.name,
        namespace: &blueprint.namespace,
        context: region.spec.kube_context.as_deref(),
        kubectl: platform::namespaced_kubectl(blueprint, region),
        workload: redis.standalone_workload(),
        nodes_service: names::redis_nodes(&redis.name),
        scripts_name: scripts_name(redis),
        labels: common::object_labels(blueprint, region, server),
        selector_option: roll::selector_option(&selector),
        server_selector: with_server_label(redis, selector.clone()),
        selector,
        job_labels: common::object_labels(blueprint, region, job),
        job_selector: common::pod_selector(blueprint, job),
        ingress: flows::ingress_rules(blueprint, &traffic(Kind::RedisNode).inbound),
        job_egress: flows::egress_rules(blueprint, &traffic(Kind::Job).outbound),
        tls: spec.tls().and_then(|tls| tls.secret.as_ref()).map(ToString::to_string),
        volume: spec.has_volume().then(|| StandaloneVolume {
            size: kubernetes::volume_size(redis),
            class: class.map(ToString::to_string).unwrap_or_default(),
        }),
        max_memory: spec.memory.get(),
        crash_loss: match spec.persistence().append_fsync {
            AppendFsync::Always => "none",
            AppendFsync::Everysec => "up to two seconds of writes",
            AppendFsync::Never => "the writes since the last snapshot on the volume",
        },
        backup: spec
            .backup
            .as_ref()
            .map(|backup| kubernetes::backup_context(site, backup)),
        monitors: kubernetes::pod_monitors(site),
        name,
    }
}

fn pod_context(site: &RedisSite<'_>, node: &Node, configuration: &str) -> StandalonePod {
    let RedisSite {
        blueprint,
        redis,
        region,
        ..
    } = *site;
    let spec = &redis.spec;
    let labels = common::object_labels(blueprint, region, ObjectIdentity::store("cache", "redis", &node.name));
    let (cpu, memory, memory_why) = kubernetes::node_resources(redis);
    // A reworded comment must not restart the server.
    let settings: Vec<&str> = configuration.lines().filter(|line| !line.starts_with('#')).collect();

    let mut env = vec![json!({"name": "SERVER_PORT", "value": spec.ports.redis.to_string()})];
    if spec.auth.enabled {
        env.push(json!({"name": "OPERATOR_PASSWORD_FILE", "value": password_file(redis)}));
    }

    let mut volumes = node_volumes(redis, node);
    let mut toleration = DEFAULT_TOLERATION;
    if !spec.has_volume() {
        volumes.push(json!({"name": "data", "emptyDir": {"sizeLimit": memory}}));
        toleration = EPHEMERAL_TOLERATION;
    }

    StandalonePod {
        server_labels: with_server_label(redis, labels),
        digest: short_digest(&settings),
        image: blueprint.required_image_in(region, spec.image.as_ref()),
        pull_secrets: common::pull_secrets(blueprint),
        priority_class: spec
            .tier
            .as_ref()
            .map(|tier| names::priority_class(&blueprint.namespace, tier.as_str())),
        pod_security: common::pod_security(USER),
        container_security: common::container_security(),
        tolerations: common::node_loss_tolerations(toleration),
        grace: 30 + redis.disk_transfer_time().secs(),
        port: spec.ports.redis,
        env,
        cpu,
        memory,
        memory_why,
        auth: spec.auth.enabled,
        tls_secret: spec.tls().is_some(),
        volumes,
        exporter: kubernetes::exporter_sidecar(site),
    }
}

//! HAProxy on Kubernetes: the same checks as on hosts, against the members' host names.

use serde::Serialize;
use serde_json::{Value, json};

use super::site::{self, NoVariables, PatroniPart, PatroniPodSite, Reload, TLS_DIR, read_only_mount, volume_mount};
use crate::blueprint::units::Duration;
use crate::blueprint::{PostgresRole, names};
use crate::plan::pods;
use crate::plan::router::{self, Detection, RISE, detection_settings};
use crate::render::Jobs;
use crate::render::kubernetes::common;

#[derive(Serialize)]
struct HaproxyObjects {
    router: String,
    replicas: usize,
    image: String,
    command: Vec<String>,
    config: String,
    digest: String,
    primary_port: u16,
    replicas_port: u16,
    metrics_port: u16,
    pre_stop: Value,
    tolerations: Value,
    spread: Value,
    mounts: Vec<Value>,
    volumes: Vec<Value>,
    policy: Value,
    monitor: Option<Value>,
}

/// Times are in milliseconds, and `lag` is in bytes.
#[derive(Serialize)]
struct HaproxyCfg {
    clients: u32,
    timeout: u64,
    interval: u64,
    fast: u64,
    fall: u64,
    rise: u64,
    certificates: Option<&'static str>,
    primary_check: &'static str,
    replica_check: &'static str,
    lag: u64,
    servers: Vec<Backend>,
    postgres_port: u16,
    rest_port: u16,
    replica_port: u16,
    metrics_port: u16,
}

#[derive(Serialize)]
struct Backend {
    name: String,
    host: String,
}

/// The file of the router, where it has an image.
pub(super) fn render_file(site: &PatroniPodSite<'_>, jobs: &mut Jobs<'_>) {
    let spec = &site.cluster.spec;
    let Some(image) = &spec.router.image else { return };
    let router = names::postgres_router(&site.cluster.name);
    let config = jobs.render_fragment("patroni/kubernetes/haproxy.cfg.tera", &haproxy_context(site));
    let mut mounts = vec![read_only_mount("config", "/etc/haproxy"), volume_mount("run", "/run")];
    let mut volumes = vec![
        json!({"name": "config", "configMap": {"name": router}}),
        json!({"name": "run", "emptyDir": {}}),
    ];
    if let Some(secret) = site.tls_secret() {
        mounts.push(read_only_mount("tls", TLS_DIR));
        // The authority alone: the router passes encrypted sessions on and needs no key.
        volumes.push(site::authority_volume("tls", &secret));
    }
    let context = HaproxyObjects {
        replicas: pods::router_count(site.region),
        image: site.blueprint.image_in(site.region, image.as_str()),
        command: site::with_certificate_reload(
            site,
            jobs,
            Reload::Haproxy,
            &["haproxy", "-W", "-db", "-f", "/etc/haproxy/haproxy.cfg"],
        ),
        digest: site::config_digest(&config),
        config,
        primary_port: spec.ports.postgres,
        replicas_port: spec.router.replica_port,
        metrics_port: spec.router.metrics_port,
        pre_stop: site::shell_hook(&jobs.render_fragment("patroni/kubernetes/haproxy-stop.sh.tera", &NoVariables {})),
        tolerations: common::node_loss_tolerations(Duration::from_secs(30)),
        spread: site.stateless_spread(PatroniPart::Router),
        mounts,
        volumes,
        policy: site.network_policy(&router, PatroniPart::Router),
        monitor: site.pod_monitor(&router, PatroniPart::Router, &[("metrics", false)]),
        router,
    };
    site.push(
        jobs,
        PatroniPart::Router,
        "patroni/kubernetes/router.yaml.tera",
        context,
    );
}

fn haproxy_context(site: &PatroniPodSite<'_>) -> HaproxyCfg {
    let spec = &site.cluster.spec;
    let Detection { fall, timeout, .. } = detection_settings(spec);
    let interval = spec.router.interval.millis();
    // In a standby region the leader of the standby cluster is what clients are led to: it answers reads, and it takes
    // writes from the moment that it is promoted, without a change here.
    let standby = site.role == PostgresRole::Standby;
    let (primary_check, replica_check) = if standby {
        ("/leader", "/read-only")
    } else {
        ("/primary", "/replica")
    };
    HaproxyCfg {
        clients: (2 * spec.pool.clients).max(1000),
        timeout,
        interval,
        fast: router::fast_interval(interval),
        fall,
        rise: RISE,
        certificates: site.certificate_directory(),
        primary_check,
        replica_check,
        lag: spec.failover.maximum_lag.get(),
        servers: site
            .member_pods()
            .into_iter()
            .map(|(name, host)| Backend { name, host })
            .collect(),
        postgres_port: spec.ports.postgres,
        rest_port: spec.ports.rest,
        replica_port: spec.router.replica_port,
        metrics_port: spec.router.metrics_port,
    }
}

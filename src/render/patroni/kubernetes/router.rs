//! HAProxy on Kubernetes: the same checks as on hosts, against the members' host names.

use serde::Serialize;
use serde_json::{Value, json};

use super::site::{self, Part, Site, TLS, mount, read};
use crate::blueprint::units::Duration;
use crate::blueprint::{PostgresRole, names};
use crate::plan::pods;
use crate::plan::router::{self, Detection, RISE, detection};
use crate::render::Jobs;
use crate::render::kubernetes::common;

#[derive(Serialize)]
struct Context {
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

/// The file of the router, where it has an image.
pub(super) fn job(site: &Site<'_>, jobs: &mut Jobs<'_>) {
    let spec = &site.cluster.spec;
    let Some(image) = &spec.router.image else { return };
    let router = names::postgres_router(&site.cluster.name);
    let config = config(site);
    let mut mounts = vec![read("config", "/etc/haproxy"), mount("run", "/run")];
    let mut volumes =
        vec![json!({"name": "config", "configMap": {"name": router}}), json!({"name": "run", "emptyDir": {}})];
    if let Some(secret) = site.tls_secret() {
        mounts.push(read("tls", TLS));
        // The authority alone: the router passes encrypted sessions on and needs no key.
        volumes.push(json!({"name": "tls", "secret": {"secretName": secret, "defaultMode": 0o440, "items": [{"key": "ca.crt", "path": "ca.crt"}]}}));
    }
    let context = Context {
        replicas: pods::routers(site.region),
        image: image.to_string(),
        command: site::told_beside(site, "USR2", &["haproxy", "-W", "-db", "-f", "/etc/haproxy/haproxy.cfg"]),
        digest: site::digest(&config),
        config,
        primary_port: spec.ports.postgres,
        replicas_port: spec.router.replica_port,
        metrics_port: spec.router.metrics_port,
        // SIGTERM ends HAProxy at once; SIGUSR1 lets it finish what runs, up to hard-stop-after.
        pre_stop: json!({"exec": {"command": ["/bin/sh", "-c", "sleep 10; kill -USR1 1; sleep 15"]}}),
        tolerations: common::tolerations(Duration::from_secs(30)),
        spread: site.free_spread(Part::Router),
        mounts,
        volumes,
        policy: site.policy(&router, Part::Router),
        monitor: site.monitor(&router, Part::Router, &[("metrics", false)]),
        router,
    };
    site.push(jobs, Part::Router, "patroni/kubernetes/router.yaml.tera", context);
}

/// haproxy.cfg. Every word in it is a number, a name of the blueprint (letters, digits, `-`) or a constant.
fn config(site: &Site<'_>) -> String {
    let spec = &site.cluster.spec;
    let Detection { fall, timeout, .. } = detection(spec);
    let interval = spec.router.interval.millis();
    let fast = router::fast(interval);
    let encrypted =
        if spec.tls.is_some() { format!(" check-ssl verify required ca-file {TLS}/ca.crt") } else { String::new() };
    // In a standby region the leader of the standby cluster is what clients are led to: it answers reads, and it takes writes
    // from the moment that it is promoted, without a change here.
    let standby = site.role == PostgresRole::Standby;
    let (leader, follower) = if standby { ("/leader", "/read-only") } else { ("/primary", "/replica") };
    let lag = spec.failover.maximum_lag.get();
    let (port, rest) = (spec.ports.postgres, spec.ports.rest);
    let server = |(pod, host): &(String, String)| {
        // The certificate is checked against the host's name.
        let named = if spec.tls.is_some() { format!(" verifyhost {host}") } else { String::new() };
        format!("    server {pod} {host}:{port} check port {rest}{named}\n")
    };
    let servers: String = site.members().iter().map(server).collect();
    let (postgres, replica, metrics) = (spec.ports.postgres, spec.router.replica_port, spec.router.metrics_port);
    let clients = (2 * spec.pool.clients).max(1000);
    format!(
        "# HAProxy probes Patroni, not the database port: an isolated primary still answers there (R-PG-20, X-PT-4).
global
    log stdout format raw local0 info
    maxconn {clients}
    # At shutdown, open sessions have this long to finish.
    hard-stop-after 15s

# Resolve member names repeatedly: a replaced pod has a new address.
resolvers cluster
    parse-resolv-conf
    resolve_retries 3
    timeout resolve 1s
    timeout retry 1s
    hold valid 5s
    hold obsolete 30s
    # Keep the last address during a long cluster DNS outage. The health checks show whether it still works.
    hold nx 1h
    hold refused 1h
    hold timeout 1h
    hold other 1h

defaults
    log global
    mode tcp
    option tcplog
    option dontlognull
    retries 2
    timeout queue 10s
    timeout connect 4s
    timeout check {timeout}ms
    # Pools keep idle connections for a long time. Keepalives detect dead ones.
    timeout client 30m
    timeout server 30m
    # A client or server that loses power does not close its connection. Drop it after 10 s + 3 x 5 s.
    option clitcpka
    clitcpka-idle 10s
    clitcpka-intvl 5s
    clitcpka-cnt 3
    option srvtcpka
    srvtcpka-idle 10s
    srvtcpka-intvl 5s
    srvtcpka-cnt 3
    # Mark a lost primary, or one whose Patroni hangs, down before the next one is promoted (R-PG-39):
    # inter + fall x timeout check + (fall - 1) x fastinter <= ttl - loop_wait (X-PT-17).
    # Close its sessions immediately instead of waiting for a TCP timeout (R-PG-40).
    default-server resolvers cluster init-addr last,libc,none inter {interval}ms fastinter {fast}ms downinter {interval}ms fall {fall} rise {RISE} on-marked-down shutdown-sessions tcp-ut 15s{encrypted}

listen primary
    bind :{postgres} tcp-ut 30s
    option httpchk OPTIONS {leader}
    http-check expect status 200
{servers}
listen replicas
    bind :{replica} tcp-ut 30s
    balance leastconn
    # Do not read from a replica that lags more than a failover allows.
    option httpchk OPTIONS {follower}?lag={lag}
    http-check expect status 200
{servers}
frontend metrics
    bind :{metrics}
    mode http
    timeout client 10s
    option dontlog-normal
    # Liveness probe: the process responds.
    monitor-uri /health
    # Readiness probe: fails during shutdown, when only open sessions continue.
    http-request return status 503 if {{ path /ready }} {{ stopping }}
    http-request return status 200 if {{ path /ready }}
    http-request use-service prometheus-exporter if {{ path /metrics }}
"
    )
}

//! The etcd of a cluster: one member a zone, each with its volume.

use serde::Serialize;
use serde_json::{Value, json};

use super::applied::RolledSet;
use super::site::{self, PatroniPart, PatroniPodSite, TLS_DIR, env_from_field, read_only_mount, volume_mount};
use crate::blueprint::units::Bytes;
use crate::blueprint::{names, raw};
use crate::plan::ports::ETCD_METRICS;
use crate::render::{ArtifactKind, File, Jobs};

/// The most that etcd keeps. Patroni needs a few kilobytes.
const QUOTA: u64 = 1 << 30;
const DATA: &str = "/var/lib/etcd";

#[derive(Serialize)]
struct EtcdObjects {
    etcd: String,
    replicas: usize,
    image: String,
    client_port: u16,
    peer_port: u16,
    metrics_port: u16,
    joining: String,
    command: Vec<String>,
    env: Vec<Value>,
    mounts: Vec<Value>,
    volumes: Vec<Value>,
    spread: Value,
    claim: Value,
    policy: Value,
    monitor: Option<Value>,
}

#[derive(Serialize)]
struct EtcdPod {
    name: String,
    client_url: String,
    peer_url: String,
}

#[derive(Serialize)]
struct RejoinScript {
    members: Vec<EtcdPod>,
    joining: String,
    namespace: String,
    context: Option<String>,
    flags: Vec<String>,
}

/// Renders nothing if Patroni uses the Kubernetes API as its DCS.
pub(super) fn render_file(site: &PatroniPodSite<'_>, jobs: &mut Jobs<'_>) -> Option<RolledSet> {
    let consensus = &site.cluster.spec.consensus;
    if !site.has_etcd() {
        return None;
    }
    let image = consensus.image.as_ref()?;
    let etcd = names::postgres_etcd(&site.cluster.name);
    let ports = consensus.ports;
    let default = raw::Storage {
        size: Bytes::new(4 << 30),
        class: None,
    };
    let storage = consensus.storage.as_ref().unwrap_or(&default);
    let mut mounts = vec![volume_mount("data", DATA)];
    let mut volumes = Vec::new();
    if let Some(secret) = site.tls_secret() {
        mounts.push(read_only_mount("tls", TLS_DIR));
        volumes.push(site::secret_volume("tls", &secret));
    }
    let policy = site.network_policy(&etcd, PatroniPart::Consensus);
    let context = EtcdObjects {
        replicas: site.cluster.etcd_count(site.region),
        image: site.blueprint.image_in(site.region, image.as_str()),
        client_port: ports.client,
        peer_port: ports.peer,
        metrics_port: ETCD_METRICS,
        joining: joining_config_map(site),
        command: etcd_command(site, &etcd),
        env: vec![env_from_field("POD_NAME", "metadata.name")],
        mounts,
        volumes,
        spread: site.volume_bound_spread(PatroniPart::Consensus),
        claim: site::claim_spec(storage),
        policy,
        monitor: site.pod_monitor(&etcd, PatroniPart::Consensus, &[("metrics", false)]),
        etcd,
    };
    let pod = json!([context.image, context.command, context.volumes, context.spread]);
    let set = RolledSet::new(
        site,
        PatroniPart::Consensus,
        &context.etcd,
        context.replicas,
        storage,
        &pod,
    );
    site.push(
        jobs,
        PatroniPart::Consensus,
        "patroni/kubernetes/etcd.yaml.tera",
        context,
    );
    set.annotate(jobs);
    render_rejoin_script(site, jobs);
    Some(set)
}

/// The ConfigMap that exists only while rejoin-etcd.sh runs.
fn joining_config_map(site: &PatroniPodSite<'_>) -> String {
    format!("{}.joining", names::postgres_etcd(&site.cluster.name))
}

fn render_rejoin_script(site: &PatroniPodSite<'_>, jobs: &mut Jobs<'_>) {
    let scheme = site.scheme();
    let ports = site.cluster.spec.consensus.ports;
    let members = site.etcd_pods().into_iter().map(|(name, host)| EtcdPod {
        name,
        client_url: format!("{scheme}://{host}:{}", ports.client),
        peer_url: format!("{scheme}://{host}:{}", ports.peer),
    });
    let script = RejoinScript {
        members: members.collect(),
        joining: joining_config_map(site),
        namespace: site.blueprint.namespace.clone(),
        context: site.region.spec.kube_context.clone(),
        flags: etcd_flags(site),
    };
    let file = File {
        path: format!("{}/patroni/{}/rejoin-etcd.sh", site.region.name, site.cluster.name),
        kind: ArtifactKind::Shell,
        region: Some(site.region),
        template: "patroni/kubernetes/rejoin-etcd.sh.tera",
        origins: site.origins(),
    };
    jobs.push(file, &script);
}

/// The TLS flags of etcdctl, if TLS is enabled.
pub(super) fn etcd_flags(site: &PatroniPodSite<'_>) -> Vec<String> {
    let file = |(flag, name)| format!("--{flag}={TLS_DIR}/{name}");
    let files = [("cacert", "ca.crt"), ("cert", "tls.crt"), ("key", "tls.key")];
    site.cluster
        .spec
        .tls()
        .into_iter()
        .flat_map(|_| files.map(file))
        .collect()
}

fn etcd_command(site: &PatroniPodSite<'_>, etcd: &str) -> Vec<String> {
    let scheme = site.scheme();
    let ports = site.cluster.spec.consensus.ports;
    let own = site.pod_host("$(POD_NAME)", etcd);
    let members = site.etcd_pods();
    let initial: Vec<String> = members
        .iter()
        .map(|(pod, host)| format!("{pod}={scheme}://{host}:{}", ports.peer))
        .collect();
    let mut command = vec![
        "etcd".to_owned(),
        "--name=$(POD_NAME)".to_owned(),
        format!("--data-dir={DATA}/data"),
        format!("--listen-client-urls={scheme}://0.0.0.0:{}", ports.client),
        format!("--advertise-client-urls={scheme}://{own}:{}", ports.client),
        format!("--listen-peer-urls={scheme}://0.0.0.0:{}", ports.peer),
        format!("--initial-advertise-peer-urls={scheme}://{own}:{}", ports.peer),
        format!("--listen-metrics-urls=http://0.0.0.0:{ETCD_METRICS}"),
        format!("--initial-cluster={}", initial.join(",")),
        format!(
            "--initial-cluster-token={}-{}-{}",
            site.blueprint.name, site.region.name, etcd
        ),
        format!("--quota-backend-bytes={QUOTA}"),
        "--auto-compaction-mode=periodic".to_owned(),
        "--auto-compaction-retention=1h".to_owned(),
        "--strict-reconfig-check=true".to_owned(),
    ];
    if site.cluster.spec.tls().is_some() {
        let files = |prefix: &str| {
            [
                format!("--{prefix}cert-file={TLS_DIR}/tls.crt"),
                format!("--{prefix}key-file={TLS_DIR}/tls.key"),
                format!("--{prefix}trusted-ca-file={TLS_DIR}/ca.crt"),
                format!("--{prefix}client-cert-auth=true"),
            ]
        };
        command.extend(files(""));
        command.extend(files("peer-"));
    }
    command
}

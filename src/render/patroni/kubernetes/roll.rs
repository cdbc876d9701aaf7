//! roll.sh, which finishes a change after the apply.

use serde::Serialize;

use super::applied::{RolledSet, patroni_yml_digest};
use super::site::{PatroniPodSite, SOCKET_DIR};
use super::{etcd, switchover};
use crate::blueprint::{PostgresRole, names};
use crate::render::{ArtifactKind, File, Jobs};

#[derive(Serialize)]
struct RollStandbyRegion {
    region: String,
    /// Empty if the blueprint does not say how to reach the region.
    context: String,
}

#[derive(Serialize)]
struct PatroniRollScript {
    cluster: String,
    region: String,
    primary_region: String,
    namespace: String,
    context: Option<String>,
    members: RolledSet,
    pods: Vec<String>,
    etcd: Option<RolledSet>,
    etcd_flags: Vec<String>,
    config_map: String,
    config_digest: String,
    /// The Deployment that merges the dynamic settings.
    settings: String,
    deployments: Vec<String>,
    /// Whether switchover.sh exists.
    holds_clients: bool,
    /// The regions that replay this region's WAL.
    standbys: Vec<RollStandbyRegion>,
    version: String,
    rest: String,
    bin: String,
    data: String,
    run: &'static str,
    port: u16,
}

pub(super) fn render_script(
    site: &PatroniPodSite<'_>,
    jobs: &mut Jobs<'_>,
    members: RolledSet,
    etcd: Option<RolledSet>,
) {
    let cluster = site.cluster;
    let settings = names::postgres_settings(&cluster.name);
    let mut deployments = vec![settings.clone()];
    deployments.extend(cluster.has_router().then(|| names::postgres_router(&cluster.name)));
    deployments.extend(cluster.has_pool().then(|| names::postgres_pool(&cluster.name)));

    let script = PatroniRollScript {
        cluster: cluster.name.clone(),
        region: site.region.name.clone(),
        primary_region: cluster.primary_region.clone(),
        namespace: site.blueprint.namespace.clone(),
        context: site.region.spec.kube_context.clone(),
        members,
        pods: cluster.pods(site.region).collect(),
        etcd,
        etcd_flags: etcdctl_flags(site),
        config_map: names::postgres_config(&cluster.name),
        config_digest: patroni_yml_digest(site),
        settings,
        deployments,
        holds_clients: switchover::has_script(site),
        standbys: standby_regions(site),
        version: cluster.spec.version().to_string(),
        rest: format!("{}://127.0.0.1:{}", site.scheme(), cluster.spec.ports.rest),
        bin: site.bin_dir(),
        data: site.data_dir(),
        run: SOCKET_DIR,
        port: cluster.spec.ports.postgres,
    };
    let file = File {
        path: format!("{}/patroni/{}/roll.sh", site.region.name, cluster.name),
        kind: ArtifactKind::Shell,
        region: Some(site.region),
        template: "patroni/kubernetes/roll.sh.tera",
        origins: site.origins(),
    };
    jobs.push(file, &script);
}

/// The flags with which etcdctl reaches the first member of etcd.
fn etcdctl_flags(site: &PatroniPodSite<'_>) -> Vec<String> {
    let port = site.cluster.spec.consensus.ports.client;
    let first = site.etcd_pods().into_iter().take(1);
    first
        .map(|(_, host)| format!("--endpoints={}://{host}:{port}", site.scheme()))
        .chain(etcd::etcd_flags(site))
        .collect()
}

fn standby_regions(site: &PatroniPodSite<'_>) -> Vec<RollStandbyRegion> {
    if site.role != PostgresRole::Primary {
        return Vec::new();
    }
    let regions = site.blueprint.regions.iter();
    regions
        .filter(|region| site.cluster.role(region) == Some(PostgresRole::Standby))
        .map(|region| RollStandbyRegion {
            region: region.name.clone(),
            context: region.spec.kube_context.clone().unwrap_or_default(),
        })
        .collect()
}

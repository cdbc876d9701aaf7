//! etcd.yml: the consensus store of a region, for Patroni alone.

use serde::Serialize;

use super::output::HostOutput;
use super::site::PatroniHost;
use super::units::ETCD_ACCOUNT;
use crate::blueprint::EtcdMember;
use crate::plan::Program;
use crate::plan::address::host_port;
use crate::render::ArtifactKind;

#[derive(Serialize)]
struct EtcdHostConfig {
    name: String,
    data: String,
    peer_url: String,
    client_url: String,
    metrics_url: String,
    initial_cluster: String,
    token: String,
    certificates: Option<String>,
}

#[derive(Serialize)]
struct RejoinScript<'a> {
    #[serde(flatten)]
    member: &'a EtcdHostConfig,
    other_endpoints: String,
    config: &'a str,
    unit: String,
    account: &'static str,
}

/// The files of an etcd member.
pub(crate) fn render_files(out: &mut HostOutput<'_, '_, '_>, host: &PatroniHost, member: &EtcdMember) {
    let site = out.site;
    let certificates = site.certificate_dir();
    let scheme = if certificates.is_some() { "https" } else { "http" };
    let url = |address: &str, port: u16| format!("{scheme}://{}", host_port(address, port));
    let peers = site
        .etcd
        .iter()
        .map(|m| format!("{}={}", m.name, url(&m.address, m.ports.peer)));
    let context = EtcdHostConfig {
        name: member.name.clone(),
        data: member.data.clone(),
        peer_url: url(&member.address, member.ports.peer),
        client_url: url(&member.address, member.ports.client),
        metrics_url: format!("http://{}", host_port(&member.address, member.ports.metrics())),
        initial_cluster: peers.collect::<Vec<_>>().join(","),
        token: format!(
            "hagen-{}-{}-{}",
            site.blueprint.name, site.cluster.name, site.region.name
        ),
        certificates,
    };
    out.push_host_file(
        host,
        "etcd.yml",
        ArtifactKind::Etcd,
        "patroni/hosts/etcd.yml.tera",
        &context,
    );

    let others = site.etcd.iter().filter(|other| other.name != member.name);
    let other_endpoints: Vec<String> = others.map(|other| url(&other.address, other.ports.client)).collect();
    let script = RejoinScript {
        member: &context,
        other_endpoints: other_endpoints.join(","),
        config: &host.config,
        unit: site.unit_name(Program::Etcd),
        account: ETCD_ACCOUNT,
    };
    out.push_host_file(
        host,
        "rejoin-etcd.sh",
        ArtifactKind::Shell,
        "patroni/hosts/rejoin-etcd.sh.tera",
        &script,
    );
}

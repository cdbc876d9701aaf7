//! The files that move a virtual address between the routers of a region.

use std::net::IpAddr;

use serde::Serialize;

use super::output::HostOutput;
use super::site::{PatroniHost, PatroniHostSite};
use super::units::HAPROXY_ACCOUNT;
use crate::blueprint::programs::virtual_router_id;
use crate::plan::Program;
use crate::plan::address::host_port;
use crate::plan::router::{ADVERT, TRACK, TRACK_FALL};
use crate::render::ArtifactKind;

/// The files in a router's configuration directory that the unit reads.
pub(crate) const FILES: [&str; 3] = ["keepalived.conf", "keepalived.sh", "router-check.sh"];

#[derive(Serialize)]
struct Keepalived {
    cluster: String,
    host: String,
    address: String,
    virtual_address: String,
    /// The length of the prefix that holds the virtual address alone.
    prefix: u8,
    peers: Vec<String>,
    id: u8,
    priority: usize,
    advert: u64,
    interval: u64,
    fall: u64,
    account: &'static str,
    config: String,
    unit: String,
    after: Vec<String>,
    metrics: String,
    pool_port: Option<u16>,
    setting: &'static str,
}

/// The kernel setting that lets a router listen on the virtual address while another one holds it.
pub(crate) fn nonlocal_bind_sysctl(site: &PatroniHostSite<'_>, host: &PatroniHost) -> Option<&'static str> {
    let sysctl_for = |address: IpAddr| {
        if address.is_ipv4() {
            "net.ipv4.ip_nonlocal_bind"
        } else {
            "net.ipv6.ip_nonlocal_bind"
        }
    };
    site.virtual_address().filter(|_| host.router.is_some()).map(sysctl_for)
}

/// The files of a router in a region that has a virtual address.
pub(crate) fn render_files(out: &mut HostOutput<'_, '_, '_>, host: &PatroniHost) {
    let site = out.site;
    let Some(address) = site.virtual_address() else {
        return;
    };
    let Some(router) = &host.router else {
        return;
    };
    let Some(setting) = nonlocal_bind_sysctl(site, host) else {
        return;
    };
    let spec = &site.cluster.spec;
    let routers = site.cluster.routers(site.region);
    let has_pool = site.cluster.has_pool();
    let rank = routers
        .iter()
        .position(|other| other.name == host.name)
        .unwrap_or_default();
    let checked = std::iter::once(Program::Haproxy).chain(has_pool.then_some(Program::Pgbouncer));
    let context = Keepalived {
        cluster: site.cluster.name.clone(),
        host: host.name.clone(),
        address: router.address.clone(),
        virtual_address: address.to_string(),
        prefix: if address.is_ipv4() { 32 } else { 128 },
        peers: routers
            .into_iter()
            .filter(|other| other.name != host.name)
            .map(|other| other.address)
            .collect(),
        id: virtual_router_id(address),
        // Each step delays a takeover by 80 ms, so that two routers do not take the address at once.
        priority: 200usize.saturating_sub(20 * rank).max(1),
        advert: ADVERT,
        interval: TRACK,
        fall: TRACK_FALL,
        account: HAPROXY_ACCOUNT,
        config: host.config.trim_end_matches('/').to_owned(),
        unit: site.unit_name(Program::Keepalived),
        after: checked
            .map(|program| format!("{}.service", site.unit_name(program)))
            .collect(),
        metrics: host_port(&router.address, spec.router.metrics_port),
        pool_port: has_pool.then_some(spec.pool.port),
        setting,
    };
    let [configuration, helper, check] = FILES;
    let unit = format!("{}.service", context.unit);
    for (file, kind, template) in [
        (configuration, ArtifactKind::Text, "patroni/hosts/keepalived.conf.tera"),
        (helper, ArtifactKind::Shell, "patroni/hosts/keepalived.sh.tera"),
        (check, ArtifactKind::Shell, "patroni/hosts/router-check.sh.tera"),
        ("sysctl.conf", ArtifactKind::Text, "patroni/hosts/sysctl.conf.tera"),
        (
            unit.as_str(),
            ArtifactKind::Systemd,
            "patroni/hosts/keepalived.service.tera",
        ),
    ] {
        out.push_host_file(host, file, kind, template, &context);
    }
}

//! PostgreSQL under Patroni on hosts: files for each member, etcd, router, pool, backup and systemd.
//!
//! A directory for each host holds everything that belongs into that host's configuration directory; nothing is edited
//! by hand, so what boots in a test is byte for byte what a user gets from the same blueprint.

mod addresses;
mod backup;
mod etcd;
mod keepalived;
mod member;
mod output;
mod pages;
mod procedures;
mod router;
mod setup;
mod site;
mod small_site;
mod units;
pub(in crate::render) mod upkeep;

use crate::plan::Plan;
use crate::render::Jobs;
use crate::render::setup::StoreSetup;
use output::HostOutput;
use site::PatroniHostSite;

/// All files of the clusters on hosts.
pub(crate) fn render_files(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    host_sites(plan).for_each(|site| render_site(&site, jobs));
}

/// The installation requirements of the clusters on hosts.
pub(crate) fn store_setups<'a>(plan: &Plan<'a>) -> Vec<StoreSetup<'a>> {
    host_sites(plan).map(|site| setup::store_setup(&site)).collect()
}

fn host_sites<'a>(plan: &Plan<'a>) -> impl Iterator<Item = PatroniHostSite<'a>> {
    let blueprint = plan.blueprint;
    blueprint
        .postgres
        .iter()
        .filter(|c| c.uses_patroni() && !c.on_kubernetes())
        .flat_map(move |cluster| {
            let regions = plan
                .regions
                .iter()
                .filter(|region_plan| cluster.role(region_plan.region).is_some());
            regions.map(move |region_plan| PatroniHostSite::new(blueprint, cluster, region_plan))
        })
}

fn render_site(site: &PatroniHostSite<'_>, jobs: &mut Jobs<'_>) {
    let mut out = HostOutput { site, jobs };
    for host in &site.hosts {
        if let Some(member) = &host.member {
            member::render_files(&mut out, host, member);
            backup::render_files(&mut out, host, member);
            procedures::render_files(&mut out, host, member);
            upkeep::render_files(&mut out, host, member);
        }
        if let Some(etcd) = &host.etcd {
            etcd::render_files(&mut out, host, etcd);
        }
        if let Some(router) = &host.router {
            router::render_files(&mut out, host, router);
            keepalived::render_files(&mut out, host);
        }
        units::render_files(&mut out, host);
        pages::render_first_boot(&mut out, host);
    }
    pages::render_readme(&mut out);
}

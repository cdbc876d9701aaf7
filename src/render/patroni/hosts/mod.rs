//! PostgreSQL under Patroni on hosts: files for each member, etcd, router, pool, backup and systemd.
//!
//! A directory for each host holds everything that belongs into that host's configuration directory; nothing is edited
//! by hand, so what boots in a test is byte for byte what a user gets from the same blueprint.

mod backup;
mod etcd;
mod member;
mod output;
mod pages;
mod procedures;
mod router;
mod site;
mod units;
pub(in crate::render) mod upkeep;

use crate::blueprint::{Blueprint, Postgres};
use crate::plan::{Plan, RegionPlan};
use crate::render::Jobs;
use output::Output;
use site::Site;

/// All files of the clusters on hosts.
pub fn jobs(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    let blueprint = plan.blueprint;
    for cluster in blueprint.postgres.iter().filter(|c| c.is_rendered() && !c.on_kubernetes()) {
        for here in &plan.regions {
            if cluster.role(here.region).is_some() {
                cluster_in_region(blueprint, cluster, here, jobs);
            }
        }
    }
}

fn cluster_in_region(blueprint: &Blueprint, cluster: &Postgres, here: &RegionPlan<'_>, jobs: &mut Jobs<'_>) {
    let site = Site::new(blueprint, cluster, here);
    let mut out = Output { site: &site, jobs };
    for host in &site.hosts {
        if let Some(member) = &host.member {
            member::files(&mut out, host, member);
            backup::files(&mut out, host, member);
            procedures::files(&mut out, host, member);
            upkeep::files(&mut out, host, member);
        }
        if let Some(etcd) = &host.etcd {
            etcd::files(&mut out, host, etcd);
        }
        if let Some(router) = &host.router {
            router::files(&mut out, host, router);
        }
        units::files(&mut out, host);
        pages::first_boot(&mut out, host);
    }
    pages::readme(&mut out);
}

//! The inventory of resources that a blueprint creates.
//!
//! A [`Plan`] lists every [`Component`] in start order, with its connections, the creator of each Secret, and the
//! prerequisites. Renderers turn parts of it into files, and rules check it. It knows no templates or files.

pub(crate) mod address;
pub(crate) mod alert_timing;
pub(crate) mod alerts;
pub(crate) mod archives;
pub(crate) mod aws;
pub(crate) mod backup_logins;
pub(crate) mod backups;
pub(crate) mod calls;
pub(crate) mod chaos;
pub(crate) mod claims;
pub(crate) mod cloudnative;
pub(crate) mod connections;
pub(crate) mod coverage;
pub(crate) mod edge;
pub(crate) mod egress;
pub(crate) mod exports;
pub(crate) mod google;
pub(crate) mod hosted;
pub(crate) mod migration;
pub(crate) mod outside_programs;
pub(crate) mod paging;
pub(crate) mod platform;
pub(crate) mod pod_profile;
pub(crate) mod pod_volumes;
pub(crate) mod pods;
pub(crate) mod ports;
pub(crate) mod release;
pub(crate) mod required_secrets;
pub(crate) mod router;
pub(crate) mod running_pods;
pub(crate) mod secrets;
pub(crate) mod targets;
pub(crate) mod versions;
pub(crate) mod wiring;
pub(crate) mod workloads;
pub(crate) mod zone_routing;

mod block_needs;
mod buckets;
mod builder;
mod component;
mod existing;
mod hosts;
mod network_plugin;
mod prerequisites;
mod problems;
mod projects;
mod region;
mod secret_entries;
mod serving;
mod sync_problems;
mod traffic;

pub use crate::blueprint::programs::Program;
pub use component::{Component, Flow, Id, Kind, Maker, Peer, Runs};
pub(crate) use component::{Traffic, Unit};
pub(crate) use connections::urls;
pub(crate) use prerequisites::{Layer, Prerequisite};
pub use problems::problems;
pub use region::RegionPlan;

use crate::blueprint::{Blueprint, Region, dns};
use alerts::Topic;
use alerts::context::AlertContext;

/// Everything that a blueprint will make exist.
#[derive(Debug)]
#[non_exhaustive]
pub struct Plan<'a> {
    /// The blueprint.
    pub blueprint: &'a Blueprint,
    /// Resources that the user must provide first.
    pub prerequisites: Vec<Prerequisite>,
    /// The regions, the primary first.
    pub regions: Vec<RegionPlan<'a>>,
    /// The components that belong to no region. They start last.
    pub global: Vec<Component>,
    /// The public DNS names with their answers.
    pub(crate) records: Vec<dns::Record<'a>>,
}

impl<'a> Plan<'a> {
    /// Derives the plan of a blueprint.
    pub fn new(blueprint: &'a Blueprint) -> Self {
        let mut entries = builder::StoreEntryPoints::new();
        let regions: Vec<_> = blueprint
            .regions
            .iter()
            .map(|region| RegionPlan::new(blueprint, region, &mut entries))
            .collect();
        let records = blueprint.dns_records();
        let global = [
            serving::record_components(blueprint, &records),
            google::global_components(blueprint),
        ]
        .concat();
        let mut prerequisites = prerequisites::collect_prerequisites(blueprint);
        prerequisites.extend(network_plugin::plugin_prerequisites(blueprint, &regions));
        Self {
            blueprint,
            prerequisites,
            regions,
            global,
            records,
        }
    }

    /// All components except alerts, in the order in which they start.
    pub fn components(&self) -> impl Iterator<Item = &Component> {
        self.regions
            .iter()
            .flat_map(|region| &region.components)
            .chain(&self.global)
    }

    /// The rules of a region's Prometheus. Each topic is derived when it is taken, so that only one is in memory.
    pub(crate) fn topics(&self, region: &'a Region) -> impl Iterator<Item = Topic> {
        let blueprint = self.blueprint;
        let monitoring = blueprint.spec.prometheus().into_iter();
        monitoring.flat_map(move |monitoring| {
            alerts::region_topics(AlertContext {
                blueprint,
                monitoring,
                region,
            })
        })
    }

    /// The rules that look at all regions; `None` without `monitoring`.
    pub(crate) fn global_topic(&self) -> Option<Topic> {
        Some(alerts::global_topic(self.blueprint, self.blueprint.spec.prometheus()?))
    }

    /// One component for each alert and field that it comes from, so names repeat. They are derived on demand, because
    /// they cost more than the rest of the plan and nothing starts after them.
    pub fn alerts(&self) -> Vec<Component> {
        let regions = self.blueprint.regions.iter();
        let of_regions =
            regions.flat_map(|region| self.topics(region).map(|topic| (Some(region.name.as_str()), topic)));
        let mut all = Vec::new();
        for (region, topic) in of_regions.chain(self.global_topic().map(|topic| (None, topic))) {
            for alert in topic.alerts {
                all.extend(
                    alert
                        .origins()
                        .into_iter()
                        .map(|origin| Component::new(region, Kind::Alert, alert.name, origin)),
                );
            }
        }
        all
    }
}

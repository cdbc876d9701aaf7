//! Whether the nodes have room for new pods: after the loss of nodes or zones, and when a region takes over.

use std::collections::{BTreeMap, BTreeSet};

use super::question::{Damage, Loss};
use super::scheduler::{RegionSchedule, schedule_growth, schedule_pods};
use crate::assess::requirement::RecoveryResource::Capacity;
use crate::assess::requirement::Requirement;
use crate::assess::survival::placement::PodSite;
use crate::blueprint::raw::WorkloadKind;
use crate::blueprint::{Blueprint, Region, Service, storage};
use crate::document::Path;
use crate::path;
use crate::plan::pod_profile::PodProfile;
use crate::plan::workloads::{self, ResourceRequest, ScheduledWorkload, Zones};
use crate::plan::{Kind, Plan};

/// A service's remaining pods in the worst case.
#[derive(Clone, Copy)]
struct Shortage {
    /// The pods that surely have room.
    pods: u64,
    /// Whether the nodes are too small under every packing. Otherwise the scheduler decides.
    is_certain: bool,
    /// Whether pods of a higher tier may evict those that run.
    evictable: bool,
}

/// The shortages of each service, one for each choice of zones.
type Shortages = BTreeMap<String, Vec<Shortage>>;

/// The shortages in one region.
#[derive(Default)]
pub(crate) struct RegionShortages {
    /// After the loss of one node, and of two in one zone.
    nodes: [Shortages; 2],
    /// After the loss of one zone, and of two.
    zones: [Shortages; 2],
    /// When it runs all pods of the primary region.
    takeover: Shortages,
}

fn nodes_path(region: &Region) -> Path {
    path!["regions", &region.name, "nodes"]
}

/// The room in a region that does not declare its nodes.
pub(crate) fn assumed_room(region: &Region) -> Requirement {
    Capacity.assumed(
        &nodes_path(region),
        format!("the nodes of {} have room for new pods", region.name),
    )
}

fn missing_room(region: &Region, is_certain: bool) -> Requirement {
    let at = nodes_path(region);
    let fix = format!("raise `{at}.count`, use larger nodes, or lower the pods' requests");
    if is_certain {
        Capacity.lost(&at.key("count"), format!("new pods do not fit on `{at}`"), fix)
    } else {
        Capacity.unknown(&at.key("count"), format!("new pods may not fit on `{at}`"), fix)
    }
}

/// A job can wait for room, but not for a larger node.
pub(crate) fn job_room_requirement(job: &Service, region: &Region) -> Option<Requirement> {
    let nodes = region.spec.nodes?;
    let pod = ResourceRequest::for_service(job, region);
    let at = nodes_path(region);
    (pod.cpu > nodes.cpu.millis() || pod.memory > nodes.memory.get()).then(|| {
        Capacity.lost(
            &at,
            format!("the job requests more CPU or memory than one node of `{at}` has"),
            "use larger nodes in that region",
        )
    })
}

fn record_shortages(all: &mut Shortages, workloads: &[ScheduledWorkload<'_>], schedule: &RegionSchedule) {
    for (workload, outcome) in workloads.iter().zip(&schedule.outcomes) {
        if workload.component.id.kind == Kind::Service && workload.is_rescheduled() && outcome.room < workload.pods {
            let shortage = Shortage {
                pods: outcome.room,
                is_certain: schedule.short,
                evictable: outcome.evictable,
            };
            all.entry(workload.component.id.name.clone())
                .or_default()
                .push(shortage);
        }
    }
}

/// The shortages if a region with the workloads `own` grows to the size of the primary.
fn takeover_shortages<'a>(
    blueprint: &Blueprint,
    region: &Region,
    own: &[ScheduledWorkload<'a>],
    primary: &[ScheduledWorkload<'a>],
) -> Shortages {
    let key = |workload: &ScheduledWorkload<'a>| (workload.component.id.kind, workload.component.item());
    let (services, mut all): (Vec<_>, Vec<_>) = own.iter().cloned().partition(|it| key(it).0 == Kind::Service);
    let warm: BTreeMap<_, _> = services.iter().map(|it| (key(it), it.pods)).collect();
    let stores: BTreeSet<_> = all.iter().map(key).collect();
    let mut running: Vec<u64> = all.iter().map(|it| it.pods).collect();
    for mut workload in primary.iter().filter(|it| !stores.contains(&key(it))).cloned() {
        let (kind, item) = key(&workload);
        match blueprint.service(item).filter(|_| kind == Kind::Service) {
            Some(service) => {
                workload.profile = PodProfile::new(blueprint, service, region);
                if service.block.is_some() {
                    workload.request = ResourceRequest::for_service(service, region);
                }
            }
            // A store that starts anew has no volumes yet.
            None => {
                workload.zones = Zones::Even;
                workload.apart = false;
                workload.is_held = false;
            }
        }
        running.push(warm.get(&(kind, item)).map_or(0, |pods| workload.pods.min(*pods)));
        all.push(workload);
    }
    let mut shortages = Shortages::new();
    record_shortages(&mut shortages, &all, &schedule_growth(&all, &running, region));
    shortages
}

impl RegionShortages {
    /// Derives them for the regions and reserves that declare their nodes, by name.
    pub(crate) fn by_region(plan: &Plan<'_>) -> BTreeMap<String, Self> {
        let blueprint = plan.blueprint;
        let reserves = storage::reserve_regions(&plan.blueprint.spec);
        let mut all: Vec<_> = plan
            .regions
            .iter()
            .map(|it| (it.region, workloads::region_workloads(blueprint, it)))
            .collect();
        // The scenarios go on until people have released the pods that Kubernetes holds.
        for workload in all.iter_mut().flat_map(|(_, workloads)| workloads) {
            workload.is_held = workload.profile.kind == WorkloadKind::DaemonSet;
        }
        all.extend(reserves.iter().map(|region| (region, Vec::new())));
        let mut found = BTreeMap::new();
        for (region, own) in all.iter().filter(|(region, _)| region.spec.nodes.is_some()) {
            let mut shortages = Self::after_losses(region, own);
            if !region.is_primary() {
                shortages.takeover = takeover_shortages(blueprint, region, own, &all[0].1);
            }
            found.insert(region.name.clone(), shortages);
        }
        found
    }

    fn after_losses(region: &Region, workloads: &[ScheduledWorkload<'_>]) -> Self {
        let zones = &region.spec.zones;
        let after = |choices: &mut dyn Iterator<Item = Vec<Loss>>| {
            let mut all = Shortages::new();
            for losses in choices {
                record_shortages(
                    &mut all,
                    workloads,
                    &schedule_pods(
                        workloads,
                        Damage {
                            region,
                            losses: &losses,
                        },
                    ),
                );
            }
            all
        };
        let lost = || zones.iter().cloned().map(Loss::Zone);
        let mut pairs = lost()
            .enumerate()
            .flat_map(|(at, first)| lost().take(at.min(8)).map(move |second| vec![first.clone(), second]));
        Self {
            nodes: [1, 2].map(|count| after(&mut zones.iter().map(|zone| vec![Loss::Node(zone.clone()); count]))),
            zones: [after(&mut lost().map(|first| vec![first])), after(&mut pairs)],
            takeover: Shortages::new(),
        }
    }

    /// The room that a service lacks for `needed` pods, when a loss leaves it `left`.
    pub(crate) fn loss_requirement(
        &self,
        service: &Service,
        site: PodSite<'_>,
        left: u64,
        needed: u64,
    ) -> Option<Requirement> {
        let all = match site.lost_zones.len() {
            0 => &self.nodes[usize::from(site.lost_nodes > 1)],
            zones => &self.zones[usize::from(zones > 1)],
        };
        let matters = |it: &&Shortage| it.pods < needed && (left < needed || it.is_certain || it.evictable);
        let is_certain = all
            .get(&service.name)?
            .iter()
            .filter(matters)
            .map(|it| it.is_certain)
            .max()?;
        Some(missing_room(site.region, is_certain))
    }

    /// The room that a service lacks for `needed` pods, when this region takes over.
    pub(crate) fn takeover_requirement(&self, service: &Service, region: &Region, needed: u64) -> Option<Requirement> {
        let shortage = self.takeover.get(&service.name)?.first()?;
        if shortage.pods < needed {
            return Some(missing_room(region, shortage.is_certain));
        }
        (shortage.is_certain && service.spec.load.is_none()).then(|| {
            let at = nodes_path(region);
            Capacity.unknown(
                &at.key("count"),
                format!("`{at}` does not have room for all pods, and without `load` it is unknown how many are needed"),
                format!("raise `{at}.count`, or set the `load` of the services"),
            )
        })
    }
}

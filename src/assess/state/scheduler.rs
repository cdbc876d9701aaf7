//! Bounds on the pods that run after a loss. They hold for every choice that the scheduler may make (X-K8-12, X-K8-13).

use std::collections::{BTreeMap, BTreeSet};

use super::obstacles::find_obstacle;
use super::question::Damage;
use super::span::{CountRange, bisect_first};
use crate::blueprint::Region;
use crate::plan::pod_profile::PodDomain;
use crate::plan::workloads::{ResourceRequest, ScheduledWorkload, Zones};

/// A whole node, in the unit of `PodDemand::shares`.
const WHOLE: u64 = 1 << 20;
/// The resources that decide whether a pod fits.
const RESOURCES: [fn(ResourceRequest) -> u64; 2] = [|item| item.cpu, |item| item.memory];

/// The pod counts of one workload after the losses.
#[derive(Clone, Copy)]
pub(crate) struct SchedulingOutcome {
    /// The pods that the losses leave.
    pub left: CountRange,
    /// The pods that run in the end.
    pub running: CountRange,
    /// The pods that surely have room, whatever else keeps them from running.
    pub room: u64,
    /// Whether a volume or a placement rule may keep lost pods from returning.
    pub has_obstacle: bool,
    /// Whether replacements with a higher priority may evict its pods.
    pub evictable: bool,
}

/// The scheduling outcomes of a region.
pub(crate) struct RegionSchedule {
    /// One for each workload.
    pub outcomes: Vec<SchedulingOutcome>,
    /// The nodes that are left, if the region declares its nodes.
    pub nodes: Option<CountRange>,
    /// All pods that find no place.
    pub unplaced: CountRange,
    /// Whether the nodes cannot run all pods even before the losses.
    pub overfull: bool,
    /// Whether the nodes that are left cannot hold all replacements, however they are packed.
    pub short: bool,
}

/// A zone after the losses.
struct SchedulerZone<'a> {
    name: &'a str,
    /// Whether all of its nodes are lost.
    gone: bool,
    lost_nodes: u64,
    /// The nodes that are left, if the region declares its nodes.
    nodes: CountRange,
}

/// The nodes of a region after the losses.
struct SchedulerCluster<'a> {
    damage: Damage<'a>,
    zones: Vec<SchedulerZone<'a>>,
    /// The nodes before the losses; 0 if they are not declared.
    count: u64,
    node: ResourceRequest,
}

/// The most that pods may request in a zone or in the region.
#[derive(Default)]
struct PodDemand {
    request: ResourceRequest,
    /// The sum of each pod's larger share of a node, CPU or memory.
    shares: u64,
    /// Every request is a multiple of this.
    grain: ResourceRequest,
}

/// The demand in each zone, and in the whole region.
struct ZoneDemands(Vec<PodDemand>, PodDemand);

/// Derives what the losses do to the workloads of a region.
pub(crate) fn schedule_pods(workloads: &[ScheduledWorkload<'_>], damage: Damage<'_>) -> RegionSchedule {
    let cluster = SchedulerCluster::new(damage);
    let overfull = cluster.count > 0 && !cluster.fit_before_loss(workloads);
    let left = workloads
        .iter()
        .map(|workload| CountRange::exact(workload.pods) - cluster.lost_pods(workload));
    fill_cluster(&cluster, workloads, left, overfull)
}

/// Derives how far the workloads of an intact region can grow from the pods that are `running`.
pub(crate) fn schedule_growth(workloads: &[ScheduledWorkload<'_>], running: &[u64], region: &Region) -> RegionSchedule {
    let cluster = SchedulerCluster::new(Damage { region, losses: &[] });
    let before = workloads.iter().zip(running).map(|(item, pods)| ScheduledWorkload {
        pods: *pods,
        ..item.clone()
    });
    let overfull = !cluster.fit_before_loss(&before.collect::<Vec<_>>());
    fill_cluster(
        &cluster,
        workloads,
        running.iter().copied().map(CountRange::exact),
        overfull,
    )
}

/// Starts the pods that each workload lacks.
fn fill_cluster(
    cluster: &SchedulerCluster<'_>,
    workloads: &[ScheduledWorkload<'_>],
    left: impl Iterator<Item = CountRange>,
    overfull: bool,
) -> RegionSchedule {
    let outcome = |(workload, left): (&ScheduledWorkload<'_>, CountRange)| {
        let left = if overfull { CountRange::new(0, left.most) } else { left };
        let running = if cluster.replaces(workload) {
            CountRange::new(left.least, workload.pods)
        } else {
            left
        };
        SchedulingOutcome {
            left,
            running,
            room: workload.pods,
            has_obstacle: false,
            evictable: false,
        }
    };
    let mut outcomes: Vec<SchedulingOutcome> = workloads.iter().zip(left).map(outcome).collect();
    let nodes = (cluster.count > 0).then(|| cluster.remaining_nodes());
    if nodes.is_some() {
        cluster.set_lower_bounds(workloads, &mut outcomes);
    }
    let mut stuck = 0;
    for (
        workload,
        SchedulingOutcome {
            left,
            running,
            has_obstacle,
            ..
        },
    ) in workloads.iter().zip(&mut outcomes)
    {
        if let Some(limit) = find_obstacle(&workload.profile, cluster.damage, *left, workload.pods) {
            *has_obstacle = true;
            *running = CountRange::new(
                running.least.min(limit.running.least),
                running.most.min(limit.running.most),
            );
        }
        stuck += workload.pods - running.most;
    }
    let at_least = nodes.map_or(0, |nodes| {
        cluster.set_upper_bounds(workloads, &mut outcomes, nodes.most)
    });
    let each: CountRange = workloads
        .iter()
        .zip(&outcomes)
        .map(|(item, outcome)| CountRange::exact(item.pods) - outcome.running)
        .sum();
    let unplaced = CountRange::new(each.least.max(at_least), each.most);
    RegionSchedule {
        short: at_least > stuck,
        outcomes,
        nodes,
        unplaced,
        overfull,
    }
}

impl<'a> SchedulerCluster<'a> {
    fn new(damage: Damage<'a>) -> Self {
        let spec = &damage.region.spec;
        let count = spec.nodes.map_or(0, |nodes| nodes.count.into());
        let zone = |name: &'a String| {
            let hit = damage.lost_nodes(name);
            let nodes = CountRange::even_share(count, spec.zones.len() as u64) - CountRange::exact(hit);
            SchedulerZone {
                name,
                gone: damage.is_zone_lost(name) || (count > 0 && nodes.most == 0),
                lost_nodes: hit,
                nodes,
            }
        };
        let node = spec
            .nodes
            .map(|nodes| ResourceRequest::new(nodes.cpu, nodes.memory))
            .unwrap_or_default();
        Self {
            damage,
            zones: spec.zones.iter().map(zone).collect(),
            count,
            node,
        }
    }

    fn live_zones(&self) -> impl Iterator<Item = &SchedulerZone<'a>> + Clone {
        self.zones.iter().filter(|zone| !zone.gone)
    }

    fn allows(&self, workload: &ScheduledWorkload<'_>, zone: &SchedulerZone<'_>) -> bool {
        workload.profile.may_use(self.damage.region, zone.name)
    }

    /// Whether new pods of a workload compete for room.
    fn replaces(&self, workload: &ScheduledWorkload<'_>) -> bool {
        workload.is_rescheduled() && self.live_zones().any(|zone| self.allows(workload, zone))
    }

    /// The fewest nodes that are left for a workload in a zone.
    fn usable_nodes(workload: &ScheduledWorkload<'_>, zone: &SchedulerZone<'_>) -> u64 {
        let counted = workload.profile.counted_nodes(zone.name);
        counted.map_or(zone.nodes.least, |nodes| nodes.saturating_sub(zone.lost_nodes))
    }

    /// The number of zones that certainly have a node for a workload.
    fn spread_domains(&self, workload: &ScheduledWorkload<'_>) -> u64 {
        let usable = self
            .live_zones()
            .filter(|it| self.allows(workload, it) && Self::usable_nodes(workload, it) > 0);
        (usable.count() as u64).max(1)
    }

    fn remaining_nodes(&self) -> CountRange {
        let all = self.zones.len() as u64;
        let live = self.live_zones().count() as u64;
        let each = CountRange::even_share(self.count, all);
        (each * live).narrow_by_rest(each * (all - live), self.count)
            - CountRange::exact(self.live_zones().map(|zone| zone.lost_nodes).sum())
    }

    /// The number of such pods that fit on `nodes` nodes beside `taken`.
    fn free_slots(&self, nodes: u64, taken: ResourceRequest, pod: ResourceRequest) -> u64 {
        let by_resource = |get: fn(ResourceRequest) -> u64| {
            let free = nodes.saturating_mul(get(self.node)).saturating_sub(get(taken));
            Some(
                free.checked_div(get(pod))?
                    .min(nodes.saturating_mul(get(self.node) / get(pod))),
            )
        };
        RESOURCES
            .into_iter()
            .filter_map(by_resource)
            .min()
            .unwrap_or(if nodes == 0 { 0 } else { u64::MAX })
    }

    /// Whether all pods can have run before the losses.
    fn fit_before_loss(&self, workloads: &[ScheduledWorkload<'_>]) -> bool {
        let all: ResourceRequest = workloads.iter().map(|item| (item.pods, item.request)).sum();
        let everywhere = self.count >= self.zones.len() as u64;
        workloads.iter().all(|item| {
            self.free_slots(self.count, subtract_pods(all, item.pods, item.request), item.request) >= item.pods
                && (item.is_rescheduled()
                    || item.is_held
                    || everywhere
                    || (item.zones == Zones::Bound && item.pods <= self.count))
        })
    }

    /// The pods of a workload in a zone before the losses.
    fn pods_before(&self, workload: &ScheduledWorkload<'_>, zone: &SchedulerZone<'_>) -> CountRange {
        let profile = &workload.profile;
        let all = self.zones.len() as u64;
        let zones = profile.usable_zones(self.damage.region).count() as u64;
        match &workload.zones {
            _ if !self.allows(workload, zone) => CountRange::exact(0),
            // With fewer nodes than zones, any zone may be empty.
            Zones::Even if (1..zones).contains(&self.count) => CountRange::new(0, workload.pods.div_ceil(self.count)),
            Zones::Even => CountRange::even_share(workload.pods, zones),
            Zones::Any if workload.apart && self.count > 0 => {
                let counted = profile.counted_nodes(zone.name).map(CountRange::exact);
                let pods = self.pods_on_node(workload);
                let nodes = counted.unwrap_or(CountRange::even_share(self.count, all));
                CountRange::new(pods.least * nodes.least, workload.pods.min(pods.most * nodes.most))
            }
            Zones::Any => CountRange::new(0, workload.pods),
            Zones::Bound => CountRange::new(0, workload.pods.div_ceil(zones)),
            Zones::Pinned(all) => CountRange::exact(all.iter().filter(|name| *name == zone.name).count() as u64),
        }
    }

    /// The pods on any one node of a workload that spreads over nodes.
    fn pods_on_node(&self, workload: &ScheduledWorkload<'_>) -> CountRange {
        let profile = &workload.profile;
        let region = self.damage.region;
        let nodes = profile
            .nodes_in(region, profile.usable_zones(region))
            .unwrap_or(self.count);
        let share = CountRange::even_share(workload.pods, nodes);
        CountRange::new(if profile.subset.is_some() { 0 } else { share.least }, share.most)
    }

    /// The pods that go with the lost zones and nodes.
    fn lost_pods(&self, workload: &ScheduledWorkload<'_>) -> CountRange {
        let on_node = match workload.zones {
            Zones::Pinned(_) if workload.apart => CountRange::new(0, 1),
            _ if self.count == 0 && workload.profile.is_exclusive(PodDomain::Node) => CountRange::new(0, 1),
            _ if self.count == 0 => CountRange::new(0, workload.pods),
            _ if workload.apart => self.pods_on_node(workload),
            _ => CountRange::new(0, self.free_slots(1, ResourceRequest::default(), workload.request)),
        };
        let mut lost = CountRange::default();
        let mut kept = CountRange::default();
        for zone in &self.zones {
            let here = self.pods_before(workload, zone);
            if zone.gone {
                lost = lost + here;
            } else {
                let hit = on_node * zone.lost_nodes;
                lost = lost + CountRange::new(hit.least, hit.most.min(here.most));
                kept = kept + (here - hit);
            }
        }
        lost.narrow_by_rest(kept, workload.pods)
    }

    /// The most pods that a workload may come to have in a zone.
    fn max_pods_after(&self, workload: &ScheduledWorkload<'_>, zone: &SchedulerZone<'_>) -> u64 {
        match workload.zones {
            _ if workload.is_held || !self.allows(workload, zone) => self.pods_before(workload, zone).most,
            Zones::Even => workload.pods.div_ceil(self.spread_domains(workload)),
            Zones::Any => workload.pods,
            Zones::Bound | Zones::Pinned(_) => self.pods_before(workload, zone).most,
        }
    }

    fn node_share(&self, pod: ResourceRequest) -> u64 {
        let by_resource = |get: fn(ResourceRequest) -> u64| {
            let share = (u128::from(get(pod)) * u128::from(WHOLE)).div_ceil(get(self.node).max(1).into());
            u64::try_from(share).unwrap_or(WHOLE).min(WHOLE)
        };
        RESOURCES.into_iter().map(by_resource).max().unwrap_or(WHOLE)
    }

    /// The demand of the pods that a pod of this priority cannot evict.
    fn zone_demands(
        &self,
        workloads: &[ScheduledWorkload<'_>],
        outcomes: &[SchedulingOutcome],
        priority: u64,
    ) -> ZoneDemands {
        let demand_in = |zone: Option<&SchedulerZone<'_>>| {
            let mut demand = PodDemand::default();
            for (workload, outcome) in workloads
                .iter()
                .zip(outcomes)
                .filter(|(item, _)| item.priority >= priority)
            {
                let pods = zone.map_or(outcome.running.most, |zone| self.max_pods_after(workload, zone));
                let each = workload.request;
                demand.request.add(pods, each);
                demand.shares += pods * self.node_share(each);
                demand.grain = ResourceRequest {
                    cpu: gcd(demand.grain.cpu, each.cpu),
                    memory: gcd(demand.grain.memory, each.memory),
                };
            }
            demand
        };
        ZoneDemands(self.live_zones().map(Some).map(demand_in).collect(), demand_in(None))
    }

    /// The number of `wanted` pods that certainly fit on `nodes` nodes. `demand` includes all of them.
    fn guaranteed_fit(&self, workload: &ScheduledWorkload<'_>, wanted: u64, demand: &PodDemand, nodes: u64) -> u64 {
        let pod = workload.request;
        let share = self.node_share(workload.request);
        if self.free_slots(nodes, ResourceRequest::default(), pod) == 0 {
            return 0;
        }
        // Hard spreads over zones and over nodes can block each other if the zones differ in size.
        let alike = || self.live_zones().all(|zone| zone.nodes == CountRange::exact(nodes));
        let doubles = workload.zones == Zones::Any || (workload.zones == Zones::Even && alike());
        bisect_first(wanted, |placed| {
            let taken = subtract_pods(demand.request, wanted - placed, pod);
            // A node refuses the pod only if it holds more than node − pod, which bounds the number of full nodes.
            let filled = |get: fn(ResourceRequest) -> u64| {
                let grain = get(demand.grain).max(1);
                get(taken) / ((get(self.node) - get(pod)) / grain * grain).saturating_add(grain)
            };
            let by_shares = (demand.shares - (wanted - placed) * share) / (WHOLE - share + 1);
            let allowed = if workload.apart {
                nodes.saturating_sub(placed).max(doubles.into())
            } else {
                nodes
            };
            by_shares.min(RESOURCES.into_iter().map(filled).fold(0, u64::saturating_add)) >= allowed
        })
    }

    /// The number of a workload's pods that are certainly scheduled under this demand.
    fn guaranteed_pods(
        &self,
        workload: &ScheduledWorkload<'_>,
        left: CountRange,
        ZoneDemands(zones, region): &ZoneDemands,
    ) -> u64 {
        let usable = self
            .live_zones()
            .zip(zones)
            .filter(|(zone, _)| self.allows(workload, zone));
        let in_zones = usable.map(|(zone, demand)| {
            let wanted = self.max_pods_after(workload, zone);
            // A zone without nodes drops out of a spread, so one node is the worse case.
            let nodes = Self::usable_nodes(workload, zone).max(workload.is_rescheduled().into());
            (wanted, self.guaranteed_fit(workload, wanted, demand, nodes))
        });
        let fits = in_zones.clone().map(|(_, fit)| fit);
        match workload.zones {
            _ if self.remaining_nodes().least == 0 => 0,
            _ if !self.replaces(workload) => left
                .least
                .saturating_sub(in_zones.map(|(wanted, fit)| wanted - fit).sum()),
            // A pod waits only if the zone with the fewest pods is full.
            Zones::Even => workload
                .pods
                .min(fits.min().unwrap_or(0) * self.spread_domains(workload)),
            _ if workload.profile.stays_in_zone() => fits.min().unwrap_or(0),
            _ if workload.profile.subset.is_some() => fits.max().unwrap_or(0),
            _ => self.guaranteed_fit(workload, workload.pods, region, self.remaining_nodes().least),
        }
    }

    /// Sets how many pods run at least.
    fn set_lower_bounds(&self, workloads: &[ScheduledWorkload<'_>], outcomes: &mut [SchedulingOutcome]) {
        let priorities: BTreeSet<u64> = workloads.iter().map(|item| item.priority).chain([0]).collect();
        let demands: BTreeMap<_, _> = priorities
            .into_iter()
            .map(|item| (item, self.zone_demands(workloads, outcomes, item)))
            .collect();
        let replaced = workloads
            .iter()
            .zip(&*outcomes)
            .filter(|(item, outcome)| self.replaces(item) && outcome.left.least < item.pods);
        let cramped =
            replaced.filter(|(item, outcome)| self.guaranteed_pods(item, outcome.left, &demands[&0]) < item.pods);
        let evicts_below = cramped.map(|(item, _)| item.priority).max().unwrap_or(0);
        for (workload, outcome) in workloads.iter().zip(outcomes) {
            outcome.evictable = workload.priority < evicts_below;
            let stay = if outcome.evictable { 0 } else { outcome.left.least };
            outcome.running.least = self
                .guaranteed_pods(workload, outcome.left, &demands[&workload.priority])
                .max(stay);
            if self.replaces(workload) {
                outcome.room = outcome.running.least;
            }
        }
    }

    /// Sets how many pods run at most, and returns how many of all pods surely find no place.
    fn set_upper_bounds(
        &self,
        workloads: &[ScheduledWorkload<'_>],
        outcomes: &mut [SchedulingOutcome],
        nodes: u64,
    ) -> u64 {
        let sure: ResourceRequest = workloads
            .iter()
            .zip(&*outcomes)
            .map(|(item, outcome)| (outcome.running.least, item.request))
            .sum();
        for (workload, SchedulingOutcome { running, .. }) in workloads.iter().zip(&mut *outcomes) {
            let room = self.free_slots(
                nodes,
                subtract_pods(sure, running.least, workload.request),
                workload.request,
            );
            *running = CountRange::new(running.least, running.most.min(room));
        }
        let all = || workloads.iter().zip(&*outcomes);
        let most: ResourceRequest = all().map(|(item, outcome)| (outcome.running.most, item.request)).sum();
        // The excess is the fewest pods if it consists of the largest ones that are in doubt.
        let excess = |get: fn(ResourceRequest) -> u64| {
            let doubtful = all().filter(|(_, outcome)| outcome.running.least < outcome.running.most);
            let largest = doubtful.map(|(item, _)| get(item.request)).max()?;
            Some(
                get(most)
                    .saturating_sub(nodes.saturating_mul(get(self.node)))
                    .div_ceil(largest.max(1)),
            )
        };
        let known: u64 = all().map(|(item, outcome)| item.pods - outcome.running.most).sum();
        known.saturating_add(RESOURCES.into_iter().filter_map(excess).max().unwrap_or(0))
    }
}

/// A sum of requests without so many pods.
fn subtract_pods(all: ResourceRequest, pods: u64, each: ResourceRequest) -> ResourceRequest {
    let [cpu, memory] = RESOURCES.map(|get| get(all).saturating_sub(pods.saturating_mul(get(each))));
    ResourceRequest { cpu, memory }
}

const fn gcd(a: u64, b: u64) -> u64 {
    if b == 0 { a } else { gcd(b, a % b) }
}

//! Bounds on the pods that run after a loss. They hold for every choice that the scheduler may make (X-K8-12, X-K8-13).

use std::collections::{BTreeMap, BTreeSet};

use super::question::Damage;
use super::span::{Span, first};
use crate::plan::workloads::{Request, Workload, Zones};

/// A whole node, in the unit of [`Crowd::shares`].
const WHOLE: u64 = 1 << 20;
/// The resources that decide whether a pod fits.
const RESOURCES: [fn(Request) -> u64; 2] = [|it| it.cpu, |it| it.memory];

/// What becomes of one workload.
#[derive(Clone, Copy)]
pub struct Fate {
    /// The pods that the losses leave.
    pub left: Span,
    /// The pods that run in the end.
    pub running: Span,
    /// Whether replacements with a higher priority may evict its pods.
    pub evictable: bool,
}

/// What becomes of the pods of a region.
pub struct Schedule {
    /// One for each workload.
    pub fates: Vec<Fate>,
    /// The nodes that are left, if the region declares its nodes.
    pub nodes: Option<Span>,
    /// All pods that find no place.
    pub unplaced: Span,
    /// Whether the nodes cannot run all pods even before the losses.
    pub overfull: bool,
    /// Whether the nodes that are left cannot hold all replacements, however they are packed.
    pub short: bool,
}

/// A zone after the losses.
struct Zone<'a> {
    name: &'a str,
    /// Whether all of its nodes are lost.
    gone: bool,
    /// How many single nodes it loses.
    hit: u64,
    /// The nodes that are left, if the region declares its nodes.
    nodes: Span,
}

/// The nodes of a region after the losses.
struct Cluster<'a> {
    zones: Vec<Zone<'a>>,
    /// The nodes before the losses; 0 if they are not declared.
    count: u64,
    node: Request,
}

/// The most that pods may request in a zone or in the region.
#[derive(Default)]
struct Crowd {
    request: Request,
    /// The sum of each pod's larger share of a node, CPU or memory.
    shares: u64,
    /// Every request is a multiple of this.
    grain: Request,
}

/// The crowd of each zone, and that of the region.
struct Crowds(Vec<Crowd>, Crowd);

/// Derives what the losses do to the workloads of a region.
pub fn schedule(workloads: &[Workload<'_>], damage: Damage<'_>) -> Schedule {
    let cluster = Cluster::new(damage);
    let overfull = cluster.count > 0 && !cluster.held(workloads);
    let fate = |workload: &Workload<'_>| {
        let left = Span::exact(workload.pods) - cluster.lost(workload);
        let left = if overfull { Span::new(0, left.most) } else { left };
        let running = if workload.moves() { Span::new(left.least, workload.pods) } else { left };
        Fate { left, running, evictable: false }
    };
    let mut fates: Vec<Fate> = workloads.iter().map(fate).collect();
    let nodes = (cluster.count > 0).then(|| cluster.nodes());
    let at_least = nodes.map_or(0, |nodes| {
        cluster.place(workloads, &mut fates);
        cluster.cap(workloads, &mut fates, nodes.most)
    });
    let each: Span = workloads.iter().zip(&fates).map(|(it, fate)| Span::exact(it.pods) - fate.running).sum();
    let stuck = workloads.iter().zip(&fates).filter(|(it, _)| !it.moves()).map(|(it, fate)| it.pods - fate.left.most);
    let short = at_least > stuck.sum();
    Schedule { short, fates, nodes, unplaced: Span::new(each.least.max(at_least), each.most), overfull }
}

impl<'a> Cluster<'a> {
    fn new(damage: Damage<'a>) -> Self {
        let spec = &damage.region.spec;
        let count = spec.nodes.map_or(0, |nodes| nodes.count.into());
        let zone = |name: &'a String| {
            let hit = damage.nodes(name);
            let nodes = Span::even(count, spec.zones.len() as u64) - Span::exact(hit);
            Zone { name, gone: damage.takes(name) || (count > 0 && nodes.most == 0), hit, nodes }
        };
        let node = spec.nodes.map(|nodes| Request::new(nodes.cpu, nodes.memory)).unwrap_or_default();
        Self { zones: spec.zones.iter().map(zone).collect(), count, node }
    }

    fn live(&self) -> impl Iterator<Item = &Zone<'a>> {
        self.zones.iter().filter(|zone| !zone.gone)
    }

    /// How many zones surely have a node.
    fn domains(&self) -> u64 {
        (self.live().filter(|zone| zone.nodes.least > 0).count() as u64).max(1)
    }

    fn nodes(&self) -> Span {
        let (all, live) = (self.zones.len() as u64, self.live().count() as u64);
        let each = Span::even(self.count, all);
        (each * live).beside(each * (all - live), self.count) - Span::exact(self.live().map(|zone| zone.hit).sum())
    }

    /// How many such pods fit on so many nodes, beside what is taken.
    fn room(&self, nodes: u64, taken: Request, pod: Request) -> u64 {
        let of = |get: fn(Request) -> u64| {
            let free = nodes.saturating_mul(get(self.node)).saturating_sub(get(taken));
            Some(free.checked_div(get(pod))?.min(nodes.saturating_mul(get(self.node) / get(pod))))
        };
        RESOURCES.into_iter().filter_map(of).min().unwrap_or(if nodes == 0 { 0 } else { u64::MAX })
    }

    /// Whether all pods can have run before the losses.
    fn held(&self, workloads: &[Workload<'_>]) -> bool {
        let all: Request = workloads.iter().map(|it| (it.pods, it.request)).sum();
        let everywhere = self.count >= self.zones.len() as u64;
        workloads.iter().all(|it| {
            self.room(self.count, without(all, it.pods, it.request), it.request) >= it.pods
                && (it.moves() || everywhere || (it.zones == Zones::Bound && it.pods <= self.count))
        })
    }

    /// The pods of a workload in a zone before the losses.
    fn before(&self, workload: &Workload<'_>, zone: &Zone<'_>) -> Span {
        let zones = self.zones.len() as u64;
        match &workload.zones {
            // With fewer nodes than zones, any zone may be empty.
            Zones::Even if (1..zones).contains(&self.count) => Span::new(0, workload.pods.div_ceil(self.count)),
            Zones::Even => Span::even(workload.pods, zones),
            Zones::Any if workload.apart && self.count > 0 => {
                let (pods, nodes) = (Span::even(workload.pods, self.count), Span::even(self.count, zones));
                Span::new(pods.least * nodes.least, workload.pods.min(pods.most * nodes.most))
            }
            Zones::Any => Span::new(0, workload.pods),
            Zones::Bound => Span::new(0, workload.pods.div_ceil(zones)),
            Zones::Pinned(all) => Span::exact(all.iter().filter(|name| *name == zone.name).count() as u64),
        }
    }

    /// The pods that go with the lost zones and nodes.
    fn lost(&self, workload: &Workload<'_>) -> Span {
        let on_node = match workload.zones {
            Zones::Pinned(_) => Span::new(0, 1),
            _ if self.count == 0 => Span::new(0, workload.pods),
            _ if workload.apart => Span::even(workload.pods, self.count),
            _ => Span::new(0, self.room(1, Request::default(), workload.request)),
        };
        let (mut lost, mut kept) = (Span::default(), Span::default());
        for zone in &self.zones {
            let here = self.before(workload, zone);
            if zone.gone {
                lost = lost + here;
            } else {
                let hit = on_node * zone.hit;
                (lost, kept) = (lost + Span::new(hit.least, hit.most.min(here.most)), kept + (here - hit));
            }
        }
        lost.beside(kept, workload.pods)
    }

    /// The most pods that a workload may come to have in a zone.
    fn after(&self, workload: &Workload<'_>, zone: &Zone<'_>) -> u64 {
        match workload.zones {
            Zones::Even => workload.pods.div_ceil(self.domains()),
            Zones::Any => workload.pods,
            Zones::Bound | Zones::Pinned(_) => self.before(workload, zone).most,
        }
    }

    fn share(&self, pod: Request) -> u64 {
        let of = |get: fn(Request) -> u64| {
            let share = (u128::from(get(pod)) * u128::from(WHOLE)).div_ceil(get(self.node).max(1).into());
            u64::try_from(share).unwrap_or(WHOLE).min(WHOLE)
        };
        RESOURCES.into_iter().map(of).max().unwrap_or(WHOLE)
    }

    /// The crowds of the pods that a pod of this priority cannot evict.
    fn crowds(&self, workloads: &[Workload<'_>], fates: &[Fate], priority: u64) -> Crowds {
        let of = |zone: Option<&Zone<'_>>| {
            let mut crowd = Crowd::default();
            for (workload, fate) in workloads.iter().zip(fates).filter(|(it, _)| it.priority >= priority) {
                let (pods, each) =
                    (zone.map_or(fate.running.most, |zone| self.after(workload, zone)), workload.request);
                crowd.request.add(pods, each);
                crowd.shares += pods * self.share(each);
                crowd.grain =
                    Request { cpu: gcd(crowd.grain.cpu, each.cpu), memory: gcd(crowd.grain.memory, each.memory) };
            }
            crowd
        };
        Crowds(self.live().map(Some).map(of).collect(), of(None))
    }

    /// How many of the `wanted` pods of a workload surely fit on so many nodes. The crowd includes all of them.
    fn fit(&self, workload: &Workload<'_>, wanted: u64, crowd: &Crowd, nodes: u64) -> u64 {
        let (pod, share) = (workload.request, self.share(workload.request));
        if self.room(nodes, Request::default(), pod) == 0 {
            return 0;
        }
        // Hard spreads over zones and over nodes can block each other if the zones differ in size.
        let alike = || self.live().all(|zone| zone.nodes == Span::exact(nodes));
        let doubles = workload.zones == Zones::Any || (workload.zones == Zones::Even && alike());
        first(wanted, |placed| {
            let taken = without(crowd.request, wanted - placed, pod);
            // A node refuses the pod only if it holds more than node − pod, so the crowd fills only so many nodes.
            let filled = |get: fn(Request) -> u64| {
                let grain = get(crowd.grain).max(1);
                get(taken) / ((get(self.node) - get(pod)) / grain * grain).saturating_add(grain)
            };
            let by_shares = (crowd.shares - (wanted - placed) * share) / (WHOLE - share + 1);
            let allowed = if workload.apart { nodes.saturating_sub(placed).max(doubles.into()) } else { nodes };
            by_shares.min(RESOURCES.into_iter().map(filled).fold(0, u64::saturating_add)) >= allowed
        })
    }

    /// How many pods of a workload surely find a place among these crowds.
    fn sure(&self, workload: &Workload<'_>, left: Span, Crowds(zones, region): &Crowds) -> u64 {
        let in_zones = self.live().zip(zones).map(|(zone, crowd)| {
            let wanted = self.after(workload, zone);
            // A zone without nodes drops out of a spread, so one node is the worse case.
            (wanted, self.fit(workload, wanted, crowd, zone.nodes.least.max(workload.moves().into())))
        });
        match workload.zones {
            _ if self.nodes().least == 0 => 0,
            Zones::Any => self.fit(workload, workload.pods, region, self.nodes().least),
            // A pod waits only if the zone with the fewest pods is full.
            Zones::Even => workload.pods.min(in_zones.map(|(_, fit)| fit).min().unwrap_or(0) * self.domains()),
            _ => left.least.saturating_sub(in_zones.map(|(wanted, fit)| wanted - fit).sum()),
        }
    }

    /// Sets how many pods run at least.
    fn place(&self, workloads: &[Workload<'_>], fates: &mut [Fate]) {
        let priorities: BTreeSet<u64> = workloads.iter().map(|it| it.priority).chain([0]).collect();
        let crowds: BTreeMap<_, _> = priorities.into_iter().map(|it| (it, self.crowds(workloads, fates, it))).collect();
        let replaced = workloads.iter().zip(&*fates).filter(|(it, fate)| it.moves() && fate.left.least < it.pods);
        let cramped = replaced.filter(|(it, fate)| self.sure(it, fate.left, &crowds[&0]) < it.pods);
        let evicts_below = cramped.map(|(it, _)| it.priority).max().unwrap_or(0);
        for (workload, fate) in workloads.iter().zip(fates) {
            fate.evictable = workload.priority < evicts_below;
            let stay = if fate.evictable { 0 } else { fate.left.least };
            fate.running.least = self.sure(workload, fate.left, &crowds[&workload.priority]).max(stay);
        }
    }

    /// Sets how many pods run at most, and returns how many of all pods surely find no place.
    fn cap(&self, workloads: &[Workload<'_>], fates: &mut [Fate], nodes: u64) -> u64 {
        let sure: Request = workloads.iter().zip(&*fates).map(|(it, fate)| (fate.running.least, it.request)).sum();
        for (workload, Fate { running, .. }) in workloads.iter().zip(&mut *fates) {
            let room = self.room(nodes, without(sure, running.least, workload.request), workload.request);
            *running = Span::new(running.least, running.most.min(room));
        }
        let all = || workloads.iter().zip(&*fates);
        let most: Request = all().map(|(it, fate)| (fate.running.most, it.request)).sum();
        // The excess is the fewest pods if it consists of the largest ones that are in doubt.
        let excess = |get: fn(Request) -> u64| {
            let doubtful = all().filter(|(_, fate)| fate.running.least < fate.running.most);
            let largest = doubtful.map(|(it, _)| get(it.request)).max()?;
            Some(get(most).saturating_sub(nodes.saturating_mul(get(self.node))).div_ceil(largest.max(1)))
        };
        let known: u64 = all().map(|(it, fate)| it.pods - fate.running.most).sum();
        known.saturating_add(RESOURCES.into_iter().filter_map(excess).max().unwrap_or(0))
    }
}

/// A sum of requests without so many pods.
fn without(all: Request, pods: u64, each: Request) -> Request {
    let [cpu, memory] = RESOURCES.map(|get| get(all).saturating_sub(pods.saturating_mul(get(each))));
    Request { cpu, memory }
}

const fn gcd(a: u64, b: u64) -> u64 {
    if b == 0 { a } else { gcd(b, a % b) }
}

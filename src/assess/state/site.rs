//! What is left in one region, on nodes and on hosts alike.

use std::collections::BTreeMap;

use super::model::{Count, Replicas};
use super::question::{Damage, Load, Loss, host};
use super::scheduler::{Fate, Schedule, schedule};
use super::span::Span;
use crate::blueprint::Blueprint;
use crate::plan::workloads::{self, Workload, Zones};
use crate::plan::{Component, Kind, RegionPlan};

/// The instances of one kind in a service or a data store.
#[derive(Clone, Copy, Default)]
pub struct Tally {
    /// How many ran before the losses.
    pub before: u64,
    /// How many run in the end.
    pub running: Span,
}

/// A region after the losses.
pub struct Site<'a> {
    /// The blueprint.
    pub blueprint: &'a Blueprint,
    /// What existed.
    pub plan: &'a RegionPlan<'a>,
    /// What is lost.
    pub damage: Damage<'a>,
    /// What becomes of the pods.
    pub schedule: Schedule,
    workloads: Vec<Workload<'a>>,
    tallies: BTreeMap<(Kind, &'a str), Tally>,
}

impl<'a> Site<'a> {
    /// Applies the losses to a region.
    pub fn new(blueprint: &'a Blueprint, plan: &'a RegionPlan<'a>, losses: &'a [Loss]) -> Self {
        let damage = Damage { region: plan.region, losses };
        let workloads = workloads::all(blueprint, plan);
        let schedule = schedule(&workloads, damage);
        let pods = workloads.iter().zip(&schedule.fates).map(|(it, fate)| (it.component, it.pods, fate.running));
        let hosts = plan.components.iter().filter_map(|it| Some((it, 1, damage.leaves(host(it)?, it.zones.first()))));
        let mut tallies = BTreeMap::new();
        for (component, before, running) in pods.chain(hosts) {
            let tally: &mut Tally = tallies.entry((component.id.kind, component.item())).or_default();
            *tally = Tally { before: tally.before + before, running: tally.running + running };
        }
        Self { blueprint, plan, damage, schedule, workloads, tallies }
    }

    /// The name of the region.
    pub fn name(&self) -> &'a str {
        &self.plan.region.name
    }

    /// The field that declares its nodes.
    pub fn nodes_field(&self) -> String {
        format!("regions.{}.nodes", self.name())
    }

    /// The instances of one kind in an item, if it had any here.
    pub fn tally(&self, kind: Kind, item: &str) -> Option<Tally> {
        self.tallies.get(&(kind, item)).copied()
    }

    /// Each workload with what becomes of it.
    pub fn pods(&self) -> impl Iterator<Item = (&Workload<'a>, &Fate)> {
        self.workloads.iter().zip(&self.schedule.fates)
    }

    /// Whether only the missing nodes keep it open where a workload's replacements go.
    fn is_open(&self, workload: &Workload<'_>, fate: &Fate) -> bool {
        self.schedule.nodes.is_none() && workload.moves() && fate.left.least < workload.pods
    }

    /// All pods that find no place.
    pub fn unplaced(&self) -> Option<Count> {
        self.workloads.first()?;
        let field = self.nodes_field();
        if self.pods().any(|(workload, fate)| self.is_open(workload, fate)) {
            return Some(Count::missing(&field));
        }
        let source = match self.schedule.nodes {
            _ if self.schedule.overfull => format!("{field} cannot run all pods even without a loss (R-K8-14)"),
            _ if self.schedule.unplaced.most == 0 => "every pod runs in the end (X-K8-13)".to_owned(),
            Some(nodes) => format!("{nodes} of {field} are left (X-K8-13); pods with volumes do not move (F-K8-12)"),
            None => "pods with volumes do not move (F-K8-12)".to_owned(),
        };
        Some(Count::of(self.schedule.unplaced, source))
    }

    /// The programs on hosts, then the pods.
    pub fn parts(&self, load: Load) -> Vec<Replicas> {
        let on_hosts: Vec<_> =
            self.plan.components.iter().filter(|it| host(it).is_some() && it.id.kind != Kind::Job).collect();
        let hosts = on_hosts.chunk_by(|a, b| a.origin == b.origin).map(|alike| self.of_hosts(alike));
        hosts.chain(self.pods().map(|(workload, fate)| self.of_pods(workload, fate, load))).collect()
    }

    fn of_hosts(&self, alike: &[&Component]) -> Replicas {
        let name = alike[0].origin.to_string();
        let tally = self.tally(alike[0].id.kind, alike[0].item()).unwrap_or_default();
        let source = match alike.iter().find(|it| it.zones.is_empty()).and_then(|it| host(it)) {
            Some(host) => format!("the hosts that are left; `zone` of the host {host} is not set"),
            None => "the hosts that are left".to_owned(),
        };
        let left = Count::of(tally.running, source);
        let before = Count::of(Span::exact(tally.before), format!("the hosts of {name}"));
        let (object, unplaced, headroom, capacity) = Default::default();
        Replicas { name, object, before, running: left.clone(), left, unplaced, headroom, capacity }
    }

    fn of_pods(&self, workload: &Workload<'_>, fate: &Fate, load: Load) -> Replicas {
        let (Workload { component, pods, budget, .. }, nodes) = (workload, self.nodes_field());
        let mut name = component.origin.to_string();
        if component.id.kind == Kind::RedisNode {
            let earlier = self.workloads.iter().take_while(|it| it.component.id != component.id);
            name = format!("{name} shard {}", earlier.filter(|it| it.component.origin == component.origin).count());
        }
        let spread = match workload.zones {
            Zones::Even => "a hard zone spread (X-K8-12)",
            Zones::Any => "spread.zone is not hard (X-K8-12)",
            Zones::Bound => "no zone has more than its share of the members (X-K8-12)",
            Zones::Pinned(_) => "each node is bound to its zone (X-RD-5)",
        };
        let open = self.is_open(workload, fate);
        let placed = match (workload.moves(), fate.evictable) {
            _ if open => format!("{nodes} is not set, so the replacements may or may not fit"),
            (_, true) => format!("pods of a higher tier may evict them from {nodes} (X-K8-13)"),
            _ if fate.left.least == *pods => "no pod is lost".to_owned(),
            (true, _) => format!("their requests against {nodes} (X-K8-13)"),
            (false, _) => "pods with volumes do not move (F-K8-12)".to_owned(),
        };
        let unplaced = Count::of(Span::exact(*pods) - fate.running, &placed);
        let headroom = fate.running - Span::exact(pods.saturating_sub(*budget));
        let service = self.blueprint.service(component.item()).filter(|_| component.id.kind == Kind::Service);
        let capacity = service.and_then(|service| {
            let Some(own) = service.spec.load else { return Some(Count::missing(&format!("{name}.load"))) };
            let (carried, asked) = (fate.left * own.per_pod.per_minute() * 10_000, own.base.per_minute());
            let percent = Span::new(carried.least.checked_div(asked)? / load.0, carried.most / asked / load.0);
            Some(Count::of(percent, format!("left × {} / ({load} {}), from {name}.load", own.per_pod, own.base)))
        });
        Replicas {
            object: Some(component.id.name.clone()),
            before: Count::of(Span::exact(*pods), format!("the pods of {} under the declared load", component.origin)),
            left: Count::of(fate.left, spread),
            unplaced: Some(if open { Count::missing(&nodes) } else { unplaced }),
            running: Count::of(fate.running, placed),
            headroom: Some(Count::of(headroom, format!("running − ({pods} − maxUnavailable {budget}) (X-K8-10)"))),
            capacity,
            name,
        }
    }
}

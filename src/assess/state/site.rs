//! The pods and hosts that remain in one region after the losses.

use std::collections::BTreeMap;

use super::model::{Count, Replicas};
use super::obstacles::find_obstacle;
use super::placed::apply_places;
use super::question::{Damage, Load, Loss, host_name};
use super::scheduler::{RegionSchedule, SchedulingOutcome, schedule_pods};
use super::span::CountRange;
use crate::blueprint::Blueprint;
use crate::plan::workloads::{self, ScheduledWorkload, Zones};
use crate::plan::{Component, Kind, RegionPlan};

/// The instances of one kind in a service or a data store.
#[derive(Clone, Copy, Default)]
pub(crate) struct Tally {
    /// Instances before the losses.
    pub before: u64,
    /// Instances after rescheduling.
    pub running: CountRange,
}

/// A region after the losses.
pub(crate) struct DamagedRegion<'a> {
    pub blueprint: &'a Blueprint,
    /// The region before the losses.
    pub plan: &'a RegionPlan<'a>,
    pub damage: Damage<'a>,
    pub schedule: RegionSchedule,
    workloads: Vec<ScheduledWorkload<'a>>,
    tallies: BTreeMap<(Kind, &'a str), Tally>,
    /// The reason why each workload with known places lacks pods.
    placed_reasons: BTreeMap<String, String>,
}

/// The pods that run in the end. Like the scenarios, it assumes room in a region that declares no nodes.
pub(super) fn expected_pods(
    schedule: &RegionSchedule,
    workload: &ScheduledWorkload<'_>,
    outcome: &SchedulingOutcome,
) -> CountRange {
    let is_assumed = schedule.nodes.is_none() && workload.is_rescheduled() && !outcome.has_obstacle;
    if is_assumed {
        CountRange::exact(outcome.running.most)
    } else {
        outcome.running
    }
}

impl<'a> DamagedRegion<'a> {
    /// Applies the losses to a region.
    pub(crate) fn new(blueprint: &'a Blueprint, plan: &'a RegionPlan<'a>, losses: &'a [Loss]) -> Self {
        let damage = Damage {
            region: plan.region,
            losses,
        };
        let workloads = workloads::region_workloads(blueprint, plan);
        let mut schedule = schedule_pods(&workloads, damage);
        let placed_reasons = apply_places(blueprint, &workloads, damage, &mut schedule);
        let pods = workloads
            .iter()
            .zip(&schedule.outcomes)
            .map(|(entry, outcome)| (entry.component, entry.pods, expected_pods(&schedule, entry, outcome)));
        let hosts = plan
            .components
            .iter()
            .filter_map(|entry| Some((entry, 1, damage.host_survival(host_name(entry)?, entry.zones.first()))));
        let mut tallies = BTreeMap::new();
        for (component, before, running) in pods.chain(hosts) {
            let tally: &mut Tally = tallies.entry((component.id.kind, component.item())).or_default();
            *tally = Tally {
                before: tally.before + before,
                running: tally.running + running,
            };
        }
        Self {
            blueprint,
            plan,
            damage,
            schedule,
            workloads,
            tallies,
            placed_reasons,
        }
    }

    pub(crate) fn name(&self) -> &'a str {
        &self.plan.region.name
    }

    /// The field that declares its nodes.
    pub(crate) fn nodes_field(&self) -> String {
        format!("regions.{}.nodes", self.name())
    }

    /// The instances of one kind in an item, if it had any here.
    pub(crate) fn tally(&self, kind: Kind, item: &str) -> Option<Tally> {
        self.tallies.get(&(kind, item)).copied()
    }

    pub(crate) fn workload_outcomes(&self) -> impl Iterator<Item = (&ScheduledWorkload<'a>, &SchedulingOutcome)> {
        self.workloads.iter().zip(&self.schedule.outcomes)
    }

    /// Whether pods need rescheduling in a region that declares no nodes.
    fn is_undetermined(&self, workload: &ScheduledWorkload<'_>, outcome: &SchedulingOutcome) -> bool {
        let has_nodes = workload.profile.places.as_ref().is_some_and(|places| places.has_nodes);
        !has_nodes
            && self.schedule.nodes.is_none()
            && workload.is_rescheduled()
            && outcome.left.least < outcome.running.most
    }

    /// The reason why lost pods of a service do not return even where the nodes have room, as a clause.
    pub(crate) fn shortage_reason(
        &self,
        workload: &ScheduledWorkload<'_>,
        outcome: &SchedulingOutcome,
    ) -> Option<String> {
        if workload.profile.places.is_some() {
            return self.placed_reasons.get(workload.component.item()).cloned();
        }
        let obstacle = find_obstacle(&workload.profile, self.damage, outcome.left, workload.pods);
        let held = workload
            .profile
            .hold_reason()
            .filter(|_| outcome.left.least < workload.pods);
        obstacle.map(|obstacle| obstacle.reason).or(held.map(str::to_owned))
    }

    /// All pods that find no place.
    pub(crate) fn unplaced_pods(&self) -> Option<Count> {
        self.workloads.first()?;
        let field = self.nodes_field();
        if self
            .workload_outcomes()
            .any(|(workload, outcome)| self.is_undetermined(workload, outcome))
        {
            return Some(Count::missing(&field));
        }
        let source = match self.schedule.nodes {
            _ if self.schedule.overfull => format!("{field} cannot run all pods even without a loss (R-K8-14)"),
            _ if self.schedule.unplaced.most == 0 => "every pod is running after rescheduling (X-K8-13)".to_owned(),
            Some(nodes) => format!("nodes left in {field}: {nodes} (X-K8-13); pods with volumes do not move (F-K8-12)"),
            None => "pods with volumes do not move (F-K8-12)".to_owned(),
        };
        Some(Count::from_span(self.schedule.unplaced, source))
    }

    /// The programs on hosts, then the pods.
    pub(crate) fn replica_counts(&self, load: Load) -> Vec<Replicas> {
        let on_hosts: Vec<_> = self
            .plan
            .components
            .iter()
            .filter(|entry| host_name(entry).is_some() && entry.id.kind != Kind::Job)
            .collect();
        let hosts = on_hosts
            .chunk_by(|a, b| a.origin == b.origin)
            .map(|alike| self.host_replicas(alike));
        hosts
            .chain(
                self.workload_outcomes()
                    .map(|(workload, outcome)| self.pod_replicas(workload, outcome, load)),
            )
            .collect()
    }

    fn host_replicas(&self, alike: &[&Component]) -> Replicas {
        let name = alike[0].origin.to_string();
        let tally = self.tally(alike[0].id.kind, alike[0].item()).unwrap_or_default();
        let source = match alike
            .iter()
            .find(|entry| entry.zones.is_empty())
            .and_then(|entry| host_name(entry))
        {
            Some(host) => format!("the hosts that may be left, because the host {host} has no `zone`"),
            None => "the hosts that are left".to_owned(),
        };
        let left = Count::from_span(tally.running, source);
        let before = Count::from_span(CountRange::exact(tally.before), format!("the hosts of {name}"));
        Replicas {
            name,
            object: None,
            before,
            running: left.clone(),
            left,
            unplaced: None,
            headroom: None,
            capacity: None,
        }
    }

    /// The pod counts of a workload before the losses, right after them and after rescheduling, each with its source.
    ///
    /// The headroom is the number of evictions that the disruption budget still allows (X-K8-10). For example, 6 pods
    /// with `maxUnavailable: 2` must keep 4 running. If 5 run, the headroom is 5 − (6 − 2) = 1.
    fn pod_replicas(&self, workload: &ScheduledWorkload<'_>, outcome: &SchedulingOutcome, load: Load) -> Replicas {
        let ScheduledWorkload {
            component,
            pods,
            budget,
            ..
        } = workload;
        let running_source = self.running_source(workload, outcome);
        let unplaced = if self.is_undetermined(workload, outcome) {
            Count::missing(&self.nodes_field())
        } else {
            Count::from_span(CountRange::exact(*pods) - outcome.running, &running_source)
        };
        let headroom = outcome.running - CountRange::exact(pods.saturating_sub(*budget));

        Replicas {
            name: self.workload_name(component),
            object: Some(component.id.name.clone()),
            before: Count::from_span(
                CountRange::exact(*pods),
                format!("the pods of {} under the declared load", component.origin),
            ),
            left: Count::from_span(outcome.left, survivors_source(workload)),
            unplaced: Some(unplaced),
            running: Count::from_span(outcome.running, running_source),
            headroom: Some(Count::from_span(
                headroom,
                format!("running − ({pods} − maxUnavailable {budget}) (X-K8-10)"),
            )),
            capacity: self.capacity_percent(component, outcome.left, load),
        }
    }

    /// The blueprint field of a workload. The shards of a Redis datastore share a field, so they are numbered from 0.
    fn workload_name(&self, component: &Component) -> String {
        let name = component.origin.to_string();
        let redis = self.blueprint.redis(component.item());
        if component.id.kind != Kind::RedisNode || redis.is_some_and(|redis| redis.spec.is_standalone()) {
            return name;
        }

        let shard = self
            .workloads
            .iter()
            .take_while(|workload| workload.component.id != component.id)
            .filter(|workload| workload.component.origin == component.origin)
            .count();
        format!("{name} shard {shard}")
    }

    /// Explains the number of pods that run after rescheduling.
    fn running_source(&self, workload: &ScheduledWorkload<'_>, outcome: &SchedulingOutcome) -> String {
        if let Some(reason) = self.shortage_reason(workload, outcome) {
            return reason;
        }

        let nodes = self.nodes_field();
        let knows_nodes = workload.profile.places.as_ref().is_some_and(|places| places.has_nodes);
        if self.is_undetermined(workload, outcome) {
            format!("{nodes} is not set, so the replacements may or may not fit")
        } else if outcome.evictable {
            // This precedes "no pod is lost", because preemption can also evict pods that the losses have spared.
            format!("pods of a higher tier may evict them from {nodes} (X-K8-13)")
        } else if outcome.left.least == workload.pods {
            "no pod is lost".to_owned()
        } else if !workload.is_rescheduled() {
            "pods with volumes do not move (F-K8-12)".to_owned()
        } else if knows_nodes {
            "the nodes that are left take the replacements".to_owned()
        } else {
            format!("the pods' requests, compared with {nodes} (X-K8-13)")
        }
    }

    /// The percentage of the load that the surviving pods of a service can carry, rounded down. It is `None` for other
    /// workloads and for a base load of zero.
    ///
    /// For example, 4 pods survive and each handles 300 requests a minute. At twice a base load of 1000 requests a
    /// minute, they carry 4 × 300 / (2 × 1000) = 60 %.
    fn capacity_percent(&self, component: &Component, survivors: CountRange, load: Load) -> Option<Count> {
        if component.id.kind != Kind::Service {
            return None;
        }
        let field = format!("{}.load", component.origin);
        let Some(declared) = self.blueprint.service(component.item())?.spec.load else {
            return Some(Count::missing(&field));
        };
        let base_load = declared.base.per_minute();
        if base_load == 0 {
            return None;
        }

        // One factor of 100 makes a percentage, and the other cancels the hundredths in which `Load` counts.
        let carried = survivors * declared.per_pod.per_minute() * (100 * 100);
        let percent = CountRange::new(carried.least / base_load / load.0, carried.most / base_load / load.0);
        Some(Count::from_span(
            percent,
            format!("left × {} / ({load} {}), from {field}", declared.per_pod, declared.base),
        ))
    }
}

/// Explains the number of pods that survive the losses, by naming what decides where they run.
fn survivors_source(workload: &ScheduledWorkload<'_>) -> &'static str {
    let profile = &workload.profile;
    if profile.places.is_some() {
        return "the locations of its ready pods";
    }

    match workload.zones {
        Zones::Even => "a hard topology spread constraint on zones (X-K8-12)",
        Zones::Any if profile.subset.is_some() || profile.may_fail_together() => {
            "its selectors and volumes decide where the pods run (X-K8-15)"
        }
        Zones::Any if workload.component.id.kind == Kind::Member => "no rule requires different zones (X-K8-12)",
        Zones::Pinned(_) if workload.component.id.kind == Kind::Member => "the zones of its instances",
        Zones::Any => "spread.zone is not hard (X-K8-12)",
        Zones::Bound => "no zone has more than its share of the instances (X-K8-12)",
        Zones::Pinned(_) => "each node is bound to its zone (X-RD-5)",
    }
}

//! The pod counts of the workloads for which `adopted.places` lists the zone or node of each ready pod.

use std::collections::BTreeMap;

use super::question::Damage;
use super::scheduler::{RegionSchedule, SchedulingOutcome};
use super::span::CountRange;
use crate::assess::requirement::{RecoveryResource, RequirementStatus};
use crate::assess::survival::neighbours::LostPlaces;
use crate::assess::survival::placement::{PodLimit, PodSite};
use crate::assess::survival::readiness::down_requirement;
use crate::assess::survival::replacements::PlacedCluster;
use crate::assess::survival::volumes::volume_requirement;
use crate::blueprint::{Blueprint, Service};
use crate::plan::running_pods::{RunningPods, may_lie_in};
use crate::plan::workloads::ScheduledWorkload;

/// The worst choice of the single nodes that are lost, each with its pods.
fn worst_nodes<'p>(places: &'p RunningPods, damage: Damage<'_>) -> Vec<(&'p str, u64)> {
    let mut all = Vec::new();
    for zone in damage
        .region
        .spec
        .zones
        .iter()
        .filter(|it| !damage.is_zone_lost(it) && damage.lost_nodes(it) > 0)
    {
        let mut nodes = places.fullest_nodes(|pod| may_lie_in(pod.zone.as_deref(), &[zone]));
        nodes.retain(|node| !all.contains(node));
        all.extend(nodes.into_iter().take(damage.lost_nodes(zone) as usize));
    }
    all
}

/// Corrects the schedule for the workloads whose pods have known places. Returns, by service, why pods are missing.
///
/// The scheduler model allows for every placement that Kubernetes may choose, so its ranges can be wider than the real
/// placement warrants. For each workload, this counts the pods that survive, then collects the limits on their
/// replacements, and derives from both how many pods run in the end.
pub(super) fn apply_places(
    blueprint: &Blueprint,
    workloads: &[ScheduledWorkload<'_>],
    damage: Damage<'_>,
    schedule: &mut RegionSchedule,
) -> BTreeMap<String, String> {
    let region = damage.region;
    let mut reasons = BTreeMap::new();
    if workloads.iter().all(|workload| workload.profile.places.is_none()) {
        return reasons;
    }

    let cluster = PlacedCluster::new(blueprint);
    let zones = region.spec.zones.iter().map(String::as_str);
    let lost_zones: Vec<_> = zones.filter(|zone| damage.is_zone_lost(zone)).collect();
    for (workload, outcome) in workloads.iter().zip(&mut schedule.outcomes) {
        let Some(places) = &workload.profile.places else {
            continue;
        };
        let Some(service) = blueprint.service(workload.component.item()) else {
            continue;
        };
        let (lost_nodes, pods_per_node): (Vec<&str>, Vec<u64>) = worst_nodes(places, damage).into_iter().unzip();
        let loss = PlacedLoss {
            workload,
            service,
            places,
            site: PodSite {
                profile: &workload.profile,
                region,
                lost_zones: &lost_zones,
                lost_nodes: lost_nodes.len() as u64,
            },
            lost_nodes: &lost_nodes,
            pods_on_lost_nodes: pods_per_node.iter().sum(),
        };

        outcome.left = loss.surviving_pods(outcome.left);
        let limits = loss.replacement_limits(&cluster, outcome.left.least);
        outcome.running = loss.running_pods(outcome, &limits);
        outcome.has_obstacle = outcome.running.least < workload.pods;
        if let Some(reason) = loss.shortage_reason(outcome, &limits) {
            reasons.insert(service.name.clone(), reason);
        }
    }

    let outcomes = workloads.iter().zip(&schedule.outcomes);
    schedule.unplaced = outcomes
        .map(|(workload, outcome)| CountRange::exact(workload.pods) - outcome.running)
        .sum();
    reasons
}

/// The losses as they affect one workload whose pods have known places.
struct PlacedLoss<'a> {
    workload: &'a ScheduledWorkload<'a>,
    service: &'a Service,
    /// The ready pods before the losses.
    places: &'a RunningPods,
    site: PodSite<'a>,
    /// `--lose node=ZONE` names no node, so these are the nodes that run the most pods of this workload.
    lost_nodes: &'a [&'a str],
    pods_on_lost_nodes: u64,
}

impl PlacedLoss<'_> {
    /// The pods that survive, before any is replaced. `estimate` is the count of the scheduler model.
    ///
    /// For example, each of three zones runs 2 pods on one node. The loss of a zone leaves exactly 4. If a node in
    /// another zone is lost too, 2 to 4 are left, because that node may or may not be the node with the pods.
    fn surviving_pods(&self, estimate: CountRange) -> CountRange {
        let lost_zones = self.site.lost_zones;
        let surely_spared = self
            .places
            .fewest_left(lost_zones, 0)
            .saturating_sub(self.pods_on_lost_nodes);
        let least = if self.site.loses_common_volume() {
            // Pods on surviving nodes also stop serving without the volume that they all mount.
            0
        } else if self.site.knows_places() {
            surely_spared
        } else {
            // The places are incomplete, so a topology spread constraint may guarantee more survivors than they show.
            surely_spared.max(estimate.least)
        };
        if self.site.is_exact() {
            return CountRange::exact(least);
        }

        let pods = self.places.pods.iter();
        let possibly_spared = pods.filter(|pod| pod.zone.as_deref().is_none_or(|zone| !lost_zones.contains(&zone)));
        CountRange::new(least, self.workload.pods.min(possibly_spared.count() as u64))
    }

    /// The limits that volumes, placement rules and the remaining nodes put on the workload's total number of pods.
    /// Among equally tight limits, the first in this order is reported.
    fn replacement_limits(&self, cluster: &PlacedCluster, survivors: u64) -> Vec<PodLimit> {
        let Some(fault) = self.site.fault() else {
            return Vec::new();
        };
        if survivors >= self.workload.pods {
            return Vec::new();
        }

        let mut limits = Vec::new();
        for volume in &self.workload.profile.volumes {
            // A pod on another node starts without the old node's disk or the old pod's ephemeral storage.
            if !volume.origin.is_local() {
                limits.push(PodLimit {
                    pods: 0,
                    need: volume_requirement(volume, fault),
                });
            }
        }
        limits.extend(self.site.limits());

        // The cluster's limits count only new pods, so the survivors are added to make them totals.
        let lost = LostPlaces {
            zones: self.site.lost_zones,
            nodes: self.lost_nodes,
        };
        for mut limit in cluster.limits(&self.service.name, lost, self.workload.pods - survivors) {
            limit.pods += survivors;
            limits.push(limit);
        }
        limits
    }

    /// The pods that run once Kubernetes has replaced what it can. An unknown requirement lowers only the worst case,
    /// and a lost requirement lowers both cases. No limit removes a pod that has survived.
    ///
    /// For example, 2 of 6 pods survive. The remaining nodes have room for 3 more, but other displaced pods may take
    /// the room of all but 1. Then 3 to 5 pods run.
    fn running_pods(&self, outcome: &SchedulingOutcome, limits: &[PodLimit]) -> CountRange {
        // Kubernetes does not replace some lost pods without a manual step, such as those of a StatefulSet.
        if self.workload.is_held {
            return outcome.left;
        }

        let mut least = self.allowed_pods(limits, RequirementStatus::Unknown);
        let most = self.allowed_pods(limits, RequirementStatus::Lost);
        // The limits cover the free room only if the nodes are known. Otherwise the scheduler model supplies it.
        if !self.places.has_nodes {
            least = least.min(outcome.room);
        }
        CountRange::new(outcome.left.least.max(least), outcome.left.most.max(most))
    }

    /// How many of the wanted pods the limits with this status or a worse one allow.
    fn allowed_pods(&self, limits: &[PodLimit], status: RequirementStatus) -> u64 {
        match tightest_limit(limits, status) {
            Some(limit) => limit.pods.min(self.workload.pods),
            None => self.workload.pods,
        }
    }

    /// Why the workload lacks pods. In order of preference: it was down before the losses, a requirement is lost, a
    /// requirement is unknown, or Kubernetes does not replace its pods.
    fn shortage_reason(&self, outcome: &SchedulingOutcome, limits: &[PodLimit]) -> Option<String> {
        if let Some(need) = down_requirement(self.service) {
            return Some(need.reason);
        }
        if !outcome.has_obstacle {
            return None;
        }

        let wanted = self.workload.pods;
        let certain_limit = tightest_limit(limits, RequirementStatus::Lost);
        let possible_limit = tightest_limit(limits, RequirementStatus::Unknown);
        let mut candidates = certain_limit.into_iter().chain(possible_limit);
        let why = match candidates.find(|limit| limit.pods < wanted) {
            Some(limit) => limit.need.reason.as_str(),
            None => self.workload.profile.hold_reason()?,
        };
        if !self.site.is_exact() {
            return Some(why.to_owned());
        }

        // A clause such as "eu-west-1a holds the only pod and volume of db" already explains a lost volume.
        let holder = self
            .site
            .holder_clause(self.service, wanted - outcome.left.least, wanted);
        let loses_volume = certain_limit.is_some_and(|limit| limit.need.resource == RecoveryResource::Volume);
        if loses_volume {
            Some(holder)
        } else {
            Some(format!("{holder}, and {why}"))
        }
    }
}

/// The limit that allows the fewest pods, among those whose requirement has this status or a worse one.
fn tightest_limit(limits: &[PodLimit], status: RequirementStatus) -> Option<&PodLimit> {
    limits
        .iter()
        .filter(|limit| limit.need.status >= status)
        .min_by_key(|limit| limit.pods)
}

//! The counts of the workloads whose pods have known places.

use std::collections::BTreeMap;

use super::question::Damage;
use super::scheduler::RegionSchedule;
use super::span::CountRange;
use crate::assess::requirement::{RecoveryResource, RequirementStatus};
use crate::assess::survival::neighbours::LostPlaces;
use crate::assess::survival::placement::{PodLimit, PodSite};
use crate::assess::survival::readiness::down_requirement;
use crate::assess::survival::replacements::PlacedCluster;
use crate::assess::survival::volumes::volume_requirement;
use crate::blueprint::Blueprint;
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

/// Corrects the outcomes of these workloads, and returns why each one that lacks pods does so.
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
    let zones: Vec<_> = region
        .spec
        .zones
        .iter()
        .map(String::as_str)
        .filter(|it| damage.is_zone_lost(it))
        .collect();
    for (workload, outcome) in workloads.iter().zip(&mut schedule.outcomes) {
        let profile = &workload.profile;
        let all = workload.pods;
        let Some((places, service)) = profile
            .places
            .as_ref()
            .zip(blueprint.service(workload.component.item()))
        else {
            continue;
        };
        let (nodes, on_nodes): (Vec<&str>, Vec<u64>) = worst_nodes(places, damage).into_iter().unzip();
        let site = PodSite {
            profile,
            region,
            lost_zones: &zones,
            lost_nodes: nodes.len() as u64,
        };
        let sure = places.fewest_left(&zones, 0).saturating_sub(on_nodes.iter().sum());
        let least = if site.loses_common_volume() {
            0
        } else if site.knows_places() {
            sure
        } else {
            sure.max(outcome.left.least)
        };
        let outside = places
            .pods
            .iter()
            .filter(|pod| pod.zone.as_deref().is_none_or(|zone| !zones.contains(&zone)));
        let left = CountRange::new(
            least,
            if site.is_exact() {
                least
            } else {
                all.min(outside.count() as u64)
            },
        );
        let mut limits = Vec::new();
        if let Some(fault) = site.fault().filter(|_| left.least < all) {
            let claims = profile.volumes.iter().filter(|volume| !volume.origin.is_local());
            limits.extend(claims.map(|volume| PodLimit {
                pods: 0,
                need: volume_requirement(volume, fault),
            }));
            limits.extend(site.limits());
            let new = cluster.limits(
                &service.name,
                LostPlaces {
                    zones: &zones,
                    nodes: &nodes,
                },
                all - left.least,
            );
            limits.extend(new.into_iter().map(|limit| PodLimit {
                pods: limit.pods + left.least,
                ..limit
            }));
        }
        let tightest = |status| {
            limits
                .iter()
                .filter(|it| it.need.status >= status)
                .min_by_key(|it| it.pods)
        };
        let doubted = tightest(RequirementStatus::Unknown);
        let lost = tightest(RequirementStatus::Lost);
        let pods = |limit: Option<&PodLimit>| {
            if workload.is_held {
                0
            } else {
                limit.map_or(all, |it| it.pods.min(all))
            }
        };
        let room = if places.has_nodes { all } else { outcome.room };
        outcome.running = CountRange::new(left.least.max(pods(doubted).min(room)), left.most.max(pods(lost)));
        outcome.left = left;
        outcome.has_obstacle = outcome.running.least < all;
        let why = lost.filter(|it| it.pods < all).or(doubted).filter(|it| it.pods < all);
        let why = why
            .map(|it| it.need.reason.as_str())
            .or(profile.hold_reason())
            .filter(|_| outcome.has_obstacle);
        let loses_volume = lost.is_some_and(|it| it.need.resource == RecoveryResource::Volume);
        let reason = why.map(|why| {
            if !site.is_exact() {
                why.to_owned()
            } else if loses_volume {
                site.holder_clause(service, all - left.least, all)
            } else {
                format!("{}, and {why}", site.holder_clause(service, all - left.least, all))
            }
        });
        let reason = down_requirement(service).map(|need| need.reason).or(reason);
        reasons.extend(reason.map(|reason| (service.name.clone(), reason)));
    }
    let outcomes = workloads.iter().zip(&schedule.outcomes);
    schedule.unplaced = outcomes
        .map(|(workload, outcome)| CountRange::exact(workload.pods) - outcome.running)
        .sum();
    reasons
}

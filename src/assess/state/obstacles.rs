//! What keeps the lost pods of a workload from returning by themselves, apart from a lack of room.

use super::question::Damage;
use super::span::CountRange;
use crate::assess::requirement::{Requirement, RequirementStatus};
use crate::assess::survival::placement::PodSite;
use crate::assess::survival::volumes::volume_requirement;
use crate::plan::pod_profile::{PodDomain, PodProfile};

pub(super) struct PodObstacle {
    /// The pods that run in the end if room suffices.
    pub running: CountRange,
    pub reason: String,
}

/// The tightest obstacle for a workload that keeps `left` of its `pods`.
pub(super) fn find_obstacle(
    profile: &PodProfile,
    damage: Damage<'_>,
    left: CountRange,
    pods: u64,
) -> Option<PodObstacle> {
    if profile.subset.is_none() && profile.rules.is_empty() && profile.volumes.is_empty() {
        return None;
    }
    let region = damage.region;
    let lost_zones: Vec<_> = region
        .spec
        .zones
        .iter()
        .map(String::as_str)
        .filter(|it| damage.is_zone_lost(it))
        .collect();
    let site = PodSite {
        profile,
        region,
        lost_zones: &lost_zones,
        lost_nodes: 0,
    };
    let site = PodSite {
        lost_nodes: site.live_zones().map(|zone| damage.lost_nodes(zone)).sum(),
        ..site
    };
    let fault = site.fault()?;
    let zones = site.live_zones().count() as u64;
    // Limits are worst cases. They are exact only for whole zones, of which the counts are known.
    let is_exact = site.lost_nodes == 0 && profile.rules.iter().all(|rule| rule.domain == PodDomain::Zone);
    let obstacle = |limit: u64, need: Requirement| {
        let most = match need.status {
            RequirementStatus::Lost if is_exact && profile.separation(PodDomain::Zone).max_skew == 1 => {
                left.most.max(limit)
            }
            _ => pods,
        };
        PodObstacle {
            running: CountRange::new(left.least.max(limit), most.min(pods)),
            reason: need.reason,
        }
    };
    let claims = profile.volumes.iter().filter(|volume| !volume.origin.is_local());
    let volumes = claims
        .map(|volume| volume_requirement(volume, fault))
        .filter(Requirement::is_unmet);
    let occupied = (profile.is_exclusive(PodDomain::Zone) && site.lost_nodes > 0).then(|| PodObstacle {
        running: CountRange::new(left.least.max(zones.saturating_sub(site.lost_nodes)), pods),
        reason: "a lost pod blocks new pods in its zone".to_owned(),
    });
    let limits = site.limits().into_iter().map(|limit| obstacle(limit.pods, limit.need));
    let all = volumes.map(|need| obstacle(0, need)).chain(limits).chain(occupied);
    all.filter(|it| it.running.least < pods)
        .min_by_key(|it| (it.running.least, it.running.most))
}

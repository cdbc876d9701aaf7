//! Finds the field that would let more of a workload's pods serve after the loss of a node or a zone.

use super::rescheduling::{has_members, remaining_pods};
use crate::assess::survival::placement::PodSite;
use crate::blueprint::raw::volume_claims::VolumeAccess;
use crate::blueprint::{Blueprint, Service};
use crate::document::Path;
use crate::path;
use crate::plan::pod_profile::{PodDomain, PodProfile};
use crate::plan::workloads;

/// Whether no placement would leave more pods: each node and each zone has at most its even share.
fn are_apart(blueprint: &Blueprint, service: &Service, profile: &PodProfile, domain: PodDomain, pods: u64) -> bool {
    let region = blueprint.primary();
    let intact = PodSite::intact(profile, region);
    let zones = &region.spec.zones;
    let keeps_share = |zone: &String| {
        let site = PodSite {
            lost_zones: &[zone.as_str()],
            ..intact
        };
        remaining_pods(service, site, pods) + pods.div_ceil(zones.len() as u64) >= pods
    };
    match domain {
        PodDomain::Node => {
            let observed = blueprint.spec.cluster.iter().flat_map(|cluster| &cluster.nodes);
            // Without known nodes, each pod may have one of its own.
            let share = match observed.count() {
                0 => 1,
                nodes => pods.div_ceil(nodes as u64),
            };
            let site = PodSite {
                lost_nodes: 1,
                ..intact
            };
            remaining_pods(service, site, pods) + share >= pods
        }
        PodDomain::Zone => zones.len() > 1 && zones.iter().all(keeps_share),
    }
}

/// The field to change for a workload with several pods. `None` if its placement is not the obstacle.
pub(crate) fn separating_field(blueprint: &Blueprint, service: &Service, domain: PodDomain) -> Option<Path> {
    if service.spec.replicas.min < 2 {
        return None;
    }
    let region = blueprint.primary();
    let profile = PodProfile::new(blueprint, service, region);
    let pods = profile.running_pods(region, workloads::running_pods(service, region));
    let store = blueprint.store_of_service(&service.name).map(|(_, store)| store);

    // A topology spread constraint would leave pods Pending that share a volume which only one node can mount. The
    // servers of a datastore must not share their files at all.
    let mut common = profile.volumes.iter().filter(|volume| volume.is_common());
    if let Some(volume) = common.find(|volume| volume.access != VolumeAccess::Shared) {
        return store.is_none().then(|| volume.field_path("accessMode"));
    }

    if pods < 2 || !are_apart(blueprint, service, &profile, domain, pods) {
        let key = match domain {
            PodDomain::Node => "node",
            PodDomain::Zone => "zone",
        };
        return Some(path!["services", &service.name, "spread", key]);
    }

    let is_replication_known = store.is_some_and(|store| store.replication.is_some() || store.replicates());
    (has_members(&profile, pods) && !is_replication_known)
        .then(|| path!["services", &service.name, "adopted", "spec", "volumeClaimTemplates"])
}

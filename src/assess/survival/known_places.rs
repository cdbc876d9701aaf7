//! Names the pods and volumes that a loss takes from an adopted workload, and the assumptions behind that.

use super::placement::PodSite;
use crate::assess::counts::describe_share;
use crate::assess::requirement::RecoveryResource::{Placement, Volume};
use crate::assess::requirement::Requirement;
use crate::blueprint::raw::WorkloadKind;
use crate::blueprint::raw::volume_claims::{VolumeAccess, VolumeScope};
use crate::blueprint::{Blueprint, Service};
use crate::kubernetes::scheduling::{MemberSpread, PodDomain};
use crate::path;
use crate::plan::pod_volumes::PodVolume;
use crate::plan::running_pods::may_lie_in;

impl<'a> PodSite<'a> {
    /// Whether the loss may take a volume that all pods mount, wherever they run.
    pub(crate) fn loses_common_volume(self) -> bool {
        self.profile.volumes.iter().any(|volume| {
            self.lost_zones.iter().any(|zone| volume.ties_pods_to(zone))
                || (self.lost_nodes > 0 && volume.is_common() && volume.claim.scope == Some(VolumeScope::Node))
        })
    }

    /// Whether the pods' places tell how many the loss takes.
    pub(crate) fn knows_places(self) -> bool {
        self.profile.places.as_ref().is_some_and(|places| {
            (self.lost_zones.is_empty() || places.knows_zones()) && (self.lost_nodes == 0 || places.knows_nodes())
        })
    }

    /// Whether the worst case is the only one.
    pub(crate) fn is_exact(self) -> bool {
        let is_adrift = |volume: &PodVolume| {
            volume.claim.zone.is_none() && self.lost_zones.iter().any(|zone| volume.ties_pods_to(zone))
        };
        match &self.profile.places {
            _ if self.lost_nodes > 0 => false,
            Some(places) => places.knows_zones() && places.surplus == 0 && !self.profile.volumes.iter().any(is_adrift),
            None => self.live_zones().next().is_none(),
        }
    }

    /// The lost nodes, if they are those with the most pods.
    pub(crate) fn worst_nodes(self) -> Vec<&'a str> {
        let places = self.profile.places.iter().filter(|places| places.knows_nodes());
        let nodes = places.flat_map(|it| it.fullest_nodes(|pod| !may_lie_in(pod.zone.as_deref(), self.lost_zones)));
        nodes.map(|(node, _)| node).take(self.lost_nodes as usize).collect()
    }

    /// Says which place holds the `lost` of `all` pods, such as "eu-west-1a holds the only pod and volume of db".
    pub(crate) fn holder_clause(self, service: &Service, lost: u64, all: u64) -> String {
        let is_zone = !self.lost_zones.is_empty();
        let (kind, reach, count, names) = if is_zone {
            (
                "zone",
                VolumeScope::Zone,
                self.lost_zones.len() as u64,
                self.lost_zones.join(" and "),
            )
        } else {
            (
                "node",
                VolumeScope::Node,
                self.lost_nodes,
                format!("node {}", self.worst_nodes().join(" and ")),
            )
        };
        let holder = match (self.is_exact() || (!is_zone && self.knows_places()), count) {
            (true, 1) => format!("{names} contains"),
            (true, _) if !is_zone && self.worst_nodes().len() == 1 => format!("{names} contains"),
            (true, _) => format!("{names} contain"),
            (false, 1) if all == 1 => format!("one {kind} contains"),
            (false, 1) => format!("one {kind} may contain"),
            (false, _) => format!("{count} {kind}s may contain"),
        };
        let is_lost = |it: &&PodVolume| !it.origin.is_local() && it.claim.scope.is_some_and(|scope| scope <= reach);
        let volume = self
            .profile
            .volumes
            .iter()
            .filter(is_lost)
            .max_by_key(|volume| volume.is_common());
        let is_short = all < u64::from(service.spec.replicas.min) && self.profile.places.is_some();
        let pod = if is_short { "ready pod" } else { "pod" };
        let pods = describe_share(lost, all, pod);
        let what = match volume {
            Some(it) if it.is_common() && (all > 1 || service.spec.is_job() || it.access == VolumeAccess::Shared) => {
                format!("the volume `{}`", it.name)
            }
            Some(_) if all == 1 => format!("{pods} and volume"),
            Some(_) => format!("{pods} and volumes"),
            None => pods,
        };
        format!("{holder} {what} of {}", service.name)
    }

    /// The assumptions that stand in for the places that an import did not see.
    pub(crate) fn assumptions(self, blueprint: &Blueprint, service: &Service, pods: u64) -> Vec<Requirement> {
        let guessed = self
            .profile
            .volumes
            .iter()
            .filter(|volume| volume.claim.assumed_scope.is_some());
        let mut all = Vec::from_iter(guessed.map(|volume| {
            // The usual guess names no claim, so that the report lists it once.
            let assumption = match volume.worst_scope() {
                VolumeScope::Node => format!("the PVC `{}` is on one node", volume.name),
                VolumeScope::Zone => "a disk with no known location is bound to one zone, but not to a node".to_owned(),
                VolumeScope::Region | VolumeScope::Global => format!("the PVC `{}` spans zones", volume.name),
            };
            Volume.assumed(&volume.field_path("scope"), assumption)
        }));
        if service.block.is_some() && self.profile.subset.is_some() && self.region.spec.nodes.is_some() {
            let at = path!["regions", &self.region.name, "nodes"];
            all.push(Placement.assumed(
                &at,
                format!("all node pools of {} have one node size", self.region.name),
            ));
        }
        let Some(cluster) = blueprint.spec.cluster.as_ref().filter(|_| self.region.is_primary()) else {
            return all;
        };
        let is_zone = !self.lost_zones.is_empty();
        if cluster.zones_assumed && is_zone {
            let assumption = match self.region.spec.zones.as_slice() {
                [_] => "all nodes are in one zone".to_owned(),
                zones => format!("the cluster has nodes in {} zones ({})", zones.len(), zones.join(", ")),
            };
            all.push(Placement.assumed(&path!["cluster", "zonesAssumed"], assumption));
        }
        let domain = if is_zone { PodDomain::Zone } else { PodDomain::Node };
        let assumption = match self.profile.separation(domain).strength {
            _ if pods < 2 || self.knows_places() || self.profile.kind == WorkloadKind::DaemonSet => None,
            MemberSpread::Together | MemberSpread::Unconstrained | MemberSpread::Unknown => {
                Some("pods without a topology spread constraint or anti-affinity may share a zone or a node")
            }
            MemberSpread::Preferred => Some("the scheduler has spread the pods as their soft constraints prefer"),
            MemberSpread::Required => None,
        };
        all.extend(assumption.map(|text| Placement.assumed(&path!["services", &service.name, "spread"], text)));
        all
    }
}

//! The limits that selectors, affinities and hard spreads put on new pods after a loss (X-K8-15).

use super::volumes::VolumeFault;
use crate::assess::requirement::RecoveryResource::Placement;
use crate::assess::requirement::Requirement;
use crate::blueprint::Region;
use crate::blueprint::raw::volume_claims::VolumeScope;
use crate::path;
use crate::plan::pod_profile::{DomainRule, DomainRuleKind, NodeSubset, PodDomain, PodProfile};

/// A workload in a region that has lost some zones and some single nodes.
#[derive(Clone, Copy)]
pub(crate) struct PodSite<'a> {
    pub profile: &'a PodProfile,
    pub region: &'a Region,
    pub lost_zones: &'a [&'a str],
    /// The lost nodes among those that the pods may use.
    pub lost_nodes: u64,
}

/// New pods surely start only until the workload has so many.
pub(crate) struct PodLimit {
    pub pods: u64,
    /// The need of any further pod.
    pub need: Requirement,
}

impl<'a> PodSite<'a> {
    pub(crate) const fn intact(profile: &'a PodProfile, region: &'a Region) -> Self {
        Self {
            profile,
            region,
            lost_zones: &[],
            lost_nodes: 0,
        }
    }

    /// The zones that are left of those in which the pods ran.
    pub(crate) fn live_zones(self) -> impl Iterator<Item = &'a str> {
        self.profile
            .usable_zones(self.region)
            .filter(move |zone| !self.lost_zones.contains(zone))
    }

    /// The widest fault that may reach a pod.
    pub(crate) fn fault(self) -> Option<VolumeFault<'static>> {
        let loses_zone = self
            .lost_zones
            .iter()
            .any(|zone| self.profile.may_occupy(self.region, zone));
        if loses_zone {
            Some(VolumeFault::Zone)
        } else {
            (self.lost_nodes > 0).then_some(VolumeFault::Node)
        }
    }

    /// The zones that are left for new pods. A restored volume may lie in any of them.
    fn open_zones(self) -> impl Iterator<Item = &'a str> {
        let all = self.region.spec.zones.iter().map(String::as_str);
        all.filter(move |zone| self.profile.selects(zone) && !self.lost_zones.contains(zone))
    }

    fn open_nodes(self) -> Option<u64> {
        Some(
            self.profile
                .nodes_in(self.region, self.open_zones())?
                .saturating_sub(self.lost_nodes),
        )
    }

    /// Whether the lost nodes may be all that a zone has.
    fn may_empty(self, zone: &str) -> bool {
        let nodes = || self.profile.nodes_in(self.region, [zone].into_iter());
        self.lost_nodes > 0 && nodes().is_some_and(|nodes| nodes <= self.lost_nodes)
    }

    pub(crate) fn limits(self) -> Vec<PodLimit> {
        if self.fault().is_some() && self.profile.places.as_ref().is_some_and(|places| places.has_nodes) {
            // `PlacedCluster` judges these pods node by node.
            return Vec::new();
        }
        let selected = self
            .profile
            .subset
            .as_ref()
            .and_then(|subset| self.subset_requirement(subset));
        let closed = selected
            .into_iter()
            .chain(self.volume_node_requirement())
            .map(|need| PodLimit { pods: 0, need });
        closed
            .chain(self.profile.rules.iter().filter_map(|rule| self.rule_limit(rule)))
            .collect()
    }

    /// The unmet and the assumed needs of so many pods.
    pub(crate) fn requirements(self, pods: u64) -> Vec<Requirement> {
        self.limits()
            .into_iter()
            .filter(|limit| limit.pods < pods)
            .map(|limit| limit.need)
            .collect()
    }

    fn subset_requirement(self, subset: &NodeSubset) -> Option<Requirement> {
        let at = &subset.at;
        let region = &self.region.name;
        let is_hit = self.fault().is_some();
        if self.open_nodes() == Some(0) || (is_hit && subset.named == Some(1)) {
            let reason = if is_hit {
                format!("`{at}` matches none of the remaining nodes")
            } else {
                format!("`{at}` matches no node in {region}")
            };
            let wanted = if !is_hit {
                "nodes in every region"
            } else if self.lost_zones.is_empty() && self.region.spec.zones.len() == 1 {
                "several nodes"
            } else {
                "nodes in several zones"
            };
            return Some(Placement.lost(at, reason, format!("remove it, or let it match {wanted}")));
        }
        let has_spare = subset.named.is_some() && self.lost_zones.is_empty();
        let missing = subset
            .missing
            .as_ref()
            .filter(|_| !has_spare && (is_hit || !self.region.is_primary()))?;
        let reason = format!("it is unknown which nodes of {region} match `{at}`");
        Some(Placement.unknown(missing, reason, format!("list their zones in `{missing}`")))
    }

    /// A zonal volume outlives its node, but it needs another one in its zone.
    fn volume_node_requirement(self) -> Option<Requirement> {
        let mut claims = self.profile.volumes.iter().filter(|volume| !volume.origin.is_local());
        let volume = claims.find(|volume| volume.claim.scope == Some(VolumeScope::Zone))?;
        self.live_zones().any(|zone| self.may_empty(zone)).then(|| {
            Placement.lost(
                &path!["regions", &self.region.name, "nodes", "count"],
                format!("no other node is left in the zone of the PVC `{}`", volume.name),
                format!("run {} nodes for these pods in each zone", self.lost_nodes + 1),
            )
        })
    }

    fn rule_limit(self, rule: &DomainRule) -> Option<PodLimit> {
        let at = &rule.at;
        let zones = self.open_zones().count() as u64;
        let is_hit = self.fault().is_some();
        let emptied = (self.open_zones().filter(|zone| self.may_empty(zone)).count() as u64).min(self.lost_nodes);
        let (place, domains, loses_one) = match rule.domain {
            PodDomain::Node => ("node", self.open_nodes(), is_hit),
            PodDomain::Zone => (
                "zone",
                Some(zones - emptied),
                emptied > 0 || (is_hit && !self.lost_zones.is_empty()),
            ),
        };
        // Undeclared nodes are at least one in each zone.
        let least = domains.unwrap_or(zones.saturating_sub(self.lost_nodes).max(1));
        let (each, fix) = match rule.kind {
            DomainRuleKind::Beside => {
                let reason = format!("`{at}` ties new pods to other pods, which may not return");
                let need = Placement.unknown(at, reason, "make that affinity preferred instead of required");
                return is_hit.then_some(PodLimit { pods: 0, need });
            }
            DomainRuleKind::Exclusive => (1, format!("add a {place}, or let pods share one")),
            DomainRuleKind::Spread { skew, min_domains, .. } if least < min_domains => (
                skew,
                "remove `minDomains`, and set `nodeTaintsPolicy: Honor`".to_owned(),
            ),
            DomainRuleKind::Spread {
                skew,
                counts_lost: true,
                ..
            } if loses_one => (skew, "set `nodeTaintsPolicy: Honor`".to_owned()),
            DomainRuleKind::Spread { .. } => return None,
        };
        let reason = format!("`{at}` limits the pods per {place} to {each}");
        // A spare node has none of the pods, so it takes a new one under an anti-affinity and under a spread alike.
        let fits_spare_node = matches!(
            rule.kind,
            DomainRuleKind::Exclusive | DomainRuleKind::Spread { min_domains: 1, .. }
        );
        let need = if domains.is_some() {
            Placement.lost(at, format!("{reason}, which allows {} in total", least * each), fix)
        } else if self.profile.has_unseen_cluster && fits_spare_node {
            Placement.assumed(
                &path!["regions", &self.region.name, "nodes"],
                "a spare node is available for pods that must not share a node",
            )
        } else {
            let nodes = path!["regions", &self.region.name, "nodes"];
            Placement.unknown(
                &nodes,
                format!("{reason}, and the nodes are not declared"),
                format!("set `{nodes}`"),
            )
        };
        Some(PodLimit {
            pods: least * each,
            need,
        })
    }
}

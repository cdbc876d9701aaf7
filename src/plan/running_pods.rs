//! The ready pods of an adopted workload, and those that a loss leaves.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::blueprint::raw::WorkloadKind;
use crate::blueprint::raw::pod_place::PodPlace;
use crate::blueprint::{Blueprint, Region, Service};

/// The field `adopted.places`. A pod that it does not list does not count, whatever `replicas` says.
#[derive(Debug, Clone)]
pub(crate) struct RunningPods {
    pub pods: Vec<PodPlace>,
    /// The listed pods beyond `replicas`. Kubernetes may remove any of them.
    pub surplus: u64,
    /// Whether `cluster.nodes` decides where their replacements go.
    pub has_nodes: bool,
}

impl RunningPods {
    pub(crate) fn new(blueprint: &Blueprint, service: &Service, region: &Region) -> Option<Self> {
        let adopted = service
            .spec
            .adopted
            .as_ref()
            .filter(|_| region.is_primary() && !service.spec.is_job())?;
        let mut pods = adopted.places.clone()?;
        for pod in &mut pods {
            pod.zone = match region.spec.zones.as_slice() {
                [only] => Some(only.clone()),
                // A pod in a zone that the region lacks must not survive the loss of every zone.
                zones => pod.zone.take().filter(|zone| zones.contains(zone)),
            };
        }
        let follows_replicas = adopted.kind != WorkloadKind::DaemonSet && adopted.autoscaler.is_none();
        let surplus = if follows_replicas {
            (pods.len() as u64).saturating_sub(service.max().into())
        } else {
            0
        };
        let has_nodes = blueprint
            .spec
            .cluster
            .as_ref()
            .is_some_and(|cluster| !cluster.nodes.is_empty());
        Some(Self {
            has_nodes: has_nodes && pods.iter().all(|pod| pod.node.is_some()),
            pods,
            surplus,
        })
    }

    pub(crate) const fn count(&self) -> u64 {
        self.pods.len() as u64 - self.surplus
    }

    pub(crate) fn knows_zones(&self) -> bool {
        self.pods.iter().all(|pod| pod.zone.is_some())
    }

    pub(crate) fn knows_nodes(&self) -> bool {
        self.pods.iter().all(|pod| pod.node.is_some())
    }

    /// The nodes of some pods with their counts, the fullest first. An unknown node may hold all pods of its zone.
    pub(crate) fn fullest_nodes(&self, is_counted: impl Fn(&PodPlace) -> bool) -> Vec<(&str, u64)> {
        let knows_nodes = self.knows_nodes();
        let knows_zones = self.knows_zones();
        let mut all = BTreeMap::new();
        for pod in self.pods.iter().filter(|pod| is_counted(pod)) {
            let key = pod
                .node
                .as_deref()
                .filter(|_| knows_nodes)
                .or(pod.zone.as_deref().filter(|_| knows_zones));
            *all.entry(key.unwrap_or_default()).or_insert(0) += 1;
        }
        let mut all = Vec::from_iter(all);
        all.sort_by_key(|(_, pods)| Reverse(*pods));
        all
    }

    /// The pods that surely outlive these zones and any so many nodes.
    pub(crate) fn fewest_left(&self, lost_zones: &[&str], lost_nodes: u64) -> u64 {
        let nodes = self.fullest_nodes(|pod| !may_lie_in(pod.zone.as_deref(), lost_zones));
        nodes
            .iter()
            .skip(lost_nodes as usize)
            .map(|(_, pods)| pods)
            .sum::<u64>()
            .saturating_sub(self.surplus)
    }
}

/// An unknown zone may be any.
pub(crate) fn may_lie_in(zone: Option<&str>, zones: &[&str]) -> bool {
    zone.map_or(!zones.is_empty(), |zone| zones.contains(&zone))
}

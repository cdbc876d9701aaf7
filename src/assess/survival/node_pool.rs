//! What a CloudNativePG cluster needs of the node pool that it selects. hagen never knows the size of those nodes.

use crate::assess::requirement::RecoveryResource::{Capacity, Placement};
use crate::assess::requirement::Requirement;
use crate::blueprint::raw::cluster_spec::{CnpgBlock, KeptGroup};
use crate::blueprint::{Postgres, Region};
use crate::document::Path;
use crate::kubernetes::node_selection::REQUIRED;
use crate::path;

pub(crate) struct DatabaseNodes<'a> {
    block: &'a CnpgBlock,
    item: Path,
}

impl<'a> DatabaseNodes<'a> {
    /// `None` if the members may run on any node.
    pub(crate) fn new(cluster: &'a Postgres) -> Option<Self> {
        let block = cluster.spec.kubernetes.as_ref()?;
        let is_narrowed = block.node_selector().next().is_some()
            || block.spec.at("affinity.nodeAffinity")[REQUIRED].is_object()
            || !block.eligible_nodes.is_empty();
        is_narrowed.then(|| Self {
            block,
            item: path!["postgres", &cluster.name],
        })
    }

    pub(crate) fn assumed_room(&self) -> Requirement {
        let assumption = format!(
            "the node pool of {} has room for its pods, wherever they start",
            self.item
        );
        Capacity.assumed(&self.item.key("kubernetes"), assumption)
    }

    /// Counted nodes hold all members (BP665), so these are spread as they would be without a pool.
    pub(crate) fn after_loss(&self, region: &Region, lost_zones: &[&str], lost_nodes: usize) -> Requirement {
        let at = self.item.key("kubernetes").key("eligibleNodes");
        let Some(mut counted) = self.block.counted_nodes(region) else {
            // The Cluster's own rules already run on these nodes. hagen's rules may not fit them.
            if self.block.keeps(KeptGroup::Pods) {
                return self.assumed_room();
            }
            let reason = format!(
                "it is unknown which nodes of {} the instances of {} may use",
                region.name, self.item
            );
            let zones = region.spec.zones.join(", ");
            return Placement.unknown(
                &at,
                reason,
                format!("set the number of these nodes for each of {zones} in `{at}`"),
            );
        };
        counted.retain(|zone, _| !lost_zones.contains(zone));
        if counted.values().sum::<usize>() <= lost_nodes {
            let reason = format!("no node is left for {}", self.item);
            return Placement.lost(&at, reason, "give its pool more nodes, in several zones");
        }
        self.assumed_room()
    }
}

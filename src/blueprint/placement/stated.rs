//! Places new Redis nodes around those that `layout` lists.
//!
//! On Kubernetes, the number and zone of a new node depend neither on the order of the zones nor on higher shards and
//! later replicas. So the counts can change again without a new `layout`.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::{Node, NodePosition, RedisPlacement, separate_replicas};
use crate::blueprint::raw;
use crate::blueprint::raw::redis_layout::{LayoutEntry, ShardEntries};

impl RedisPlacement<'_> {
    /// The listed nodes, and a new node at each position that has no usable entry.
    pub(crate) fn nodes_around(&self, layout: &[ShardEntries]) -> Vec<Node> {
        let mut nodes = Vec::new();
        let mut vacancies = Vec::new();
        for position in self.positions() {
            match self.listed_node(layout, position) {
                Some(node) => nodes.push(node),
                None => vacancies.push(position),
            }
        }

        if self.spec.platform == raw::StorePlatform::Kubernetes {
            self.add_pods(&mut nodes, &vacancies, layout);
        } else {
            self.add_hosts(&mut nodes, &vacancies);
        }
        nodes.sort_by_key(|node| node.index);
        nodes
    }

    fn listed_node(&self, layout: &[ShardEntries], position: NodePosition) -> Option<Node> {
        let entry = layout.get(position.shard as usize)?.get(position.rank as usize)?;
        if !entry.fits(self.spec, self.zones) {
            return None;
        }
        Some(match entry {
            LayoutEntry::Pod { number, zone } => self.pod_node(position, *number, zone),
            LayoutEntry::Host(name) => self.host_node(position, name, self.spec.hosts.get(name.as_str())?),
        })
    }

    fn add_pods(&self, nodes: &mut Vec<Node>, vacancies: &[NodePosition], layout: &[ShardEntries]) {
        // Unused entries keep their numbers, because their volumes may still exist.
        let mut taken: BTreeSet<usize> = layout.iter().flatten().filter_map(LayoutEntry::number).collect();
        for &position in vacancies {
            let zones = self.zones.iter();
            let Some(zone) = zones.min_by_key(|zone| (ZoneCrowding::new(nodes, position, zone), *zone)) else {
                return;
            };
            let number = self.choose_number(position, &taken);
            taken.insert(number);
            nodes.push(self.pod_node(position, number, zone));
        }
    }

    /// Derives the number from the position: the first replica of shard 3 is 100 + 3 × 10 + 1 = 131. Consecutive
    /// numbers would shift with the next change of a count, unless there is only one shard.
    fn choose_number(&self, position: NodePosition, taken: &BTreeSet<usize>) -> usize {
        let rank = position.rank as usize;
        if self.spec.is_sentinel() && !taken.contains(&rank) {
            return rank;
        }

        let mut number = 100 + position.shard as usize * 10 + rank;
        // There are at most 100 shards, so this step never reaches the number of another position.
        while taken.contains(&number) {
            number += 1000;
        }
        number
    }

    fn add_hosts(&self, nodes: &mut Vec<Node>, vacancies: &[NodePosition]) {
        let listed = nodes.len();
        let mut free = self.hosts();
        free.retain(|(name, _)| nodes.iter().all(|node| node.name != name.as_str()));

        for &position in vacancies {
            // Among equal zones, use up the largest first. Its hosts could otherwise be left for one shard.
            let free_in = |zone: &str| free.iter().filter(|(_, host)| host.zone == zone).count();
            let cost = |zone: &str| (ZoneCrowding::new(nodes, position, zone), Reverse(free_in(zone)));
            let Some(choice) = (0..free.len()).min_by_key(|at| cost(&free[*at].1.zone)) else {
                break;
            };
            let (name, host) = free.remove(choice);
            nodes.push(self.host_node(position, name.as_str(), host));
        }
        separate_replicas(nodes, listed);
    }
}

/// The reasons against a zone for a new node, starting with the strongest.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct ZoneCrowding {
    /// The nodes of the same shard, which would be lost together.
    shard_nodes: usize,
    /// For a primary, the other primaries, because a majority must survive. For a replica, its own primary.
    primaries: usize,
    /// The nodes of lower shards, up to the same rank.
    other_nodes: usize,
}

impl ZoneCrowding {
    fn new(nodes: &[Node], position: NodePosition, zone: &str) -> Self {
        let in_zone = || nodes.iter().filter(|node| node.zone == zone);
        Self {
            shard_nodes: in_zone().filter(|node| node.shard == position.shard).count(),
            primaries: in_zone()
                .filter(|node| node.is_primary() && (position.rank == 0 || node.shard == position.shard))
                .count(),
            other_nodes: in_zone()
                .filter(|node| node.shard < position.shard && node.rank <= position.rank)
                .count(),
        }
    }
}

//! One Redis in one region, as the blueprint wants it.

use crate::blueprint::placement::Node;
use crate::blueprint::raw::redis_layout::{LayoutEntry, ShardEntries};
use crate::blueprint::{Blueprint, Redis, Region, names};
use crate::render::ArtifactSet;

#[derive(Clone)]
pub(super) struct PlannedRedis<'a> {
    pub blueprint: &'a Blueprint,
    pub redis: &'a Redis,
    pub region: &'a Region,
    pub nodes: Vec<Node>,
    /// The rendered file that shows the nodes.
    pub path: String,
}

impl<'a> PlannedRedis<'a> {
    /// Every Redis whose nodes are among the rendered files.
    pub(super) fn all(blueprint: &'a Blueprint, set: &ArtifactSet) -> Vec<Self> {
        let mut all = Vec::new();
        for redis in blueprint.redis.iter().filter(|redis| redis.is_self_hosted()) {
            for region in blueprint.regions.iter().filter(|region| redis.in_region(region)) {
                let path = if redis.on_kubernetes() {
                    format!("{}/kubernetes/{}.yaml", region.name, redis.object())
                } else {
                    format!("{}/redis/{}/roles.json", region.name, redis.name)
                };
                if set.contains_key(&path) {
                    let nodes = blueprint.redis_nodes(redis, region);
                    all.push(Self {
                        blueprint,
                        redis,
                        region,
                        nodes,
                        path,
                    });
                }
            }
        }
        all
    }

    /// The field `layout` of this region.
    pub(super) fn stated(&self) -> &'a [ShardEntries] {
        self.redis.spec.layout_in(&self.region.name)
    }

    pub(super) fn can_run(&self, entry: &LayoutEntry) -> bool {
        entry.fits(&self.redis.spec, &self.region.spec.zones)
    }

    pub(super) fn node_name(&self, entry: &LayoutEntry) -> String {
        match entry {
            LayoutEntry::Pod { number, .. } => names::redis_node(&self.redis.name, *number),
            LayoutEntry::Host(name) => name.clone(),
        }
    }

    pub(super) fn node_at(&self, address: &str, port: u16) -> Option<&Node> {
        let mut nodes = self.nodes.iter();
        nodes.find(|node| node.address.as_deref() == Some(address) && node.ports.redis == port)
    }

    /// The layout that lists exactly these nodes, which must be in the order of their index.
    pub(super) fn layout_of(&self, nodes: &[Node]) -> Vec<ShardEntries> {
        let mut layout = vec![Vec::new(); self.redis.spec.shards() as usize];
        for node in nodes {
            let number = self.redis.node_number(&node.name);
            layout[node.shard as usize].push(match number {
                Some(number) => LayoutEntry::Pod {
                    number,
                    zone: node.zone.clone(),
                },
                None => LayoutEntry::Host(node.name.clone()),
            });
        }
        layout
    }
}

//! Reads the existing nodes of a Redis from rendered files, from StatefulSets, or from `CLUSTER NODES`.

use serde::Deserialize;
use serde_json::Value;

use super::form::RedisForm;
use super::site::PlannedRedis;
use crate::blueprint::names;
use crate::blueprint::placement::Node;
use crate::blueprint::raw::redis_layout::{LayoutEntry, ShardEntries};
use crate::diff::kubernetes::parse_objects;
use crate::kubernetes::tree::array_or_empty;
use crate::state::{Layout, Member};

/// The nodes that a source shows of one Redis in one region.
#[derive(Default)]
pub(super) struct ExistingNodes {
    pub shards: Vec<ShardEntries>,
    pub form: RedisForm,
}

/// A node in `roles.json`.
#[derive(Deserialize)]
struct RolesFileNode {
    name: String,
    host: String,
    port: u16,
    shard: u8,
}

impl ExistingNodes {
    /// Reads an earlier version of the file at `planned.path`. Both kinds of file list primaries before replicas.
    pub(super) fn from_file(planned: &PlannedRedis<'_>, text: &str) -> Option<Self> {
        if planned.redis.on_kubernetes() {
            let objects = parse_objects(&planned.path, text).ok()?;
            Self::from_objects(planned, objects.iter())
        } else {
            Self::from_roles(planned, &serde_json::from_str(text).ok()?)
        }
    }

    /// Reads the objects of a cluster. They do not show the declared roles, so the order within a shard is that of
    /// the blueprint's layout, and then that of the numbers.
    pub(super) fn from_dump<'v>(planned: &PlannedRedis<'_>, objects: impl Iterator<Item = &'v Value>) -> Option<Self> {
        let mut existing = Self::from_objects(planned, objects)?;
        for (shard, entries) in existing.shards.iter_mut().enumerate() {
            let stated_rank = |entry: &LayoutEntry| planned.stated().get(shard)?.iter().position(|own| own == entry);
            entries.sort_by_key(|entry| (stated_rank(entry).unwrap_or(usize::MAX), entry.number()));
        }
        Some(existing)
    }

    fn from_objects<'v>(planned: &PlannedRedis<'_>, objects: impl Iterator<Item = &'v Value>) -> Option<Self> {
        let mut existing = Self::default();
        for object in objects {
            // A server of the planned form cannot move, and must not hide the servers of another form beside it.
            if let Some(form) = read_server(planned, object)
                && form != RedisForm::of_spec(&planned.redis.spec)
            {
                return Some(Self {
                    shards: Vec::new(),
                    form,
                });
            }
            if let Some((shard, entry)) = read_stateful_set(planned, object) {
                let containers = array_or_empty(&object["spec"]["template"]["spec"]["containers"]);
                if containers.iter().any(|container| container["name"] == "sentinel") {
                    existing.form = RedisForm::Sentinel;
                }
                existing.add(shard.into(), entry);
            }
        }
        (!existing.shards.is_empty()).then_some(existing)
    }

    fn from_roles(planned: &PlannedRedis<'_>, roles: &Value) -> Option<Self> {
        let nodes = Vec::<RolesFileNode>::deserialize(&roles["nodes"]).ok()?;
        let mut existing = Self {
            shards: Vec::new(),
            form: if roles.get("sentinels").is_some() {
                RedisForm::Sentinel
            } else {
                RedisForm::Cluster
            },
        };

        // The data stays on its machine, so the address identifies a host that was renamed.
        let present_name = |node: &RolesFileNode| planned.node_at(&node.host, node.port).map(|now| now.name.clone());
        let taken: Vec<String> = nodes.iter().filter_map(present_name).collect();
        for node in &nodes {
            let name = match present_name(node) {
                Some(name) => name,
                None if taken.contains(&node.name) => format!("{}:{}", node.host, node.port),
                None => node.name.clone(),
            };
            existing.add(node.shard.into(), LayoutEntry::Host(name));
        }
        Some(existing)
    }

    /// Reads a running Redis Cluster on hosts. Returns `None` unless it could have come from another blueprint.
    pub(super) fn from_cluster(planned: &PlannedRedis<'_>, live: &Layout) -> Option<Self> {
        let planned_shard = |member: &&Member| find_host(planned, member).map(|node| node.shard);
        let mut shards = group_by_primary(live);
        let is_this_cluster = shards.iter().flatten().any(|member| planned_shard(member).is_some());
        // Shards of different sizes result from a lost node, a manual command or unfinished work, and not from an edit.
        let is_regular = shards.len() > 1 && shards.iter().all(|members| members.len() == shards[0].len());
        if !is_this_cluster || !is_regular {
            return None;
        }

        // Redis does not number its shards. The order of the slots gives the numbers only until slots have moved.
        if planned.stated().is_empty() && shards.iter().all(|members| members[0].slots.len() == 1) {
            shards.sort_by_key(|members| members[0].slots[0]);
        } else {
            let lowest = |members: &[&Member]| members.iter().filter_map(planned_shard).min();
            let highest = |members: &[&Member]| members.iter().filter_map(planned_shard).max();
            if shards.iter().all(|members| lowest(members) == highest(members)) {
                return None;
            }
            shards.sort_by_key(|members| members.iter().find_map(planned_shard).unwrap_or(u32::MAX));
        }

        let mut existing = Self::default();
        for (shard, members) in shards.iter().enumerate() {
            for member in members {
                let name = find_host(planned, member).map_or(&member.id, |node| &node.name);
                existing.add(shard, LayoutEntry::Host(name.clone()));
            }
        }
        Some(existing)
    }

    pub(super) fn contains(&self, entry: &LayoutEntry) -> bool {
        self.shards.iter().flatten().any(|own| own.is_same_node(entry))
    }

    fn add(&mut self, shard: usize, entry: LayoutEntry) {
        // Several dumps may show one StatefulSet.
        if self.contains(&entry) {
            return;
        }
        if self.shards.len() <= shard {
            self.shards.resize(shard + 1, Vec::new());
        }
        self.shards[shard].push(entry);
    }
}

/// The form of an object, if it is the standalone server of this Redis.
fn read_server(planned: &PlannedRedis<'_>, object: &Value) -> Option<RedisForm> {
    let form = RedisForm::of_server(object)?;
    let metadata = &object["metadata"];
    (metadata["namespace"] == planned.blueprint.namespace && metadata["name"] == planned.redis.object()).then_some(form)
}

/// The shard and the entry of an object, if it is a node of this Redis.
fn read_stateful_set(planned: &PlannedRedis<'_>, object: &Value) -> Option<(u8, LayoutEntry)> {
    let metadata = &object["metadata"];
    if object["kind"] != "StatefulSet" || metadata["namespace"] != planned.blueprint.namespace.as_str() {
        return None;
    }

    let number = planned.redis.node_number(metadata["name"].as_str()?)?;
    let labels = &object["spec"]["template"]["metadata"]["labels"];
    let shard = labels[names::SHARD].as_str()?.parse().ok()?;
    let zone = if planned.blueprint.has_zone_labels(planned.region) {
        labels[names::ZONE].as_str().unwrap_or(&planned.region.name).to_owned()
    } else {
        // The new pod asks for no zone, so it follows its volume.
        planned.region.spec.zones.first()?.clone()
    };
    Some((shard, LayoutEntry::Pod { number, zone }))
}

fn find_host<'p>(planned: &'p PlannedRedis<'_>, member: &Member) -> Option<&'p Node> {
    member.hosts.iter().find_map(|host| planned.node_at(host, member.port))
}

/// Each primary that has slots, followed by its replicas.
fn group_by_primary(live: &Layout) -> Vec<Vec<&Member>> {
    let mut shards = Vec::new();
    for primary in live
        .nodes
        .iter()
        .filter(|node| node.primary.is_none() && !node.slots.is_empty())
    {
        let mut members = vec![primary];
        members.extend(
            live.nodes
                .iter()
                .filter(|node| node.primary.as_ref() == Some(&primary.id)),
        );
        members[1..].sort_by(|a, b| (&a.hosts, a.port).cmp(&(&b.hosts, b.port)));
        shards.push(members);
    }
    shards
}

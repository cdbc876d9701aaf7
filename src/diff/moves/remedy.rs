//! Derives the `layout` that keeps the existing nodes in place, or the reason why no layout does.

use super::detect::find_moved_nodes;
use super::existing::ExistingNodes;
use super::form::RedisForm;
use super::site::PlannedRedis;
use crate::blueprint::raw::redis_layout::ShardEntries;

pub(super) enum MoveRemedy {
    Layout {
        shards: Vec<ShardEntries>,
        /// The nodes whose zone has left the blueprint, and which the layout replaces.
        replaced: Vec<String>,
    },
    /// These hosts belong to removed shards or replicas, but they remain while others were removed.
    RemoveHosts(Vec<String>),
    /// No topology can use the volumes of another.
    KeepTopology,
    /// A standalone server would lose its volume.
    KeepVolume,
    /// A standalone server would be replaced by a server with an empty volume.
    KeepNoVolume,
}

impl MoveRemedy {
    pub(super) fn new(planned: &PlannedRedis<'_>, existing: &ExistingNodes) -> Self {
        let spec = &planned.redis.spec;
        match (existing.form, RedisForm::of_spec(spec)) {
            (RedisForm::PersistentServer, RedisForm::EphemeralServer) => return Self::KeepVolume,
            (RedisForm::EphemeralServer, RedisForm::PersistentServer) => return Self::KeepNoVolume,
            (before, after) if before != after => return Self::KeepTopology,
            _ => {}
        }

        let known = known_nodes(planned, existing);
        let nodes = planned.redis.placement(planned.region).nodes_around(&known);
        let mut shards = planned.layout_of(&nodes);
        let unavoidable = find_moved_nodes(planned, existing, &shards);
        if !unavoidable.is_empty() {
            return Self::RemoveHosts(unavoidable.into_iter().map(|moved| moved.name).collect());
        }

        let mut replaced = Vec::new();
        if planned.redis.on_kubernetes() {
            // Removed nodes stay listed, so that they return to their volumes if the counts rise again.
            shards.resize(shards.len().max(known.len()), Vec::new());
            for (entries, known) in shards.iter_mut().zip(&known) {
                let (used, removed) = known.split_at(entries.len().min(known.len()));
                let retired = used
                    .iter()
                    .filter(|entry| existing.contains(entry) && !planned.can_run(entry));
                replaced.extend(retired.map(|entry| planned.node_name(entry)));
                entries.extend_from_slice(removed);
            }
        }
        Self::Layout { shards, replaced }
    }
}

/// The existing nodes of each shard, followed by the further nodes that the blueprint lists for it.
fn known_nodes(planned: &PlannedRedis<'_>, existing: &ExistingNodes) -> Vec<ShardEntries> {
    let mut shards = existing.shards.clone();
    shards.resize(shards.len().max(planned.stated().len()), Vec::new());

    let wanted = 1 + planned.redis.spec.replicas_per_shard() as usize;
    for (shard, entries) in shards.iter_mut().enumerate() {
        // A shard that shrinks gives up the nodes of removed zones and hosts, instead of its last nodes.
        if entries.len() > wanted {
            entries.sort_by_key(|entry| !planned.can_run(entry));
        }

        let stated = planned.stated().get(shard).into_iter().flatten().enumerate();
        for (rank, entry) in stated.filter(|(_, entry)| !existing.contains(entry)) {
            let is_replacement = entries.get(rank).is_some_and(|old| !planned.can_run(old));
            entries.push(entry.clone());
            if is_replacement {
                let last = entries.len() - 1;
                entries.swap(rank, last);
            }
        }
    }
    shards
}

//! Compares the existing nodes of a Redis with a layout.

use super::existing::ExistingNodes;
use super::form::RedisForm;
use super::site::PlannedRedis;
use crate::blueprint::raw::redis_layout::{LayoutEntry, ShardEntries};

/// An existing node that would get another shard, zone or name.
pub(super) struct NodeMove {
    pub name: String,
    /// Such as `shard 0 in zone-b`.
    pub before: String,
    pub after: String,
}

/// The change to or from a standalone server, or between its two forms. It keeps none of the existing pods.
pub(super) fn find_replacement(planned: &PlannedRedis<'_>, existing: &ExistingNodes) -> Option<NodeMove> {
    let before = existing.form;
    let after = RedisForm::of_spec(&planned.redis.spec);
    (before != after && (before.is_standalone() || after.is_standalone())).then(|| NodeMove {
        name: planned.redis.object(),
        before: before.describe().to_owned(),
        after: format!("{}, which starts empty", after.describe()),
    })
}

/// The nodes that `layout` has in another shard or zone.
pub(super) fn find_moved_nodes(
    planned: &PlannedRedis<'_>,
    existing: &ExistingNodes,
    layout: &[ShardEntries],
) -> Vec<NodeMove> {
    let mut moves = Vec::new();
    for (shard, entry) in with_shards(&existing.shards) {
        if let Some((new_shard, new_entry)) = with_shards(layout).find(|(_, new)| new.is_same_node(entry))
            && (new_shard != shard || new_entry != entry)
        {
            moves.push(NodeMove {
                name: planned.node_name(entry),
                before: describe_place(shard, entry),
                after: describe_place(new_shard, new_entry),
            });
        }
    }
    moves
}

/// The StatefulSets whose position goes to a new StatefulSet that nobody has asked for. A new host, or a new number in
/// the blueprint's layout, is a deliberate replacement.
pub(super) fn find_renamed_nodes(
    planned: &PlannedRedis<'_>,
    existing: &ExistingNodes,
    layout: &[ShardEntries],
) -> Vec<NodeMove> {
    let mut moves = Vec::new();
    for (shard, (old_entries, new_entries)) in existing.shards.iter().zip(layout).enumerate() {
        for (old, new) in old_entries.iter().zip(new_entries) {
            let is_removed = !layout.iter().flatten().any(|entry| entry.is_same_node(old));
            let is_deliberate = new.number().is_none() || planned.stated().iter().flatten().any(|entry| entry == new);
            if is_removed && !is_deliberate && !existing.contains(new) {
                moves.push(NodeMove {
                    name: planned.node_name(old),
                    before: describe_place(shard, old),
                    after: format!("replaced by {}", planned.node_name(new)),
                });
            }
        }
    }
    moves
}

/// The shards that remain in `layout`, but with none of their existing nodes.
pub(super) fn find_emptied_shards(existing: &ExistingNodes, layout: &[ShardEntries]) -> Vec<usize> {
    let shards = existing.shards.iter().zip(layout).enumerate();
    shards
        .filter(|(_, (old, new))| !old.is_empty() && !old.iter().any(|entry| new.contains(entry)))
        .map(|(shard, _)| shard)
        .collect()
}

fn with_shards(layout: &[ShardEntries]) -> impl Iterator<Item = (usize, &LayoutEntry)> {
    let shards = layout.iter().enumerate();
    shards.flat_map(|(shard, entries)| entries.iter().map(move |entry| (shard, entry)))
}

fn describe_place(shard: usize, entry: &LayoutEntry) -> String {
    match entry {
        LayoutEntry::Pod { zone, .. } => format!("shard {shard} in {zone}"),
        LayoutEntry::Host(_) => format!("shard {shard}"),
    }
}

//! Keeps a verdict from resting on the branch that a chart took for a value which hagen does not know.

use crate::document::{Node, NodeKind, plain};
use crate::knowledge::placeholders::placeholder;
use crate::kubernetes::tree::ObjectTree;
use crate::state::running::SourceObject;

/// The keys whose numbers say how many pods run.
const COUNT_KEYS: [&str; 7] = [
    "clusterSize",
    "instances",
    "members",
    "minReplicas",
    "numberOfInstances",
    "replicas",
    "size",
];

/// The keys at or below which a backup gets its times.
const SCHEDULE_KEYS: [&str; 2] = ["schedule", "schedules"];

/// Replaces each number of pods and each schedule by a placeholder, which makes the verdicts on them unknown.
pub(super) fn doubt_settings(object: &mut SourceObject) {
    if let Some(tree) = &mut object.tree {
        replace_settings(tree, false);
        object.value = plain::json(tree);
    }
}

fn replace_settings(node: &mut Node, is_doubted: bool) {
    match &mut node.kind {
        NodeKind::Scalar(scalar) if is_doubted => scalar.text = placeholder("condition").into(),
        NodeKind::Scalar(_) => {}
        NodeKind::List(items) => items.iter_mut().for_each(|item| replace_settings(item, is_doubted)),
        NodeKind::Map(entries) => {
            for entry in entries {
                let is_count = COUNT_KEYS.contains(&&*entry.key) && entry.value.text("").parse::<u32>().is_ok();
                let is_schedule = SCHEDULE_KEYS.contains(&&*entry.key);
                replace_settings(&mut entry.value, is_doubted || is_count || is_schedule);
            }
        }
    }
}

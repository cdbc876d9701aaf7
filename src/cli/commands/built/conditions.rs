//! Keeps a verdict from resting on the branch that a chart took for a value which hagen does not know.

use crate::document::{Node, NodeKind, plain};
use crate::knowledge::placeholders::placeholder;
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

/// Replaces each number of pods by a placeholder, which makes the verdicts on that component unknown.
pub(super) fn doubt_counts(object: &mut SourceObject) {
    if let Some(tree) = &mut object.tree {
        replace_counts(tree);
        object.value = plain::json(tree);
    }
}

fn replace_counts(node: &mut Node) {
    match &mut node.kind {
        NodeKind::Scalar(_) => {}
        NodeKind::List(items) => items.iter_mut().for_each(replace_counts),
        NodeKind::Map(entries) => {
            for entry in entries {
                if let NodeKind::Scalar(scalar) = &mut entry.value.kind
                    && COUNT_KEYS.contains(&&*entry.key)
                    && scalar.text.parse::<u32>().is_ok()
                {
                    scalar.text = placeholder("condition").into();
                }
                replace_counts(&mut entry.value);
            }
        }
    }
}

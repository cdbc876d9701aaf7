//! Reads the amounts that pods request.

use super::objects::text_at;
use super::workloads::containers;
use crate::document::Node;
use crate::knowledge::quantities::kubernetes_quantity;

/// One core, byte or pod in the unit of [`amount_at`].
pub(super) const ONE: i128 = 1_000_000_000;

/// The quantity at the end of a path of keys, in billionths.
pub(super) fn amount_at(node: &Node, path: &[&str]) -> Option<i128> {
    kubernetes_quantity(text_at(node, path)?)
}

/// The least that one pod counts against a key of a ResourceQuota, such as `requests.cpu`.
pub(super) fn quota_usage(template: &Node, key: &str) -> i128 {
    if matches!(key, "pods" | "count/pods") {
        return ONE;
    }
    let (side, resource) = key.split_once('.').unwrap_or(("requests", key));
    // A missing request defaults to the limit.
    let amount =
        |container| [side, "limits"].into_iter().find_map(|side| amount_at(container, &["resources", side, resource]));
    containers(template).filter_map(amount).fold(0, i128::saturating_add)
}

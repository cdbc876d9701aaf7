//! The resources that a pod takes from a node or a quota, in billionths of a core, a byte or a pod.

use super::tree::ObjectTree;
use crate::knowledge::quantities::kubernetes_quantity;

pub(crate) const ONE: i128 = 1_000_000_000;

pub(crate) fn quantity(value: &impl ObjectTree) -> Option<i128> {
    kubernetes_quantity(&value.literal())
}

/// Reads `resources` by a key of a ResourceQuota: `cpu`, `requests.cpu` or `limits.cpu`. A request defaults to the
/// limit.
pub(crate) fn stated_amount(resources: &impl ObjectTree, key: &str) -> Option<i128> {
    let (side, resource) = key.split_once('.').unwrap_or(("requests", key));
    [side, "limits"]
        .into_iter()
        .find_map(|side| quantity(resources.child(side).child(resource)))
}

/// Adds the init containers to the sum of the others. The peak of the start is reserved for the pod's whole life.
pub(crate) fn with_init_containers<T: ObjectTree>(running: i128, init: &[T], amount: impl Fn(&T) -> i128) -> i128 {
    let mut sidecars = 0;
    let mut peak = 0;
    for container in init {
        let started = amount(container).saturating_add(sidecars);
        peak = started.max(peak);
        if container.text("restartPolicy") == "Always" {
            sidecars = started;
        }
    }
    running.saturating_add(sidecars).max(peak)
}

/// The amount of a pod's `spec`, by the same keys or `pods`.
pub(crate) fn pod_amount<T: ObjectTree>(spec: &T, key: &str) -> i128 {
    if matches!(key, "pods" | "count/pods") {
        return ONE;
    }
    let amount = |container: &T| stated_amount(container.at("resources"), key).unwrap_or(0);
    let running = spec
        .at("containers")
        .items()
        .iter()
        .map(amount)
        .fold(0, i128::saturating_add);
    with_init_containers(running, spec.at("initContainers").items(), amount)
}

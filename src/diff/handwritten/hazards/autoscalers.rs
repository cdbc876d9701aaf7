//! Finds a workload that leaves its number of pods to an autoscaler.

use serde_json::Value;

use crate::diff::handwritten::environment::IndexedEnvironment;
use crate::diff::handwritten::fields::ObjectHazard;
use crate::diff::kubernetes::{rate_released_replicas, scale_target};
use crate::kubernetes::tree::ObjectTree;
use crate::state::ObjectId;

pub(super) fn find_released_replicas(
    environment: &IndexedEnvironment<'_>,
    old: &Value,
    new: &Value,
) -> Option<ObjectHazard> {
    let replicas = old.at("spec.replicas");
    if !replicas.is_number() || new.at("spec.replicas").is_set() {
        return None;
    }
    let workload = ObjectId::of(new)?;
    let kinds = ["HorizontalPodAutoscaler", "ScaledObject"].into_iter();
    let mut autoscalers = kinds.flat_map(|kind| environment.new.of_kind(kind, &workload.namespace));
    let is_scaled = autoscalers.any(|autoscaler| scale_target(autoscaler).as_ref() == Some(&workload));
    is_scaled.then(|| ObjectHazard::new(&["replicas"], rate_released_replicas(replicas)))
}

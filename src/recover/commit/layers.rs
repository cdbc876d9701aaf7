//! Chooses the file that gets each changed field. A layer is the value of one file: first the base, then its overlays.

use serde_json::Value;

use super::fields::{changed_paths, field, remove_field, set_field};
use crate::document::Path;

/// Changes the layers that merge into `current`, so that they merge into `wanted`.
pub(crate) fn distribute_changes(layers: &mut [Value], current: &Value, wanted: &Value) {
    for path in changed_paths(current, wanted) {
        match (field(current, &path), field(wanted, &path)) {
            // An overlay's `null` goes too, because it is an error to delete what does not exist.
            (_, None) => layers.iter_mut().for_each(|layer| remove_field(layer, &path)),
            // Every earlier layer is overridden by the last one that has the field.
            (Some(_), Some(value)) => {
                if let Some(layer) = layers.iter_mut().rfind(|layer| field(layer, &path).is_some()) {
                    set_field(layer, &path, value);
                }
            }
            (None, Some(value)) => add_field(layers, &path, value),
        }
    }
}

/// Adds a field to the layer that introduces the map above it. If an overlay has deleted the field, the field returns
/// to the layer that first had it, and the deletion goes.
fn add_field(layers: &mut [Value], path: &Path, value: &Value) {
    let parent = path.parent().unwrap_or_default();
    let has_field = |layer: &Value| field(layer, path).is_some();
    let has_parent = |layer: &Value| field(layer, &parent).is_some_and(Value::is_object);
    let owner = layers
        .iter()
        .position(has_field)
        .or_else(|| layers.iter().position(has_parent));

    for (index, layer) in layers.iter_mut().enumerate() {
        if Some(index) == owner {
            set_field(layer, path, value);
        } else {
            remove_field(layer, path);
        }
    }
}

/// Whether an overlay deploys the base somewhere else: under another name, into another namespace or to another
/// cluster. Such a base serves several systems, and the recovery of one system must not change it.
pub(crate) fn selects_deployment(base: &Value, overlay: &Value) -> bool {
    let overrides = |own: &Value, inherited: &Value| !own.is_null() && own != inherited;
    let mut regions = base["regions"].as_object().into_iter().flatten();
    overrides(&overlay["metadata"]["name"], &base["metadata"]["name"])
        || overrides(&overlay["platform"]["namespace"], &base["platform"]["namespace"])
        || regions.any(|(name, region)| overrides(&overlay["regions"][name]["kubeContext"], &region["kubeContext"]))
}

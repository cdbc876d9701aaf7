//! Gives a rebuilt region the regional values of the `kubernetes` blocks, as far as they can be guessed.

use serde_json::{Map, Value, json};

use super::edit::StageEditor;
use super::names::RegionMove;
use crate::blueprint::region_names::mentions_cloud_name;
use crate::blueprint::storage::is_cloud_region;

pub(super) fn copy_regional_blocks(edit: &mut StageEditor<'_>, change: RegionMove<'_>) {
    let services = edit
        .blueprint
        .spec
        .services
        .keys()
        .map(|name| format!("services.{name}.kubernetes"));
    for block in services.chain(["platform.workloads".to_owned()]) {
        let target = format!("{block}.regions.{}", change.to.name);
        let written = edit.get(&target);
        // A reserve may have its own values.
        if !written.is_null() && change.from.name != change.to.name {
            continue;
        }
        let common = edit.get(&block);
        let mut values = common["regions"]
            .get(&change.from.name)
            .cloned()
            .unwrap_or_else(|| json!({}));
        let counts = values.get("eligibleNodes").unwrap_or(&common["eligibleNodes"]);
        if change.to.spec.zones.iter().all(|zone| counts[zone].is_null()) {
            let zones = change.from.spec.zones.iter().zip(&change.to.spec.zones);
            let moved: Map<_, _> = zones
                .filter_map(|(old, new)| Some((new.clone(), counts.get(old)?.clone())))
                .collect();
            if !moved.is_empty() {
                values["eligibleNodes"] = moved.into();
            }
        }
        for field in ["/pod/nodeSelector", "/pod/affinity/nodeAffinity"] {
            values
                .pointer_mut(field)
                .into_iter()
                .for_each(|selection| rename_places(selection, change));
        }
        let is_new = values != *written && values != json!({});
        for key in take_foreign_annotations(&mut values, change) {
            edit.notes.add_guessed(format!(
                "`{target}.routeMetadata` lacks `{key}`, whose value belongs to {}: add it with `--with`.",
                change.from.name
            ));
        }
        if is_new {
            edit.set(&target, values);
            let from = &change.from.name;
            edit.notes.add_guessed_value(format!(
                "`{target}` is copied from {from}: check its node pools and names."
            ));
        }
    }
}

/// Replaces the values that are exactly a zone or the region, as in a node selector.
fn rename_places(value: &mut Value, change: RegionMove<'_>) {
    match value {
        Value::Object(fields) => fields.values_mut().for_each(|inner| rename_places(inner, change)),
        Value::Array(items) => items.iter_mut().for_each(|inner| rename_places(inner, change)),
        Value::String(text) if text == change.from.aws_region() && is_cloud_region(text) => {
            change.to.aws_region().clone_into(text);
        }
        Value::String(text) => {
            let mut zones = change.from.spec.zones.iter().zip(change.to.spec.zones.iter().cycle());
            if let Some((_, new)) = zones.find(|(old, _)| *old == text) {
                text.clone_from(new);
            }
        }
        _ => {}
    }
}

/// Removes the route's annotations that name the lost region, and returns their keys. A load balancer would refuse them.
fn take_foreign_annotations(values: &mut Value, change: RegionMove<'_>) -> Vec<String> {
    let lost = change.from.aws_region();
    let is_elsewhere = lost != change.to.aws_region() && is_cloud_region(lost);
    let mut keys = Vec::new();
    if let Some(Value::Object(annotations)) = values.pointer_mut("/routeMetadata/annotations") {
        annotations.retain(|key, value| {
            let is_foreign = is_elsewhere && value.as_str().is_some_and(|text| mentions_cloud_name(text, lost));
            keys.extend(is_foreign.then(|| key.clone()));
            !is_foreign
        });
    }
    keys
}

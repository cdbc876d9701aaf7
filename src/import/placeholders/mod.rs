//! Marks as unknown whatever the readers derived from a placeholder of a build.
//!
//! The readers take a default for a value that they cannot parse. This step follows them, so none has to know placeholders.

mod backups;
mod fields;

use serde_json::{Value, json};

use super::draft::Draft;
use super::objects::NamespaceObjects;
use super::origins::{Origin, Origins};
use crate::blueprint::raw::unknown_settings::{UnknownSetting, UnknownSettings};
use crate::document::Path;
use crate::kubernetes::tree::ObjectTree;
use crate::path;
pub(super) use backups::list_untargeted_backups;
pub(super) use fields::holds_placeholder;
use fields::{UnknownField, find_unknown_fields};

pub(super) const UNKNOWN_VALUE: &str = "it has a value from a Secret or from an unknown variable";

pub(super) fn mark_unknown(objects: &NamespaceObjects<'_>, draft: &mut Draft<'_>) {
    if objects.cluster.sources.built.is_empty() {
        return;
    }
    mark_workloads(objects, draft);
    mark_stores(objects, draft);
    backups::mark_backups(objects, draft);
}

fn object_of<'a>(objects: &NamespaceObjects<'a>, origin: Option<&Origin>) -> &'a Value {
    origin.map_or(&Value::Null, |origin| objects.find(&origin.kind, &origin.name))
}

/// The unknown settings of an item. Reports name the first setting, so its field becomes the origin.
fn collect_settings(
    origins: &mut Origins,
    item: &Path,
    fields: &[UnknownField<'_>],
    classify: impl Fn(&UnknownField<'_>) -> Option<UnknownSetting>,
) -> UnknownSettings {
    let deciding = fields.iter().filter_map(|field| Some((classify(field)?, field)));
    if let Some((_, field)) = deciding.clone().min_by_key(|(setting, _)| *setting) {
        origins.add(item.key("unknown"), field.origin());
    }
    deciding.map(|(setting, _)| setting).collect()
}

fn config_maps<'a>(objects: &NamespaceObjects<'a>, pod: &Value) -> Vec<&'a Value> {
    let mounted = pod["volumes"]
        .items()
        .iter()
        .map(|volume| volume.text("configMap.name"));
    let sources = pod["containers"]
        .items()
        .iter()
        .flat_map(|container| container["envFrom"].items());
    let names = mounted.chain(sources.map(|source| source.text("configMapRef.name")));
    names.map(|name| objects.find("ConfigMap", name)).collect()
}

fn mark_workloads(objects: &NamespaceObjects<'_>, draft: &mut Draft<'_>) {
    for (name, workload) in &mut draft.services {
        let at = path!["services", name];
        let object = objects.find(&workload.kind, &workload.name);
        let scaler = object_of(objects, draft.origins.get(&at.key("replicas").key("min")));
        let related = workload.objects.iter().map(|(kind, name)| objects.find(kind, name));
        // Rendering it would replace the real value with the placeholder, or with a default.
        if related.chain([object, scaler]).any(holds_placeholder) {
            let label = format!("{}/{}", workload.kind, workload.name);
            workload.notes.push(format!(
                "hagen assesses {label}, but does not render it: {UNKNOWN_VALUE}."
            ));
            workload.rest.insert("unmanaged".to_owned(), label.into());
        }

        let store = draft
            .stores
            .iter_mut()
            .find(|store| store.spec.services.iter().any(|own| own.as_str() == *name));
        let mut fields = Vec::from_iter([object, scaler].into_iter().flat_map(find_unknown_fields));
        if store.is_some() {
            fields.extend(
                config_maps(objects, &workload.pod)
                    .into_iter()
                    .flat_map(find_unknown_fields),
            );
        }
        let settings = collect_settings(&mut draft.origins, &at, &fields, |field| {
            if store.is_some() {
                field.server_setting()
            } else {
                field.workload_setting()
            }
        });
        if let Some(store) = store.filter(|_| settings.contains(&UnknownSetting::Replicas)) {
            store.spec.members = None;
        }
        if !settings.is_empty() {
            workload.fields.insert("unknown".to_owned(), json!(settings));
        }
    }
}

fn mark_stores(objects: &NamespaceObjects<'_>, draft: &mut Draft<'_>) {
    for store in draft.stores.iter_mut().filter(|store| store.object.is_some()) {
        let at = path!["stores", store.name];
        let members = draft.origins.get(&at.key("members")).cloned().unwrap_or_default();
        let mut fields = find_unknown_fields(object_of(objects, draft.origins.get(&at)));
        for helper in draft.origins.below(&at.key("helpers")) {
            fields.extend(find_unknown_fields(object_of(objects, Some(helper))));
        }

        store.spec.unknown = collect_settings(&mut draft.origins, &at, &fields, |field| {
            field.store_setting(&members.field)
        });
        if store.spec.unknown.contains(&UnknownSetting::Replicas) {
            store.spec.members = None;
            store.spec.places.clear();
            store.spec.stopped = false;
        }
    }
}

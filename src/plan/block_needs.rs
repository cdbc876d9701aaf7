//! The objects and nodes that `kubernetes` blocks name, and that hagen does not create.

use std::collections::{BTreeMap, BTreeSet};

use super::calls::kubernetes_workloads;
use crate::blueprint::pod_fields::{FieldMap, PodFields, PodReference, ReferencedKind};
use crate::blueprint::{Blueprint, Region, Service};
use crate::document::Path;
use crate::path;

/// The references without which the pods of a service do not start.
fn outside_references<'a>(blueprint: &Blueprint, service: &'a Service, region: &Region) -> Vec<PodReference<'a>> {
    let mut all = service.block_references(region);
    all.retain(|it| {
        let is_fetched = it.kind == ReferencedKind::Secret && blueprint.secret_entries().contains_key(it.name);
        let is_built_in = it.kind == ReferencedKind::ServiceAccount && it.name == "default";
        !(it.is_optional || is_fetched || is_built_in)
    });
    all
}

pub(super) fn outside_secrets<'a>(blueprint: &'a Blueprint, region: &Region) -> Vec<PodReference<'a>> {
    let all = kubernetes_workloads(blueprint).flat_map(|service| outside_references(blueprint, service, region));
    all.filter(|it| it.kind == ReferencedKind::Secret).collect()
}

/// The key of the block that gives a field, such as `platform.workloads.pod`. `hagen explain` knows none below it.
fn origin(fields: PodFields<'_>, field: &Path) -> Path {
    let source = fields.source(field);
    Path::root().join(&source.steps()[..=source.steps().len() - field.steps().len()])
}

/// One prerequisite for each object and node pool: its first field, its regions and its text.
pub(super) fn block_prerequisites(blueprint: &Blueprint) -> Vec<(Path, Vec<String>, String)> {
    let mut all: BTreeMap<String, (Path, BTreeSet<&str>)> = BTreeMap::new();
    for service in kubernetes_workloads(blueprint) {
        for region in &blueprint.regions {
            let Some(fields) = service.block_fields(Some(region)) else {
                continue;
            };
            let mut add = |text: String, field: &Path| {
                all.entry(text)
                    .or_insert_with(|| (origin(fields, field), BTreeSet::new()))
                    .1
                    .insert(&region.name);
            };
            for PodReference { kind, name, at, .. } in outside_references(blueprint, service, region) {
                add(format!("The {kind:?} {name}, without which pods do not start."), &at);
            }
            let selector = FieldMap::new(fields.pod.field("nodeSelector")).0.iter();
            let labels = Vec::from_iter(selector.filter_map(|(key, value)| Some(format!("{key}={}", value.as_str()?))));
            if !labels.is_empty() {
                add(
                    format!("Nodes with {}.", labels.join(", ")),
                    &path!["pod", "nodeSelector"],
                );
            }
        }
    }
    let in_order = |names: BTreeSet<&str>| {
        blueprint
            .regions
            .iter()
            .map(|region| region.name.clone())
            .filter(|name| names.contains(&**name))
            .collect()
    };
    all.into_iter()
        .map(|(text, (at, regions))| (at, in_order(regions), text))
        .collect()
}

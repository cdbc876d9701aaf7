//! Marks the workloads and datastores for which `hagen check` reports that they cannot run as they are written.

use super::draft::Draft;
use super::objects::NamespaceObjects;
use super::origins::Origin;
use super::workload::ImportedWorkload;
use crate::kubernetes::config_references::ConfigReference;
use crate::kubernetes::tree::ObjectTree;
use crate::path;
use crate::scan::FileSet;
use crate::scan::objects::{Object, RefusedObject};

/// Runs the rules, which an import does not know.
pub(crate) type FindRefusals = fn(&FileSet) -> Vec<RefusedObject<'_>>;

/// The first reason counts. It quotes no value, because that may be a password.
pub(super) fn mark_refused(objects: &NamespaceObjects<'_>, draft: &mut Draft<'_>, find: FindRefusals) {
    for RefusedObject { object, rule, span } in find(objects.files) {
        let reason = format!("{} {} has the error {rule}", object.kind(), object.name());
        let advice = format!("correct what `hagen check --files` reports as {rule}");
        let origin = Origin::new(object.kind(), object.name(), "").at(span).advice(advice);

        let users = draft
            .services
            .iter()
            .filter(|(_, workload)| is_part_of(object, workload));
        let mut services = Vec::from_iter(users.map(|(name, _)| *name));
        for store in &mut draft.stores {
            let at = path!["stores", store.name];
            let is_object = |own: &Origin| own.kind == object.kind() && own.name == object.name();
            let members = services.extract_if(.., |name| store.spec.services.iter().any(|it| it.as_str() == *name));
            let is_affected = members.count() > 0 || draft.origins.get(&at).is_some_and(is_object);
            if is_affected && store.spec.refused.is_none() {
                store.spec.refused = Some(reason.clone());
                draft.origins.add(at.key("refused"), origin.clone());
            }
        }
        for (name, workload) in draft.services.iter_mut().filter(|(name, _)| services.contains(name)) {
            workload.rest.entry("refused").or_insert_with(|| reason.as_str().into());
            let at = path!["services", *name, "adopted", "refused"];
            draft.origins.add_default(at, origin.clone());
        }
    }
}

/// Whether an object is the workload, its Service or autoscaler, or a ConfigMap or Secret that it mounts.
fn is_part_of(object: Object<'_>, workload: &ImportedWorkload) -> bool {
    let is_object = |kind: &str, name: &str| kind == object.kind() && name == object.name();
    let mut mounted = workload.pod["volumes"]
        .items()
        .iter()
        .flat_map(ConfigReference::in_volume);
    is_object(&workload.kind, &workload.name)
        || workload.objects.iter().any(|(kind, name)| is_object(kind, name))
        || mounted.any(|reference| is_object(reference.kind, reference.name))
}

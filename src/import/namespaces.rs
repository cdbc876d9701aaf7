//! Drafts each namespace, and joins the drafts. A name that an earlier namespace has gets its namespace as a prefix.

use std::collections::{BTreeMap, BTreeSet};

use super::controllers::PodControllers;
use super::draft::Draft;
use super::migration::prospects::MigrationProspects;
use super::naming::unique_name;
use super::objects::NamespaceObjects;
use super::origins::{LocatedOrigins, Origin};
use super::places::{self, ClusterPlaces};
use super::workload::{ImportedWorkload, RelatedObjects};
use super::{ImportOptions, needs, placeholders, refusals, regions, shared_spreads, stores, workload_origins};
use crate::kubernetes::selector::NAMESPACE_NAME;
use crate::path;
use crate::scan::stores::read_stores;

/// The new names for those of a namespace that are taken. All of its names are taken afterwards.
fn resolve_collisions(
    namespace: &str,
    names: BTreeSet<String>,
    taken: &mut BTreeSet<String>,
) -> BTreeMap<String, String> {
    let colliding = Vec::from_iter(names.into_iter().filter(|name| !taken.insert(name.clone())));
    let mut renamed = BTreeMap::new();
    for name in colliding {
        let qualified = unique_name(&format!("{namespace}-{name}"), |name| taken.contains(name));
        taken.insert(qualified.clone());
        renamed.insert(name, qualified);
    }
    renamed
}

pub(super) fn find_controllers<'a>(namespaces: &[NamespaceObjects<'a>]) -> Vec<PodControllers<'a>> {
    let mut taken = BTreeSet::new();
    let mut all = Vec::new();
    for objects in namespaces {
        let mut found = PodControllers::find(objects);
        let names = found.all.iter().map(|controller| controller.service.clone()).collect();
        let mut renamed = resolve_collisions(objects.namespace, names, &mut taken);
        for controller in found.all.iter_mut().filter(|_| !all.is_empty()) {
            controller
                .unmanaged
                .get_or_insert_with(|| format!("it runs in the namespace {}", objects.namespace));
            if let Some(name) = renamed.remove(&controller.service) {
                controller.service = name;
            }
        }
        all.push(found);
    }
    all
}

fn draft_workloads<'a>(objects: &NamespaceObjects<'_>, controllers: &'a PodControllers<'_>) -> Draft<'a> {
    let mut draft = Draft::default();
    let mut related = RelatedObjects::new(objects);
    for controller in &controllers.all {
        match ImportedWorkload::import(&mut related, controller, objects.namespace) {
            Ok(mut service) => {
                if objects.namespace != objects.cluster.scope.namespaces[0] {
                    service.rest.entry("podMetadata").or_insert(serde_json::Value::Null)["labels"][NAMESPACE_NAME] =
                        objects.namespace.into();
                }
                draft.origins.add(
                    path!["services", controller.service],
                    Origin::new(controller.kind, controller.name, ""),
                );
                draft.services.insert(&controller.service, service);
            }
            Err(why) => {
                draft
                    .unread
                    .insert(format!("{} {}: {why}", controller.kind, controller.name));
                draft.refused += 1;
            }
        }
    }
    workload_origins::record_origins(objects, &mut draft);
    draft
}

fn qualify_stores(namespace: &str, draft: &mut Draft<'_>, taken: &mut BTreeSet<String>) {
    let renamed = resolve_collisions(
        namespace,
        draft.stores.iter().map(|store| store.name.clone()).collect(),
        taken,
    );
    for store in &mut draft.stores {
        rename(&mut store.name, &renamed);
    }
    draft.origins.rename("stores", &renamed);
}

fn rename(name: &mut String, renamed: &BTreeMap<String, String>) {
    if let Some(new) = renamed.get(name) {
        name.clone_from(new);
    }
}

/// The key of a claim template holds the name of its service, so it is unique already.
fn qualify_claims(namespace: &str, draft: &mut Draft<'_>, taken: &mut BTreeSet<String>) {
    let names = draft
        .claims
        .keys()
        .filter(|name| !draft.claim_templates.contains(*name))
        .cloned()
        .collect();
    let renamed = resolve_collisions(namespace, names, taken);
    for (old, new) in &renamed {
        let claim = draft.claims.remove(old).unwrap_or_default();
        draft.claims.insert(new.clone(), claim);
    }
    let pods = draft
        .services
        .values_mut()
        .filter_map(|workload| workload.rest.get_mut("pod")?.as_object_mut());
    for volume in pods.flat_map(|pod| super::strip_defaults::maps_mut(pod, "volumes")) {
        let name = volume
            .get_mut("persistentVolumeClaim")
            .and_then(|claim| claim.get_mut("claimName"));
        if let Some(serde_json::Value::String(name)) = name {
            rename(name, &renamed);
        }
    }
    let backups = draft
        .stores
        .iter_mut()
        .flat_map(|store| store.spec.backups.values_mut());
    backups
        .filter_map(|backup| backup.claim.as_mut())
        .for_each(|name| rename(name, &renamed));
    draft.origins.rename("claims", &renamed);
}

/// The draft of all namespaces.
pub(super) struct SystemDraft<'a> {
    pub draft: Draft<'a>,
    pub origins: LocatedOrigins,
    /// The sections `claims` and `cluster`.
    pub places: String,
    pub prospects: MigrationProspects,
}

pub(super) fn draft_system<'a>(
    namespaces: &[NamespaceObjects<'_>],
    controllers: &'a [PodControllers<'_>],
    options: &ImportOptions<'_>,
) -> SystemDraft<'a> {
    let mut store_names = BTreeSet::new();
    let mut drafts = Vec::new();
    let data_stores = Vec::from_iter(namespaces.iter().map(|objects| read_stores(objects.files)));
    let archive_faults = stores::ArchiveFaults::new(namespaces, &data_stores);
    for ((objects, controllers), data_stores) in namespaces.iter().zip(controllers).zip(&data_stores) {
        let mut draft = draft_workloads(objects, controllers);
        // The stores of operators and providers come first, because their workloads are no services.
        stores::import_data_stores(objects, data_stores, &archive_faults, &mut draft);
        stores::charts::import_workload_stores(objects, &mut draft);
        stores::unseen::import_unknown_kinds(objects, controllers, &mut draft);
        shared_spreads::discount_shared_spreads(objects, &mut draft);
        qualify_stores(objects.namespace, &mut draft, &mut store_names);
        drafts.push(draft);
    }
    // Callers can only be matched once every store is known.
    needs::infer_needs(
        namespaces,
        &mut drafts,
        stores::unseen::UnseenStores::new(store_names, options.answered),
    );
    let region = regions::primary_region(&namespaces[0], &drafts).to_owned();
    let mut cluster = ClusterPlaces::new(&namespaces[0], &drafts);
    for draft in &mut drafts {
        draft.region.clone_from(&region);
    }
    // A job's needs tell which store lies behind a Secret or a pooler.
    stores::backups::import_backups(namespaces, &mut drafts);
    for (objects, draft) in namespaces.iter().zip(&mut drafts) {
        stores::extend_short_retentions(draft);
        places::import_places(objects, draft, &mut cluster);
        placeholders::mark_unknown(objects, draft);
        if let Some(find) = options.find_refusals {
            refusals::mark_refused(objects, draft, find);
        }
    }
    cluster.add_origins(&mut drafts[0].origins);
    let mut claim_names = BTreeSet::from_iter(drafts.iter().flat_map(|draft| draft.claim_templates.clone()));
    let mut joined = Draft {
        region,
        ..Draft::default()
    };
    let mut origins = LocatedOrigins::default();
    let mut prospects = MigrationProspects::default();
    for (objects, mut draft) in namespaces.iter().zip(drafts) {
        prospects.add_namespace(objects, &draft);
        qualify_claims(objects.namespace, &mut draft, &mut claim_names);
        origins.0.extend(draft.origins.locate(objects).0);
        joined.services.extend(draft.services);
        joined.stores.extend(draft.stores);
        joined.claims.extend(draft.claims);
        joined.unread.extend(draft.unread);
        joined.refused += draft.refused;
    }
    SystemDraft {
        places: cluster.render(&namespaces[0], &mut joined),
        draft: joined,
        origins,
        prospects,
    }
}

//! Adds the stores that the sources only hint at, so that showing less never earns a pass.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::backups::find_claims;
use super::managed::unread_backups;
use crate::blueprint::raw::Name;
use crate::blueprint::raw::declared_stores::{DeclaredStore, MemberVolume, ReplicationMode};
use crate::blueprint::raw::volume_claims::own_claim_name;
use crate::import::controllers::PodControllers;
use crate::import::draft::{Draft, ImportedStore};
use crate::import::kinds::{is_listed_store, is_operated};
use crate::import::naming::unique_name;
use crate::import::objects::NamespaceObjects;
use crate::import::origins::{Origin, helm_release};
use crate::import::releases::UnrenderedRelease;
use crate::import::unknown_objects::possible_subjects;
use crate::import::unknown_stores::is_unknown_store;
use crate::kubernetes::kinds::pod_field;
use crate::kubernetes::tree::ObjectTree;
use crate::path;

const CLAIM: &str = "PersistentVolumeClaim";
const ADD_SOURCE: &str = "add the manifests or the Terraform state that define it";
const ADD_ROW: &str = "add a row for its kind with `--catalog`";
const ADD_CHART: &str = "let hagen render its chart with `--build --charts DIR`";

/// Adds a store of which no field is known. `remedy` would let hagen read it.
fn add_unknown(draft: &mut Draft<'_>, entry: ImportedStore, origin: Origin, remedy: &str) {
    let at = path!["stores", entry.name];
    let advised = origin
        .clone()
        .advice(format!("{remedy}, or describe it under `stores` in an overlay"));
    draft.origins.add(at.key("members"), advised.clone());
    draft
        .origins
        .add(at.key("backups").key("unread").key("maxAge"), advised);
    draft.origins.add(at, origin);
    let spec = DeclaredStore {
        backups: unread_backups(),
        ..DeclaredStore::default()
    };
    draft.stores.push(ImportedStore { spec, ..entry });
}

fn mounts_claim(object: &Value) -> bool {
    let mut volumes = object.at("spec.volumes").items().iter();
    volumes.any(|volume| volume["persistentVolumeClaim"].is_object()) || object.at("spec.volumeClaimTemplates").is_set()
}

/// Whether the sources also have the servers of a release, as the dump of a cluster does.
fn has_output(objects: &NamespaceObjects<'_>, release: &UnrenderedRelease<'_>) -> bool {
    let mut installed = objects
        .all
        .values()
        .copied()
        .filter(|object| helm_release(object) == Some(&release.name));
    installed
        .any(|it| matches!(it.text("kind"), "Deployment" | "StatefulSet") || is_operated(it) || is_listed_store(it))
}

/// The PVCs that no workload in the sources mounts, but that the values of an unrendered chart name.
fn list_claims_of_unread_charts<'a>(objects: &NamespaceObjects<'a>) -> Vec<&'a str> {
    let mut unmounted = BTreeSet::from_iter(objects.of_kind(CLAIM).map(|(name, _)| name));
    for object in objects.all.values() {
        for volume in object.at(&pod_field(object.text("kind"), "volumes")).items() {
            unmounted.remove(volume.text("persistentVolumeClaim.claimName"));
        }
    }
    if unmounted.is_empty() {
        return Vec::new();
    }

    let mut named = BTreeSet::new();
    let deployers = ["HelmRelease", "Application", "HelmChart"].map(|kind| objects.cluster.of_kind(kind));
    // The release of a datastore stands for its volumes, and a dump has the workloads of its releases.
    for deployer in deployers.into_iter().flatten() {
        if is_unknown_store(deployer) || deployer.at("metadata.uid").is_set() {
            continue;
        }
        for release in UnrenderedRelease::read_all(deployer) {
            let namespace = release.target.unwrap_or(deployer.text("metadata.namespace"));
            if namespace.is_empty() || namespace == objects.namespace {
                named.extend(find_claims(&release.values));
            }
        }
    }
    unmounted.into_iter().filter(|name| named.contains(*name)).collect()
}

/// Adds the unknown objects that keep data, and the unread owners of pods with claims.
pub(in crate::import) fn import_unknown_kinds(
    objects: &NamespaceObjects<'_>,
    controllers: &PodControllers<'_>,
    draft: &mut Draft<'_>,
) {
    let owners = controllers
        .all
        .iter()
        .flat_map(|workload| workload.object.at("metadata.ownerReferences").items());
    // The workloads of these are assessed in their place.
    let mut covered = BTreeSet::from_iter(owners.map(|owner| (owner.text("kind"), owner.text("name"))));
    let mut found = Vec::new();
    for object in objects.unknown.iter().filter(|object| is_unknown_store(object)) {
        let releases = UnrenderedRelease::read_all(object);
        let is_covered = if releases.is_empty() {
            // An object that names an existing claim works on the data of something else.
            possible_subjects(object)
                .iter()
                .any(|name| objects.find(CLAIM, name).is_set())
        } else {
            releases.iter().any(|release| has_output(objects, release))
        };
        if !is_covered {
            let remedy = if releases.is_empty() { ADD_ROW } else { ADD_CHART };
            found.push((object.text("kind"), object.text("metadata.name"), remedy));
        }
    }
    let claims = list_claims_of_unread_charts(objects);
    found.extend(claims.into_iter().map(|name| (CLAIM, name, ADD_CHART)));
    for orphan in &controllers.orphans {
        if !draft.stores.iter().any(|store| store.has_labels_of(orphan.object)) {
            draft.unread.insert(orphan.reason.clone());
            found.extend(
                mounts_claim(orphan.object).then(|| (orphan.owner.text("kind"), orphan.owner.text("name"), ADD_SOURCE)),
            );
        }
    }
    for (kind, name, remedy) in found
        .into_iter()
        .filter(|(kind, name, _)| covered.insert((*kind, *name)))
    {
        let releases = UnrenderedRelease::read_all(objects.find(kind, name));
        let stems = releases.iter().map(UnrenderedRelease::host_stem).chain([name]);
        let entry = ImportedStore {
            name: draft.store_name(name),
            host_stems: stems.map(str::to_owned).collect(),
            ..ImportedStore::default()
        };
        add_unknown(draft, entry, Origin::new(kind, name, ""), remedy);
    }
}

/// The stores that only the settings of their callers show.
pub(in crate::import) struct UnseenStores<'a> {
    /// The names of all stores.
    taken: BTreeSet<String>,
    /// By the identity of their host, which may come from a Secret.
    names: BTreeMap<String, String>,
    /// The services whose dependencies an overlay states in full.
    pub answered: &'a BTreeSet<String>,
}

impl<'a> UnseenStores<'a> {
    pub(in crate::import) const fn new(taken: BTreeSet<String>, answered: &'a BTreeSet<String>) -> Self {
        Self {
            taken,
            names: BTreeMap::new(),
            answered,
        }
    }

    fn take_name(&mut self, wanted: &str) -> String {
        let name = unique_name(wanted, |name| self.taken.contains(name));
        self.taken.insert(name.clone());
        name
    }

    /// Returns the name of the store at a host. All hosts of a store have one `identity`, and the first adds it.
    pub(in crate::import) fn add_called(
        &mut self,
        draft: &mut Draft<'_>,
        host: String,
        identity: String,
        wanted: &str,
        origin: Origin,
    ) -> String {
        if let Some(name) = self.names.get(&identity) {
            return name.clone();
        }
        let name = self.take_name(wanted);
        let notes = vec!["A workload calls it, but the sources do not define it. Fill in its fields.".to_owned()];
        add_unknown(
            draft,
            ImportedStore {
                name: name.clone(),
                called_host: Some(host),
                notes,
                ..ImportedStore::default()
            },
            origin,
            ADD_SOURCE,
        );
        self.names.insert(identity, name.clone());
        name
    }

    /// Returns the name of the store that stands for the data of a workload with an unknown image and no volume.
    pub(in crate::import) fn add_unknown_engine(&mut self, draft: &mut Draft<'_>, service: &str) -> String {
        let name = self.take_name(&format!("{service}-data"));
        let workload = &draft.services[service];
        let origin = Origin::new(&workload.kind, &workload.name, "spec.template.spec.containers[0].image");
        let note = format!(
            "Clients use {service} as a datastore, but it has no volume and hagen does not know its image. If it \
             keeps no data, remove this entry and the `needs` of {service} that name it."
        );
        let entry = ImportedStore {
            name: name.clone(),
            notes: vec![note],
            ..ImportedStore::default()
        };
        let remedy = format!(
            "clients use {service} as a datastore, but it has no volume. If it keeps no data, set \
             `services.{service}.adopted.unread: []` in an overlay. Otherwise give it a PVC, and add its image to \
             `engines` with `--catalog`"
        );
        add_unknown(draft, entry, origin, &remedy);
        name
    }

    /// Adds the SQLite database of a workload that has no lasting volume.
    pub(in crate::import) fn add_embedded(&mut self, draft: &mut Draft<'_>, service: &str, origin: Origin) {
        let name = self.take_name(service);
        let origin = origin.advice("keep its SQLite database on a PVC, or use a database server");
        for at in [
            path!["stores", name],
            path!["stores", name, "volume"],
            path!["claims", own_claim_name("data", service), "backup"],
        ] {
            draft.origins.add(at, origin.clone());
        }
        let mut containers = draft.services[service].pod["containers"].items().iter();
        let is_streamed = containers.any(|container| container.text("image").contains("litestream"));
        let spec = DeclaredStore {
            engine: Some("sqlite".to_owned()),
            services: vec![Name::new(service)],
            volume: Some(MemberVolume::Pod),
            replication: Some(ReplicationMode::None),
            backups: if is_streamed { unread_backups() } else { BTreeMap::new() },
            ..DeclaredStore::default()
        };
        draft.stores.push(ImportedStore {
            name,
            spec,
            ..ImportedStore::default()
        });
    }
}

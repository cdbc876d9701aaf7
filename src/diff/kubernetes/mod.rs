//! Rendered objects against the objects of a cluster or of an earlier tree.

mod addresses;
mod backups;
mod balancers;
mod cloudnative;
mod compare;
mod config_maps;
mod containers;
mod defaults;
mod equal;
mod existence;
mod exposure;
mod keys;
mod lifecycle;
mod objects;
mod owners;
mod pods;
mod protection;
mod recovered;
mod redirects;
mod region;
mod risk;
mod stranded;
mod subject;
mod tree;
mod workloads;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::{Comparison, Options};
use crate::blueprint::Blueprint;
use crate::document::{Path, Source, plain, yaml};
use crate::render::{ArtifactKind, ArtifactSet, Selection};
use crate::state::{DryRunResults, Dump, ObjectId as Id, Tree};

pub(super) use backups::{read_timing, run_interval};
pub(super) use cloudnative::archives::ClusterArchive;
pub(super) use cloudnative::rate_other_base;
pub(super) use compare::{FieldChange, compare_handwritten, rate_released_replicas};
#[cfg(feature = "live")]
pub(crate) use equal::scalars_equal;
pub(super) use existence::{pruned_by, rate_creation, scale_target};
pub(super) use keys::item_key;
use lifecycle::Adoption;
pub(super) use objects::whole_change;
use objects::{ClusterEvidence, RegionSides};
pub(crate) use owners::{CLIENT_SIDE, GITOPS};
pub(super) use region::{ByRegion, by_region};
pub(super) use subject::{ARGO_OPTIONS, CLOUDNATIVE_GROUPS, ComparedObjects, FLUX_PRUNE};
pub(super) use tree::compare_manifests;

/// A rendered object.
pub(super) struct RenderedDiffObject {
    pub(super) value: Value,
    pub(super) artifact: String,
    pub(super) origin: Option<Path>,
}

/// The objects in a text.
pub(crate) fn parse_objects(path: &str, text: &str) -> Result<Vec<Value>, String> {
    let source = Source::new(path.to_owned(), text.to_owned());
    let yaml::ParsedYaml { documents, problems } = yaml::parse_foreign(&source, 0);
    if let Some(problem) = problems.first() {
        return Err(format!("{path}: {}", problem.title));
    }
    Ok(documents
        .iter()
        .map(plain::json)
        .filter(|value| !value.is_null())
        .collect())
}

/// The rendered objects of a region.
fn rendered_objects(set: &ArtifactSet, region: &str) -> Result<BTreeMap<Id, RenderedDiffObject>, String> {
    let mut all = BTreeMap::new();
    let own = |artifact: &&crate::render::Artifact| {
        artifact.kind == ArtifactKind::Kubernetes && artifact.region.as_deref() == Some(region)
    };
    for artifact in set.values().filter(own) {
        for value in parse_objects(&artifact.path, &artifact.text)? {
            if let Some(id) = Id::of(&value) {
                let origin = super::origin_field(artifact);
                all.insert(
                    id,
                    RenderedDiffObject {
                        value,
                        artifact: artifact.path.clone(),
                        origin,
                    },
                );
            }
        }
    }
    Ok(all)
}

/// Whether objects are rendered for a region.
pub(super) fn has_objects(set: &ArtifactSet, region: &str) -> bool {
    let own = |artifact: &crate::render::Artifact| artifact.region.as_deref() == Some(region);
    set.values()
        .any(|artifact| artifact.kind == ArtifactKind::Kubernetes && own(artifact))
}

/// The rendered objects of a region, as they are applied.
pub(crate) fn rendered_values(set: &ArtifactSet, region: &str) -> Result<Vec<Value>, String> {
    Ok(rendered_objects(set, region)?
        .into_values()
        .map(|rendered| rendered.value)
        .collect())
}

/// The kinds to search for leftovers. Omits those that controllers create, and Secrets, to avoid reading them.
pub(super) fn prunable_kinds() -> Vec<(String, String)> {
    // The policy of the epoch stays for good, and a system without one needs no right to list it.
    const NOT: [&str; 6] = [
        "Endpoints",
        "PersistentVolumeClaim",
        "Pod",
        "Secret",
        "ValidatingAdmissionPolicy",
        "ValidatingAdmissionPolicyBinding",
    ];
    let split = |kind: &str| {
        kind.rsplit_once('/')
            .map(|(version, kind)| (version.to_owned(), kind.to_owned()))
    };
    crate::verify::kinds()
        .filter_map(split)
        .filter(|(_, kind)| !NOT.contains(&kind.as_str()))
        .collect()
}

/// Selects all objects that hagen rendered for a blueprint.
pub(super) fn label_selector(blueprint: &Blueprint) -> String {
    format!(
        "app.kubernetes.io/managed-by=hagen,app.kubernetes.io/part-of={}",
        blueprint.name
    )
}

/// The objects of the tree that was rendered before, for a region.
fn previous_objects(previous: Option<&Tree>, region: &str) -> Result<BTreeMap<Id, Value>, String> {
    let mut all = BTreeMap::new();
    for (file, text) in previous.into_iter().flat_map(|tree| tree.files.values()) {
        if file.kind == ArtifactKind::Kubernetes.name() && file.region.as_deref() == Some(region) {
            for value in parse_objects(&file.path, text)? {
                all.extend(Id::of(&value).map(|id| (id, value)));
            }
        }
    }
    Ok(all)
}

/// Compares the objects of a region's cluster, from all dumps of it, with those that are rendered for it.
pub(crate) fn compare_region(
    blueprint: &Blueprint,
    set: &ArtifactSet,
    selection: &Selection,
    (region, dumps): (&str, &[&Dump]),
    previous: Option<&Tree>,
    (options, manager): (Options, &str),
) -> Result<Comparison, String> {
    let mut all = Comparison::default();
    if !selection.regions.is_empty() && !selection.regions.iter().any(|picked| picked == region) {
        return Ok(all);
    }
    let rendered = rendered_objects(set, region)?;
    let former = previous_objects(previous, region)?;
    let live = deployed_objects(region, dumps, &mut all.refused);
    let queried: Vec<&DryRunResults> = dumps.iter().filter_map(|dump| dump.asked.as_ref()).collect();
    let kinds: BTreeSet<(&str, &str)> = live.keys().map(|id| (&*id.group, &*id.kind)).collect();
    let cluster = ClusterEvidence {
        former: &former,
        queried: &queried,
        manager,
        unmanaged: options.unmanaged,
    };
    let sides = RegionSides {
        blueprint,
        region,
        rendered: &rendered,
        old: &live,
        cluster: Some(cluster),
    };
    // The reader has already reported the objects that it could not read.
    all.add(sides.compare_rendered(|id, _| !queried.iter().any(|queried| queried.hidden.contains(id))));
    let mut adoption = Adoption::default();
    rendered
        .keys()
        .filter_map(|id| live.get(id))
        .for_each(|live| adoption.add(live.object, manager));
    let is_unseen = |id: &&Id| queried.is_empty() && !kinds.contains(&(&*id.group, &*id.kind));
    let unseen: BTreeSet<&str> = rendered.keys().filter(is_unseen).map(|id| &*id.kind).collect();
    all.unknown.extend(
        queried
            .iter()
            .flat_map(|queried| &queried.unsure)
            .map(|why| format!("in {region}, {why}")),
    );
    all.adopted.extend(adoption.describe_takeover(region, manager));
    if !unseen.is_empty() {
        let kinds: Vec<&str> = unseen.into_iter().collect();
        all.unknown.push(format!(
            "in {region}, the input has no {}, so each counts as new; if the cluster has some, dump them too",
            kinds.join(" and no ")
        ));
    }

    // If the selection leaves out some objects, a deployed object that is not rendered may be one of those.
    let finds_leftovers = selection.picks_all_objects(region);
    all.differences.extend(sides.compare_unrendered(finds_leftovers));
    if !finds_leftovers {
        all.unknown.push(format!(
            "in {region}, hagen does not look for leftover objects, because `--only` or `--skip` leaves out some \
             Kubernetes objects"
        ));
    }
    Ok(all)
}

/// Merges the dumps of a cluster. Reports objects that differ between dumps in `refused`.
fn deployed_objects<'a>(
    region: &str,
    dumps: &[&'a Dump],
    refused: &mut Vec<String>,
) -> BTreeMap<Id, DeployedObject<'a>> {
    let mut live: BTreeMap<Id, DeployedObject<'a>> = BTreeMap::new();
    for dump in dumps {
        for object in &dump.objects {
            let Some(id) = Id::of(object) else { continue };
            let known = live
                .get(&id)
                .filter(|known| defaults::strip_server_fields(known.object) != defaults::strip_server_fields(object));
            if let Some(known) = known {
                refused.push(format!(
                    "{} of {region} differs between {} and {}: which of them is deployed? hagen compares the last one",
                    id.shown(),
                    known.source,
                    dump.source
                ));
            }
            live.insert(
                id,
                DeployedObject {
                    object,
                    source: &dump.source,
                },
            );
        }
    }
    live
}

/// A deployed object, and the source that shows it.
struct DeployedObject<'a> {
    object: &'a Value,
    source: &'a str,
}

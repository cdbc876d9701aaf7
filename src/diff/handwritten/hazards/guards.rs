//! Changes that expose data to pruning, although its object stays in the files.

use serde_json::Value;

use crate::diff::handwritten::environment::IndexedEnvironment;
use crate::diff::handwritten::fields::ObjectHazard;
use crate::diff::handwritten::pruning::{PruneGuard, guard_against_pruning, orphaning_guard};
use crate::diff::handwritten::releases::{find_owned_data, target_namespace};
use crate::diff::handwritten::sides::ManifestObject;
use crate::diff::{Risk, RiskRating};
use crate::kubernetes::tree::ObjectTree;

const DEPLOYER_FIELDS: [&str; 5] = [
    "prune",
    "deletionPolicy",
    "managementPolicies",
    "preserveResourcesOnDeletion",
    "syncOptions",
];

pub(super) fn find_lost_guard(
    environment: &IndexedEnvironment<'_>,
    old: &ManifestObject,
    new: &ManifestObject,
) -> Option<ObjectHazard> {
    let (fields, setting) = match lost_annotation(old, new) {
        Some(guard) => (vec![guard.key()], guard.quoted()),
        None => (DEPLOYER_FIELDS.to_vec(), lost_deployer_setting(old, new)?.to_owned()),
    };
    let held = environment.held_data(&old.value)?;
    let why = format!("without {setting}, a later removal or rename deletes {held} with its data");
    let rating = RiskRating::new(Risk::DataLoss, why).by("keep the guard, unless the data may be deleted");
    Some(ObjectHazard::new(&fields, rating))
}

/// A guard is not lost if the deployer ignores it, or if another one takes its place.
fn lost_annotation(old: &ManifestObject, new: &ManifestObject) -> Option<PruneGuard> {
    let cases = [false, true].map(|is_deployer_deleted| PruneGuard::obeyed_for(new, is_deployer_deleted));
    let unguarded = cases
        .into_iter()
        .filter(|guards| !guards.iter().any(|it| it.is_on(&new.value)));
    unguarded.flatten().copied().find(|guard| guard.is_on(&old.value))
}

fn lost_deployer_setting(old: &ManifestObject, new: &ManifestObject) -> Option<&'static str> {
    // Flux refuses a Kustomization without `prune`.
    let has_prune = new.value["kind"] != "Kustomization" || new.value["spec"]["prune"] == true;
    let against_pruning = guard_against_pruning(&old.value).filter(|_| guard_against_pruning(&new.value).is_none());
    let against_deletion = orphaning_guard(&old.value).filter(|_| orphaning_guard(&new.value).is_none());
    against_pruning.filter(|_| has_prune).or(against_deletion)
}

/// The objects of an unrendered chart are not compared, so only the release shows that they move.
pub(super) fn find_moved_release(old: &ManifestObject, new: &ManifestObject) -> Option<ObjectHazard> {
    if target_namespace(old)? == target_namespace(new)? {
        return None;
    }
    let sign = old.charts.iter().find_map(find_owned_data)?;
    let why = format!("the release moves to another namespace, where it starts without its data: {sign}");
    Some(ObjectHazard::new(
        &["targetNamespace", "destination"],
        RiskRating::unrated(why),
    ))
}

/// The objects of another repository are not compared, so only their deployer shows that they are exchanged.
pub(super) fn find_exchanged_source(old: &ManifestObject, new: &ManifestObject) -> Option<ObjectHazard> {
    const PATHS: [&str; 4] = ["path", "source.path", "targetNamespace", "destination.namespace"];
    let is_kept = guard_against_pruning(&old.value).is_some();
    if !old.has_other_repository || old.is_release() || is_kept {
        return None;
    }
    let [before, after] = [old, new].map(|deployer| PATHS.map(|path| deployer.value["spec"].text(path)));
    let why = "the objects that it deployed from another repository may be pruned, and hagen cannot tell whether they \
               have data";
    (before != after).then(|| ObjectHazard::new(&["path", "targetNamespace", "destination"], RiskRating::unrated(why)))
}

/// A change from `server` to `name` may mean the same cluster, so only another value of the same field counts.
pub(super) fn find_other_cluster(
    environment: &IndexedEnvironment<'_>,
    old: &Value,
    new: &Value,
) -> Option<ObjectHazard> {
    let is_replaced = |path: &&str| {
        let [before, after] = [old, new].map(|deployer| deployer.text(path));
        !before.is_empty() && !after.is_empty() && before != after
    };
    ["spec.destination.server", "spec.destination.name"]
        .into_iter()
        .find(is_replaced)?;
    let held = environment.held_data(old)?;
    let why = format!("if this is another cluster, {held} starts there without its data");
    Some(ObjectHazard::new(&["destination"], RiskRating::unrated(why)))
}

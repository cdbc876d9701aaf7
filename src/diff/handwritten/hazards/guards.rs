//! Changes that expose data to pruning, although its object stays in the files.

use serde_json::Value;

use crate::diff::handwritten::environment::IndexedEnvironment;
use crate::diff::handwritten::fields::ObjectHazard;
use crate::diff::handwritten::index::object_name;
use crate::diff::handwritten::pruning::{PruneGuard, orphaning_setting};
use crate::diff::handwritten::releases::{find_owned_data, target_namespace};
use crate::diff::handwritten::removal::{rate_lost_data, rate_removal};
use crate::diff::handwritten::sides::ManifestObject;
use crate::diff::{Risk, RiskRating};
use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::tree::ObjectTree;

const DEPLOYER_FIELDS: [&str; 3] = ["prune", "deletionPolicy", "preserveResourcesOnDeletion"];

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
    if old.value["spec"]["prune"] == false && new.value["spec"]["prune"] == true {
        return Some("`prune: false`");
    }
    // The lack of a finalizer is Argo CD's default, and no guard that somebody has chosen.
    orphaning_setting(old).filter(|_| old.value["kind"] != "Application" && orphaning_setting(new).is_none())
}

/// Rates an object that loses its deployer, or that passes from a deleted deployer to another one.
pub(in crate::diff::handwritten) fn rate_other_deployer(
    environment: &IndexedEnvironment<'_>,
    old: &ManifestObject,
    new: &ManifestObject,
) -> Option<RiskRating> {
    let Some(next) = &new.deployer else {
        return rate_lost_deployer(environment, old);
    };
    let former = object_name(&environment.removed_deployer(old)?.value);
    let next = object_name(&next.value);
    if environment.find_guard(old).is_some() || rate_lost_data(environment, old)?.risk < Risk::Recreate {
        return None;
    }
    Some(RiskRating::unrated(format!(
        "{former} is deleted, and deletes this object with its data unless {next} takes it over first; guard the \
         object against pruning in an earlier change"
    )))
}

/// A file that moves into a directory such as `archive` still exists, but its deployer prunes its objects.
fn rate_lost_deployer(environment: &IndexedEnvironment<'_>, old: &ManifestObject) -> Option<RiskRating> {
    let former = object_name(&old.deployer.as_ref()?.value);
    let removal = rate_removal(environment, old);
    let loss = match removal.risk {
        Risk::None => return None,
        risk if risk > Risk::RollingRestart => removal.why.into_owned(),
        // A deployer takes its own objects with it.
        _ => {
            DeployerType::of(&*old.value)?;
            format!("{} is deleted with it", environment.held_data(&old.value)?)
        }
    };
    Some(RiskRating::unrated(format!(
        "{former} no longer applies this object, and the files show no other deployer; if it is pruned, {loss}"
    )))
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

//! Changes to the datastores of operators, by their rows. Most rules for CloudNativePG are those for rendered output.

use serde_json::Value;

use super::workloads::{rate_fewer_replicas, rate_server_image};
use crate::diff::handwritten::fields::ObjectHazard;
use crate::diff::handwritten::kinds::{field_names, is_cloudnative_cluster, operator_row};
use crate::diff::handwritten::roles::{DataRole, keeps_data};
use crate::diff::handwritten::settings::{COUNT_KEYS, PAUSE_KEYS, describe_lost_instances};
use crate::diff::handwritten::sides::ManifestObject;
use crate::diff::handwritten::value_paths::{changed_leaves, value_at};
use crate::diff::kubernetes::rate_other_base;
use crate::diff::path::map_keys;
use crate::diff::{Risk, RiskRating};
use crate::knowledge::catalog::rows::{OperatorRow, RowReplication};
use crate::knowledge::quantities::kubernetes_quantity;
use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::fields::RowFields;
use crate::kubernetes::tree::ObjectTree;

const VERSION_PATHS: [&str; 3] = ["spec.version", "spec.postgresVersion", "spec.postgresql.version"];
const IMAGE_PATHS: [&str; 2] = ["spec.image", "spec.pxc.image"];
/// Operators take the `spec` of a PVC, or a short form of it.
const CLASS_KEYS: [&str; 3] = ["storageClassName", "storageClass", "class"];
const SIZE_PATHS: [&str; 3] = ["resources.requests.storage", "size", "storage"];

type StoreFields<'a> = RowFields<'a, Value>;

pub(super) fn compare_stores(old: &ManifestObject, new: &Value) -> Vec<ObjectHazard> {
    match operator_row(&old.value) {
        Some(row) => compare_by_row(row, &old.value, new),
        None if is_cloudnative_cluster(&old.value) => Vec::from_iter(compare_cluster_images(&old.value, new)),
        None if drops_database(&old.value, new) => {
            let rating = RiskRating::new(
                Risk::DataLoss,
                "the operator drops the database, whatever its reclaim policy is",
            )
            .by("keep `ensure: present`, or save its data first");
            vec![ObjectHazard::new(&["ensure"], rating)]
        }
        None if old.is_release() || DeployerType::of(new).is_some() => Vec::new(),
        None => match DataRole::of(old) {
            Some(DataRole::Store | DataRole::Presumed(_)) => Vec::from_iter(compare_by_keys(&old.value, new)),
            Some(DataRole::Claim | DataRole::Volume | DataRole::ClaimTemplates) | None => Vec::new(),
        },
    }
}

fn drops_database(old: &Value, new: &Value) -> bool {
    let is_absent = |database: &Value| database["spec"]["ensure"] == "absent";
    new["kind"] == "Database" && is_absent(new) && !is_absent(old)
}

fn compare_cluster_images(old: &Value, new: &Value) -> Option<ObjectHazard> {
    const IMAGE_FIELDS: [&str; 2] = ["imageName", "imageCatalogRef"];
    if let Some(rating) = rate_other_base(old, new) {
        return Some(ObjectHazard::new(&IMAGE_FIELDS, rating));
    }

    // A Cluster without an image runs the one that was the operator's default when the Cluster was created.
    let has_image = |cluster: &Value| IMAGE_FIELDS.iter().any(|field| cluster["spec"][field].is_set());
    let why = "one revision leaves the image to the operator, so the major version may change; compare the image with \
               `status.image` of the running Cluster";
    (has_image(old) != has_image(new)).then(|| ObjectHazard::new(&IMAGE_FIELDS, RiskRating::unrated(why)))
}

/// For a kind without a row, only the usual keys say what a field does.
fn compare_by_keys(old: &Value, new: &Value) -> Option<ObjectHazard> {
    for path in changed_leaves(&[], &old["spec"], &new["spec"]) {
        let keys = map_keys(&path);
        let before = value_at(&old["spec"], &path);
        let after = value_at(&new["spec"], &path);
        if let Some(effect) = describe_lost_instances(&keys, before, after) {
            let fields = Vec::from_iter(COUNT_KEYS.split(' ').chain(PAUSE_KEYS.split(' ')));
            return Some(ObjectHazard::new(&fields, RiskRating::unrated(effect)));
        }
        if keys.last().is_some_and(|key| CLASS_KEYS.contains(key)) && before.is_string() && after.is_string() {
            let why = "the storage class of existing volumes cannot change, and the operator may replace them";
            return Some(ObjectHazard::new(&CLASS_KEYS, RiskRating::unrated(why)));
        }
    }
    None
}

fn compare_by_row(row: &'static OperatorRow, old: &Value, new: &Value) -> Vec<ObjectHazard> {
    let before = RowFields::new(old);
    let after = RowFields::new(new);
    let mut hazards = Vec::from_iter(compare_versions(row, old, new));

    if after.is_on(&row.paused) && !before.is_on(&row.paused) {
        let rating = RiskRating::new(Risk::Outage, "the operator stops every instance of a paused datastore")
            .by("do not pause it while it has clients");
        hazards.push(ObjectHazard::new(&field_names([&row.paused]), rating));
    }
    if replication(row, &after).is_some() && replication(row, &after) < replication(row, &before) {
        let why = "replication gets weaker, so the loss of one instance can lose confirmed writes";
        let rating = RiskRating::new(Risk::DataLoss, why).by("keep the old value, unless your RPO allows the loss");
        hazards.push(ObjectHazard::new(
            &field_names(row.modes.iter().map(|it| &it.when)),
            rating,
        ));
    }

    let groups = after.each(&row.each);
    for group in before.each(&row.each) {
        if let Some(next) = groups.iter().find(|next| next.entry["name"] == group.entry["name"]) {
            hazards.extend(compare_members(row, &group, next));
            hazards.extend(compare_storage(row, &group, next));
        } else {
            let why = "a group of instances is removed or renamed, and the operator may delete its volumes";
            let rating = RiskRating::new(Risk::DataLoss, why).by("keep the group until other instances have its data");
            hazards.push(ObjectHazard::new(&field_names([&row.each]), rating));
        }
    }
    hazards
}

fn replication(row: &OperatorRow, fields: &StoreFields<'_>) -> Option<RowReplication> {
    let mode = row.modes.iter().find(|mode| fields.is_on(&mode.when));
    mode.map_or(&row.store, |mode| &mode.store).replication
}

/// The image of the server, or one that stands for the version that the object asks for.
fn server_image(row: &OperatorRow, object: &Value) -> Option<String> {
    let mut versions = VERSION_PATHS.iter().map(|path| object.at(path).literal());
    match versions.find(|version| !version.is_empty()) {
        Some(version) => Some(format!("{}:{version}", row.store.engine.as_ref()?)),
        None => IMAGE_PATHS
            .iter()
            .find_map(|path| object.at(path).as_str())
            .map(str::to_owned),
    }
}

fn compare_versions(row: &OperatorRow, old: &Value, new: &Value) -> Option<ObjectHazard> {
    let rating = rate_server_image(&server_image(row, old)?, &server_image(row, new)?)?;
    Some(ObjectHazard::new(&["version", "postgresVersion", "image"], rating))
}

fn compare_members(row: &'static OperatorRow, old: &StoreFields<'_>, new: &StoreFields<'_>) -> Option<ObjectHazard> {
    let count = |group: &StoreFields<'_>| match group.first(&row.members) {
        Some(written) => written.as_u64(),
        None => row.defaults.members.map(u64::from),
    };
    let rating = rate_fewer_replicas(count(old)?, count(new)?, keeps_data(row, old.root))?;
    Some(ObjectHazard::new(&field_names([&row.members]), rating))
}

fn compare_storage(row: &'static OperatorRow, old: &StoreFields<'_>, new: &StoreFields<'_>) -> Option<ObjectHazard> {
    let has_volume = |it: &StoreFields<'_>| (row.defaults.claim || it.is_on(&row.claim)) && !it.is_on(&row.ephemeral);
    if has_volume(old) && !has_volume(new) {
        let why = "the instances no longer get persistent volumes, so they start without their data";
        let rating = RiskRating::new(Risk::DataLoss, why).by("keep the volumes");
        return Some(ObjectHazard::new(&field_names([&row.claim, &row.ephemeral]), rating));
    }

    let size = |claim: &Value| SIZE_PATHS.iter().find_map(|path| kubernetes_quantity(claim.text(path)));
    for (before, after) in old.all(&row.claim).into_iter().zip(new.all(&row.claim)) {
        let (fields, why) = if CLASS_KEYS.iter().any(|key| before[key] != after[key]) {
            (CLASS_KEYS, "the storage class of the existing volumes cannot change")
        } else if size(after).is_some() && size(after) < size(before) {
            (SIZE_PATHS, "the existing volumes cannot shrink")
        } else {
            continue;
        };
        let rating = RiskRating::new(Risk::Recreate, why).by("keep the old value, or copy the data to a new datastore");
        return Some(ObjectHazard::new(&fields, rating));
    }
    None
}

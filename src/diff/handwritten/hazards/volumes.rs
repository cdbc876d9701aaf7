//! Changes to PVCs and PersistentVolumes that the API server refuses.

use serde_json::Value;

use crate::diff::handwritten::environment::IndexedEnvironment;
use crate::diff::handwritten::fields::ObjectHazard;
use crate::diff::handwritten::pruning::is_only_created;
use crate::diff::handwritten::removal::is_retained;
use crate::diff::handwritten::replacement::is_forced;
use crate::diff::handwritten::sides::ManifestObject;
use crate::diff::{Risk, RiskRating};
use crate::knowledge::quantities::kubernetes_quantity;
use crate::kubernetes::tree::ObjectTree;

const CLAIM_FIELDS: [&str; 7] = [
    "storageClassName",
    "accessModes",
    "dataSource",
    "dataSourceRef",
    "volumeName",
    "volumeMode",
    "selector",
];
const VOLUME_FIELDS: [&str; 6] = ["csi", "nfs", "hostPath", "local", "iscsi", "volumeMode"];

pub(super) fn compare_volumes(
    environment: &IndexedEnvironment<'_>,
    old: &ManifestObject,
    new: &ManifestObject,
) -> Vec<ObjectHazard> {
    if is_only_created(&new.value) {
        return Vec::new();
    }
    match old.value.text("kind") {
        // The deployer may sync before it gets its new settings.
        "PersistentVolumeClaim" => {
            compare_claims(environment, &old.value, &new.value, is_forced(old) || is_forced(new))
        }
        "PersistentVolume" => compare_persistent_volumes(&old.value, &new.value),
        _ => Vec::new(),
    }
}

/// A field of `spec` with its default.
fn stored_field(object: &Value, field: &str) -> Value {
    match &object["spec"][field] {
        Value::Null if field == "volumeMode" => Value::from("Filesystem"),
        written => written.clone(),
    }
}

fn compare_claims(
    environment: &IndexedEnvironment<'_>,
    old: &Value,
    new: &Value,
    is_forced: bool,
) -> Vec<ObjectHazard> {
    // The server has written the default class into a PVC that named none.
    let class = environment.old.storage_class(old).at("metadata.name");
    let names_same_class = class.is_set() && class == new.at("spec.storageClassName");

    let mut hazards = Vec::new();
    for field in CLAIM_FIELDS {
        let is_default = field == "storageClassName" && names_same_class;
        if !is_default && stored_field(old, field) != stored_field(new, field) {
            let rating = refusal_rating(&format!("`{field}` of a bound PVC cannot change"), is_forced);
            hazards.push(ObjectHazard::new(&[field], rating));
        }
    }

    let size = |claim: &Value| kubernetes_quantity(&claim.at("spec.resources.requests.storage").literal());
    let rating = match size(old).zip(size(new)) {
        Some((before, after)) if after < before => Some(refusal_rating("a PVC cannot shrink", is_forced)),
        // The answer to this is "Forbidden", on which no deployer replaces an object.
        Some((before, after)) if after > before => {
            find_refused_growth(environment, new).map(|cause| refusal_rating(cause, false))
        }
        Some(_) | None => None,
    };
    hazards.extend(rating.map(|rating| ObjectHazard::new(&["storage"], rating)));
    hazards
}

fn find_refused_growth(environment: &IndexedEnvironment<'_>, new: &Value) -> Option<&'static str> {
    let class = environment.new.storage_class(new);
    let is_static = !new.text("spec.volumeName").is_empty() || new["spec"]["storageClassName"] == "";
    if class["allowVolumeExpansion"] == true {
        None
    } else if class.is_set() {
        Some("the StorageClass of this PVC lacks `allowVolumeExpansion`")
    } else {
        is_static.then_some("a statically bound PVC cannot grow unless its StorageClass allows expansion")
    }
}

fn refusal_rating(cause: &str, is_forced: bool) -> RiskRating {
    let rating = if is_forced {
        let why = format!("{cause}, so the forced sync deletes the PVC with its data and creates a new one");
        RiskRating::new(Risk::DataLoss, why)
    } else {
        RiskRating::new(Risk::Recreate, format!("{cause}, so the API server refuses the sync"))
    };
    rating.by("keep the old value, or copy the data into a PVC with a new name")
}

fn compare_persistent_volumes(old: &Value, new: &Value) -> Vec<ObjectHazard> {
    let mut hazards = Vec::new();
    for field in VOLUME_FIELDS {
        if stored_field(old, field) != stored_field(new, field) {
            let why = format!("`{field}` of a PersistentVolume cannot change, so the API server refuses the sync");
            let rating = RiskRating::new(Risk::Recreate, why)
                .by("keep the old value, or add a PersistentVolume and a PVC with new names");
            hazards.push(ObjectHazard::new(&[field], rating));
        }
    }
    if is_retained(old) && !is_retained(new) {
        let why = "without `Retain`, the data of this volume is deleted as soon as no PVC uses it";
        let rating = RiskRating::new(Risk::DataLoss, why).by("keep `Retain`");
        hazards.push(ObjectHazard::new(&["persistentVolumeReclaimPolicy"], rating));
    }
    hazards
}

//! Rates an object that leaves the files. A renamed object is removed under its old name.

use serde_json::Value;

use super::environment::IndexedEnvironment;
use super::kinds::is_cloudnative_cluster;
use super::pods::{PersistentServer, mounted_claims, read_lasting_pod};
use super::pruning::orphaning_setting;
use super::releases::takes_backups;
use super::roles::DataRole;
use super::sides::ManifestObject;
use crate::diff::{Risk, RiskRating};
use crate::kubernetes::kinds::{WORKLOADS, group_and_kind};
use crate::kubernetes::tree::ObjectTree;

pub(super) fn rate_removal(environment: &IndexedEnvironment<'_>, object: &ManifestObject) -> RiskRating {
    if let Some(guard) = environment.find_guard(object) {
        let why = format!("the object stays in the cluster, unmanaged, because {guard}");
        return RiskRating::new(Risk::None, why);
    }
    if let Some(setting) = orphaning_setting(object) {
        let why = format!("what it has created stays, unmanaged, because it has {setting}");
        return RiskRating::new(Risk::None, why);
    }
    rate_deletion(environment, object)
}

/// Rates the deletion of an object, without regard to its guards.
pub(super) fn rate_deletion(environment: &IndexedEnvironment<'_>, object: &ManifestObject) -> RiskRating {
    if let Some(mut rating) = rate_lost_data(environment, object) {
        rating.default_how(environment.advise_guard(object));
        return rating;
    }
    if let Some(hazard) = environment.find_backup_hazard(&object.value, &Value::Null) {
        return hazard.rating;
    }
    if object.charts.iter().any(takes_backups) {
        return RiskRating::unrated("the backups that the values of this release ask for are no longer taken");
    }
    let lost_service = environment
        .rate_lost_provider(object, None)
        .or_else(|| environment.rate_uninstalled_provider(object))
        .or_else(|| environment.rate_lost_alerts(&object.value, &Value::Null));
    if let Some(rating) = lost_service {
        return rating;
    }

    if let Some(need) = environment.new_stakes().describe_need(&object.value) {
        RiskRating::unrated(need)
    } else if group_and_kind(&object.value) == ("postgresql.cnpg.io", "Pooler") {
        RiskRating::new(
            Risk::Outage,
            "the pool stops, so its remaining clients reach no database",
        )
        .by("merge the new address of its clients first, then this change")
    } else if read_lasting_pod(&object.value).is_some() {
        RiskRating::new(
            Risk::RollingRestart,
            "its pods stop, and its remaining clients get no answer",
        )
    } else {
        RiskRating::routine("the object is deleted; the files show no data in it")
    }
}

/// Rates the deletion of an object that holds data, or that serves it.
pub(super) fn rate_lost_data(environment: &IndexedEnvironment<'_>, object: &ManifestObject) -> Option<RiskRating> {
    let value = &*object.value;
    let kind = value.text("kind");
    if matches!(kind, "Namespace" | "CustomResourceDefinition") {
        let held = environment.held_data(value)?;
        let why = format!("deleting this {kind} deletes all of its objects, such as {held}");
        return Some(RiskRating::new(Risk::DataLoss, why));
    }
    let Some(role) = DataRole::of(object) else {
        return rate_stopped_database(environment, value);
    };

    // The reasons name the object, because a rename is reported under the new name.
    let name = value.text("metadata.name");
    let loss = |why: String| RiskRating::new(Risk::DataLoss, why);
    Some(match role {
        DataRole::Claim if retains_volume(environment, value) => RiskRating::new(
            Risk::Recreate,
            format!("the PVC `{name}` is deleted; `Retain` keeps its volume, but you must bind that again by hand"),
        ),
        DataRole::Claim => loss(format!(
            "the PVC `{name}` is deleted with its data, unless its volume has the policy `Retain`"
        )),
        DataRole::Volume if is_retained(value) => return None,
        DataRole::Volume => loss(format!(
            "the volume `{name}` is deleted with its data once no PVC uses it"
        )),
        DataRole::ClaimTemplates if deletes_claims(value) || environment.loses_namespace(value) => {
            loss(format!("the StatefulSet `{name}` is deleted with its PVCs"))
        }
        DataRole::ClaimTemplates => RiskRating::new(
            Risk::Outage,
            format!("the pods of `{name}` stop; their PVCs stay, but a StatefulSet with another name gets new ones"),
        ),
        DataRole::Store if is_cloudnative_cluster(value) => {
            loss(format!("the database `{name}` is deleted with its volumes"))
        }
        DataRole::Store => loss(format!("the operator removes `{name}`, and may delete its data")),
        DataRole::Presumed(sign) => RiskRating::unrated(format!("deleting `{name}` may delete data: {sign}")),
    })
}

fn deletes_claims(workload: &Value) -> bool {
    workload.text("spec.persistentVolumeClaimRetentionPolicy.whenDeleted") == "Delete"
}

/// `Retain` is the default for a PersistentVolume that no provisioner made.
pub(super) fn is_retained(volume: &Value) -> bool {
    matches!(volume.text("spec.persistentVolumeReclaimPolicy"), "" | "Retain")
}

/// The name of a class proves nothing, so the files must show the policy.
fn retains_volume(environment: &IndexedEnvironment<'_>, claim: &Value) -> bool {
    let volume = environment
        .old
        .find_core("PersistentVolume", "", claim.text("spec.volumeName"));
    if volume.is_set() {
        return is_retained(volume);
    }
    environment.old.storage_class(claim)["reclaimPolicy"] == "Retain"
}

/// Rates a database whose volume is another object. A workload that runs on the same PVC continues it.
fn rate_stopped_database(environment: &IndexedEnvironment<'_>, workload: &Value) -> Option<RiskRating> {
    let pod = read_lasting_pod(workload)?;
    let servers = PersistentServer::find_all(&pod);
    let server = servers.iter().find(|server| server.engine.is_database)?;

    let claims = mounted_claims(&pod, true);
    let neighbours = WORKLOADS
        .iter()
        .flat_map(|(_, kind)| environment.new.of_kind(kind, pod.namespace));
    for other in neighbours.filter_map(|workload| read_lasting_pod(workload)) {
        let others = PersistentServer::find_all(&other);
        let has_image = others
            .iter()
            .any(|it| it.container["image"] == server.container["image"]);
        if has_image && !claims.is_disjoint(&mounted_claims(&other, true)) {
            return None;
        }
    }
    let why = format!(
        "this {} server stops, so its clients reach no database",
        server.engine.title
    );
    Some(RiskRating::new(Risk::Outage, why))
}

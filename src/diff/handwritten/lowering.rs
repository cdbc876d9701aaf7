//! Lowers the ratings that were made for rendered output, so that routine changes to hand-written objects pass.

use super::kinds::is_cloudnative_cluster;
use super::replacement::is_forced;
use super::sides::ManifestObject;
use crate::diff::{Risk, RiskRating};
use crate::kubernetes::tree::ObjectTree;

const KEEP_ARCHIVE: &str = "keep the archive and its retention, or take a new base backup right after the sync";
const RECREATE: &str = "keep the old value, or delete the object by hand before the sync";

/// The rating of a field, before the rules about data raise it. Its reason is kept, but not its advice, which
/// speaks of blueprints and runbooks.
pub(super) fn lower_rating(object: &ManifestObject, keys: &[&str], rating: RiskRating) -> RiskRating {
    if !rating.is_rated() {
        return RiskRating::routine(rating.why);
    }
    match advice_if_dangerous(object, keys, rating.risk) {
        Some(advice) => RiskRating::new(rating.risk, rating.why).by(advice),
        None => RiskRating::new(rating.risk.min(Risk::RollingRestart), rating.why),
    }
}

/// The fields whose rating stands.
fn advice_if_dangerous(object: &ManifestObject, keys: &[&str], risk: Risk) -> Option<&'static str> {
    if is_cloudnative_cluster(&object.value) {
        return advise_on_cluster(keys, risk);
    }
    if risk < Risk::Outage {
        return None;
    }
    match (object.value.text("kind"), keys) {
        (
            "StatefulSet",
            [
                "spec",
                "selector" | "serviceName" | "podManagementPolicy" | "volumeClaimTemplates",
                ..,
            ],
        ) => Some(
            "keep the old value, or run `kubectl delete statefulset --cascade=orphan` before the sync; the \
                 existing PVCs do not change",
        ),
        ("StatefulSet", ["spec", "persistentVolumeClaimRetentionPolicy", ..]) => Some("keep `Retain`"),
        ("Deployment" | "DaemonSet", ["spec", "selector", ..]) => Some(RECREATE),
        // A deployer that replaces one of these harms nothing that runs.
        ("StorageClass", ["parameters" | "provisioner" | "reclaimPolicy" | "volumeBindingMode", ..])
        | ("RoleBinding" | "ClusterRoleBinding", ["roleRef", "kind" | "name"]) => {
            (!is_forced(object)).then_some(RECREATE)
        }
        ("ObjectStore", ["spec", "retentionPolicy"]) => Some(KEEP_ARCHIVE),
        ("Pooler", ["spec", "instances"]) => Some("keep one instance or more while the pool has clients"),
        _ => None,
    }
}

fn advise_on_cluster(keys: &[&str], risk: Risk) -> Option<&'static str> {
    Some(match keys {
        ["spec", "instances"] if risk > Risk::RollingRestart => "keep the instances, or take a backup first",
        // Every restart of a Cluster is a brief outage, that of a minor version too.
        _ if risk <= Risk::BriefOutage => return None,
        ["spec", "imageName" | "imageCatalogRef", ..] => {
            "keep the major version; to upgrade, plan a downtime, archive under a new `serverName`, and take a backup \
             afterwards"
        }
        [
            "spec",
            "storage" | "walStorage" | "tablespaces" | "postgresUID" | "postgresGID",
            ..,
        ] => "keep the old value, or move the data to new instances or a new Cluster",
        ["spec", "managed", "roles", "login" | "ensure"] => "keep the role until its clients use another one",
        ["spec", "managed", "services", "additional", ..] => "keep the Service until its clients use another one",
        ["spec", "plugins" | "backup", ..] | ["metadata", "annotations", "cnpg.io/skipWalArchiving"] => KEEP_ARCHIVE,
        ["spec", "minSyncReplicas" | "maxSyncReplicas"]
        | ["spec", "postgresql", "synchronous", ..]
        | [
            "spec",
            "postgresql",
            "parameters",
            "synchronous_commit" | "fsync" | "full_page_writes",
        ] => "keep the old value, unless your RPO allows the loss",
        [
            "metadata",
            "annotations",
            "cnpg.io/hibernation" | "cnpg.io/fencedInstances",
        ] => "remove the annotation, unless the database has no clients",
        _ => return None,
    })
}

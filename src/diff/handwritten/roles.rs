//! Tells which objects hold data, by their kind and their content. Labels are ignored.

use serde_json::Value;

use super::kinds::{backup_row, is_cloudnative_cluster, operator_row};
use super::releases::find_owned_data;
use super::sides::ManifestObject;
use crate::knowledge::catalog::rows::OperatorRow;
use crate::knowledge::engines::{EngineFamily, KnownEngine};
use crate::kubernetes::data_hints::{requests_storage, resembles_store};
use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::fields::RowFields;
use crate::kubernetes::kinds::{WORKLOADS, group_and_kind};
use crate::kubernetes::tree::ObjectTree;

/// The way in which an object holds data.
pub(super) enum DataRole {
    Claim,
    Volume,
    /// A StatefulSet with `volumeClaimTemplates`.
    ClaimTemplates,
    /// A datastore, database, topic, bucket or pool of a known operator.
    Store,
    /// A deployer or an unknown kind that may hold data, with the sign of that.
    Presumed(String),
}

impl DataRole {
    pub(super) fn of(object: &ManifestObject) -> Option<Self> {
        let value = &*object.value;
        if value["kind"] == "HelmChart" || DeployerType::of(value).is_some() {
            let is_unread = object.has_other_repository && !object.is_release();
            let unread = is_unread.then(|| "its objects are in another repository, which was not read".to_owned());
            return object
                .charts
                .iter()
                .find_map(find_owned_data)
                .or(unread)
                .map(Self::Presumed);
        }
        if let Some(row) = operator_row(value) {
            return keeps_data(row, value).then_some(Self::Store);
        }

        let spec = &value["spec"];
        match group_and_kind(value) {
            ("", "PersistentVolumeClaim") => Some(Self::Claim),
            ("", "PersistentVolume") => Some(Self::Volume),
            (_, "StatefulSet") => spec["volumeClaimTemplates"][0].is_set().then_some(Self::ClaimTemplates),
            _ if is_cloudnative_cluster(value) => Some(Self::Store),
            ("kafka.strimzi.io", "KafkaTopic")
            | ("objectbucket.io", "ObjectBucketClaim")
            | ("ceph.rook.io", "CephCluster" | "CephBlockPool" | "CephFilesystem" | "CephObjectStore") => {
                Some(Self::Store)
            }
            ("postgresql.cnpg.io", "Database") => (spec["databaseReclaimPolicy"] == "delete").then_some(Self::Store),
            ("k8s.mariadb.com", "Database") => (spec["cleanupPolicy"] != "Skip").then_some(Self::Store),
            // Flux's Bucket only reads from a bucket.
            ("source.toolkit.fluxcd.io", _) => None,
            (_, kind) if kind.ends_with("Bucket") => Some(Self::Presumed("it is a bucket".to_owned())),
            _ if is_unknown_store(value) => {
                let sign = "it is named after a datastore or requests a volume";
                Some(Self::Presumed(sign.to_owned()))
            }
            _ => None,
        }
    }
}

fn is_unknown_store(object: &Value) -> bool {
    let (group, kind) = group_and_kind(object);
    let is_custom = group.contains('.') && !group.ends_with(".k8s.io") && !WORKLOADS.contains(&(group, kind));
    let is_cache = is_cache_engine(&kind.to_ascii_lowercase()) && !requests_storage(&object["spec"]);
    is_custom && !is_cache && backup_row(object).is_none() && resembles_store(object)
}

fn is_cache_engine(name: &str) -> bool {
    KnownEngine::from_name(name).is_some_and(|engine| engine.runs_in_memory || engine.family == EngineFamily::Redis)
}

/// False for a cache without a volume, which starts empty after every restart anyway.
pub(super) fn keeps_data(row: &OperatorRow, object: &Value) -> bool {
    let is_cache = row.store.engine.as_deref().is_some_and(is_cache_engine);
    !is_cache || RowFields::new(object).is_on(&row.claim)
}

//! The field `postgres.NAME.kubernetes.observed`: the facts of an existing Cluster that its `spec` does not state.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::declared_stores::{DeclaredBackup, MemberVolume, StoreHelper, is_default};
use super::pod_place::PodPlace;
use super::{LINE, Name, ObjectName, prose};

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
#[schemars(extend("examples" = [{"volume": "zone"}]))]
pub(crate) struct ObservedInstances {
    /// The zone and node of each instance, the primary first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [[{"zone": "us-east-1a"}]]))]
    pub(crate) places: Vec<PodPlace>,
    /// The number of instances that are not ready, and therefore do not count.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(extend("examples" = [1]))]
    pub(crate) unready: u32,
    /// The faults that the database already has. Remove an entry once you have repaired it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["archive"]]))]
    pub(crate) failing: Vec<FailingPart>,
    /// The smallest failure domain whose loss destroys an instance's data.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) volume: Option<MemberVolume>,
    /// The operator and the Poolers that hagen does not render, by name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"pooler": {"role": "proxy", "members": 2}}]))]
    pub(crate) helpers: BTreeMap<Name, StoreHelper>,
    /// Your own Services and Poolers that lead to the Cluster. A client may name them as its host.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["shop-pooler"]]))]
    pub(crate) services: Vec<ObjectName>,
    /// The backups that hagen does not render, such as volume snapshots, by name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"nightly": {"maxAge": "1d", "restoreTime": "30m"}}]))]
    pub(crate) backups: BTreeMap<Name, DeclaredBackup>,
    /// Whether the archive has a base backup, so that it can be restored although its schedule is suspended.
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) has_base_backup: bool,
    /// The PVC of an object store inside the cluster that contains the archive, by its name in `claims`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = LINE), extend("examples" = ["minio"]))]
    pub(crate) archive_claim: Option<String>,
    /// The assumptions behind these fields, which `hagen assess` prints.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "prose::joined")]
    #[schemars(extend("examples" = [["each volume is bound to one zone"]]))]
    pub(crate) assumptions: Vec<String>,
    /// What could not be read. If there is anything, hagen treats every failover of the database as uncertain.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "prose::joined")]
    #[schemars(extend("examples" = [["none of its ready pods is marked as the primary"]]))]
    pub(crate) unread: Vec<String>,
}

/// A part of an existing database that does not work.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum FailingPart {
    /// Clients cannot write, because too few instances are ready or their Pooler is down.
    Writes,
    /// The operator or its plugin has no ready pod, so no failover starts.
    Operator,
    /// WAL archiving fails, or no base backup has succeeded.
    Archive,
}

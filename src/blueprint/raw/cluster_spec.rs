//! The field `postgres.NAME.kubernetes`: the parts of a CloudNativePG Cluster, its ObjectStore and its ScheduledBackup
//! that no other field derives.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value};

use super::observed_instances::ObservedInstances;
use super::{Fields, ObjectName};
use crate::blueprint::units::Cpu;
use crate::kubernetes::tree::ObjectTree;

/// The fields of a PVC template that would bind production's volume, or fill a new volume with other data.
const VOLUME_SOURCES: [&str; 4] = ["volumeName", "selector", "dataSource", "dataSourceRef"];

/// The ways in which a Cluster gets its first data. It has one of them.
const BOOTSTRAP_METHODS: [&str; 3] = ["initdb", "recovery", "pg_basebackup"];

/// The fields of `spec` that mean nothing if they are empty, for example after an overlay has removed their entries.
/// Elsewhere an empty map can have a meaning: `labelSelector: {}` selects every pod.
const OMITTED_IF_EMPTY: &str = "affinity nodeSelector tolerations postgresql pg_hba managed roles inRoles \
    inheritedMetadata labels annotations resources limits bootstrap initdb postInitSQL postInitTemplateSQL \
    postInitApplicationSQL";

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct CnpgBlock {
    /// The groups of defaults that hagen omits, so that an existing Cluster keeps its own. A field that you set still
    /// applies. `hagen import --managed` writes this list; remove an entry to get hagen's defaults.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    #[schemars(extend("examples" = [["settings"]]))]
    pub(crate) keep: BTreeSet<KeptGroup>,
    /// Labels and annotations of the Cluster.
    #[serde(skip_serializing_if = "Fields::is_empty")]
    pub(crate) metadata: Fields,
    /// More fields of the Cluster's `spec`, as CloudNativePG spells them. Maps merge with hagen's, and lists append.
    #[serde(skip_serializing_if = "Fields::is_empty", deserialize_with = "read_cluster_spec")]
    pub(crate) spec: Fields,
    /// The ObjectStore that `backup` renders.
    #[serde(skip_serializing_if = "BackupObject::is_empty")]
    pub(crate) object_store: BackupObject,
    /// The ScheduledBackup that `backup` renders.
    #[serde(skip_serializing_if = "BackupObject::is_empty")]
    pub(crate) scheduled_backup: BackupObject,
    /// The number of nodes that `spec.affinity` allows, by zone. With a `nodeSelector`, `hagen assess` needs it to
    /// evaluate the loss of a node or a zone.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"zone-a": 1, "zone-b": 1, "zone-c": 1}]))]
    pub(crate) eligible_nodes: BTreeMap<String, u32>,
    /// What `hagen import` found outside the Cluster's `spec`, for `hagen assess`. No object is rendered from it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) observed: Option<ObservedInstances>,
}

/// A group of defaults that hagen omits from a Cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum KeptGroup {
    /// Everything that would restart the pods: the default image and resources, affinity, topology spread constraints,
    /// priority, `stopDelay` and the settings of the backup sidecar.
    Pods,
    /// Synchronous replication, added parameters, switchover settings, `bootstrap`, compression and the default
    /// retention. Without `credentials.application`, the operator generates the login.
    Settings,
    /// hagen renders no NetworkPolicy for the instances. It needs `platform.sharedNamespace`.
    Network,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct BackupObject {
    /// The name of the object. Default: the Cluster's name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["shop-backups"]))]
    pub(crate) name: Option<ObjectName>,
    /// Labels and annotations of the object.
    #[serde(skip_serializing_if = "Fields::is_empty")]
    pub(crate) metadata: Fields,
    /// More fields of its `spec`. They override the values that hagen derives.
    #[serde(skip_serializing_if = "Fields::is_empty")]
    pub(crate) spec: Fields,
}

/// The name of a directory in a Barman archive.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[schemars(extend("examples" = ["shop-db"]))]
pub(crate) struct ServerName(#[schemars(regex(pattern = r"^[A-Za-z0-9][-A-Za-z0-9_.]{0,199}$"))] pub(crate) String);

fn read_cluster_spec<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Fields, D::Error> {
    let mut spec = Fields::deserialize(deserializer)?;
    remove_empty_fields(&mut spec.0);

    // The limit may be written like any CPU amount of a blueprint, but the API server refuses the number 1.5.
    if let Some(limit) = spec
        .0
        .get_mut("resources")
        .and_then(|resources| resources.pointer_mut("/limits/cpu"))
    {
        let amount = limit.literal().parse::<Cpu>();
        if let Ok(amount) = amount {
            *limit = amount.to_string().into();
        }
    }
    Ok(spec)
}

fn remove_empty_fields(fields: &mut Map<String, Value>) {
    fields.retain(|key, value| match value {
        _ if OMITTED_IF_EMPTY.split(' ').all(|omitted| omitted != key.as_str()) => true,
        Value::Object(inner) => {
            remove_empty_fields(inner);
            !inner.is_empty()
        }
        Value::Array(items) => {
            items
                .iter_mut()
                .filter_map(Value::as_object_mut)
                .for_each(remove_empty_fields);
            !items.is_empty()
        }
        _ => true,
    });
}

impl Fields {
    /// The value at a path such as `affinity.nodeSelector`, or null.
    pub(crate) fn at(&self, path: &str) -> &Value {
        match path.split_once('.') {
            Some((first, rest)) => self.field(first).at(rest),
            None => self.field(path),
        }
    }
}

/// Makes the PVC templates in a Cluster's `spec` request new, empty volumes, which a restore needs.
pub(crate) fn unbind_volumes(spec: &mut Value) {
    let tablespaces = spec["tablespaces"].as_array().map_or(0, Vec::len);
    let mut volumes = vec!["/storage".to_owned(), "/walStorage".to_owned()];
    volumes.extend((0..tablespaces).map(|index| format!("/tablespaces/{index}/storage")));
    for volume in volumes {
        if let Some(Value::Object(template)) = spec.pointer_mut(&format!("{volume}/pvcTemplate")) {
            template.retain(|key, _| !VOLUME_SOURCES.contains(&key.as_str()));
        }
    }
}

impl BackupObject {
    pub(crate) fn is_empty(&self) -> bool {
        self.name.is_none() && self.metadata.is_empty() && self.spec.is_empty()
    }
}

impl CnpgBlock {
    pub(crate) fn keeps(&self, group: KeptGroup) -> bool {
        self.keep.contains(&group)
    }

    /// The method in `spec.bootstrap` with its fields. Without one, the operator runs `initdb`.
    pub(crate) fn bootstrap(&self) -> (&'static str, &Value) {
        let bootstrap = self.spec.field("bootstrap");
        let written = BOOTSTRAP_METHODS
            .into_iter()
            .find(|method| bootstrap[method].is_object());
        let method = written.unwrap_or("initdb");
        (method, &bootstrap[method])
    }

    /// The labels of `spec.affinity.nodeSelector`.
    pub(crate) fn node_selector(&self) -> impl Iterator<Item = (&str, &str)> {
        let labels = self.spec.at("affinity.nodeSelector").as_object().into_iter().flatten();
        labels.filter_map(|(key, value)| Some((key.as_str(), value.as_str()?)))
    }
}

//! `topology: standalone`, for which the released enum [`raw::Topology`] has no variant.
//!
//! A standalone server is an `Instance` without replicas that hagen renders itself. This module remembers what the
//! released structs cannot show: the word that was written, and which fields were left out.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::raw::{self, AppendFsync, Usage};
use super::units::Duration;
use crate::document::Node;

pub(crate) const STANDALONE: &str = "standalone";

/// The label of a standalone server's workload, pod and redis.conf. Its value tells whether the server has a volume.
pub(crate) const SERVER_LABEL: &str = "hagen.dev/redis-server";

/// How long a server without a volume stays on an unreachable node. An early eviction costs only the cached keys.
pub(crate) const EPHEMERAL_TOLERATION: Duration = Duration::from_secs(30);

/// The fields that only several servers can use, as the keys below `redis.NAME`.
const FIELDS_OF_SEVERAL: [&[&str]; 11] = [
    &["shards"],
    &["replicasPerShard"],
    &["minReplicasToWrite"],
    &["nodeTimeout"],
    &["requireFullCoverage"],
    &["sentinel"],
    &["layout"],
    &["ports", "bus"],
    &["ports", "sentinel"],
    &["auth", "replication"],
    &["auth", "sentinel"],
];

#[derive(Debug, Clone, Default)]
pub(crate) struct WrittenTopologies {
    /// Each standalone Redis, with those of `FIELDS_OF_SEVERAL` that it sets.
    standalone: BTreeMap<String, Vec<&'static [&'static str]>>,
    unwritten: BTreeSet<String>,
    /// Each Redis that has neither `use` nor `eviction`.
    without_use: BTreeSet<String>,
}

impl WrittenTopologies {
    /// Reads the tree that `spec` came from, and gives each topology its own defaults.
    pub(super) fn complete(root: &Node, spec: &mut raw::Blueprint) -> Self {
        let mut written = Self::default();
        for (name, redis) in &mut spec.redis {
            let find = |keys: &[&str]| {
                let own = root.get("redis")?.get(name.as_str())?;
                keys.iter().copied().try_fold(own, Node::get)
            };
            if find(&["use"]).is_none() && find(&["eviction"]).is_none() {
                written.without_use.insert(name.to_string());
            }
            let Some(topology) = find(&["topology"]).and_then(Node::scalar) else {
                written.unwritten.insert(name.to_string());
                continue;
            };
            // Each pod has one sentinel, and a failover needs three sentinels.
            let has_sentinel_pods = redis.is_sentinel() && redis.platform == raw::StorePlatform::Kubernetes;
            if has_sentinel_pods && find(&["replicasPerShard"]).is_none() {
                redis.replicas_per_shard = 2;
            }
            if *topology.text != *STANDALONE {
                continue;
            }

            let needless = FIELDS_OF_SEVERAL.into_iter().filter(|keys| find(keys).is_some());
            written.standalone.insert(name.to_string(), needless.collect());
            // The resolver refuses these fields. Their values must not cause further errors.
            redis.shards = None;
            redis.replicas_per_shard = 0;
            redis.min_replicas_to_write = 0;
            redis.sentinel = None;
            redis.auth.sentinel = None;

            let asks_for_disk = redis.backup.is_some() || redis.storage.is_some() || find(&["persistence"]).is_some();
            if matches!(redis.usage, Usage::Cache | Usage::Pubsub) && !asks_for_disk {
                redis.persistence.append_fsync = AppendFsync::Never;
                redis.persistence.snapshots.clear();
            }
        }
        written
    }

    pub(crate) fn is_standalone(&self, name: &str) -> bool {
        self.standalone.contains_key(name)
    }

    pub(crate) fn is_unwritten(&self, name: &str) -> bool {
        self.unwritten.contains(name)
    }

    /// Whether the Redis evicts keys only because that is the default.
    pub(crate) fn lacks_use(&self, name: &str) -> bool {
        self.without_use.contains(name)
    }

    /// The fields that a standalone server sets, but cannot use.
    pub(super) fn needless_fields(&self, name: &str) -> &[&'static [&'static str]] {
        self.standalone.get(name).map_or(&[], Vec::as_slice)
    }

    /// Makes a serialized blueprint load again as it was written.
    pub(super) fn merge_into(&self, blueprint: &mut Value) {
        for name in self.standalone.keys() {
            if let Some(redis) = blueprint.pointer_mut(&format!("/redis/{name}")) {
                redis["topology"] = json!(STANDALONE);
                FIELDS_OF_SEVERAL.into_iter().for_each(|keys| remove_value(redis, keys));
            }
        }
    }
}

fn remove_value(value: &mut Value, keys: &[&str]) {
    match (value, keys) {
        (Value::Object(fields), [key]) => drop(fields.shift_remove(*key)),
        (Value::Object(fields), [key, rest @ ..]) => remove_value(&mut fields[*key], rest),
        _ => {}
    }
}

/// Whether an object is the workload of a standalone server.
pub(crate) fn runs_standalone_server(object: &Value) -> bool {
    matches!(object["kind"].as_str(), Some("StatefulSet" | "Deployment"))
        && object["metadata"]["labels"][SERVER_LABEL].is_string()
}

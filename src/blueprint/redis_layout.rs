//! The field `redis.NAME.layout`, which keeps the nodes of a deployed Redis in their shards and zones.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

use super::raw;

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct RedisExtensions {
    /// The nodes that keep their shard and zone, by region. Each shard is a list that starts with its primary. A node
    /// is `NUMBER@ZONE` on Kubernetes, or the name of a host. `hagen render` and `hagen diff` print this field when an
    /// edit would move a node. Default: derived from `shards`, `replicasPerShard` and the order of the zones.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"us-east-1": [["0@us-east-1a", "3@us-east-1b"]]}]))]
    pub(crate) layout: BTreeMap<String, Vec<ShardEntries>>,
    /// HAProxy, which gives clients without Sentinel support one address that leads to the primary. It requires
    /// `topology: sentinel` on Kubernetes.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"enabled": false}]))]
    pub(crate) router: Option<super::redis_access::RedisRouter>,
    pub(crate) auth: super::redis_access::RedisAuthExtensions,
}

/// The nodes of one shard, starting with its primary.
pub(crate) type ShardEntries = Vec<LayoutEntry>;

/// One node of a layout.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub(crate) enum LayoutEntry {
    /// The StatefulSet `redis-NAME-NUMBER`.
    Pod { number: usize, zone: String },
    /// A key of `hosts`.
    Host(String),
}

impl LayoutEntry {
    /// Whether a region with these zones can run the node.
    ///
    /// Other entries are skipped instead of refused. An environment inherits the layout but may have other zones or
    /// hosts, and so may a region that a recovery rebuilds.
    pub(crate) fn fits(&self, spec: &raw::Redis, zones: &[String]) -> bool {
        match self {
            Self::Pod { zone, .. } => spec.platform == raw::StorePlatform::Kubernetes && zones.contains(zone),
            Self::Host(name) => spec
                .hosts
                .get(name.as_str())
                .is_some_and(|host| zones.contains(&host.zone)),
        }
    }

    pub(crate) const fn number(&self) -> Option<usize> {
        match self {
            Self::Pod { number, .. } => Some(*number),
            Self::Host(_) => None,
        }
    }

    /// Whether both entries name one StatefulSet or one host, in whichever zone.
    pub(crate) fn is_same_node(&self, other: &Self) -> bool {
        match self {
            Self::Pod { number, .. } => other.number() == Some(*number),
            Self::Host(_) => self == other,
        }
    }
}

impl From<String> for LayoutEntry {
    fn from(text: String) -> Self {
        if let Some((number, zone)) = text.split_once('@')
            && let Ok(number) = number.parse()
        {
            let zone = zone.to_owned();
            return Self::Pod { number, zone };
        }
        Self::Host(text)
    }
}

impl From<LayoutEntry> for String {
    fn from(entry: LayoutEntry) -> Self {
        entry.to_string()
    }
}

impl fmt::Display for LayoutEntry {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Pod { number, zone } => write!(formatter, "{number}@{zone}"),
            Self::Host(name) => formatter.write_str(name),
        }
    }
}

impl JsonSchema for LayoutEntry {
    fn schema_name() -> Cow<'static, str> {
        "LayoutEntry".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": "string",
            "pattern": "^((0|[1-9][0-9]{0,5})@[A-Za-z0-9][-A-Za-z0-9_.]*|[a-z][-a-z0-9]*)$",
            "examples": ["0@us-east-1a", "redis-1"],
        })
    }
}

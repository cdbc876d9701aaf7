//! The field `redis.NAME.layout`, which keeps the nodes of a deployed Redis in their shards and zones.

use std::borrow::Cow;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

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
    pub(crate) fn fits(&self, spec: &super::Redis, zones: &[String]) -> bool {
        match self {
            Self::Pod { zone, .. } => spec.platform == super::StorePlatform::Kubernetes && zones.contains(zone),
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

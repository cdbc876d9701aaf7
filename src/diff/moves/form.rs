//! The forms of a deployed Redis. No form can use the volumes of another.

use serde_json::Value;

use crate::blueprint::raw;
use crate::blueprint::redis_topology::SERVER_LABEL;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum RedisForm {
    #[default]
    Cluster,
    Sentinel,
    PersistentServer,
    EphemeralServer,
}

impl RedisForm {
    pub(super) fn of_spec(spec: &raw::Redis) -> Self {
        match spec.topology() {
            raw::Topology::Cluster => Self::Cluster,
            raw::Topology::Sentinel => Self::Sentinel,
            raw::Topology::Instance | raw::Topology::Standalone if spec.has_volume() => Self::PersistentServer,
            raw::Topology::Instance | raw::Topology::Standalone => Self::EphemeralServer,
        }
    }

    /// The form of the standalone server that an object runs, if it runs one.
    pub(super) fn of_server(object: &Value) -> Option<Self> {
        object["metadata"]["labels"].get(SERVER_LABEL)?;
        match object["kind"].as_str()? {
            "StatefulSet" => Some(Self::PersistentServer),
            "Deployment" => Some(Self::EphemeralServer),
            _ => None,
        }
    }

    pub(super) const fn is_standalone(self) -> bool {
        matches!(self, Self::PersistentServer | Self::EphemeralServer)
    }

    pub(super) const fn describe(self) -> &'static str {
        match self {
            Self::Cluster => "a Redis Cluster",
            Self::Sentinel => "a primary under Sentinel",
            Self::PersistentServer => "a standalone server with a volume",
            Self::EphemeralServer => "a standalone server without a volume",
        }
    }
}

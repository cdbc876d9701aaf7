//! The settings whose values the sources of an import do not show, and for which no default may stand in.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A group of settings that decide how a workload or a datastore recovers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum UnknownSetting {
    /// The number of pods or instances that run.
    Replicas,
    /// The rules that choose nodes and zones.
    Placement,
    /// The program, which may be a datastore.
    Image,
    /// The durations of probes, shutdowns and rollouts.
    Timing,
    /// The replication, persistence and failover of a datastore.
    Replication,
}

pub(crate) type UnknownSettings = BTreeSet<UnknownSetting>;

impl UnknownSetting {
    pub(crate) const fn noun(self) -> &'static str {
        match self {
            Self::Replicas => "the number of replicas",
            Self::Placement => "the placement",
            Self::Image => "the image",
            Self::Timing => "a probe, shutdown or rollout setting",
            Self::Replication => "a replication or failover setting",
        }
    }
}

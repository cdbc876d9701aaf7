//! What hagen asks of running datastores, and the answers that the released [`State`](super::State) cannot hold.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

/// The questions besides those of [`Wanted`](super::Wanted).
#[derive(Debug, Default)]
#[cfg_attr(not(feature = "live"), allow(dead_code))]
pub(crate) struct DatastoreQueries {
    pub regions: Vec<PodQuery>,
    pub sentinels: Vec<SentinelQuery>,
}

/// The datastores in the Kubernetes cluster of one region.
#[derive(Debug)]
#[cfg_attr(not(feature = "live"), allow(dead_code))]
pub(crate) struct PodQuery {
    pub region: String,
    pub context: Option<String>,
    pub namespace: String,
    /// Selects the StatefulSets, their pods and their PVCs.
    pub selector: String,
    pub commands: Vec<PodCommand>,
}

/// A command that only reads, and prints no password.
#[derive(Debug)]
#[cfg_attr(not(feature = "live"), allow(dead_code))]
pub(crate) struct PodCommand {
    pub pod: String,
    pub container: &'static str,
    pub words: Vec<String>,
}

/// A sentinel on a host.
#[derive(Debug)]
#[cfg_attr(not(feature = "live"), allow(dead_code))]
pub(crate) struct SentinelQuery {
    /// The path of its rendered sentinel.conf.
    pub artifact: String,
    pub address: String,
    pub tls: bool,
    /// The name under which it monitors the primary.
    pub datastore: String,
}

/// The answers.
#[derive(Debug, Default)]
pub(crate) struct DatastoreAnswers {
    /// The pods on Kubernetes, by region.
    pub regions: BTreeMap<String, PodSurvey>,
    /// The reply to `SENTINEL MASTER` on hosts, by the path of the rendered sentinel.conf.
    pub sentinels: BTreeMap<String, Result<BTreeMap<String, String>, String>>,
    /// The members in Patroni's `/cluster`, by `REGION/SCOPE`.
    pub members: BTreeMap<String, Result<Vec<Value>, String>>,
    /// The open slots of the Redis nodes on hosts.
    pub open_slots: OpenSlots,
}

/// The slots that each Redis node is importing or migrating, by its id.
pub(crate) type OpenSlots = BTreeMap<String, BTreeSet<u16>>;

/// Objects by name, or the reason why they could not be listed.
pub(crate) type ListedObjects = Result<BTreeMap<String, Value>, ReadFailure>;

/// The answer to a [`PodQuery`].
#[derive(Debug)]
pub(crate) struct PodSurvey {
    pub stateful_sets: ListedObjects,
    pub pods: ListedObjects,
    pub claims: ListedObjects,
    /// The output of each command, by pod and container.
    pub outputs: BTreeMap<(String, &'static str), Result<String, ReadFailure>>,
}

/// The reason why a request has no answer.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
#[cfg_attr(not(feature = "live"), allow(dead_code))]
pub(crate) enum ReadFailure {
    #[error("this login needs {0}")]
    Forbidden(String),
    #[error("no container is running there")]
    NotRunning,
    /// The status shows a running container without an id.
    #[error("the node is simulated, so there is no container to read")]
    Simulated,
    #[error("{0}")]
    Failed(String),
}

//! What hagen asks of running datastores, and their answers.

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

/// The pod of a Deployment has no fixed name. As for kubectl, `deployment/NAME` stands for it.
pub(crate) const POD_OF_DEPLOYMENT: &str = "deployment/";

pub(crate) fn find_pod<'a>(pods: &'a BTreeMap<String, Value>, name: &str) -> Option<&'a Value> {
    let Some(deployment) = name.strip_prefix(POD_OF_DEPLOYMENT) else {
        return pods.get(name);
    };
    // The pod of a lost node, or an evicted pod, stays listed beside its replacement.
    pods.values()
        .filter(|pod| deployment_of(pod) == Some(deployment))
        .min_by_key(|pod| {
            (
                pod["metadata"]["deletionTimestamp"].is_string(),
                pod["status"]["phase"] != "Running",
            )
        })
}

/// A ReplicaSet is named after its Deployment and the hash of its pod template.
fn deployment_of(pod: &Value) -> Option<&str> {
    let hash = pod["metadata"]["labels"]["pod-template-hash"].as_str()?;
    let owner = pod["metadata"]["ownerReferences"][0]["name"].as_str()?;
    owner.strip_suffix(hash)?.strip_suffix('-')
}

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

//! The live sources to query and their addresses, derived from the blueprint and the rendered files.

use std::time::Duration;

use serde_json::Value;

/// A kind of live source.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, clap::ValueEnum)]
pub enum LiveKind {
    /// The API server of each region's cluster, by kubeconfig and context, and the datastores in its pods.
    Kubernetes,
    /// The hosted zone and the health checks, with the credentials that the AWS SDK finds.
    Route53,
    /// The rules that each Prometheus has loaded.
    Prometheus,
    /// The dynamic configuration and the pending restarts of each Patroni cluster.
    Patroni,
    /// The settings of each Redis node and sentinel, and the layout of the slots.
    Redis,
}

impl LiveKind {
    /// The name that `--live` accepts.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Kubernetes => "kubernetes",
            Self::Route53 => "route53",
            Self::Prometheus => "prometheus",
            Self::Patroni => "patroni",
            Self::Redis => "redis",
        }
    }
}

/// The live sources to query.
#[derive(Debug, Clone, Default)]
pub(crate) struct Wanted {
    /// The clusters of Kubernetes.
    pub clusters: Vec<Cluster>,
    /// The hosted zone, where records or health checks are rendered.
    pub zone: Option<Zone>,
    /// Each Prometheus.
    pub prometheus: Vec<Server>,
    /// Each cluster of Patroni.
    pub patroni: Vec<Server>,
    /// Each node of Redis.
    pub redis: Vec<Server>,
}

/// A cluster of Kubernetes.
#[derive(Debug, Clone)]
pub struct Cluster {
    /// The region.
    pub region: String,
    /// The context in the kubeconfig; the current one, or that of the pod that hagen runs in, where there is none.
    pub context: Option<String>,
    /// The rendered objects.
    pub objects: Vec<Value>,
    /// The kinds of which something may be left over, beside those of the objects: version of the API and kind.
    pub kinds: Vec<(String, String)>,
    /// The labels that all of hagen's objects of this blueprint carry: a selector.
    pub selector: String,
}

/// A hosted zone of Route 53.
#[derive(Debug, Clone)]
pub struct Zone {
    /// The zone id. Without it, only health checks are fetched.
    pub id: Option<String>,
}

/// A server that answers at one of several addresses.
#[derive(Debug, Clone)]
pub struct Server {
    /// A region, `global` or `REGION/SCOPE`.
    pub name: String,
    /// URLs or `HOST:PORT`, tried in order.
    pub addresses: Vec<String>,
    /// Whether it wants TLS, where its address does not say so.
    pub tls: bool,
}

/// Options for querying live sources.
#[derive(Debug, Clone, Copy)]
#[cfg_attr(not(feature = "live"), allow(dead_code))]
pub(crate) struct QueryOptions {
    /// The longest that one request may take.
    pub timeout: Duration,
}

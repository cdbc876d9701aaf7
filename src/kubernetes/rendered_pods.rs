//! Recognises the pods that hagen renders for a datastore by their labels, whatever their images are called.

use super::tree::ObjectTree;

/// What a pod does for its datastore.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RenderedRole {
    RedisServer,
    PatroniMember,
    /// A member of the etcd that Patroni uses.
    Consensus,
    /// A job of Redis, such as its backup or its failback.
    RedisJob,
    /// A job that calls pgBackRest, such as a backup or a test restore.
    PgbackrestJob,
    /// A pool, a router or another pod without data.
    Helper,
}

impl RenderedRole {
    /// The name of the engine and of the container that runs it, if the pod is a server.
    pub(crate) const fn server(self) -> Option<(&'static str, &'static str)> {
        match self {
            Self::RedisServer => Some(("redis", "redis")),
            Self::PatroniMember => Some(("postgres", "patroni")),
            Self::Consensus => Some(("etcd", "etcd")),
            Self::RedisJob | Self::PgbackrestJob | Self::Helper => None,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RenderedPod<'a> {
    pub role: RenderedRole,
    /// The same for all pods of one datastore, such as `redis-sessions`.
    pub instance: &'a str,
    /// The shard of a Redis server. It is empty for any other pod.
    pub shard: &'a str,
}

impl<'a> RenderedPod<'a> {
    /// Reads the labels of a pod template. Those of the workload would not do, because other tools rewrite them.
    pub(crate) fn from_labels<T: ObjectTree>(labels: &'a T) -> Option<Self> {
        let label = |key: &str| labels.child(key).text("");
        let instance = label("app.kubernetes.io/instance");
        let is_of_datastore = instance.starts_with("redis-") || instance.starts_with("postgres-");
        if label("app.kubernetes.io/managed-by") != "hagen" || !is_of_datastore {
            return None;
        }

        let role = match (label("app.kubernetes.io/component"), label("app.kubernetes.io/name")) {
            ("cache", "redis") => RenderedRole::RedisServer,
            ("database", "postgres") => RenderedRole::PatroniMember,
            ("consensus", "etcd") => RenderedRole::Consensus,
            ("job", "redis") => RenderedRole::RedisJob,
            ("job", "pgbackrest") => RenderedRole::PgbackrestJob,
            ("pool" | "router" | "settings", _) => RenderedRole::Helper,
            _ => return None,
        };
        Some(Self {
            role,
            instance,
            shard: label("hagen.dev/shard"),
        })
    }
}

//! The workload of a Redis with `topology: standalone`.

use serde_json::Value;

use super::units::Duration;

/// The label of a standalone server's workload, pod and redis.conf. Its value tells whether the server has a volume.
pub(crate) const SERVER_LABEL: &str = "hagen.dev/redis-server";

/// How long a server without a volume stays on an unreachable node. An early eviction costs only the cached keys.
pub(crate) const EPHEMERAL_TOLERATION: Duration = Duration::from_secs(30);

/// Whether an object is the workload of a standalone server.
pub(crate) fn runs_standalone_server(object: &Value) -> bool {
    matches!(object["kind"].as_str(), Some("StatefulSet" | "Deployment"))
        && object["metadata"]["labels"][SERVER_LABEL].is_string()
}

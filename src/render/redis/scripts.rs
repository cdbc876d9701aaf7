//! Template context of the bootstrap, failback, backup and start scripts, on hosts and on Kubernetes.

use serde::Serialize;

use super::layout::RedisLayout;
use super::settings::{OPERATOR_USER, RedisTlsFiles};
use crate::blueprint::Redis;
use crate::blueprint::placement::majority;

/// The quorum of a sentinel in a new pod until its peers reach it. It can vote with it, but cannot start a failover.
pub(super) const UNREACHABLE_QUORUM: usize = 1000;

#[derive(Debug, Clone, Serialize)]
pub(super) struct RedisScript {
    cluster: String,
    region: String,
    layout: RedisLayout,
    auth: bool,
    operator: &'static str,
    password_file: String,
    tls: Option<RedisTlsFiles>,
    wait: u64,
    /// Whether Sentinel decides over the primary.
    sentinel: bool,
    /// The number of sentinels that must agree that the primary is down.
    quorum: usize,
    unreachable_quorum: usize,
    /// Milliseconds without a reply until the primary counts as down.
    down_after: u64,
    /// In milliseconds.
    failover_timeout: u64,
    /// Milliseconds for which writes may be paused: the node timeout, but at least 3 s.
    pause: u64,
}

impl RedisScript {
    /// Whether Sentinel decides over the primary.
    pub(super) const fn is_sentinel(&self) -> bool {
        self.sentinel
    }
}

/// The context of a script of a cluster. It waits for nodes that start or load their data for at most ten minutes.
pub(super) fn script_context(
    redis: &Redis,
    layout: &RedisLayout,
    tls: Option<RedisTlsFiles>,
    password_file: String,
) -> RedisScript {
    let own = redis.spec.sentinel.clone().unwrap_or_default();
    RedisScript {
        cluster: redis.name.clone(),
        region: layout.region.clone(),
        layout: layout.clone(),
        auth: redis.spec.auth.enabled,
        operator: OPERATOR_USER,
        password_file,
        tls,
        wait: 600,
        sentinel: redis.spec.is_sentinel(),
        quorum: majority(layout.sentinels.len()),
        unreachable_quorum: UNREACHABLE_QUORUM,
        down_after: redis.spec.node_timeout().millis(),
        failover_timeout: own.failover_timeout.millis(),
        // Renewed about once a second: it must outlast that.
        pause: redis.spec.node_timeout().millis().max(3000),
    }
}

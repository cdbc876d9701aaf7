//! The longest time of each phase of a Redis failover, in milliseconds.
//!
//! Alerts, restart delays and runbooks use the sum. `assess` shows the phases.

use super::raw;
use super::units::Duration;

/// The period of `clusterCron`, which checks every timer of Redis Cluster.
const TICK: u64 = 100;
/// A machine without power closes no connection. The client of the rendered failover trial waits this long for it.
pub(crate) const CLIENT_TIMEOUT: u64 = 2000;
/// An estimate of the time that a client needs to find the new primary.
pub(crate) const CLIENT_REFRESH: u64 = 800;

/// The settings that decide how long a failover takes.
#[derive(Clone, Copy)]
pub(crate) struct RedisTimers {
    pub timeout: Duration,
    /// Sentinel's `failover-timeout`. A cluster has none.
    pub sentinel_retry: Option<Duration>,
    /// The replicas of each shard.
    pub replicas: u32,
}

impl RedisTimers {
    pub(crate) fn new(spec: &raw::Redis) -> Self {
        let sentinel_retry = spec
            .is_sentinel()
            .then(|| spec.sentinel.clone().unwrap_or_default().failover_timeout);
        Self {
            timeout: spec.node_timeout(),
            sentinel_retry,
            replicas: spec.replicas_per_shard(),
        }
    }

    /// The time until the primary is marked as failed (X-RD-1, X-RD-7).
    pub(crate) const fn detection_millis(self) -> u64 {
        let timeout = self.timeout.millis();
        // A cluster needs half a timeout until the next ping, one for the answer, and half for the gossip.
        if self.sentinel_retry.is_some() {
            timeout + 1000
        } else {
            2 * timeout + 3 * TICK
        }
    }

    /// The time from then until a replica has taken over, if the first vote succeeds (X-RD-2, X-RD-7).
    pub(crate) fn election_millis(self) -> u64 {
        // A cluster's replicas ask for votes by rank, a second apart. One tick schedules that, and another starts it.
        if self.sentinel_retry.is_some() {
            6000
        } else {
            1000 * u64::from(self.replicas.max(1)) + 2 * TICK
        }
    }
}

/// The time until a cluster's clients write again, or until every sentinel names the new primary.
pub(super) fn total_millis(spec: &raw::Redis) -> u64 {
    let clients = if spec.is_sentinel() {
        0
    } else {
        CLIENT_TIMEOUT + CLIENT_REFRESH
    };
    let timers = RedisTimers::new(spec);
    timers.detection_millis() + timers.election_millis() + clients
}

/// The formula of that total, for messages.
pub(super) fn formula(spec: &raw::Redis) -> &'static str {
    if spec.is_sentinel() {
        "nodeTimeout + 7 s (X-RD-7)"
    } else {
        "2 x nodeTimeout + 3.3 s + 1 s per replica (X-RD-2)"
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    fn total(mut spec: Value) -> u64 {
        spec["memory"] = json!("1Gi");
        super::total_millis(&serde_json::from_value(spec).unwrap())
    }

    /// The pauses are those of "Machines" in docs/recovery-times.md.
    #[test]
    fn the_bound_covers_the_measured_power_cuts() {
        assert!(total(json!({})) >= 14_100);
        assert!(total(json!({"topology": "sentinel"})) >= 8_500);
    }

    #[test]
    fn the_bound_follows_the_stated_formula() {
        assert_eq!(total(json!({})), 14_300);
        assert_eq!(total(json!({"nodeTimeout": "2s", "replicasPerShard": 2})), 9_300);
        assert_eq!(total(json!({"topology": "sentinel"})), 12_000);
    }
}

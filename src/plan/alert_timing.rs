//! The names and default delays of the alerts that a recovery time depends on.
//!
//! The plan builds its rules from this table, and `assess` reads it too: deriving the rules would cost more than the
//! whole assessment.

use crate::blueprint::units::Duration;
use crate::blueprint::{Postgres, Redis};

#[derive(Debug, Clone, Copy)]
pub(crate) struct AlertTiming {
    pub name: &'static str,
    /// The rule's `for`.
    pub hold: Duration,
}

impl AlertTiming {
    pub(super) const fn new(name: &'static str, minutes: u64) -> Self {
        Self {
            name,
            hold: Duration::from_secs(60 * minutes),
        }
    }
}

pub(crate) const SERVICE_DOWN: AlertTiming = AlertTiming::new("ServiceDown", 1);
pub(crate) const FAST_BURN: AlertTiming = AlertTiming::new("ErrorBudgetBurn14x", 1);
pub(crate) const PUBLIC_ENDPOINT_DOWN: AlertTiming = AlertTiming::new("PublicEndpointDown", 1);
pub(crate) const REGION_ENDPOINT_DOWN: AlertTiming = AlertTiming::new("RegionEndpointDown", 1);
pub(crate) const REGION_DOWN: AlertTiming = AlertTiming::new("RegionDown", 2);
pub(crate) const REGION_MONITORING_DOWN: AlertTiming = AlertTiming::new("RegionMonitoringDown", 2);
pub(crate) const ETCD_QUORUM_LOST: AlertTiming = AlertTiming::new("EtcdQuorumLost", 1);
pub(crate) const CROSS_REGION_LAG: AlertTiming = AlertTiming::new("CrossRegionReplicationLag", 1);
pub(crate) const REDIS_PERSISTENCE_FAILING: AlertTiming = AlertTiming::new("RedisPersistenceFailing", 5);
/// Outlasts a planned restart of a standalone server.
pub(crate) const REDIS_SERVER_DOWN: AlertTiming = AlertTiming::new("RedisServerDown", 2);
pub(crate) const SUPABASE_DOWN: AlertTiming = AlertTiming::new("SupabaseDown", 3);

const LEADER_MISSING: &str = "PostgresLeaderMissing";

/// Outlasts a failover by the operator (F-CN-125).
pub(crate) const CNPG_LEADER_MISSING: AlertTiming = AlertTiming::new(LEADER_MISSING, 2);

pub(crate) fn patroni_leader_missing(cluster: &Postgres) -> AlertTiming {
    AlertTiming::new(LEADER_MISSING, cluster.patroni_failover_bound().minutes())
}

pub(crate) fn redis_primary_count(store: &Redis) -> AlertTiming {
    AlertTiming::new("RedisPrimaryCount", store.failover_bound().minutes())
}

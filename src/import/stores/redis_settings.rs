//! Reads the directives that mean the same for every Redis, whether an operator or a plain workload runs it.

use crate::blueprint::raw::declared_stores::DeclaredStore;
use crate::blueprint::units::Duration;
use crate::scan::redis_values::expected_value;

/// The spellings of the directive that makes a primary refuse writes without enough current replicas.
pub(super) const MIN_REPLICAS: [&str; 2] = ["min-replicas-to-write", "min-slaves-to-write"];
/// The spellings of the directive that says when a replica is current.
pub(super) const MAX_LAG: [&str; 2] = ["min-replicas-max-lag", "min-slaves-max-lag"];
pub(super) const LIMIT_LAG: &str =
    "run 2 or more replicas with `min-replicas-to-write 1` and a low `min-replicas-max-lag`";
/// F-RD-15.
const DEFAULT_MAX_LAG_SECONDS: u32 = 10;

/// Applies the values of [`MIN_REPLICAS`] and [`MAX_LAG`] to a store whose members are counted.
///
/// Only a primary that refuses writes without a current replica limits the lag (X-RD-4). A limit of 0 turns that off.
pub(super) fn apply_write_limit(spec: &mut DeclaredStore, min_replicas: Option<&str>, max_lag: Option<&str>) {
    let needed: u32 = min_replicas.and_then(|text| text.parse().ok()).unwrap_or(0);
    if needed == 0 {
        return;
    }

    if spec.replicates() {
        let seconds = max_lag.map_or(Some(DEFAULT_MAX_LAG_SECONDS), |text| text.parse().ok());
        spec.lag = seconds
            .filter(|seconds| *seconds > 0)
            .map(|seconds| Duration::from_secs(seconds.into()));
    }
    let replicas = spec.members.unwrap_or(1) - 1;
    if needed > replicas / 2 {
        spec.unread.push(format!(
            "min-replicas-to-write stops writes unless {needed} of {replicas} replicas run"
        ));
    }
}

/// A directive with which Redis does not start.
pub(super) struct RejectedDirective {
    pub reason: String,
    pub advice: String,
}

impl RejectedDirective {
    /// The texts quote no value, because it may be a password.
    pub(super) fn find(name: &str, value: &str) -> Option<Self> {
        let name = name.to_ascii_lowercase();
        let expected = expected_value(&name, value)?;
        Some(Self {
            reason: format!("Redis rejects the value of `{name}`"),
            advice: format!("use {expected} for `{name}`"),
        })
    }
}

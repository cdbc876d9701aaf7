//! Parses the responses of PostgreSQL members and Prometheus.

use serde::Deserialize;
use serde_json::Value;

/// The status that a member reports.
#[derive(Debug, Clone, Deserialize)]
#[cfg_attr(not(feature = "live"), allow(dead_code, reason = "the report reads only a part"))]
pub(crate) struct MemberStatus {
    pub writes: bool,
    /// The system identifier, which all copies of a database share.
    pub system: String,
    /// The WAL position, in bytes.
    pub position: u64,
    /// The host that it receives WAL from.
    pub source: Option<String>,
    /// The host that it is set to receive WAL from.
    pub upstream: Option<String>,
    /// The commit time of the last replayed transaction, in seconds since 1970.
    pub committed: Option<f64>,
    /// The member's own time, in seconds since 1970. Plans of format 1 ask for neither this nor the next.
    pub clock: Option<f64>,
    /// Whether its replay is paused.
    pub paused: Option<bool>,
}

pub(crate) fn to_millis(seconds: f64) -> u64 {
    (seconds * 1000.0) as u64
}

pub(crate) fn parse_members(text: &str) -> Vec<MemberStatus> {
    text.lines()
        .filter_map(|line| serde_json::from_str(line).ok())
        .collect()
}

/// The first value of an instant query.
pub(crate) fn parse_instant_value(text: &str) -> Option<f64> {
    let answer: Value = serde_json::from_str(text).ok()?;
    answer["data"]["result"][0]["value"][1]
        .as_str()?
        .parse()
        .ok()
        .filter(|value: &f64| !value.is_nan())
}

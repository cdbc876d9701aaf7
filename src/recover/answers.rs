//! Reads what PostgreSQL's members and Prometheus answer.

use serde::Deserialize;
use serde_json::Value;

/// What a member says of itself.
#[derive(Debug, Clone, Deserialize)]
#[cfg_attr(not(feature = "live"), allow(dead_code, reason = "the report reads only a part"))]
pub struct Member {
    pub writes: bool,
    /// The system identifier, which all copies of a database share.
    pub system: String,
    /// The WAL position, in bytes.
    pub position: u64,
    /// The host that it receives WAL from.
    pub source: Option<String>,
    /// The host that it is set to receive WAL from.
    pub upstream: Option<String>,
    /// When the last replayed transaction was committed, in seconds since 1970.
    pub committed: Option<f64>,
}

pub fn members(text: &str) -> Vec<Member> {
    text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect()
}

/// The first value of an instant query.
pub fn value(text: &str) -> Option<f64> {
    let answer: Value = serde_json::from_str(text).ok()?;
    answer["data"]["result"][0]["value"][1].as_str()?.parse().ok().filter(|value: &f64| !value.is_nan())
}

/// The items of a JSON list.
pub fn items(list: &Value) -> impl Iterator<Item = &Value> + Clone {
    list.as_array().into_iter().flatten()
}

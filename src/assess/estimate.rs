//! A time with its source.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::blueprint::units::Duration;

/// How long something is expected to take at most, and why.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Estimate {
    /// `None` if it is unknown.
    pub seconds: Option<u64>,
    /// The formula and its inputs, or what is missing.
    pub source: String,
}

impl Estimate {
    pub fn of(seconds: u64, source: impl Into<String>) -> Self {
        Self { seconds: Some(seconds), source: source.into() }
    }

    pub fn unknown(why: impl Into<String>) -> Self {
        Self { seconds: None, source: why.into() }
    }

    /// The value of a field of the blueprint.
    pub fn field(value: Option<Duration>, field: &str) -> Self {
        match value {
            Some(time) => Self::of(time.secs(), format!("{time} from {field}")),
            None => Self::unknown(format!("{field} is not set")),
        }
    }

    /// This, and then the other.
    pub fn then(self, next: Self) -> Self {
        let source = format!("{}; {}", self.source, next.source);
        match (self.seconds, next.seconds) {
            (Some(first), Some(second)) => Self::of(first.saturating_add(second), source),
            (None, None) => Self::unknown(source),
            (None, Some(_)) => self,
            (Some(_), None) => next,
        }
    }
}

impl fmt::Display for Estimate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.seconds {
            Some(seconds) => Duration::from_secs(seconds).fmt(f),
            None => f.write_str("unknown"),
        }
    }
}

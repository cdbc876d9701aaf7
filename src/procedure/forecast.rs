//! The result that a recovery is expected to have.

use serde::{Deserialize, Serialize};

use crate::assess::time::Bound;
use crate::blueprint::units::Duration;

/// The figures of the assessment for the same loss.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RecoveryForecast {
    /// Until the last service or store is back.
    pub outage: ForecastFigure,
    /// The greatest loss of data, if anything keeps data.
    pub loss: Option<ForecastFigure>,
    /// A clause for each need that the blueprint does not mention.
    pub assumptions: Vec<String>,
    #[serde(default)]
    pub stores: Vec<StoreForecast>,
}

/// The figures of one store that keeps data.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct StoreForecast {
    /// Such as `postgres.main`.
    pub item: String,
    pub loss: ForecastFigure,
    /// Why it cannot recover.
    pub obstacle: Option<String>,
}

/// A worst case beside its target.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ForecastFigure {
    pub bound: Bound,
    /// Only a known figure has them.
    pub seconds: Option<u64>,
    /// Why it is unknown or unbounded.
    pub reason: Option<String>,
    /// In seconds: the tightest target that is missed, or else that of the worst figure.
    pub target: Option<u64>,
    pub misses_target: bool,
    /// Whether a store loses its replication lag instead, which has no figure. The assumptions name its limit.
    pub includes_lag: bool,
}

impl ForecastFigure {
    /// The value beside its target.
    pub(crate) fn describe(&self) -> String {
        let value = self.value();
        let target = self
            .target
            .map_or_else(|| "none".to_owned(), |seconds| Duration::from_secs(seconds).human());
        match (&self.reason, self.misses_target) {
            (Some(reason), true) => format!("{value}, because {reason}; it MISSES the objective of {target}"),
            (Some(reason), false) if self.target.is_none() => format!("{value}, because {reason}"),
            (Some(reason), false) => format!("{value}, because {reason} (objective: {target})"),
            (None, true) => format!("{value}, which MISSES the objective of {target}"),
            (None, false) if self.target.is_none() => format!("{value} (no objective)"),
            (None, false) => format!("{value} (objective: {target})"),
        }
    }

    pub(crate) fn value(&self) -> String {
        match (self.seconds, self.bound) {
            (Some(0), _) if self.includes_lag => "the replication lag".to_owned(),
            (Some(seconds), _) if self.includes_lag => {
                format!("{:#} or the replication lag", Duration::from_secs(seconds))
            }
            (Some(0), _) => "none".to_owned(),
            (Some(seconds), _) => Duration::from_secs(seconds).human(),
            (None, Bound::Unbounded) => "unbounded".to_owned(),
            (None, _) => "unknown".to_owned(),
        }
    }
}

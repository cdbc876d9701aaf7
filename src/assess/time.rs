//! A time as an interval, which may lack its upper end.

use std::fmt;

use schemars::JsonSchema;
use serde::{Serialize, Serializer};

use crate::blueprint::units::Duration;

/// A time in seconds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, JsonSchema)]
#[schemars(rename = "Seconds")]
pub(crate) struct Millis(#[schemars(with = "f64")] pub u64);

impl Serialize for Millis {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 % 1000 {
            0 => serializer.serialize_u64(self.0 / 1000),
            _ => serializer.serialize_f64(self.0 as f64 / 1000.0),
        }
    }
}

impl fmt::Display for Millis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.as_shown().human())
    }
}

impl Millis {
    /// Exact to a tenth of a second below two minutes, and to a second above.
    pub(crate) fn as_shown(self) -> Duration {
        let unit = if self.0 < 120_000 { 100 } else { 1000 };
        Duration::from_millis(self.0.div_ceil(unit).saturating_mul(unit))
    }

    /// In whole seconds, minutes or hours, for a summary.
    pub(crate) fn rounded(self, divide: fn(u64, u64) -> u64) -> Self {
        let unit = match self.0 {
            ..120_000 => 1000,
            120_000..36_000_000 => 60_000,
            _ => 3_600_000,
        };
        Self(divide(self.0, unit).saturating_mul(unit))
    }

    /// Rounded to the unit that a table shows.
    fn round_for_display(self, divide: fn(u64, u64) -> u64) -> Self {
        let unit = if self.0 < 600_000 { 1000 } else { 60_000 };
        Self(divide(self.0, unit).saturating_mul(unit))
    }
}

/// Whether a time has an upper end. If it has none, its numbers count only the known steps.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, serde::Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Bound {
    /// Every step has a time.
    #[default]
    Known,
    /// A field is missing.
    Unknown,
    /// Nothing limits one of the steps.
    Unbounded,
}

/// An interval. Of two times, the one with the later upper end is the greater.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
pub(crate) struct Time {
    pub bound: Bound,
    pub worst: Millis,
    pub typical: Millis,
    pub best: Millis,
}

impl Time {
    /// From milliseconds.
    pub(crate) const fn new(best: u64, typical: u64, worst: u64) -> Self {
        Self {
            bound: Bound::Known,
            best: Millis(best),
            typical: Millis(typical),
            worst: Millis(worst),
        }
    }

    /// Anywhere between two times in milliseconds, and typically halfway.
    pub(crate) const fn between(best: u64, worst: u64) -> Self {
        Self::new(best, best.midpoint(worst), worst)
    }

    pub(crate) const fn exactly(time: Duration) -> Self {
        Self::between(time.millis(), time.millis())
    }

    pub(crate) const fn up_to(time: Duration) -> Self {
        Self::between(0, time.millis())
    }

    pub(crate) const fn open_ended(bound: Bound) -> Self {
        Self {
            bound,
            ..Self::between(0, 0)
        }
    }

    /// A checker needs so many failures in a row. The fault may begin just before or just after a check.
    pub(crate) fn from_checks(period: Duration, failures: u32, timeout: Duration) -> Self {
        let times = |count: u32| period.millis().saturating_mul(count.into());
        Self::between(
            times(failures.saturating_sub(1)),
            times(failures).saturating_add(timeout.millis()),
        )
    }

    fn combine_with(self, other: Self, join: fn(u64, u64) -> u64) -> Self {
        let best = join(self.best.0, other.best.0);
        let typical = join(self.typical.0, other.typical.0);
        Self {
            bound: self.bound.max(other.bound),
            ..Self::new(best, typical, join(self.worst.0, other.worst.0))
        }
    }

    pub(crate) fn then(self, next: Self) -> Self {
        self.combine_with(next, u64::saturating_add)
    }

    /// Until both are over.
    pub(crate) fn in_parallel(self, other: Self) -> Self {
        self.combine_with(other, u64::max)
    }

    pub(crate) fn is_none(self) -> bool {
        self == Self::default()
    }
}

impl fmt::Display for Time {
    /// Rounded outwards, so that the printed interval contains the exact one.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let best = self.best.round_for_display(|all, unit| all / unit);
        let worst = self.worst.round_for_display(u64::div_ceil);
        match self.bound {
            Bound::Unknown => f.write_str("unknown"),
            Bound::Unbounded => f.write_str("unbounded"),
            Bound::Known if worst.0 == 0 => f.write_str("none"),
            Bound::Known if best.0 == 0 => write!(f, "≤ {worst}"),
            Bound::Known if best == worst => worst.fmt(f),
            Bound::Known => write!(f, "{best} … {worst}"),
        }
    }
}

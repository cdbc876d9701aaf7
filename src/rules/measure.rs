//! Attaches the facts with which `check --since` decides whether a finding is old, and whether it has become worse.

use crate::diagnostics::{Amount, Diagnostic, Measure, NotableFault};
use crate::knowledge::quantities::Unlimited;
use crate::knowledge::units::{Bytes, Duration};

impl From<u64> for Amount {
    fn from(number: u64) -> Self {
        Self::Finite(number)
    }
}

impl From<u32> for Amount {
    fn from(number: u32) -> Self {
        Self::Finite(number.into())
    }
}

impl From<usize> for Amount {
    fn from(count: usize) -> Self {
        Self::Finite(count as u64)
    }
}

impl From<Duration> for Amount {
    fn from(time: Duration) -> Self {
        Self::Finite(time.millis())
    }
}

impl From<Bytes> for Amount {
    fn from(size: Bytes) -> Self {
        Self::Finite(size.get())
    }
}

impl<T: Into<Self>> From<Result<T, Unlimited>> for Amount {
    fn from(limit: Result<T, Unlimited>) -> Self {
        limit.map_or(Self::Unbounded, Into::into)
    }
}

/// Attaches measures to a finding. Findings of the same fault must attach the same measures in the same order.
pub(super) trait Measured {
    /// Attaches an amount of harm, such as the length of an outage.
    fn worse_if_higher(self, amount: impl Into<Amount>) -> Self;

    /// Attaches an amount of protection, such as a retention, or an objective that is missed.
    fn worse_if_lower(self, amount: impl Into<Amount>) -> Self;

    /// Names the fault for a title that shows a measure. Otherwise a better number would make it a new finding.
    fn identified_by(self, names: &[&str]) -> Self;

    /// Marks a fault that `--since` treats in a way of its own.
    fn notable_as(self, fault: NotableFault) -> Self;
}

impl Measured for Diagnostic {
    fn worse_if_higher(mut self, amount: impl Into<Amount>) -> Self {
        self.measures.push(Measure::WorseIfHigher(amount.into()));
        self
    }

    fn worse_if_lower(mut self, amount: impl Into<Amount>) -> Self {
        self.measures.push(Measure::WorseIfLower(amount.into()));
        self
    }

    fn identified_by(mut self, names: &[&str]) -> Self {
        self.identity = names.iter().map(|name| (*name).to_owned()).collect();
        self
    }

    fn notable_as(mut self, fault: NotableFault) -> Self {
        self.notable = Some(fault);
        self
    }
}

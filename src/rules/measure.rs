//! The typed facts with which `check --since` decides whether a finding is old, and whether it has become worse.
//!
//! [`Diagnostic`] is released and can get no field. A `SideTable` does not fit either: its key has the place, which
//! changes when a finding moves from a build or a rendered file to its source, and the released signature of a rule has
//! no output for a table. So the facts are entries of [`Diagnostic::rests_on`], which every move keeps and no report
//! shows. Only this module knows their form.

use crate::diagnostics::Diagnostic;
use crate::document::{Path, Step};
use crate::knowledge::quantities::Unlimited;
use crate::knowledge::units::{Bytes, Duration};

// The first steps of the entries. No field of a blueprint begins with `#`.
const WORSE_IF_HIGHER: &str = "#worse-if-higher";
const WORSE_IF_LOWER: &str = "#worse-if-lower";
const IDENTITY: &str = "#identity";

/// A quantity in a unit of the rule's choice. `Unbounded` is greater than every number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Amount {
    Finite(u64),
    /// No limit applies, however the program spells that: `-1`, `0` or a missing setting.
    Unbounded,
}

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

/// An amount with the direction in which it gets worse.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Measure {
    WorseIfHigher(Amount),
    WorseIfLower(Amount),
}

impl Measure {
    pub(super) fn is_worse_than(self, former: Self) -> bool {
        match (self, former) {
            (Self::WorseIfHigher(now), Self::WorseIfHigher(before)) => now > before,
            (Self::WorseIfLower(now), Self::WorseIfLower(before)) => now < before,
            // These measure different things, so nothing shows that the finding is no worse.
            (Self::WorseIfHigher(_), Self::WorseIfLower(_)) | (Self::WorseIfLower(_), Self::WorseIfHigher(_)) => true,
        }
    }

    fn to_entry(self) -> Path {
        let (direction, amount) = match self {
            Self::WorseIfHigher(amount) => (WORSE_IF_HIGHER, amount),
            Self::WorseIfLower(amount) => (WORSE_IF_LOWER, amount),
        };
        let entry = Path::root().key(direction);
        match amount {
            Amount::Finite(number) => entry.index(usize::try_from(number).unwrap_or(usize::MAX)),
            Amount::Unbounded => entry,
        }
    }

    fn from_entry(entry: &Path) -> Option<Self> {
        let (direction, amount) = match entry.steps() {
            [Step::Key(direction), Step::Index(number)] => (direction, Amount::from(*number)),
            [Step::Key(direction)] => (direction, Amount::Unbounded),
            _ => return None,
        };
        match direction.as_str() {
            WORSE_IF_HIGHER => Some(Self::WorseIfHigher(amount)),
            WORSE_IF_LOWER => Some(Self::WorseIfLower(amount)),
            _ => None,
        }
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
}

impl Measured for Diagnostic {
    fn worse_if_higher(self, amount: impl Into<Amount>) -> Self {
        self.rests_on(Measure::WorseIfHigher(amount.into()).to_entry())
    }

    fn worse_if_lower(self, amount: impl Into<Amount>) -> Self {
        self.rests_on(Measure::WorseIfLower(amount.into()).to_entry())
    }

    fn identified_by(self, names: &[&str]) -> Self {
        let entry = Path::root().key(IDENTITY);
        self.rests_on(names.iter().fold(entry, |entry, name| entry.key(name)))
    }
}

pub(super) fn measures_of(finding: &Diagnostic) -> Vec<Measure> {
    finding.rests_on.iter().filter_map(Measure::from_entry).collect()
}

/// The names that the rule gave to [`Measured::identified_by`].
pub(super) fn identity_of(finding: &Diagnostic) -> Option<&Path> {
    finding.rests_on.iter().find(|entry| is_identity(entry))
}

fn is_identity(entry: &Path) -> bool {
    matches!(entry.steps().first(), Some(Step::Key(first)) if first == IDENTITY)
}

/// Leaves only fields of the blueprint in `rests_on`, as the callers of the library expect.
pub(super) fn without_measures(mut findings: Vec<Diagnostic>) -> Vec<Diagnostic> {
    let is_field = |entry: &Path| Measure::from_entry(entry).is_none() && !is_identity(entry);
    for finding in &mut findings {
        finding.rests_on.retain(is_field);
    }
    findings
}

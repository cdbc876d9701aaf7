//! Ranks what a change does, so that a report can begin with the worst of it.

use std::cmp::Reverse;

use super::regression::Regression;
use super::{Change, ChangeKind, Difference, RatingBasis, Risk};

/// A reason to stop a change.
#[derive(Clone, Copy)]
pub(crate) enum Consequence<'a> {
    Change(&'a Difference, &'a Change),
    Regression(&'a Regression),
}

/// The rank of a change. The order of the fields is their weight.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Severity {
    /// An unrated change only counts as data loss, so it ranks below a known danger. It ranks above a restart.
    is_known_danger: bool,
    risk: Risk,
    is_root_cause: bool,
    /// What the apply does says more than what the deletion of a leftover would do.
    is_applied: bool,
    /// The end of a whole section, such as the backups, says more than one of the values that go with it.
    depth: Reverse<usize>,
}

impl Change {
    pub(crate) fn severity(&self) -> Severity {
        Severity {
            is_known_danger: self.graded.is_rated() && self.graded.risk > Risk::BriefOutage,
            risk: self.graded.risk,
            is_root_cause: self.graded.basis == RatingBasis::RootCause,
            is_applied: !self.is_leftover(),
            depth: Reverse(self.at.matches('.').count()),
        }
    }

    /// Whether a whole object or file is no longer rendered.
    pub(crate) fn is_leftover(&self) -> bool {
        self.what == ChangeKind::Left && self.at.is_empty()
    }
}

impl Difference {
    /// The change that best explains why the difference is above this risk. Of equal changes, the first one counts.
    pub(crate) fn worst_change(&self, max: Risk) -> Option<&Change> {
        let changes = self.changes.iter().rev();
        let above = changes.filter(|change| change.graded.risk > max && !change.graded.is_accepted());
        above.max_by_key(|change| change.severity())
    }
}

/// Sorts the differences above `max` to the front, and the worst of them first.
pub(crate) fn sort_worst_first(differences: &mut [&Difference], max: Risk) {
    differences.sort_by_cached_key(|difference| {
        let severity = difference.worst_change(max).map(Change::severity);
        // The loss of a database matters more than that of the jobs around it.
        let holds_data = matches!(difference.kind.object_kind(), "Cluster" | "StatefulSet")
            || ["/patroni.yml", "/redis.conf"]
                .iter()
                .any(|name| difference.kind.is_file_ending_with(name));
        let is_central = severity.is_some() && holds_data;
        Reverse((severity, is_central, difference.risk(), difference.rated_risk()))
    });
}

/// The worst change above `max` and the first regression, the worse of the two first.
pub(crate) fn worst_consequences<'a>(
    differences: &'a [Difference],
    max: Option<Risk>,
    regressions: &'a [Regression],
) -> Vec<Consequence<'a>> {
    let mut all = Vec::from_iter(regressions.first().map(Consequence::Regression));
    let Some(max) = max else { return all };

    let mut differences = Vec::from_iter(differences);
    sort_worst_first(&mut differences, max);
    if let Some(difference) = differences.first()
        && let Some(change) = difference.worst_change(max)
    {
        // A missed objective is worse than a restart, but often only follows from a greater danger.
        let position = if change.graded.risk > Risk::BriefOutage {
            0
        } else {
            all.len()
        };
        all.insert(position, Consequence::Change(difference, change));
    }
    all
}

impl Consequence<'_> {
    /// Whether another comparison has this consequence too.
    pub(crate) fn is_among(self, differences: &[Difference], regressions: &[Regression]) -> bool {
        match self {
            Self::Change(own, change) => differences
                .iter()
                .filter(|other| other.subject == own.subject && other.region == own.region)
                .flat_map(|other| &other.changes)
                .any(|other| other.at == change.at && other.severity() == change.severity()),
            Self::Regression(own) => regressions.iter().any(|other| {
                let is_alike = other.what == own.what && other.objective == own.objective;
                is_alike && other.items.is_superset(&own.items) && other.scenarios.is_superset(&own.scenarios)
            }),
        }
    }
}

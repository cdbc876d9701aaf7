//! Decides which services may share a row.

use std::collections::{BTreeMap, BTreeSet};

use crate::assess::derivation::Derivation;
use crate::assess::open_time::OpenTime;
use crate::assess::requirement::{Requirement, RequirementStatus};
use crate::assess::time::Bound;

/// A need as a row shows it: its status, its reason and, if it is unmet, the field to change.
type Caveat<'a> = (RequirementStatus, &'a str, Option<&'a str>);

/// The missing durations, from which a row's conditions follow.
type OpenTimes<'a> = Option<Vec<(OpenTime, &'a str)>>;

fn caveat(need: &Requirement) -> Option<Caveat<'_>> {
    let field = need.is_unmet().then_some(need.field.as_str());
    (need.status != RequirementStatus::Met).then_some((need.status, need.reason.as_str(), field))
}

/// Numbers the distinct sets of assumed, unknown and lost needs. A row shows only the steps of its first item, so
/// items with different sets cannot share one.
#[derive(Default)]
pub(super) struct CaveatSets<'a> {
    numbers: BTreeMap<(BTreeSet<Caveat<'a>>, OpenTimes<'a>), usize>,
    /// By address, because all callers of a store share its derivation.
    known: BTreeMap<*const Derivation, Option<usize>>,
}

impl<'a> CaveatSets<'a> {
    /// `None` if all its needs are met, and no time is missing.
    pub(super) fn number_of(&mut self, derivation: &'a Derivation) -> Option<usize> {
        *self.known.entry(std::ptr::from_ref(derivation)).or_insert_with(|| {
            let caveats: BTreeSet<_> = derivation.requirements().filter_map(caveat).collect();
            let next = self.numbers.len();
            (!caveats.is_empty() || derivation.time.bound == Bound::Unknown)
                .then(|| *self.numbers.entry((caveats, derivation.open_times())).or_insert(next))
        })
    }
}

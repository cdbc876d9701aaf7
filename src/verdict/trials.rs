//! Assesses variants of a blueprint that differ from it in one field.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use super::judge::with_system;
use super::model::Verdict;
use super::standing::Standing;
use super::tunables::Tunable;
use crate::assess::derivation::Derivation;
use crate::assess::scenarios::{FailureScenario, System, propagate_impacts};
use crate::assess::time::{Bound, Millis, Time};
use crate::blueprint::{Blueprint, raw, resolve};
use crate::document::Node;

/// A case of a scenario, and an item.
pub(super) type RowId = (Option<String>, String);

/// The outage and the data loss of each row.
type TrialRows = BTreeMap<RowId, [TrialFigure; 2]>;

/// As much of a figure as its verdict depends on.
#[derive(Clone, Copy, Default)]
pub(super) struct TrialFigure {
    pub time: Time,
    /// The time that a condition must leave. `None` unless only durations are missing.
    least_open: Option<Millis>,
}

impl TrialFigure {
    pub(super) fn new(derivation: &Derivation) -> Self {
        let lacks_only_durations = derivation.open_times().is_some_and(|open| !open.is_empty());
        Self {
            time: derivation.time,
            least_open: lacks_only_durations.then(|| derivation.least_open_time()),
        }
    }

    pub(super) fn standing(self, target: Millis) -> Standing {
        let has_room = |least: Millis| self.time.worst.0.saturating_add(least.0) <= target.0;
        match Verdict::from_time(self.time, Some(target)) {
            Verdict::Unknown if self.least_open.is_some_and(has_room) => Standing::HoldsIf,
            verdict => verdict.into(),
        }
    }
}

pub(super) struct Trials<'a> {
    blueprint: &'a Blueprint,
    written: OnceCell<Value>,
    /// By scenario, field and value. Rows that share a cause share their trials.
    known: RefCell<BTreeMap<[String; 3], Option<TrialRows>>>,
    /// The number of services that were resolved. A store counts as 20.
    spent: Cell<usize>,
}

impl<'a> Trials<'a> {
    pub(super) fn new(blueprint: &'a Blueprint) -> Self {
        Self {
            blueprint,
            written: OnceCell::new(),
            known: RefCell::default(),
            spent: Cell::new(0),
        }
    }

    pub(super) fn spent(&self) -> usize {
        self.spent.get()
    }

    pub(super) fn forget(&self) {
        self.known.borrow_mut().clear();
    }

    /// The outage and the data loss of a row with a tunable at a position. `None` if that blueprint is invalid.
    pub(super) fn figures(
        &self,
        failure: &FailureScenario,
        row: &RowId,
        tunable: &Tunable,
        position: u64,
    ) -> Option<[TrialFigure; 2]> {
        let key = [failure.id.to_owned(), tunable.at.to_string(), tunable.yaml_at(position)];
        let mut known = self.known.borrow_mut();
        let rows = known.entry(key).or_insert_with(|| {
            let changed = self.resolve_variant(tunable, position)?;
            Some(with_system(&changed, |system| assess_rows(system, failure)))
        });
        Some(rows.as_ref()?.get(row).copied().unwrap_or_default())
    }

    fn resolve_variant(&self, tunable: &Tunable, position: u64) -> Option<Blueprint> {
        let spec = &self.blueprint.spec;
        let items = spec.services.len() + spec.stores.len();
        self.spent
            .set(self.spent.get() + items + 20 * (spec.postgres.len() + spec.redis.len()).max(1));

        let mut written = self
            .written
            .get_or_init(|| serde_json::to_value(spec).unwrap_or_default())
            .clone();
        tunable.set(position, &mut written);

        let spec = raw::Blueprint {
            lost_regions: spec.lost_regions.clone(),
            reserve_regions: spec.reserve_regions.clone(),
            ..raw::Blueprint::deserialize(&Node::from_json(&written)).ok()?
        };
        resolve::resolve(spec, self.blueprint.environment.clone(), &[]).0
    }
}

fn assess_rows(system: &System<'_>, failure: &FailureScenario) -> TrialRows {
    let mut rows = TrialRows::new();
    for case in (failure.cases)(system).iter().filter(|case| !case.is_second) {
        for (item, impact) in propagate_impacts(system, case) {
            // Only an unknown time needs its steps, and joining them for every client is slow.
            let outage = if impact.outage.bound == Bound::Unknown {
                TrialFigure::new(&impact.derivation())
            } else {
                TrialFigure {
                    time: impact.outage,
                    least_open: None,
                }
            };
            let loss = impact.own.and_then(|own| own.loss.as_ref()).map(TrialFigure::new);
            rows.insert((case.subject.clone(), item), [outage, loss.unwrap_or_default()]);
        }
    }
    rows
}

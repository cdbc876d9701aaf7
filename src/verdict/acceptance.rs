//! Finds the accepted risks that cover a missed target.

use std::collections::{BTreeMap, BTreeSet};

use super::model::{Acceptance, Figure, Row};
use super::standing::Standing;
use crate::assess::derivation::Derivation;
use crate::assess::scenarios::{FaultCase, Impact};
use crate::blueprint::raw::accepted_risks::AcceptedRisk;
use crate::blueprint::{Blueprint, ItemRef};

/// The risks that are accepted in one scenario, by item.
#[derive(Default)]
pub(super) struct ScenarioRisks<'a>(BTreeMap<String, &'a AcceptedRisk>);

impl<'a> ScenarioRisks<'a> {
    pub(super) fn new(blueprint: &'a Blueprint, scenario: &str, today: &str) -> Self {
        let mut by_item = BTreeMap::new();
        let written = &blueprint.spec.policy.accept;
        for risk in written
            .iter()
            .filter(|risk| risk.scenario == scenario && !risk.has_expired(today))
        {
            let store = ItemRef::store_name(&risk.at).and_then(|name| blueprint.declared_store(name));
            for service in store.into_iter().flat_map(|store| &store.services) {
                by_item.insert(ItemRef::Service(service.as_str()).to_string(), risk);
            }
            by_item.insert(risk.at.clone(), risk);
        }
        Self(by_item)
    }

    /// The risk of the item itself, or of the one thing that fails in this case.
    fn find_direct(&self, case: &FaultCase, item: &str) -> Option<&'a AcceptedRisk> {
        let failed = case
            .subject
            .as_deref()
            .filter(|subject| ItemRef::parse(subject).is_some());
        self.0.get(item).or_else(|| self.0.get(failed?)).copied()
    }

    /// All risks that bear on an item.
    pub(super) fn find(&self, case: &FaultCase, item: &str, impact: &Impact<'_>) -> BTreeSet<&'a AcceptedRisk> {
        let inherited = impact.causes.iter().filter_map(|cause| self.0.get(cause.item).copied());
        inherited.chain(self.find_direct(case, item)).collect()
    }

    /// Marks the missed targets of a row. A caller's is covered only if it would hold without the accepted items.
    pub(super) fn apply(&self, row: &mut Row, case: &FaultCase, impact: &Impact<'_>) {
        if let Some(risk) = self.find_direct(case, &row.items[0]) {
            for figure in row.figures_mut().filter(|figure| figure.standing() > Standing::Holds) {
                figure.accepted = Some(Acceptance {
                    risks: vec![risk.clone()],
                    conditions: Vec::new(),
                });
            }
            return;
        }
        let risks = self.find(case, &row.items[0], impact);
        if risks.is_empty() || row.outage.standing() <= Standing::Holds {
            return;
        }
        let others = impact.causes.iter().filter(|cause| !self.0.contains_key(cause.item));
        let rest = others
            .map(|cause| cause.outage().clone())
            .fold(Derivation::default(), Derivation::in_parallel);
        let rest = Figure::new(rest, row.outage.target.clone());
        if rest.standing() <= Standing::HoldsIf {
            row.outage.accepted = Some(Acceptance {
                risks: risks.into_iter().cloned().collect(),
                conditions: rest.conditions,
            });
        }
    }
}

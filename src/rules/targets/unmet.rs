//! The lost and unknown needs of the recoveries that have a target, each at its own field.

use std::collections::{BTreeMap, BTreeSet};

use super::misses::{format_names, targeted_figures};
use super::reported::{ReportedCauses, TargetedFigure};
use crate::assess::requirement::Requirement;
use crate::rules::prelude::*;
use crate::verdict::model::Assessment;

/// One need with all the recoveries that lack it.
pub(super) struct UnmetNeed<'a> {
    pub need: &'a Requirement,
    pub first: TargetedFigure<'a>,
    scenarios: Vec<&'static str>,
    items: BTreeSet<&'a str>,
}

impl UnmetNeed<'_> {
    pub(super) fn finding(&self, rule: &Rule, title: String) -> Diagnostic {
        let items = format_names(&self.items);
        let scenarios = format_names(&self.scenarios);
        let steps = format!("see `hagen assess --explain {}`", self.first.scenario.id);
        rule.finding(Place::Value(self.need.at.clone()), title)
            .also(Place::Value(self.first.target.at.clone()), self.first.describe_target())
            .because(format!(
                "an objective is met only if the recovery can succeed; this affects {items} in {scenarios}"
            ))
            .fix(
                self.need
                    .fix
                    .iter()
                    .cloned()
                    .chain([steps])
                    .collect::<Vec<_>>()
                    .join("; "),
            )
    }
}

/// The needs that no other rule reports.
pub(super) fn find_unmet_needs<'a>(assessment: &'a Assessment, reported: &ReportedCauses<'_>) -> Vec<UnmetNeed<'a>> {
    let mut all = BTreeMap::new();
    for judged in targeted_figures(assessment) {
        for step in judged.figure.derivation.counted_steps() {
            for need in step
                .needs
                .iter()
                .filter(|need| need.is_unmet() && !reported.explains_need(judged, step, need))
            {
                let new = || UnmetNeed {
                    need,
                    first: judged,
                    scenarios: Vec::new(),
                    items: BTreeSet::new(),
                };
                let unmet = all.entry((&need.at, need.resource, need.status)).or_insert_with(new);
                unmet.items.extend(judged.row.items.iter().map(String::as_str));
                unmet.scenarios.push(judged.scenario.id);
                unmet.scenarios.dedup();
            }
        }
    }
    all.into_values().collect()
}

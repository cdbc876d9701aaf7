//! The expected failures use more than the error budget.
//!
//! # What it finds
//! The typical outages of the scenarios in `assessment.frequency`, each weighted by how often it happens, add up to more than an
//! availability objective allows. Without frequencies, the rule reports nothing.
//!
//! # Why it matters
//! You miss the objective in an ordinary month, even if every recovery meets its RTO.
//!
//! # Example
//! ```yaml
//! objectives: {availability: 99.9%}   # 43 minutes in 30 days
//! assessment:
//!   frequency:
//!     node-loss: {every: 6h, basis: measured, date: 2026-11-30}
//! ```
//!
//! # Fix
//! Make the costliest failure rarer or shorter, or lower the objective. If it hits only some requests, set their `share`.
//!
//! # Source
//! X-AV-4 (arithmetic).

use std::collections::BTreeSet;

use crate::assess::scenarios;
use crate::assess::time::Bound;
use crate::plan::targets::{self, Item};
use crate::rules::prelude::*;
use crate::verdict::model::Verdict;
use crate::verdict::{self, availability};

pub(crate) static RULE: Rule = Rule {
    id: "TG102",
    name: "expected-downtime-exceeds-the-budget",
    group: Group::Targets,
    level: Level::Warning,
    security: false,
    fields: &["objectives.availability", "objectives.tiers", "assessment.frequency"],
    check: Check::Blueprint(find_spent_budgets),
};

fn find_spent_budgets(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let Some(own) = blueprint
        .spec
        .assessment
        .as_ref()
        .filter(|own| !own.frequency.is_empty())
    else {
        return;
    };
    let is_counted = |id| own.frequency.keys().any(|key| key.split('/').next() == Some(id));
    let failures: Vec<_> = scenarios::ALL
        .iter()
        .copied()
        .filter(|failure| is_counted(failure.id))
        .collect();
    let mut reported = BTreeSet::new();
    let assessment = verdict::assess(blueprint, &failures, verdict::FaultDepth::First, None);
    for group in availability::assess_availability(blueprint, &assessment) {
        let Some(sum) = group.expected.filter(|sum| sum.verdict == Verdict::Fails) else {
            continue;
        };
        let Some(most) = sum
            .events
            .iter()
            .max_by_key(|event| (event.time.bound == Bound::Unbounded, event.time.typical))
        else {
            continue;
        };
        let (downtime, total) = if sum.downtime.bound == Bound::Unbounded {
            (Amount::Unbounded, "unbounded".to_owned())
        } else {
            (sum.downtime.typical.as_shown().into(), sum.downtime.typical.to_string())
        };
        for item in &group.items {
            let at = Item::from_reference(blueprint, item).map(|item| targets::availability_path(blueprint, &item));
            let Some(at) = at.filter(|at| reported.insert(at.clone())) else {
                continue;
            };
            findings.push(
                RULE.finding(
                    Place::Value(at),
                    format!("the expected downtime of `{item}` is {total}"),
                )
                .identified_by(&[item])
                .worse_if_higher(downtime)
                .label(format!("allows {}", group.budget))
                .because(format!(
                    "{} costs the most downtime: {} (X-AV-4)",
                    most.scenario, most.source
                ))
                .fix(
                    "make that failure rarer or shorter, or lower the objective; `hagen assess --explain \
                     availability` shows the sum",
                ),
            );
        }
    }
}

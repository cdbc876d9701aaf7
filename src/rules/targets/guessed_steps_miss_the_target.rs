//! A recovery misses its objective only because of hagen's default estimates.
//!
//! # What it finds
//! An RTO or RPO is missed in `hagen assess`, but would be met if the steps with default estimates took no time. A time in
//! `assessment.constants` is your own value, whatever its `basis`, and counts for TG001. The rule groups and omits causes as TG001
//! does.
//!
//! # Why it matters
//! An objective must allow for all steps, including those that nobody has timed. Only a measurement shows whether it is met.
//!
//! # Example
//! ```yaml
//! objectives:
//!   scenarios: {bad-deployment: {rto: 12m}}   # hagen estimates up to 5 min until the rollback starts
//! ```
//!
//! # Fix
//! Measure the steps in a drill, and set their times in the fields that the finding names.
//!
//! # Source
//! R-TG-12, X-HU-2. `hagen assess --constants` lists the default estimates.

use std::cmp::Reverse;

use super::misses::{self, Miss, built_in_guess, format_names};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "TG012",
    name: "guessed-steps-miss-the-target",
    group: Group::Targets,
    level: Level::Info,
    security: false,
    fields: &[
        "objectives.rto",
        "objectives.rpo",
        "objectives.scenarios",
        "objectives.tiers",
        "assessment.constants",
    ],
    check: Check::Blueprint(find_guessed_misses),
};

fn find_guessed_misses(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    misses::run_single_rule(&RULE, blueprint, findings);
}

pub(super) fn miss_finding(miss: &Miss<'_>) -> Diagnostic {
    let steps = miss.worst.figure.derivation.counted_steps();
    let mut guesses: Vec<_> = steps
        .filter_map(|step| Some((Reverse(step.time.worst), &built_in_guess(step)?.field)))
        .collect();
    guesses.sort();
    guesses.dedup();
    let title = format!(
        "with hagen's default estimates, {}, which misses {}",
        miss.describe_figure(),
        miss.worst.describe_target()
    );
    miss.measured_finding(
        &RULE,
        title,
        "the objective is missed only because of times that hagen estimates, and yours may be shorter (R-TG-12)",
    )
    .fix(format!(
        "measure and set {}; or {}",
        format_names(guesses.iter().map(|(_, field)| field)),
        miss.suggest_fix()
    ))
}

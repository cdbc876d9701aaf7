//! Rules for targets, claims and capacity.

use super::prelude::*;
use super::rule::family;
use crate::verdict::model::Assessment;

mod misses;
mod reported;

family! {
    "recovery-misses-its-target.rs" => recovery_misses_its_target,
    "one-outage-exceeds-the-budget.rs" => one_outage_exceeds_the_budget,
    "objective-above-what-is-bought.rs" => objective_above_what_is_bought,
    "nothing-to-recover-to.rs" => nothing_to_recover_to,
    "drills-leave-no-trace.rs" => drills_leave_no_trace,
    "needs-what-recovers-later.rs" => needs_what_recovers_later,
    "depends-on-others-without-bound.rs" => depends_on_others_without_bound,
    "guessed-steps-miss-the-target.rs" => guessed_steps_miss_the_target,
    "store-without-rpo.rs" => store_without_rpo,
    "failover-region-starts-empty.rs" => failover_region_starts_empty,
    "target-cannot-be-judged.rs" => target_cannot_be_judged,
    "expected-downtime-exceeds-the-budget.rs" => expected_downtime_exceeds_the_budget,
}

/// Whether [`verdicts`] makes the findings of a rule.
pub(super) fn is_verdict(rule: &Rule) -> bool {
    [recovery_misses_its_target::RULE.id, guessed_steps_miss_the_target::RULE.id, target_cannot_be_judged::RULE.id]
        .contains(&rule.id)
}

/// The targets that do not hold, except where one of the other findings has the same cause.
pub(super) fn verdicts<'a>(
    blueprint: &Blueprint,
    assessment: &Assessment,
    others: impl Iterator<Item = &'a Diagnostic>,
) -> Vec<Diagnostic> {
    let misses = misses::all(blueprint, assessment, &reported::Reported::new(others));
    let finding = |miss: &misses::Miss<'_>| match miss.certainty {
        misses::Certainty::Derived => recovery_misses_its_target::finding(miss),
        misses::Certainty::Guessed => guessed_steps_miss_the_target::finding(miss),
        misses::Certainty::Unknown => target_cannot_be_judged::finding(miss),
    };
    misses.iter().map(finding).collect()
}

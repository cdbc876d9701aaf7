//! An objective cannot be checked, because a time or a fact is missing.
//!
//! # What it finds
//! The known steps of a scenario fit an RTO or RPO, but another step needs a field that is not set. The rule reports each
//! objective once. It leaves out the fields that other rules ask for, such as BK016 and RB001.
//!
//! If the blueprint does not show whether something that the recovery needs survives, the finding points at the field
//! that would show it.
//!
//! # Why it matters
//! The missing step may be the longest one. hagen does not count it as zero.
//!
//! # Example
//! ```yaml
//! objectives: {rto: 30m}
//! operations:
//!   decision: {restore: null}   # the decision time is unknown
//! ```
//!
//! # Fix
//! Set the fields that the finding names. A constant needs `worst`, `basis` and `date`.
//!
//! # Source
//! R-TG-01, X-HU-2.

use super::misses::{self, Miss, format_names};
use super::unmet::UnmetNeed;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "TG101",
    name: "target-cannot-be-judged",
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
    check: Check::Blueprint(find_unjudged_targets),
};

fn find_unjudged_targets(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    misses::run_single_rule(&RULE, blueprint, findings);
}

pub(super) fn need_finding(unmet: &UnmetNeed<'_>) -> Diagnostic {
    let title = format!(
        "hagen cannot check the recovery from `{}`: {}",
        unmet.first.scenario.id, unmet.need.reason
    );
    unmet.finding(&RULE, title)
}

pub(super) fn miss_finding(miss: &Miss<'_>) -> Diagnostic {
    let title = format!(
        "hagen cannot check {} without {}",
        miss.worst.describe_target(),
        format_names(&miss.missing)
    );
    miss.finding(
        &RULE,
        title,
        "the steps with a known duration fit within the objective, but the duration of the others is unknown (R-TG-01)",
    )
    .fix(format!(
        "set what is missing; `hagen assess --explain {}` shows the steps",
        miss.worst.scenario.id
    ))
}

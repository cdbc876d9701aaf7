//! Drills are planned less than once a quarter, or not at all.
//!
//! # What it finds
//! A drill in `operations.drills` has an interval of more than a quarter (92 days). Or the blueprint has several regions and no
//! drill, although the on-call engineer must be able to fail over between regions.
//!
//! A blueprint with a single region needs no drill, because `verify` tests its restores (BK013).
//!
//! # Why it matters
//! Teams and procedures change. A procedure that was practised a year ago takes as long as one that was never practised.
//!
//! # Example
//! ```yaml
//! operations:
//!   drills: {region-failover: yearly}
//! ```
//!
//! # Fix
//! Schedule the drill `quarterly` or more often. The alert DrillOverdue then reports a missed drill.
//!
//! # Source
//! R-BK-14 (good practice).

use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "BK014",
    name: "drills-too-rare",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &["operations.drills", "regions"],
    check: Check::Blueprint(find_rare_drills),
};

/// The days of the longest quarter.
const QUARTER: u64 = 92;

fn find_rare_drills(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let drills = &blueprint.spec.operations.drills;
    for (name, interval) in drills.iter().filter(|(_, interval)| interval.days() > QUARTER) {
        let at = path!["operations", "drills", name];
        findings.push(
            RULE.finding(Place::Value(at), format!("the drill `{name}` runs too rarely"))
                .because(format!(
                    "up to {} days between two drills > {QUARTER}, a quarter (R-BK-14)",
                    interval.days()
                ))
                .fix("schedule it `quarterly`, or more often"),
        );
    }
    let regions = blueprint.regions.len();
    if drills.is_empty() && regions > 1 {
        findings.push(
            RULE.finding(
                Place::Key(path!["regions"]),
                "the failover between regions has no drill",
            )
            .label(format!("{regions} regions, no drill"))
            .because(
                "`operations.drills` is empty, so the on-call engineer would run the procedure for the first time \
                 during an outage (R-BK-14)",
            )
            .fix("set `operations: {drills: {region-failover: quarterly}}`"),
        );
    }
}

//! Region failover is automatic, although the region may only be cut off by a network partition.
//!
//! # What it finds
//! `operations.decision.regionFailover: automatic`, where a PostgreSQL cluster in pods has a streaming standby.
//!
//! # Why it matters
//! A region that no witness reaches looks dead, and neither hagen nor the fence can stop it. The standby is promoted,
//! while the old primary still serves the clients on its side. All that they write until the partition ends is lost.
//!
//! # Example
//! ```yaml
//! operations:
//!   decision: {regionFailover: automatic}
//! ```
//!
//! # Fix
//! Make the failover manual: set `regionFailover` to the on-call engineer's decision time. Or add a step of the phase `fence`
//! to `operations.recovery.steps`, which cuts the region off at the provider before any promotion.
//!
//! # Source
//! docs/fencing.md.

use crate::assess::region::risks_split_brain;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG115",
    name: "automatic-failover-splits-the-brain",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &["operations.decision.regionFailover"],
    check: Check::Blueprint(find_automatic_failover),
};

fn find_automatic_failover(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let Some(cluster) = blueprint
        .postgres
        .iter()
        .find(|cluster| risks_split_brain(blueprint, cluster))
    else {
        return;
    };
    findings.push(
        RULE.finding(
            Place::Key(crate::path!["operations", "decision", "regionFailover"]),
            format!(
                "a total partition of {} gives `{}` two primaries",
                cluster.primary_region, cluster.name
            ),
        )
        .because("a region that is cut off looks dead, and what it writes after the automatic promotion is lost")
        .fix("make the failover a manual decision: set `regionFailover: 5m`"),
    );
}

//! A lost region that comes back takes writes again, although its standby was promoted.
//!
//! # What it finds
//! A cluster on Kubernetes with a pool and a standby region that does not set `fence`.
//!
//! # Why it matters
//! Each region elects its own leader, so the old primary starts as a primary when the power returns. `hagen recover`
//! stops the old primary only while that command is running. Rows written to the old primary never reach the new primary.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     crossRegion: {to: [west]}
//! ```
//!
//! # Fix
//! Set `fence: true`. If something else keeps a lost region stopped, set `fence: false`.
//!
//! # Source
//! docs/fencing.md.

use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG114",
    name: "returning-region-takes-writes",
    group: Group::Postgres,
    level: Level::Info,
    security: false,
    fields: &["postgres.*.fence", "postgres.*.crossRegion"],
    check: Check::Blueprint(find_missing_fences),
};

fn find_missing_fences(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in &blueprint.postgres {
        let has_standby = cluster
            .spec
            .cross_region
            .as_ref()
            .is_some_and(|cross| !cross.to.is_empty());
        let is_undecided = cluster.spec.fence.is_none();
        if has_standby && cluster.fence_obstacle().is_none() && is_undecided {
            let name = &cluster.name;
            let region = &cluster.primary_region;
            findings.push(
                RULE.finding(
                    Place::Key(crate::path!["postgres", name, "crossRegion"]),
                    format!("`{name}` takes writes in {region} again if that region returns after a failover"),
                )
                .because("`hagen recover` stops the old primary only while that command is running")
                .fix("set `fence: true` beside `crossRegion`"),
            );
        }
    }
}

//! Data or a copy of it lies where it may not.
//!
//! # What it finds
//! A region, a standby, a bucket, a backup or a replica lies outside the `residency` of its data. Reserve regions count, because a
//! recovery restores the data there.
//!
//! # Why it matters
//! A law or a contract that limits where data lies also covers its copies.
//!
//! # Example
//! ```yaml
//! objectives: {residency: [eu-central-1, eu-west-1]}
//! backup:
//!   store: {region: eu-central-1, replicateTo: us-east-1}
//! ```
//!
//! # Fix
//! Choose a listed region. If only some data is restricted, write `residency` in its tier or in its store's `objectives`.
//!
//! # Source
//! R-BK-170.

use super::locations::residency_finding;
use crate::blueprint::residency::find_violations;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "BK175",
    name: "data-outside-its-residency",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &["objectives.residency", "objectives.tiers.*.residency"],
    check: Check::Blueprint(find_data_outside),
};

fn find_data_outside(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for found in find_violations(blueprint).into_iter().filter(|found| found.is_outside) {
        let title = format!(
            "data would lie in `{}`, outside its residency",
            found.location.region.unwrap_or_default()
        );
        findings.push(
            residency_finding(&RULE, &found, title)
                .fix(format!("use a region that fits `{}`", found.allowed.join("`, `"))),
        );
    }
}

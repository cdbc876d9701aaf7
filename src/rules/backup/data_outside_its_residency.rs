//! Data, a backup or a replica is stored outside the regions that data residency allows.
//!
//! # What it finds
//! A region, a standby, a bucket, a backup or a replica is outside the `residency` of its data. Reserve regions count, because a
//! recovery restores the data there.
//!
//! # Why it matters
//! A law or a contract that limits where data is stored also covers its backups and replicas.
//!
//! # Example
//! ```yaml
//! objectives: {residency: [eu-central-1, eu-west-1]}
//! backup:
//!   store: {region: eu-central-1, replicateTo: us-east-1}
//! ```
//!
//! # Fix
//! Choose a listed region. If only some data is restricted, set `residency` in its tier or in its datastore's `objectives`.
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
            "data would be stored in `{}`, which violates its data residency requirement",
            found.location.region.unwrap_or_default()
        );
        findings.push(
            residency_finding(&RULE, &found, title)
                .fix(format!("use a region that fits `{}`", found.allowed.join("`, `"))),
        );
    }
}

//! hagen cannot tell whether a backup or replica meets its data residency requirement.
//!
//! # What it finds
//! Data has a `residency`, and a location that stores it has no region, or has a region that is neither listed nor a region of
//! AWS or Google Cloud.
//!
//! # Why it matters
//! A backup or replica in an unknown location may violate the restriction unnoticed.
//!
//! # Example
//! ```yaml
//! objectives: {residency: [eu-central-1]}
//! backup:
//!   offsite: {kind: azure-blob, container: backups, account: shop}
//! ```
//!
//! # Fix
//! Set the `region` of that location. If the region is allowed, add its name to `residency`.
//!
//! # Source
//! R-BK-170.

use super::locations::residency_finding;
use crate::blueprint::residency::find_violations;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "BK176",
    name: "data-in-an-unknown-place",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &["objectives.residency", "backup.*.region"],
    check: Check::Blueprint(find_data_in_unknown_places),
};

fn find_data_in_unknown_places(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for found in find_violations(blueprint).into_iter().filter(|found| !found.is_outside) {
        let (title, fix) = match found.location.region {
            Some(name) => (
                format!("it is unknown whether `{name}` meets the data residency requirement"),
                format!("add `{name}` to `{}` if it does", found.declared_at),
            ),
            None => (
                "the region of this storage location is unknown".to_owned(),
                format!("set `{}`", found.location.at),
            ),
        };
        findings.push(residency_finding(&RULE, &found, title).fix(fix));
    }
}

//! hagen cannot tell whether a copy keeps to its residency.
//!
//! # What it finds
//! Data has a `residency`, and a copy of it has no region, or one that is not listed and is no region of AWS or Google Cloud.
//!
//! # Why it matters
//! A copy in an unknown place may break the restriction, and nobody notices.
//!
//! # Example
//! ```yaml
//! objectives: {residency: [eu-central-1]}
//! backup:
//!   offsite: {kind: azure-blob, container: backups, account: shop}
//! ```
//!
//! # Fix
//! Write the `region` of the copy. If that place is allowed, add its name to `residency`.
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
                format!("it is unknown whether `{name}` lies within the residency"),
                format!("add `{name}` to `{}` if it does", found.declared_at),
            ),
            None => (
                "the region of this copy is unknown".to_owned(),
                format!("write `{}`", found.location.at),
            ),
        };
        findings.push(residency_finding(&RULE, &found, title).fix(fix));
    }
}

//! Records of one name and type use different routing types.
//!
//! # What it finds
//! In Route 53 change batches, a record set has a different routing field (`Failover`, `GeoLocation`, `Weight`, `Region`,
//! `MultiValueAnswer`, …) than the first set of its name and type, or lacks the field. The rule checks all batches for a hosted
//! zone together and ignores records that a `DELETE` removes. A blueprint has only one `routing` per name.
//! A conflict between two files is a warning: they may be for different zones, or one may undo the other.
//!
//! # Why it matters
//! Route 53 refuses the change, and with it the whole batch.
//!
//! # Example
//! ```json
//! [{"Name": "api.example.com", "Type": "A", "SetIdentifier": "eu", "GeoLocation": {"ContinentCode": "EU"}},
//!  {"Name": "api.example.com", "Type": "A", "SetIdentifier": "second", "Failover": "SECONDARY"}]
//! ```
//!
//! # Fix
//! Nest the records. Give the name one routing type, and make its records aliases to subdomains that each have their own routing
//! type.
//!
//! # Source
//! F-DN-06: Route 53 documentation, values of record sets.

use std::mem::discriminant;

use crate::rules::prelude::*;
use crate::scan::route53::model::ZoneRecord;

pub(crate) static RULE: Rule = Rule {
    id: "DN006",
    name: "policies-mixed",
    group: Group::Dns,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_mixed_routing),
};

fn find_mixed_routing(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for group in &files.zones().groups {
        let together = group.chunk_by(ZoneRecord::is_applied_with).find_map(find_conflict);
        let Some((first, other)) = together.or_else(|| find_conflict(group)) else {
            continue;
        };
        let title = format!(
            "{} {} has two routing types",
            first.label(),
            first.kind.value.escape_debug()
        );
        let mut finding = RULE
            .finding(other.routing.place(), title)
            .label(other.routing.field)
            .also(first.routing.place(), first.routing.field)
            .because(
                "all records of a name and type must use the same routing, or Route 53 rejects the batch (F-DN-06)",
            )
            .fix("give each routing type its own name, and point the parent name to it with alias records");
        if together.is_none() {
            files.mark_doubted(
                &mut finding,
                "the two records may be for different zones, or one may replace the other",
            );
        }
        findings.push(finding);
    }
}

/// Returns the first record and one with another routing policy.
fn find_conflict<'s, 'a>(records: &'s [ZoneRecord<'a>]) -> Option<(&'s ZoneRecord<'a>, &'s ZoneRecord<'a>)> {
    let first = records.first()?;
    Some((
        first,
        records
            .iter()
            .find(|other| discriminant(&other.routing.value) != discriminant(&first.routing.value))?,
    ))
}

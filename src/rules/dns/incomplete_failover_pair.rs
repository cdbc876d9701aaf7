//! A failover record lacks its primary or its secondary.
//!
//! # What it finds
//! The failover records of a name and type all have the same role. Two in one batch, state or plan are an error. A
//! single one is a warning, because its partner may be defined elsewhere.
//!
//! # Why it matters
//! Without a secondary, Route 53 keeps answering with the failed primary. Without a primary, all clients go to the
//! standby. Route 53 refuses a second record with the same role.
//!
//! # Example
//! ```json
//! {"Name": "api.example.com", "Type": "A", "SetIdentifier": "ireland", "Failover": "PRIMARY"}
//! ```
//!
//! # Fix
//! Create one `PRIMARY` and one `SECONDARY` record with the same name and type.
//!
//! # Source
//! F-DN-04, F-DN-10.

use std::collections::{BTreeMap, BTreeSet};

use crate::rules::prelude::*;
use crate::scan::route53::model::{FailoverRole, ZoneRecord};

pub(crate) static RULE: Rule = Rule {
    id: "DN160",
    name: "incomplete-failover-pair",
    group: Group::Dns,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_incomplete_pairs),
};

fn find_incomplete_pairs(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let mut zones_by_role: BTreeMap<_, BTreeSet<&str>> = BTreeMap::new();
    for record in files.zones().records() {
        zones_by_role
            .entry((&record.host, record.kind.value, record.role()))
            .or_default()
            .insert(record.zone);
    }
    for group in &files.zones().groups {
        let records: Vec<&ZoneRecord<'_>> = group.iter().filter(|record| record.role().is_some()).collect();
        let Some((last, others)) = records.split_last() else {
            continue;
        };
        let (missing, why) = if last.role() == Some(FailoverRole::Primary) {
            (
                FailoverRole::Secondary,
                "Route 53 keeps answering with the primary while it is down (F-DN-04)",
            )
        } else {
            (
                FailoverRole::Primary,
                "Route 53 sends all clients to the secondary, and has nothing to fail over to",
            )
        };
        // A batch that names no zone may be for any.
        let may_share =
            |zones: &BTreeSet<&str>| last.zone.is_empty() || zones.contains("") || zones.contains(last.zone);
        if zones_by_role
            .get(&(&last.host, last.kind.value, Some(missing)))
            .is_some_and(may_share)
        {
            continue;
        }
        let role = missing.name();
        let title = format!(
            "{} {} has no {role} record",
            last.label(),
            last.kind.value.escape_debug()
        );
        let mut finding = RULE.finding(last.routing.place(), title);
        if let Some(twin) = others.iter().find(|other| other.is_applied_with(last)) {
            finding = finding
                .also(twin.routing.place(), "has the same role")
                .because("Route 53 accepts one primary and one secondary for a name and type")
                .fix(format!("make one of the two the {role}"));
        } else {
            finding = finding
                .because(why)
                .fix(format!("add a {role} record with the same name and type"));
            files.mark_doubted(&mut finding, "the other record may be defined elsewhere");
        }
        findings.push(finding);
    }
}

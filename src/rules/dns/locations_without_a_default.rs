//! Geolocation records have no default location.
//!
//! # What it finds
//! In Route 53 change batches, no geolocation record of a name and type has `CountryCode: "*"`. If the zone already has a default
//! that is not in the files, add it to them or waive the finding. In a blueprint, validation rejects this (BP053).
//! In hand-written files the finding is at most a warning, because the hosted zone may already have a default record.
//!
//! # Why it matters
//! Route 53 returns the most specific matching location. A client that matches none, or whose location is unknown, cannot resolve
//! the name.
//!
//! # Example
//! ```json
//! {"Name": "api.example.com", "Type": "A", "SetIdentifier": "na", "GeoLocation": {"ContinentCode": "NA"}}
//! ```
//!
//! # Fix
//! Add a record of the same name and type with `"GeoLocation": {"CountryCode": "*"}`.
//!
//! # Source
//! F-DN-05, X-DN-4: Route 53 documentation, geolocation routing.

use std::collections::BTreeSet;

use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "DN001",
    name: "locations-without-a-default",
    group: Group::Dns,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_missing_default_locations, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::Assumed("the hosted zone may already have a default record")];

fn find_missing_default_locations(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for group in &files.zones().groups {
        let Some(first) = group.iter().find(|record| record.location().is_some()) else {
            continue;
        };
        let locations = group.iter().filter_map(|record| record.location());
        let codes: BTreeSet<&str> = locations
            .filter_map(|at| at.subdivision.or(at.country).or(at.continent))
            .collect();
        if codes.contains("*") {
            continue;
        }
        let codes: Vec<String> = codes.iter().map(|code| code.escape_debug().to_string()).collect();
        let default = first
            .origin
            .spell("\"GeoLocation\": {\"CountryCode\": \"*\"}", "country = \"*\"");
        let title = format!(
            "{} {} has no default location",
            first.label(),
            first.kind.value.escape_debug()
        );
        let finding = RULE
            .finding(first.routing.place(), title)
            .label(format!("only clients in {} get an answer", codes.join(", ")))
            .because("a client that is in none of the locations gets no answer at all (F-DN-05, X-DN-4)")
            .fix(format!("add a record of this name and type with `{default}`"));
        findings.push(finding);
    }
}

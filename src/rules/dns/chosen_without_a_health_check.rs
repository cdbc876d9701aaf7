//! A failover, geolocation, latency or weighted record has no health check.
//!
//! # What it finds
//! A non-alias record set with `Failover`, `GeoLocation`, `Weight`, `Region` (latency) or `MultiValueAnswer` has no
//! `HealthCheckId`. The rule skips records with a weight of 0 and last-resort records: a `SECONDARY` and the default location.
//! The finding is a warning for latency and multivalue records. hagen renders only aliases.
//! It is also a warning for a weighted or geolocation record, which may be meant only to split traffic.
//!
//! # Why it matters
//! A record without a health check always counts as healthy. Route 53 returns it even when its endpoint is down, and never fails
//! over.
//!
//! # Example
//! ```json
//! {"Name": "api.example.com", "Type": "A", "SetIdentifier": "primary", "Failover": "PRIMARY", "TTL": 60,
//!  "ResourceRecords": [{"Value": "192.0.2.10"}]}
//! ```
//!
//! # Fix
//! Create a health check for the endpoint, and set `HealthCheckId` to its id.
//!
//! # Source
//! F-DN-04: Route 53 documentation, DNS failover.

use super::records::doubt_traffic_split;
use crate::rules::prelude::*;
use crate::scan::route53::model::RecordRouting;

pub(crate) static RULE: Rule = Rule {
    id: "DN007",
    name: "chosen-without-a-health-check",
    group: Group::Dns,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_records_without_health_checks),
};

fn find_records_without_health_checks(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for record in files
        .zones()
        .records()
        .filter(|record| record.routing.value != RecordRouting::Simple)
    {
        let Some(values) = record.values_key.filter(|_| record.alias.is_none()) else {
            continue;
        };
        if record.check.is_some() || record.is_last_resort() {
            continue;
        }
        let field = record.origin.spell("HealthCheckId", "health_check_id");
        let mut finding = RULE
            .finding(
                record.routing.place(),
                format!("a record of {} always counts as healthy", record.label()),
            )
            .label("routes without a health check")
            .also(Place::Span(values), "returned even when it is down")
            .because("without a health check, Route 53 cannot detect that the endpoint is down (F-DN-04)")
            .fix(format!(
                "create a health check for the endpoint, and set `{field}` to its id"
            ));
        doubt_traffic_split(files, &mut finding, record);
        if record.role().is_none() {
            finding.level = finding.level.max(Level::Warning);
        }
        findings.push(finding);
    }
}

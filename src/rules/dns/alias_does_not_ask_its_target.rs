//! An alias record never fails over, because it ignores its target's health.
//!
//! # What it finds
//! An alias with `Failover`, `GeoLocation`, `Region` (latency) or `Weight` has `EvaluateTargetHealth: false` and no
//! `HealthCheckId`. The rule skips records with a weight of 0 and last-resort records: a `SECONDARY` and the default location.
//! The finding is a warning for latency records, and for CloudFront, whose health Route 53 cannot evaluate. In the
//! rendered output, `verify` rejects such a record.
//! It is also a warning for a weighted or geolocation record, which may be meant only to split traffic.
//!
//! # Why it matters
//! Route 53 consults neither the load balancer nor a health check. A region that is down still counts as healthy and keeps its
//! share of the clients.
//!
//! # Example
//! ```json
//! {"Name": "api.example.com", "Type": "A", "SetIdentifier": "primary", "Failover": "PRIMARY",
//!  "AliasTarget": {"HostedZoneId": "Z32O12XQLNTSW2", "DNSName": "api-1a2b.eu-west-1.elb.amazonaws.com",
//!                  "EvaluateTargetHealth": false}}
//! ```
//!
//! # Fix
//! Set `"EvaluateTargetHealth": true`. CloudFront does not support this, so set a `HealthCheckId` there.
//!
//! # Source
//! F-DN-04, F-DN-07, F-DN-15: Route 53 documentation, values of alias records; API reference, AliasTarget (no
//! `EvaluateTargetHealth` for CloudFront).

use super::records::doubt_traffic_split;
use crate::rules::prelude::*;
use crate::scan::route53::model::{RecordRouting, normalize_name};

pub(crate) static RULE: Rule = Rule {
    id: "DN008",
    name: "alias-does-not-ask-its-target",
    group: Group::Dns,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_aliases_that_ignore_health),
};

fn find_aliases_that_ignore_health(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for record in files
        .zones()
        .records()
        .filter(|record| record.routing.value != RecordRouting::Simple)
    {
        let Some(evaluates) = record.alias.as_ref().and_then(|alias| alias.evaluates_health) else {
            continue;
        };
        if evaluates.value || record.check.is_some() || record.is_last_resort() {
            continue;
        }
        let edge = record
            .alias_name()
            .is_some_and(|name| normalize_name(name.value).ends_with(".cloudfront.net"));
        let fix = if edge {
            format!(
                "create a health check for the CloudFront origin and set `{}` to its id; Route 53 cannot evaluate \
                 CloudFront itself",
                record.origin.spell("HealthCheckId", "health_check_id")
            )
        } else {
            format!("set {}", record.origin.assignment(evaluates.field, true))
        };
        let mut finding = RULE
            .finding(
                evaluates.place(),
                format!("a record of {} always counts as healthy", record.label()),
            )
            .label("ignores the target's health")
            .also(record.routing.place(), "routes without a health check")
            .because("an alias fails over only if it evaluates its target or has a health check of its own (F-DN-07)")
            .fix(fix);
        doubt_traffic_split(files, &mut finding, record);
        if edge || record.role().is_none() {
            finding.level = finding.level.max(Level::Warning);
        }
        findings.push(finding);
    }
}

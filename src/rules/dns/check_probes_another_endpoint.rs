//! A health check does not probe the endpoint of its record.
//!
//! # What it finds
//! A Route 53 health check probes the name that fails over, or the target of another record of that name. It is a
//! warning if the check probes an address or a load balancer that no record of the name has.
//!
//! A request that creates a check has no id yet, so the files may not tell which record uses it. Then the finding is a
//! warning: for a check of the name that fails over, and where one record's target has a spare check and another's has
//! none.
//!
//! # Why it matters
//! A check of the name itself follows the failover, turns healthy and sends the clients back. A check of another
//! endpoint keeps a failed region in the DNS answers, and removes a healthy one.
//!
//! # Example
//! ```json
//! [{"Name": "api.example.com", "Type": "A", "Failover": "PRIMARY", "HealthCheckId": "1f0c"},
//!  {"Id": "1f0c", "HealthCheckConfig": {"Type": "HTTPS", "FullyQualifiedDomainName": "api.example.com"}}]
//! ```
//!
//! # Fix
//! Give each region a name of its own, such as `eu-west-1.api.example.com`, and probe that.
//!
//! # Source
//! Route 53, API reference: `HealthCheckId` of ResourceRecordSet, `FullyQualifiedDomainName` of HealthCheckConfig.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use super::records::balancer_region;
use crate::rules::prelude::*;
use crate::scan::route53::model::{ZoneHealthCheck, ZoneRecord};

pub(crate) static RULE: Rule = Rule {
    id: "DN162",
    name: "check-probes-another-endpoint",
    group: Group::Dns,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_checks_of_other_endpoints),
};

/// The checks that any record may use, by their resolved endpoint.
type UnassignedChecks<'s, 'a> = BTreeMap<String, Vec<&'s ZoneHealthCheck<'a>>>;

fn find_checks_of_other_endpoints(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let zones = files.zones();
    let mut unassigned = UnassignedChecks::new();
    for check in zones
        .checks
        .iter()
        .filter(|check| check.id.is_none() && !zones.is_used(check))
    {
        if let Some(endpoint) = check.endpoint {
            unassigned.entry(zones.resolve(endpoint.value)).or_default().push(check);
        }
    }
    let moving: BTreeSet<&String> = zones
        .records()
        .filter(|record| record.fails_over())
        .map(|record| &record.host)
        .collect();
    let mut reported = BTreeSet::new();
    for group in zones.bounded_groups() {
        let owners: BTreeMap<String, &ZoneRecord<'_>> = group
            .iter()
            .flat_map(|record| zones.endpoints(record).into_iter().map(move |at| (at, record)))
            .collect();
        for record in group
            .iter()
            .filter(|record| record.fails_over() && record.check.is_some())
        {
            let own = zones.endpoints(record);
            // A nested name has several endpoints, and its own records are judged.
            if own.iter().any(|name| moving.contains(name)) {
                continue;
            }
            let finding = match zones.check_of(record) {
                Some(check) => judge_assigned(files, record, check, &own, &owners),
                None => judge_unassigned(files, record, &unassigned, &own, &owners),
            };
            // The A and the AAAA record share their check.
            findings
                .extend(finding.filter(|found| matches!(found.primary.place, Place::Span(at) if reported.insert(at))));
        }
    }
}

fn judge_assigned(
    files: &View<'_>,
    record: &ZoneRecord<'_>,
    check: &ZoneHealthCheck<'_>,
    own: &BTreeSet<String>,
    owners: &BTreeMap<String, &ZoneRecord<'_>>,
) -> Option<Diagnostic> {
    let probed = files.zones().resolve(check.endpoint?.value);
    if probed == record.host {
        return own_name_finding(record, check);
    }
    // An inverted check is a switch, which DN019 judges.
    if own.is_empty() || own.contains(&probed) || check.inverted.is_some_and(|flag| flag.value) {
        return None;
    }
    let mut finding = other_endpoint_finding(record, check)?;
    let is_address = |name: &String| name.parse::<Ipv4Addr>().is_ok();
    let is_balancer = |name: &String| balancer_region(name).is_some();
    match owners.get(&probed) {
        // DN161 reports a shared check.
        Some(owner) if owners.len() == 2 && owner.check.map(|id| id.value) == record.check.map(|id| id.value) => {
            return None;
        }
        Some(_) => {}
        None if own.iter().chain([&probed]).all(is_address) || own.iter().chain([&probed]).all(is_balancer) => {
            files.mark_doubted(&mut finding, "both endpoints may lead to the same servers");
        }
        None => return None,
    }
    Some(finding)
}

fn judge_unassigned(
    files: &View<'_>,
    record: &ZoneRecord<'_>,
    unassigned: &UnassignedChecks<'_, '_>,
    own: &BTreeSet<String>,
    owners: &BTreeMap<String, &ZoneRecord<'_>>,
) -> Option<Diagnostic> {
    if own.iter().any(|name| unassigned.contains_key(name)) {
        return None;
    }
    let mut finding = if let Some(checks) = unassigned.get(&record.host) {
        own_name_finding(record, checks.first()?)?
    } else {
        let mut probed = owners
            .iter()
            .filter_map(|(name, owner)| Some((unassigned.get(name)?, owner)));
        let (checks, _) = probed.find(|(checks, owner)| checks.len() > usize::from(owner.check.is_some()))?;
        other_endpoint_finding(record, checks.first()?)?
    };
    files.mark_doubted(&mut finding, "the files do not show which check has the record's id");
    Some(finding)
}

fn own_name_finding(record: &ZoneRecord<'_>, check: &ZoneHealthCheck<'_>) -> Option<Diagnostic> {
    let endpoint = check.endpoint?;
    Some(
        RULE.finding(
            endpoint.place(),
            format!("the health check of {} probes that same name", record.label()),
        )
        .label("resolves to whichever endpoint is healthy")
        .also(record.check?.place(), "the record's check")
        .because("after a failover the check reaches the other endpoint, turns healthy and sends clients back")
        .fix(format!(
            "set `{}` of {} to a name that resolves only to this record's endpoint",
            endpoint.field,
            check.label()
        )),
    )
}

fn other_endpoint_finding(record: &ZoneRecord<'_>, check: &ZoneHealthCheck<'_>) -> Option<Diagnostic> {
    let (endpoint, target) = check.endpoint.zip(record.targets.first())?;
    let wanted = target.value.escape_debug();
    Some(
        RULE.finding(
            endpoint.place(),
            format!("the health check of {} probes another endpoint", record.label()),
        )
        .label("not the record's target")
        .also(target.place(), "the record's target")
        .because("the record stays in the DNS answers while its own endpoint is down")
        .fix(format!(
            "give the record a check whose `{}` leads to `{wanted}`",
            endpoint.field
        )),
    )
}

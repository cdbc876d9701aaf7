//! DNS failover alone takes longer than the RTO.
//!
//! # What it finds
//! A record fails over, and `failures × interval + 6 s + 60 s` exceeds the RTO for region loss. A health check waits at most 6 s,
//! and resolvers cache an alias for 60 s. The rule uses the RTO of the services behind the host, or else the global RTO. Without
//! an RTO it reports nothing. It does not count manual steps, databases or resolvers that cache beyond the TTL.
//!
//! Files have no RTO. There the rule reports a TTL above 60 s on a record that fails over, or on the record that such
//! an alias takes its TTL from. It also reports a health check whose `failures × interval` exceeds 120 s.
//!
//! # Why it matters
//! You cannot meet the RTO, however fast the other region recovers.
//!
//! # Example
//! ```yaml
//! objectives:
//!   scenarios: {region-loss: {rto: 3m}}
//! dns:
//!   records:
//!     api: {health: {interval: 30s, failures: 5}}   # 150 s + 6 s + 60 s
//! ```
//!
//! # Fix
//! Set `interval: 10s` and `failures: 3`, which gives 96 seconds. Route 53 cannot fail over in less than 76 seconds.
//!
//! # Source
//! X-DN-1, X-DN-2, F-DN-02, F-DN-08: Route 53 documentation, how health checks decide, alias records.

use std::collections::BTreeMap;

use crate::assess::constants::DNS_TTL;
use crate::assess::region::{CHECK_TIMEOUT, record_failover};
use crate::blueprint::dns::Record;
use crate::blueprint::raw::{DnsFailover, Scenario};
use crate::plan::targets::{self, DeclaredTarget, Item};
use crate::rules::prelude::*;
use crate::scan::route53::model::{ZoneHealthCheck, ZoneRecord};

pub(crate) static RULE: Rule = Rule {
    id: "DN009",
    name: "dns-alone-takes-the-rto",
    group: Group::Dns,
    level: Level::Warning,
    security: false,
    fields: &[
        "dns.records.*.health.interval",
        "dns.records.*.health.failures",
        "objectives.scenarios",
        "objectives.rto",
    ],
    check: Check::Both(find_slow_dns_failover, find_slow_dns_failover_in_files),
};

fn find_slow_dns_failover(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let records = blueprint.dns_records();
    if records.iter().all(|record| record.failover == DnsFailover::None) {
        return;
    }
    let strictest = rto_by_host(blueprint);
    let all = targets::rto(blueprint, &Item::system(), Some(Scenario::RegionLoss));
    for record in records.iter().filter(|record| record.failover != DnsFailover::None) {
        let rto = strictest.get(record.host.as_str()).or(all.as_ref());
        findings.extend(rto.and_then(|rto| check_record(blueprint, record, rto)));
    }
}

/// The shortest RTO for the loss of a region among the public services of each host.
fn rto_by_host(blueprint: &Blueprint) -> BTreeMap<&str, DeclaredTarget> {
    let mut by_host: BTreeMap<&str, DeclaredTarget> = BTreeMap::new();
    for service in blueprint.services.iter().filter(|service| service.is_public()) {
        let Some(host) = service.host.as_deref() else { continue };
        let Some(rto) = targets::rto(blueprint, &service.into(), Some(Scenario::RegionLoss)) else {
            continue;
        };
        if by_host.get(host).is_none_or(|known| rto.value < known.value) {
            by_host.insert(host, rto);
        }
    }
    by_host
}

fn check_record(blueprint: &Blueprint, record: &Record<'_>, rto: &DeclaredTarget) -> Option<Diagnostic> {
    let health = &record.spec.health;
    let failover = record_failover(blueprint, record.label, health);
    let takes = failover.worst();
    let ttl = failover.worst_of(DNS_TTL.name).secs();
    let usual = 3 * 10 + CHECK_TIMEOUT + ttl;
    if takes <= rto.value {
        return None;
    }
    let at = path!["dns", "records", record.label, "health"];
    let fix = if rto.value.secs() >= usual {
        format!("set `interval: 10s, failures: 3`: 3 × 10 s + {CHECK_TIMEOUT} s + {ttl} s = {usual} s")
    } else {
        format!(
            "even `interval: 10s, failures: 1` takes {} s: raise the RTO for region loss",
            10 + CHECK_TIMEOUT + ttl
        )
    };
    Some(
        RULE.finding(
            Place::Value(at.key("interval")),
            format!(
                "DNS alone takes {takes:#} to fail over from a lost region, and the RTO is {:#}",
                rto.value
            ),
        )
        .identified_by(&["failover"])
        .worse_if_higher(takes)
        .worse_if_lower(rto.value)
        .label(format!("{} × {:#}", health.failures, health.interval))
        .also(
            Place::Value(at.key("failures")),
            format!("{} in a row", health.failures),
        )
        .also(Place::Value(rto.at.clone()), format!("{:#} at most", rto.value))
        .because(format!(
            "{} × {:#} + {CHECK_TIMEOUT} s for the last answer + {ttl} s TTL of an alias = {takes:#} (X-DN-1, X-DN-2)",
            health.failures, health.interval
        ))
        .fix(fix),
    )
}

/// In seconds, as AWS recommends (F-DN-08).
const LONGEST_TTL: u32 = 60;
/// In seconds: one failure more than Route 53's defaults need (F-DN-01).
const LONGEST_DETECTION: u32 = 120;

fn find_slow_dns_failover_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let zones = files.zones();
    let moving = zones
        .groups
        .iter()
        .filter(|group| group.iter().any(ZoneRecord::fails_over));
    findings.extend(moving.flatten().filter_map(|record| check_ttl(files, record)));
    for check in &zones.checks {
        let Some(failures) = check.failures else { continue };
        let detection = detection_seconds(check);
        if detection <= LONGEST_DETECTION {
            continue;
        }
        let title = format!(
            "the health check {} needs {detection} s to notice an outage",
            check.label()
        );
        let interval = check
            .origin
            .assignment(check.origin.spell("RequestInterval", "request_interval"), 10);
        let mut finding = RULE
            .finding(failures.place(), title)
            .identified_by(&["health check", &check.label()])
            .worse_if_higher(detection)
            .label(format!("{} failures in a row", failures.value))
            .because("clients go to the failed endpoint for that time, and then for the TTL (X-DN-1, X-DN-2)")
            .fix(format!(
                "set {}; a new check can also have {interval}",
                check.origin.assignment(failures.field, 3)
            ));
        if !zones.is_used(check) {
            files.mark_doubted(&mut finding, "the files do not show that a record uses this check");
        }
        findings.push(finding);
    }
}

fn detection_seconds(check: &ZoneHealthCheck<'_>) -> u32 {
    check
        .failures
        .map_or(3, |count| count.value)
        .saturating_mul(check.interval.map_or(30, |seconds| seconds.value))
}

fn check_ttl<'a>(files: &View<'a>, record: &ZoneRecord<'a>) -> Option<Diagnostic> {
    let zones = files.zones();
    let owner = if record.alias.is_some() {
        zones.simple_record(record.alias_name()?.value)?
    } else {
        record
    };
    let ttl = owner.ttl.filter(|ttl| ttl.value > LONGEST_TTL)?;
    let detection = zones
        .check_of(record)
        .filter(|check| check.endpoint.is_some())
        .map(detection_seconds);
    let before = detection.map_or_else(|| "the time".to_owned(), |seconds| format!("the {seconds} s"));
    let title = format!(
        "clients of {} keep a failed address for up to {} s",
        record.label(),
        ttl.value
    );
    Some(
        RULE.finding(ttl.place(), title)
            .identified_by(&["TTL", &record.label()])
            .worse_if_higher(ttl.value)
            .label("resolvers cache the answer this long")
            .also(record.routing.place(), "the answer changes in an outage")
            .because(format!(
                "the TTL adds to {before} that Route 53 needs to notice the outage (F-DN-08, X-DN-2)"
            ))
            .fix(format!(
                "set {} or less",
                owner.origin.assignment(ttl.field, LONGEST_TTL)
            )),
    )
}

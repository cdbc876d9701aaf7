//! A Route 53 health check cannot tell whether the service works.
//!
//! # What it finds
//! A check has a private or local address, an interval other than 10 or 30 s, or a failure threshold outside 1 to 10.
//! Route 53 refuses these. It is a warning if a check speaks HTTP to port 443 or HTTPS to port 80, or only opens a TCP
//! connection to one of them.
//!
//! # Why it matters
//! A check with the wrong protocol always fails. A load balancer accepts TCP connections even when every server behind
//! it is down, so that check always passes.
//!
//! # Example
//! ```json
//! {"HealthCheckConfig": {"Type": "TCP", "FullyQualifiedDomainName": "eu.example.com", "Port": 443}}
//! ```
//!
//! # Fix
//! Request the readiness path over HTTPS from a public address. For a private endpoint, check a CloudWatch alarm.
//!
//! # Source
//! F-DN-01, F-DN-02, F-DN-03.

use std::net::Ipv4Addr;

use crate::rules::prelude::*;
use crate::scan::route53::model::ZoneHealthCheck;

pub(crate) static RULE: Rule = Rule {
    id: "DN163",
    name: "check-cannot-see-the-service",
    group: Group::Dns,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_blind_checks),
};

fn find_blind_checks(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for check in &files.zones().checks {
        findings.extend(
            [
                check_address(files, check),
                check_limits(check),
                check_protocol(files, check),
            ]
            .into_iter()
            .flatten(),
        );
    }
}

fn check_address(files: &View<'_>, check: &ZoneHealthCheck<'_>) -> Option<Diagnostic> {
    let endpoint = check.endpoint?;
    let resolved = files.zones().resolve(endpoint.value);
    resolved
        .parse::<Ipv4Addr>()
        .ok()
        .filter(|ip| ip.is_private() || ip.is_loopback() || ip.is_link_local())?;
    let mut finding = RULE
        .finding(
            endpoint.place(),
            format!("the health check {} cannot reach {resolved}", check.label()),
        )
        .label("not a public address")
        .because("Route 53's checkers connect from the internet")
        .fix(format!(
            "set `{}` to a public endpoint, or check a CloudWatch alarm instead",
            endpoint.field
        ));
    if resolved != endpoint.value {
        files.mark_doubted(&mut finding, "the name may have another address in a public zone");
    }
    Some(finding)
}

fn check_limits(check: &ZoneHealthCheck<'_>) -> Option<Diagnostic> {
    let interval = check.interval.filter(|seconds| !matches!(seconds.value, 10 | 30));
    let failures = check.failures.filter(|count| !matches!(count.value, 1..=10));
    let (setting, (allowed, usual)) = interval
        .zip(Some(("10 or 30", 10)))
        .or(failures.zip(Some(("1 to 10", 3))))?;
    Some(
        RULE.finding(
            setting.place(),
            format!("Route 53 refuses the health check {}", check.label()),
        )
        .because(format!("`{}` must be {allowed} (F-DN-01)", setting.field))
        .fix(format!("set {}", check.origin.assignment(setting.field, usual))),
    )
}

fn check_protocol(files: &View<'_>, check: &ZoneHealthCheck<'_>) -> Option<Diagnostic> {
    let (kind, port) = check.kind.zip(check.port)?;
    let (fault, why) = match (kind.value.trim_end_matches("_STR_MATCH"), port.value) {
        ("TCP", 80 | 443) => (
            "only opens a connection",
            "a proxy accepts connections while all its servers are down",
        ),
        ("HTTP", 443) | ("HTTPS", 80) => (
            "speaks the wrong protocol",
            "the check fails while the service is healthy",
        ),
        _ => return None,
    };
    let wanted = check
        .origin
        .assignment(kind.field, if port.value == 443 { "\"HTTPS\"" } else { "\"HTTP\"" });
    let mut finding = RULE
        .finding(kind.place(), format!("the health check {} {fault}", check.label()))
        .also(port.place(), "the port")
        .because(why)
        .fix(format!("set {wanted}, and request the service's readiness path"));
    files.mark_doubted(&mut finding, "the port may serve another protocol than usual");
    Some(finding)
}

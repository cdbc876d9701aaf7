//! A load balancer with a dual-stack name has no AAAA record.
//!
//! # What it finds
//! A Route 53 change batch has an A alias to a name that starts with `dualstack.`, and the files have no AAAA record with the
//! same name and set identifier. For a blueprint, hagen renders AAAA records if all load balancers have IPv6, and warns if only
//! some do (BP058).
//!
//! # Why it matters
//! Clients that have only IPv6 find no address, although the load balancer would answer them.
//!
//! # Example
//! ```json
//! {"Name": "api.example.com", "Type": "A",
//!  "AliasTarget": {"HostedZoneId": "Z32O12XQLNTSW2", "DNSName": "dualstack.api-1a2b.eu-west-1.elb.amazonaws.com",
//!                  "EvaluateTargetHealth": true}}
//! ```
//!
//! # Fix
//! Add a copy of the record with `"Type": "AAAA"`.
//!
//! # Source
//! R-DN-11.

use std::collections::BTreeSet;

use crate::rules::prelude::*;
use crate::scan::route53::model::normalize_name;

pub(crate) static RULE: Rule = Rule {
    id: "DN011",
    name: "dual-stack-without-aaaa",
    group: Group::Dns,
    level: Level::Info,
    security: false,
    fields: &[],
    check: Check::Files(find_missing_aaaa_records),
};

fn find_missing_aaaa_records(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let of_type = |kind: &'static str| {
        let records = files.zones().records().filter(move |record| record.kind.value == kind);
        records.map(|record| ((&record.host, record.identifier.map(|name| name.value)), record))
    };
    let known: BTreeSet<_> = of_type("AAAA").map(|(identity, _)| identity).collect();
    for (_, record) in of_type("A").filter(|(identity, _)| !known.contains(identity)) {
        let Some(name) = record
            .alias_name()
            .filter(|name| normalize_name(name.value).starts_with("dualstack."))
        else {
            continue;
        };
        findings.push(
            RULE.finding(name.place(), format!("IPv6 clients cannot resolve {}", record.label()))
                .label("may have IPv6 addresses too")
                .also(record.kind.place(), "publishes only IPv4 addresses")
                .because(
                    "there is no AAAA record beside this A; AWS also gives this prefix to load balancers without IPv6 \
                     (R-DN-11)",
                )
                .fix("if the load balancer has IPv6, add the same record with the type AAAA"),
        );
    }
}

//! A CNAME is at the zone apex.
//!
//! # What it finds
//! A Route 53 change batch has a CNAME for a name that also has an SOA or NS record in the files. Without those records, the rule
//! recognises an apex only if the name is directly below a public suffix such as `.com`. hagen renders only aliases.
//!
//! # Why it matters
//! A name with a CNAME can have no other records, but the apex always has SOA and NS records. Route 53 rejects the batch.
//!
//! # Example
//! ```json
//! [{"Name": "example.com", "Type": "NS", "TTL": 300, "ResourceRecords": [{"Value": "ns-1.example.net"}]},
//!  {"Name": "example.com", "Type": "CNAME", "TTL": 60, "ResourceRecords": [{"Value": "lb.example.net"}]}]
//! ```
//!
//! # Fix
//! Use alias records of type A and AAAA, which are allowed at the apex.
//!
//! # Source
//! F-DN-09: Route 53 documentation, alias records and others.

use std::collections::BTreeMap;

use crate::rules::prelude::*;
use crate::scan::route53::model::DnsOrigin;

pub(crate) static RULE: Rule = Rule {
    id: "DN010",
    name: "cname-at-the-apex",
    group: Group::Dns,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_apex_cnames),
};

fn find_apex_cnames(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let mut apexes = BTreeMap::new();
    let zones = files.zones();
    for record in zones
        .records()
        .filter(|record| matches!(record.kind.value, "NS" | "SOA"))
    {
        apexes.entry((record.zone, &record.host)).or_insert(record);
    }
    for record in zones.records().filter(|record| record.kind.value == "CNAME") {
        let apex = apexes.get(&(record.zone, &record.host));
        // A name in a plan may be relative to its zone: `api.eu`.
        let seems_apex = || matches!(record.origin, DnsOrigin::Api(_)) && is_registered(&record.host);
        if apex.is_none()
            && !zones
                .apexes
                .get(record.zone)
                .map_or_else(seems_apex, |name| *name == record.host)
        {
            continue;
        }
        let finding = RULE
            .finding(record.kind.place(), format!("{} cannot be a CNAME", record.label()))
            .label("must be the only record of this name");
        let finding = match apex {
            Some(apex) => finding.also(apex.kind.place(), "another record of the same name"),
            None => finding,
        };
        findings.push(
            finding
                .because(
                    "a CNAME allows no other record of its name, and the apex of a zone always has SOA and NS \
                     (F-DN-09)",
                )
                .fix("use an alias record of type A (and AAAA) instead"),
        );
    }
}

/// Whether a name is a registrable domain, and thus a zone apex.
fn is_registered(name: &str) -> bool {
    // In these countries people register names below a second ending: `.co.uk`.
    const COUNTRIES: [&str; 8] = ["au", "br", "in", "jp", "nz", "tr", "uk", "za"];
    const SECOND: [&str; 6] = ["ac", "co", "com", "net", "or", "org"];
    const ENDINGS: [&str; 32] = [
        "ai", "app", "at", "au", "be", "biz", "br", "ch", "cloud", "co", "com", "de", "dev", "es", "eu", "fr", "in",
        "info", "io", "it", "jp", "me", "net", "nl", "nz", "org", "pl", "se", "tr", "uk", "us", "za",
    ];
    match name.split('.').collect::<Vec<&str>>()[..] {
        [_, ending] => ENDINGS.contains(&ending),
        [_, second, ending] => SECOND.contains(&second) && COUNTRIES.contains(&ending),
        _ => false,
    }
}

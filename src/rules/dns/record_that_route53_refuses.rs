//! An invalid record makes Route 53 reject the whole batch.
//!
//! # What it finds
//! A change batch creates one of these:
//!
//! - an A or AAAA record whose value is not an address of that type;
//! - a record with a routing policy whose `SetIdentifier` is missing or repeats another;
//! - a TXT value without quotes;
//! - an alias with its own `TTL` or values;
//! - an alias to a load balancer, CloudFront or an S3 website whose type is not an address type;
//! - an alias to CloudFront that evaluates its target's health. This is a warning, because it rests on the API
//!   reference alone;
//! - a CNAME to an IP address, which Route 53 accepts but which does not resolve.
//!
//! The rule skips placeholders, including words such as `serverIP`, `REPLACE_ME` and `x.x.x.x`.
//!
//! # Why it matters
//! A batch is atomic. If one record is invalid, no record changes, possibly in the middle of a failover.
//!
//! # Example
//! ```json
//! {"Name": "api.example.com", "Type": "A", "TTL": 60, "ResourceRecords": [{"Value": "lb.example.net"}]}
//! ```
//!
//! # Fix
//! Use an IP address in A and AAAA records. Use a CNAME or an alias to point to a name.
//!
//! # Source
//! Route 53, API reference: ChangeResourceRecordSets, AliasTarget; supported record types.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use crate::rules::prelude::*;
use crate::scan::placeholders::{has_template_marker, is_variable_name};
use crate::scan::route53::model::{DnsOrigin, RecordRouting, ZoneRecord, normalize_name};

pub(crate) static RULE: Rule = Rule {
    id: "DN101",
    name: "record-that-route53-refuses",
    group: Group::Dns,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_invalid_records),
};

fn find_invalid_records(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for group in &files.zones().groups {
        for record in group {
            match record.alias {
                Some(_) => findings.extend(check_alias(record).or_else(|| check_cloudfront_health(record))),
                None => check_values(record, findings),
            }
        }
        group
            .chunk_by(ZoneRecord::is_applied_with)
            .for_each(|records| check_identifiers(records, findings));
    }
}

fn check_identifiers(records: &[ZoneRecord<'_>], findings: &mut Vec<Diagnostic>) {
    let mut seen = BTreeMap::new();
    for record in records
        .iter()
        .filter(|record| record.routing.value != RecordRouting::Simple)
    {
        let finding = match (record.identifier, record.origin) {
            (Some(own), _) => {
                let Some(first) = seen.insert(own.value, own.place()) else {
                    continue;
                };
                RULE.finding(
                    own.place(),
                    format!("two records of {} have the same identifier", record.label()),
                )
                .also(first, "the first one")
            }
            (None, DnsOrigin::Api(_)) => batch_finding(
                record.routing.place(),
                format!("a record of {} has no identifier", record.label()),
            ),
            // The provider demands one, so it is only unknown.
            (None, DnsOrigin::Terraform(..)) => continue,
        };
        let field = record.origin.spell("SetIdentifier", "set_identifier");
        findings.push(
            finding
                .because("Route 53 tells the records of a name and type apart only by their identifiers (F-DN-10)")
                .fix(format!("give each record its own `{field}`")),
        );
    }
}

fn check_alias(record: &ZoneRecord<'_>) -> Option<Diagnostic> {
    let target = record
        .alias_name()
        .map(|name| normalize_name(name.value))
        .unwrap_or_default();
    if let Some(key) = record.alias.as_ref()?.stray_key {
        return Some(
            batch_finding(key.place(), format!("an alias cannot have `{}`", key.field))
                .because(
                    "a record has either an alias or values with a TTL; Route 53 rejects a batch that combines them",
                )
                .fix(format!(
                    "remove `{}`: an alias uses the TTL and values of its target",
                    key.field
                )),
        );
    }
    // CloudFront also has the type that tells browsers of HTTP/3.
    let of_aws = target.ends_with(".elb.amazonaws.com")
        || target.contains(".elb.") && target.contains(".amazonaws.")
        || target.starts_with("s3-website");
    let wrong = match record.kind.value {
        "A" | "AAAA" | "" => false,
        "HTTPS" | "SVCB" => of_aws,
        _ => of_aws || target.ends_with(".cloudfront.net"),
    };
    let kind = wrong.then_some(record.kind)?;
    Some(
        batch_finding(
            Place::Span(kind.span),
            format!(
                "an alias to `{}` must be an address record, not {}",
                target.escape_debug(),
                record.kind.value.escape_debug()
            ),
        )
        .because("an alias must have its target's type, which is A or AAAA for a load balancer or website")
        .fix("change the type to A"),
    )
}

fn check_cloudfront_health(record: &ZoneRecord<'_>) -> Option<Diagnostic> {
    let alias = record.alias.as_ref()?;
    let is_cloudfront = alias
        .name
        .is_some_and(|name| normalize_name(name.value).ends_with(".cloudfront.net"));
    let evaluates = alias
        .evaluates_health
        .filter(|evaluates| evaluates.value && is_cloudfront)?;
    let title = format!(
        "the alias of {} cannot evaluate the health of CloudFront",
        record.label()
    );
    Some(
        RULE.finding_as(Level::Warning, evaluates.place(), title)
            .because("the API reference of Route 53 forbids this for a CloudFront distribution (F-DN-15)")
            .fix(format!(
                "set {}; a record that must fail over needs a health check of its own",
                record.origin.assignment(evaluates.field, false)
            )),
    )
}

fn check_values(record: &ZoneRecord<'_>, findings: &mut Vec<Diagnostic>) {
    // Terraform's provider adds the quotes itself.
    let needs_quotes = matches!(record.origin, DnsOrigin::Api(_));
    for value in &record.values {
        let text = value.value.trim();
        let is_open = text.contains(['$', '{', '<', '%', '@']) || has_template_marker(text) || is_variable_name(text);
        if is_open || matches!(record.kind.value, "A" | "AAAA") && is_variable(text) {
            continue;
        }
        let name = text.escape_debug();
        let (title, fix) = match record.kind.value {
            "A" if text.parse::<Ipv4Addr>().is_err() => (
                format!("`{name}` is not an IPv4 address"),
                suggest_address_fix(text, "A"),
            ),
            "AAAA" if text.parse::<Ipv6Addr>().is_err() => (
                format!("`{name}` is not an IPv6 address"),
                suggest_address_fix(text, "AAAA"),
            ),
            "TXT" | "SPF" if needs_quotes && !text.starts_with('"') => (
                format!("the text `{name}` is not quoted"),
                "use `\"\\\"…\\\"\"`: the quotes belong to the value",
            ),
            "CNAME" if text.parse::<IpAddr>().is_ok() => (
                format!("a CNAME must point to a name, but `{name}` is an address"),
                "change the type to A or AAAA",
            ),
            _ => continue,
        };
        findings.push(
            batch_finding(Place::Span(value.span), title)
                .because("a batch is applied as a whole or not at all")
                .fix(fix),
        );
    }
}

/// Whether a text is a word for an address, which a script replaces: `serverIP`, `PUBLIC_ADDRESS`.
fn is_variable(text: &str) -> bool {
    let names = ["IP", "Ip", "_ip", "ip_", "ADDR", "Addr", "addr"]
        .iter()
        .any(|word| text.contains(word));
    let names = names || text.ends_with("ip") || text.len() > 1 && text.bytes().all(|b| b.is_ascii_uppercase());
    let is_masked =
        text.contains('.') && text.starts_with(['x', 'X']) && text.bytes().all(|b| matches!(b, b'x' | b'X' | b'.'));
    names && !text.contains(['.', ':']) || is_masked
}

fn suggest_address_fix(text: &str, kind: &str) -> &'static str {
    match text.parse::<IpAddr>() {
        Ok(_) if kind == "A" => "change the type to AAAA",
        Ok(_) => "change the type to A",
        Err(_) if text.chars().any(|c| c.is_ascii_alphabetic()) => {
            "use an IP address; a name needs a CNAME or an alias"
        }
        Err(_) => "use an IP address",
    }
}

fn batch_finding(at: Place, title: String) -> Diagnostic {
    RULE.finding(at, title).label("the whole batch fails")
}

//! An alias record has the wrong hosted zone id for its load balancer.
//!
//! # What it finds
//! `DNSName` names an AWS load balancer, and `AliasTarget.HostedZoneId` is not the canonical id for the region and type in that
//! name. If hagen's table has no id for them, the rule reports only an id that is known to belong elsewhere. If the name has no
//! region (DN004), it reports an id that is not in the table at all. In a blueprint, validation rejects this (BP075).
//! The rule skips placeholders (`ELB_ZONE_ID`, `<zone>`).
//!
//! # Why it matters
//! Route 53 rejects the record, and the whole batch with it, or the alias points to something else.
//!
//! # Example
//! ```json
//! {"HostedZoneId": "Z35SXDOTRQ7X7K", "DNSName": "api-1a2b.eu-west-1.elb.amazonaws.com", "EvaluateTargetHealth": true}
//! ```
//!
//! # Fix
//! Use the `CanonicalHostedZoneId` from `aws elbv2 describe-load-balancers`, not the id of your own hosted zone.
//!
//! # Source
//! R-DN-03: the ids of load balancers by region.

use super::records::{BalancerName, parse_balancer_name};
use crate::blueprint::dns::zones::{load_balancer, owner};
use crate::blueprint::raw::LoadBalancerKind;
use crate::rules::prelude::*;
use crate::scan::placeholders::{has_template_marker, is_variable_name};
use crate::scan::route53::model::DnsOrigin;

pub(crate) static RULE: Rule = Rule {
    id: "DN003",
    name: "alias-names-another-zone",
    group: Group::Dns,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_wrong_alias_zones),
};

fn find_wrong_alias_zones(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for record in files.zones().records() {
        let Some((zone, name)) = record.alias.as_ref().and_then(|alias| alias.zone.zip(alias.name)) else {
            continue;
        };
        let is_literal = !has_template_marker(zone.value) && !is_variable_name(zone.value);
        let Some(balancer) = parse_balancer_name(name.value).filter(|_| is_literal) else {
            continue;
        };
        let Some((why, fix)) = zone_mismatch(&balancer, zone.value, record.origin) else {
            continue;
        };
        findings.push(
            RULE.finding(
                zone.place(),
                format!("the alias of {} names the wrong hosted zone", record.label()),
            )
            .label("not the load balancer's zone")
            .also(name.place(), "the load balancer")
            .because(why)
            .fix(fix),
        );
    }
}

/// Returns the reason and fix if a zone id does not match the load balancer.
fn zone_mismatch(load_balancer_name: &BalancerName, id: &str, origin: DnsOrigin<'_>) -> Option<(String, String)> {
    let looked_up = || "use the CanonicalHostedZoneId from `aws elbv2 describe-load-balancers`".to_owned();
    let word = |kind: LoadBalancerKind| {
        if kind == LoadBalancerKind::Network {
            "network"
        } else {
            "application"
        }
    };
    let owner = owner(id);
    let belongs = owner.map(|(region, kind)| format!("; this id belongs to {} load balancers in {region}", word(kind)));
    let belongs = belongs.unwrap_or_default();
    match load_balancer_name {
        BalancerName::Regional(region, kind) => match load_balancer(region, *kind) {
            Some(known) if known == id => None,
            Some(known) => Some((
                format!(
                    "{} load balancers in {region} use {known}{belongs} (R-DN-03)",
                    word(*kind)
                ),
                format!(
                    "set {}",
                    origin.assignment(origin.spell("HostedZoneId", "zone_id"), format!("{known:?}"))
                ),
            )),
            None if owner.is_some() => Some((
                format!("the load balancer is in {region}{belongs} (R-DN-03)"),
                looked_up(),
            )),
            None => None,
        },
        BalancerName::MissingRegion if owner.is_none() => Some((
            "this is not a known load balancer zone id in any region; the field does not take the id of your \
             own hosted zone (R-DN-03)"
                .to_owned(),
            looked_up(),
        )),
        BalancerName::MissingRegion => None,
    }
}

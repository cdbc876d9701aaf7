//! An alias record points to an invalid load balancer name.
//!
//! # What it finds
//! An `AliasTarget.DNSName` under `elb.amazonaws.com` has no region. Application load balancers are named
//! `NAME-HASH.REGION.elb.amazonaws.com`, and network load balancers `NAME-HASH.elb.REGION.amazonaws.com`. The rule skips names
//! with placeholders (`${…}`, `ELB_NAME`). In a blueprint, validation rejects this (BP055).
//!
//! # Why it matters
//! The name does not exist, so Route 53 rejects the record or returns no answer.
//!
//! # Example
//! ```json
//! {"HostedZoneId": "Z35SXDOTRQ7X7K", "DNSName": "us-east-alb.elb.amazonaws.com", "EvaluateTargetHealth": true}
//! ```
//!
//! # Fix
//! Use the `DNSName` from `aws elbv2 describe-load-balancers`.
//!
//! # Source
//! R-DN-04: the names of load balancers.

use super::records::{BalancerName, parse_balancer_name};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "DN004",
    name: "no-load-balancer-has-this-name",
    group: Group::Dns,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_invalid_balancer_names),
};

fn find_invalid_balancer_names(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for record in files.zones().records() {
        let Some(name) = record.alias_name() else { continue };
        if parse_balancer_name(name.value) != Some(BalancerName::MissingRegion) {
            continue;
        }
        findings.push(
            RULE.finding(
                name.place(),
                format!(
                    "the alias of {} points to an invalid load balancer name",
                    record.label()
                ),
            )
            .label("the name has no region")
            .because(
                "AWS names application load balancers NAME-HASH.REGION.elb.amazonaws.com and network load balancers \
                 NAME-HASH.elb.REGION.amazonaws.com (R-DN-04)",
            )
            .fix("use the DNSName from `aws elbv2 describe-load-balancers`"),
        );
    }
}

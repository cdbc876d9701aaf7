//! A load balancer is in one zone.
//!
//! # What it finds
//! The `subnets` annotation of an ALB or NLB names one subnet.
//!
//! # Why it matters
//! An NLB in one subnet is lost with its zone, wherever the pods run. AWS creates an ALB in a region only with two
//! zones.
//!
//! # Example
//! ```yaml
//! service.beta.kubernetes.io/aws-load-balancer-subnets: subnet-0a1b2c3d
//! ```
//!
//! # Fix
//! Name a subnet in each zone, or remove the annotation, so that the controller finds the subnets by their tags.
//!
//! # Source
//! AWS Load Balancer Controller, the annotation `subnets`.

use super::balancers::{annotation_prefix, balancer_annotation, find_balancers};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "LB161",
    name: "balancer-in-one-zone",
    group: Group::Edge,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_balancers_in_one_zone),
};

fn find_balancers_in_one_zone(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    // A name or a placeholder may stand for several subnets.
    let is_one_id = |text: &str| {
        text.trim()
            .strip_prefix("subnet-")
            .is_some_and(|id| id.chars().all(char::is_alphanumeric))
    };
    for balancer in find_balancers(files) {
        let key = format!("{}subnets", annotation_prefix(balancer.is_application));
        let written = balancer
            .members
            .iter()
            .find_map(|member| balancer_annotation(*member, &key));
        let Some(node) = written.filter(|node| node.scalar().is_some_and(|own| is_one_id(&own.text))) else {
            continue;
        };
        let kind = balancer.kind_name();
        let name = balancer.object.name().escape_debug();
        findings.push(
            RULE.finding(Place::Span(node.span), format!("the {kind} of `{name}` is in one zone"))
                .label("the only subnet")
                .because(if balancer.is_application {
                    "AWS creates an ALB in a region only with subnets in two zones"
                } else {
                    "the load balancer is lost with that zone, wherever the pods run"
                })
                .fix("name a subnet in each zone"),
        );
    }
}

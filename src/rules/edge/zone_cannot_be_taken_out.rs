//! A load balancer has zonal shift disabled.
//!
//! # What it finds
//! An Ingress, Service or Gateway requests an ALB or NLB through annotations, without the attribute
//! `zonal_shift.config.enabled=true`. The rule checks the Ingresses of a group together. It assumes that placeholders
//! are correct.
//!
//! # Why it matters
//! A zone that is slow or loses packets still passes health checks. Zonal shift removes it within minutes, with one command that
//! does not depend on the impaired zone. Without the attribute, AWS rejects that command.
//!
//! # Example
//! ```yaml
//! kind: Ingress
//! metadata:
//!   annotations: {alb.ingress.kubernetes.io/load-balancer-attributes: deletion_protection.enabled=true}
//! spec: {ingressClassName: alb}
//! ```
//!
//! # Fix
//! Add `zonal_shift.config.enabled=true` to the load balancer's attributes.
//!
//! # Source
//! R-LB-05, F-LB-05, F-DN-16.

use super::balancers::find_balancers;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "LB005",
    name: "zone-cannot-be-taken-out",
    group: Group::Edge,
    level: Level::Info,
    security: false,
    fields: &[],
    check: Check::Files(find_missing_zonal_shift),
};

const ATTRIBUTE: &str = "zonal_shift.config.enabled";

fn find_missing_zonal_shift(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for balancer in find_balancers(files)
        .iter()
        .filter(|balancer| balancer.has_attribute(ATTRIBUTE, "true") == Some(false))
    {
        let mut found = RULE
            .finding(
                balancer.place(),
                format!(
                    "the {} of `{}` cannot shift traffic away from a zone",
                    balancer.kind_name(),
                    balancer.object.name().escape_debug()
                ),
            )
            .label("no zonal shift")
            .because(
                "zonal shift is off by default, so AWS rejects the command that removes an impaired zone (F-LB-05, \
                 F-DN-16, R-LB-05)",
            )
            .fix(format!("add `{ATTRIBUTE}=true` to `{}`", balancer.attributes_key()));
        if let Some(reason) = balancer.attribute_doubt() {
            files.mark_doubted(&mut found, reason);
        }
        findings.push(found);
    }
}

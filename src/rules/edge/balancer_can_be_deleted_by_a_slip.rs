//! A load balancer has no deletion protection.
//!
//! # What it finds
//! An Ingress, Service or Gateway requests an ALB or NLB through annotations, without the attribute
//! `deletion_protection.enabled=true`. The rule checks the Ingresses of a group together. It assumes that placeholders
//! are correct.
//!
//! In files it is an info if the object has the `hostname` annotation of external-dns, which updates the DNS record.
//!
//! # Why it matters
//! The load balancer is deleted with its object, for example when you delete a namespace, remove a chart or change a name. Its
//! replacement has a different name, which breaks every DNS record and allowlist that refers to the old one.
//!
//! # Example
//! ```yaml
//! kind: Ingress
//! metadata: {annotations: {alb.ingress.kubernetes.io/scheme: internet-facing}}
//! spec: {ingressClassName: alb}
//! ```
//!
//! # Fix
//! Add `deletion_protection.enabled=true` to the load balancer's attributes.
//!
//! # Source
//! R-LB-04, F-LB-05.

use super::balancers::{balancer_annotation, find_balancers};
use crate::kubernetes::external_dns;
use crate::rules::prelude::*;
use crate::scan::objects::Object;

pub(crate) static RULE: Rule = Rule {
    id: "LB004",
    name: "balancer-can-be-deleted-by-a-slip",
    group: Group::Edge,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_missing_deletion_protection),
};

const ATTRIBUTE: &str = "deletion_protection.enabled";

fn find_missing_deletion_protection(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for balancer in find_balancers(files)
        .iter()
        .filter(|balancer| balancer.has_attribute(ATTRIBUTE, "true") == Some(false))
    {
        let mut found = RULE
            .finding(
                balancer.place(),
                format!(
                    "the {} of `{}` can be deleted by accident",
                    balancer.kind_name(),
                    balancer.object.name().escape_debug()
                ),
            )
            .label("no deletion protection")
            .because(
                "deletion protection is off by default; a new load balancer gets a different name, and DNS still \
                 points to the old one (F-LB-05, R-LB-04)",
            )
            .fix(format!("add `{ATTRIBUTE}=true` to `{}`", balancer.attributes_key()));
        let hostname = external_dns::annotations("hostname");
        let is_followed = |member: &Object<'_>| hostname.iter().any(|key| balancer_annotation(*member, key).is_some());
        if !files.is_complete() && balancer.members.iter().all(is_followed) {
            lower(
                &mut found,
                Level::Info,
                "external-dns updates the record for a new load balancer",
            );
        }
        if let Some(reason) = balancer.attribute_doubt() {
            files.mark_doubted(&mut found, reason);
        }
        findings.push(found);
    }
}

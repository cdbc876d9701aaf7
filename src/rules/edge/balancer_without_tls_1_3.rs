//! A load balancer does not support TLS 1.3.
//!
//! # What it finds
//! `alb.ingress.kubernetes.io/ssl-policy`, or `service.beta.kubernetes.io/aws-load-balancer-ssl-negotiation-policy` on a Service
//! or Gateway, names a predefined `ELBSecurityPolicy` without TLS 1.3. Without the annotation the controller chooses, and the
//! files do not show its choice.
//!
//! # Why it matters
//! Every connection needs an extra round trip, which hurts most after a failover to a distant region. The older settings also
//! allow TLS 1.0 or ciphers without forward secrecy.
//!
//! # Example
//! ```yaml
//! alb.ingress.kubernetes.io/ssl-policy: ELBSecurityPolicy-TLS-1-2-2017-01
//! ```
//!
//! # Fix
//! Use `ELBSecurityPolicy-TLS13-1-2-2021-06`, which supports TLS 1.2 and 1.3.
//!
//! # Source
//! R-LB-06: Elastic Load Balancing documentation, security policies.

use super::balancers::tls_policies;
use crate::rules::kubernetes::objects::all_objects;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "LB006",
    name: "balancer-without-tls-1-3",
    group: Group::Edge,
    level: Level::Warning,
    security: true,
    fields: &[],
    check: Check::Files(find_missing_tls_1_3),
};

fn find_missing_tls_1_3(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for object in all_objects(files).filter(|object| matches!(object.kind(), "Ingress" | "Service" | "Gateway")) {
        for node in tls_policies(object) {
            let Some(scalar) = node.scalar() else { continue };
            let Some(name) = scalar.text.strip_prefix("ELBSecurityPolicy-") else {
                continue;
            };
            if name.contains("TLS13") {
                continue;
            }
            findings.push(
                RULE.finding(
                    Place::Span(node.span),
                    format!(
                        "the load balancer of `{}` does not support TLS 1.3",
                        object.name().escape_debug()
                    ),
                )
                .label("no TLS 1.3")
                .because("only an ELBSecurityPolicy with TLS13 in its name supports TLS 1.3 (R-LB-06)")
                .fix("use `ELBSecurityPolicy-TLS13-1-2-2021-06`"),
            );
        }
    }
}

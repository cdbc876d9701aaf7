//! A network load balancer has no cross-zone setting.
//!
//! # What it finds
//! A Service or Gateway requests an NLB through annotations, and neither its attributes nor its target group attributes set
//! `load_balancing.cross_zone.enabled`. Either value satisfies the rule. So does the older annotation
//! `…-cross-zone-load-balancing-enabled`.
//!
//! # Why it matters
//! Cross-zone load balancing is off by default, so each zone's address sends only to targets in that zone. If they all fail,
//! clients of that address wait until DNS removes it, which adds a health check and a TTL. Also, a zone with few pods gets as
//! much traffic as a zone with many.
//!
//! # Example
//! ```yaml
//! kind: Service
//! metadata: {annotations: {service.beta.kubernetes.io/aws-load-balancer-type: external}}
//! spec: {type: LoadBalancer}
//! ```
//!
//! # Fix
//! Set `load_balancing.cross_zone.enabled=true` in `service.beta.kubernetes.io/aws-load-balancer-attributes`. Set it to `false`
//! if the cost of cross-zone traffic outweighs the risk.
//!
//! # Source
//! R-LB-08, F-LB-03, X-LB-4.

use super::balancers::{NLB, attribute_value, balancer_annotation, find_balancers};
use crate::document::Node;
use crate::rules::kubernetes::services::{annotations, is_templated};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "LB008",
    name: "cross-zone-is-left-to-the-default",
    group: Group::Edge,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_missing_cross_zone_settings),
};

const ATTRIBUTE: &str = "load_balancing.cross_zone.enabled";

fn find_missing_cross_zone_settings(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for balancer in find_balancers(files).iter().filter(|balancer| !balancer.is_application) {
        let text = |name: &str| {
            balancer_annotation(balancer.object, &format!("{NLB}{name}"))
                .and_then(Node::scalar)
                .map(|s| &*s.text)
        };
        let lists = [text("attributes"), text("target-group-attributes")];
        let mut lists = lists.into_iter().flatten();
        let old = text("cross-zone-load-balancing-enabled").is_some();
        if old || lists.any(|list| attribute_value(list, ATTRIBUTE).is_some() || is_templated(list)) {
            continue;
        }
        // A misspelled annotation shows intent but has no effect.
        let misspelled = annotations(balancer.object)
            .iter()
            .find(|entry| entry.key.contains("cross-zone"));
        let name = balancer.object.name().escape_debug();
        let mut found = RULE
            .finding(
                balancer.place(),
                if misspelled.is_some() {
                    format!("the NLB of `{name}` sets cross-zone load balancing with an unknown annotation")
                } else {
                    format!("the NLB of `{name}` has no cross-zone setting")
                },
            )
            .label("cross-zone balancing is off by default")
            .because(
                "if a zone loses its targets, its clients wait an extra TTL until DNS removes the address (X-LB-4, \
                 R-LB-08)",
            )
            .fix(if balancer.may_be_built_in() {
                format!("set `{NLB}cross-zone-load-balancing-enabled: \"true\"`")
            } else {
                format!("add `{ATTRIBUTE}=true` to `{}`", balancer.attributes_key())
            });
        if let Some(entry) = misspelled {
            found = found.also(Place::Span(entry.key_span), "no controller reads this name");
        } else {
            files.mark_doubted(
                &mut found,
                "the default may be deliberate: traffic between zones costs money",
            );
        }
        findings.push(found);
    }
}

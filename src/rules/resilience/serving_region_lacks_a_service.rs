//! A service that serves in every region calls one that runs only in the primary region.
//!
//! # What it finds
//! A service has the strategy `active-active`. It needs a service whose strategy keeps it at zero in a secondary region, and it
//! has no `fallback` for that dependency.
//!
//! # Why it matters
//! Services call each other within their region. In the secondary region these calls fail every day, not only in an outage.
//!
//! # Example
//! ```yaml
//! strategy: active-active
//! services:
//!   api: {needs: {services.search: {}}}
//!   search: {objectives: {strategy: pilot-light}}
//! ```
//!
//! # Fix
//! Give both services the same strategy, or give the dependency a `fallback`.
//!
//! # Source
//! R-TG-15.

use crate::blueprint::raw::Strategy;
use crate::blueprint::{NeedTarget, strategy};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RT102",
    name: "serving-region-lacks-a-service",
    group: Group::Resilience,
    level: Level::Error,
    security: false,
    fields: &["strategy", "objectives.tiers.*.strategy", "services.*.needs"],
    check: Check::Blueprint(find_calls_to_sleeping_services),
};

fn find_calls_to_sleeping_services(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let spec = &blueprint.spec;
    for caller in blueprint
        .services
        .iter()
        .filter(|candidate| strategy::for_service(spec, &candidate.spec) == Strategy::ActiveActive)
    {
        for need in caller
            .needs
            .iter()
            .filter(|candidate| candidate.target == NeedTarget::Service && candidate.spec.fallback.is_none())
        {
            // Other platforms start an instance for the first request.
            let Some(called) = blueprint
                .service(&need.name)
                .filter(|candidate| candidate.on_kubernetes() && caller.on_kubernetes())
            else {
                continue;
            };
            let Some(region) = blueprint
                .regions
                .iter()
                .find(|candidate| called.is_scaled_to_zero(candidate) && !caller.is_scaled_to_zero(candidate))
            else {
                continue;
            };
            let field = strategy::field_path(
                spec,
                &path!["services", called.name],
                &called.spec.objectives,
                called.spec.tier.as_ref(),
            );
            let title = format!(
                "`{}` serves in {}, where `{}` has no pod",
                caller.name, region.name, called.name
            );
            findings.push(
                RULE.finding(
                    Place::Key(path!["services", caller.name, "needs", need.reference]),
                    title,
                )
                .also(Place::Value(field), "keeps it at zero replicas there")
                .because("calls stay within their region, so they fail there even while all is healthy")
                .fix("give both services the same strategy, or add a `fallback`"),
            );
        }
    }
}

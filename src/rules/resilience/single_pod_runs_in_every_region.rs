//! A service that has only one pod runs once in every region.
//!
//! # What it finds
//! A worker has exactly one pod, or a service has one pod and `rollout.maxSurge: 0`. It has `needs`, and neither it nor
//! its tier has a strategy, so the blueprint's `active-active` or `active-passive` also starts it in each secondary region.
//!
//! The rule skips an adopted workload, which already runs that way.
//!
//! # Why it matters
//! One pod usually means that only one may run, as for a scheduler such as Celery beat. The services of a secondary region
//! write to the primary's database, so each periodic task runs twice.
//!
//! # Example
//! ```yaml
//! services:
//!   beat:
//!     image: registry.example.com/shop:1.0
//!     replicas: {min: 1}
//!     needs: {postgres.main: {}}
//! ```
//!
//! # Fix
//! Set `objectives: {strategy: pilot-light}` in the service. It then runs only in the primary region, and a failover starts it
//! in the new one. If each region needs a pod of its own, give the service the blueprint's strategy explicitly.
//!
//! # Source
//! R-TG-15; Celery, periodic tasks (only one scheduler may run for a schedule).

use crate::blueprint::{Service, strategy};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RT106",
    name: "single-pod-runs-in-every-region",
    group: Group::Resilience,
    level: Level::Error,
    security: false,
    fields: &[
        "strategy",
        "objectives.tiers.*.strategy",
        "services.*.objectives.strategy",
        "services.*.replicas.min",
    ],
    check: Check::Blueprint(find_duplicated_singletons),
};

fn find_duplicated_singletons(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for service in blueprint.services.iter().filter(|service| is_singleton(service)) {
        let at = path!["services", service.name];
        let spec = &service.spec;
        let has_decided =
            strategy::field_path(&blueprint.spec, &at, &spec.objectives, spec.tier.as_ref()) != path!["strategy"];
        let mut secondaries = blueprint.regions.iter().filter(|region| !region.is_primary());
        let Some(region) = secondaries.find(|region| !has_decided && !service.is_scaled_to_zero(region)) else {
            continue;
        };

        let strategy = blueprint.spec.strategy().as_str();
        findings.push(
            RULE.finding(
                Place::Value(at.key("replicas").key("min")),
                format!(
                    "`{}` has one pod, but a second one runs in {}",
                    service.name, region.name
                ),
            )
            .also(
                Place::Value(path!["strategy"]),
                "this starts the services in every region",
            )
            .because("if it is a scheduler or another program that must run only once, its work is done twice")
            .fix(format!(
                "add `objectives: {{strategy: pilot-light}}` to the service, so that only the primary region runs it; \
                 or `objectives: {{strategy: {strategy}}}` if each region needs one"
            )),
        );
    }
}

fn is_singleton(service: &Service) -> bool {
    let spec = &service.spec;
    // One pod of a service with a port is more often a matter of cost, unless no second pod may run during a rollout.
    let may_not_overlap = spec.has_no_port() || spec.rollout.max_surge == 0;
    service.on_kubernetes()
        && spec.adopted.is_none()
        && !service.needs.is_empty()
        && service.max() == 1
        && may_not_overlap
}

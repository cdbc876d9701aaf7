//! The failover region runs too few pods.
//!
//! # What it finds
//! The strategy is `active-active` or `active-passive`, which requires a running secondary region, but that region has
//! `warm: 0%`. Or a service declares `load`, and its minimum pods in the secondary region cannot carry the `base` load. The rule
//! skips `pilot-light` and `backup-and-restore`, which start the services during the incident.
//!
//! # Why it matters
//! When a region fails, everyone requests capacity in the next one. Starting nodes, pulling images and warming caches add to the
//! recovery time, and any of them may fail that day.
//!
//! # Example
//! ```yaml
//! strategy: active-passive
//! regions:
//!   eu-west-1: {role: secondary, warm: 0%}
//! ```
//!
//! # Fix
//! Raise `warm` until the region can carry the load, or use `pilot-light` if that is your real strategy.
//!
//! # Source
//! R-TG-15, X-GEN.

use crate::blueprint::units::Percent;
use crate::blueprint::{Region, Service, strategy};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "TG015",
    name: "failover-region-starts-empty",
    group: Group::Targets,
    level: Level::Warning,
    security: false,
    fields: &[
        "regions.*.warm",
        "strategy",
        "services.*.load",
        "services.*.replicas.min",
    ],
    check: Check::Blueprint(find_undersized_failover_regions),
};

fn find_undersized_failover_regions(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let strategy = |service: &Service| strategy::for_service(&blueprint.spec, &service.spec);
    let on_kubernetes = || {
        blueprint
            .services
            .iter()
            .filter(|candidate| candidate.on_kubernetes() && !strategy(candidate).is_cold())
    };
    for region in blueprint.regions.iter().filter(|region| !region.is_primary()) {
        let at = path!["regions", region.name, "warm"];
        if region.warm() == Percent::whole(0) {
            if let Some(first) = on_kubernetes().next() {
                let own = &first.spec;
                let strategy = strategy(first).as_str();
                let field = strategy::field_path(
                    &blueprint.spec,
                    &path!["services", first.name],
                    &own.objectives,
                    own.tier.as_ref(),
                );
                findings.push(
                    RULE.finding(
                        Place::Value(at),
                        format!("the failover region {} runs no pods", region.name),
                    )
                    .label("no pods before a failover")
                    .also(Place::Value(field), format!("{strategy} requires a running region"))
                    .because(
                        "a failover must first get nodes, pull images and warm caches, while everyone else \
                         requests capacity too (R-TG-15)",
                    )
                    .fix("set `warm: 50%` or enough to carry the load, or `strategy: pilot-light`"),
                );
            }
            continue;
        }
        for service in on_kubernetes() {
            findings.extend(check_capacity(service, region));
        }
    }
}

fn check_capacity(service: &Service, region: &Region) -> Option<Diagnostic> {
    let load = service.spec.load.filter(|load| load.per_pod.per_minute() > 0)?;
    let pods = u64::from(service.replicas(region).0);
    if pods * load.per_pod.per_minute() >= load.base.per_minute() {
        return None;
    }
    let needed = load.base.per_minute().div_ceil(load.per_pod.per_minute());
    Some(
        RULE.finding(
            Place::Value(path!["services", service.name, "load"]),
            format!("{} cannot carry the load of `{}` alone", region.name, service.name),
        )
        .label(format!("{} needs {needed} pods at {} each", load.base, load.per_pod))
        .also(
            Place::Value(path!["regions", region.name, "warm"]),
            format!("{pods} always run here"),
        )
        .also(
            Place::Value(path!["services", service.name, "replicas", "min"]),
            format!("{} in the primary region", service.spec.replicas.min),
        )
        .because(format!(
            "{pods} × {} is less than {}; the other pods must start during the failover (R-TG-15)",
            load.per_pod, load.base
        ))
        .fix(format!("keep {needed} pods there: raise `warm` or `replicas.min`")),
    )
}

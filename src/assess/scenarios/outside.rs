//! Failures of what others run: external services, load balancers and DNS.

use std::collections::BTreeSet;

use super::case::{Effect, FaultCase};
use super::region::next_regions;
use super::system::{System, SystemPart, map_effects};
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::detection::Alarm;
use crate::assess::region::record_failover;
use crate::assess::survival::ingress::health_check_requirement;
use crate::assess::time::{Bound, Time};
use crate::blueprint::raw::{DnsFailover, Reference};
use crate::blueprint::{ItemRef, Need, Region, Service};
use crate::plan::calls::applies_call_limits;

/// The wait for an external service that does not answer.
fn timeout_step(pods: &SystemPart<'_, Service>, need: &Need, applies_limits: bool) -> Term {
    const ID: &str = "timeout";
    if applies_limits || need.spec.timeout.is_some() {
        let at = pods.field_path("needs").key(&need.reference);
        let time = need.spec.timeout.map(Time::up_to).unwrap_or_default();
        return Term::new(ID, "a call waits for its timeout", time, "timeout (X-IS-2)")
            .require_input(&at.key("timeout"), need.spec.timeout);
    }

    let mut step = pods.constant_term(constant::APPLICATION_TIMEOUT);
    // `check` leaves a step with this id to RT017. A stated time that misses the RTO must still reach TG001.
    if step.time.bound == Bound::Unknown {
        step.id = ID.into();
    }
    step
}

/// The effect on a caller that can do without an external service.
fn timeout_effect(pods: &SystemPart<'_, Service>, need: &Need, fallback: Option<&Reference>) -> Effect {
    let lost = &need.reference;
    let applies_limits = applies_call_limits(pods.blueprint, pods, need);
    let waits = timeout_step(pods, need, applies_limits);
    let how = fallback.map_or_else(
        || format!("works without {lost}, because it is `critical: false`"),
        |other| format!("uses {other}"),
    );
    let effect = Effect {
        is_degraded: true,
        ..Effect::new(waits)
    }
    .note(format!("{} then {how}.", pods.item));
    if need.spec.breaker.is_some() {
        effect
    } else if applies_limits {
        effect.note("Without a `breaker`, every call waits that long.")
    } else {
        effect.note("hagen does not check the application's own timeout settings.")
    }
}

pub(crate) fn dependency_cases(system: &System<'_>) -> Vec<FaultCase> {
    let down = |item: &str| {
        let what = format!("{item} is down, and has no fallback");
        (
            item.to_owned(),
            Effect::new(
                constant::PROVIDER_REPAIR
                    .to_term(system.blueprint, item)
                    .with_description(what),
            ),
        )
    };
    let mut cases = super::hosted::outage_cases(system);
    for (name, external) in &system.blueprint.spec.external {
        let lost = ItemRef::External(name.as_str()).to_string();
        let callers = system.callers(&lost);
        let timeouts = |has_fallback: bool| {
            callers.iter().filter_map(move |(service, need)| {
                let pods = system.service(service);
                let fallback = need.spec.fallback.as_ref().filter(|_| has_fallback);
                let goes_on = !external.critical || fallback.is_some();
                goes_on.then(|| (pods.item.clone(), timeout_effect(&pods, need, fallback)))
            })
        };
        let first = FaultCase::new("the dependency does not answer", timeouts(true)).with_subject(&lost);
        cases.push(FaultCase {
            outside: [down(&lost)].into(),
            ..first
        });
        let fallbacks: BTreeSet<&str> = callers
            .iter()
            .filter_map(|(_, need)| Some(need.spec.fallback.as_ref()?.as_str()))
            .collect();
        if !fallbacks.is_empty() {
            let second = FaultCase::second_failure("the fallback fails, too", timeouts(false)).with_subject(&lost);
            cases.push(FaultCase {
                outside: fallbacks.into_iter().chain([&*lost]).map(down).collect(),
                ..second
            });
        }
    }
    cases
}

/// The public services. Their callers inside the system do not pass the edge.
pub(crate) fn edge_effects<'a>(
    system: &'a System<'a>,
    outage: impl Fn(&SystemPart<'a, Service>) -> Derivation,
) -> impl Iterator<Item = (String, Effect)> {
    map_effects(system.services().filter(|pods| pods.is_public()), move |pods| Effect {
        caller_outage: Some(Derivation::default()),
        ..Effect::new(outage(pods))
    })
}

fn until_repaired(pods: &SystemPart<'_, Service>, what: &str) -> Derivation {
    pods.constant_term(constant::PROVIDER_REPAIR)
        .with_description(format!("the provider repairs {what}"))
        .into()
}

pub(crate) fn balancer_cases(system: &System<'_>) -> Vec<FaultCase> {
    let blueprint = system.blueprint;
    let home = system.blueprint.primary();
    let records = blueprint.dns_records();
    let outage = |pods: &SystemPart<'_, Service>, lost: usize| {
        let serves = |region: &&Region| region.spec.load_balancer.is_some() && pods.replicas(region).0 > 0;
        let record = records.iter().find(|record| pods.host.as_ref() == Some(&record.host));
        let Some(record) = record.filter(|_| blueprint.regions.iter().filter(serves).count() > lost) else {
            return until_repaired(pods, "the load balancer");
        };
        if record.failover == DnsFailover::Automatic
            && next_regions(record, home)
                .iter()
                .all(|next| next.as_ref().is_some_and(serves))
        {
            let need = health_check_requirement(blueprint, record);
            return record_failover(blueprint, record.label, &record.spec.health).requiring([need]);
        }
        pods.time_to_respond(Alarm::public_endpoint(blueprint))
            .then(pods.constant_term(constant::DNS_CHANGE))
            .then(pods.constant_term(constant::DNS_TTL))
    };
    if blueprint.spec.edge.ingress() == crate::blueprint::raw::Ingress::GoogleGlobal {
        let waits = edge_effects(system, |pods| until_repaired(pods, "the load balancer"));
        return vec![FaultCase::new("the global load balancer fails", waits)];
    }
    let first = FaultCase::new(
        format!("the load balancer of {} fails", home.name),
        edge_effects(system, |pods| outage(pods, 1)),
    );
    let second = FaultCase::second_failure(
        "the next load balancer fails, too",
        edge_effects(system, |pods| outage(pods, 2)),
    );
    if blueprint.regions.len() > 1 {
        vec![first, second]
    } else {
        vec![first]
    }
}

pub(crate) fn dns_cases(system: &System<'_>) -> Vec<FaultCase> {
    let outage = |pods: &SystemPart<'_, Service>| {
        until_repaired(pods, "the name servers").then(pods.constant_term(constant::DNS_TTL))
    };
    let both = |pods: &SystemPart<'_, Service>| outage(pods).in_parallel(until_repaired(pods, "the load balancer"));
    vec![
        FaultCase::new(
            "the name servers of the zone do not answer",
            edge_effects(system, outage),
        ),
        FaultCase::second_failure("the load balancer fails, too", edge_effects(system, both)),
    ]
}

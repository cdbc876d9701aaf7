//! An RTO depends on an external service that has no fallback.
//!
//! # What it finds
//! A service with an RTO needs a `critical` (the default) `external` service and has no `fallback` for it. You do not control how
//! long that service is down, so the recovery time is unbounded. A promised `availability` does not limit the length of a single
//! outage. The constant `provider-repair` does, and TG001 then compares it with the RTO.
//!
//! # Why it matters
//! "Depends on the provider" is not a recovery time. Either the service must work without the provider in a way that you can
//! test, or the RTO must exclude the provider's outages.
//!
//! # Example
//! ```yaml
//! objectives: {rto: 15m}
//! external:
//!   payment: {url: "https://pay.example.org"}   # critical
//! ```
//!
//! # Fix
//! Add a `fallback`. Or set `critical: false` once the service works without the dependency, for example with a queue, a cached
//! response or a message to the user. If the RTO excludes the provider, waive the finding with that reason.
//!
//! # Source
//! R-TG-11, X-GEN.

use std::collections::BTreeMap;

use crate::assess::constants::PROVIDER_REPAIR;
use crate::assess::time::Bound;
use crate::blueprint::ItemRef;
use crate::blueprint::units::Duration;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "TG011",
    name: "depends-on-others-without-bound",
    group: Group::Targets,
    level: Level::Error,
    security: false,
    fields: &["external.*.critical", "services.*.needs.*.fallback", "objectives.rto"],
    check: Check::Blueprint(find_unbounded_external_outages),
};

fn find_unbounded_external_outages(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    // One finding for each, at the first service that needs it.
    let mut by: BTreeMap<&str, (&str, Duration, usize)> = BTreeMap::new();
    for service in &blueprint.services {
        let Some(rto) = service.targets.rto else { continue };
        let needs = service.needs.iter().filter(|need| need.is_external());
        for need in needs.filter(|need| need.spec.is_hard()) {
            // With a declared limit, TG001 compares it with the RTO.
            if PROVIDER_REPAIR.to_term(blueprint, &need.reference).time.bound == Bound::Known {
                continue;
            }
            by.entry(&need.name).or_insert((&service.name, rto, 0)).2 += 1;
        }
    }
    for (name, (service, rto, count)) in by {
        if !blueprint
            .spec
            .external
            .get(name)
            .is_some_and(|external| external.critical)
        {
            continue;
        }
        let more = if count > 1 {
            format!(" and {} more", count - 1)
        } else {
            String::new()
        };
        findings.push(
            RULE.finding(
                Place::Value(path!["external", name, "critical"]),
                format!("an outage of `{name}` has no time limit, but the RTO of `{service}`{more} is {rto:#}"),
            )
            .identified_by(&[name, service])
            .worse_if_higher(count)
            .worse_if_lower(rto)
            .label("critical: the system is down without it")
            .also(
                Place::Key(path!["services", service, "needs", ItemRef::External(name).to_string()]),
                "needed without a fallback",
            )
            .because(format!(
                "meeting the RTO of {rto:#} depends on `{name}`, which you do not control (R-TG-11)"
            ))
            .fix(
                "add a `fallback`, or set `critical: false` once the service works without it. Otherwise give the \
                 provider's longest outage as `assessment.constants.provider-repair`, or waive this finding",
            ),
        );
    }
}

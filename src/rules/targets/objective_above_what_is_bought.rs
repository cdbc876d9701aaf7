//! The availability objective is higher than the critical providers promise together.
//!
//! # What it finds
//! A service needs `critical` external services without a `fallback`, and the product of their `availability` values is below its
//! own objective. A provider without `availability` counts as 100 %, so the real product may be lower. The rule skips
//! dependencies with a fallback.
//!
//! # Why it matters
//! The product is an upper limit: you miss the objective even if your own system never fails. A provider's promise is no
//! guarantee either; a breach only earns you credits.
//!
//! # Example
//! ```yaml
//! objectives: {availability: 99.95%}
//! external:
//!   payment: {url: "https://pay.example.org", availability: 99.9%}
//! ```
//!
//! # Fix
//! Add a fallback, queue the work (`critical: false`), or lower the objective below the product.
//!
//! # Source
//! X-AV-2, X-AV-5: The Calculus of Service Availability.

use crate::assess::levels;
use crate::blueprint::units::{Percent, exact_decimal};
use crate::blueprint::{ItemRef, Service};
use crate::document::Path;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "TG003",
    name: "objective-above-what-is-bought",
    group: Group::Targets,
    level: Level::Warning,
    security: false,
    fields: &[
        "external.*.availability",
        "external.*.critical",
        "services.*.needs.*.fallback",
        "objectives.availability",
    ],
    check: Check::Blueprint(find_unreachable_availability),
};

/// 100 %, in the parts that a percentage is counted in.
const WHOLE: u128 = 100_000_000;

fn find_unreachable_availability(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for service in &blueprint.services {
        let Some(objective) = service.targets.availability else {
            continue;
        };
        let dependencies = external_availabilities(blueprint, service);
        let product = dependencies.iter().fold(WHOLE, |product, (_, share, _)| {
            product * u128::from(share.micro()) / WHOLE
        });
        let Some((weakest, share, declared_at)) = dependencies.iter().min_by_key(|(_, share, _)| *share) else {
            continue;
        };
        if product >= u128::from(objective.micro()) {
            continue;
        }
        let hundredths = u64::try_from(product / 10_000).unwrap_or_default();
        let shown = exact_decimal(hundredths, 100);
        let factors: Vec<String> = dependencies.iter().map(|(_, share, _)| share.to_string()).collect();
        let product = if factors.len() > 1 {
            format!("{} = {shown}%", factors.join(" × "))
        } else {
            factors.concat()
        };
        let reference = ItemRef::External(weakest).to_string();
        findings.push(
            RULE.finding(
                Place::Key(path!["services", service.name, "needs", reference]),
                format!(
                    "`{}` cannot meet {objective}: the combined availability of its dependencies is {shown}%",
                    service.name
                ),
            )
            .identified_by(&[&service.name])
            .worse_if_higher(objective.micro())
            .worse_if_lower(hundredths)
            .label("the service is down without it")
            .also(
                Place::Value(declared_at.clone()),
                format!("its availability is {share}"),
            )
            .because(format!(
                "critical dependencies limit the availability: {product} < {objective} (X-AV-2)"
            ))
            .fix("add a `fallback`, queue the work (`critical: false`), or lower the objective"),
        );
    }
}

/// A service's hard, critical external dependencies, with their declared availability.
fn external_availabilities<'a>(blueprint: &'a Blueprint, service: &'a Service) -> Vec<(&'a str, Percent, Path)> {
    let alone = |need: &&'a crate::blueprint::Need| need.is_external() && need.spec.is_hard();
    let availability = |need: &'a crate::blueprint::Need| {
        blueprint
            .spec
            .external
            .get(need.name.as_str())
            .filter(|external| external.critical)?;
        let (share, at) = levels::declared_availability(blueprint, &need.reference)?;
        Some((need.name.as_str(), share, at))
    };
    service.needs.iter().filter(alone).filter_map(availability).collect()
}

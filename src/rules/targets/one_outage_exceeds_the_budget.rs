//! One outage within the RTO can exceed the error budget.
//!
//! # What it finds
//! An RTO is longer than the error budget of the matching availability objective: `(100 % − availability) × window`. The window
//! comes from `monitoring.slo` (default 30 days). The rule checks the general and the region-loss RTO of the system, of each tier
//! that a service uses, and of each service.
//!
//! It skips other scenarios. The loss of a pod, node or zone affects only some requests, and data corruption is not an
//! availability problem.
//!
//! # Why it matters
//! The two objectives contradict each other. An outage that you handle as planned still breaks the availability objective.
//!
//! # Example
//! ```yaml
//! objectives:
//!   availability: 99.95%   # 21.6 minutes in 30 days
//!   rto: 30m
//! ```
//!
//! # Fix
//! Shorten the RTO, lower the availability or lengthen the window. If you accept the breach for a region loss that happens once
//! in years, waive the finding.
//!
//! # Source
//! X-AV-6 (arithmetic).

use std::collections::BTreeMap;

use crate::assess::levels;
use crate::blueprint::raw::{Scenario, Target, Tier};
use crate::blueprint::units::{Duration, Percent};
use crate::document::Path;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "TG002",
    name: "one-outage-exceeds-the-budget",
    group: Group::Targets,
    level: Level::Warning,
    security: false,
    fields: &[
        "objectives.availability",
        "objectives.rto",
        "objectives.scenarios",
        "objectives.tiers",
        "services.*.objectives",
        "monitoring.slo.window",
    ],
    check: Check::Blueprint(find_rtos_above_error_budget),
};

type AvailabilityField = Option<(Percent, Path)>;

fn find_rtos_above_error_budget(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let objectives = &blueprint.spec.objectives;
    let window = levels::slo_window(blueprint);
    let at = path!["objectives"];
    let of = |availability: Option<Percent>, at: &Path| availability.map(|share| (share, at.key("availability")));
    let system = of(objectives.availability, &at);
    let mut check =
        |rto: Option<Duration>, scenarios: &BTreeMap<Scenario, Target>, at: &Path, with: &AvailabilityField| {
            let region = scenarios.get(&Scenario::RegionLoss).and_then(|target| target.rto);
            for (rto, place) in [
                (rto, at.key("rto")),
                (region, at.key("scenarios").key("region-loss").key("rto")),
            ] {
                if let Some(rto) = rto
                    && let Some((availability, availability_path)) = with
                {
                    findings.extend(check_rto(rto, place, *availability, availability_path, window));
                }
            }
        };
    check(objectives.rto, &objectives.scenarios, &at, &system);
    let mut tiers: BTreeMap<&str, AvailabilityField> = BTreeMap::new();
    for service in &blueprint.services {
        let tier = service
            .spec
            .tier
            .as_ref()
            .and_then(|name| Some((name, objectives.tiers.get(name)?)));
        let mut inherited = system.clone();
        if let Some((name, tier)) = tier {
            let here = at.key("tiers").key(name);
            inherited = of(tier.availability, &here).or(inherited);
            if tiers.insert(name.as_str(), inherited.clone()).is_none() {
                check(tier.rto, &tier.scenarios, &here, &inherited);
            }
        }
        let own: &Tier = &service.spec.objectives;
        let here = path!["services", service.name, "objectives"];
        check(
            own.rto,
            &own.scenarios,
            &here,
            &of(own.availability, &here).or(inherited),
        );
    }
}

fn check_rto(
    rto: Duration,
    place: Path,
    availability: Percent,
    availability_path: &Path,
    window: Duration,
) -> Option<Diagnostic> {
    let budget = levels::downtime_budget(availability, window);
    if rto <= budget {
        return None;
    }
    // In whole seconds, for people.
    let shown = Duration::from_secs(budget.millis() / 1000);
    Some(
        RULE.finding(
            Place::Value(place),
            format!("one outage of {rto:#} breaks the availability of {availability}"),
        )
        .identified_by(&["error budget"])
        .worse_if_higher(rto)
        .worse_if_higher(availability.micro())
        .label(format!("the RTO is {rto:#}"))
        .also(
            Place::Value(availability_path.clone()),
            format!("allows {shown:#} of downtime in {window:#}"),
        )
        .because(format!(
            "the error budget is (100% − {availability}) × {window:#} = {shown:#} < {rto:#} (X-AV-6)"
        ))
        .fix(format!(
            "set the RTO to {shown:#} or less, or lower the availability to allow {rto:#}"
        )),
    )
}

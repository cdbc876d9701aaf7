//! Each availability objective against the service levels, a window of failures, and the single worst failure.

use std::collections::BTreeMap;

use super::model::{Assessment, Availability, Event, Expected, Row, Verdict};
use crate::assess::levels;
use crate::assess::scenarios::figures::unplanned_system;
use crate::assess::time::{Bound, Millis, Time};
use crate::blueprint::Blueprint;
use crate::blueprint::raw::{Basis, Frequency};
use crate::blueprint::units::Percent;
use crate::path;

/// A row with the id of its scenario.
type Outage<'a> = (&'static str, &'a Row);

fn find_frequency<'a>(blueprint: &'a Blueprint, (id, row): Outage<'_>) -> Option<(&'a String, &'a Frequency)> {
    let all = &blueprint.spec.assessment.as_ref()?.frequency;
    row.of
        .as_ref()
        .and_then(|subject| all.get_key_value(&format!("{id}/{subject}")))
        .or_else(|| all.get_key_value(id))
}

fn expected_downtime(blueprint: &Blueprint, outages: &[Outage<'_>], budget: Millis) -> Option<Expected> {
    let window = levels::slo_window(blueprint).millis() as f64;
    let mut events = Vec::new();
    let mut uncounted = Vec::new();
    let mut guessed = false;
    for &(scenario, row) in outages {
        let Some((key, own)) = find_frequency(blueprint, (scenario, row)) else {
            uncounted.push(scenario);
            continue;
        };
        let once = row.outage.derivation.time;
        let share = own.share.unwrap_or(Percent::whole(100));
        let weight = window / own.every.millis().max(1) as f64 * levels::percent_value(share) / 100.0;
        let [best, typical, worst] =
            [once.best, once.typical, once.worst].map(|time| (time.0 as f64 * weight).round() as u64);
        let origin = levels::describe_origin(
            &path!["assessment", "frequency", key],
            own.basis,
            &own.date,
            own.source.as_ref(),
        );
        let source = format!(
            "{once} for {share} of the requests, every {:#} according to {origin}",
            own.every
        );
        events.push(Event {
            scenario,
            of: row.of.clone(),
            time: Time {
                bound: once.bound,
                ..Time::new(best, typical, worst)
            },
            source,
        });
        guessed |= own.basis == Basis::Guess || !row.outage.guesses.is_empty();
    }
    uncounted.dedup();
    let downtime = events.iter().map(|event| event.time).reduce(Time::then)?;
    Some(Expected {
        downtime,
        percent: (downtime.bound == Bound::Known)
            .then(|| levels::round_percent(100.0 * (1.0 - downtime.typical.0 as f64 / window).max(0.0))),
        source: "the sum of outage × share × window / every (X-AV-4)",
        verdict: Verdict::from_time(
            Time {
                worst: downtime.typical,
                ..downtime
            },
            Some(budget),
        ),
        guessed,
        events,
        uncounted,
    })
}

fn worst_event(blueprint: &Blueprint, outages: &[Outage<'_>]) -> Option<Event> {
    let counted = outages
        .iter()
        .filter(|outage| outage.1.outage.target.is_some() || find_frequency(blueprint, **outage).is_some());
    let (scenario, row) = counted.max_by_key(|(_, row)| row.outage.derivation.time)?;
    Some(Event {
        scenario,
        of: row.of.clone(),
        time: row.outage.derivation.time,
        source: "its outage (X-AV-6)".to_owned(),
    })
}

/// The availability of each service that has an objective, and of each such database that has its own
/// objective or no caller.
pub(crate) fn assess_availability(blueprint: &Blueprint, assessment: &Assessment) -> Vec<Availability> {
    let mut outages: BTreeMap<&str, Vec<Outage<'_>>> = BTreeMap::new();
    for scenario in &assessment.scenarios {
        for row in scenario.rows.iter().filter(|row| !row.outage.derivation.time.is_none()) {
            row.items
                .iter()
                .for_each(|item| outages.entry(item).or_default().push((scenario.id, row)));
        }
    }
    let system = &unplanned_system(blueprint);
    let routes = levels::request_paths(system);
    let window = levels::slo_window(blueprint);
    let stores = system
        .postgres()
        .map(|part| (part.spec.objectives.availability, part.targets, part.item))
        .chain(
            system
                .redis()
                .map(|part| (part.spec.objectives.availability, part.targets, part.item)),
        );
    let items = stores
        .filter(|(own, _, item)| own.is_some() || system.callers(item).is_empty())
        .map(|(_, targets, item)| (targets, item))
        .chain(system.services().map(|part| (part.targets, part.item)));
    let mut all = Vec::<Availability>::new();
    let mut alike = BTreeMap::new();
    for (targets, item) in items {
        let Some(target) = targets.availability else { continue };
        let Some(route) = routes.get(&item) else { continue };
        let outages = outages.get(item.as_str()).map_or(&[][..], Vec::as_slice);
        let budget = Millis(levels::downtime_budget(target, window).millis());
        let expected = expected_downtime(blueprint, outages, budget);
        let worst_event = worst_event(blueprint, outages);
        let key = (
            target,
            route,
            expected.as_ref().map(|sum| sum.downtime),
            worst_event.as_ref().map(|event| (event.scenario, event.time)),
        );
        let at = *alike.entry(key).or_insert(all.len());
        if at == all.len() {
            let source = format!("(100% − {target}) × {window:#} (X-AV-6)");
            let levels = route.composite_level(blueprint);
            all.push(Availability {
                items: Vec::new(),
                target: levels::percent_value(target),
                budget,
                source,
                levels,
                expected,
                worst_event,
            });
        }
        all[at].items.push(item);
    }
    all
}

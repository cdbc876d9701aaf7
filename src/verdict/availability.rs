//! Each availability objective against the service levels, a window of failures, and the single worst failure.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use super::model::{Assessment, Availability, Event, Expected, Row, Verdict};
use crate::assess::levels;
use crate::assess::scenarios::System;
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

/// The downtime to expect in one SLO window (X-AV-4), or `None` if no outage has a frequency.
///
/// Each outage adds its duration × share × window / every. An outage of typically 4 min that affects 50% of the
/// requests every 10 days adds 4 min × 0.5 × 30 / 10 = 6 min in a window of 30 days. If it is the only outage, the
/// availability is 1 − 6 / 43,200, about 99.986%. The verdict compares the typical downtime with the error budget.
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

/// The longest outage that has an RTO or a frequency. A single such event can exceed the error budget (X-AV-6).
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

/// The rows in which each service or datastore has an outage.
fn outages_by_item(assessment: &Assessment) -> BTreeMap<&str, Vec<Outage<'_>>> {
    let mut outages: BTreeMap<&str, Vec<Outage<'_>>> = BTreeMap::new();
    for scenario in &assessment.scenarios {
        for row in scenario.rows.iter().filter(|row| !row.outage.derivation.time.is_none()) {
            for item in &row.items {
                outages.entry(item).or_default().push((scenario.id, row));
            }
        }
    }
    outages
}

/// The PostgreSQL and Redis datastores and the services whose availability is checked, each with its objective.
fn availability_objectives(system: &System<'_>) -> Vec<(String, Percent)> {
    // A datastore is normally checked through its clients, whose outages include those of the datastore. It is checked
    // separately only if it sets its own objective or has no client.
    let is_checked_separately =
        |item: &str, own_objective: Option<Percent>| own_objective.is_some() || system.callers(item).is_empty();

    let postgres = system
        .postgres()
        .filter(|datastore| is_checked_separately(&datastore.item, datastore.spec.objectives.availability))
        .map(|datastore| (datastore.targets, datastore.item));
    let redis = system
        .redis()
        .filter(|datastore| is_checked_separately(&datastore.item, datastore.spec.objectives.availability))
        .map(|datastore| (datastore.targets, datastore.item));
    let services = system.services().map(|service| (service.targets, service.item));

    postgres
        .chain(redis)
        .chain(services)
        .filter_map(|(targets, item)| Some((item, targets.availability?)))
        .collect()
}

/// An entry names the subject of its longest outage only if all of its items have the same one.
fn forget_other_subject(shared: Option<&mut Event>, own: Option<&Event>) {
    if let Some((shared, own)) = shared.zip(own)
        && shared.of != own.of
    {
        shared.of = None;
    }
}

/// Puts each availability objective and its error budget beside three values: the combined service levels of the
/// request path, the expected downtime, and the longest single outage. The last two are read from
/// `assessment.scenarios`, so they would be too low if a scenario were left out.
///
/// Items with the same objective, request path and times share an entry, which shows the details of its first item.
pub(crate) fn assess_availability(blueprint: &Blueprint, assessment: &Assessment) -> Vec<Availability> {
    let outages = outages_by_item(assessment);
    let system = &unplanned_system(blueprint);
    let request_paths = levels::request_paths(system);
    let window = levels::slo_window(blueprint);

    let mut groups = Vec::<Availability>::new();
    let mut group_indexes = BTreeMap::<_, usize>::new();
    for (item, target) in availability_objectives(system) {
        let Some(request_path) = request_paths.get(&item) else {
            continue;
        };
        let item_outages = outages.get(item.as_str()).map(Vec::as_slice).unwrap_or_default();
        let budget = Millis(levels::downtime_budget(target, window).millis());
        let expected = expected_downtime(blueprint, item_outages, budget);
        let worst_event = worst_event(blueprint, item_outages);

        let downtime = expected.as_ref().map(|expected| expected.downtime);
        let worst_outage = worst_event.as_ref().map(|event| (event.scenario, event.time));
        match group_indexes.entry((target, request_path, downtime, worst_outage)) {
            Entry::Occupied(index) => {
                let group = &mut groups[*index.get()];
                group.items.push(item);
                forget_other_subject(group.worst_event.as_mut(), worst_event.as_ref());
            }
            Entry::Vacant(index) => {
                index.insert(groups.len());
                groups.push(Availability {
                    items: vec![item],
                    target: levels::percent_value(target),
                    budget,
                    source: format!("(100% − {target}) × {window:#} (X-AV-6)"),
                    levels: request_path.composite_level(blueprint),
                    expected,
                    worst_event,
                });
            }
        }
    }
    groups
}

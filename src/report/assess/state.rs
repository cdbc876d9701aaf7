//! The state after a loss, and the limits under load.

use std::collections::BTreeSet;

use super::blocks::Block;
use crate::assess::state::{Count, Limit, Measure, RegionState, Serving, State, Survival};
use crate::blueprint::units::exact_decimal;

/// A sentence names so many things and counts the rest.
const NAMED: usize = 5;

/// The regions that the losses reach, the limits and the verdict. `is_verbose` adds the other regions and unknown limits.
pub fn blocks(state: &State, is_verbose: bool) -> Vec<Block> {
    let mut all = Vec::new();
    for region in &state.regions {
        if is_verbose || region.damaged || region.items.iter().any(|item| item.outcome != Survival::Holds) {
            all.extend(of_region(state, region));
        }
    }
    if !state.limits.is_empty() {
        all.extend(limits(state, is_verbose));
    }
    all.push(Block::Text(verdict(state)));
    all
}

fn range(least: String, most: &str) -> String {
    if least == most { least } else { format!("{least} … {most}") }
}

fn scaled(count: &Count, one: u64, unit: &str) -> String {
    let shown = |amount: u64| exact_decimal(amount.saturating_mul(100).saturating_add(one / 2) / one, 100);
    let known = count.least.zip(count.most);
    known.map_or_else(|| "unknown".to_owned(), |(least, most)| range(shown(least), &shown(most)) + unit)
}

fn number(count: &Count) -> String {
    scaled(count, 1, "")
}

fn some(names: impl IntoIterator<Item = String>) -> String {
    let mut names = names.into_iter();
    let first = names.by_ref().take(NAMED).collect::<Vec<_>>().join(", ");
    match names.count() {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}

fn word(outcome: Survival, [holds, may_fail, fails]: [&str; 3]) -> String {
    String::from(match outcome {
        Survival::Holds => holds,
        Survival::Unknown => "unknown",
        Survival::MayFail => may_fail,
        Survival::Fails => fails,
    })
}

fn of_region(state: &State, region: &RegionState) -> Vec<Block> {
    let heading = match (region.lost, state.lost.is_empty()) {
        (true, _) => format!("{} is lost", region.name),
        (false, true) => region.name.clone(),
        (false, false) => format!("{} after the loss of {}", region.name, state.lost.join(", ")),
    };
    let parts = region.parts.iter().map(|part| {
        let of_pods = [(&part.unplaced, ""), (&part.headroom, ""), (&part.capacity, "%")];
        let mut row = vec![part.name.clone(), number(&part.before), number(&part.left), number(&part.running)];
        row.extend(of_pods.map(|(count, unit)| count.as_ref().map_or_else(|| "-".into(), |it| scaled(it, 1, unit))));
        row
    });
    let unplaced = region.unplaced.iter().map(|it| format!("Pods without a place: {}; {}.", number(it), it.source));
    let item =
        |it: &Serving| vec![it.name.clone(), word(it.outcome, ["serves", "MAY STOP", "STOPS"]), it.because.clone()];
    let mut notes: Vec<String> = unplaced.chain(region.items.iter().filter_map(votes)).collect();
    let unsure = region.parts.iter().filter(|part| part.object.is_none() && part.left.least != part.left.most);
    notes.extend(unsure.map(|part| format!("{} counts {}.", part.name, part.left.source)));
    if region.lost && region.items.is_empty() {
        notes.push("The other regions take over by themselves.".to_owned());
    }
    vec![
        Block::Heading(heading),
        Block::table(&["part", "before", "left", "in the end", "no place", "may evict", "capacity left"], parts),
        Block::List(notes),
        Block::table(&["item", "state", "why"], region.items.iter().map(item)),
    ]
}

fn votes(item: &Serving) -> Option<String> {
    let quorum = item.quorum.as_ref()?;
    let left = format!("{} of {} {}", number(&quorum.left), quorum.before, quorum.voters);
    let zones: Vec<_> = item.primaries.iter().map(|it| format!("{} in {}", number(&it.count), it.zone)).collect();
    let primaries =
        if zones.is_empty() { String::new() } else { format!(" Primaries afterwards: {}.", zones.join(", ")) };
    Some(format!("{} keeps {left}, and its quorum is {}.{primaries}", item.name, quorum.needed))
}

/// Adds the region to a name if there are several.
fn placed(state: &State, name: &str, region: Option<&String>) -> String {
    region.filter(|_| state.regions.len() > 1).map_or_else(|| name.to_owned(), |region| format!("{name} in {region}"))
}

fn factor(limit: &Limit) -> String {
    match (limit.factor.least, limit.factor.most) {
        (Some(least), Some(most)) => range(format!("{least}x"), &format!("{most}x")),
        (Some(least), None) => format!("{least}x … never"),
        (None, _) if limit.missing.is_empty() => "never".to_owned(),
        (None, _) => "unknown".to_owned(),
    }
}

fn limits(state: &State, is_verbose: bool) -> Vec<Block> {
    let shown = || state.limits.iter().filter(|it| is_verbose || state.load.is_some() || it.needed.least.is_some());
    let name = |limit: &Limit| placed(state, &limit.name, limit.region.as_ref());
    let row = |limit: &Limit| {
        let (one, unit) = match limit.unit {
            Measure::Pods | Measure::Connections => (1, ""),
            Measure::Millicores => (1000, " cores"),
            Measure::Bytes => (1 << 30, " GiB"),
            Measure::BytesPerHour => (1 << 30, " GiB/h"),
        };
        let [needed, available] = [&limit.needed, &limit.available].map(|count| scaled(count, one, unit));
        vec![name(limit), factor(limit), needed, available, word(limit.outcome, ["holds", "MAY BREAK", "BREAKS"])]
    };
    let known = shown().filter(|it| it.factor.least.is_some() || it.missing.is_empty());
    let mut seen = BTreeSet::new();
    let formulas = known.map(|limit| format!("`{}`: {}", limit.field, limit.factor.source));
    let missing = state.limits.iter().flat_map(|limit| &limit.missing).map(|field| format!("`{field}` is not set"));
    vec![
        Block::Heading(format!("Limits at {} the declared load", state.load.as_deref().unwrap_or("1x"))),
        Block::table(&["limit", "breaks above", "needs", "has", "state"], shown().map(row)),
        Block::List(formulas.chain(missing).filter(|line| seen.insert(line.clone())).collect()),
    ]
}

fn verdict(state: &State) -> String {
    let mut sentences = Vec::new();
    for (outcome, what) in [(Survival::Fails, "Stops"), (Survival::MayFail, "May stop"), (Survival::Unknown, "Unknown")]
    {
        let items = state.regions.iter().flat_map(|region| region.items.iter().map(move |item| (region, item)));
        let items = items.filter(|(_, item)| item.outcome == outcome);
        let names = some(items.map(|(region, item)| placed(state, &item.name, Some(&region.name))));
        sentences.extend((!names.is_empty()).then(|| format!("{what}: {names}.")));
    }
    if sentences.is_empty() && !state.lost.is_empty() {
        sentences.push("The loss stops nothing.".to_owned());
    }
    if let Some(first) = state.limits.iter().find(|limit| limit.outcome >= Survival::MayFail) {
        let name = placed(state, &first.name, first.region.as_ref());
        sentences.push(format!("First to break: {name}, above {} (`{}`).", factor(first), first.field));
    } else if let Some(load) = &state.load {
        sentences.push(format!("No known limit breaks at {load}."));
    }
    let unknown = state.limits.iter().filter(|limit| limit.outcome == Survival::Unknown).count();
    sentences.extend((unknown > 0).then(|| format!("Unknown limits: {unknown} of {}.", state.limits.len())));
    sentences.join(" ")
}

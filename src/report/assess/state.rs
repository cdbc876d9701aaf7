//! The state after a loss, and the limits under load.

use std::collections::BTreeSet;

use super::blocks::ReportBlock;
use crate::assess::state::{Count, Limit, RegionState, Serving, State, Survival};

/// Further names are only counted.
const MAX_NAMED: usize = 3;

/// The counts in the regions that the losses reach, and the limits.
pub(super) fn detail_blocks(state: &State, is_verbose: bool) -> Vec<ReportBlock> {
    let shown = state
        .regions
        .iter()
        .filter(|region| !region.parts.is_empty() && (is_verbose || region.damaged));
    let mut all: Vec<_> = shown.flat_map(|region| region_blocks(state, region)).collect();
    // Without any figure, the section would only ask every service for its load.
    if state
        .limits
        .iter()
        .any(|limit| is_verbose || state.load.is_some() || limit.needed.least.is_some())
    {
        all.extend(limit_blocks(state, is_verbose));
    }
    all
}

fn format_range(least: String, most: &str) -> String {
    if least == most {
        least
    } else {
        format!("{least} … {most}")
    }
}

fn format_count(count: &Count) -> String {
    count.format_scaled(1, "")
}

pub(super) fn join_truncated(names: impl IntoIterator<Item = String>) -> String {
    let mut names = names.into_iter();
    let first = names.by_ref().take(MAX_NAMED).collect::<Vec<_>>().join(", ");
    match names.count() {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}

pub(super) fn outcome_label(outcome: Survival, [holds, may_fail, fails]: [&str; 3]) -> String {
    String::from(match outcome {
        Survival::Holds => holds,
        Survival::Unknown => "unknown",
        Survival::MayFail => may_fail,
        Survival::Fails => fails,
    })
}

fn region_blocks(state: &State, region: &RegionState) -> Vec<ReportBlock> {
    let heading = if state.lost.is_empty() {
        region.name.clone()
    } else {
        format!("Region {} after the loss", region.name)
    };
    let parts = region.parts.iter().map(|part| {
        let pod_counts = [(&part.unplaced, ""), (&part.headroom, ""), (&part.capacity, "%")];
        let mut row = vec![
            part.name.clone(),
            format_count(&part.before),
            format_count(&part.left),
            format_count(&part.running),
        ];
        row.extend(pod_counts.map(|(count, unit)| {
            count
                .as_ref()
                .map_or_else(|| "-".into(), |entry| entry.format_scaled(1, unit))
        }));
        row
    });
    let unplaced = region.unplaced.iter().map(|entry| {
        format!(
            "Pods that cannot be scheduled: {}; {}.",
            format_count(entry),
            entry.source
        )
    });
    let mut notes: Vec<String> = unplaced
        .chain(region.items.iter().filter_map(describe_quorum))
        .collect();
    let unsure = region
        .parts
        .iter()
        .filter(|part| part.object.is_none() && part.left.least != part.left.most);
    notes.extend(unsure.map(|part| format!("{} is shown as a range, which counts {}.", part.name, part.left.source)));
    vec![
        ReportBlock::Heading(heading),
        ReportBlock::table(
            &[
                "part",
                "before",
                "left",
                "after rescheduling",
                "pending",
                "PDB allows",
                "capacity left",
            ],
            parts,
        ),
        ReportBlock::List(notes),
    ]
}

fn describe_quorum(item: &Serving) -> Option<String> {
    let quorum = item.quorum.as_ref()?;
    let state = match (quorum.before, quorum.left.least, quorum.left.most) {
        (1, Some(1), _) => "keeps its only voter, which is a quorum".to_owned(),
        (1, _, Some(0)) => "loses its only voter, and so its quorum".to_owned(),
        (1, ..) => "may lose its only voter, and so its quorum".to_owned(),
        (all, ..) => format!(
            "keeps {} of {all} {}, and its quorum is {}",
            format_count(&quorum.left),
            quorum.voters,
            quorum.needed
        ),
    };
    let zones: Vec<_> = item
        .primaries
        .iter()
        .map(|entry| format!("{} in {}", format_count(&entry.count), entry.zone))
        .collect();
    let primaries = if zones.is_empty() {
        String::new()
    } else {
        format!(" Primaries after the failover: {}.", zones.join(", "))
    };
    Some(format!("{} {state}.{primaries}", item.name))
}

/// Adds the region to a name if there are several.
pub(super) fn with_region(state: &State, name: &str, region: Option<&String>) -> String {
    region
        .filter(|_| state.regions.len() > 1)
        .map_or_else(|| name.to_owned(), |region| format!("{name} in {region}"))
}

pub(super) fn format_factor(limit: &Limit) -> String {
    match (limit.factor.least, limit.factor.most) {
        (Some(least), Some(most)) => format_range(format!("{least}x"), &format!("{most}x")),
        (Some(least), None) => format!("{least}x … never"),
        (None, _) if limit.missing.is_empty() => "never".to_owned(),
        (None, _) => "unknown".to_owned(),
    }
}

fn limit_blocks(state: &State, is_verbose: bool) -> Vec<ReportBlock> {
    let shown = || {
        state
            .limits
            .iter()
            .filter(|entry| is_verbose || state.load.is_some() || entry.needed.least.is_some())
    };
    let name = |limit: &Limit| with_region(state, &limit.name, limit.region.as_ref());
    let row = |limit: &Limit| {
        let [needed, available] = [&limit.needed, &limit.available].map(|count| limit.unit.format(count));
        vec![
            name(limit),
            format_factor(limit),
            needed,
            available,
            outcome_label(limit.outcome, ["OK", "MAY BREAK", "BREAKS"]),
        ]
    };
    let is_explained = |limit: &&Limit| is_verbose || limit.outcome >= Survival::MayFail;
    let known = shown()
        .filter(is_explained)
        .filter(|entry| entry.factor.least.is_some() || entry.missing.is_empty());
    let mut seen = BTreeSet::new();
    let formulas = known.map(|limit| format!("`{}`: {}", limit.field, limit.factor.source));
    let missing = shown()
        .flat_map(|limit| &limit.missing)
        .map(|field| format!("`{field}` is not set"));
    vec![
        ReportBlock::Heading(format!(
            "Limits at {} the declared load",
            state.load.as_deref().unwrap_or("1x")
        )),
        ReportBlock::table(
            &["limit", "breaks above load", "needs", "has", "state"],
            shown().map(row),
        ),
        ReportBlock::List(
            formulas
                .chain(missing)
                .filter(|line| seen.insert(line.clone()))
                .collect(),
        ),
    ]
}

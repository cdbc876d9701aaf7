//! The phrases that all forms of an assessment share.

use std::collections::{BTreeMap, BTreeSet};

use crate::assess::derivation::Input;
use crate::assess::levels::basis_label;
use crate::assess::time::{Bound, Millis, Time};
use crate::blueprint::ItemRef;
use crate::verdict::condition::TimeCondition;
use crate::verdict::model::{Figure, Row, Scenario, Verdict};
use crate::verdict::standing::Standing;

/// Some services and stores, in a few words.
pub(crate) fn summarize_items(subset: &[String], all: &[String]) -> String {
    let services = |list: &[String]| list.iter().filter(|item| ItemRef::service_name(item).is_some()).count();
    let count = services(subset);
    let mut names = Vec::new();
    if subset.len() > 1 && subset.len() == all.len() {
        return "everything".to_owned();
    }
    match subset.len() - count {
        0 | 1 => names.extend(
            subset
                .iter()
                .find(|item| ItemRef::service_name(item).is_none())
                .cloned(),
        ),
        stores => names.push(format!("{stores} datastores")),
    }
    match count {
        0 | 1 => names.extend(
            subset
                .iter()
                .find_map(|item| ItemRef::service_name(item))
                .map(str::to_owned),
        ),
        _ if count == services(all) => names.push("all services".to_owned()),
        _ if names.is_empty() => {
            names.extend(ItemRef::service_name(&subset[0]).map(|first| format!("{first} and {} more", count - 1)))
        }
        _ => names.push(format!("{count} services")),
    }
    names.join(" and ")
}

/// The scenario, with what fails if its rows differ in that.
pub(crate) fn scenario_title(scenario: &Scenario, row: &Row) -> String {
    match row
        .of
        .as_deref()
        .filter(|_| scenario.id == "dependency-loss" || scenario.rows.iter().any(|other| other.of != row.of))
    {
        Some(subject) => {
            format!(
                "{}: {}",
                scenario.title,
                subject.trim_start_matches("external.").trim_start_matches("backup.")
            )
        }
        None => scenario.title.to_owned(),
    }
}

pub(crate) fn verdict_label(standing: impl Into<Standing>, is_guessed: bool) -> &'static str {
    match (standing.into(), is_guessed) {
        (Standing::NoTarget, _) => "no objective",
        (Standing::Holds, false) => "PASS",
        (Standing::Holds, true) => "PASS (estimate)",
        (Standing::HoldsIf, _) => "PASS*",
        (Standing::Accepted, _) => "ACCEPTED",
        (Standing::Unknown, _) => "UNKNOWN",
        (Standing::Fails, false) => "FAIL",
        (Standing::Fails, true) => "FAIL (estimate)",
    }
}

/// The verdict of some figures in one word. Results with different exit statuses get different marks:
///
/// - `*` says that a missing duration must be short enough, which fails the run without `--accept-conditions`.
/// - `†` says that a pass rests on a watched lag or on a provider's typical time, which does not fail the run.
pub(crate) fn verdict_mark<'a>(figures: impl IntoIterator<Item = &'a Figure>) -> &'static str {
    let figures = Vec::from_iter(figures);
    let standing = figures.iter().map(|figure| figure.standing()).max().unwrap_or_default();
    match standing {
        Standing::Accepted if figures.iter().any(|figure| !figure.open_conditions().is_empty()) => "ACCEPTED*",
        Standing::Holds if figures.iter().any(|figure| figure.is_qualified()) => QUALIFIED_PASS,
        _ => verdict_label(standing, false),
    }
}

/// The mark of a pass that rests on a watched lag or on a provider's typical time.
pub(super) const QUALIFIED_PASS: &str = "PASS†";

/// The objective with which the outage or the data loss of a row is compared.
pub(super) fn objective_name(row: &Row, figure: &Figure) -> &'static str {
    if row.is_outage(figure) { "RTO" } else { "RPO" }
}

/// Whether the verdict of a figure rests on a guess.
pub(crate) fn is_guessed(figure: &Figure) -> bool {
    !figure.guesses.is_empty() && figure.derivation.time.bound != Bound::Unbounded
}

/// Whether any verdict of a scenario rests on an estimated time.
pub(super) fn uses_estimate(scenario: &Scenario) -> bool {
    scenario
        .figures()
        .any(|figure| figure.target.is_some() && is_guessed(figure))
}

pub(crate) fn describe_input(input: &Input) -> String {
    let origin = input
        .basis
        .zip(input.source.as_ref())
        .map(|(how, source)| format!(" ({}: {source})", basis_label(how)));
    let replaced = input
        .replaces
        .filter(|time| time.bound == Bound::Known)
        .map(|time| format!(" instead of {time}"));
    format!(
        "`{}`: {}{}{}",
        input.field,
        input.value,
        origin.unwrap_or_default(),
        replaced.unwrap_or_default()
    )
}

/// The first few items by name.
pub(crate) fn list_items(items: &[impl AsRef<str>]) -> String {
    let named: Vec<&str> = items.iter().take(6).map(AsRef::as_ref).collect();
    match items.len() - named.len() {
        0 => named.join(", "),
        more => format!("{} and {more} more", named.join(", ")),
    }
}

/// The first three of `count` names in a sentence: "a, b and c", or "a, b, c and 2 more".
pub(super) fn name_few(names: &[impl AsRef<str>], count: usize) -> String {
    let shown = Vec::from_iter(names.iter().take(3).map(AsRef::as_ref));
    match shown.as_slice() {
        _ if count > shown.len() => format!("{} and {} more", shown.join(", "), count - shown.len()),
        [] | [_] => shown.concat(),
        [first @ .., last] => format!("{} and {last}", first.join(", ")),
    }
}

/// The interval of a figure, or what its target depends on instead.
pub(super) fn figure_time(figure: &Figure) -> String {
    if figure.condition.is_some() {
        "the lag".to_owned()
    } else {
        figure.derivation.time.to_string()
    }
}

/// The end of a figure that is compared with its target.
pub(super) fn worst_case(figure: &Figure) -> String {
    let time = figure.derivation.time;
    match time.bound {
        Bound::Known => Time {
            best: Millis(0),
            ..time
        }
        .to_string(),
        Bound::Unknown if figure.verdict == Verdict::Fails => format!("> {}", time.worst),
        Bound::Unknown | Bound::Unbounded => figure_time(figure),
    }
}

/// Of the conditions that limit the same durations for one target, the one that leaves least, with that target.
fn tightest_conditions<'a>(figures: impl Iterator<Item = &'a Figure>) -> Vec<(Millis, &'a TimeCondition)> {
    let mut all = Vec::new();
    for figure in figures {
        let Some(target) = &figure.target else { continue };
        all.extend(
            figure
                .open_conditions()
                .iter()
                .map(|condition| (target.seconds, condition)),
        );
    }
    let groups = group_by(all, |&(target, condition)| (target, &condition.times));
    groups
        .into_iter()
        .filter_map(|alike| alike.into_iter().min_by_key(|(_, condition)| condition.under))
        .collect()
}

/// The worst verdict of some figures, with all that it rests on.
pub(super) fn qualified_verdict(figures: &[&Figure]) -> String {
    let verdict = figures.iter().map(|figure| figure.standing()).max().unwrap_or_default();
    let deciding = || figures.iter().copied().filter(|figure| figure.standing() == verdict);
    if verdict == Standing::HoldsIf {
        let clauses = tightest_conditions(deciding())
            .into_iter()
            .map(|(_, condition)| condition.to_string());
        return format!("PASS if {}", Vec::from_iter(clauses).join(", and if "));
    }
    if verdict != Standing::Holds {
        // One sure failure is enough to fail.
        return verdict_label(verdict, deciding().all(is_guessed)).to_owned();
    }
    let lag = deciding()
        .filter_map(|figure| Some(figure.condition.as_ref()?.lag_under))
        .min();
    let label = lag.map_or_else(|| "PASS".to_owned(), |lag| format!("PASS if lag < {lag}"));
    let marks = match (
        deciding().any(|figure| !figure.vendor_typical.is_empty()),
        deciding().any(is_guessed),
    ) {
        (true, true) => " (typical time, estimate)",
        (true, false) => " (typical time)",
        (false, true) => " (estimate)",
        (false, false) => "",
    };
    label + marks
}

/// Such as "1 fails, 12 pass". Those that pass come last, so that their caveats can follow.
pub(super) fn count_verdicts(verdicts: &[Standing]) -> String {
    let verbs = [
        (Standing::Fails, "fails", "fail"),
        (Standing::Unknown, "is unknown", "are unknown"),
        (Standing::Accepted, "is an accepted risk", "are accepted risks"),
        (Standing::HoldsIf, "passes conditionally", "pass conditionally"),
        (Standing::NoTarget, "has no objective", "have no objective"),
        (Standing::Holds, "passes", "pass"),
    ];
    let counts = verbs.into_iter().filter_map(|(verdict, one, many)| {
        let count = verdicts.iter().filter(|other| **other == verdict).count();
        (count > 0).then(|| format!("{count} {}", if count == 1 { one } else { many }))
    });
    counts.collect::<Vec<_>>().join(", ")
}

pub(super) fn count_noun(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

pub(super) fn capitalize(text: &str) -> String {
    text.chars()
        .take(1)
        .flat_map(char::to_uppercase)
        .chain(text.chars().skip(1))
        .collect()
}

/// Each value once, in the order of first appearance.
pub(super) fn unique<T: Ord + Clone>(all: impl Iterator<Item = T>) -> Vec<T> {
    let mut seen = BTreeSet::new();
    all.filter(|value| seen.insert(value.clone())).collect()
}

/// The values with equal keys, in the order of first appearance. No group is empty.
pub(super) fn group_by<T, K: Ord>(all: impl IntoIterator<Item = T>, key: impl Fn(&T) -> K) -> Vec<Vec<T>> {
    let mut groups = Vec::<Vec<T>>::new();
    let mut places = BTreeMap::<K, usize>::new();
    for value in all {
        let at = *places.entry(key(&value)).or_insert(groups.len());
        match groups.get_mut(at) {
            Some(group) => group.push(value),
            None => groups.push(vec![value]),
        }
    }
    groups
}

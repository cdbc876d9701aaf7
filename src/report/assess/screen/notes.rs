//! The short remarks around the table of the first screen.

use std::collections::BTreeSet;

use crate::assess::time::Bound;
use crate::import::Imported;
use crate::knowledge::catalog::catalog;
use crate::report::assess::{reasons, words};
use crate::verdict::model::{Assessment, Figure, Row, Scenario};
use crate::verdict::standing::Standing;

/// A list takes no further entry beyond this many characters.
const MAX_LIST_LENGTH: usize = 180;

/// The worst that happens in a scenario where no target looks.
fn untargeted_harm(scenario: &Scenario) -> Option<String> {
    let unwatched = Vec::from_iter(
        scenario
            .rows
            .iter()
            .filter(|row| row.loss.as_ref().is_some_and(|loss| loss.target.is_none())),
    );
    if let Some(items) = name_items(&unwatched, Row::loses_data_for_good) {
        return Some(format!("the data of {items} can be lost for good"));
    }
    if let Some(items) = name_items(&unwatched, Row::may_lose_data_for_good) {
        return Some(format!("{items} may have no copy"));
    }
    let outages = scenario.rows.iter().filter(|row| row.outage.target.is_none());
    match outages.map(|row| row.outage.derivation.time.bound).max()? {
        Bound::Unbounded => Some("nothing limits the outage".to_owned()),
        Bound::Unknown => Some("the outage is unknown".to_owned()),
        Bound::Known => None,
    }
}

fn name_items(rows: &[&Row], applies: fn(&Row) -> bool) -> Option<String> {
    let items = words::unique(rows.iter().filter(|row| applies(row)).flat_map(|row| &row.items));
    match items.as_slice() {
        [] => None,
        [only] => Some((*only).clone()),
        [first, second] => Some(format!("{first} and {second}")),
        [first, rest @ ..] => Some(format!("{first} and {} more", rest.len())),
    }
}

pub(super) fn untargeted(assessment: &Assessment) -> Vec<String> {
    let harms = assessment
        .scenarios
        .iter()
        .filter_map(|scenario| Some((untargeted_harm(scenario)?, scenario.title)));
    let clauses = Vec::from_iter(
        words::group_by(harms, |(harm, _)| harm.clone())
            .into_iter()
            .map(|alike| {
                let titles = Vec::from_iter(alike.iter().map(|(_, title)| *title));
                format!("{} ({})", alike[0].0, titles.join(", "))
            }),
    );
    let mut lines = Vec::from_iter((!clauses.is_empty()).then(|| format!("Without a target: {}.", clauses.join("; "))));
    if assessment.standing() == Standing::NoTarget {
        lines.push("To get a verdict, set targets, such as `--rto 30m --rpo 5m`.".to_owned());
    }
    lines
}

pub(super) fn accepted_risks(assessment: &Assessment) -> Vec<String> {
    let accepted = assessment.figures().filter_map(|figure| figure.accepted.as_ref());
    let risks = BTreeSet::from_iter(accepted.flat_map(|acceptance| &acceptance.risks));
    let mut lines = Vec::new();
    for alike in words::group_by(risks, |&risk| [&risk.scenario, &risk.reason, &risk.owner, &risk.until]) {
        let items = words::list_items(&Vec::from_iter(alike.iter().map(|risk| &risk.at)));
        let risk = alike[0];
        let reason = risk.reason.trim_end_matches('.');
        lines.push(format!(
            "Accepted by {} until {}: {} for {items}. Reason: {reason}.",
            risk.owner, risk.until, risk.scenario
        ));
    }
    lines
}

/// The fields for which no condition stands in.
pub(super) fn missing_facts(assessment: &Assessment) -> Option<String> {
    let unknown = assessment
        .figures()
        .filter(|figure| figure.standing() == Standing::Unknown && figure.unmet_needs().is_empty());
    reasons::describe_missing(unknown.flat_map(reasons::missing_inputs).map(|(_, field)| field))
}

/// The first entries of a list in one paragraph.
pub(super) fn abridged(label: &str, entries: &[String]) -> Option<String> {
    let (first, rest) = entries.split_first()?;
    let mut text = format!("{label}: {}", first.trim_end_matches('.'));
    for (index, entry) in rest.iter().enumerate() {
        if text.len() + entry.len() > MAX_LIST_LENGTH {
            return Some(format!("{text}; and {} more.", rest.len() - index));
        }
        text = format!("{text}; {}", entry.trim_end_matches('.'));
    }
    Some(text + ".")
}

/// Counts the verdicts that rest on a time that nobody has measured.
pub(super) fn guessed_times(assessment: &Assessment) -> Option<String> {
    let is_guessed = |figure: &Figure| figure.target.is_some() && words::is_guessed(figure);
    let count = assessment
        .scenarios
        .iter()
        .filter(|scenario| scenario.figures().any(is_guessed))
        .count();
    (count > 0).then(|| {
        format!(
            "The verdict rests on a guessed time in {}.",
            words::count_noun(count, "scenario")
        )
    })
}

pub(super) fn is_typical(figure: &Figure) -> bool {
    figure.target.is_some() && !figure.vendor_typical.is_empty()
}

/// Names the verdicts that rest on a time that the vendor does not promise.
pub(super) fn typical_times(assessment: &Assessment) -> Option<String> {
    let scenarios = assessment
        .scenarios
        .iter()
        .filter(|scenario| scenario.figures().any(is_typical));
    let titles = Vec::from_iter(scenarios.map(|scenario| scenario.title));
    (!titles.is_empty()).then(|| {
        format!(
            "Only a vendor's typical time, which incidents exceed: {}.",
            titles.join(", ")
        )
    })
}

/// A service level fails no target, but one below the objective is worth knowing.
pub(super) fn low_service_level(assessment: &Assessment) -> Option<String> {
    let low = assessment
        .availability
        .iter()
        .find(|group| group.levels.percent.is_some_and(|level| level < group.target))?;
    Some(format!(
        "The providers promise less than the target of {}%; see `--explain availability`.",
        low.target
    ))
}

pub(super) fn scope(imported: &Imported) -> Vec<String> {
    let mut lines = Vec::new();
    if imported.namespaces.len() > 1 {
        lines.push(format!("Namespaces: {}.", words::list_items(&imported.namespaces)));
    }
    if !catalog().added.is_empty() {
        lines.push(format!("From your catalog: {}.", words::list_items(&catalog().added)));
    }
    lines
}

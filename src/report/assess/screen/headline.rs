//! The verdict of an assessment in one line. It counts the scenarios that have an objective.

use std::collections::BTreeSet;

use crate::assess::time::Millis;
use crate::import::Imported;
use crate::verdict::model::{Assessment, Figure, Scenario, Verdict};
use crate::verdict::standing::Standing;

const UNREAD_INPUT: &str = "some input was not read";

/// Completes "`count` scenarios …".
const fn predicate(standing: Standing, count: usize) -> &'static str {
    let [singular, plural] = match standing {
        Standing::Fails => ["misses the objectives", "miss the objectives"],
        Standing::Unknown => ["has an unknown result", "have an unknown result"],
        Standing::Accepted => ["is an accepted risk", "are accepted risks"],
        Standing::HoldsIf => ["passes conditionally", "pass conditionally"],
        Standing::Holds => ["passes", "pass"],
        Standing::NoTarget => ["has no objective", "have no objective"],
    };
    if count == 1 { singular } else { plural }
}

/// Such as "3 of 7 failure scenarios miss the objectives". Passes are counted only if nothing fails or is unknown.
fn count_scenarios(standings: &[Standing]) -> Option<String> {
    let worst = *standings.iter().max()?;
    let total = standings.len();
    if total == 1 {
        return Some(format!("1 failure scenario {}", predicate(worst, 1)));
    }

    let counted: &[Standing] = match worst {
        Standing::NoTarget => return None,
        Standing::Holds => return Some(format!("all {total} scenarios with an objective pass")),
        Standing::HoldsIf | Standing::Accepted => &[Standing::Holds, Standing::HoldsIf, Standing::Accepted],
        Standing::Unknown | Standing::Fails => &[Standing::Fails, Standing::Unknown],
    };
    let mut clauses = Vec::new();
    for standing in counted {
        let count = standings.iter().filter(|other| *other == standing).count();
        if count == 0 {
            continue;
        }
        let predicate = predicate(*standing, count);
        if clauses.is_empty() {
            clauses.push(format!("{count} of {total} failure scenarios {predicate}"));
        } else {
            clauses.push(format!("{count} {predicate}"));
        }
    }
    Some(clauses.join(", "))
}

/// Such as "RTO 30 min", or "RTO 30 min to 1 h" if it differs between scenarios or components.
fn describe_range(name: &str, objectives: &BTreeSet<Millis>) -> Option<String> {
    let shortest = objectives.first()?;
    let longest = objectives.last()?;
    if shortest == longest {
        Some(format!("{name} {shortest}"))
    } else {
        Some(format!("{name} {shortest} to {longest}"))
    }
}

/// Such as "RTO 30 min, RPO 5 min".
pub(super) fn describe_objectives(assessment: &Assessment) -> Option<String> {
    let objective = |figure: &Figure| figure.target.as_ref().map(|target| target.seconds);
    let mut rtos = BTreeSet::new();
    let mut rpos = BTreeSet::new();
    for row in assessment.scenarios.iter().flat_map(|scenario| &scenario.rows) {
        rtos.extend(objective(&row.outage));
        rpos.extend(row.loss.as_ref().and_then(objective));
    }

    let mut parts = Vec::from_iter(describe_range("RTO", &rtos));
    parts.extend(describe_range("RPO", &rpos));
    (!parts.is_empty()).then(|| parts.join(", "))
}

fn describe_scenarios(assessment: &Assessment) -> Option<String> {
    let mut standings = Vec::from_iter(assessment.scenarios.iter().map(Scenario::shown_standing));
    standings.retain(|standing| *standing != Standing::NoTarget);
    count_scenarios(&standings)
}

fn describe_missed_budget(assessment: &Assessment) -> Option<&'static str> {
    let expected = assessment
        .availability
        .iter()
        .filter_map(|group| group.expected.as_ref());
    match expected.map(|downtime| downtime.verdict).max()? {
        Verdict::Fails => Some("the expected downtime exceeds the error budget"),
        Verdict::Unknown => Some("the expected downtime is unknown"),
        Verdict::Holds | Verdict::NoTarget => None,
    }
}

/// The most serious of the things that the verdict leaves out.
fn describe_gap(assessment: &Assessment) -> Option<String> {
    match assessment.unjudged.len() {
        0 if !assessment.unread_references.is_empty() => Some("some dependencies are unknown".to_owned()),
        0 if !assessment.unread.is_empty() => Some("some of the input was not checked".to_owned()),
        0 => None,
        1 => Some("1 objective was not checked".to_owned()),
        count => Some(format!("{count} objectives were not checked")),
    }
}

/// Returns the headline and the standing whose colour it has. It is green only if nothing restricts the pass.
pub(super) fn choose_headline(assessment: &Assessment, imported: Option<&Imported>) -> (Standing, String) {
    // An overlay may have emptied the list.
    let lacks_input = !assessment.unread.is_empty() && imported.is_some_and(Imported::has_gaps);
    let ending = if lacks_input {
        format!("; {UNREAD_INPUT}")
    } else {
        String::new()
    };
    let standing = assessment.standing();
    if standing == Standing::NoTarget {
        return (standing, format!("no scenario has an objective{ending}"));
    }

    // A missed budget comes first, or the headline of a failed run could begin with "all scenarios pass".
    let text = match (describe_missed_budget(assessment), describe_scenarios(assessment)) {
        (Some(budget), Some(scenarios)) => format!("{budget}; {scenarios}"),
        (Some(budget), None) => budget.to_owned(),
        (None, Some(scenarios)) => scenarios,
        (None, None) => "the expected downtime is within the error budget".to_owned(),
    };
    if standing >= Standing::Unknown {
        return (standing, text + &ending);
    }
    // This goes before the other gaps, because it may be their cause.
    if lacks_input {
        return (Standing::Unknown, format!("{text}, but {UNREAD_INPUT}"));
    }
    if let Some(gap) = describe_gap(assessment) {
        return (Standing::Unknown, format!("{text}, but {gap}"));
    }

    let mut rows = assessment.scenarios.iter().flat_map(|scenario| &scenario.rows);
    let risks_data = rows.any(|row| row.loses_data_for_good() || row.may_lose_data_for_good());
    if standing == Standing::Holds && !risks_data && !assessment.figures().any(Figure::is_conditional) {
        (Standing::Holds, text)
    } else {
        (Standing::Unknown, text)
    }
}

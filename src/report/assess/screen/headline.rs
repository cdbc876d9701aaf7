//! The verdict of an assessment in one line. It speaks only of targets, and says how far they reach.

use super::board::StoreBoard;
use crate::report::assess::words;
use crate::verdict::model::{Assessment, Figure, Verdict};
use crate::verdict::standing::Standing;

/// Such as "1 of 3 stores fails, 1 is unknown".
fn count_misses(standings: &[Standing], noun: &str) -> Option<String> {
    let missed = Vec::from_iter(
        standings
            .iter()
            .copied()
            .filter(|standing| *standing > Standing::Accepted),
    );
    let counts = words::count_verdicts(&missed);
    let (count, rest) = counts.split_once(' ')?;
    Some(format!(
        "{count} of {} {rest}",
        words::count_noun(standings.len(), noun)
    ))
}

fn describe_misses(assessment: &Assessment, board: &StoreBoard<'_>) -> String {
    let stores = board.store_standings();
    let workloads = board.stateless_standings();
    let mut parts = Vec::from_iter(count_misses(&stores, "store"));
    parts.extend(count_misses(&workloads, "workload").filter(|_| workloads.iter().max() > stores.iter().max()));
    let worst = assessment.standing();
    if stores.iter().chain(&workloads).all(|standing| *standing < worst) {
        let verb = if worst == Standing::Fails {
            "fails"
        } else {
            "is unknown"
        };
        parts.push(format!("an availability target {verb}"));
    }
    words::capitalize(&parts.join("; "))
}

/// The gravest of the things that the verdict leaves out.
fn describe_gap(assessment: &Assessment) -> Option<String> {
    match assessment.unjudged.len() {
        0 if !assessment.unread_references.is_empty() => Some("some dependencies are unknown".to_owned()),
        0 => (!assessment.unread.is_empty()).then(|| "some parts were not read".to_owned()),
        count => Some(format!("hagen did not judge {}", words::count_noun(count, "target"))),
    }
}

pub(super) fn choose_headline(assessment: &Assessment, board: &StoreBoard<'_>) -> (Verdict, String) {
    let caveat = match assessment.standing() {
        Standing::NoTarget => return (Verdict::NoTarget, "No scenario has a target".to_owned()),
        Standing::Fails => return (Verdict::Fails, describe_misses(assessment, board)),
        Standing::Unknown => return (Verdict::Unknown, describe_misses(assessment, board)),
        Standing::Accepted => {
            let count = assessment
                .scenarios
                .iter()
                .filter(|scenario| scenario.standing() == Standing::Accepted)
                .count();
            let share = words::scenario_share(count, assessment.scenarios.len());
            return (
                Verdict::Unknown,
                format!("Targets are missed in {share}, and that is an accepted risk"),
            );
        }
        Standing::HoldsIf => " on conditions",
        Standing::Holds if assessment.figures().any(Figure::is_qualified) => " with caveats",
        Standing::Holds => "",
    };
    let all = &assessment.scenarios;
    let covered = all
        .iter()
        .filter(|scenario| scenario.standing() != Standing::NoTarget)
        .count();
    let text = match covered {
        0 => "The expected downtime fits its budget".to_owned(),
        _ => format!(
            "The targets cover {} and hold{caveat}",
            words::scenario_share(covered, all.len())
        ),
    };
    let mut rows = all.iter().flat_map(|scenario| &scenario.rows);
    let is_plain = caveat.is_empty() && !rows.any(|row| row.loses_data_for_good() || row.may_lose_data_for_good());
    match describe_gap(assessment) {
        Some(gap) => (Verdict::Unknown, format!("{text}, but {gap}")),
        None => (if is_plain { Verdict::Holds } else { Verdict::Unknown }, text),
    }
}

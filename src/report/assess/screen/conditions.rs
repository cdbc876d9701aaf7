//! The conditions behind each `PASS*` and `PASS†` of the first screen.

use std::collections::BTreeSet;

use crate::assess::open_time::OpenTime;
use crate::assess::time::Millis;
use crate::report::assess::blocks::ReportBlock;
use crate::report::assess::words;
use crate::verdict::model::{Row, Scenario};
use crate::verdict::standing::Standing;

/// The durations that a condition limits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum LimitedTime<'a> {
    Steps(&'a BTreeSet<OpenTime>),
    ReplicationLag,
    ProviderTime,
}

/// One condition of one row.
pub(super) struct RowCondition<'a> {
    scenario: &'a Scenario,
    row: &'a Row,
    limited: LimitedTime<'a>,
    limit: Option<Millis>,
    /// Such as "the 30 min RTO". It is `None` if the condition is the same for every objective.
    objective: Option<String>,
    sentence: String,
}

fn list_row_conditions<'a>(scenario: &'a Scenario, row: &'a Row) -> Vec<RowCondition<'a>> {
    let mut conditions = Vec::new();
    for (_, figure) in row.figures() {
        let Some(target) = &figure.target else { continue };
        let objective = format!("the {} {}", target.seconds, words::objective_name(row, figure));

        for condition in figure.open_conditions() {
            conditions.push(RowCondition {
                scenario,
                row,
                limited: LimitedTime::Steps(&condition.times),
                limit: Some(condition.under),
                sentence: format!("meets {objective} if {condition}."),
                objective: Some(objective.clone()),
            });
        }
        if let Some(condition) = &figure.condition {
            conditions.push(RowCondition {
                scenario,
                row,
                limited: LimitedTime::ReplicationLag,
                limit: Some(condition.lag_under),
                sentence: format!(
                    "meets {objective} if the replication lag stays below {}.",
                    condition.lag_under
                ),
                objective: Some(objective),
            });
        }
        if figure.is_conditional() && !figure.vendor_typical.is_empty() {
            conditions.push(RowCondition {
                scenario,
                row,
                limited: LimitedTime::ProviderTime,
                limit: None,
                objective: None,
                sentence: "passes with the provider's typical times, which an incident can exceed.".to_owned(),
            });
        }
    }
    conditions
}

impl<'a> RowCondition<'a> {
    /// The verdict that the table shows. An accepted risk may cover only a part of an outage, and leave a condition.
    fn standing(&self) -> Standing {
        self.row.standing().max(Standing::HoldsIf)
    }

    fn mark(&self) -> &'static str {
        words::verdict_mark(self.row.figures().map(|(_, figure)| figure))
    }

    /// Conditions with equal keys differ only in their limits.
    fn key(&self) -> (&'static str, LimitedTime<'a>, Option<String>) {
        (self.mark(), self.limited, self.objective.clone())
    }
}

/// The shortest limit stands for all conditions with one key, because meeting it meets the others.
fn describe_tightest(alike: &[&RowCondition<'_>]) -> String {
    let tightest = alike
        .iter()
        .min_by_key(|condition| condition.limit)
        .unwrap_or(&alike[0]);
    let sentence = tightest.sentence.clone();
    if tightest.standing() == Standing::Accepted {
        format!("apart from the accepted risk, {sentence}")
    } else {
        sentence
    }
}

/// Lists the conditions of a scenario, except for the rows that fail or are unknown in any case.
pub(super) fn list_conditions(scenario: &Scenario) -> Vec<RowCondition<'_>> {
    let rows = scenario.rows.iter().filter(|row| row.standing() < Standing::Unknown);
    rows.flat_map(|row| list_row_conditions(scenario, row)).collect()
}

/// The footnotes of the terminal's table. Scenarios with the same kind of condition share a line.
pub(super) fn condition_lines(conditions: &[RowCondition<'_>]) -> Vec<String> {
    let mut lines = Vec::new();
    for alike in words::group_by(conditions, |condition| condition.key()) {
        let label = alike[0].mark();
        let titles = words::unique(alike.iter().map(|condition| condition.scenario.title));
        lines.push(format!(
            "{label} ({}): {}",
            titles.join(", "),
            describe_tightest(&alike)
        ));
    }
    lines
}

/// Each scenario has its own rows, because a component that passes in one scenario may fail in the next.
pub(super) fn condition_table(conditions: &[RowCondition<'_>]) -> ReportBlock {
    let mut rows = Vec::new();
    for alike in words::group_by(conditions, |condition| (condition.scenario.id, condition.key())) {
        let items = words::unique(alike.iter().flat_map(|condition| &condition.row.items));
        rows.push(vec![
            words::capitalize(alike[0].scenario.title),
            words::name_few(&items, items.len()),
            words::capitalize(&describe_tightest(&alike)),
        ]);
    }
    ReportBlock::table(&["SCENARIO", "APPLIES TO", "CONDITION"], rows)
}

//! The tables of the scenarios and of their second failures.

use super::blocks::ReportBlock;
use super::words;
use crate::assess::requirement::RequirementStatus;
use crate::assess::time::Bound;
use crate::verdict::model::{Assessment, Figure, Row, Scenario, Verdict};

/// The lines of the table.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum TableDetail {
    Faults,
    /// All faults, each followed by its services and stores.
    Rows,
}

/// The most urgent outage and loss of some rows.
pub(super) fn deciding_figures<'a>(rows: &[&'a Row]) -> [Option<&'a Figure>; 2] {
    [
        rows.iter().map(|row| &row.outage).max_by_key(|figure| figure.urgency()),
        // Lost data must not hide behind the target of another store that holds.
        (rows
            .iter()
            .filter_map(|row| Some((row.loses_data_for_good(), row.loss.as_ref()?))))
        .max_by_key(|(is_lost, loss)| (loss.verdict.max(Verdict::Holds), *is_lost, loss.urgency()))
        .map(|(_, loss)| loss),
    ]
}

fn or_dash(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}

/// The cells from the outage to the verdict.
fn figure_cells(rows: &[&Row]) -> Vec<String> {
    let cells = deciding_figures(rows).map(|figure| {
        [
            or_dash(figure.map(words::worst_case)),
            or_dash(figure.and_then(|it| Some(it.target.as_ref()?.seconds))),
        ]
    });
    let figures: Vec<_> = rows
        .iter()
        .flat_map(|row| row.figures())
        .map(|(_, figure)| figure)
        .collect();
    let degraded = if rows.iter().all(|row| row.degraded) {
        ", degraded"
    } else {
        ""
    };
    cells
        .into_iter()
        .flatten()
        .chain([words::qualified_verdict(&figures) + degraded])
        .collect()
}

fn name_items(rows: &[&Row], all: &[String]) -> String {
    words::summarize_items(
        &words::unique(rows.iter().flat_map(|row| row.items.iter().cloned())),
        all,
    )
}

pub(super) fn scenario_table(assessment: &Assessment, detail: TableDetail) -> ReportBlock {
    fault_table(&assessment.scenarios, &assessment.items, detail)
}

pub(super) fn fault_table(scenarios: &[Scenario], all: &[String], detail: TableDetail) -> ReportBlock {
    let mut lines = Vec::new();
    for scenario in scenarios {
        for rows in words::group_by(&scenario.rows, |row| row.of.clone()) {
            lines.push([vec![words::scenario_title(scenario, rows[0])], figure_cells(&rows)].concat());
            if detail == TableDetail::Rows {
                let name = |row: &Row| format!("· {}", words::summarize_items(&row.items, all));
                lines.extend(rows.iter().map(|row| [vec![name(row)], figure_cells(&[row])].concat()));
            }
        }
    }
    ReportBlock::table(&["scenario", "outage", "RTO", "data loss", "RPO", "verdict"], lines)
}

/// The reason why a row has a figure without a limit.
fn open_cause(row: &Row) -> Option<&str> {
    let mut causes = row.figures().filter_map(|(_, figure)| figure.main_cause());
    let step = causes.find(|step| step.time.bound == Bound::Unbounded)?;
    let lost = step.needs.iter().find(|need| need.status == RequirementStatus::Lost);
    Some(lost.map_or(&step.what, |need| &need.reason).as_str())
}

/// The second failures of some scenarios.
pub(super) fn second_failures(scenarios: &[Scenario], all: &[String]) -> ReportBlock {
    let mut lines = Vec::new();
    for scenario in scenarios {
        for fault in words::group_by(&scenario.second, |&row| (&row.of, &row.fault)) {
            let mut title = format!("{}: {}", words::scenario_title(scenario, fault[0]), fault[0].fault);
            for rows in words::group_by(fault, |&row| (row.outage.derivation.time.bound, open_cause(row))) {
                let [outage, loss] = deciding_figures(&rows).map(|figure| or_dash(figure.map(words::worst_case)));
                let why = open_cause(rows[0]).map(|why| format!(": {why}")).unwrap_or_default();
                lines.push(vec![
                    std::mem::take(&mut title),
                    outage,
                    loss,
                    name_items(&rows, all) + &why,
                ]);
            }
        }
    }
    ReportBlock::table(&["second failure", "outage", "data loss", "affects"], lines)
}

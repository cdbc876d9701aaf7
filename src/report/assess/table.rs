//! The tables of the scenarios and of their second failures.

use super::blocks::ReportBlock;
use super::words;
use crate::assess::requirement::RequirementStatus;
use crate::assess::scenarios::REGION_LOSS;
use crate::assess::time::Bound;
use crate::verdict::model::{Assessment, Figure, Row, Scenario, Verdict};

/// The lines of the table.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum TableDetail {
    /// The faults that need attention.
    Folded,
    Faults,
    /// All faults, each followed by its services and stores.
    Rows,
}

/// The most urgent outage and loss of some rows.
pub(super) fn deciding_figures<'a>(rows: &[&'a Row]) -> [Option<&'a Figure>; 2] {
    [
        rows.iter().map(|row| &row.outage).max_by_key(|figure| figure.urgency()),
        // Lost data must not hide behind the target of another store that holds.
        (rows.iter().filter_map(|row| Some((row.loses_data_for_good(), row.loss.as_ref()?))))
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
        [or_dash(figure.map(words::worst_case)), or_dash(figure.and_then(|it| Some(it.target.as_ref()?.seconds)))]
    });
    let figures: Vec<_> = rows.iter().flat_map(|row| row.figures()).map(|(_, figure)| figure).collect();
    let degraded = if rows.iter().all(|row| row.degraded) { ", degraded" } else { "" };
    cells.into_iter().flatten().chain([words::qualified_verdict(&figures) + degraded]).collect()
}

fn needs_attention(row: &Row) -> bool {
    row.figures()
        .any(|(_, it)| it.verdict > Verdict::Holds || it.is_qualified() || it.derivation.time.bound != Bound::Known)
}

/// Plans and runbooks quote this figure, and most of the printed assumptions are about it.
fn is_region_failover(scenario: &Scenario, row: &Row) -> bool {
    scenario.id == REGION_LOSS.id && row.outage.target.is_some() && !row.outage.derivation.time.is_none()
}

fn name_items(rows: &[&Row], all: &[String]) -> String {
    words::summarize_items(&words::unique(rows.iter().flat_map(|row| row.items.iter().cloned())), all)
}

/// The table, and a sentence on what it leaves out.
pub(super) fn scenario_table(assessment: &Assessment, detail: TableDetail) -> [ReportBlock; 2] {
    let (mut lines, mut folded) = (Vec::new(), Vec::new());
    for scenario in &assessment.scenarios {
        for rows in words::group_by(&scenario.rows, |row| row.of.clone()) {
            if detail == TableDetail::Folded
                && !rows.iter().any(|row| needs_attention(row) || is_region_failover(scenario, row))
            {
                folded.extend(rows.iter().map(|row| row.verdict()).max());
                continue;
            }
            lines.push([vec![words::scenario_title(scenario, rows[0])], figure_cells(&rows)].concat());
            if detail == TableDetail::Rows {
                let name = |row: &Row| format!("· {}", words::summarize_items(&row.items, &assessment.items));
                lines.extend(rows.iter().map(|row| [vec![name(row)], figure_cells(&[row])].concat()));
            }
        }
    }
    // A scenario may have several rows, so a count here would seem to contradict the count of scenarios.
    let verdicts = [(Verdict::Holds, "hold"), (Verdict::NoTarget, "have no target")];
    let verbs = Vec::from_iter(verdicts.into_iter().filter(|(it, _)| folded.contains(it)).map(|(_, verb)| verb));
    let note = match verbs.is_empty() {
        true => String::new(),
        false => format!("The other rows {}. `--verbose` shows them.", verbs.join(" or ")),
    };
    [
        ReportBlock::table(&["scenario", "outage", "target", "data loss", "target", "verdict"], lines),
        ReportBlock::Text(note),
    ]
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
                lines.push(vec![std::mem::take(&mut title), outage, loss, name_items(&rows, all) + &why]);
            }
        }
    }
    ReportBlock::table(&["second failure", "outage", "data loss", "affects"], lines)
}

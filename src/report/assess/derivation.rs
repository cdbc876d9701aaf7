//! The derivations of figures, the valid ranges of their fields, and the constants.

use std::collections::BTreeMap;
use std::slice::from_ref;

use super::blocks::ReportBlock;
use super::table::{self, TableDetail};
use super::{missing, reasons, summary, words};
use crate::assess::constants;
use crate::assess::derivation::{Actor, Role, Term};
use crate::assess::levels::basis_label;
use crate::assess::time::{Bound, Time};
use crate::document::Document;
use crate::verdict::model::{Assessment, Figure, Range, Row, Scenario, figure_noun};

/// The cells best, typical and worst.
fn time_cells(time: Time) -> Vec<String> {
    match time.bound {
        Bound::Known => [time.best, time.typical, time.worst]
            .map(|time| time.to_string())
            .to_vec(),
        _ => vec![String::new(), String::new(), time.to_string()],
    }
}

fn row_heading(scenario: &Scenario, row: &Row) -> [ReportBlock; 2] {
    let subject = row
        .of
        .as_ref()
        .map(|subject| format!(", {subject}"))
        .unwrap_or_default();
    let items = words::list_items(&row.items);
    [
        ReportBlock::Heading(format!("{}{subject}: {}", scenario.id, row.fault)),
        ReportBlock::Text(format!("Applies to {items}.")),
    ]
}

fn verdict_block(name: &str, figure: &Figure) -> ReportBlock {
    let objective = if name == "loss" { "RPO" } else { "RTO" };
    let target = figure
        .target
        .as_ref()
        .map(|target| format!(", and the {objective} is {} (`{}`)", target.seconds, target.source));
    let time = words::figure_time(figure);
    let verdict = words::qualified_verdict(&[figure]);
    ReportBlock::Text(format!(
        "The {} is {time}{}: {verdict}.",
        figure_noun(name),
        target.unwrap_or_default()
    ))
}

fn step_blocks(figure: &Figure, item: &str) -> [ReportBlock; 2] {
    let numbered = || (1..).zip(&figure.derivation.steps);
    let row = |(number, step): (usize, &Term)| {
        let role = match step.role {
            Role::Decides => "",
            Role::Beside => "meanwhile: ",
            Role::Afterwards => "not counted: ",
        };
        let owner = if step.item == item {
            String::new()
        } else {
            format!(" ({})", step.item)
        };
        let actor = if step.by == Actor::People { "on-call" } else { "" };
        [
            vec![number.to_string(), step.start.to_string()],
            time_cells(step.time),
            vec![actor.to_owned(), format!("{role}{}{owner}", step.what)],
        ]
        .concat()
    };
    let total = [
        vec![String::new(); 2],
        time_cells(figure.derivation.time),
        vec![String::new(), "total".to_owned()],
    ]
    .concat();
    let source = |(number, step): (usize, &Term)| {
        let inputs = step
            .inputs
            .iter()
            .map(words::describe_input)
            .chain(step.missing.iter().map(|field| format!("`{field}` is missing")))
            .chain(step.needs.iter().map(reasons::label_need));
        format!(
            "{number}: {}",
            [step.source.clone()]
                .into_iter()
                .chain(inputs)
                .collect::<Vec<_>>()
                .join(" · ")
        )
    };
    [
        ReportBlock::table(
            &["#", "latest start", "best", "typical", "worst", "who", "step"],
            numbered().map(row).chain([total]),
        ),
        ReportBlock::List(numbered().map(source).collect()),
    ]
}

/// Every figure with its steps. Steps that were just shown are not repeated.
pub(crate) fn explain_blocks(assessment: &Assessment, document: Option<&Document>) -> Vec<ReportBlock> {
    let mut blocks = Vec::new();
    for scenario in &assessment.scenarios {
        let mut shown = None;
        for row in &scenario.rows {
            blocks.extend(row_heading(scenario, row));
            let is_repeated = shown.replace(&row.outage.derivation) == Some(&row.outage.derivation);
            for (name, figure) in row.figures() {
                blocks.extend([
                    verdict_block(name, figure),
                    ReportBlock::List(reasons::explain_figure(figure, document)),
                ]);
                if is_repeated && name == "outage" {
                    blocks.push(ReportBlock::Text(
                        "The steps are the same as for the outage above.".to_owned(),
                    ))
                } else {
                    blocks.extend(step_blocks(figure, &row.items[0]))
                }
            }
            blocks.extend(
                row.notes
                    .iter()
                    .filter(|_| !is_repeated)
                    .cloned()
                    .map(ReportBlock::Text),
            );
        }
        blocks.push(table::second_failures(from_ref(scenario), &assessment.items));
    }
    blocks.extend(missing::missing_blocks(assessment, true));
    blocks
}

/// The range of each field in which all targets of a scenario that depend on it hold.
pub(crate) fn solve_blocks(assessment: &Assessment, summary: summary::AssessmentSummary) -> Vec<ReportBlock> {
    let mut blocks = summary::summary_blocks(assessment, summary, TableDetail::Faults);
    for scenario in &assessment.scenarios {
        let mut narrowest: BTreeMap<&str, (&Range, String)> = BTreeMap::new();
        for row in &scenario.rows {
            for (name, range) in row
                .figures()
                .flat_map(|(name, figure)| figure.ranges.iter().map(move |range| (name, range)))
            {
                if narrowest
                    .get(range.field.as_str())
                    .is_none_or(|(known, _)| range.position < known.position)
                {
                    narrowest.insert(
                        &range.field,
                        (range, format!("the {} of {}", figure_noun(name), row.items[0])),
                    );
                }
            }
        }
        let note = if narrowest.is_empty() {
            "No range is shown, because no known outage or data loss with an objective depends on a field that hagen \
             can vary."
        } else {
            "Each range assumes that all other fields keep their values, and excludes values that make the \
             blueprint invalid."
        };
        let rows = narrowest.into_values().map(|(range, by)| {
            let holds = range.holds.clone().unwrap_or_else(|| "not enough alone".to_owned());
            vec![format!("`{}`", range.field), range.now.clone(), holds, by]
        });
        blocks.extend([
            ReportBlock::Heading(format!("The fields that decide {}", scenario.id)),
            ReportBlock::table(&["field", "now", "objectives met with", "limited by"], rows),
            ReportBlock::Text(note.to_owned()),
        ]);
    }
    blocks
}

/// The built-in constants.
pub(crate) fn constants_table() -> Vec<ReportBlock> {
    let row = |constant: &constants::Constant| {
        let basis = if constant.time.bound == Bound::Known {
            basis_label(constant.basis)
        } else {
            ""
        };
        let versions = if constant.versions.is_empty() {
            String::new()
        } else {
            format!("; for {}", constant.versions)
        };
        let description = format!("{} ({}{versions})", constant.what, constant.source);
        [
            vec![constant.name.to_owned()],
            time_cells(constant.time),
            vec![basis.to_owned(), description],
        ]
        .concat()
    };
    vec![ReportBlock::table(
        &["constant", "best", "typical", "worst", "basis", "step"],
        constants::ALL.iter().map(row),
    )]
}

//! The availability objectives beside what supports them.

use super::blocks::{ReportBlock, ReportPoint};
use super::fix_candidate::{Consequence, FixCandidate, ProblemBasis};
use super::words;
use crate::assess::levels::Level;
use crate::assess::time::{Bound, Time};
use crate::verdict::model::{Assessment, Availability, Event, Verdict};

/// Rounded down, so that no figure looks better than it is.
fn format_percent(value: Option<f64>) -> String {
    value.map_or_else(
        || "unknown".to_owned(),
        |value| format!("{}%", (value * 1e4 + 1e-6).floor() / 1e4),
    )
}

fn format_typical(time: Time) -> String {
    if time.bound == Bound::Known {
        time.typical.to_string()
    } else {
        time.to_string()
    }
}

fn objective_row(objective: &Availability, all: &[String]) -> Vec<String> {
    let guess = if objective.levels.guessed { " (estimate)" } else { "" };
    let levels = match objective.levels.percent {
        Some(level) => {
            format!(
                "{}: {}{guess}",
                format_percent(Some(level)),
                if level < objective.target { "too low" } else { "enough" }
            )
        }
        None => "unknown".to_owned(),
    };
    let expected = objective.expected.as_ref().map(|sum| {
        format!(
            "{}: {}",
            format_typical(sum.downtime),
            words::verdict_label(sum.verdict, sum.guessed)
        )
    });
    let worst = objective.worst_event.as_ref().map(|event| {
        let fits = match Verdict::from_time(event.time, Some(objective.budget)) {
            Verdict::Holds => ": fits",
            Verdict::Fails => ": over budget",
            _ => "",
        };
        format!("{}, {}{fits}", event.scenario, event.time)
    });
    let [expected, worst] = [expected, worst].map(|cell| cell.unwrap_or_else(|| "-".to_owned()));
    vec![
        words::summarize_items(&objective.items, all),
        format!("{}%", objective.target),
        objective.budget.to_string(),
        levels,
        expected,
        worst,
    ]
}

/// The first objective whose expected downtime has a verdict.
pub(super) fn budget_point(assessment: &Assessment, verdict: Verdict) -> Option<ReportPoint> {
    let mut judged = assessment
        .availability
        .iter()
        .filter_map(|it| Some((it, it.expected.as_ref()?)));
    let (objective, expected) = judged.find(|(_, expected)| expected.verdict == verdict)?;
    let items = words::summarize_items(&objective.items, &assessment.items);
    let downtime = format_typical(expected.downtime);
    let largest = expected
        .events
        .iter()
        .max_by_key(|event| (event.time.bound, event.time.typical));
    let cause = |event: &Event| {
        format!(
            "{} costs the most downtime; `--explain availability` shows the sum.",
            event.scenario
        )
    };
    Some(ReportPoint {
        label: words::verdict_label(verdict, false),
        tone: verdict.into(),
        anchor: "availability",
        title: "availability".to_owned(),
        text: format!(
            "The expected downtime for {items} is {downtime}; the budget is {}.",
            objective.budget
        ),
        details: largest.map(|event| vec![cause(event)]).into_iter().collect(),
    })
}

/// The error budgets that are exceeded or unknown, as problems for the first screen.
pub(super) fn fix_candidates(assessment: &Assessment) -> Vec<FixCandidate> {
    let mut candidates = Vec::new();
    for verdict in [Verdict::Fails, Verdict::Unknown] {
        let Some(point) = budget_point(assessment, verdict) else {
            continue;
        };
        candidates.push(FixCandidate {
            scenario: point.anchor,
            title: "availability",
            standing: point.tone,
            consequence: Consequence::Outage,
            basis: ProblemBasis::Estimate,
            items: Vec::new(),
            dependents: 0,
            problem: point.text,
            advice: point.details.into_iter().flatten().next(),
            location: None,
        });
    }
    candidates
}

/// One line for each objective.
pub(super) fn summary_table(assessment: &Assessment) -> Vec<ReportBlock> {
    let all = &assessment.availability;
    if all.is_empty() {
        return Vec::new();
    }
    let missing: std::collections::BTreeSet<&str> = all
        .iter()
        .flat_map(|objective| &objective.levels.missing)
        .map(String::as_str)
        .collect();
    let mut notes = vec![if all.iter().any(|objective| objective.expected.is_some()) {
        "The expected downtime counts only the scenarios in `assessment.frequency`.".to_owned()
    } else {
        "To compute the expected downtime, hagen needs `assessment.frequency`.".to_owned()
    }];
    if !missing.is_empty() {
        notes.push(format!(
            "To compute the service levels, hagen needs `{}`.",
            Vec::from_iter(missing).join("`, `")
        ));
    }
    let head = [
        "service",
        "objective",
        "budget",
        "service levels",
        "expected downtime",
        "worst single outage",
    ];
    vec![
        ReportBlock::Heading("Availability".to_owned()),
        ReportBlock::table(
            &head,
            all.iter().map(|objective| objective_row(objective, &assessment.items)),
        ),
        ReportBlock::List(notes),
    ]
}

fn level_rows(level: &Level, depth: usize) -> Vec<Vec<String>> {
    let own = vec![
        "· ".repeat(depth) + &level.name,
        format_percent(level.percent),
        level.source.clone(),
    ];
    [own]
        .into_iter()
        .chain(level.parts.iter().flat_map(|part| level_rows(part, depth + 1)))
        .collect()
}

/// The summary table, followed by the derivation of each row.
pub(crate) fn detail_blocks(assessment: &Assessment) -> Vec<ReportBlock> {
    let mut blocks = summary_table(assessment);
    for objective in &assessment.availability {
        blocks.extend([
            ReportBlock::Heading(format!("Availability of {}", words::list_items(&objective.items))),
            ReportBlock::Text(format!("The budget is {}: {}.", objective.budget, objective.source)),
            ReportBlock::table(&["part", "service level", "source"], level_rows(&objective.levels, 0)),
        ]);
        let Some(sum) = &objective.expected else { continue };
        let row = |event: &Event| {
            let subject = event
                .of
                .as_ref()
                .map(|subject| format!(": {subject}"))
                .unwrap_or_default();
            vec![
                format!("{}{subject}", event.scenario),
                format_typical(event.time),
                event.source.clone(),
            ]
        };
        let total = vec![
            "total".to_owned(),
            format_typical(sum.downtime),
            format!("{}; the availability is {}", sum.source, format_percent(sum.percent)),
        ];
        blocks.push(ReportBlock::table(
            &["scenario", "typical downtime", "source"],
            sum.events.iter().map(row).chain([total]),
        ));
        if !sum.uncounted.is_empty() {
            blocks.push(ReportBlock::Text(format!(
                "These scenarios have no frequency and are not counted: {}.",
                sum.uncounted.join(", ")
            )));
        }
    }
    blocks
}

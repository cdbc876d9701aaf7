//! The availability objectives beside what supports them.

use super::blocks::Block;
use super::words;
use crate::assess::levels::Level;
use crate::assess::time::{Bound, Time};
use crate::verdict::model::{Assessment, Availability, Event, Verdict};

/// Rounded down, so that no figure looks better than it is.
fn percent(value: Option<f64>) -> String {
    value.map_or_else(|| "unknown".to_owned(), |value| format!("{}%", (value * 1e4 + 1e-6).floor() / 1e4))
}

fn typical(time: Time) -> String {
    if time.bound == Bound::Known { time.typical.to_string() } else { time.to_string() }
}

fn line(some: &Availability, all: &[String]) -> Vec<String> {
    let guess = if some.levels.guessed { " (guess)" } else { "" };
    let levels = match some.levels.percent {
        Some(level) => {
            format!("{}: {}{guess}", percent(Some(level)), if level < some.target { "too low" } else { "enough" })
        }
        None => "unknown".to_owned(),
    };
    let expected = some
        .expected
        .as_ref()
        .map(|sum| format!("{}: {}", typical(sum.downtime), words::verdict(sum.verdict, sum.guessed)));
    let worst = some.worst_event.as_ref().map(|event| {
        let fits = match Verdict::of(event.time, Some(some.budget)) {
            Verdict::Holds => ": fits",
            Verdict::Fails => ": over budget",
            _ => "",
        };
        format!("{}, {}{fits}", event.scenario, event.time)
    });
    let [expected, worst] = [expected, worst].map(|cell| cell.unwrap_or_else(|| "-".to_owned()));
    vec![words::items(&some.items, all), format!("{}%", some.target), some.budget.to_string(), levels, expected, worst]
}

/// One line for each objective.
pub fn table(assessment: &Assessment) -> Vec<Block> {
    let all = &assessment.availability;
    if all.is_empty() {
        return Vec::new();
    }
    let missing: std::collections::BTreeSet<&str> =
        all.iter().flat_map(|some| &some.levels.missing).map(String::as_str).collect();
    let mut notes = vec![match all.iter().any(|some| some.expected.is_some()) {
        true => "The expected downtime counts only the scenarios in `assessment.frequency`.".to_owned(),
        false => "For the expected downtime, hagen needs `assessment.frequency`.".to_owned(),
    }];
    if !missing.is_empty() {
        notes.push(format!("For the service levels, hagen needs `{}`.", Vec::from_iter(missing).join("`, `")));
    }
    let head = ["service", "target", "budget", "service levels", "expected downtime", "worst single outage"];
    vec![
        Block::Heading("Availability".to_owned()),
        Block::table(&head, all.iter().map(|some| line(some, &assessment.items))),
        Block::List(notes),
    ]
}

fn parts(level: &Level, depth: usize) -> Vec<Vec<String>> {
    let own = vec!["· ".repeat(depth) + &level.name, percent(level.percent), level.source.clone()];
    [own].into_iter().chain(level.parts.iter().flat_map(|part| parts(part, depth + 1))).collect()
}

/// The table with the working of each line.
pub fn blocks(assessment: &Assessment) -> Vec<Block> {
    let mut blocks = table(assessment);
    for some in &assessment.availability {
        blocks.extend([
            Block::Heading(format!("Availability of {}", words::listed(&some.items))),
            Block::Text(format!("The budget is {}: {}.", some.budget, some.source)),
            Block::table(&["part", "service level", "source"], parts(&some.levels, 0)),
        ]);
        let Some(sum) = &some.expected else { continue };
        let row = |event: &Event| {
            let of = event.of.as_ref().map(|of| format!(": {of}")).unwrap_or_default();
            vec![format!("{}{of}", event.scenario), typical(event.time), event.source.clone()]
        };
        let total = vec![
            "total".to_owned(),
            typical(sum.downtime),
            format!("{}; the availability is {}", sum.source, percent(sum.percent)),
        ];
        blocks
            .push(Block::table(&["scenario", "typical downtime", "source"], sum.events.iter().map(row).chain([total])));
        if !sum.uncounted.is_empty() {
            blocks.push(Block::Text(format!(
                "These have no frequency and are not counted: {}.",
                sum.uncounted.join(", ")
            )));
        }
    }
    blocks
}

//! The scenarios as the scripts read them: numbers to draw, and the phrases of the other reports to print.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::markup::verdict_class;
use crate::assess::derivation::Term;
use crate::assess::time::Time;
use crate::blueprint::raw::Basis;
use crate::diagnostics::facts;
use crate::report::assess::{reasons, words};
use crate::verdict::model::{Assessment, Availability, Figure, Row, Scenario};
use crate::verdict::standing::Standing;

/// Values that many rows have. The page holds each once, and a row holds its index.
#[derive(Default)]
struct ValueInterner {
    indexes: BTreeMap<String, usize>,
    values: Vec<Value>,
}

impl ValueInterner {
    fn intern(&mut self, value: Value) -> usize {
        *self.indexes.entry(value.to_string()).or_insert_with(|| {
            self.values.push(value);
            self.values.len() - 1
        })
    }
}

fn time_json(time: Time) -> Value {
    let mut value = json!(time);
    value["text"] = json!(time.to_string());
    value["exact"] = json!([time.best, time.typical, time.worst].map(|millis| millis.to_string()));
    value
}

fn step_json(step: &Term) -> Value {
    json!({
        "what": step.what,
        "item": step.item,
        "by": step.by,
        "role": step.role,
        "start": step.start,
        "startText": step.start.to_string(),
        "time": time_json(step.time),
        "source": step.source,
        "inputs": step.inputs.iter().map(words::describe_input).collect::<Vec<_>>(),
        "needs": step.needs.iter().map(reasons::label_need).collect::<Vec<_>>(),
        "missing": step.missing,
        "isGuessed": step.inputs.iter().any(|input| input.basis == Some(Basis::Guess)),
    })
}

fn figure_json(figure: &Figure, shared: &mut ValueInterner) -> Value {
    let mut time = time_json(figure.derivation.time);
    time["text"] = json!(words::figure_time(figure));
    json!({
        "time": time,
        "steps": figure.derivation.steps.iter().map(|term| shared.intern(step_json(term))).collect::<Vec<_>>(),
        "source": figure.source,
        "target": figure.target,
        "targetText": figure.target.as_ref().map(|target| target.seconds.to_string()),
        "verdict": figure.verdict,
        "standing": figure.shown_standing() as u8,
        // Of two conditional passes, the one that fails the run comes first.
        "exactStanding": figure.standing() as u8,
        "verdictText": words::verdict_mark([figure]),
        "tone": verdict_class(figure.shown_standing()),
        "isGuessed": words::is_guessed(figure),
        "guesses": figure.guesses,
        "reasons": reasons::explain_figure(figure, None),
        "ranges": figure.ranges,
    })
}

/// The tags that qualify a `PASS*` or a `PASS†`.
fn row_conditions(row: &Row) -> Vec<String> {
    let mut tags = Vec::new();
    for (_, figure) in row.figures() {
        tags.extend(
            figure
                .condition
                .iter()
                .map(|condition| format!("if lag < {}", condition.lag_under)),
        );
        tags.extend(
            figure
                .open_conditions()
                .iter()
                .map(|condition| format!("if {condition}")),
        );
        if figure.is_qualified() && !figure.vendor_typical.is_empty() {
            tags.push("typical".to_owned());
        }
    }
    tags
}

/// The tags that stand beside any verdict.
fn row_caveats(row: &Row) -> Vec<&'static str> {
    let tags = [
        row.degraded.then_some("degraded"),
        row.loses_data_for_good().then_some("data loss"),
    ];
    tags.into_iter().flatten().collect()
}

fn row_json(scenario: &Scenario, row: &Row, items: &[String], shared: &mut ValueInterner) -> Value {
    json!({
        "title": words::scenario_title(scenario, row),
        "fault": row.fault,
        "hits": words::summarize_items(&row.items, items),
        "items": shared.intern(json!(row.items)),
        "outage": figure_json(&row.outage, shared),
        "loss": row.loss.as_ref().map(|loss| figure_json(loss, shared)),
        "conditions": row_conditions(row),
        "caveats": row_caveats(row),
        "notes": row.notes,
    })
}

/// An error budget beside the expected downtime.
fn budget_json(objective: &Availability, items: &[String]) -> Option<Value> {
    let expected = objective.expected.as_ref()?;
    Some(json!({
        "hits": words::summarize_items(&objective.items, items),
        "items": objective.items,
        "time": time_json(expected.downtime),
        "targetText": objective.budget.to_string(),
        "verdict": expected.verdict,
        "standing": Standing::from(expected.verdict) as u8,
        "verdictText": words::verdict_label(expected.verdict, false),
        "tone": verdict_class(expected.verdict.into()),
    }))
}

/// The statements that the sources of steps cite, by id. The reader of the page may have no `hagen explain`.
fn cited_facts(shared: &ValueInterner) -> BTreeMap<&'static str, &'static str> {
    let sources = shared.values.iter().filter_map(|step| step["source"].as_str());
    let ids: BTreeSet<&str> = sources
        .flat_map(|source| source.split(|c: char| !c.is_ascii_alphanumeric() && c != '-'))
        .collect();
    facts::facts()
        .filter(|fact| ids.contains(fact.id))
        .map(|fact| (fact.id, fact.statement))
        .collect()
}

/// All scenarios and budgets, the values that rows share, and the facts that steps cite.
pub(crate) fn assessment_json(assessment: &Assessment) -> Value {
    let mut shared = ValueInterner::default();
    let mut scenarios = Vec::new();
    for scenario in &assessment.scenarios {
        let [rows, second] = [&scenario.rows, &scenario.second].map(|rows| {
            rows.iter()
                .map(|entry| row_json(scenario, entry, &assessment.items, &mut shared))
                .collect::<Vec<_>>()
        });
        scenarios.push(json!({"id": scenario.id, "title": scenario.title, "rows": rows, "second": second}));
    }
    let budgets: Vec<_> = assessment
        .availability
        .iter()
        .filter_map(|objective| budget_json(objective, &assessment.items))
        .collect();
    json!({"scenarios": scenarios, "budgets": budgets, "shared": shared.values, "facts": cited_facts(&shared)})
}

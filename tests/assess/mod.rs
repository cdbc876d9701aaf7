//! `hagen assess`.

use serde_json::Value;

use crate::support::Shell;

mod accepted;
mod account;
mod availability;
mod backup_replica;
mod capacity;
mod changes;
mod command;
mod conditions;
mod derivations;
mod findings;
mod migration;
mod page;
mod pods;
pub(crate) mod properties;
mod region;
mod remediations;
mod report;
mod running;
mod single_site;
mod sources;
mod startup;
mod state;
mod stores;
mod systems;
mod targets;
mod wal_files;
mod what_if;

const LARGE: &str = include_str!("large.yaml");

/// The JSON of their assessment.
fn assess_json(shell: &Shell, flags: &str) -> Value {
    let result = shell.run(&format!("assess b.yaml o.yaml --format json {flags}"));
    serde_json::from_str(&result.out).unwrap_or_else(|_| panic!("{}", result.err))
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// The first row of an item among the `rows` or `second` of a scenario.
fn row<'a>(all: &'a Value, scenario: &str, which: &str, item: &str) -> &'a Value {
    let found = list(&all["scenarios"]).iter().filter(|known| known["id"] == scenario);
    let mut rows = found.flat_map(|known| list(&known[which]));
    rows.find(|row| list(&row["items"]).iter().any(|known| known == item))
        .unwrap_or_else(|| panic!("no {item} in {scenario}"))
}

/// The basis and date of a figure in an overlay.
const MEASURED: &str = "basis: measured, date: 2026-11-30";

/// The best and the worst case of a figure or a step, in seconds.
fn best_and_worst(time: &Value) -> (f64, f64) {
    assert_eq!(time["bound"], "known", "{time:#}");
    (time["best"].as_f64().unwrap(), time["worst"].as_f64().unwrap())
}

fn step<'a>(figure: &'a Value, id: &str) -> &'a Value {
    list(&figure["steps"])
        .iter()
        .find(|step| step["id"] == id)
        .unwrap_or_else(|| panic!("no {id} in {figure:#}"))
}

/// The worst verdict of a scenario. An unknown one with conditions is `holds-if`.
#[track_caller]
fn standing<'a>(assessment: &'a Value, id: &str) -> &'a str {
    const ORDER: [&str; 5] = ["no-target", "holds", "holds-if", "unknown", "fails"];
    let scenario = list(&assessment["scenarios"])
        .iter()
        .find(|scenario| scenario["id"] == id)
        .expect(id);
    let figures = list(&scenario["rows"])
        .iter()
        .flat_map(|row| [&row["outage"], &row["loss"]]);
    let words = figures.filter_map(|figure| match figure["verdict"].as_str()? {
        "unknown" if !list(&figure["conditions"]).is_empty() => Some("holds-if"),
        verdict => Some(verdict),
    });
    words
        .max_by_key(|word| ORDER.iter().position(|known| known == word))
        .unwrap()
}

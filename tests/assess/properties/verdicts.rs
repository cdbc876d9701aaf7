//! The properties of one assessment, and of two that differ in a protection.

use std::collections::{BTreeMap, BTreeSet};

use hagen::diagnostics::Place;
use serde::Deserialize;
use serde_json::Value;

use super::generator::{Cell, Sample, read_table, runs_all_generated, samples};
use super::{Tally, entries, severity};
use crate::assess::list;

impl<'a> Cell<'a> {
    fn figures(self) -> impl Iterator<Item = (&'static str, &'a Value)> {
        ["outage", "loss"]
            .into_iter()
            .map(move |name| (name, &self.row[name]))
            .filter(|(_, figure)| !figure.is_null())
    }
}

fn is_missed(figure: &Value) -> bool {
    figure["verdict"] == "fails" || figure["verdict"] == "unknown"
}

/// The fields that set a target, with their values.
fn written_targets<'a>(prefix: &str, value: &'a Value) -> Vec<(String, &'a str)> {
    let below = entries(value).flat_map(|(key, value)| match key.as_str() {
        "rto" | "rpo" | "availability" => vec![(format!("{prefix}{key}"), value.as_str().unwrap())],
        _ => written_targets(&format!("{prefix}{key}."), value),
    });
    below.collect()
}

#[test]
fn every_written_target_is_judged_or_listed() {
    let mut tally = Tally::default();
    for sample in samples().all() {
        let figures = sample.cells().into_iter().flat_map(Cell::figures);
        let judged: BTreeSet<&str> = figures
            .filter_map(|(_, figure)| figure["target"]["source"].as_str())
            .collect();
        for (field, value) in written_targets("", &sample.draft.fields) {
            // Each availability objective of the generator has a value of its own.
            let has_figure = |group: &Value| {
                group["target"].as_f64() == value.trim_end_matches('%').parse().ok()
                    && !(group["levels"]["percent"].is_null() && group["expected"].is_null())
            };
            let is_judged =
                judged.contains(field.as_str()) || list(&sample.assessment["availability"]).iter().any(has_figure);
            let is_listed = list(&sample.assessment["unjudged"])
                .iter()
                .any(|target| target["source"] == field);
            tally.record(
                if is_judged { "judged" } else { "listed" },
                sample,
                is_judged != is_listed,
                || field,
            );
        }
    }
    tally.assert_holds("targets", &["judged", "listed"]);
}

#[test]
fn everything_that_keeps_data_has_a_loss_wherever_it_is_hit() {
    const SECTIONS: [&str; 6] = ["postgres", "redis", "brokers", "storage", "stores", "services"];
    let mut tally = Tally::default();
    for sample in samples().all() {
        let cells = sample.cells();
        for section in SECTIONS {
            let is_store = section != "services";
            let keeps_data = |fields: &Value| {
                if is_store {
                    fields["use"] != "cache"
                } else {
                    fields.to_string().contains("\"claim")
                }
            };
            for (name, _) in entries(&sample.draft.fields[section]).filter(|(_, fields)| keeps_data(fields)) {
                let item = format!("{section}.{name}");
                let own = || cells.iter().filter(|cell| cell.item == item);
                let has_row = own().any(|cell| cell.scenario == "region-loss");
                tally.record(section, sample, has_row, || format!("{item} has no row in region-loss"));
                // A service also has rows as a caller. Its volume is hit where it lies.
                let hits = |cell: &&Cell<'_>| {
                    is_store
                        || ["node-loss", "zone-loss", "region-loss"].contains(&cell.scenario)
                            && sample.draft.fields["regions"][cell.of]["role"] != "secondary"
                };
                for cell in own().filter(hits) {
                    let has_loss = !cell.row["loss"].is_null();
                    tally.record(section, sample, has_loss, || {
                        format!("{item} in {} {}", cell.scenario, cell.of)
                    });
                }
            }
        }
    }
    tally.assert_holds("losses", &SECTIONS);
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct BrokenRecovery {
    scenarios: Vec<String>,
    #[serde(default)]
    when: Vec<String>,
}

#[test]
fn no_scenario_holds_while_a_finding_says_that_it_cannot() {
    let table: BTreeMap<String, BrokenRecovery> = read_table("findings");
    let mut tally = Tally::default();
    for sample in samples().all() {
        let cells = sample.cells();
        for finding in &sample.findings {
            let Some(broken) = table
                .get(&*finding.id)
                .filter(|broken| sample.draft.satisfies(&broken.when))
            else {
                continue;
            };
            let (Place::Key(at) | Place::Value(at)) = &finding.primary.place else {
                panic!("{finding:?}")
            };
            let mut items = list(&sample.assessment["items"]).iter().filter_map(Value::as_str);
            let owner = items.find(|item| format!("{at}.").starts_with(&format!("{item}.")));
            for scenario in &broken.scenarios {
                let mut figures = (cells.iter())
                    .filter(|cell| cell.scenario == scenario && owner.is_none_or(|item| item == cell.item))
                    .flat_map(|cell| cell.figures());
                // No target, however loose, may hold.
                let is_open = figures.any(|(_, figure)| figure["bound"] != "known" && figure["verdict"] != "holds");
                tally.record(&finding.id, sample, is_open, || {
                    format!("{scenario} can hold despite {at}")
                });
            }
        }
    }
    let mut rules = Vec::from_iter(table.keys().map(String::as_str));
    // Each rule has a weakening that provokes it, but a sample lacks most weakenings.
    if !runs_all_generated() {
        rules.retain(|rule| tally.compared.contains_key(*rule));
        assert!(!rules.is_empty());
    }
    tally.assert_holds("findings", &rules);
}

#[test]
fn a_caller_is_never_better_off_than_its_dependency() {
    let mut tally = Tally::default();
    for sample in samples().all() {
        let cells = sample.cells();
        for (name, service) in entries(&sample.draft.fields["services"]) {
            let caller = format!("services.{name}");
            for cell in cells.iter().filter(|cell| !service["needs"][cell.item].is_null()) {
                let outage = |item: &str| {
                    let key = (cell.scenario, cell.of, item);
                    let same = cells
                        .iter()
                        .filter(|other| (other.scenario, other.of, other.item) == key);
                    same.map(|other| severity(&other.row["outage"]))
                        .max()
                        .unwrap_or_default()
                };
                let (kind, least) = match service["needs"][cell.item]["fallback"].as_str() {
                    Some(fallback) => ("fallback", outage(cell.item).min(outage(fallback))),
                    None => ("critical", outage(cell.item)),
                };
                if least > (0, 0) {
                    let describe = || format!("{caller} is back before {} in {} {}", cell.item, cell.scenario, cell.of);
                    tally.record(kind, sample, outage(&caller) >= least, describe);
                }
            }
        }
    }
    tally.assert_holds("callers", &["critical", "fallback"]);
}

/// Each figure by scenario, subject, item and name.
fn figures_by_key(sample: &Sample) -> BTreeMap<[&str; 4], &Value> {
    let mut all = BTreeMap::new();
    for cell in sample.cells() {
        for (name, figure) in cell.figures() {
            let known = all.entry([cell.scenario, cell.of, cell.item, name]).or_insert(figure);
            *known = std::cmp::max_by_key(*known, figure, |figure| severity(figure));
        }
    }
    all
}

#[test]
fn removing_a_protection_never_improves_a_verdict() {
    let mut tally = Tally::default();
    for (at, edit, weaker) in &samples().weakened {
        let after = figures_by_key(weaker);
        for (key, before) in figures_by_key(&samples().sound[*at]) {
            // What is removed cannot fail any more.
            if !after.keys().any(|other| other[..2] == key[..2]) {
                continue;
            }
            let old = severity(before);
            let new = after.get(&key).map(|figure| severity(figure)).unwrap_or_default();
            let describe = || format!("{} goes from {old:?} to {new:?}", key.join(" "));
            if is_missed(before) {
                tally.record(
                    "verdict",
                    weaker,
                    after.get(&key).is_some_and(|figure| is_missed(figure)),
                    describe,
                );
            }
            // A shorter figure would improve the verdict of a target between the two.
            let is_trade = key[3] == "outage" && edit.may_shorten.iter().any(|scenario| scenario == key[0]);
            if new != old && !is_trade {
                tally.record("figure", weaker, new > old, describe);
            }
        }
    }
    tally.assert_holds("protections", &["verdict", "figure"]);
}

//! Every figure has a source, and agrees with what hagen renders and runs.

use std::collections::BTreeSet;

use hagen::blueprint::units::Duration;

use super::*;
use crate::support::sample;

/// Visits every object.
fn walk<'a>(value: &'a Value, visit: &mut impl FnMut(&'a Value)) {
    if value.is_object() {
        visit(value);
    }
    let inner = value
        .as_object()
        .into_iter()
        .flat_map(|object| object.values())
        .chain(list(value));
    inner.for_each(|inner| walk(inner, visit));
}

fn shipped() -> Vec<String> {
    let entries = |directory| std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    let paths = entries("blueprints").chain(entries("examples").map(|path| path.join("blueprint.yaml")));
    let sorted = BTreeSet::from_iter(paths).into_iter();
    sorted.filter_map(|path| std::fs::read_to_string(path).ok()).collect()
}

#[test]
fn every_figure_of_the_shipped_blueprints_has_a_source_and_no_target_is_unknown() {
    let schema: Value = serde_json::from_str(&Shell::new().run("schema --assessment").out).unwrap();
    let schema = jsonschema::validator_for(&schema).unwrap();
    let mut ids = BTreeSet::new();
    let id = regex_lite::Regex::new("[FXR]-[A-Z0-9]{2}-[0-9]+").unwrap();
    let runs: Vec<_> = shipped()
        .into_iter()
        .map(|text| (text, ""))
        .chain([(LARGE.to_owned(), "-e staging")])
        .collect();
    assert!(runs.len() > 10);
    for (text, flags) in sample(runs, 4) {
        let all = assess_json(&Shell::with_overlay(&text, ""), flags);
        schema.validate(&all).unwrap();
        walk(&all, &mut |object| {
            let source = object["source"].as_str().unwrap_or_default();
            let is_figure = object.as_object().unwrap().values().any(Value::is_number) || object["basis"].is_string();
            assert!(!is_figure || !source.is_empty(), "{object:#}");
            if object["verdict"] == "unknown" {
                // Two examples show a logical subscriber, whose takeover hagen cannot judge.
                let missing = Vec::from_iter(list(&object["steps"]).iter().flat_map(|step| list(&step["missing"])));
                assert_eq!(
                    missing,
                    ["postgres.catalog.crossRegion.mode"],
                    "{}: {object:#}",
                    all["system"]
                );
            }
            assert!(
                ["best", "typical", "worst"].map(|end| object[end].as_f64()).is_sorted(),
                "{object:#}"
            );
            if object["role"].is_string() {
                assert!(
                    id.is_match(source) || !list(&object["inputs"]).is_empty() || object["bound"] == "unknown",
                    "{object:#}"
                );
                // A step with a lost need may also lack a time.
                let is_complete = list(&object["missing"]).is_empty();
                assert!(
                    object["bound"] == "unbounded" || is_complete == (object["bound"] == "known"),
                    "{object:#}"
                );
            }
            if object["bound"] == "known" && object["steps"].is_array() {
                let counted = list(&object["steps"])
                    .iter()
                    .filter(|step| step["role"] != "afterwards");
                let end = counted
                    .map(|step| step["start"].as_f64().unwrap() + best_and_worst(step).1)
                    .fold(0., f64::max);
                assert!((end - best_and_worst(object).1).abs() < 1e-6, "{object:#}");
            }
            ids.extend(id.find_iter(source).map(|found| found.as_str().to_owned()));
        });
        assert!(
            list(&all["availability"])
                .iter()
                .all(|some| some["levels"]["percent"].is_number()),
            "{}",
            all["system"]
        );
    }
    let facts = include_str!("../../src/diagnostics/facts.txt");
    ids.retain(|id| !facts.contains(&format!("{id}\t")));
    assert!(ids.is_empty(), "{ids:?}");
}

#[test]
fn each_page_takes_as_long_as_the_rendered_alert_says() {
    let shell = Shell::with_overlay(
        LARGE,
        "postgres: {main: {failover: {ttl: 70s}}}\nmonitoring: {interval: 20s}",
    );
    shell.run("render b.yaml o.yaml -o out").exits(0);
    let page = shell.read("out/global/alerts/README.md");
    let all = assess_json(&shell, "");
    let mut seen = BTreeSet::new();
    walk(&all, &mut |object| {
        if let Some(name) = object["what"].as_str().and_then(|what| what.strip_suffix(" fires")) {
            seen.insert((name, Duration::from_secs(best_and_worst(object).1 as u64 + 30)));
        }
    });
    assert!(seen.len() >= 7, "{seen:?}");
    for (name, time) in seen {
        let line = page
            .lines()
            .find(|line| line.starts_with(&format!("| {name} | critical |")));
        assert!(
            line.is_some_and(|line| line.contains(&format!("| {time:#} |"))),
            "{name}: {time}, {line:?}"
        );
    }
}

#[test]
fn the_loss_of_a_region_takes_as_long_as_its_recovery_expects() {
    let shell = Shell::with_overlay(LARGE, "");
    let all = assess_json(&shell, "");
    let worst = best_and_worst(&row(&all, "region-loss", "rows", "services.l09-gateway")["outage"]).1;
    shell
        .run("recover plan b.yaml --lost us-east-1 -o dr")
        .prints(&format!("expected outage: {:#}", Duration::from_secs(worst as u64)));
}

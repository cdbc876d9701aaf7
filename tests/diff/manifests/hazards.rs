//! What stops and what passes. `hazards.yaml` has the cases.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{committed, gate, gate_with_builds, remove, report};
use crate::support::sample;

const PASSING_RISKS: [&str; 4] = ["none", "metadata", "reload", "rolling-restart"];

fn edited(text: &str, edits: &Value) -> String {
    let mut text = text.to_owned();
    for edit in edits.as_array().into_iter().flatten() {
        let (old, new) = edit.as_str().unwrap().split_once(" => ").unwrap();
        text = text.replace(old, new);
    }
    text
}

/// The path and the text of each named object.
fn files_of<'a>(objects: &'a Value, names: &Value) -> Vec<(String, &'a str)> {
    let mut files = Vec::new();
    for name in names.as_str().unwrap_or_default().split_whitespace() {
        let mut all = objects.as_object().unwrap().iter();
        let (path, text) = all
            .find(|(path, _)| path.trim_start_matches("app/") == name)
            .expect(name);
        files.push((format!("k8s/{path}.yaml"), text.as_str().unwrap()));
    }
    files
}

/// Returns the report if it is wrong.
fn find_fault(objects: &Value, case: &Value) -> Option<String> {
    let files = files_of(objects, &case["with"]).into_iter();
    let files = Vec::from_iter(files.map(|(path, text)| (path, edited(text, &case["given"]))));
    let shell = committed(&Vec::from_iter(
        files.iter().map(|(path, text)| (path.as_str(), text.as_str())),
    ));
    for (path, text) in &files {
        shell.write(path, &edited(text, &case["edit"]));
    }
    for (path, _) in files_of(objects, &case["remove"]) {
        remove(&shell, &path);
    }

    let json = report(&shell, "");
    let result = gate(&shell, "");
    let fault = format!("{case}\n{}", result.out);
    let mentions_rendering = ["blueprint", "runbook", "rendered"]
        .iter()
        .any(|word| result.out.replace("chart was not rendered", "").contains(word));
    let has_words = result.out.contains(case["says"].as_str().unwrap_or_default());
    // A change that no rule rates counts as the highest risk.
    let is_doubted = result.out.contains("cannot tell whether the change of");
    let risk = match json["risk"].as_str().unwrap_or("none") {
        "data-loss" if is_doubted && case["risk"] == "review" => "review",
        risk => risk,
    };
    if risk != case["risk"] || mentions_rendering || !has_words {
        return Some(fault);
    }
    let status = i32::from(!PASSING_RISKS.contains(&case["risk"].as_str().unwrap()));
    for result in gate_with_builds(&shell, "k8s").into_iter().chain([result]) {
        result.exits(status);
    }

    let expected = case["at"].as_str()?;
    let mut differences = json["differences"].as_array().unwrap().iter();
    let worst = differences
        .find(|difference| difference["risk"] == json["risk"])
        .unwrap();
    let text = shell.read(worst["artifact"].as_str().unwrap());
    let line = text.lines().zip(1..).find(|(_, number)| worst["line"] == *number);
    (!line.unwrap().0.contains(expected)).then_some(fault)
}

fn read_table() -> Value {
    serde_yaml::from_str(include_str!("hazards.yaml")).unwrap()
}

/// A sample with cases that pass, cases that stop, and cases that name a line.
fn sample_cases(cases: &[Value]) -> Vec<&Value> {
    let mut by_outcome: BTreeMap<_, Vec<&Value>> = BTreeMap::new();
    for case in cases {
        let passes = PASSING_RISKS.contains(&case["risk"].as_str().unwrap());
        let names_line = case["at"].is_string();
        by_outcome.entry((passes, names_line)).or_default().push(case);
    }
    by_outcome.into_values().flat_map(|cases| sample(cases, 16)).collect()
}

fn check_cases(group: &str) {
    let table = read_table();
    let cases = sample_cases(table[group].as_array().unwrap()).into_iter();
    let faults = Vec::from_iter(cases.filter_map(|case| find_fault(&table["objects"], case)));
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

#[test]
fn a_volume_may_grow_but_not_be_replaced() {
    check_cases("volumes");
}

#[test]
fn a_workload_may_be_released_but_not_lose_its_data() {
    check_cases("workloads");
}

#[test]
fn the_datastore_of_an_operator_may_be_patched_but_not_weakened() {
    check_cases("operators");
}

#[test]
fn a_backup_may_be_renamed_but_not_weakened() {
    check_cases("backups");
}

#[test]
fn only_the_guards_that_the_deployer_obeys_keep_an_object() {
    check_cases("pruning");
}

#[test]
fn data_must_not_come_under_a_setting_that_replaces_it() {
    check_cases("replacement");
}

#[test]
fn a_provider_must_stay_while_data_needs_it() {
    check_cases("needs");
}

#[test]
fn redis_and_patroni_must_keep_their_data() {
    check_cases("servers");
}

#[test]
fn a_change_to_data_passes_only_if_it_is_known_to_be_harmless() {
    check_cases("unknown");
}

#[test]
fn data_that_moves_out_of_its_deployers_path_is_pruned() {
    let table = read_table();
    let text = |name: &str| table["objects"][name].as_str().unwrap();
    let root = text("flux")
        .replace("name: store", "name: root")
        .replace("k8s/app", "k8s/syncs");
    for (moved, status) in [("app/job", 0), ("app/claim", 1), ("app/dump", 1), ("syncs/store", 1)] {
        let shell = committed(&[
            ("k8s/root.yaml", &root),
            ("k8s/syncs/store.yaml", text("flux")),
            ("k8s/syncs/class.yaml", text("app/class")),
            ("k8s/app/job.yaml", text("app/job")),
            ("k8s/app/claim.yaml", text("app/claim")),
            ("k8s/app/dump.yaml", text("app/dump")),
            ("k8s/archive/README.md", "Retired manifests\n"),
        ]);
        shell.git(&format!("mv k8s/{moved}.yaml k8s/archive")).exits(0);
        gate(&shell, "").exits(status);
    }
}

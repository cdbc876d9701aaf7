//! Rules as Prometheus and Thanos list them: external labels, and evidence of evaluation.

use serde_json::{Value, json};

use crate::support::{RunResult, Shell, sample, with_tree};

fn rendered_shop() -> Shell {
    with_tree(include_str!("../../examples/shop/blueprint.yaml"))
}

/// Compares with two replicas that have loaded every rule. `change` gets each rule and its replica.
fn compare_loaded(shell: &Shell, flags: &str, change: impl Fn(&mut Value, &str)) -> RunResult {
    let mut groups = Vec::new();
    for file in shell
        .files("out/eu-central-1/alerts")
        .iter()
        .filter(|file| file.ends_with(".rules.yaml"))
    {
        for replica in ["a", "b"] {
            let mut rendered: Value = serde_yaml::from_str(&shell.read(file)).unwrap();
            for group in rendered["groups"].as_array_mut().unwrap() {
                for rule in group["rules"].as_array_mut().unwrap() {
                    let fields = rule.as_object_mut().unwrap();
                    let query = fields.remove("expr");
                    let name = fields.remove("alert").or(fields.remove("record"));
                    rule["query"] = json!(query);
                    rule["name"] = json!(name);
                    rule["state"] = json!("inactive");
                    rule["health"] = json!("ok");
                    change(rule, replica);
                }
                groups.push(group.take());
            }
        }
    }
    shell.write("rules.json", &json!({"data": {"groups": groups}}).to_string());
    shell.run(&format!("diff b.yaml --against eu-central-1=rules.json {flags}"))
}

fn add_external_labels(rule: &mut Value, replica: &str) {
    rule["labels"]["cluster"] = json!("production");
    rule["labels"]["replica"] = json!(replica);
}

#[test]
fn external_labels_are_no_drift_and_hide_none() {
    let shell = rendered_shop();
    compare_loaded(&shell, "", add_external_labels)
        .exits(0)
        .prints("as external labels: cluster, replica");
    compare_loaded(&shell, "--ready", add_external_labels).exits(0);
    let spoil = |rule: &mut Value, replica: &str| {
        add_external_labels(rule, replica);
        if rule["name"] == "ProviderStoreSilent" && replica == "b" {
            rule["state"] = json!("firing");
            rule["for"] = json!("1d");
        }
        if rule["name"] == "ProviderCpuHigh" {
            rule["labels"]["muted"] = json!("yes");
        }
    };
    compare_loaded(&shell, "--ready", spoil)
        .exits(1)
        .prints("86400")
        .prints("Silent is active")
        .prints("ProviderCpuHigh");
    compare_loaded(&shell, "", |rule, _| rule["labels"]["system"] = json!("other")).exits(1);
}

#[test]
fn only_a_recent_evaluation_opens_the_gate() {
    let shell = rendered_shop();
    let cases = [
        (
            "lastEvaluation",
            json!("2999-01-01T00:00:00.5Z"),
            0,
            "ready: postgres.main",
        ),
        ("lastEvaluation", json!("0001-01-01T00:00:00Z"), 1, "has not evaluated"),
        ("lastEvaluation", json!("2020-01-01T00:00:00Z"), 1, "was last evaluated"),
        ("health", json!("unknown"), 1, "has not evaluated"),
        ("state", json!("unknown"), 1, "has not evaluated"),
        ("health", Value::Null, 1, "shows no `health`"),
    ];
    for (field, value, status, message) in sample(cases, 3) {
        compare_loaded(&shell, "--ready", |rule, _| rule[field] = value.clone())
            .exits(status)
            .prints(message);
    }
    compare_loaded(&shell, "--ready", |rule, _| rule["labels"]["system"] = json!("other"))
        .prints("no source shows its");
}

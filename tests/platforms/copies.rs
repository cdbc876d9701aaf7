//! Every copy whose lag `assess` counts has an alert, or the tree says that it has none.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::support::{Shell, fixture, is_full_sweep, sample};

const AWS: &str = include_str!("../conformance/blueprints/own/aws.yaml");

/// The rows of `runbooks/copies.md`: item, failure and alert.
fn rows(shell: &Shell) -> Vec<Vec<String>> {
    let page = if shell.exists("out/runbooks/copies.md") {
        shell.read("out/runbooks/copies.md")
    } else {
        String::new()
    };
    let cells = |line: &str| {
        line.split('|')
            .skip(1)
            .map(|it| it.trim_matches([' ', '`', '*']).to_owned())
            .collect()
    };
    page.lines().filter(|line| line.starts_with("| `")).map(cells).collect()
}

/// Words of the failures that a step of a loss can rest on. A new step must be entered here.
fn failures(step: &str) -> &'static [&'static str] {
    match step {
        "nothing" | "no-backup" | "no-mirror" | "find-copy" | "dropped-writes" => &[],
        "archive" | "wal-upload" => &["WAL archive"],
        "lag" | "aurora-region-lag" => &["cross-region replica"],
        "region-lag" => &["cross-region replica", "provider's backups"],
        "copy" | "bucket-copy" | "dump" | "dump-age" => &["your own backup jobs"],
        "replication" | "bucket-replication" => &["its replication"],
        "daily-snapshot" | "log-upload" | "provider-backup-age" => &["provider's backups"],
        "supabase-backup-age" => &["point-in-time"],
        "provider-loss" => &["standbys", "Supabase"],
        "mirror-lag" => &["mirror"],
        "redis-lag" => &["replicas"],
        "snapshot" | "redis-snapshot" => &["snapshots", "exports"],
        _ => panic!("which copy does the step `{step}` rest on?"),
    }
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

#[test]
fn every_copy_that_assess_counts_is_listed_and_its_alert_exists() {
    let root = std::path::Path::new(env!("CARGO_MANIFEST_DIR"));
    let shipped = fixture(&root.join("blueprints")).into_iter();
    let more = ["providers", "cloudnative-regions", "google-standby", "own/aws"];
    let mut counted = 0;
    let mut missing = BTreeSet::new();
    let files = shipped.chain(more.map(|name| root.join(format!("tests/conformance/blueprints/{name}.yaml"))));
    // A sample has the first case, and the first blueprint is the largest.
    for file in sample(files.rev(), 4) {
        let shell = Shell::with_blueprint(&std::fs::read_to_string(&file).unwrap());
        shell.run("render b.yaml -o out").exits(0);
        let rows = rows(&shell);
        for row in rows.iter().filter(|row| row[2] != "no alert") {
            assert!(shell.exists(&format!("out/runbooks/{}/README.md", row[2])), "{row:?}");
        }
        let report: Value = serde_json::from_str(&shell.run("assess b.yaml --format json").out).unwrap();
        for case in list(&report["scenarios"]).flat_map(|it| list(&it["rows"]).chain(list(&it["second"]))) {
            let stores = list(&case["items"])
                .filter_map(Value::as_str)
                .filter(|it| !it.starts_with("services."));
            for (item, step) in stores.flat_map(|item| list(&case["loss"]["steps"]).map(move |step| (item, step))) {
                let step = step["id"].as_str().unwrap();
                let mut own = rows
                    .iter()
                    .filter(|row| row[0] == item || row[0].starts_with("backup."));
                let words = failures(step);
                counted += usize::from(!words.is_empty());
                if !words.is_empty() && !own.any(|row| words.iter().any(|word| row[1].contains(word))) {
                    missing.insert(format!("{}: {item}: {step}", file.display()));
                }
            }
        }
    }
    let floor = if is_full_sweep() { 100 } else { 10 };
    assert!(missing.is_empty() && counted > floor, "{counted}: {missing:#?}");
}

#[test]
fn only_an_alert_that_can_notify_somebody_counts() {
    let alerts = |blueprint: &str, monitoring: &str| {
        let shell = Shell::with_blueprint(&format!(
            "{blueprint}monitoring: {{runbooks: 'https://r.example.com', {monitoring}}}\n"
        ));
        shell.run("render b.yaml -o out").exits(0);
        let own = rows(&shell).into_iter().filter(|row| row[0] == "storage.images");
        (own.map(|row| row[2].clone()).collect::<Vec<_>>(), shell)
    };
    let exporter = "exporters: {cloudwatch: 'cloudwatch.monitoring:9106'}";
    let (both, shell) = alerts(AWS, exporter);
    assert_eq!(both, ["BucketReplicationLag", "BucketReplicationFailed"]);
    assert!(
        shell
            .read("out/eu-west-1/alerts/cloudwatch.yml")
            .contains("ReplicationLatency")
    );
    assert!(
        shell
            .read("out/eu-central-1/alerts/cloudwatch.yml")
            .contains("OperationsFailedReplication")
    );
    assert_eq!(
        shell
            .read("out/eu-central-1/terraform/s3.tf")
            .matches("metrics {")
            .count(),
        2
    );
    assert_eq!(alerts(AWS, "").0, ["no alert"; 2]);
    let muted = "alerts: {BucketReplicationLag: {enabled: false}, BucketReplicationFailed: {severity: info}}";
    assert_eq!(alerts(AWS, &format!("{exporter}, {muted}")).0, ["no alert"; 2]);
    let in_reserve = AWS.replace("replicateTo: eu-west-1", "replicateTo: eu-north-1");
    assert_eq!(alerts(&in_reserve, exporter).0, ["no alert", "BucketReplicationFailed"]);
}

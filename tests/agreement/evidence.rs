//! The objects that operators produce outweigh their defaults.

use serde_json::json;

use super::{CLAIM, DATA, answer, blueprint, imported, levels, server, verdict};
use crate::support::{Shell, sample};

fn object(version: &str, kind: &str, metadata: &str, rest: &str) -> String {
    format!("---\n{{apiVersion: {version}, kind: {kind}, metadata: {{{metadata}}}, {rest}}}\n")
}

fn with_schedule(template: &str, more: &str) -> Shell {
    let spec = format!("spec: {{schedule: 0 2 * * *, template: {{{template}}}}}");
    let schedule = object("velero.io/v1", "Schedule", "name: nightly, namespace: velero", &spec);
    imported(&(server("postgres:17", DATA, CLAIM) + &schedule + more))
}

fn run(day: u32, copies_files: bool, status: &str) -> String {
    let metadata = format!("name: run-{day}, namespace: velero, labels: {{velero.io/schedule-name: nightly}}");
    let rest = format!(
        "spec: {{defaultVolumesToFsBackup: {copies_files}}}, \
         status: {{startTimestamp: '2026-03-{day}T02:00:00Z', phase: {status}}}"
    );
    object("velero.io/v1", "Backup", &metadata, &rest)
}

#[test]
fn velero_is_judged_by_its_runs() {
    let good = run(10, true, "Completed");
    let later = object(
        "v1",
        "ConfigMap",
        "name: a, creationTimestamp: '2026-03-20T00:00:00Z'",
        "",
    );
    let excluded = object(
        "v1",
        "Namespace",
        "name: shop, labels: {velero.io/exclude-from-backup: 'true'}",
        "",
    );
    let cases = [
        ("snapshotVolumes: false", String::new(), "unknown"),
        ("snapshotVolumes: false", good.clone(), "holds"),
        (
            "includedNamespaces: ['s?o[op]']",
            good.clone() + &run(11, true, "InProgress"),
            "holds",
        ),
        ("", good.clone() + &run(11, true, "Failed"), "fails"),
        ("", good.clone() + &run(11, true, "PartiallyFailed"), "unknown"),
        ("", good.clone() + &later, "fails"),
        ("", good + &excluded, "fails"),
        ("", run(10, false, "Completed"), "fails"),
        (
            "",
            run(
                10,
                false,
                "PartiallyFailed, volumeSnapshotsAttempted: 9, volumeSnapshotsCompleted: 9",
            ),
            "holds",
        ),
    ];
    for (template, more, loss) in sample(cases, 4) {
        assert_eq!(
            verdict(&with_schedule(template, &more), "data-corruption", "loss"),
            loss,
            "{template} {more}"
        );
    }
}

#[test]
fn a_selector_that_matches_nothing_saves_nothing() {
    for (label, level, loss) in [("db", "", "holds"), ("database", "warning", "fails")] {
        let shell = with_schedule(&format!("labelSelector: {{matchLabels: {{app: {label}}}}}"), "");
        assert_eq!(levels(&shell, "BK134")[0], level);
        assert_eq!(verdict(&shell, "data-corruption", "loss"), loss);
    }
}

#[test]
fn zalando_takes_settings_from_its_operator() {
    let spec = "spec: {numberOfInstances: 3, volume: {size: 1Gi}, enableLogicalBackup: true}";
    let cluster = object("acid.zalan.do/v1", "postgresql", "name: db, namespace: shop", spec);
    let map = object(
        "v1",
        "ConfigMap",
        "name: env, namespace: ops",
        "data: {WALG_S3_PREFIX: 's3://wal'}",
    );
    let set = object(
        "apps/v1",
        "StatefulSet",
        "name: db, namespace: shop, labels: &own {application: spilo, cluster-name: db}",
        "spec: {selector: {matchLabels: *own}, template: {metadata: {labels: *own}, \
         spec: {containers: [{name: postgres, image: spilo-17}]}}}",
    );
    for (settings, more, field, value) in [
        (
            "kubernetes: {pod_environment_configmap: ops/env}",
            &map,
            "/backups/archive/archiveTimeout",
            json!("30m"),
        ),
        (
            "kubernetes: {pod_environment_secret: env}",
            &map,
            "/backups/unread",
            json!({}),
        ),
        (
            "aws_or_gcp: {wal_s3_bucket: wal}",
            &set,
            "/backups/archive",
            json!(null),
        ),
        (
            "kubernetes: {enable_pod_antiaffinity: true}",
            &map,
            "/spread/nodes",
            json!("required"),
        ),
        (
            "patroni: {enable_patroni_failsafe_mode: true}",
            &map,
            "/failover/failsafe",
            json!(true),
        ),
        (
            "logical_backup: {logical_backup_schedule: 0 0 * * 0}",
            &map,
            "/backups/dumps/maxAge",
            json!("7d"),
        ),
    ] {
        let settings = format!("configuration: {{{settings}}}");
        let operator = object(
            "acid.zalan.do/v1",
            "OperatorConfiguration",
            "name: a, namespace: ops",
            &settings,
        );
        let store = &blueprint(&imported(&format!("{cluster}{operator}{more}")))["stores"]["db"];
        assert_eq!(
            store.pointer(field).cloned().unwrap_or_default(),
            value,
            "{settings}: {store}"
        );
    }
}

#[test]
fn a_module_passes_null_on_to_its_resources() {
    for (arguments, is_off) in [
        (json!({}), true),
        (json!({"days": {"references": ["random_integer.days"]}}), false),
        (json!({"snapshot": {"constant_value": "old"}}), false),
    ] {
        let expressions = json!({
            "backup_retention_period": {"references": ["var.days"]},
            "snapshot_identifier": {"references": ["var.snapshot"]},
        });
        let module = json!({
            "variables": {"days": {"default": null}, "snapshot": {"default": null}},
            "resources": [{"address": "aws_db_instance.a", "expressions": expressions}],
        });
        let change = json!({"after": {"engine": "postgres"}, "after_unknown": {"backup_retention_period": true}});
        let address = "module.db.aws_db_instance.a";
        let plan = json!({
            "format_version": "1.2",
            "terraform_version": "1.15.5",
            "resource_changes": [
                {"address": address, "mode": "managed", "type": "aws_db_instance", "change": change}
            ],
            "configuration": {"root_module": {"module_calls": {"db": {"expressions": arguments, "module": module}}}},
        });
        let shell = Shell::new();
        shell.write("plan.json", &plan.to_string());
        assert_eq!(
            answer(&shell, "check --files plan.json").to_string().contains("BK025"),
            is_off,
            "{arguments}"
        );
    }
}

#[test]
fn an_outage_does_not_grow_with_the_number_of_stores() {
    let steps = |count: usize| {
        let copies =
            (0..count).map(|at| server("postgres:17", DATA, "emptyDir: {}").replace(": db", &format!(": db{at}")));
        let report = answer(
            &imported(&String::from_iter(copies)),
            "assess b.yaml --explain region-loss",
        );
        report["scenarios"][0]["rows"][0]["outage"]["steps"]
            .as_array()
            .unwrap()
            .len()
    };
    assert_eq!(steps(22), steps(26));
}

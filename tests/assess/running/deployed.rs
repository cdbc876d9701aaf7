//! Without `--build`, only the files that are deployed as they are written count.

use serde_json::{Value, json};

use super::caller;
use super::first_screen::stateful_set;
use crate::support::Shell;

pub(super) fn database(namespace: &str) -> String {
    let metadata = json!({"name": "db", "namespace": namespace});
    let mut set = stateful_set("db", "postgres:17", "/var/lib/postgresql/data");
    set["metadata"] = metadata.clone();
    let spec = json!({"selector": {"app": "db"}, "ports": [{"port": 5432}]});
    let service = json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec});
    format!("---\n{set}\n---\n{service}\n")
}

pub(super) fn dump_job(namespace: &str) -> String {
    let script = "pg_dumpall -h db -f /tmp/all.sql && aws s3 cp /tmp/all.sql s3://copies/all.sql";
    let pod = json!({"containers": [{"name": "dump", "image": "postgres:17", "command": ["sh", "-ec", script]}]});
    let spec = json!({"schedule": "0 2 * * *", "jobTemplate": {"spec": {"template": {"spec": pod}}}});
    let metadata = json!({"name": "dump", "namespace": namespace});
    let job = json!({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": metadata, "spec": spec});
    format!("---\n{job}\n")
}

fn flux(spec: &str) -> String {
    format!("apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {{name: a}}\nspec: {spec}\n")
}

fn argo(kind: &str, spec: &str) -> String {
    format!("apiVersion: argoproj.io/v1alpha1\nkind: {kind}\nmetadata: {{name: a}}\nspec: {spec}\n")
}

/// A database in `k8s/db`, and its dump job in the named file.
fn with_job_in(file: &str) -> Shell {
    let shell = Shell::new();
    shell.write("k8s/db/db.yaml", &database("shop"));
    shell.write(file, &dump_job("shop"));
    shell
}

/// No program is in `PATH`, because none of these sources may start one.
#[track_caller]
fn assert_backup(shell: &Shell, sources: &str, expected: &str) {
    let mut command = shell.command(&format!("assess --format json --from {sources}"));
    let output = command.env("PATH", "").output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
    let backups = report["running"]["stores"][0]["backups"].as_str().unwrap();
    assert!(backups.contains(expected), "{backups}: {}", report["unread"]);
}

#[test]
fn a_backup_counts_only_while_it_is_listed() {
    for (file, entry, without) in [
        ("k8s/db/dump.yaml", "dump.yaml", "none"),
        ("k8s/db/dump.manifest", "dump.manifest", "none"),
        ("k8s/db/jobs/dump.yaml", "jobs/dump.yaml", "none"),
        ("k8s/jobs/dump.yaml", "../jobs/dump.yaml", "unknown"),
    ] {
        let shell = with_job_in(file);
        shell.write(
            "k8s/db/kustomization.yaml",
            &format!("resources:\n- db.yaml\n- {entry}\n"),
        );
        assert_backup(&shell, "k8s", "≤");
        shell.write(
            "k8s/db/kustomization.yaml",
            &format!("resources:\n- db.yaml\n# - {entry}\n"),
        );
        assert_backup(&shell, "k8s", without);
        assert_backup(&shell, "k8s/db", "none");
        assert_backup(&shell, &format!("k8s {file}"), "≤");
    }
}

#[test]
fn a_failed_run_names_the_unlisted_file() {
    let shell = with_job_in("k8s/db/dump.yaml");
    shell.write("k8s/db/kustomization.yaml", "resources: [db.yaml]");
    shell.write("k8s/db/values.yaml", "replicas: 2");
    let run = shell.run("assess --from k8s --rto 24h --rpo 25h --accept-conditions");
    run.exits(1)
        .prints("k8s/db/dump.yaml: its Kustomization does not list it")
        .lacks("values.yaml");
}

#[test]
fn a_backup_that_needs_a_build_is_unknown() {
    for kustomization in [
        "{kind: Component, resources: [dump.yaml]}",
        "resources: [dump.yaml, 'https://example.invalid/more']",
        "{resources: [dump.yaml], namespace: other}",
        "not a mapping",
    ] {
        let shell = with_job_in("k8s/jobs/dump.yaml");
        shell.write("k8s/jobs/kustomization.yaml", kustomization);
        assert_backup(&shell, "k8s", "unknown");
    }
}

#[test]
fn a_base_does_not_stand_in_for_what_changes_it() {
    let set = "{generators: [{git: {directories: [{path: 'k8s/*'}]}}], \
               template: {spec: {source: {path: '{{path}}', kustomize: {namePrefix: a}}}}}";
    for (file, text) in [
        (
            "kustomization",
            "{resources: [../k8s/db], patches: [{path: a.yaml}]}".to_owned(),
        ),
        ("flux", flux("{path: ./k8s/db, patches: [{target: {kind: CronJob}}]}")),
        (
            "argo",
            argo("Application", "{sources: [{path: k8s/db, kustomize: {namePrefix: a}}]}"),
        ),
        ("set", argo("ApplicationSet", set)),
    ] {
        let shell = with_job_in("k8s/db/dump.yaml");
        shell.write("k8s/db/kustomization.yaml", "resources: [db.yaml, dump.yaml]");
        shell.write(&format!("prod/{file}.yaml"), &text);
        shell
            .run("assess --from .")
            .exits(2)
            .prints("add `--build`")
            .prints("such as `./prod`");
        assert_backup(&shell, "k8s/db", "≤");

        shell.write("web.yaml", &caller("shop", "web", "MODE", "a"));
        shell
            .run("assess --from . --rto 1d --accept-conditions")
            .exits(1)
            .prints("could not read everything")
            .prints("may change its objects")
            .lacks("PostgreSQL");
    }
}

#[test]
fn a_deployer_decides_about_its_path() {
    let shell = with_job_in("k8s/jobs/dump.yaml");
    shell.write("prod/jobs.yaml", &flux("{path: ./k8s/jobs}"));
    assert_backup(&shell, "k8s prod", "≤");
    shell.run("assess --from prod").exits(2).prints("such as `prod`");

    shell.write(
        "root.yaml",
        &flux("{path: ./prod, patches: [{target: {kind: Kustomization}}]}"),
    );
    assert_backup(&shell, "k8s root.yaml prod", "unknown");

    shell.write("prod/kustomization.yaml", "resources: []");
    assert_backup(&shell, "k8s prod", "unknown");
}

#[test]
fn kustomizations_that_list_each_other_end() {
    let shell = with_job_in("k8s/jobs/dump.yaml");
    shell.write("k8s/db/kustomization.yaml", "resources: [db.yaml, ../jobs]");
    shell.write("k8s/jobs/kustomization.yaml", "resources: [../db]");
    assert_backup(&shell, "k8s", "none");
}

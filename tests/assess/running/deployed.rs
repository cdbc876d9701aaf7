//! Without `--build`, only the objects that are deployed count, as their Kustomizations and deployers change them.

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

fn flux(fields: &str) -> String {
    let head = "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata: {name: a}";
    format!("{head}\nspec: {{sourceRef: {{kind: GitRepository, name: flux-system}}, {fields}}}\n")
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
fn a_backup_counts_as_its_kustomization_makes_it() {
    for (kustomization, expected) in [
        ("{kind: Component, resources: [dump.yaml]}", "unknown"),
        ("not a mapping", "unknown"),
        ("resources: [dump.yaml, 'https://example.invalid/more']", "≤"),
        ("resources: ['https://example.invalid/db-backup']", "unknown"),
        ("{resources: [dump.yaml], namespace: other}", "none"),
        ("{resources: [dump.yaml], commonAnnotations: {team: shop}}", "≤"),
    ] {
        let shell = with_job_in("k8s/jobs/dump.yaml");
        shell.write("k8s/jobs/kustomization.yaml", kustomization);
        assert_backup(&shell, "k8s", expected);
    }
}

#[test]
fn a_base_does_not_stand_in_for_what_changes_it() {
    let patches = "patches: [{target: {kind: CronJob}, patch: '{$patch: delete}'}]";
    let source = format!("repoURL: 'https://example.invalid/a', kustomize: {{{patches}}}");
    let set = format!(
        "{{generators: [{{git: {{repoURL: 'https://example.invalid/a', directories: [{{path: 'k8s/*'}}]}}}}], \
         template: {{metadata: {{name: b}}, spec: {{source: {{path: '{{{{path}}}}', {source}}}}}}}}}"
    );
    for (file, text) in [
        ("kustomization", format!("{{resources: [../k8s/db], {patches}}}")),
        ("flux", flux(&format!("path: ./k8s/db, {patches}"))),
        (
            "argo",
            argo("Application", &format!("{{sources: [{{path: k8s/db, {source}}}]}}")),
        ),
        ("set", argo("ApplicationSet", &set)),
    ] {
        let shell = with_job_in("k8s/db/dump.yaml");
        shell.write("k8s/db/kustomization.yaml", "resources: [db.yaml, dump.yaml]");
        shell.write(&format!("prod/{file}.yaml"), &text);
        assert_backup(&shell, ".", "none");
        assert_backup(&shell, "k8s/db", "≤");
    }
}

#[test]
fn a_part_that_only_a_build_applies_fails_a_run_with_objectives() {
    let shell = Shell::new();
    shell.write("k8s/base/web.yaml", &caller("shop", "web", "MODE", "a"));
    shell.write("k8s/base/kustomization.yaml", "{resources: [web.yaml], namePrefix: a-}");
    let command = "assess --from k8s --rto 1d --accept-conditions";
    shell.run(command).exits(0);

    shell.edit(
        "k8s/base/kustomization.yaml",
        "namePrefix: a-",
        "transformers: [more.yaml]",
    );
    shell
        .run(command)
        .exits(1)
        .prints("could not read everything")
        .prints("`transformers`")
        .prints("such as `k8s/base`");
}

#[test]
fn a_chart_below_a_deployer_fails_a_run_with_objectives() {
    let shell = Shell::new();
    shell.write("k8s/shop/web.yaml", &caller("shop", "web", "MODE", "a"));
    shell.write("prod/shop.yaml", &flux("path: ./k8s/shop"));
    let command = "assess --from prod --rto 1d --accept-conditions";
    shell.run(command).exits(0);

    shell.write("k8s/shop/wiki.yaml", &argo("Application", "{source: {chart: wiki}}"));
    shell.run(command).exits(1).prints("such as `prod`");
}

#[test]
fn only_one_of_several_environments_is_assessed() {
    let shell = with_job_in("k8s/prod/dump.yaml");
    shell.write("k8s/db/kustomization.yaml", "resources: [db.yaml]");
    shell.write("k8s/dev/kustomization.yaml", "{resources: [../db], namePrefix: ''}");
    shell.write(
        "k8s/prod/kustomization.yaml",
        "{resources: [../db, dump.yaml], commonAnnotations: {stage: prod}}",
    );
    assert_backup(&shell, "k8s", "≤");
    shell
        .run("assess --from k8s --rto 1d --accept-conditions")
        .exits(1)
        .prints("k8s/dev: it defines objects that `k8s/prod` defines too");
}

#[test]
fn production_is_told_by_a_whole_word() {
    for other in ["products/staging", "products/non-prod"] {
        let shell = Shell::new();
        shell.write("products/db/db.yaml", &database("shop"));
        shell.write("products/db/kustomization.yaml", "resources: [db.yaml]");
        shell.write(
            "products/prod2/kustomization.yaml",
            "{resources: [../db], commonAnnotations: {a: b}}",
        );
        // The other overlay is the larger one, and only it has a backup.
        shell.write(&format!("{other}/dump.yaml"), &dump_job("shop"));
        shell.write(&format!("{other}/kustomization.yaml"), "resources: [../db, dump.yaml]");
        shell
            .run("assess --from .")
            .prints(&format!("{other}: it defines objects that `products/prod2`"));
    }
}

#[test]
fn a_broken_kustomization_is_named_and_fails_a_run_with_objectives() {
    let shell = Shell::new();
    shell.write("k8s/web/web.yaml", &caller("shop", "web", "MODE", "a"));
    shell.write("k8s/db/db.yaml", &database("shop"));
    shell.write("k8s/db/kustomization.yaml", "resources: [db.yaml");
    shell
        .run("assess --from k8s --rto 1d --accept-conditions")
        .exits(1)
        .prints("k8s/db/kustomization.yaml: the file");
}

#[test]
fn a_deployer_decides_about_its_path() {
    let shell = with_job_in("k8s/jobs/dump.yaml");
    shell.write("prod/jobs.yaml", &flux("path: ./k8s/jobs"));
    assert_backup(&shell, "k8s prod", "≤");
    assert_backup(&shell, "k8s/db prod", "≤");

    shell.write("prod/jobs.yaml", &flux("path: ./k8s/jobs, targetNamespace: other"));
    assert_backup(&shell, "k8s prod", "none");

    shell.write("prod/kustomization.yaml", "resources: []");
    assert_backup(&shell, "k8s prod", "unknown");
}

#[test]
fn no_namespace_is_guessed_that_a_deployer_states() {
    let without_namespace = |text: String| text.replace(r#","namespace":"shop""#, "");
    let shell = Shell::new();
    shell.write("k8s/db/db.yaml", &without_namespace(database("shop")));
    shell.write("k8s/jobs/dump.yaml", &dump_job("wiki"));
    shell.write("k8s/jobs/web.yaml", &caller("wiki", "web", "MODE", "a"));
    for (namespace, expected) in [("wiki", "≤"), ("shop", "none")] {
        let source = "source: {repoURL: 'https://example.invalid/a', path: k8s/db}";
        let spec = format!("{{{source}, destination: {{namespace: {namespace}}}}}");
        shell.write("k8s/application.yaml", &argo("Application", &spec));
        assert_backup(&shell, "k8s", expected);
    }
}

#[test]
fn a_claim_that_only_an_unread_chart_mounts_is_unknown() {
    let shell = Shell::new();
    let claim = "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: photos, namespace: shop}}";
    shell.write("k8s/claim.yaml", claim);
    shell.write("k8s/web.yaml", &caller("shop", "web", "MODE", "a"));
    let source = "source: {chart: gallery, helm: {valuesObject: {persistence: {existingClaim: photos}}}}";
    let spec = format!("{{{source}, destination: {{namespace: shop}}}}");
    shell.write("k8s/gallery.yaml", &argo("Application", &spec));
    assert_backup(&shell, "k8s", "unknown");
}

#[test]
fn kustomizations_that_list_each_other_end() {
    let shell = with_job_in("k8s/jobs/dump.yaml");
    shell.write("k8s/db/kustomization.yaml", "resources: [db.yaml, ../jobs]");
    shell.write("k8s/jobs/kustomization.yaml", "resources: [../db]");
    assert_backup(&shell, "k8s", "none");
}

/// Two clusters that deploy the same database and a chart, each through two Flux Kustomizations.
fn two_clusters() -> Shell {
    let shell = Shell::new();
    shell.write("k8s/db/db.yaml", &database("shop"));
    shell.write("k8s/wiki/wiki.yaml", &argo("Application", "{source: {chart: wiki}}"));
    for cluster in ["prod", "test"] {
        for part in ["db", "wiki"] {
            let deployer = flux(&format!("path: ./k8s/{part}")).replace("name: a}", &format!("name: {part}}}"));
            shell.write(&format!("clusters/{cluster}/{part}.yaml"), &deployer);
        }
    }
    shell
}

#[test]
fn the_deployers_of_another_cluster_are_suggested_as_one_entry() {
    let run = two_clusters().run("assess --from clusters k8s");
    run.prints("such as `clusters/prod` or `clusters/test`.");
}

#[test]
fn an_entry_that_does_not_build_is_not_suggested() {
    let command = "assess --from clusters k8s";
    let shell = two_clusters();
    shell.write("k8s/broken/kustomization.yaml", "resources: [../db, missing.yaml]");
    shell.write("k8s/db/kustomization.yaml", "resources: [db.yaml]");
    shell.edit("clusters/test/db.yaml", "k8s/db", "k8s/broken");
    shell.run(command).prints("such as `clusters/prod`.");

    let shell = two_clusters();
    for name in ["settings", "settings-old"] {
        let settings = "{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}}";
        shell.write(&format!("clusters/test/{name}.yaml"), settings);
    }
    shell
        .run("assess --from clusters/test --build")
        .exits(2)
        .prints("twice");
    shell.run(command).prints("such as `clusters/prod`.");
}

#[test]
fn a_refused_entry_proposes_no_directory_that_would_be_refused_too() {
    let shell = two_clusters();
    shell.write("clusters/copy.yaml", &shell.read("clusters/prod/db.yaml"));
    shell
        .run("assess --from clusters --build")
        .exits(2)
        .prints("are in clusters/prod, clusters/test");
}

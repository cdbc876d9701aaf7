//! The hook that keeps a failover under CloudNativePG from waiting for the object store.

use serde_json::{Value, json};

use crate::support::Shell;

const BLUEPRINT: &str = "apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions: {home: {role: primary, zones: [a, b, c]}}
postgres:
  main:
    manager: cloudnative-pg
    image: ghcr.io/cloudnative-pg/postgresql:16.16-standard-trixie
    pool: {mode: session}
    storage: {size: 20Gi}
    backup: {full: '0 2 * * *', verify: '0 5 * * 0', to: [backup.store]}
backup:
  store: {kind: s3, bucket: backups, region: eu-west-1, workloadIdentity: 'arn:aws:iam::123456789012:role/backups'}
";
const HOME: &str = "out/home";
const WARNING: &str = "waits for the destination";
const OWN_PATH: &str = "[{name: PYTHONPATH, value: /projected/own}]";

fn render(block: &str) -> Shell {
    Shell::with_overlay(BLUEPRINT, &format!("postgres: {{main: {{kubernetes: {block}}}}}")).render()
}

/// The projected sources of the Cluster, of the copy in `restore.yaml` and of the test restore.
fn projected_sources(shell: &Shell) -> [Value; 3] {
    let manual = shell.read("out/home/cloudnative-pg/main/restore.yaml");
    let files = shell.object(HOME, "ConfigMap", "postgres-main.verify");
    [
        shell.object(HOME, "Cluster", "postgres-main"),
        serde_yaml::from_str(manual.split_once("\n---\n").unwrap().0).unwrap(),
        serde_yaml::from_str(files["data"]["copy.yaml"].as_str().unwrap()).unwrap(),
    ]
    .map(|cluster| cluster["spec"]["projectedVolumeTemplate"]["sources"].clone())
}

#[test]
fn every_instance_loads_the_hook_beside_the_files_of_the_block() {
    let shell = render("{spec: {projectedVolumeTemplate: {sources: [{secret: {name: own}}]}}}");
    let item = json!({"key": "sitecustomize.py", "path": "hagen/sitecustomize.py"});
    let hook = json!({"configMap": {"name": "postgres-main.archive", "items": [item], "optional": true}});
    for sources in projected_sources(&shell) {
        assert_eq!(sources, json!([hook, {"secret": {"name": "own"}}]));
    }

    let store = shell.object(HOME, "ObjectStore", "postgres-main");
    let variables = store["spec"]["instanceSidecarConfiguration"]["env"].as_array().unwrap();
    assert!(variables.contains(&json!({"name": "PYTHONPATH", "value": "/projected/hagen"})));
    assert!(shell.object(HOME, "ConfigMap", "postgres-main.archive")["data"]["sitecustomize.py"].is_string());
    shell.run("assess b.yaml o.yaml --format json").lacks(WARNING);
}

#[test]
fn assess_names_a_cluster_that_cannot_have_the_hook() {
    for block in [
        "{keep: [pods]}".to_owned(),
        format!("{{spec: {{env: {OWN_PATH}}}}}"),
        format!("{{objectStore: {{spec: {{instanceSidecarConfiguration: {{env: {OWN_PATH}}}}}}}}}"),
    ] {
        let shell = render(&block);
        assert!(projected_sources(&shell).iter().all(Value::is_null), "{block}");
        let objects = shell.read("out/home/kubernetes/postgres-main.yaml");
        assert!(!objects.contains("sitecustomize") && !objects.contains("/projected/hagen"));
        shell.run("assess b.yaml o.yaml --format json").prints(WARNING);
    }
}

#[test]
fn diff_announces_the_restart_for_the_hook() {
    render(&format!("{{spec: {{env: {OWN_PATH}}}}}"))
        .run("diff b.yaml --against out --verbose")
        .prints("ObjectStore shop/postgres-main  [brief-outage]")
        .prints("Cluster shop/postgres-main  [brief-outage]");
}

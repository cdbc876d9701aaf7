//! `hagen assess --from` and `--live`: a running system, without a blueprint.

use serde_json::{Value, json};

use crate::support::Shell;

mod advice;
mod backups;
mod built;
mod catalog;
mod charts;
mod deployed;
mod first_screen;
mod followed_advice;
mod large_screen;
mod model;
mod needs;
mod operators;
mod places;
mod possible_backups;
mod providers;
mod real_stores;
mod report;
mod sources;
mod taken_over;
mod unseen;
mod uses;

/// A directory with these objects in `dump.yaml`.
fn with_dump(objects: &str) -> Shell {
    let shell = Shell::new();
    shell.write("dump.yaml", objects);
    shell
}

/// The JSON of the assessment of `dump.yaml`. The flags may begin with more sources.
#[track_caller]
fn assess_dump(shell: &Shell, flags: &str) -> Value {
    let result = shell.run(&format!("assess --format json --from dump.yaml {flags}"));
    serde_json::from_str(&result.out).unwrap_or_else(|_| panic!("{}", result.err))
}

/// The blueprint that `import` writes for `dump.yaml`.
#[track_caller]
fn import_dump(shell: &Shell, flags: &str) -> Value {
    serde_yaml::from_str(&shell.run(&format!("import dump.yaml {flags}")).exits(0).out).unwrap()
}

const TARGETS: &str = "--rto 30m --rpo 5m";

/// A Deployment with one variable, and its Service.
fn caller(namespace: &str, name: &str, variable: &str, value: &str) -> String {
    let metadata = json!({"name": name, "namespace": namespace});
    let env = json!([{"name": variable, "value": value}]);
    let container = json!({"name": "main", "image": "web:1", "ports": [{"containerPort": 80}], "env": env});
    let template = json!({"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}});
    let spec = json!({"selector": {"matchLabels": {"app": name}}, "template": template});
    let deployment = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec});
    let spec = json!({"selector": {"app": name}, "ports": [{"port": 80}]});
    let service = json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec});
    format!("---\n{deployment}\n---\n{service}\n")
}

//! `hagen diff --files`.
mod arguments;
mod builds;
mod chart_values;
mod hazards;
mod layouts;
mod regressions;
mod reports;
mod secrets;

use serde_json::Value;

use crate::support::{RunResult, Shell};

/// A repository with these files committed on `main`.
fn committed(files: &[(&str, &str)]) -> Shell {
    let shell = Shell::new();
    for (name, text) in files {
        shell.write(name, text);
    }
    for line in ["init -q", "add .", "commit -qm base"] {
        shell.git(line).exits(0);
    }
    shell
}

/// Deletes a committed file or directory.
fn remove(shell: &Shell, path: &str) {
    shell.git(&format!("rm -rqf {path}")).exits(0);
}

/// Rates the changes to `k8s` since `main`, with the recommended limit.
fn gate(shell: &Shell, flags: &str) -> RunResult {
    shell.run(&format!(
        "diff --files k8s --against git:main --max-risk rolling-restart {flags}"
    ))
}

/// The JSON report of [`gate`].
#[track_caller]
fn report(shell: &Shell, flags: &str) -> Value {
    let result = gate(shell, &format!("--format json {flags}"));
    serde_json::from_str(&result.out).expect(&result.err)
}

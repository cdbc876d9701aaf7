//! `hagen diff --files`.
mod arguments;
mod builds;
mod chart_values;
mod config_files;
mod hazards;
mod layouts;
mod modes;
mod ownership;
mod regressions;
mod reports;
mod secrets;
mod uncompared;

use std::os::unix::fs::PermissionsExt;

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

/// Runs a command for which this script stands in for both Kustomize and Helm.
fn run_with_program(shell: &Shell, script: &str, line: &str) -> RunResult {
    let programs = Shell::empty();
    for name in ["kustomize", "helm"] {
        programs.write(name, script);
        std::fs::set_permissions(programs.path().join(name), PermissionsExt::from_mode(0o755)).unwrap();
    }
    let path = format!("{}:{}", programs.path().display(), std::env::var("PATH").unwrap());
    RunResult::new(line, shell.command(line).env("PATH", path).output().unwrap())
}

/// Runs [`gate`] with `--build`, without and with the entry. Every program fails, which is the worst case for a build.
fn gate_with_builds(shell: &Shell, entry: &str) -> [RunResult; 2] {
    let line = "diff --files k8s --against git:main --max-risk rolling-restart --build";
    [line.to_owned(), format!("{line} --entry {entry}")]
        .map(|line| run_with_program(shell, "#!/bin/sh\nexit 1\n", &line))
}

/// The JSON report of [`gate`].
#[track_caller]
fn report(shell: &Shell, flags: &str) -> Value {
    let result = gate(shell, &format!("--format json {flags}"));
    serde_json::from_str(&result.out).expect(&result.err)
}

//! Pull requests, played in real repositories of git with a committed tree in a subfolder.

mod base;
mod comments;
mod merges;
mod reports;

use std::sync::LazyLock;

use crate::support::{Recording, Shell};

const BLUEPRINT: &str = "ha/blueprint.yaml";
const RENDER: &str = "render ha/blueprint.yaml -o ha/out";
const CHECK: &str = "render ha/blueprint.yaml -o ha/out --check";
const API: &str = "ha/out/home/kubernetes/api.yaml";
const LOCK: &str = "ha/out/hagen.lock.json";

/// A service whose fields are far enough apart for git to merge changes to two of them.
fn service(name: &str) -> String {
    let image = format!("registry.example.com/{name}:1.0.0@sha256:{}", "ab".repeat(32));
    format!(
        "  {name}:\n    env:\n      A: {name}-a\n      M: {name}-m\n      Z: {name}-z\n    port: 8080\n    \
         image: {image}\n\n"
    )
}

fn blueprint() -> String {
    let head = "apiVersion: hagen.dev/v1\nkind: Blueprint\nmetadata: {name: shop}\n\
                regions:\n  home: {role: primary, zones: [a, b, c]}\n\
                environments:\n  staging:\n    platform: {namespace: shop-staging}\nservices:\n";
    format!("{head}{}{}", service("api"), service("cart"))
}

/// A repository whose `main` has the blueprint and its tree.
fn repository() -> Shell {
    static REPOSITORY: LazyLock<Recording> = LazyLock::new(|| Recording::of(&create_repository()));
    restore_repository(&REPOSITORY)
}

fn restore_repository(recording: &Recording) -> Shell {
    let shell = recording.restore();
    // The index has the times of the original files.
    shell.git("update-index --refresh").exits(0);
    shell
}

fn create_repository() -> Shell {
    let shell = Shell::new();
    shell.git("init -q").exits(0);
    shell.write(BLUEPRINT, &blueprint());
    shell.run(RENDER).exits(0);
    commit(&shell);
    shell
}

fn commit(shell: &Shell) {
    shell.git("add -A").exits(0);
    shell.git("commit -q -m change").exits(0);
}

/// A branch from `main` that changes the blueprint and renders it.
fn branch(shell: &Shell, name: &str, old: &str, new: &str) {
    shell.git(&format!("checkout -q -b {name} main")).exits(0);
    shell.edit(BLUEPRINT, old, new);
    shell.run(RENDER).exits(0);
    commit(shell);
}

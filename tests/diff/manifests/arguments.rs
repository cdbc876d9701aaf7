//! The flags, the paths and the configuration.

use super::{committed, gate, remove};

const SYSTEM: &str = include_str!("backed-up.yaml");

#[test]
fn wrong_arguments_are_refused() {
    let shell = committed(&[("k8s/all.yaml", SYSTEM)]);
    for (arguments, message) in [
        ("--files k8s", "exactly one `--against git:REVISION`"),
        ("--files k8s --against git:main git:HEAD", "exactly one"),
        ("--files k8s --against main", "compares only with `git:REVISION`"),
        ("--files k8s --against git:main:k8s", "takes no directory"),
        (
            "--files k8s --against git:nope",
            "--against git:nope: there is no revision",
        ),
        ("--files k8s --against git:", "`--against git:origin/main`"),
        ("--files=k8s --files=k9s --against git:main", "k9s does not exist"),
        ("--files - --against git:main", "standard input has no revision"),
        ("--files --against git:main", "no file was named"),
        ("good.yaml --files k8s --against git:main", "cannot be used with"),
        ("good.yaml --build --against git:main", "--build"),
        ("--files k8s --against git:main --ready", "cannot be used with"),
        ("--files k8s --against git:main --rto 1h", "--fail-on-regression"),
    ] {
        shell
            .run(&format!("diff {arguments}"))
            .exits(2)
            .prints(message)
            .lacks("--since");
    }
}

#[test]
fn without_a_gate_only_a_changed_object_fails() {
    let shell = committed(&[("k8s/all.yaml", SYSTEM)]);
    shell.edit("k8s/all.yaml", "---\n", "---\n# A comment.\n");
    shell
        .run("diff --files k8s --against git:main")
        .exits(0)
        .prints("no object changes");

    shell.edit("k8s/all.yaml", "wiki:1.0.0", "wiki:1.0.1");
    shell.run("diff --files k8s --against git:main").exits(1).lacks("merge");
    shell.run("diff --files k8s --against git:main --exit-zero").exits(0);
}

#[test]
fn a_deleted_path_is_compared() {
    let shell = committed(&[("k8s/all.yaml", SYSTEM)]);
    remove(&shell, "k8s");
    for path in ["k8s", "k8s/all.yaml"] {
        let line = format!("diff --files {path} --against git:main --max-risk outage");
        shell
            .run(&line)
            .exits(1)
            .prints("- Cluster shop/db")
            .lacks("no Kubernetes manifest");
    }
}

#[test]
fn a_path_without_manifests_is_named() {
    let shell = committed(&[("k8s/all.yaml", SYSTEM), ("proxy/haproxy.cfg", "global\n")]);
    gate(&shell, "--files=proxy")
        .exits(0)
        .prints("; git tracks no Kubernetes manifest in `proxy`");
    gate(&shell, "--files=proxy --require-coverage").exits(1);
    gate(&shell, "--require-coverage").exits(0);
}

#[test]
fn the_configuration_names_the_paths() {
    let settings = "blueprint: good.yaml\nfiles: [k8s]\nexclude: [k8s/old/]\n";
    let old = SYSTEM.replace("namespace: ", "namespace: old-");
    let shell = committed(&[
        (".hagen.yaml", settings),
        ("k8s/all.yaml", SYSTEM),
        ("k8s/old/all.yaml", &old),
    ]);
    remove(&shell, "k8s/old");
    shell.run("diff --files --against git:main").exits(0);
    gate(&shell, "--no-config").exits(1);
}

#[test]
fn manifests_that_git_ignores_are_not_passed_in_silence() {
    let claim = "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}}\n";
    let shell = committed(&[(".gitignore", "k8s\n"), ("k8s/claim.yaml", claim)]);
    gate(&shell, "--require-coverage")
        .exits(1)
        .prints("git tracks no Kubernetes manifest in `k8s`");
}

#[test]
fn an_unlisted_manifest_is_named_and_can_be_compared_by_itself() {
    let claim = "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}}\n";
    let shell = committed(&[("k8s/kustomization.yaml", "resources: []\n"), ("k8s/claim.yaml", claim)]);
    shell.edit("k8s/claim.yaml", "name: data", "name: files");
    gate(&shell, "").exits(1).prints("not compared: k8s/claim.yaml");
    shell
        .run("diff --files k8s/claim.yaml --against git:main --max-risk outage")
        .exits(1);
}

//! The gate gives the same answer without `--build`, with it, and with `--entry`.

use super::{committed, gate, gate_with_builds, remove};
use crate::support::Shell;

const CLAIM: &str = "apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data
spec:
  storageClassName: fast
";
const APPLICATION: &str = "apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: shop, namespace: argocd, finalizers: [resources-finalizer.argocd.argoproj.io]}
spec:
  source: {repoURL: 'https://git.example.invalid/shop', path: k8s/shop}
  destination: {name: in-cluster, namespace: shop}
";
const ENTRY: &str = "k8s/cluster";
const OVERLAY: &str = "k8s/shop/kustomization.yaml";

/// The entry deploys the overlay `k8s/shop` with a PVC. `files` add to that, or replace a part of it.
fn cluster(files: &[(&str, &str)]) -> Shell {
    let usual = [
        ("k8s/cluster/shop.yaml", APPLICATION),
        (OVERLAY, "resources: [claim.yaml]\n"),
        ("k8s/shop/claim.yaml", CLAIM),
    ];
    committed(&[&usual, files].concat())
}

#[track_caller]
pub(super) fn assert_in_every_mode(shell: &Shell, status: i32, text: &str) {
    for result in gate_with_builds(shell, ENTRY).into_iter().chain([gate(shell, "")]) {
        result.exits(status).prints(text);
    }
}

#[test]
fn an_entry_that_cannot_be_built_hides_no_deletion() {
    let remote = "resources: [shop.yaml]\ncomponents: ['https://git.example.invalid/hardening']\n";
    let shell = cluster(&[("k8s/cluster/kustomization.yaml", remote)]);
    shell.write(OVERLAY, "resources: []\n");
    assert_in_every_mode(&shell, 1, "PersistentVolumeClaim shop/data");
}

#[test]
fn a_plugin_hides_no_deletion() {
    let with_plugin = APPLICATION.replace("k8s/shop", "k8s/shop, plugin: {name: vault}");
    let shell = cluster(&[("k8s/cluster/shop.yaml", &with_plugin)]);
    remove(&shell, "k8s/cluster/shop.yaml");
    assert_in_every_mode(&shell, 1, "PersistentVolumeClaim shop/data");
}

#[test]
fn a_file_outside_the_entry_is_still_compared() {
    let shell = cluster(&[("k8s/by-hand/claim.yaml", &CLAIM.replace("name: data", "name: archive"))]);
    remove(&shell, "k8s/by-hand");
    assert_in_every_mode(&shell, 1, "the PVC `archive` is deleted");
}

#[test]
fn a_patch_of_a_remote_base_is_compared() {
    let remote = "resources: ['https://git.example.invalid/base']\npatches: [{path: claim.yaml}]\n";
    let shell = cluster(&[(OVERLAY, remote)]);
    shell.edit("k8s/shop/claim.yaml", "fast", "slow");
    assert_in_every_mode(&shell, 1, "k8s/shop/claim.yaml:6");
}

#[test]
fn a_deleted_link_removes_the_objects_of_its_target() {
    let shell = cluster(&[("shared/claim.yaml", &CLAIM.replace("name: data", "name: archive"))]);
    remove(&shell, OVERLAY);
    std::os::unix::fs::symlink("../../shared/claim.yaml", shell.path().join("k8s/shop/more.yaml")).unwrap();
    shell.git("add .").exits(0);
    shell.git("commit -qm link").exits(0);
    remove(&shell, "k8s/shop/more.yaml");
    assert_in_every_mode(&shell, 1, "PersistentVolumeClaim shop/archive");
}

#[test]
fn a_namespace_may_be_written_elsewhere() {
    let shell = cluster(&[
        ("k8s/cluster/shop.yaml", &APPLICATION.replace(", namespace: shop", "")),
        (OVERLAY, "namespace: shop\nresources: [claim.yaml]\n"),
    ]);
    shell.write("k8s/cluster/shop.yaml", APPLICATION);
    shell.edit(OVERLAY, "namespace: shop\n", "");
    assert_in_every_mode(&shell, 0, "may merge");
}

#[test]
fn the_default_namespace_may_be_written_out() {
    let shell = cluster(&[("k8s/cluster/shop.yaml", &APPLICATION.replace(", namespace: shop", ""))]);
    shell.edit("k8s/shop/claim.yaml", "name: data", "name: data\n  namespace: default");
    assert_in_every_mode(&shell, 0, "object changes");
}

#[test]
fn a_sample_that_its_application_never_listed_may_be_deleted() {
    let shell = cluster(&[(
        "k8s/shop/runbook/claim.yaml",
        &CLAIM.replace("name: data", "name: restored"),
    )]);
    remove(&shell, "k8s/shop/runbook");
    assert_in_every_mode(&shell, 0, "no object changes");
}

/// Commits a submodule that is not checked out, and then sets it to another commit.
fn bump_submodule(shell: &Shell, path: &str) {
    std::fs::create_dir_all(shell.path().join(path)).unwrap();
    let set_commit = |digit: &str| {
        let commit = digit.repeat(40);
        shell
            .git(&format!("update-index --add --cacheinfo 160000,{commit},{path}"))
            .exits(0);
    };
    set_commit("1");
    shell.git("commit -qm submodule").exits(0);
    set_commit("2");
}

#[test]
fn a_new_revision_of_a_submodule_is_not_compared() {
    let modules = "[submodule \"vendor\"]\npath = k8s/vendor\nignore = all\n";
    let shell = cluster(&[(".gitmodules", modules)]);
    bump_submodule(&shell, "k8s/vendor");
    assert_in_every_mode(&shell, 0, "the revisions of a submodule are not compared");
    gate(&shell, "--require-coverage").exits(1).prints("k8s/vendor");
    gate(&shell, "--require-coverage --exclude k8s/vendor").exits(0);

    shell.write("k8s/vendor/claim.yaml", CLAIM);
    gate(&shell, "").exits(1).prints("may touch the PersistentVolumeClaim");
}

#[test]
fn a_submodule_outside_the_named_paths_counts_only_if_it_is_used() {
    let unused = cluster(&[]);
    bump_submodule(&unused, "shared");
    gate(&unused, "--require-coverage").exits(0);

    let used = cluster(&[(OVERLAY, "resources: [claim.yaml, ../../shared/base]\n")]);
    bump_submodule(&used, "shared");
    assert_in_every_mode(&used, 1, "may touch the data that is deployed from the submodule");
}

//! `--fail-on-regression` without a blueprint.

use super::committed;
use crate::support::RunResult;

const SYSTEM: &str = include_str!("backed-up.yaml");

fn compare(before: &str, after: &str, flags: &str) -> RunResult {
    assert_ne!(before, after);
    let shell = committed(&[("k8s/all.yaml", before)]);
    shell.write("k8s/all.yaml", after);
    shell.run(&format!(
        "diff --files k8s --against git:main --fail-on-regression {flags}"
    ))
}

#[test]
fn a_database_may_not_lose_its_backup() {
    let unsaved = SYSTEM.replace("cluster: {name: db}", "cluster: {name: other}");
    compare(SYSTEM, &unsaved, "")
        .exits(1)
        .prints("do not merge: `Cluster shop/db` can no longer be restored")
        .prints("data corruption")
        .lacks("365");

    compare(&unsaved, SYSTEM, "").exits(0);
    compare(&unsaved, &unsaved.replace("instances: 3", "instances: 5"), "").exits(0);
}

#[test]
fn a_change_to_velero_affects_other_namespaces() {
    compare(SYSTEM, &SYSTEM.replace("[docs]", "[other]"), "")
        .exits(1)
        .prints("`Deployment docs/wiki` can no longer be restored");
}

#[test]
fn a_rarer_backup_fails_only_a_stated_rpo() {
    let weekly = SYSTEM.replace("0 3 * * *", "0 3 * * 0");
    compare(SYSTEM, &weekly, "").exits(0).prints("no objective regresses");
    compare(SYSTEM, &weekly, "--rpo 3d")
        .exits(1)
        .prints("can no longer meet the RPO of ");
}

#[test]
fn a_new_database_without_a_backup_is_no_regression() {
    let cluster = SYSTEM
        .split("  backup:")
        .next()
        .unwrap()
        .replace("name: db", "name: new");
    compare(SYSTEM, &format!("{SYSTEM}---\n{cluster}"), "").exits(0);
}

#[test]
fn a_backup_that_becomes_unknown_is_not_called_fine() {
    let unknown = SYSTEM.replace("0 3 * * *", "${SCHEDULE}");
    compare(SYSTEM, &unknown, "")
        .exits(0)
        .prints("objectives were not compared")
        .lacks("no objective regresses");
    compare(SYSTEM, &unknown, "--require-coverage").exits(1);
}

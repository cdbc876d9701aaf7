//! `hagen recover plan --migrate`, and its runs with a stand-in for the script.

use std::os::unix::fs::PermissionsExt;

use super::json;
use super::runs::Outage;
use crate::support::Shell;

const STARTER: &str = include_str!("../../blueprints/minimal.yaml");
const SOURCE: &str = "regions: {home: {zones: [home-a, home-b, home-c]}}
postgres: {main: {migrateFrom: {host: old-db, password: {secret: old-db, key: password}}}}";
const PLAN: &str = "recover plan b.yaml o.yaml -o dr";
const STUBBED: &str = "recover plan b.yaml o.yaml -o dr --migrate postgres.main --templates stubs";
const APPROVE: &str = "approve dr decide.migrate --because ready --confirm main";

fn planned() -> Outage {
    let shell = Shell::with_overlay(STARTER, SOURCE);
    shell.write("stubs/migrate/migrate.sh.tera", include_str!("migrate-stub.sh"));
    shell.write("bin/kubectl", include_str!("kubectl"));
    std::fs::set_permissions(shell.path().join("bin/kubectl"), std::fs::Permissions::from_mode(0o755)).unwrap();
    shell.write("world/changes", "");
    shell.run(STUBBED).exits(0).lacks("expected outage");
    Outage(shell)
}

fn approved() -> Outage {
    let world = planned();
    world.run("run dr").exits(1);
    world.run(APPROVE).exits(0);
    world
}

#[test]
fn no_plan_takes_the_empty_cluster_for_the_data() {
    let shell = Shell::with_overlay(STARTER, SOURCE);
    shell
        .run("recover plan b.yaml -o dr --migrate postgres.main")
        .exits(2)
        .prints("has no `migrateFrom`");
    for (flags, says) in [
        ("--migrate postgres.other", "name postgres.main"),
        ("--migrate postgres.main --at latest", "cannot be used with"),
        ("--restore postgres.main --at latest", "not in its backups"),
    ] {
        shell.run(&format!("{PLAN} {flags}")).exits(2).prints(says);
    }
    assert!(!shell.exists("dr"));
    shell
        .run(&format!("{PLAN} --lost home"))
        .exits(0)
        .prints("needs its own recovery");
}

#[test]
fn the_approval_needs_a_rehearsal_of_the_same_databases() {
    let world = planned();
    world.run(APPROVE).exits(2).prints("has not reached");
    world
        .run("run dr")
        .exits(1)
        .prints("2 min for the copy")
        .prints("deployment/api")
        .prints("wiki stays behind");
    world.run(APPROVE).exits(0);

    world.0.edit("o.yaml", "host: old-db", "host: old-db, also: [wiki]");
    world.0.run(STUBBED).exits(0);
    world.run("run dr").exits(1).prints("starts over");
    assert_eq!(world.changes(), "target\ninspect\nrehearse\n".repeat(2));
}

#[test]
fn a_drill_stops_nothing() {
    let world = planned();
    world.run("run dr --drill").exits(0).prints("Expected outage");
    assert_eq!(world.changes(), "target\ninspect\nrehearse\nend\n");
    assert_eq!(json(&world.0.read("dr/report.json"))["kind"], "migration drill");
}

#[test]
fn a_rest_ends_the_approval_only_before_the_outage() {
    let world = approved();
    world.let_hours_pass(5);
    world.run("run dr").exits(1).prints("Expected outage");

    world.run(APPROVE).exits(0);
    world.run("run dr --until migrate.freeze").exits(0);
    world.let_hours_pass(5);
    world.run("run dr --phase stop").exits(0);
    assert!(world.changes().ends_with("stop\nfreeze\ncopy\nverify\n"));
}

#[test]
fn abort_cancels_a_cutover_that_failed_before_the_rename() {
    let world = approved();
    world.0.write("world/switch.fails", "these differ:\na\nb\nc\nd\n");
    world
        .run("run dr")
        .exits(1)
        .prints("these differ")
        .prints("hagen recover abort dr");
    world.run("abort dr").exits(0);
    world.run("run dr").exits(1).prints("Expected outage");
    assert!(world.changes().ends_with("switch\ncancel\ntarget\ninspect\nrehearse\n"));
}

#[test]
fn abort_sees_a_cutover_that_a_killed_run_has_not_journaled() {
    let world = approved();
    world.run("run dr --phase stop").exits(0);
    world.0.edit("world/facts", "frozen=yes", "frozen=yes\nswitching=yes");
    world.run("abort dr").exits(2).prints("too late");

    world.run("run dr --until migrate.switch").exits(0);
    world
        .run("report dr")
        .prints("Rows verified: 900")
        .prints("pv-1")
        .prints("RESET default_transaction_read_only;")
        .lacks("restore");
}

//! `hagen recover plan --migrate`, and its runs with a stand-in for the script.

use std::os::unix::fs::PermissionsExt;

use super::json;
use super::runs::Outage;
use crate::support::{Shell, run_once};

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
    run_once(&shell, STUBBED).exits(0).lacks("expected outage");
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
        .prints("did not close the source")
        .lacks("restore");
}

#[test]
fn a_new_plan_that_shares_the_journal_asks_the_script_before_it_moves_the_clients() {
    let world = approved();
    world.run("run dr --until migrate.switch").exits(0);
    world.0.write("world/target.fails", "the source is writable again");
    world.0.run(&STUBBED.replace("-o dr", "-o again")).exits(0);
    world
        .run("run again")
        .exits(1)
        .prints("FAILED  migrate.apply")
        .prints("writable again")
        .lacks("To overrule");
    world.run("report again").lacks("equals").lacks("stays read-only");
}

#[test]
fn a_stored_plan_without_that_guard_looks_for_writes_to_the_source() {
    let world = approved();
    world.run("run dr --until migrate.switch").exits(0);
    let mut plan = json(&world.0.read("dr/plan.json"));
    let steps = plan["procedure"]["steps"].as_array_mut().unwrap();
    let apply = steps.iter_mut().find(|step| step["id"] == "migrate.apply").unwrap();
    apply["before"] = json("[]");
    world.0.write("dr/plan.json", &plan.to_string());

    world.0.write("world/strays.prints", "the source was written to");
    world
        .run("run dr")
        .exits(1)
        .prints("FAILED  migrate.apply")
        .prints("was written to");
}

#[test]
fn a_migration_of_0_5_0_goes_on_without_a_second_copy_and_is_recorded() {
    let world = planned();
    world
        .0
        .write("dr/plan.json", include_str!("../released/recoveries/0.5.0/plan.json"));
    world.0.write(
        "dr/journal.jsonl",
        include_str!("../released/recoveries/0.5.0/journal.jsonl"),
    );
    world.0.write(
        "world/facts",
        "rehearsed=yes\nstopped=yes\nfrozen=yes\ncopied=yes\nverified=yes\n",
    );
    world.run("status dr").exits(1).prints(" NOW  migrate.switch");

    world.run("run dr --until migrate.switch").exits(0);
    assert_eq!(world.changes(), "switch\n");
    let map = json(&world.0.read("world/configmap"));
    let record = json(map["data"]["current.json"].as_str().unwrap());
    assert_eq!(record["main"]["operation"], "migration");
}

/// Makes kubectl list the objects of `migrate_referrers.yaml`, and the plan's own manifests with `migrateFrom`.
fn add_live_objects(world: &Outage) {
    let namespace = json(&world.0.read("dr/plan.json"))["namespace"].clone();
    let text = include_str!("migrate_referrers.yaml").replace("NS", namespace.as_str().unwrap());
    let mut objects: Vec<serde_json::Value> = serde_yaml::from_str(&text).unwrap();
    for kind in ["Deployment", "ConfigMap"] {
        objects.extend(world.0.objects("dr/former/home", kind));
    }
    world
        .0
        .write("world/objects", &serde_json::json!({"items": objects}).to_string());
    world.0.edit(
        "bin/kubectl",
        "    'get nodes'*)",
        "    'get secrets '*) [ ! -e forbidden ] && echo '{\"items\": []}' ;;
    *--all-namespaces*) cat objects ;;
    'get nodes'*)",
    );
}

#[test]
fn the_approval_names_the_workloads_that_stay_on_the_source() {
    let world = planned();
    add_live_objects(&world);
    world
        .run("run dr")
        .exits(1)
        .prints("through the key url of the Secret urls")
        .lacks("hunter2")
        .lacks("it is unknown");
    let journal = world.0.read("dr/journal.jsonl");
    let question = json(journal.lines().last().unwrap());
    let lines = question["checks"].as_array().unwrap().iter();
    let named = lines.filter_map(|line| line.as_str()?.split_once(" refers to the source through"));
    let named = Vec::from_iter(named.map(|(workload, _)| workload));
    assert_eq!(named.len(), 6, "{named:?}");
    assert!(named.iter().all(|name| name.contains("UNMOVED")), "{named:?}");

    world.0.write("world/forbidden", "");
    world.run("run dr").exits(1).prints("cannot list the Secrets");
}

#[test]
fn the_source_may_be_removed_only_if_nothing_is_left_or_unknown() {
    let world = planned();
    world.0.write("world/facts", "settled=yes\n");
    world.run("leftovers dr").exits(1).prints("it is unknown");
    add_live_objects(&world);
    world
        .run("leftovers dr")
        .exits(1)
        .prints("cronjob/UNMOVED-nightly")
        .prints("deployment/api");

    world.0.write("world/objects", r#"{"items": []}"#);
    world.run("leftovers dr").exits(0);
    world.0.write("world/strays.prints", "the database is writable again");
    world.run("leftovers dr").exits(1).prints("writable again");
    world.0.write("world/facts", "");
    world.run("leftovers dr").exits(1).prints("has not finished");
}

#[test]
fn a_rollback_passes_the_epoch_of_its_migration_with_or_without_its_overlay() {
    let shell = Shell::with_overlay(STARTER, SOURCE);
    shell.run(&format!("{PLAN} --migrate postgres.main")).exits(0);
    let rollback = "--migrate postgres.main --rollback";
    let settled = "recover plan b.yaml o.yaml dr/overlays/settled.yaml";
    shell
        .run(&format!("{settled} {rollback} -o late"))
        .exits(2)
        .prints("--from");
    shell.run(&format!("{settled} {rollback} --from dr -o late")).exits(0);
    shell
        .run(&format!("{settled} {rollback} --from late -o other"))
        .exits(2)
        .prints("is not the plan that migrated");
    shell
        .run(&format!("recover plan b.yaml o.yaml {rollback} -o early"))
        .exits(0);
    shell.run("recover plan --again -o late").exits(0);

    for file in [
        "former/home/kubernetes/api.yaml",
        "settled/home/kubernetes/api.yaml",
        "steps/rollback.sh",
    ] {
        assert_eq!(
            shell.read(&format!("early/{file}")),
            shell.read(&format!("late/{file}"))
        );
    }
    assert!(!shell.read("late/former/home/kubernetes/api.yaml").contains("old-db"));
    assert!(shell.read("late/settled/home/kubernetes/api.yaml").contains("old-db"));
    assert!(shell.read("early/overlays/settled.yaml").contains("epoch: 2"));

    let plan = json(&shell.read("late/plan.json"));
    let steps = plan["procedure"]["steps"].as_array().unwrap();
    let irreversible = steps.iter().position(|step| step["irreversible"] == true).unwrap();
    assert_eq!(steps[irreversible - 1]["id"], "rollback.close");
    assert_eq!(steps[irreversible]["id"], "rollback.source");
}

#[test]
fn the_approval_of_a_rollback_names_its_loss_and_the_source_opens_only_afterwards() {
    const APPROVE_LOSS: &str = "approve back decide.rollback --because slow --confirm main";
    let world = approved();
    world.run("run dr --until migrate.switch").exits(0);
    world
        .0
        .write("stubs/migrate/rollback.sh.tera", include_str!("migrate-stub.sh"));
    world.0.run(&STUBBED.replace("-o dr", "-o back --rollback")).exits(0);
    world.0.write("world/changes", "");
    world.0.write("world/facts", "switching=yes\n");

    world.run(APPROVE_LOSS).exits(2).prints("has not reached");
    world.run("run back").exits(1).prints("orders: 154 added");
    world.run(APPROVE_LOSS).exits(0).prints("orders: 154 added");
    world.run("run back --until rollback.close").exits(0);
    assert_eq!(world.changes(), "look\nreach\nstop\nclose\n");

    world.0.write("world/reach.fails", "no route to the source");
    world.run("run back").exits(1).prints("no route");
    world.run("status back").prints("hagen recover abort back");
    world.remove("world/reach.fails");
    world.run("run back --until rollback.source").exits(0);
    assert!(world.changes().ends_with("reach\nopen-source\n"));
    world.run("abort back").exits(2).prints("too late");
    world
        .run("report back")
        .prints("This rollback")
        .prints("orders: 154 added");
}

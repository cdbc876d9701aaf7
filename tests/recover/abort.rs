//! What an attempt has changed stays visible and reversible after the attempt has ended.

use super::json;
use super::runs::{DECIDE, Outage, RUN};

const UNFENCE: &str = "scale statefulset/postgres-main --replicas=2";

/// An attempt that has stopped the living primary, and has then been idle for a day.
fn idle_attempt() -> Outage {
    let night = Outage::new();
    night.remove("world/east.error");
    night.run(RUN).exits(1);
    night.run("approve dr see.lost --because disks --confirm east").exits(0);
    night.run(DECIDE).exits(0);
    night.run("run dr --until fence.try").exits(0);
    night.let_hours_pass(24);
    night
}

#[test]
fn status_lists_the_changes_of_an_idle_attempt_and_abort_undoes_them() {
    let night = idle_attempt();
    night
        .run("status dr")
        .exits(1)
        .prints("an earlier attempt has left changes in place")
        .lacks("not started");
    let status = json(&night.run("status dr --format json").out);
    assert_eq!(status["changes"]["steps"][0]["id"], "fence.try");
    assert_eq!(status["changes"]["aborted"], false);

    night.run("abort dr").exits(0).prints(UNFENCE);
    night
        .run("status dr")
        .exits(1)
        .prints("hagen has not checked whether you have undone them");
    night.run("abort dr").exits(0).prints(UNFENCE).lacks("warning");

    night.0.write("world/epoch", "1");
    night
        .run("abort dr")
        .exits(0)
        .prints("another recovery has raised the epoch")
        .prints("fence.try")
        .lacks(UNFENCE);
}

#[test]
fn a_later_attempt_undoes_the_changes_of_an_idle_one_but_not_those_of_an_aborted_one() {
    let night = idle_attempt();
    night.run(RUN).exits(1).prints("FAILED  see.lost");
    night.run("abort dr").exits(0).prints(UNFENCE);
    night.run(RUN).exits(1).prints("FAILED  see.lost");
    night
        .run("abort dr")
        .exits(0)
        .prints("changed nothing that needs to be undone")
        .lacks(UNFENCE);
}

#[test]
fn another_plan_does_not_replace_one_whose_changes_are_in_place() {
    let night = idle_attempt();
    night
        .run("plan b.yaml --lost west -o dr")
        .exits(2)
        .prints("hagen recover abort dr");
    night.run("abort dr").exits(0);
    night.run("plan b.yaml --lost west -o dr").exits(0);
    night.run("status dr").exits(1).prints("not started");
}

#[test]
fn a_promotion_leaves_nothing_to_undo() {
    let night = Outage::new();
    night.run(DECIDE).exits(0);
    night.run(RUN).exits(0);
    night.let_hours_pass(24);
    assert!(json(&night.run("status dr --format json").out)["changes"].is_null());
    night.run("abort dr").exits(2).prints("too late");
}

#[test]
fn a_restore_to_another_time_takes_over_the_suspended_backups() {
    let night = Outage::new();
    night
        .run("plan b.yaml --restore postgres.main --at 2026-03-02T14:05:00Z -o dr")
        .exits(0);
    let acted = r#"{"at":1,"event":"acts","step":"restore.look","who":"","text":"","run":"an earlier target"}"#;
    night.0.write("dr/journal.jsonl", &format!("{acted}\n"));
    night.remove("world/east.error");
    night
        .run("plan b.yaml --restore postgres.main --at 2026-03-02T14:00:00Z -o dr")
        .exits(0);
    night.run("abort dr").exits(0).prints("restore.sh end");
}

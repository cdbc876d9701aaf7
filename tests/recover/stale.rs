//! A plan that is older than a restore must not bring back the archive which that restore has abandoned.

use super::runs::Outage;
use super::two_regions;
use crate::support::run_once;

const START: &str = "run dr --until tell";

/// east is lost, and west would restore the database from its backups.
fn without_standby() -> Outage {
    let night = Outage::without_plan(two_regions());
    let overlay = "strategy: backup-and-restore\npostgres: {main: {crossRegion: null}}\n\
                   dns: {records: {shop: {failover: none}}}\n";
    night.0.write(
        "own.yaml",
        &format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{overlay}"),
    );
    run_once(&night.0, "recover plan b.yaml own.yaml --lost east -o dr").exits(0);
    night
}

#[test]
fn an_epoch_that_another_recovery_has_raised_stops_a_plan_that_restores() {
    let night = without_standby();
    night.0.write("world/epoch", "1");
    night
        .run(START)
        .exits(1)
        .prints("refused: the plan is stale")
        .prints("with the overlay of the last restore");
    night.run("status dr").prints("not started");
}

#[test]
fn the_run_goes_on_after_people_have_applied_its_stage_by_hand() {
    let night = without_standby();
    night.0.write("world/epoch", "1");
    night.run("skip dr restore.base --because pasted").exits(0);
    night.run(START).lacks("refused").prints("WAITS   tell");

    // Another computer has only the shared copy of the journal.
    night.remove("dr/journal.jsonl");
    night.run(START).lacks("refused").prints("WAITS   tell");
}

#[test]
fn a_database_that_takes_writes_already_is_not_restored_again() {
    let night = without_standby();
    night.0.write("world/epoch", "1");
    night.0.write("world/changes", "promote west\n");
    night.run(START).lacks("refused").prints("WAITS   tell");
}

#[test]
fn a_region_that_lacks_the_last_overlay_is_told_to_apply_it() {
    let night = without_standby();
    night.0.write(
        "restored.yaml",
        "apiVersion: hagen.dev/v1\nkind: Overlay\nmetadata: {epoch: 1}\n",
    );
    night
        .run("plan b.yaml own.yaml restored.yaml --lost east -o dr")
        .exits(0);
    night
        .run(START)
        .exits(1)
        .prints("west is behind the plan")
        .prints("apply its rendered output in west");
}

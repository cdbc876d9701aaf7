//! RDS backups that are replicated to another region.

use super::{assess_json, best_and_worst, row, step};
use crate::support::Shell;

const BASE: &str = include_str!("backup_replica.yaml");
const WITHOUT: &str = "postgres: {main: {instance: {backupsTo: null}}}";
const RESTORE: &str = "--region eu-west-1 --source-db-instance-automated-backups-arn";

#[test]
fn a_lost_region_is_restored_from_the_replicated_backups() {
    for role in ["secondary", "reserve"] {
        let shell = Shell::with_overlay(BASE, &format!("regions: {{eu-west-1: {{role: {role}}}}}"));
        let all = assess_json(&shell, "");
        let found = row(&all, "region-loss", "rows", "postgres.main");
        assert_eq!(best_and_worst(&found["loss"]).1, 25.0 * 60.0);
        assert_eq!(best_and_worst(step(&found["outage"], "pg.promote")).1, 75.0 * 60.0);
        assert_eq!(
            row(&all, "account-loss", "rows", "postgres.main")["loss"]["bound"],
            "unbounded"
        );
        shell
            .run("recover plan b.yaml o.yaml --lost eu-central-1 -o plan")
            .exits(0);
        shell.run("render b.yaml o.yaml -o out").exits(0);
        for page in ["plan/README.md", "out/runbooks/provider-postgres-main.md"] {
            assert!(shell.read(page).contains(RESTORE), "{role}: {page}");
        }
    }
    let all = assess_json(&Shell::with_overlay(BASE, WITHOUT), "");
    assert_eq!(
        row(&all, "region-loss", "rows", "postgres.main")["loss"]["bound"],
        "unbounded"
    );
}

#[test]
fn the_region_that_replaces_a_lost_one_takes_the_backups() {
    for (lost, primary) in [("eu-central-1", "eu-west-1"), ("eu-west-1", "eu-central-1")] {
        let shell = Shell::with_blueprint(BASE);
        shell
            .run(&format!("recover plan b.yaml --lost {lost} --as eu-north-1 -o plan"))
            .exits(0);
        let module = shell.read(&format!("plan/joining/{primary}/terraform/postgres-main.tf"));
        assert!(module.contains("= \"eu-north-1\""), "{module}");
    }
}

#[test]
fn removing_the_replication_is_data_loss() {
    for base in [BASE.to_owned(), BASE.replace("class: db.m7g.large, ", "")] {
        let shell = Shell::with_overlay(&base, WITHOUT);
        shell.run("render b.yaml -o out").exits(0);
        shell
            .run("diff b.yaml o.yaml --against out")
            .prints("a backup or a replica is no longer kept");
    }
}

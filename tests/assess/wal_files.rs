//! A restore takes time for each WAL file, however little it holds.

use super::{assess_json, best_and_worst, row, step};
use crate::support::Shell;

const STARTER: &str = include_str!("../../blueprints/minimal.yaml");
const ONE_SECOND_EACH: &str =
    "assessment: {constants: {barman-wal-fetch: {worst: 1s, basis: measured, date: 2026-12-01}}}";

#[test]
fn the_estimate_counts_the_files_of_the_timeout_and_of_the_volume() {
    for (fields, files) in [
        ("backup: {full: '0 2 * * *', archiveTimeout: 60s}", 1440 + 300),
        ("backup: {full: '0 2 * * *', archiveTimeout: 10s}", 8640 + 300),
        ("backup: {full: '0 */6 * * *', archiveTimeout: 60s}", 360 + 75),
        (
            "backup: {full: '0 2 * * *', archiveTimeout: 60s}, data: {walPerHour: 2Gi}",
            1440 + 3072,
        ),
    ] {
        let shell = Shell::with_overlay(STARTER, &format!("postgres: {{main: {{{fields}}}}}\n{ONE_SECOND_EACH}"));
        let all = assess_json(&shell, "");
        let outage = &row(&all, "data-corruption", "rows", "postgres.main")["outage"];
        assert_eq!(
            best_and_worst(step(outage, "barman-wal-fetch")),
            (0.0, f64::from(files)),
            "{fields}"
        );
    }
}

#[test]
fn without_incremental_backups_the_advice_is_more_full_backups() {
    let shell = Shell::with_overlay(
        STARTER,
        "postgres: {main: {backup: {full: '0 2 * * *', archiveTimeout: 60s}}}",
    );
    shell
        .run("check b.yaml o.yaml")
        .prints("1740 WAL files")
        .prints("`postgres.main.backup.full: ");
}

#[test]
fn the_advice_for_the_rpo_keeps_the_rto() {
    let shell = Shell::with_overlay(STARTER, "postgres: {main: {backup: {archiveTimeout: 5m}}}");
    let all = assess_json(&shell, "");
    let advice = &row(&all, "data-corruption", "rows", "postgres.main")["loss"]["mends"]["gainsMost"];
    shell.edit("o.yaml", "5m", advice["value"].as_str().unwrap());
    shell.run("assess b.yaml o.yaml").exits(0);
}

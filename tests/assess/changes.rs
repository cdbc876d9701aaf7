//! Changes of recovery times in `hagen diff`.

use super::*;

const BASE: &str = include_str!("../rules/base.yaml");
const MINIMAL: &str = include_str!("../../blueprints/minimal.yaml");
const FILE: &str = "out/recovery-times.json";
const DIFF: &str = "diff b.yaml o.yaml --against out";
/// A change of no deployed object and no page.
const ROLLBACK: &str = "assessment: {constants: {rollback: {worst: 25m, basis: measured, date: 2026-01-15}}}";

/// The tree of the blueprint, and an overlay that it lacks.
fn render_then_change(blueprint: &str, overlay: &str) -> Shell {
    let shell = Shell::with_overlay(blueprint, overlay);
    shell.run("render b.yaml -o out").exits(0);
    shell
}

fn diff_json(shell: &Shell) -> Value {
    serde_json::from_str(&shell.run(&format!("{DIFF} --format json")).out).unwrap()
}

#[test]
fn a_slower_decision_shows_in_every_format() {
    let shell = render_then_change(BASE, "operations: {decision: {regionFailover: 20m}}");
    let report = diff_json(&shell);
    let assessed = assess_json(&shell, "");
    let change = &report["recovery_times"][0];
    let seconds = |side: &str| change[side]["seconds"].as_u64().unwrap();
    assert_eq!(
        row(&assessed, "region-loss", "rows", "postgres.main")["outage"]["worst"],
        seconds("after")
    );
    assert_eq!(seconds("after") - seconds("before"), 15 * 60);
    assert!(
        list(&report["recovery_times"])
            .iter()
            .all(|change| change["scenario"] == "region-loss")
    );
    let [before, after] =
        ["before", "after"].map(|side| format!("{} min {} s", seconds(side) / 60, seconds(side) % 60));
    shell.run(DIFF).prints(&format!(
        "region loss (us-east-1): outage of postgres.main: {before} → {after}; PASS → FAIL (objective 30 min)"
    ));
    for line in ["init -q", "add -A", "commit -q -m tree"] {
        shell.git(line).exits(0);
    }
    shell
        .run("diff b.yaml o.yaml --against git:HEAD --format markdown")
        .prints(&format!("| {before} → {after} |"))
        .prints("**PASS → FAIL");
}

#[test]
fn times_alone_leave_the_exit_status() {
    let shell = render_then_change(MINIMAL, ROLLBACK);
    shell.run("diff b.yaml --against out").exits(0).lacks("recovery times");
    shell
        .run(DIFF)
        .exits(0)
        .prints("no difference")
        .prints("bad deployment: ")
        .prints("1 change in recovery times");
    shell
        .run(&format!("{DIFF} --format markdown"))
        .exits(0)
        .prints("| bad deployment |");
    shell
        .run(&format!("{DIFF} --only kubernetes"))
        .exits(0)
        .lacks("recovery times");
}

#[test]
fn a_tighter_target_turns_verdicts_which_come_first_and_fit_the_comment() {
    let shell = render_then_change(
        BASE,
        "objectives: {scenarios: {data-corruption: {rto: 20m}}}\npostgres: {main: {failover: {ttl: 40s}}}",
    );
    let report = diff_json(&shell);
    let first = &report["recovery_times"][0];
    assert_eq!(first["before"]["seconds"], first["after"]["seconds"]);
    assert_eq!(
        [&first["before"]["verdict"], &first["after"]["verdict"]],
        ["holds", "fails"]
    );
    let comment = shell
        .run(&format!("{DIFF} --format markdown --limit 2000"))
        .prints("30 min → 20 min")
        .prints("more of the recovery times");
    assert!(comment.out.len() <= 2000);
}

#[test]
fn a_tree_without_readable_times_gets_a_note() {
    let shell = render_then_change(MINIMAL, ROLLBACK);
    shell.write(FILE, "{\"schema\": \"hagen.dev/recovery-times/v2\", \"times\": []}");
    shell.run(DIFF).exits(0).prints("recovery times are not compared");
    let lock = shell.read("out/hagen.lock.json");
    let mut lock: Value = serde_json::from_str(&lock).unwrap();
    lock["files"]
        .as_array_mut()
        .unwrap()
        .retain(|file| file["path"] != "recovery-times.json");
    shell.write("out/hagen.lock.json", &lock.to_string());
    std::fs::remove_file(shell.path().join(FILE)).unwrap();
    shell.run(DIFF).exits(0).prints("recovery times are not compared");
}

#[test]
fn more_services_of_a_kind_leave_the_file_alone() {
    let [one, many] = [1, 20].map(|count| {
        let service = |n| format!("  s{n}: {{image: 'r.example.com/s:1.0.0@sha256:{n:064}', port: 8080}}\n");
        let shell = Shell::with_overlay(
            BASE,
            &format!("services:\n{}", (0..count).map(service).collect::<String>()),
        );
        shell.run("render b.yaml o.yaml -o out --only docs").exits(0);
        shell.read(FILE)
    });
    assert_eq!(one, many);
}

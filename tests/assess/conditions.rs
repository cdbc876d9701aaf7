//! A target that lacks only durations holds on a condition, which opens no gate by itself.

use serde_json::{Value, json};

use super::{assess_json, list, standing};
use crate::support::Shell;

const STARTER: &str = include_str!("../../blueprints/minimal.yaml");
const UNNOTICED: &str = "assessment: {constants: {notice: null}}\nobjectives: {rto: 2h}";

fn rollback_outage(shell: &Shell) -> Value {
    assess_json(shell, "--explain bad-deployment")["scenarios"][0]["rows"][0]["outage"].take()
}

#[test]
fn only_the_flag_lets_a_condition_pass() {
    let shell = Shell::with_overlay(STARTER, UNNOTICED);
    shell
        .run("assess b.yaml o.yaml")
        .exits(1)
        .prints("PASS* (bad deployment): meets the 2 h RTO if detection takes less than")
        .prints("--accept-conditions");
    assert_eq!(standing(&assess_json(&shell, ""), "bad-deployment"), "holds-if");
    shell
        .run("assess b.yaml o.yaml --accept-conditions")
        .exits(0)
        .prints("PASS* (bad deployment): meets the 2 h RTO if detection takes less than");
    assert_eq!(
        standing(&assess_json(&shell, "--accept-conditions"), "bad-deployment"),
        "holds"
    );
}

#[test]
fn the_stated_time_is_just_enough() {
    let condition = rollback_outage(&Shell::with_overlay(STARTER, UNNOTICED))["conditions"][0].take();
    assert_eq!(condition["fields"], json!(["assessment.constants.notice"]));
    let under = condition["under"].as_u64().unwrap();
    for (seconds, verdict) in [(under, "holds"), (under + 1, "fails")] {
        let overlay = UNNOTICED.replace("notice: null", &format!("notice: {{worst: {seconds}s}}"));
        assert_eq!(
            rollback_outage(&Shell::with_overlay(STARTER, &overlay))["verdict"],
            verdict
        );
    }
}

#[test]
fn people_get_at_least_five_minutes() {
    let known = rollback_outage(&Shell::with_overlay(STARTER, UNNOTICED))["worst"]
        .as_u64()
        .unwrap();
    for (left, conditions) in [(300, 1), (299, 0)] {
        let outage = rollback_outage(&Shell::with_overlay(
            STARTER,
            &UNNOTICED.replace("2h", &format!("{}s", known + left)),
        ));
        assert_eq!(outage["verdict"], "unknown");
        assert_eq!(list(&outage["conditions"]).len(), conditions);
    }
}

#[test]
fn structure_repairs_and_a_zero_rpo_are_no_conditions() {
    let spread = "members: 3, volume: zone, spread: {zones: required}";
    let automatic = format!("{spread}, replication: async, failover: {{mode: automatic}}");
    for (fields, expected) in [
        (automatic.clone(), "holds-if"),
        (format!("{automatic}, objectives: {{rpo: 0s}}"), "unknown"),
        (format!("{spread}, replication: async"), "unknown"),
        (spread.to_owned(), "unknown"),
        ("members: 1, volume: zone, backups: {own: {}}".to_owned(), "unknown"),
        ("members: 1, volume: zone".to_owned(), "fails"),
    ] {
        let shell = Shell::with_overlay(STARTER, &format!("{UNNOTICED}\nstores: {{orders: {{{fields}}}}}"));
        assert_eq!(
            standing(&assess_json(&shell, "--explain zone-loss"), "zone-loss"),
            expected,
            "{fields}"
        );
    }
}

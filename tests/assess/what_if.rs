//! The propagation of outages to callers, and the agreement of `--lose` and `--load` with the table.

use serde_json::Value;

use super::{assess_json, best_and_worst, list, row};
use crate::support::Shell;

const KIOSK: &str = include_str!("what_if.yaml");
const IMAGE: &str = "image: 'example.com/x:1@sha256:1111111111111111111111111111111111111111111111111111111111111111'";
const LOSE_ZONE: &str = "--lose zone=eu-north-1b";

fn outage(overlay: &str, scenario: &str, item: &str) -> Value {
    row(
        &assess_json(&Shell::with_overlay(KIOSK, overlay), ""),
        scenario,
        "rows",
        item,
    )["outage"]
        .clone()
}

/// The outage of `web` while an external service is down.
fn outage_without(external: &str, overlay: &str) -> Value {
    let all = assess_json(&Shell::with_overlay(KIOSK, overlay), "--explain dependency-loss");
    let mut rows = list(&all["scenarios"][0]["rows"])
        .iter()
        .filter(|row| row["of"] == external);
    rows.find(|row| list(&row["items"]).contains(&"services.web".into()))
        .unwrap()["outage"]
        .clone()
}

#[test]
fn an_outage_ends_when_the_fallback_is_back() {
    let web = |need: &str| {
        outage(
            &format!("services: {{web: {{needs: {{postgres.solo: {{{need}}}}}}}}}"),
            "zone-loss",
            "services.web",
        )
    };
    assert_ne!(web("timeout: 1s")["bound"], "known");
    assert_eq!(
        best_and_worst(&web("fallback: postgres.pair")),
        best_and_worst(&outage("", "zone-loss", "postgres.pair"))
    );
}

#[test]
fn a_fallback_that_needs_the_lost_dependency_does_not_help() {
    for (next, bound) in [("", "unbounded"), ("fallback: external.atlas", "known")] {
        let overlay = format!(
            "services:
  web: {{needs: {{external.maps: {{timeout: 1s, fallback: services.tiles}}, services.tiles: {{{next}}}}}}}
  tiles: {{{IMAGE}, port: 80, needs: {{external.maps: {{timeout: 1s}}, services.web: {{}}}}}}"
        );
        assert_eq!(outage_without("external.maps", &overlay)["bound"], bound, "{next}");
    }
}

#[test]
fn a_probe_makes_what_it_asks_critical() {
    for probe in ["readiness", "liveness", "startup"] {
        for asked in ["external.maps", "external.atlas"] {
            let overlay = format!(
                "services:
  web:
    probes: {{{probe}: {{http: /health, asks: [{asked}]}}}}
    needs: {{external.maps: {{timeout: 1s, fallback: external.atlas}}, external.atlas: {{timeout: 1s}}}}"
            );
            let figure = outage_without(asked, &overlay);
            assert_eq!(figure["verdict"], "fails");
            assert!(
                figure
                    .to_string()
                    .contains(&format!("the {probe} probe checks {asked}")),
                "{figure:#}"
            );
        }
    }
}

#[test]
fn a_probe_passes_only_some_time_after_the_dependency_is_back() {
    // The database takes 120 s. A period is 10 s, the back-off 130 s and a start 30 s.
    for (probe, worst) in [("readiness", 130.), ("liveness", 290.)] {
        let overlay = format!("services: {{web: {{probes: {{{probe}: {{http: /health, asks: [postgres.pair]}}}}}}}}");
        assert_eq!(
            best_and_worst(&outage(&overlay, "postgres-host", "services.web")).1,
            worst
        );
    }
}

#[test]
fn a_switch_does_not_help_if_it_needs_what_is_down() {
    for (fields, bound) in [
        ("on: flags set", "known"),
        ("on: flags set, livesIn: services.web", "known"),
        ("on: flags set, livesIn: external.maps", "unbounded"),
        ("on: 'curl $MAPS_URL'", "unbounded"),
    ] {
        let overlay = format!(
            "objectives: {{availability: 99.9%}}
services: {{web: {{needs: {{external.maps: {{without: switches.plain}}}}}}}}
switches: {{plain: {{does: no maps, when: maps fail, off: flags unset, check: flags get, takes: 5s, {fields}}}}}"
        );
        assert_eq!(outage_without("external.maps", &overlay)["bound"], bound, "{fields}");
    }
}

#[test]
fn a_job_waits_for_its_database() {
    let overlay = format!("services: {{sweep: {{{IMAGE}, schedule: '0 3 * * *', needs: {{postgres.pair: {{}}}}}}}}");
    assert_eq!(
        best_and_worst(&outage(&overlay, "postgres-host", "services.sweep")),
        (60., 120.)
    );
}

#[test]
fn a_caller_shows_each_lost_need() {
    let overlay = "services: {web: {needs: {external.maps: {}, external.atlas: {}}}}
external: {maps: {region: eu-north-1}, atlas: {region: eu-north-1, critical: true}}";
    let figure = outage(overlay, "region-loss", "services.web").to_string();
    assert!(
        figure.contains("external.maps is in") && figure.contains("external.atlas is in"),
        "{figure}"
    );
}

#[test]
fn a_loss_has_the_figures_of_its_scenario() {
    let shell = Shell::with_overlay(KIOSK, "services: {web: {needs: {postgres.pair: {}}}}");
    let table = assess_json(&shell, "");
    for (scenario, flag) in [
        ("zone-loss", LOSE_ZONE),
        ("node-loss", "--lose node=eu-north-1a"),
        ("region-loss", "--lose region=eu-north-1"),
    ] {
        let answer = assess_json(&shell, flag);
        for item in ["services.web", "postgres.pair", "postgres.solo"] {
            let found = list(&answer["state"]["rows"])
                .iter()
                .find(|row| list(&row["items"]).contains(&item.into()));
            let steps = |row: &Value| ["outage", "loss"].map(|name| row[name]["steps"].clone());
            assert_eq!(
                found.map(steps),
                Some(steps(row(&table, scenario, "rows", item))),
                "{item} in {scenario}"
            );
        }
        let said = shell.run(&format!("assess b.yaml o.yaml {flag}"));
        assert!(
            said.out.lines().next().unwrap().contains("postgres.solo"),
            "{}",
            said.out
        );
        assert!(said.out.lines().all(|line| line.chars().count() <= 100), "{}", said.out);
        said.exits(1);
    }
}

#[test]
fn a_loss_passes_only_within_the_targets() {
    for (rto, status, text) in [
        ("2h", 0, "Everything keeps running or fails over automatically"),
        ("90s", 1, "Misses an objective: postgres.pair"),
    ] {
        let shell = Shell::with_overlay(KIOSK, &format!("postgres: {{solo: null}}\nobjectives: {{rto: {rto}}}"));
        shell
            .run(&format!("assess b.yaml o.yaml {LOSE_ZONE}"))
            .exits(status)
            .prints(text);
    }
}

#[test]
fn a_single_pod_is_never_counted_as_one_of_one() {
    let shell = Shell::with_overlay(KIOSK, "postgres: {solo: null}\nservices: {web: {replicas: {min: 1}}}");
    let steps = shell.run("assess b.yaml o.yaml --explain process-crash --format markdown");
    steps
        .prints("services.web loses its only pod, so the outage lasts until a new pod is ready.")
        .lacks("of 1 ");
    shell
        .run(&format!("assess b.yaml o.yaml {LOSE_ZONE} --format json"))
        .lacks("of 1 pods");
    shell
        .run("assess b.yaml o.yaml --load 1x --format json")
        .prints("its only pod is running")
        .lacks("of 1 pods");
    let shell = Shell::with_overlay(KIOSK, "objectives: {rto: 1s}");
    shell
        .run("assess b.yaml o.yaml --solve node-loss")
        .prints("kiosk: 1 failure scenario misses the objectives")
        .prints("[FAIL] Node loss. The outage for postgres.pair is")
        .prints("[UNKNOWN] Node loss. The outage for postgres.solo is");
}

#[test]
fn a_loss_assumes_room_like_the_table() {
    let shell = Shell::with_overlay(KIOSK, "postgres: {solo: null}\nservices: {web: {spread: {zone: none}}}");
    shell
        .run(&format!("assess b.yaml o.yaml {LOSE_ZONE}"))
        .exits(0)
        .prints("Assumed: the nodes of eu-north-1");
}

#[test]
fn a_limit_that_the_loss_breaks_does_not_pass() {
    let overlay = "postgres: {solo: null}\nregions: {eu-north-1: {nodes: {count: 3, cpu: '2', memory: 8Gi}}}";
    let said = Shell::with_overlay(KIOSK, overlay).run(&format!("assess b.yaml o.yaml {LOSE_ZONE}"));
    said.exits(1).prints("First to break: CPU of the nodes");
}

#[test]
fn a_row_has_no_bound_where_a_limit_breaks() {
    // Six pods open 60 connections at the declared load, and twelve open 120. Eight more are reserved.
    for (connections, cores, bounds) in [
        (128, 4, ["known", "known"]),
        (127, 4, ["known", "unbounded"]),
        (128, 3, ["known", "unbounded"]),
        (67, 4, ["unbounded", "unbounded"]),
    ] {
        let overlay = format!(
            "regions: {{eu-north-1: {{nodes: {{count: 3, cpu: '{cores}', memory: 64Gi}}}}}}
postgres: {{pair: {{parameters: {{max_connections: {connections}}}}}}}
services:
  web:
    replicas: {{max: 12}}
    autoscale: {{cpu: 60%}}
    load: {{base: 600/s, perPod: 100/s}}
    needs: {{postgres.pair: {{poolSize: 10}}}}"
        );
        let found = ["zone-loss", "overload"].map(|id| outage(&overlay, id, "services.web")["bound"].take());
        assert_eq!(found, bounds, "{connections} connections, {cores} cores");
    }
}

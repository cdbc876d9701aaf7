//! Cloud Run, Memorystore, the global load balancer and Cloud Monitoring.

use serde_json::Value;

use crate::support::Shell;

const RELAY: &str = include_str!("../../blueprints/websocket-relay.yaml");
const STANDBY: &str = include_str!("../conformance/blueprints/google-standby.yaml");

/// The worst outage of the services in a scenario.
fn outage(shell: &Shell, scenario: &str) -> Value {
    let times: Value = serde_json::from_str(&shell.read("out/recovery-times.json")).unwrap();
    let mut all = times["times"].as_array().unwrap().iter();
    all.rfind(|entry| entry["scenario"] == scenario && entry["hits"] == "services")
        .unwrap()["outage"]
        .clone()
}

#[test]
fn the_tree_names_no_program_that_the_system_lacks() {
    let shell = Shell::with_overlay(RELAY, "").render();
    let files = shell.files("out");
    assert!(files.len() > 40);
    for file in files
        .iter()
        .map(|file| file.trim_start_matches("out/"))
        .filter(|file| !file.starts_with('.'))
    {
        let text = shell.read(&format!("out/{file}"));
        for word in [
            "kubectl",
            "Route 53",
            "Alertmanager",
            "promtool",
            "Grafana",
            "Patroni",
            "chaos/",
        ] {
            assert!(!text.contains(word), "{file} names {word}");
        }
    }
}

#[test]
fn a_service_gets_its_limits_and_the_addresses_of_its_needs() {
    let shell = Shell::with_overlay(RELAY, "").render();
    let texts = [
        "timeout = \"3600s\"",
        "max_instance_request_concurrency = 250",
        "lookup(var.min_instances, \"relay\", 2)",
        "max_instance_count = 100",
        "path = \"/ready\"",
        "name = \"BUS_HOST\" value = google_redis_instance.bus.host",
        "name = \"OPENAI_BREAKER_OPEN_MS\" value = \"60000\"",
        "secret = \"openai-api-key\"",
        "secret = google_secret_manager_secret.bus_password.secret_id",
    ];
    shell.assert_contains("out/europe-west1/terraform/service-relay.tf", &texts);
    shell.assert_contains(
        "out/europe-west1/terraform/memorystore.tf",
        &["tier = \"STANDARD_HA\"", "SERVER_AUTHENTICATION"],
    );
}

#[test]
fn internal_services_urls_and_buckets_come_with_their_rights() {
    let texts = [
        "role = \"roles/run.invoker\"",
        "name = \"PRICES\" value = \"https://shop-prices-${data.google_project.this.number}.europe-west1.run.app\"",
        "secret = google_secret_manager_secret.sessions_url.secret_id",
        "projects/_/buckets/shop-images/objects/",
        "value = \"say \\\"$${name}\\\" and $(this)\"",
    ];
    let shell = Shell::with_overlay(STANDBY, "").render();
    shell.assert_contains("out/europe-west1/terraform/service-api.tf", &texts);
    shell.assert_contains(
        "out/europe-west1/terraform/service-prices.tf",
        &["invoker_iam_disabled = false"],
    );
    // A bucket of one region must not keep the global root module from planning.
    shell.assert_contains("out/europe-west1/terraform/gcs.tf", &["name = \"shop-images\""]);
    shell.assert_contains(
        "out/global/terraform/gcs.tf",
        &["[\"EUROPE-WEST1\", \"EUROPE-WEST4\"]", "ASYNC_TURBO"],
    );
}

#[test]
fn the_backends_follow_the_strategy_and_the_lost_regions() {
    let backends = |overlay: &str, regions: &str| {
        Shell::with_overlay(RELAY, overlay).render().assert_contains(
            "out/global/terraform/balancer.tf",
            &[&format!("setunion([{regions}], var.activated)")],
        );
    };
    backends("", "\"us-central1\", \"europe-west1\"");
    backends("strategy: active-passive", "\"us-central1\"");
    backends(
        "regions: {us-central1: {lost: true}, europe-west1: {role: primary}}",
        "\"europe-west1\"",
    );
    let shell = Shell::with_overlay(RELAY, "strategy: pilot-light").render();
    shell.assert_contains(
        "out/europe-west1/terraform/service-relay.tf",
        &["lookup(var.min_instances, \"relay\", 0)"],
    );
    shell.assert_contains(
        "out/runbooks/region-us-central1.md",
        &["do not move by themselves", "activated = [\"europe-west1\"]"],
    );
}

#[test]
fn a_reserve_creates_nothing_until_it_is_activated() {
    let shell = Shell::with_overlay(RELAY, "").render();
    for file in ["service-relay", "memorystore", "exports"] {
        let text = shell.read(&format!("out/us-west1/terraform/{file}.tf"));
        // A role costs nothing, and Google blocks the id of a deleted one for weeks.
        let roles = text.matches("\nresource \"google_project_iam_custom_role").count();
        assert_eq!(
            text.matches("\nresource ").count() - roles,
            text.matches("var.active ? 1 : 0").count(),
            "{file}"
        );
        assert!(
            !shell
                .read(&format!("out/us-central1/terraform/{file}.tf"))
                .contains("var.active")
        );
    }
    shell.assert_contains(
        "out/runbooks/reserve-us-west1.md",
        &["active = true", "drained = [\"us-central1\", \"europe-west1\"]"],
    );
}

#[test]
fn exports_and_the_state_are_kept_as_long_as_declared() {
    let shell = Shell::with_overlay(RELAY, "").render();
    let texts = [
        "schedule = \"0 * * * *\"",
        "gs://agent-network-exports/agent-network/memorystore/bus/us-central1.rdb",
    ];
    shell.assert_contains("out/us-central1/terraform/exports.tf", &texts);
    let texts = [
        "time = 7 matches_prefix = [\"agent-network/memorystore/bus/\"]",
        "days_since_noncurrent_time = 90",
    ];
    shell.assert_contains("out/global/terraform/gcs.tf", &texts);
}

#[test]
fn every_alert_links_to_its_page_and_follows_its_override() {
    let shell = Shell::with_overlay(
        RELAY,
        "monitoring: {alerts: {RegionDown: {for: 7m}, RedisMemoryHigh: {enabled: false}}}",
    )
    .render();
    let text = shell.read("out/global/terraform/monitoring.tf");
    let links = text
        .split("https://runbooks.example.org/")
        .skip(1)
        .filter_map(|rest| rest.split('"').next());
    assert_eq!(
        links.clone().count(),
        text.matches("resource \"google_monitoring_alert_policy\"").count()
    );
    links.for_each(|name| assert!(shell.exists(&format!("out/runbooks/{name}/README.md")), "{name}"));
    assert!(text.contains("\"420s\"") && text.contains("DegradedModeOn") && !text.contains("RedisMemoryHigh"));
}

#[test]
fn only_a_readiness_probe_moves_the_clients_within_the_target() {
    // 3 × 10 s + 2 s, 2 min for the load balancer, and 30 s to start.
    assert_eq!(
        outage(&Shell::with_overlay(RELAY, "").render(), "region-loss")["seconds"],
        182
    );
    let by_hand = outage(
        &Shell::with_overlay(RELAY, "services: {relay: {probes: {readiness: null}}}").render(),
        "region-loss",
    );
    assert!(
        by_hand["seconds"].as_u64() > Some(900) && by_hand["bound"] == "known",
        "{by_hand}"
    );
    assert_eq!(
        outage(&Shell::with_overlay(RELAY, "").render(), "all-regions-loss")["bound"],
        "known"
    );
    assert_eq!(
        outage(
            &Shell::with_overlay(RELAY, "regions: {us-west1: null}").render(),
            "all-regions-loss"
        )["bound"],
        "unbounded"
    );
}

#[test]
fn a_region_without_named_zones_can_still_lose_one() {
    let times = Shell::with_overlay(RELAY, "").render().read("out/recovery-times.json");
    let store = times
        .lines()
        .find(|line| line.contains("zone-loss") && line.contains("redis.bus"))
        .unwrap();
    assert!(!store.contains("\"seconds\":0,"), "{store}");
}

#[test]
fn the_assessment_waits_as_long_as_the_rendered_alerts() {
    let shell = Shell::with_overlay(RELAY, "").render();
    let text = shell.read("out/global/terraform/monitoring.tf");
    for (alert, hold) in [
        ("ErrorBudgetBurn14x_", 60),
        ("PublicEndpointDown_", 60),
        ("RegionDown_", 120),
    ] {
        let policy = text.split("\nresource ").find(|block| block.contains(alert)).unwrap();
        assert!(
            policy.contains(&format!("= \"{hold}s\"")) && policy.contains("CRITICAL"),
            "{policy}"
        );
    }
}

#[test]
fn a_plan_says_that_the_balancer_should_need_no_help() {
    let shell = Shell::with_overlay(RELAY, "");
    shell
        .run("recover plan b.yaml --lost us-central1 --as ../up -o dr")
        .exits(2)
        .prints("not the name of a region");
    shell
        .run("recover plan b.yaml --lost us-central1 -o dr")
        .exits(0)
        .prints("by itself");
}

#[test]
fn beside_a_database_the_recovery_also_moves_cloud_run() {
    let shell = Shell::with_overlay(STANDBY, "postgres: {main: {manager: cloud-sql, endpoint: 10.0.0.5}}").render();
    shell
        .run("recover plan b.yaml o.yaml --lost europe-west1 -o dr")
        .exits(0);
    assert!(shell.read("dr/README.md").contains("remove-backend"));
    shell.assert_contains(
        "out/runbooks/google-region-europe-west1.md",
        &["active = true", "memorystore-sessions.md#import-an-export"],
    );
}

#[test]
fn without_a_project_nothing_is_rendered_for_google() {
    let overlay = "platform: null\nedge: null\nmonitoring: null";
    let shell = Shell::with_overlay(STANDBY, overlay);
    shell.run("render b.yaml o.yaml -o out").exits(0).prints("BP168");
    assert!(shell.files("out").iter().all(|file| !file.ends_with(".tf")));
}

#[test]
fn a_written_default_is_not_taken_for_a_setting_without_effect() {
    let defaults = "services: {relay: {security: {runAsUser: 10001, writable: [/tmp]}}}
redis: {bus: {ports: {sentinel: 26379}}}
dns: {records: {relay: {health: {path: /health/ready}}}}";
    Shell::with_overlay(RELAY, defaults)
        .run("validate b.yaml o.yaml")
        .exits(0);

    for setting in [
        "services: {relay: {security: {runAsUser: 1000}}}",
        "redis: {bus: {ports: {sentinel: 26380}}}",
        "dns: {records: {relay: {health: {path: /up}}}}",
    ] {
        Shell::with_overlay(RELAY, setting)
            .run("validate b.yaml o.yaml")
            .exits(1);
    }
}

#[test]
fn advice_is_tried_with_the_alerts_of_cloud_monitoring() {
    let row = |overlay: &str| {
        let report = Shell::with_overlay(RELAY, overlay)
            .run("assess b.yaml o.yaml --format json")
            .out;
        let report: Value = serde_json::from_str(&report).unwrap();
        let mut scenarios = report["scenarios"].as_array().unwrap().iter();
        scenarios.find(|scenario| scenario["id"] == "bad-deployment").unwrap()["rows"][0]["outage"].clone()
    };
    let advice = row("")["mends"]["gainsMost"].clone();
    assert_eq!(advice["field"], "monitoring.alerts.ErrorBudgetBurn14x.for");
    let followed = row("monitoring: {alerts: {ErrorBudgetBurn14x: {for: 30s}}}");
    assert_eq!(followed["worst"], advice["worst"]);
}

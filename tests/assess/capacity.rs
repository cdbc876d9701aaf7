//! Replicas and nodes that cannot carry the declared load.

use super::{assess_json, row};
use crate::support::Shell;

const BASE: &str = include_str!("region.yaml");
const POOLED_STANDBY: &str = include_str!("pooled_standby.yaml");
const NODES: &str = "regions: {us-east-1: &n {nodes: {count: 4, cpu: 4, memory: 16Gi}}, eu-west-1: *n}";

fn bound(shell: &Shell, scenario: &str, item: &str) -> serde_json::Value {
    row(&assess_json(shell, ""), scenario, "rows", item)["outage"]["bound"].clone()
}

fn with_billing(fields: &str) -> Shell {
    Shell::with_overlay(BASE, &format!("{NODES}\nservices: {{billing: {{{fields}}}}}"))
}

#[test]
fn a_pod_needs_its_room_on_one_node() {
    let scaled = "load: {base: 25/s, perPod: 10/s}, replicas: {min: 3, max: 9}, autoscale: {cpu: 60%}";
    let sized = |cpu| with_billing(&format!("{scaled}, resources: {{requests: {{cpu: {cpu}}}}}"));
    sized("2100m")
        .run("assess b.yaml o.yaml --load 2x")
        .exits(1)
        .prints("places for pods of billing");
    assert_eq!(bound(&sized("2100m"), "overload", "services.billing"), "unbounded");
    assert_eq!(bound(&sized("1900m"), "overload", "services.billing"), "known");
}

#[test]
fn too_few_replicas_do_not_carry_the_load_in_the_survivor() {
    for (base, expected) in [(20, "known"), (21, "unbounded")] {
        let shell = with_billing(&format!("load: {{base: {base}/s, perPod: 10/s}}, replicas: {{min: 2}}"));
        assert_eq!(bound(&shell, "region-loss", "services.billing"), expected);
    }
}

#[test]
fn cloud_run_scales_only_to_its_maximum() {
    let shell =
        with_billing("platform: cloud-run, needs: null, load: {base: 9/s, perPod: 9/s}, replicas: {min: 1, max: 2}");
    shell
        .run("assess b.yaml o.yaml --load 3x")
        .exits(1)
        .prints("First to break: pods of billing");
}

#[test]
fn an_init_container_needs_room() {
    for (cpu, expected) in [(1, "known"), (5, "unbounded")] {
        let init = format!("{{name: i, image: busybox, resources: {{requests: {{cpu: {cpu}}}}}}}");
        let service = format!("selector: {{app: x}}, adopted: {{pod: {{initContainers: [{init}]}}}}");
        let overlay = format!("{NODES}\nplatform: {{sharedNamespace: true}}\nservices: {{billing: {{{service}}}}}");
        assert_eq!(
            bound(&Shell::with_overlay(BASE, &overlay), "zone-loss", "services.billing"),
            expected
        );
    }
}

#[test]
fn standby_pods_are_clients_of_the_primary_pool() {
    // Each region opens 200 connections, and the three pools of the primary region take all 400.
    for (clients, expected) in [(134, "known"), (133, "unbounded")] {
        let pools = format!("postgres: {{main: {{pool: {{clients: {clients}}}}}}}");
        let shell = Shell::with_overlay(POOLED_STANDBY, &pools);
        assert_eq!(bound(&shell, "node-loss", "services.api"), expected, "{clients}");
        assert_eq!(bound(&shell, "node-loss", "postgres.main"), "known", "{clients}");
    }
}

#[test]
fn standby_pods_without_a_way_to_the_pool_use_up_max_connections() {
    let shell = Shell::with_overlay(POOLED_STANDBY, "postgres: {main: {crossRegion: {poolEndpoints: null}}}");
    assert_eq!(bound(&shell, "node-loss", "postgres.main"), "unbounded");
    // After a promotion they use the pool of their own region.
    shell
        .run("assess b.yaml o.yaml --explain region-loss")
        .prints("postgres.main")
        .lacks("the limit on the connections of main is exceeded");
}

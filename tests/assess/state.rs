//! `--lose` and `--load`. `tests/conformance/scheduler` compares the pods with the real scheduler.

use hagen::blueprint::units::{Bytes, Cpu};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{LARGE, assess_json, list, row};
use crate::support::Shell;

const MINIMAL: &str = include_str!("../conformance/blueprints/patroni-minimal.yaml");
const HOSTS: &str = include_str!("../../blueprints/loopback-hosts.yaml");
const SENTINEL: &str = include_str!("../../examples/redis-sentinel-kubernetes/blueprint.yaml");

fn state(shell: &Shell, flags: &str) -> Value {
    assess_json(shell, flags)["state"].take()
}

fn find_by_name<'a>(all: &'a Value, name: &str) -> &'a Value {
    list(all)
        .iter()
        .find(|it| it["name"] == name)
        .unwrap_or_else(|| panic!("no {name} in {all}"))
}

fn bounds(count: &Value) -> [u64; 2] {
    ["least", "most"].map(|key| count[key].as_u64().unwrap_or_else(|| panic!("{count}")))
}

fn part(state: &Value, name: &str, count: &str) -> [u64; 2] {
    bounds(&find_by_name(&state["regions"][0]["parts"], name)[count])
}

fn item<'a>(state: &'a Value, name: &str) -> &'a Value {
    find_by_name(&state["regions"][0]["items"], name)
}

/// Services with one core a pod, on nodes in the zones a, b and c.
fn services(count: u32, cores: u32, services: &[(&str, &str)]) -> Shell {
    let mut text = format!(
        "apiVersion: hagen.dev/v1\nkind: Blueprint\nmetadata: {{name: t}}\n\
         objectives: {{rto: 1h, tiers: {{high: {{rto: 10m}}}}}}\n\
         regions: {{home: {{role: primary, zones: [a, b, c], nodes: {{count: {count}, cpu: '{cores}', memory: \
         8Gi}}}}}}\nservices:\n"
    );
    let image = MINIMAL.lines().find(|line| line.contains("image:")).unwrap();
    for (name, fields) in services {
        text += &format!("  {name}: {{{image}, port: 80, resources: {{requests: {{cpu: '1'}}}}, {fields}}}\n");
    }
    Shell::with_overlay(&text, "")
}

#[test]
fn the_large_blueprint_survives_one_zone_and_not_two() {
    let shell = Shell::with_overlay(LARGE, "regions: {us-east-1: {nodes: null}}");
    let one = state(&shell, "--lose zone=us-east-1a");
    assert_eq!(part(&one, "services.l09-gateway", "left"), [3, 4]);
    assert_eq!(part(&one, "postgres.main", "running"), [2, 2]);
    assert_eq!(part(&one, "postgres.main", "headroom"), [0, 0]);
    assert_eq!(part(&one, "redis.sessions shard 1", "headroom"), [1, 1]);
    let unknown = json!({"least": null, "most": null, "source": "regions.us-east-1.nodes is not set"});
    assert_eq!(one["regions"][0]["unplaced"], unknown);
    shell
        .run("assess b.yaml --lose zone=us-east-1a")
        .exits(0)
        .prints("2 in us-east-1b, 1 in us-east-1c");
    let two = shell.run("assess b.yaml --lose zone=us-east-1a --lose zone=us-east-1b --format markdown");
    two.exits(1).prints("1 of 3 etcd members").prints("| STOPS |");
}

#[test]
fn only_the_loss_of_the_writing_region_needs_people() {
    let shell = Shell::with_overlay(LARGE, "");
    shell.run("assess b.yaml --lose region=eu-west-1").exits(0);
    let lost = state(&shell, "--lose region=us-east-1");
    assert_eq!(item(&lost, "postgres.main")["outcome"], "fails");
    let abroad = |name| &find_by_name(&lost["regions"][1]["items"], name)["outcome"];
    assert_eq!(
        [abroad("services.l10-interface"), abroad("services.l04-model-gateway")],
        ["fails", "holds"]
    );
    let fixed = Shell::with_overlay(LARGE, "dns: {records: {api: {failover: none}}}");
    fixed
        .run("assess b.yaml o.yaml --lose region=eu-west-1")
        .exits(1)
        .prints("dns.records.api");
}

#[test]
fn a_wrong_question_gets_the_right_ones() {
    let shell = Shell::with_overlay(HOSTS, "");
    for (flags, message) in [
        ("--lose zone=rack-d", "rack-a, rack-b, rack-c"),
        ("--lose region=away", "has home"),
        ("--lose host=etcd", "etcd-1, etcd-2"),
        ("--lose node=rack-a", "has none"),
        ("--lose rack-a", "zone=NAME"),
        ("--load 0x", "such as 10x"),
        ("--load NaN", "such as 10x"),
        ("--load 1.234", "such as 10x"),
    ] {
        let result = shell.run(&format!("assess b.yaml {flags}"));
        assert!(result.err.contains(message), "{flags}: {}", result.err);
        result.exits(2);
    }
}

#[test]
fn postgres_follows_its_quorum_and_its_replication() {
    let outcome = |base, fields: &str, flags| {
        let shell = Shell::with_overlay(base, &format!("postgres: {{main: {{{fields}}}}}"));
        item(&state(&shell, flags), "postgres.main")["outcome"].clone()
    };
    let etcd = "--lose host=etcd-1 --lose host=etcd-2";
    let zones = "--lose zone=zone-a --lose zone=zone-b";
    assert_eq!(outcome(HOSTS, "failover: {failsafe: true}", etcd), "holds");
    assert_eq!(outcome(HOSTS, "failover: {failsafe: false}", etcd), "fails");
    assert_eq!(outcome(MINIMAL, "replication: asynchronous", zones), "holds");
    assert_eq!(outcome(MINIMAL, "replication: synchronous", zones), "may-fail");
    assert_eq!(outcome(MINIMAL, "replication: synchronous-strict", zones), "fails");

    let two_standbys = "manager: cloudnative-pg, replication: synchronous-strict, synchronousNodes: 2";
    assert_eq!(outcome(MINIMAL, two_standbys, "--lose zone=zone-a"), "fails");
}

#[test]
fn a_service_on_another_platform_stops_with_its_database() {
    let shell = Shell::with_overlay(
        HOSTS,
        "services: {web: {platform: cloud-run, port: 80, needs: {postgres.main: {}}}}",
    );
    assert_eq!(
        item(&state(&shell, "--lose zone=rack-a"), "services.web")["outcome"],
        "fails"
    );
    assert_eq!(
        item(&state(&shell, "--lose zone=rack-b"), "services.web")["outcome"],
        "unknown"
    );
}

#[test]
fn sentinels_may_promote_any_replica_but_need_a_majority() {
    let shell = Shell::with_overlay(SENTINEL, "regions: {home: {zones: [a, b, c]}}");
    let one = state(&shell, "--lose zone=a");
    let primaries: Vec<_> = list(&item(&one, "redis.pages")["primaries"])
        .iter()
        .map(|it| bounds(&it["count"]))
        .collect();
    assert_eq!(primaries, [[0, 1], [0, 1]]);
    shell
        .run("assess b.yaml o.yaml --lose zone=a --lose zone=b")
        .exits(1)
        .prints("it needs redis.pages");
    shell
        .run("assess b.yaml o.yaml --lose zone=b --lose zone=c")
        .prints("the routers need a majority of the sentinels");

    // Without a router, the primary serves if an earlier failover has not moved it into a lost zone.
    shell.edit("b.yaml", ", env: REDIS_URL", "");
    shell
        .run("assess b.yaml o.yaml --lose zone=b --lose zone=c")
        .exits(1)
        .prints("May stop: redis.pages");
}

#[test]
fn replacements_need_room_on_the_nodes_that_are_left() {
    for (nodes, cores, loss, unplaced) in [
        (3, 2, "zone=a", 2),
        (3, 3, "zone=a", 0),
        (3, 2, "node=a", 2),
        (6, 2, "node=a", 0),
    ] {
        let state = state(
            &services(nodes, cores, &[("api", "replicas: {min: 6}")]),
            &format!("--lose {loss}"),
        );
        assert_eq!(
            part(&state, "services.api", "unplaced"),
            [unplaced; 2],
            "{nodes} × {cores}, {loss}"
        );
    }
    let small = services(3, 1, &[("api", "replicas: {min: 6}")]);
    small.run("assess b.yaml --lose zone=a").prints("even without a loss");
}

#[test]
fn an_evicted_service_stops_callers_without_a_fallback() {
    let after = |need: &str| {
        let api = format!("tier: high, replicas: {{min: 6}}, needs: {{services.batch: {{{need}}}}}");
        let all = [
            ("api", api.as_str()),
            ("batch", "replicas: {min: 3}"),
            ("spare", "tier: high, replicas: {min: 2}"),
        ];
        state(&services(3, 4, &all), "--lose zone=a")
    };
    let alone = after("");
    assert_eq!(
        [
            part(&alone, "services.api", "running"),
            part(&alone, "services.batch", "running")
        ],
        [[6, 6], [0, 0]]
    );
    assert_eq!(item(&alone, "services.api")["because"], "it needs services.batch");
    assert_eq!(
        item(&after("fallback: services.spare"), "services.api")["outcome"],
        "holds"
    );
}

#[test]
fn a_scenario_has_no_bound_if_the_needed_pods_find_no_place() {
    for (cores, is_short) in [(2, true), (3, false)] {
        let shell = services(
            3,
            cores,
            &[("api", "replicas: {min: 6}, load: {base: 600/s, perPod: 100/s}")],
        );
        let all = assess_json(&shell, "");
        for scenario in ["zone-loss", "node-loss"] {
            let outage = row(&all, scenario, "rows", "services.api")["outage"].to_string();
            assert_eq!(
                [
                    outage.contains("unbounded"),
                    outage.contains("do not fit on `regions.home.nodes`")
                ],
                [is_short; 2],
                "{outage}"
            );
        }
    }
}

const LOADED: &str = "regions: {home: {nodes: {count: 3, cpu: '8', memory: 32Gi}}}
services:
  api:
    replicas: {min: 3, max: 40}
    autoscale: {cpu: 60%}
    resources: {requests: {cpu: '1'}}
    load: {base: 200/s, perPod: 100/s}
    needs: {postgres.main: {poolSize: 50}}
postgres: {main: {data: {walPerHour: 3600MiB, replayThroughput: 12MiB/s}}}";

#[test]
fn limits_come_in_the_order_in_which_they_break() {
    let shell = Shell::with_overlay(MINIMAL, LOADED);
    let factors = |flags| -> Value {
        list(&state(&shell, flags)["limits"])
            .iter()
            .map(|it| json!([it["field"], it["factor"]["least"]]))
            .collect()
    };
    // The stores request 1.8 of 24 cores, and each 1x needs two pods with 50 of the 1,500 clients each.
    let expected = json!([
        ["regions.home.nodes", 11.0],
        ["postgres.main.data.replayThroughput", 12.0],
        ["postgres.main.pool.clients", 15.0],
        ["services.api.replicas.max", 20.0],
        ["regions.home.nodes", null],
        ["postgres.main.parameters.max_connections", null],
    ]);
    assert_eq!(factors("--load 10x"), expected);
    assert_eq!(
        factors("--load 10x --lose zone=zone-a")[0],
        json!(["regions.home.nodes", 7.0])
    );
    shell.run("assess b.yaml o.yaml --load 11x").exits(0);
    shell
        .run("assess b.yaml o.yaml --load 11.01x")
        .exits(1)
        .prints("First to break: CPU of the nodes, above 11x");
    let unknown = shell.run("assess b.yaml --load 1000000x");
    unknown
        .exits(1)
        .prints("`services.api.load` is not set")
        .prints("poolSize` is not set")
        .prints("Unknown limits: 5 of 6");
}

#[test]
fn every_number_has_a_source() {
    fn count_sourced(value: &Value) -> usize {
        let Some(fields) = value.as_object() else {
            return list(value).iter().map(count_sourced).sum();
        };
        let has_number = fields.values().any(Value::is_number);
        assert!(
            !has_number || value["source"].as_str().is_some_and(|it| !it.is_empty()),
            "{value}"
        );
        usize::from(has_number) + fields.values().map(count_sourced).sum::<usize>()
    }
    let schema = serde_json::from_str(&Shell::new().run("schema --assessment").out).unwrap();
    let schema = jsonschema::validator_for(&schema).unwrap();
    for (base, overlay, zone) in [
        (LARGE, "", "us-east-1a"),
        (HOSTS, "", "rack-a"),
        (MINIMAL, LOADED, "zone-a"),
    ] {
        let all = assess_json(
            &Shell::with_overlay(base, overlay),
            &format!("--lose zone={zone} --load 10x"),
        );
        assert!(count_sourced(&all["state"]) > 20);
        schema.validate(&all).unwrap();
    }
}

#[test]
fn the_requests_are_those_of_the_rendered_pods() {
    for (base, region) in [(LARGE, "us-east-1"), (MINIMAL, "home"), (SENTINEL, "home")] {
        let shell = Shell::with_overlay(base, "");
        shell.run("render b.yaml -o out").exits(0);
        let state = state(&shell, "--load 1x");
        let parts = list(&state["regions"][0]["parts"]);
        // Istio makes the pods of the proxies.
        let proxies = 3 * parts
            .iter()
            .filter(|it| it["name"].as_str().unwrap().starts_with("edge."))
            .count() as u64;
        let mut cpu = proxies * 100;
        let mut memory = proxies * (128 << 20);
        for file in shell
            .files(&format!("out/{region}/kubernetes"))
            .iter()
            .filter(|file| file.ends_with(".yaml"))
        {
            let text = shell.read(file);
            let all: Vec<_> = serde_yaml::Deserializer::from_str(&text)
                .map(|it| Value::deserialize(it).unwrap())
                .collect();
            let scaled = all.iter().find_map(|it| it["spec"]["minReplicas"].as_u64());
            for spec in all.iter().filter(|it| it["kind"] != "Job").map(|it| &it["spec"]) {
                for container in list(&spec["template"]["spec"]["containers"]) {
                    let pods = spec["replicas"].as_u64().or(scaled).unwrap();
                    let request = |key: &str| container["resources"]["requests"][key].as_str().unwrap();
                    cpu += pods * request("cpu").parse::<Cpu>().unwrap().millis();
                    memory += pods * request("memory").parse::<Bytes>().unwrap().get();
                }
            }
        }
        let needed = ["CPU of the nodes", "memory of the nodes"]
            .map(|it| bounds(&find_by_name(&state["limits"], it)["needed"])[0]);
        assert_eq!(needed, [cpu, memory], "{region}");
    }
}

//! The volumes, the placement and the probes of pods, written and imported.

use serde_json::Value;

use super::{MEASURED, assess_json, best_and_worst, list, row, step};
use crate::support::Shell;

const BASE: &str = "apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: press}
objectives: {rto: 4h, rpo: 2h}
regions:
  home: {role: primary, zones: [a, b, c], nodes: {count: 6, cpu: '8', memory: 32Gi}}
  away: {role: secondary, zones: [v, w, x]}
strategy: pilot-light
platform: {sharedNamespace: true}
services:
  app: {port: 8080, replicas: {min: 1}, selector: {app: app}, adopted: {image: 'example.com/app:1', service: {}}}
operations: {decision: {regionFailover: 5m, restore: 5m}}
assessment: {constants: {notice: {worst: 5m, basis: measured, date: 2026-12-01}}}
";
const CLAIM: &str = "adopted: {pod: {volumes: [{name: v, persistentVolumeClaim: {claimName: files}}]}}";
const STATEFUL: &str = "adopted: {kind: StatefulSet, spec: {volumeClaimTemplates: \
    [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], storageClassName: gp3}}]}}";

fn shell(app: &str, rest: &str) -> Shell {
    Shell::with_overlay(BASE, &format!("services: {{app: {{{app}}}}}\n{rest}"))
}

fn assess(app: &str, rest: &str) -> Value {
    assess_json(&shell(app, rest), "")
}

fn outage<'a>(all: &'a Value, scenario: &str) -> &'a Value {
    &row(all, scenario, "rows", "services.app")["outage"]
}

/// The verdicts on the `outage` or the `loss` for a lost node, zone and region.
fn verdicts(all: &Value, figure: &str) -> String {
    let verdict = |scenario| {
        row(all, scenario, "rows", "services.app")[figure]["verdict"]
            .as_str()
            .unwrap_or("none")
    };
    ["node-loss", "zone-loss", "region-loss"].map(verdict).join(" ")
}

#[test]
fn a_claim_survives_what_is_smaller_than_its_scope() {
    let restore = format!("assessment: {{constants: {{volume-restore: {{worst: 20m, {MEASURED}}}}}}}");
    for (claim, expected) in [
        ("", "unknown unknown fails"),
        ("accessMode: ReadWriteMany", "holds unknown fails"),
        ("scope: node", "fails fails fails"),
        ("scope: zone", "holds fails fails"),
        ("scope: region", "holds holds fails"),
        ("scope: global", "holds holds holds"),
        ("scope: zone, backup: {maxAge: 1h}", "holds holds fails"),
        ("scope: zone, backup: {maxAge: 1h, region: away}", "holds holds holds"),
    ] {
        let all = assess(CLAIM, &format!("claims: {{files: {{{claim}}}}}\n{restore}"));
        assert_eq!(
            [verdicts(&all, "outage"), verdicts(&all, "loss")],
            [expected; 2],
            "{claim}"
        );
        let damaged = &row(&all, "data-corruption", "rows", "services.app")["loss"];
        assert_eq!(damaged["verdict"] == "holds", claim.contains("backup"), "{claim}");
    }
    let scratch = assess(CLAIM, "claims: {files: {scope: zone, scratch: true}}");
    assert_eq!(
        [verdicts(&scratch, "outage"), verdicts(&scratch, "loss")],
        ["holds holds holds", "none none none"]
    );
}

#[test]
fn only_an_isolated_backup_of_a_claim_survives_the_account() {
    for (isolated, bound) in [(false, "unbounded"), (true, "known")] {
        let all = assess(
            CLAIM,
            &format!("claims: {{files: {{backup: {{maxAge: 1h, isolated: {isolated}}}}}}}"),
        );
        assert_eq!(
            row(&all, "account-loss", "rows", "services.app")["loss"]["bound"],
            bound
        );
    }
}

#[test]
fn all_pods_of_a_block_volume_wait_for_another_node_of_its_zone() {
    let app = format!("replicas: {{min: 3}}, {CLAIM}");
    let zonal = "claims: {files: {scope: zone}}";
    let all = assess(&app, zonal);
    assert_eq!(step(outage(&all, "node-loss"), "volume-detach")["role"], "decides");
    assert_eq!(outage(&all, "bad-deployment")["verdict"], "unknown");
    let alone = assess(&app, &format!("{zonal}\nregions: {{home: {{nodes: {{count: 3}}}}}}"));
    assert_eq!(
        [verdicts(&alone, "outage"), verdicts(&alone, "loss")],
        ["fails fails fails", "holds fails fails"]
    );
}

#[test]
fn the_pods_of_a_statefulset_return_with_their_volumes() {
    let time = format!("{{worst: 1m, {MEASURED}}}");
    let stated = format!("assessment: {{constants: {{provider-failover: {time}, provider-loss: {time}}}}}");
    let one = assess(STATEFUL, &stated);
    let three = format!("replicas: {{min: 3}}, {STATEFUL}");
    assert_eq!(verdicts(&one, "outage"), "holds fails fails");
    assert_eq!(step(outage(&one, "node-loss"), "intervention")["by"], "people");
    assert_eq!(verdicts(&assess(&three, ""), "outage"), "holds unknown fails");
    // A time says nothing about copies.
    assert_eq!(verdicts(&assess(&three, &stated), "loss"), "holds unknown fails");
}

#[test]
fn pods_return_only_to_the_nodes_that_they_select() {
    for (adopted, expected) in [
        ("pod: {nodeSelector: {kubernetes.io/os: linux}}", "holds holds holds"),
        (
            "pod: {nodeSelector: {topology.kubernetes.io/zone: b}}",
            "holds fails fails",
        ),
        ("pod: {nodeName: n1}", "fails fails fails"),
        ("pod: {nodeSelector: {pool: gpu}}", "unknown unknown unknown"),
        (
            "pod: {nodeSelector: {pool: gpu}}, eligibleNodes: {c: 2}",
            "holds fails unknown",
        ),
        (
            "pod: {nodeSelector: {pool: gpu}}, eligibleNodes: {a: 1, c: 1, x: 1}",
            "holds holds holds",
        ),
        ("kind: DaemonSet", "holds holds holds"),
    ] {
        assert_eq!(
            verdicts(&assess(&format!("adopted: {{{adopted}}}"), ""), "outage"),
            expected,
            "{adopted}"
        );
    }
    let job = "port: null, replicas: null, selector: null, schedule: '0 3 * * *', \
        adopted: {service: null, pod: {nodeName: n1, restartPolicy: Never}}";
    assert_eq!(verdicts(&assess(job, ""), "outage"), "fails fails fails");
}

#[test]
fn hard_rules_keep_replacements_out_in_the_table_and_in_the_state() {
    let term = "topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: app}}";
    let spread =
        |more| format!("topologySpreadConstraints: [{{maxSkew: 1, whenUnsatisfiable: DoNotSchedule, {term}{more}}}]");
    let apart = format!("requiredDuringSchedulingIgnoredDuringExecution: [{{{term}}}]");
    for (pod, running) in [
        (spread(""), 2),
        (spread(", nodeTaintsPolicy: Honor"), 3),
        (spread(", nodeTaintsPolicy: Honor, minDomains: 3"), 2),
        (format!("affinity: {{podAntiAffinity: {{{apart}}}}}"), 2),
        ("nodeSelector: {topology.kubernetes.io/zone: a}".to_owned(), 0),
    ] {
        let app = format!("replicas: {{min: 3}}, load: {{base: 3/s, perPod: 1/s}}, adopted: {{pod: {{{pod}}}}}");
        assert_eq!(
            outage(&assess(&app, ""), "zone-loss")["verdict"] == "holds",
            running == 3,
            "{pod}"
        );
        let state = assess_json(&shell(&app, ""), "--lose zone=a");
        let count = &state["state"]["regions"][0]["parts"][0]["running"];
        assert!(count["least"] == running && count["most"] == running, "{pod}: {count}");
    }
}

#[test]
fn the_adopted_toleration_decides_the_eviction() {
    let after = |toleration| assess(&format!("adopted: {{pod: {{tolerations: [{{{toleration}}}]}}}}"), "");
    let long = after("operator: Exists, effect: NoExecute, tolerationSeconds: 6000");
    assert_eq!(
        best_and_worst(step(outage(&long, "node-loss"), "toleration")),
        (6000.0, 6000.0)
    );
    assert_eq!(
        step(outage(&after("operator: Exists"), "node-loss"), "intervention")["by"],
        "people"
    );
}

#[test]
fn a_pod_that_is_killed_while_it_starts_never_returns() {
    let all = assess("start: 2m, probes: {liveness: {http: /, failures: 3}}", "");
    assert_eq!(verdicts(&all, "outage"), "fails fails fails");
    assert_eq!(verdicts(&assess("start: 10m", ""), "outage"), "holds holds holds");
}

#[test]
fn the_survivor_needs_room_for_the_whole_load() {
    let load = ", load: {base: 9/s, perPod: 1/s}";
    for (load, cores, verdict) in [(load, 3, "holds"), (load, 2, "fails"), ("", 2, "unknown")] {
        let app = format!("replicas: {{min: 9}}, resources: {{requests: {{cpu: '1'}}}}{load}");
        let all = assess(
            &app,
            &format!("regions: {{away: {{nodes: {{count: 3, cpu: '{cores}', memory: 8Gi}}}}}}"),
        );
        let outage = outage(&all, "region-loss");
        assert_eq!(outage["verdict"], verdict, "{outage:#}");
        let mut needs = list(&outage["steps"]).iter().flat_map(|step| list(&step["needs"]));
        assert_eq!(
            needs.any(|need| need["field"] == "regions.away.nodes.count"),
            verdict != "holds"
        );
    }
}

#[test]
fn import_reads_volumes_nodes_and_secrets() {
    let shell = Shell::with_overlay(include_str!("pods.yaml"), "");
    let text = shell.run("import b.yaml").out;
    for expected in [
        "pages: {scope: zone, zone: b, accessMode: ReadWriteOnce}",
        "data-index: {assumedScope: region, accessMode: ReadWriteOnce}",
        "eligibleNodes: {b: 1}",
        "needs: {services.index: {}, stores.wiki-store: {}}",
        "of Secret wiki)",
        "ConfigMap absent was not read",
    ] {
        assert!(text.contains(expected), "no `{expected}` in {text}");
    }
    assert!(!text.contains("hidden"), "{text}");
}

#[test]
fn a_managed_database_does_not_run_on_the_nodes() {
    let shop = include_str!("../../examples/shop/blueprint.yaml");
    let assess = |region: &str| {
        assess_json(
            &Shell::with_overlay(shop, &format!("regions: {{eu-central-1: {region}}}")),
            "",
        )
    };
    let all = assess("{nodes: {count: 1, cpu: 32, memory: 64Gi}}");
    assert_eq!(row(&all, "node-loss", "rows", "postgres.main")["loss"]["worst"], 0);
    let all = assess("{zones: [eu-central-1a]}");
    assert!(
        row(&all, "zone-loss", "rows", "postgres.main")
            .to_string()
            .contains("a zone that the blueprint does not list")
    );
}

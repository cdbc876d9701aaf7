//! Derivations that were made by hand from the formulas, term by term.

use super::*;
use crate::support::sample;

const DATABASE: &str = "postgres.main";
const REDIS: &str = "redis.sessions";
const GATEWAY: &str = "services.l09-gateway";

/// One row of the large blueprint with an overlay.
fn derive_row(overlay: &str, scenario: &str, item: &str) -> Value {
    row(
        &assess_json(&Shell::with_overlay(LARGE, overlay), &format!("--explain {scenario}")),
        scenario,
        "rows",
        item,
    )
    .clone()
}

fn assert_terms(figure: &Value, terms: &[(&str, f64, f64)]) {
    for (id, best, worst) in terms {
        assert_eq!(best_and_worst(step(figure, id)), (*best, *worst), "{id}");
    }
}

#[test]
fn a_lost_primary_is_lease_race_promotion_and_router() {
    let row = derive_row("", "postgres-host", DATABASE);
    assert_terms(
        &row["outage"],
        &[
            ("lease", 15., 20.),
            ("election", 0., 2.),
            ("promote", 0.1, 2.),
            ("router", 1., 5.),
        ],
    );
    assert_eq!(
        (best_and_worst(&row["outage"]), best_and_worst(&row["loss"])),
        ((16.1, 29.), (0., 0.))
    );
    let slow = "postgres: {main: {failover: {ttl: 30s, loopWait: 10s, retryTimeout: 10s}}}";
    let outage = &derive_row(slow, "network-partition", DATABASE)["outage"];
    assert_terms(outage, &[("lease", 20., 30.), ("demote", 0., 20.)]);
    assert_eq!(step(outage, "router")["start"], 34);
}

#[test]
fn a_zone_takes_as_long_as_its_slowest_part() {
    let outage = &derive_row("", "zone-loss", GATEWAY)["outage"];
    assert_terms(
        outage,
        &[
            ("node-detection", 0., 55.),
            ("lease", 15., 20.),
            ("node-timeout", 5., 10.3),
            ("balancer-check", 10., 25.),
        ],
    );
    assert_eq!(best_and_worst(outage), (16.1, 55.));
    assert_eq!(
        best_and_worst(&derive_row("platform: {kubernetes: {version: '1.31'}}", "zone-loss", GATEWAY)["outage"]).1,
        45.
    );
}

#[test]
fn the_loss_of_redis_has_a_bound_only_where_something_sets_one() {
    let row = derive_row("assessment: {constants: {redis-lag: null}}", "redis-primary", REDIS);
    assert_eq!(best_and_worst(&row["outage"]), (5.5, 14.3));
    assert_eq!(step(&row["outage"], "redis-refresh")["start"], 13.5);
    assert_eq!(row["loss"]["bound"], "unknown");
    let lossless = "redis: {sessions: {objectives: {rpo: 0s}}}\nassessment: {constants: {redis-lag: null}}";
    assert_eq!(derive_row(lossless, "redis-primary", REDIS)["loss"]["verdict"], "fails");
    let bounded =
        "redis: {sessions: {minReplicasToWrite: 1, replicasPerShard: 2}}\nassessment: {constants: {redis-lag: null}}";
    assert_eq!(
        best_and_worst(&derive_row(bounded, "zone-loss", REDIS)["loss"]),
        (0., 10.)
    );
    assert_eq!(
        best_and_worst(&derive_row("", "network-partition", REDIS)["loss"]),
        (0., 10.3)
    );
}

#[test]
fn a_region_is_page_response_decision_and_promotion_with_dns_beside_them() {
    // A team whose whole procedure is one script of a minute, and whose page takes 90 to 180 s.
    let mut overlay = "operations: {decision: {regionFailover: 2m}}
monitoring: {alerts: {RegionMonitoringDown: {for: 1m}, CrossRegionReplicationLag: {above: 60s}}}
assessment:
  constants:
"
    .to_owned();
    overlay += &format!("    page-delivery: {{best: 20s, worst: 50s, {MEASURED}}}\n");
    for id in "see.lost gitops.hold fence.try pg.replay pg.far pg.promote pg.clients svc.size edge.answers".split(' ') {
        overlay += &format!(
            "    step/{id}: {{worst: {}s, {MEASURED}}}\n",
            if id == "pg.promote" { 60 } else { 0 }
        );
    }
    let outage = &derive_row(&overlay, "region-loss", GATEWAY)["outage"];
    assert_eq!(step(outage, "respond")["start"], 180);
    assert_terms(
        outage,
        &[
            ("respond", 300., 300.),
            ("decide.lost", 120., 120.),
            ("pg.promote", 60., 60.),
            ("dns-check", 20., 36.),
            ("dns-ttl", 0., 60.),
        ],
    );
    assert_eq!(step(outage, "dns-ttl")["role"], "beside");
    assert_eq!(
        (best_and_worst(outage), list(&outage["guesses"]).len()),
        ((570., 660.), 0)
    );
    assert_eq!(
        derive_row(&overlay, "region-loss", DATABASE)["loss"]["condition"]["lagUnder"],
        300
    );
    let unwatched = "monitoring: {alerts: {CrossRegionReplicationLag: {enabled: false}}}";
    assert_eq!(
        derive_row(unwatched, "region-loss", DATABASE)["loss"]["verdict"],
        "unknown"
    );
}

#[test]
fn a_restore_from_a_daily_backup_is_mostly_replay() {
    let data = "data: {size: 100GB, restoreThroughput: 200MB/s, walPerHour: 3600MB, replayThroughput: 60MB/s}";
    let row = derive_row(
        &format!("postgres: {{main: {{backup: {{incremental: null}}, {data}}}}}"),
        "data-corruption",
        DATABASE,
    );
    assert_terms(
        &row["outage"],
        &[("copy", 500., 500.), ("replay", 0., 1440.), ("decide", 600., 600.)],
    );
    assert_terms(&row["loss"], &[("archive", 0., 60.), ("wal-upload", 0., 10.)]);
    let outage = &derive_row("postgres: {main: {data: {size: null}}}", "data-corruption", DATABASE)["outage"];
    assert_eq!(outage["verdict"], "unknown");
    assert_eq!(step(outage, "copy")["missing"][0], "postgres.main.data.size");
}

#[test]
fn pods_leave_by_their_probes_and_return_after_their_toleration() {
    let item = "services.l01-data-layer";
    let own = |text: &str| format!("services: {{l01-data-layer: {{{text}}}}}");
    let probes = own("probes: {readiness: {timeout: 1s}, liveness: {timeout: 1s}}, shutdown: {grace: 30s}");
    let outage = &derive_row(&probes, "process-hang", item)["outage"];
    assert_terms(
        outage,
        &[("readiness", 10., 16.), ("liveness", 20., 31.), ("grace", 0., 30.)],
    );
    assert_eq!(best_and_worst(outage), (10., 16.));
    let outage = &derive_row(&own("toleration: 300s"), "node-loss", item)["outage"];
    assert_eq!(
        (best_and_worst(outage).1, &step(outage, "start")["start"]),
        (55., &355.into())
    );
    let alone = own("toleration: 300s, replicas: {min: 1}");
    assert_eq!(
        best_and_worst(&derive_row(&alone, "node-loss", GATEWAY)["outage"]).1,
        385.
    );
}

#[test]
fn a_dependency_costs_a_timeout_with_a_fallback_and_has_no_bound_without() {
    let need = |text: &str| {
        format!(
            "external: {{claude: {{critical: true}}}}\nservices: {{l04-model-gateway: {{needs: {{external.claude: \
             {{{text}}}}}}}}}"
        )
    };
    let row = derive_row(&need(""), "dependency-loss", GATEWAY);
    assert_eq!(
        (best_and_worst(&row["outage"]), &row["degraded"]),
        ((0., 30.), &true.into())
    );
    let unbounded = need("timeout: null, perTry: null, retries: null");
    assert_eq!(
        derive_row(&unbounded, "dependency-loss", GATEWAY)["outage"]["verdict"],
        "unknown"
    );
    assert_eq!(
        derive_row(&need("fallback: null"), "dependency-loss", GATEWAY)["outage"]["bound"],
        "unbounded"
    );
}

#[test]
fn no_failover_in_pods_is_promised_without_the_clusters_dns() {
    let all = assess_json(&Shell::with_overlay(LARGE, ""), "");
    let node_loss = list(&all["scenarios"]).iter().find(|it| it["id"] == "node-loss");
    let second = list(&node_loss.unwrap()["second"]);
    for item in [DATABASE, REDIS] {
        let is_without_dns = |row: &&serde_json::Value| {
            row["fault"] == "the cluster's DNS is down, too" && list(&row["items"]).iter().any(|it| it == item)
        };
        let row = second.iter().find(is_without_dns).unwrap();
        assert_eq!(row["outage"]["bound"], "unbounded", "{item}");
    }
}

#[test]
fn a_quorum_survives_one_of_three_zones_and_neither_two_nor_one_of_two() {
    let all = assess_json(&Shell::with_overlay(LARGE, ""), "");
    for item in [DATABASE, REDIS, GATEWAY] {
        assert_eq!(row(&all, "zone-loss", "second", item)["outage"]["bound"], "unbounded");
    }
    // A lost account leaves nothing that could fail next.
    assert!(
        list(&all["scenarios"])
            .iter()
            .all(|it| list(&it["second"]).is_empty() == (it["id"] == "account-loss"))
    );
    let two = "regions: {us-east-1: {zones: [us-east-1a, us-east-1b]}}";
    assert!(
        step(&derive_row(two, "zone-loss", DATABASE)["outage"], "repair")["what"]
            .to_string()
            .contains("etcd has no quorum")
    );
}

#[test]
fn managed_services_have_their_published_times_or_none() {
    let base = format!(
        "apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {{name: managed}}
objectives: {{availability: 99.954%, rto: 15m, rpo: 5m}}
regions: {{home: {{role: primary, provider: gcp, zones: [a, b, c]}}}}
services:
  relay: {{platform: cloud-run, port: 80, exposure: public, route: {{host: relay.example.com}}, needs: {{redis.hub: \
         {{}}}}}}
postgres: {{main: {{manager: supabase, pointInTime: 7d}}, other: {{manager: rds}}}}
redis: {{hub: {{platform: memorystore, memory: 1Gi, use: pubsub}}}}
operations: {{contacts: {{first: {{respondWithin: 15m}}}}, escalation: [first], decision: {{restore: 1m}}}}
assessment: {{serviceLevels: {{dns: {{share: 100%, {MEASURED}}}}}}}
"
    );
    let all = assess_json(&Shell::with_overlay(&base, ""), "");
    let restore = row(&all, "data-corruption", "rows", DATABASE);
    // People use up the whole target, whatever the unknown restore takes.
    assert_eq!(
        [&restore["outage"]["bound"], &restore["outage"]["verdict"]],
        ["unknown", "fails"]
    );
    assert_eq!(best_and_worst(&restore["loss"]), (0., 120.));
    assert_eq!(
        row(&all, "bad-deployment", "rows", "services.relay")["outage"]["verdict"],
        "fails"
    );
    assert_eq!(
        best_and_worst(&row(&all, "postgres-host", "rows", "postgres.other")["outage"]),
        (60., 120.)
    );
    assert!(row(&all, "redis-primary", "rows", "redis.hub")["loss"].is_null());
    let relay = list(&all["availability"]).last().unwrap();
    assert_eq!(format!("{:.2}", relay["levels"]["percent"].as_f64().unwrap()), "99.84");
}

#[test]
fn what_a_real_failure_would_break_does_not_hold() {
    let unflushed = format!(
        "postgres: {{main: {{parameters: {{synchronous_commit: 'off'}}, objectives: {{rpo: 0s}}}}}}\n\
         assessment: {{constants: {{crash-recovery: {{worst: 5s, {MEASURED}}}}}}}"
    );
    let cases = [
        (
            "services: {l09-gateway: {start: 30m}}",
            "region-loss",
            "`services.l09-gateway.start`: 30m",
        ),
        (
            "services: {l09-gateway: {load: {base: 1000/s, perPod: 10/s}}}",
            "node-loss",
            "cannot carry `load.base` even when all of them run",
        ),
        (
            "postgres: {main: {members: 5}}",
            "zone-loss",
            "the standbys may lack the latest writes",
        ),
        (
            "regions: {eu-west-1: {zones: [eu-west-1a, eu-west-1b]}}",
            "zone-loss",
            "one zone of eu-west-1 is lost",
        ),
        (
            "regions: {us-east-1: {nodes: {count: 1, cpu: 90, memory: 900Gi}}}",
            "node-loss",
            "no instance is left",
        ),
        (
            "regions: {us-east-1: {nodes: {cpu: 100m}}}",
            "node-loss",
            "new pods do not fit",
        ),
        (&unflushed, "postgres-process", "commits are not on disk yet"),
    ];
    for (overlay, scenario, message) in sample(cases, 3) {
        Shell::with_overlay(LARGE, overlay)
            .run(&format!("assess b.yaml o.yaml --explain {scenario}"))
            .exits(1)
            .prints("FAIL")
            .prints(message);
    }
}

#[test]
fn a_region_without_a_standby_waits_for_its_restore() {
    let shell = Shell::with_overlay(
        include_str!("../../examples/data-on-hosts/blueprint.yaml"),
        "postgres: {main: {data: {size: 20Ti}}}",
    );
    let all = assess_json(&shell, "");
    let [region, restore] = ["region-loss", "data-corruption"].map(|id| &row(&all, id, "rows", DATABASE)["outage"]);
    assert!(best_and_worst(step(region, "pg.seed")).1 > best_and_worst(step(restore, "copy")).1);
    assert_eq!(region["verdict"], "fails");
}

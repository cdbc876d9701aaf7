//! The backups and standbys that recoveries need, and the figures that are no worst case.

use serde_json::{Value, json};

use super::{MEASURED, assess_json, best_and_worst, list, row, step};
use crate::support::Shell;

const PATRONI: &str = include_str!("../rules/base.yaml");
const STORES: &str = include_str!("stores.yaml");
const MAIN: &str = "postgres.main";

fn assess(base: &str, overlay: &str) -> Value {
    assess_json(&Shell::with_overlay(base, overlay), "")
}

/// The fields of a figure's needs with this status.
fn needs<'a>(figure: &'a Value, status: &str) -> Vec<&'a str> {
    let all = list(&figure["steps"]).iter().flat_map(|step| list(&step["needs"]));
    all.filter(|need| need["status"] == status)
        .map(|need| need["field"].as_str().unwrap())
        .collect()
}

#[test]
fn backups_must_outlast_the_time_to_notice() {
    let [early, late] = ["6d", "40d"].map(|time| assess(STORES, &format!("operations: {{noticeCorruption: {time}}}")));
    for (item, field) in [
        (MAIN, "backup.retention"),
        ("postgres.rds", "pointInTime"),
        ("redis.carts", "instance.snapshots"),
        ("storage.files", "versions"),
    ] {
        assert_eq!(
            row(&early, "data-corruption", "rows", item)["loss"]["verdict"],
            "holds",
            "{item}"
        );
        assert_eq!(
            needs(&row(&late, "data-corruption", "rows", item)["loss"], "lost"),
            [format!("{item}.{field}")]
        );
    }
    assert_eq!(
        row(&late, "data-corruption", "rows", MAIN)["outage"]["verdict"],
        "fails"
    );
    assert_eq!(row(&late, "zone-loss", "rows", MAIN)["outage"]["verdict"], "holds");
    assert_eq!(
        row(&late, "data-corruption", "rows", "postgres.aurora")["loss"]["verdict"],
        "unknown"
    );
}

#[test]
fn a_restore_needs_its_wal_and_room() {
    for (change, field) in [
        ("parameters: {archive_mode: 'off'}", "parameters.archive_mode"),
        (
            "parameters: {archive_command: 'wal-g wal-push %p'}",
            "parameters.archive_command",
        ),
        ("data: {size: 101Gi}", "storage.size"),
    ] {
        let all = assess(PATRONI, &format!("postgres: {{main: {{{change}}}}}"));
        assert_eq!(
            needs(&row(&all, "data-corruption", "rows", MAIN)["outage"], "lost"),
            [format!("{MAIN}.{field}")]
        );
    }
}

#[test]
fn a_single_member_is_restored_if_it_has_a_backup() {
    let all = assess(STORES, "");
    for (item, id) in [
        (MAIN, "copy"),
        ("postgres.rds", "provider-restore"),
        ("postgres.aurora", "aurora-replacement"),
        ("redis.carts", "provider-restore"),
    ] {
        let outage = &row(&all, "zone-loss", "rows", item)["outage"];
        assert_eq!(
            (&outage["verdict"], &step(outage, id)["role"]),
            (&json!("holds"), &json!("decides")),
            "{item}"
        );
    }
    let patroni = assess(PATRONI, "postgres: {main: {members: 1, replication: asynchronous}}");
    assert_eq!(row(&patroni, "zone-loss", "rows", MAIN)["outage"]["bound"], "known");
    let redis = assess(PATRONI, "redis: {sessions: {replicasPerShard: 0}}");
    assert_eq!(
        row(&redis, "zone-loss", "rows", "redis.sessions")["outage"]["bound"],
        "known"
    );
    for overlay in [
        "postgres: {main: {backup: null}}",
        "regions: {eu-west-1: {zones: [eu-west-1a]}}",
    ] {
        assert_eq!(
            row(&assess(STORES, overlay), "zone-loss", "rows", MAIN)["outage"]["bound"],
            "unbounded"
        );
    }
}

#[test]
fn a_fourth_member_in_three_zones_needs_a_second_confirmation() {
    let outage = |nodes: u32| {
        let overlay = format!("postgres: {{main: {{members: 4, replication: quorum, synchronousNodes: {nodes}}}}}");
        row(&assess(STORES, &overlay), "zone-loss", "rows", MAIN)["outage"].clone()
    };
    assert_eq!(needs(&outage(1), "lost"), ["postgres.main.synchronousNodes"]);
    assert_eq!(outage(2)["verdict"], "holds");
}

#[test]
fn a_promotion_needs_a_standby_that_keeps_up() {
    let [usual, slow, delayed] = [
        "",
        "data: {replayThroughput: 1MiB/s}",
        "parameters: {recovery_min_apply_delay: 3h}",
    ]
    .map(|change| assess(PATRONI, &format!("postgres: {{main: {{{change}}}}}")));
    for scenario in ["postgres-host", "zone-loss", "region-loss"] {
        let outage = &row(&slow, scenario, "rows", MAIN)["outage"];
        assert_eq!(
            needs(outage, "lost"),
            ["postgres.main.data.replayThroughput"],
            "{scenario}"
        );
    }
    for scenario in ["postgres-host", "region-loss"] {
        let worst = |all| best_and_worst(&row(all, scenario, "rows", MAIN)["outage"]).1;
        // 15 GiB at 60 MiB/s.
        assert_eq!((worst(&delayed) - worst(&usual)).round(), 256.0, "{scenario}");
    }
}

#[test]
fn the_loss_between_regions_is_a_measured_lag_or_a_condition() {
    let loss = |rpo: u32, more: &str| {
        let overlay = format!("objectives: {{scenarios: {{region-loss: {{rpo: {rpo}s}}}}}}\n{more}");
        row(&assess(PATRONI, &overlay), "region-loss", "rows", MAIN)["loss"].clone()
    };
    let measured = format!("assessment: {{constants: {{region-lag: {{worst: 8s, {MEASURED}}}}}}}");
    let silent = "monitoring: {alerts: {CrossRegionReplicationLag: {enabled: false}}}";
    for rpo in [180, 300] {
        let watched = loss(rpo, "");
        assert_eq!(
            (&watched["verdict"], &watched["bound"]),
            (&json!("holds"), &json!("unknown"))
        );
        assert_eq!(watched["condition"]["lagUnder"], rpo);
        assert_eq!(loss(rpo, &measured)["worst"], 8);
        assert_eq!(loss(rpo, silent)["verdict"], "unknown");
    }
    for (rpo, verdict) in [(0, "fails"), (60, "unknown")] {
        assert_eq!([&loss(rpo, "")["verdict"], &loss(rpo, silent)["verdict"]], [verdict; 2]);
    }
}

#[test]
fn a_typical_time_is_marked_until_it_is_measured() {
    let marked = |more: &str| {
        let all = assess(STORES, &format!("postgres: {{rds: {{members: 2}}}}\n{more}"));
        row(&all, "postgres-host", "rows", "postgres.rds")["outage"]["vendorTypical"].clone()
    };
    assert_eq!(marked(""), json!(["rds-failover"]));
    assert_eq!(
        marked(&format!(
            "assessment: {{constants: {{rds-failover: {{worst: 3m, {MEASURED}}}}}}}"
        )),
        json!([])
    );
}

#[test]
fn a_broker_loses_a_node() {
    let all = assess(STORES, "");
    let broker = row(&all, "node-loss", "rows", "brokers.events");
    assert_eq!(
        [&broker["outage"]["verdict"], &broker["loss"]["verdict"]],
        ["unknown"; 2]
    );
}

#[test]
fn every_store_that_is_hit_has_a_loss() {
    for all in [assess(STORES, ""), assess(PATRONI, "")] {
        for scenario in list(&all["scenarios"]) {
            for row in list(&scenario["rows"]).iter().chain(list(&scenario["second"])) {
                let item = row["items"][0].as_str().unwrap();
                let is_store = ["postgres", "redis", "brokers", "storage"]
                    .iter()
                    .any(|kind| item.starts_with(kind));
                assert!(!is_store || row["loss"].is_object(), "{item} in {}", scenario["id"]);
            }
        }
    }
}

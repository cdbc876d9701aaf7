//! The assessment of declared stores.

use serde_json::Value;

use crate::assess::{assess_json, best_and_worst, list, row, step};
use crate::support::Shell;

const BASE: &str = include_str!("model.yaml");
const STORE: &str = "stores.db";
const PODS: &str = "services.db";
const SYNC: &str = "volume: zone, replication: sync, failover: {time: 30s}, lag: 5s";
const HOURLY: &str = "maxAge: 1h, restoreTime: 20m";

fn with_store(fields: &str) -> Shell {
    let caller = "services: {web: {needs: {stores.db: {}}}}";
    Shell::with_overlay(BASE, &format!("{caller}\nstores: {{db: {{{fields}}}}}"))
}

fn assess_store(fields: &str) -> Value {
    assess_json(&with_store(fields), "")
}

fn places(zones: &str) -> String {
    let all = Vec::from_iter(
        zones
            .chars()
            .enumerate()
            .map(|(at, zone)| format!("{{zone: {zone}, node: n{at}}}")),
    );
    format!("places: [{}]", all.join(", "))
}

/// StatefulSets by name, each with the zones of its pods.
fn with_pods(sets: &[(&str, &str)], rest: &str) -> Shell {
    let mut services = String::new();
    let mut claims = String::new();
    for (name, zones) in sets {
        let count = zones.len();
        let places = places(zones).replace("node: n", &format!("node: {name}"));
        services += &format!(
            "  {name}: {{port: 5432, selector: {{app: {name}}}, replicas: {{min: {count}}}, adopted: {{{places}, \
             kind: StatefulSet, image: 'example.com/db:1', service: {{}}, \
             spec: {{volumeClaimTemplates: [{{metadata: {{name: data}}, \
             spec: {{accessModes: [ReadWriteOnce]}}}}]}}}}}}\n"
        );
        claims += &format!("  data-{name}: {{scope: zone}}\n");
    }
    let overlay = format!("services:\n  web: {{needs: {{services.db: {{}}}}}}\n{services}claims:\n{claims}{rest}");
    Shell::with_overlay(BASE, &overlay)
}

/// The verdicts of the outage and of the loss.
fn verdicts(all: &Value, scenario: &str, item: &str) -> String {
    ["outage", "loss"]
        .map(|name| {
            row(all, scenario, "rows", item)[name]["verdict"]
                .as_str()
                .unwrap_or("-")
        })
        .join(" ")
}

#[track_caller]
fn assert_says(all: &Value, scenario: &str, item: &str, text: &str) {
    let found = row(all, scenario, "rows", item).to_string();
    assert!(found.contains(text), "no `{text}` in {found}");
}

/// The outcome of an item after the loss of each zone.
fn outcomes(shell: &Shell, item: &str) -> String {
    let outcome = |zone| {
        let all = assess_json(shell, &format!("--lose zone={zone}"));
        let found = list(&all["state"]["regions"][0]["items"])
            .iter()
            .find(|it| it["name"] == item)
            .unwrap();
        found["outcome"].as_str().unwrap().to_owned()
    };
    ["a", "b", "c"].map(outcome).join(" ")
}

#[test]
fn the_places_of_the_members_decide_a_zone_loss() {
    for (zones, more, expected, text) in [
        ("a", "", "fails fails", "a contains the only instance of db"),
        ("bbb", "", "fails fails", "b contains all 3 instances of db"),
        (
            "abb",
            "majority: true",
            "fails holds",
            "b contains 2 of the 3 instances of db, and the rest are not a majority",
        ),
        (
            "abc",
            "majority: true",
            "holds holds",
            "another instance of db takes over",
        ),
        ("ab", "engine: mongodb", "fails holds", "the rest are not a majority"),
        (
            "ab",
            "engine: mongodb, majority: false",
            "holds holds",
            "another instance of db takes over",
        ),
        (
            "ab",
            "engine: mysql",
            "holds holds",
            "another instance of db takes over",
        ),
        (
            "abc",
            "engine: etcd",
            "holds holds",
            "another instance of db takes over",
        ),
        (
            "a",
            "backups: {b: {maxAge: 2m, retention: 1m, restoreTime: 1m}}",
            "fails fails",
            "the only instance",
        ),
        (
            "ab",
            "strict: true",
            "fails holds",
            "writes wait for a synchronous standby",
        ),
        (
            "aabbcc",
            "shards: 3",
            "unknown unknown",
            "may be every instance of a shard",
        ),
        ("abc", "shards: 3", "fails fails", "no other instance has that data"),
        (
            "abc",
            "unread: [a Secret holds its settings]",
            "unknown unknown",
            "a Secret holds",
        ),
        ("abc", "stopped: true", "fails holds", "db is already stopped"),
    ] {
        let all = assess_store(&format!("{SYNC}, {}, {more}", places(zones)));
        assert_eq!(verdicts(&all, "zone-loss", STORE), expected, "{zones} {more}");
        assert_says(&all, "zone-loss", "services.web", text);
    }
}

#[test]
fn a_backup_that_expires_before_the_next_one_does_not_count() {
    let all = assess_store(&format!("backups: {{b: {{{HOURLY}, retention: 10m}}}}"));
    assert_eq!(verdicts(&all, "data-corruption", STORE), "fails fails");
    assert_says(&all, "data-corruption", STORE, "expires after 10 min");
}

#[test]
fn members_without_places_follow_their_spread() {
    for (spread, expected) in [
        ("zones: required", "holds holds"),
        ("zones: preferred", "holds holds"),
        ("zones: unconstrained", "fails fails"),
        ("nodes: required", "unknown unknown"),
    ] {
        let all = assess_store(&format!("{SYNC}, members: 3, spread: {{{spread}}}"));
        assert_eq!(verdicts(&all, "zone-loss", STORE), expected, "{spread}");
    }
    assert_eq!(
        verdicts(&assess_store("engine: mysql"), "zone-loss", STORE),
        "unknown unknown"
    );
    assert_says(
        &assess_store(&places("abc")),
        "zone-loss",
        STORE,
        "the replication of db is unknown",
    );
}

#[test]
fn members_that_may_share_a_node_may_also_lose_the_lag() {
    for (replication, expected) in [
        ("runBy: zalando, replication: async", "fails"),
        ("runBy: zalando, replication: sync", "holds"),
        ("runBy: cloudnative-pg, replication: sync", "fails"),
        ("runBy: cloudnative-pg, replication: sync, syncStandbys: 2", "holds"),
    ] {
        let spread = "spread: {nodes: unconstrained, zones: unconstrained}";
        let all = assess_store(&format!("{replication}, members: 3, volume: zone, lag: 3h, {spread}"));
        assert_eq!(
            row(&all, "node-loss", "rows", STORE)["loss"]["verdict"],
            expected,
            "{replication}"
        );
    }
}

#[test]
fn whatever_runs_a_store_brings_its_formula() {
    for (runner, id, worst) in [
        ("cloudnative-pg", "operator-lease", 17.0),
        ("zalando", "lease", 40.5),
        ("sentinel", "node-timeout", 31.0),
        ("repmgr, failover: {detection: 11s}", "detection", 11.0),
        ("rds", "rds-failover", 120.0),
        ("aurora", "aurora-failover", 60.0),
        ("cloud-sql", "cloud-sql-failover", 60.0),
    ] {
        let all = assess_store(&format!("runBy: {runner}, {}", places("abc")));
        assert_eq!(
            best_and_worst(step(&row(&all, "zone-loss", "rows", STORE)["outage"], id)).1,
            worst,
            "{runner}"
        );
    }
    assert_eq!(
        verdicts(&assess_store("runBy: sentinel, members: 3"), "store-primary", STORE),
        "holds unknown"
    );
}

#[test]
fn a_failover_needs_the_helpers() {
    let with_helper = |runner: &str, role: &str, zones: &str| {
        let helper = format!("helpers: {{it: {{role: {role}, {}}}}}", places(zones));
        assess_store(&format!("runBy: {runner}, volume: zone, {}, {helper}", places("ab")))
    };
    assert_says(
        &with_helper("sentinel", "sentinels", "aab"),
        "zone-loss",
        STORE,
        "a contains 2 of the 3 sentinels",
    );
    assert_says(
        &with_helper("cloudnative-pg", "operator", "a"),
        "node-loss",
        STORE,
        "n0 contains the only operator pod",
    );
    assert_says(
        &with_helper("zalando", "proxy", "c"),
        "zone-loss",
        STORE,
        "c contains the only proxy pod",
    );
}

#[test]
fn a_backup_that_was_not_found_differs_from_none() {
    assert_says(
        &assess_store("members: 1"),
        "data-corruption",
        STORE,
        "no backup of db was found",
    );
    assert_says(
        &assess_store("noOtherBackups: true"),
        "data-corruption",
        STORE,
        "db has no backup",
    );
    assert_eq!(
        verdicts(&assess_store("members: 1, volume: pod"), "store-primary", STORE),
        "fails fails"
    );
    assert_eq!(
        verdicts(
            &assess_store("members: 1, volume: pod, cache: true"),
            "store-primary",
            STORE
        ),
        "unknown -"
    );
}

#[test]
fn a_backup_counts_where_it_survives() {
    for (more, expected) in [
        ("", "known known unknown unknown"),
        ("region: away, isolated: true", "known known known known"),
        ("inCluster: true", "known unknown unbounded unbounded"),
        ("unusable: it is suspended", "unbounded unbounded unbounded unbounded"),
    ] {
        let all = assess_store(&format!(
            "members: 1, volume: zone, backups: {{hourly: {{{HOURLY}, {more}}}}}"
        ));
        let bounds = ["data-corruption", "zone-loss", "region-loss", "account-loss"]
            .map(|scenario| row(&all, scenario, "rows", STORE)["loss"]["bound"].as_str().unwrap());
        assert_eq!(bounds.join(" "), expected, "{more}");
    }
    let all = assess_store("members: 1, standbys: {away: {lag: 1m, failover: 5m}}");
    assert_eq!(best_and_worst(&row(&all, "region-loss", "rows", STORE)["loss"]).1, 60.0);
}

#[test]
fn a_backup_on_a_claim_is_lost_with_its_zone() {
    for (zone, expected) in [
        (", zone: a", "fails fails"),
        (", zone: b", "holds holds"),
        ("", "unknown unknown"),
    ] {
        let store = format!("stores: {{db: {{services: [db], backups: {{dump: {{{HOURLY}, claim: dumps}}}}}}}}");
        let all = assess_json(
            &with_pods(&[("db", "a")], &format!("  dumps: {{scope: zone{zone}}}\n{store}")),
            "",
        );
        assert_eq!(verdicts(&all, "zone-loss", PODS), expected, "{zone}");
        assert_eq!(verdicts(&all, "data-corruption", PODS), "holds holds");
    }
}

#[test]
fn a_read_replica_does_not_replace_its_primary() {
    let store = "stores: {db: {services: [db, read], replication: async, lag: 5s, failover: {mode: none}}}";
    let shell = with_pods(&[("db", "a"), ("read", "b")], store);
    let all = assess_json(&shell, "");
    assert_eq!(
        ["node-loss", "zone-loss"].map(|it| verdicts(&all, it, PODS)),
        ["holds holds", "fails holds"]
    );
    assert_says(
        &all,
        "zone-loss",
        PODS,
        "a contains the primary of db, and nothing promotes a replica",
    );
    assert_eq!(outcomes(&shell, "services.web"), "fails holds holds");
    assert_eq!(outcomes(&shell, "services.read"), "holds fails holds");
}

#[test]
fn pods_replicate_only_if_a_store_says_so() {
    let plain = assess_json(&with_pods(&[("db", "abc")], ""), "");
    assert_says(&plain, "zone-loss", PODS, "the replication of db is unknown");
    for (fields, expected) in [
        (SYNC, "holds holds"),
        ("replication: none", "fails fails"),
        ("", "unknown unknown"),
    ] {
        let shell = with_pods(
            &[("db", "abc")],
            &format!("stores: {{db: {{services: [db], {fields}}}}}"),
        );
        assert_eq!(
            verdicts(&assess_json(&shell, ""), "zone-loss", PODS),
            expected,
            "{fields}"
        );
    }
}

#[test]
fn a_chosen_zone_stops_a_store_and_its_callers() {
    let shell = with_store(&format!("{SYNC}, majority: true, {}", places("abb")));
    assert_eq!(
        [STORE, "services.web"].map(|item| outcomes(&shell, item)),
        ["holds fails holds"; 2]
    );
}

#[test]
fn a_missed_target_names_the_field_that_meets_it() {
    let targets = "objectives: {rpo: 10m, scenarios: {account-loss: {rpo: 1d}}}";
    let all = assess_store(&format!(
        "members: 1, {targets}, backups: {{hourly: {{{HOURLY}, isolated: true}}}}"
    ));
    assert_says(
        &all,
        "data-corruption",
        STORE,
        r#""field":"stores.db.backups.hourly.maxAge","value":"10m""#,
    );
    assert_eq!(row(&all, "account-loss", "rows", STORE)["loss"]["verdict"], "holds");
}

#[test]
fn a_blueprint_may_have_only_stores() {
    let overlay = "services: null\nregions: {home: {zones: null}}\nstores: {db: {runBy: rds, members: 2}}";
    let shell = Shell::with_overlay(BASE, overlay);
    assert_eq!(verdicts(&assess_json(&shell, ""), "zone-loss", STORE), "holds holds");
    assert!(!shell.run("assess b.yaml o.yaml").err.contains("BP136"));
}

//! The verdicts as findings of `check`.

use hagen::blueprint::load::{Input, parse};
use hagen::diagnostics::Diagnostic;
use hagen::rules;

use super::*;

const BASE: &str = include_str!("../rules/base.yaml");
const SLOW: &str = "postgres: {main: {data: {restoreThroughput: 70MiB/s}}}";

/// The verdicts, and the findings of the other rules.
fn check_overlay(overlay: &str) -> (Vec<Diagnostic>, Vec<Diagnostic>) {
    let input = |name: &str, text: String| Input {
        name: name.to_owned(),
        text,
        directory: None,
    };
    let overlay = input(
        "o.yaml",
        format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{overlay}\n"),
    );
    let loaded = hagen::loading::load(&parse(vec![input("b.yaml", BASE.to_owned()), overlay]), 0, None);
    let all = rules::check(
        loaded
            .blueprint
            .as_ref()
            .unwrap_or_else(|| panic!("{:#?}", loaded.problems)),
    );
    all.into_iter()
        .partition(|finding| ["TG001", "TG012", "TG101"].contains(&&*finding.id))
}

#[test]
fn a_miss_warns_and_takes_levels_and_waivers() {
    let shell = Shell::with_overlay(BASE, SLOW);
    shell
        .run("check b.yaml o.yaml")
        .exits(0)
        .prints("warning[TG001]")
        .prints("b.yaml:7");
    shell.run("check b.yaml o.yaml --level TG001=error").exits(1);
    shell.edit(
        "b.yaml",
        "rto: 30m",
        "rto: 30m  # hagen: waive TG001 reason=\"faster disks are ordered\" owner=dba until=2099-01-01",
    );
    shell
        .run("check b.yaml o.yaml --level TG001=error")
        .exits(0)
        .prints("waived");
}

#[test]
fn the_remediation_of_a_finding_removes_it() {
    let (verdicts, _) = check_overlay(SLOW);
    assert_eq!(verdicts.len(), 1, "{verdicts:#?}");
    let (field, value) = verdicts[0]
        .fix
        .as_ref()
        .unwrap()
        .split('`')
        .nth(1)
        .unwrap()
        .split_once(": ")
        .unwrap();
    assert_eq!(field, "postgres.main.data.restoreThroughput");
    assert_eq!(check_overlay(&SLOW.replace("70MiB/s", value)).0, []);
}

#[test]
fn many_services_share_one_finding() {
    let service = |n| {
        format!(
            "  s{n}: {{image: 'r.example.com/s:1.0.0@sha256:{n:064}', port: 8080, start: {}s, metrics: {{requests: \
             calls_total}}}}\n",
            5 + n % 9
        )
    };
    let services: String = (0..60).map(service).collect();
    let (verdicts, _) = check_overlay(&format!(
        "objectives: {{scenarios: {{bad-deployment: {{rto: 5m}}}}}}\nservices:\n{services}"
    ));
    let misses: Vec<_> = verdicts.iter().filter(|finding| finding.id == "TG001").collect();
    assert_eq!(misses.len(), 1, "{misses:#?}");
    assert!(misses[0].why.as_ref().unwrap().contains("and 55 more"), "{misses:#?}");
    assert!(
        misses[0].fix.as_ref().unwrap().contains("--solve bad-deployment"),
        "{misses:#?}"
    );
}

#[test]
fn a_cause_that_another_rule_finds_fails_the_assessment_and_is_reported_once() {
    for (id, overlay) in [
        ("BK025", "postgres: {main: {backup: null}}"),
        ("BK004", "backup: {store: {replicateTo: null, replicaBucket: null}}"),
        ("BK003", "redis: {sessions: {objectives: {rpo: 30m}}}"),
        (
            "RD020",
            "redis: {sessions: {objectives: {scenarios: {region-loss: {rpo: 30m}}}}}",
        ),
        ("RD010", "redis: {sessions: {objectives: {rpo: 0s}}}"),
        (
            "RD011",
            "redis: {sessions: {objectives: {scenarios: {primary-loss: {rto: 10s}}}}}",
        ),
        (
            "K8024",
            "redis: {sessions: {replicasPerShard: 0, objectives: {scenarios: {node-loss: {rto: 10m}}}}}",
        ),
        (
            "K8024",
            "postgres: {main: {members: 1, replication: asynchronous}}\n\
            objectives: {scenarios: {zone-loss: {rto: 20m}}}",
        ),
        (
            "PG008",
            "postgres: {main: {members: 2, replication: synchronous-strict, storage: {class: local-path}}}",
        ),
        (
            "PG013",
            "postgres: {main: {replication: asynchronous, failover: {maximumLag: 1GiB}}}",
        ),
        ("PG015", "postgres: {main: {backup: {archiveTimeout: 10m}}}"),
        ("PG015", "postgres: {main: {parameters: {archive_timeout: 10min}}}"),
        (
            "PG033",
            "monitoring: {alerts: {CrossRegionReplicationLag: {above: 4m}}}",
        ),
        (
            "PG038",
            "postgres: {main: {objectives: {scenarios: {region-loss: {rpo: 0s}}}}}",
        ),
        ("AL014", "operations: {decision: {regionFailover: 25m, restore: 25m}}"),
        ("TG011", "external: {mail: {critical: true}}"),
    ] {
        // A late alert says nothing about the lag.
        let verdict = if id == "PG033" {
            "PASS if the replication lag stays below"
        } else {
            "FAIL"
        };
        Shell::with_overlay(BASE, overlay)
            .run("assess b.yaml o.yaml")
            .exits(1)
            .prints(verdict);
        let (verdicts, others) = check_overlay(overlay);
        assert!(others.iter().any(|finding| finding.id == id), "{overlay}");
        assert_eq!(verdicts, [], "{overlay}");
    }
}

#[test]
fn a_finding_with_another_cause_hides_nothing() {
    let (verdicts, _) = check_overlay(&format!(
        "{SLOW}\nexternal: {{mail: {{critical: true}}}}\nredis: {{sessions: {{backup: null}}}}"
    ));
    assert!(
        verdicts
            .iter()
            .any(|finding| finding.title.contains("`postgres.main` in `data-corruption`")),
        "{verdicts:#?}"
    );
}

#[test]
fn a_target_without_a_verdict_names_its_missing_fields() {
    let (verdicts, _) = check_overlay("operations: {decision: {restore: null}}");
    let titles: Vec<&str> = verdicts.iter().map(|finding| finding.title.as_str()).collect();
    assert_eq!(
        titles,
        ["hagen cannot check the RTO of 30 min without `operations.decision.restore`"]
    );
}

//! The gate of a pull request: regressions, lasting effects, and the comment.

use serde_json::{Value, json};

use crate::support::{RunResult, Shell, run_once, sample};

const BASE: &str = include_str!("gate.yaml");
const GATE: &str = "--max-risk rolling-restart --fail-on-regression --format markdown";

fn rendered(overlay: &str) -> Shell {
    let shell = Shell::with_overlay(BASE, overlay);
    run_once(&shell, "render b.yaml o.yaml -o out").exits(0);
    shell
}

fn diff(shell: &Shell, old: &str, new: &str, flags: &str) -> RunResult {
    assert!(BASE.contains(old), "{old}");
    shell.write("b.yaml", &BASE.replace(old, new));
    shell.run(&format!("diff b.yaml o.yaml --against out {flags}"))
}

/// Commits the blueprint, but not its output.
fn committed() -> Shell {
    let shell = rendered("");
    for command in ["init -q", "add b.yaml o.yaml", "commit -q -m first"] {
        shell.git(command).exits(0);
    }
    shell
}

/// Like [`diff`], and requires the same answer from the revision of [`committed`].
fn diff_both_ways(shell: &Shell, old: &str, new: &str, flags: &str) -> RunResult {
    let with_output = diff(shell, old, new, flags);
    let without = shell
        .run(&format!("diff b.yaml o.yaml --against git:HEAD {flags}"))
        .exits(with_output.status);
    let answer = |report: &str| match serde_json::from_str::<Value>(report) {
        Ok(report) => json!([report["differences"], report["regressions"], report["recovery_times"]]),
        // Only a revision shows which field was edited, so the first line may begin differently.
        Err(_) => json!(report.lines().next().unwrap().rsplit("): ").next()),
    };
    assert_eq!(answer(&without.out), answer(&with_output.out), "{new}");
    with_output
}

#[test]
fn a_target_may_not_break_loosen_or_go() {
    let shell = committed();
    let weak = "services:\n  web: {image: 'web:1', port: 80, load: {base: 900/s, perPod: 1/s}}";
    let cases = [
        ("min: 6", "min: 2", json!(["fails", "rto", 3600.0, 3600.0])),
        ("services:", weak, json!(["fails", "rto", null, 3600.0])),
        ("members: 3", "members: 1", json!(["unknown", "rto", 3600.0, 3600.0])),
        (
            "port: 8080",
            "port: 8080\n    objectives: {rto: 2h}",
            json!(["loosened", "rto", 3600.0, 7200.0]),
        ),
        ("99.9%", "99.5%", json!(["loosened", "availability", 99.9, 99.5])),
        (", rpo: 5m", "", json!(["removed", "rpo", 300.0, null])),
    ];
    for (old, new, expected) in sample(cases, 3) {
        let report = diff_both_ways(&shell, old, new, "--fail-on-regression --format json")
            .exits(1)
            .out;
        let report: Value = serde_json::from_str(&report).unwrap();
        assert_eq!(
            json!(["what", "objective", "before", "after"].map(|key| &report["regressions"][0][key])),
            expected
        );
    }
    diff(&shell, "rto: 1h", "rto: 50m", "--fail-on-regression").exits(0);
    diff(&shell, "min: 6", "min: 2", "--max-risk reload").exits(0);
}

#[test]
fn an_old_miss_or_unknown_hides_no_new_miss() {
    let shell = rendered("services: {web: {image: 'web:1', port: 80, load: {base: 900/s, perPod: 1/s}}}");
    diff(&shell, "min: 6", "min: 9", GATE).exits(0);
    diff(&shell, "min: 6", "min: 2", GATE)
        .exits(1)
        .prints("now fails for `services.api`");
    let shell = rendered("");
    diff(&shell, "restore: 10m", "restore: 2h", GATE)
        .exits(1)
        .prints("`data-corruption`")
        .prints("UNKNOWN → FAIL (");
    let contact = "{pagerduty: {secret: pager, key: key}, respondWithin: 5m}";
    let shell = rendered(&format!(
        "operations: {{contacts: {{first: {contact}}}, escalation: [first]}}"
    ));
    shell
        .run(&format!("diff b.yaml --against out {GATE}"))
        .exits(1)
        .prints("can no longer be evaluated");
    let shell = rendered(&format!(
        "operations: {{contacts: {{first: {contact}}}, escalation: [first], decision: null}}"
    ));
    assert!(
        shell
            .read("out/recovery-targets.json")
            .contains(r#""conditional":["postgres.main"]"#)
    );
    diff(&shell, "min: 6", "min: 9", GATE).exits(0);
    diff(&shell, "100MiB/s", "1MiB/s", GATE).exits(1).prints("now fails");
}

#[test]
fn a_tree_of_0_3_0_is_compared_by_tier_and_one_without_times_fails() {
    let shell = rendered("");
    std::fs::remove_file(shell.path().join("out/recovery-targets.json")).unwrap();
    diff(&shell, "min: 6", "min: 9", GATE)
        .exits(0)
        .prints("only the worst verdict");
    diff(&shell, "min: 6", "min: 2", GATE)
        .exits(1)
        .prints("now fails for `services`");
    shell.write("out/recovery-times.json", "{");
    diff(&shell, "min: 6", "min: 9", GATE)
        .exits(2)
        .prints("do not merge")
        .prints("has no readable");
}

#[test]
fn lasting_effects_do_not_pass_as_a_release() {
    let shell = committed();
    let cases = [
        ("mysql-live", "mysql-staging", "another datastore"),
        ("/reports", "/scratch", "another datastore"),
        (
            "REPORTS_URL: \"mysql://mysql-live",
            "STATS_URL: \"mysql://stats",
            "another datastore",
        ),
        ("LOG_LEVEL: info", "MAIN_HOST: pg.example.com", "another datastore"),
        ("api:1.0.0", "api:2.0.0", "major version 1 to 2"),
        ("monitoring: {", "# {", "no alert is left"),
        ("REPORTS_URL", "STATS_URL", "may merge"),
        ("/reports", "/reports?timeout=5", "may merge"),
        ("api:1.0.0", "api:1.9.0", "may merge"),
        ("api:1.0.0", "api:2027.1.0", "may merge"),
    ];
    for (old, new, answer) in sample(cases, 4) {
        let comment = diff_both_ways(&shell, old, new, GATE)
            .exits(i32::from(answer != "may merge"))
            .out;
        assert!(comment.lines().next().unwrap().contains(answer), "{new}: {comment}");
    }
}

#[test]
fn latency_objectives_and_alerts_at_google_are_guarded_too() {
    let shell = Shell::with_overlay(
        include_str!("../../blueprints/websocket-relay.yaml"),
        "monitoring: null",
    );
    shell.run("render b.yaml -o out").exits(0);
    shell
        .run(&format!("diff b.yaml o.yaml --against out {GATE}"))
        .exits(1)
        .prints("no alert is left");
    let shell = rendered("services: {api: {latency: {within: 500ms, share: 99%}, metrics: {durations: http_seconds}}}");
    shell.edit("o.yaml", "500ms", "5s");
    shell
        .run(&format!("diff b.yaml o.yaml --against out {GATE}"))
        .exits(1)
        .prints("loosened from 0.5 s to 5 s");
}

#[test]
fn a_comment_says_each_edit_once() {
    let shell = rendered("");
    for (old, new, said) in [("team-a", "team-b", "team: team-b"), ("min: 6", "min: 9", "6 -> 9")] {
        let comment = diff(&shell, old, new, GATE).exits(0).out;
        assert!(
            comment.lines().count() < 50 && comment.matches(said).count() == 1,
            "{comment}"
        );
    }
}

#[test]
fn a_miss_fails_the_check_although_a_warning_explains_it() {
    let shell = Shell::with_overlay(
        BASE,
        "services: {api: {toleration: 2h, replicas: {min: 1}, load: null}}",
    );
    shell.run("check b.yaml").exits(0);
    shell
        .run("check b.yaml o.yaml --level TG001=warning")
        .exits(0)
        .prints("K8022")
        .lacks("TG001");
    shell.run("check b.yaml o.yaml").exits(1).prints("error[TG001]");
}

#[test]
fn a_new_resource_passes_unless_it_governs_one_that_exists() {
    let shell = Shell::with_blueprint(BASE);
    let create = |kind: &str, after: Value, unknown: Value| {
        let change = json!({"actions": ["create"], "before": null, "after": after, "after_unknown": unknown});
        json!({"address": format!("{kind}.a"), "mode": "managed", "type": kind, "name": "a", "change": change})
    };
    let networks = json!({"networks": [{"network_url": "global/networks/main"}]});
    let role = create("aws_iam_role", json!({"name": "new"}), json!({}));
    let cases = [
        ("aws_instance", json!({"subnet_id": "subnet-1"}), json!({}), 0),
        ("random_pet", json!({}), json!({}), 0),
        ("aws_route", json!({}), json!({"route_table_id": true}), 0),
        (
            "aws_route",
            json!({"route_table_id": "rtb-1"}),
            json!({"instance_id": true}),
            1,
        ),
        (
            "aws_iam_role_policies_exclusive",
            json!({"role_name": "old"}),
            json!({}),
            1,
        ),
        (
            "aws_iam_role_policy_attachment",
            json!({"role": "new", "policy_arn": "arn:a"}),
            json!({}),
            0,
        ),
        ("aws_ecr_lifecycle_policy", json!({"repository": "new"}), json!({}), 1),
        (
            "aws_s3_bucket_public_access_block",
            json!({"bucket": "old"}),
            json!({}),
            1,
        ),
        ("aws_default_security_group", json!({}), json!({}), 1),
        ("aws_db_snapshot", json!({"shared_accounts": []}), json!({}), 0),
        ("aws_db_snapshot", json!({"shared_accounts": ["all"]}), json!({}), 1),
        (
            "aws_route53_zone",
            json!({"name": "example.com", "vpc": []}),
            json!({}),
            0,
        ),
        (
            "aws_route53_zone",
            json!({"name": "example.com", "vpc": [{}]}),
            json!({"vpc": [{"vpc_id": true}]}),
            0,
        ),
        (
            "aws_route53_zone",
            json!({"name": "example.com", "vpc": [{"vpc_id": "vpc-1"}]}),
            json!({}),
            1,
        ),
        (
            "aws_route53_zone",
            json!({"vpc": [{"vpc_id": "vpc-1"}, {"vpc_id": "vpc-2"}]}),
            json!({}),
            1,
        ),
        (
            "google_dns_managed_zone",
            json!({"private_visibility_config": [networks]}),
            json!({}),
            1,
        ),
        ("null_resource", json!({}), json!({}), 1),
    ];
    for (kind, after, unknown, status) in sample(cases, 5) {
        let changes = json!([role, create(kind, after, unknown)]);
        let mut plan = json!({"format_version": "1.2", "terraform_version": "1.11.0", "planned_values": {}});
        plan["resource_changes"] = changes;
        shell.write("plan.json", &plan.to_string());
        shell
            .run("diff b.yaml --against plan.json --max-risk none")
            .exits(status);
    }
}

#[test]
fn the_slots_of_redis_cli_are_no_failover() {
    let shell = Shell::with_blueprint(include_str!("../../examples/data-on-hosts/blueprint.yaml"));
    shell.run("render b.yaml -o out --only redis").exits(0);
    let roles = shell
        .files("out")
        .into_iter()
        .find(|path| path.ends_with("roles.json"))
        .unwrap();
    let roles: Value = serde_json::from_str(&shell.read(&roles)).unwrap();
    let mut lines = Vec::new();
    for (at, slots) in ["0-5460", "5461-10922", "10923-16383"].iter().enumerate() {
        let mut nodes = roles["nodes"].as_array().unwrap().iter();
        let node = nodes
            .find(|node| node["name"] == roles["shards"][at]["primary"])
            .unwrap();
        let host = node["host"].as_str().unwrap();
        lines.push(format!(
            "{at:040} {host}:{}@16379 master - 0 1 1 connected {slots}\n",
            node["port"]
        ));
    }
    shell.write("nodes.txt", &lines.concat());
    shell
        .run("diff b.yaml --against nodes.txt")
        .exits(1)
        .prints("].replicas")
        .lacks("].slots")
        .lacks("].primary");
    shell.write("nodes.txt", &lines[..2].concat());
    shell
        .run("diff b.yaml --against nodes.txt")
        .prints("no node serves")
        .lacks("a failover made");
}

#[test]
fn a_comment_does_not_quote_runbooks() {
    let shell = rendered("");
    diff(&shell, "restore: 10m", "restore: 11m", "--only docs --format markdown")
        .exits(1)
        .prints(".md`")
        .lacks("<details>");
}

#[test]
fn another_major_version_of_postgresql_is_stopped_in_the_name_and_in_the_tag() {
    let blueprint = include_str!("../../examples/guides/change/blueprint.yaml");
    let overlay = |image: &str| format!("postgres: {{main: {{image: 'registry.example.com/{image}'}}}}");
    for (old, new, status) in [
        ("spilo-17:4.0-p2", "spilo-17:4.0-p3", 0),
        ("spilo-17:4.0-p2", "spilo-16:4.0-p2", 1),
        ("spilo-17:3.3-p2", "spilo-17:4.0-p2", 1),
        ("timescaledb-ha:pg17.2-ts2.17", "timescaledb-ha:pg16.6-ts2.17", 1),
        ("postgres-patroni:17.2", "postgres-patroni:16.4", 1),
    ] {
        let shell = Shell::with_overlay(blueprint, &overlay(old)).render();
        shell.edit("o.yaml", old, new);
        shell
            .run("diff b.yaml o.yaml --against out --max-risk brief-outage")
            .exits(status);
    }
}

//! `hagen recover ready`, and the commands that leave a lost archive out.

use std::os::unix::fs::PermissionsExt;
use std::process::Command;
use std::time::UNIX_EPOCH;

use serde_json::{Value, json};

use super::{two_regions, two_small_regions};
use crate::diff::stand_in::{response, serve};
use crate::support::{RunResult, Shell, run_once, sample};

struct QuietDay(Shell);

impl QuietDay {
    fn new(shell: Shell, lost: &str) -> Self {
        for program in ["kubectl", "curl", "aws", "pgbackrest", "patronictl"].map(|name| format!("bin/{name}")) {
            shell.write(&program, include_str!("quiet-day"));
            std::fs::set_permissions(shell.path().join(program), std::fs::Permissions::from_mode(0o755)).unwrap();
        }
        shell.write(
            "world/east",
            "{\"writes\": true, \"system\": \"7\", \"position\": 100}\n",
        );
        run_once(&shell, &format!("recover plan b.yaml --lost {lost} -o dr")).exits(0);
        let day = Self(shell);
        day.set_standby(&json!({}));
        day
    }

    /// Changes a standby that has everything of a primary that has been idle for years.
    fn set_standby(&self, changes: &Value) {
        let host = "main.east.recover.example.com";
        let mut member =
            json!({"writes": false, "system": "7", "position": 100, "source": host, "upstream": host, "committed": 1});
        member
            .as_object_mut()
            .unwrap()
            .extend(changes.as_object().unwrap().clone());
        self.0.write("world/west", &format!("{member}\n"));
    }

    fn start(&self, command: &mut Command) -> RunResult {
        let root = self.0.path();
        command.env(
            "PATH",
            format!("{}/bin:{}", root.display(), std::env::var("PATH").unwrap()),
        );
        command
            .env("WORLD", root.join("world"))
            .env("KUBECONFIG", root.join("kubeconfig"));
        let output = command.env_remove("KUBERNETES_SERVICE_HOST").output().unwrap();
        RunResult::new(&format!("{command:?}"), output)
    }

    fn run(&self, line: &str) -> RunResult {
        self.start(&mut self.0.command(&format!("recover {line}")))
    }

    /// Asserts the worst state of a topic, and some words of that result.
    #[track_caller]
    fn expect(&self, topic: &str, state: &str, words: &str) {
        let answer = super::json(&self.run("ready dr --format json").out);
        let rank = |it: &&Value| {
            ["ok", "unknown", "problem"]
                .iter()
                .position(|state| it["state"] == *state)
        };
        let results = answer["results"].as_array().unwrap().iter();
        let worst = results.filter(|it| it["topic"] == topic).max_by_key(rank).unwrap();
        assert!(worst["state"] == state && worst.to_string().contains(words), "{worst}");
    }
}

#[test]
fn a_standby_must_stream_and_replay_within_its_rpo() {
    let day = QuietDay::new(two_regions(), "east");
    let now = UNIX_EPOCH.elapsed().unwrap().as_secs();
    let cases = [
        (json!({}), "ok", "within its RPO of 5 min"),
        (json!({"position": 40, "committed": now}), "ok", ""),
        (json!({"position": 40}), "problem", "60 bytes behind"),
        (json!({"position": 40, "committed": null}), "unknown", "no commit"),
        (json!({"paused": true}), "problem", "paused"),
        (json!({"system": "8"}), "problem", "ANOTHER DATABASE"),
        (json!({"writes": true}), "problem", "two primaries"),
        (json!({"position": "?"}), "unknown", "no instance"),
        (json!({"source": null}), "problem", "receives nothing"),
    ];
    for (changes, state, words) in sample(cases, 4) {
        day.set_standby(&changes);
        day.expect("standby", state, words);
    }
    day.run("run dr --dry-run")
        .exits(1)
        .prints("PROBLEM  wanted: postgres.main in west follows its primary");
}

#[test]
fn a_replica_at_aws_is_judged_by_its_published_lag() {
    let blueprint = "
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
objectives: {rto: 1h, rpo: 1m}
strategy: active-passive
regions:
  us-east-1: {role: primary, provider: aws, zones: [us-east-1a, us-east-1b, us-east-1c]}
  us-west-2: {role: secondary, provider: aws, zones: [us-west-2a, us-west-2b, us-west-2c]}
postgres:
  main:
    manager: rds
    instance: {id: shop-main}
    crossRegion: {to: [us-west-2], endpoints: {us-east-1: a.example.com, us-west-2: b.example.com}}
";
    let day = QuietDay::new(Shell::with_blueprint(blueprint), "us-east-1");
    for (lag, state) in [
        ("None", "unknown"),
        ("2.0", "ok"),
        ("200", "unknown"),
        ("900", "problem"),
        ("-1", "problem"),
    ] {
        day.0.write("world/lag", lag);
        day.expect("standby", state, "");
    }
    day.0.write("world/old-aws", "");
    day.expect("tools", "problem", "aws rds promote-read-replica");
}

#[test]
fn what_was_not_judged_is_not_ready_and_nothing_changes() {
    let day = QuietDay::new(two_regions(), "east");
    let before = day.0.files("dr");
    day.expect("tree", "unknown", "");
    let metrics = day.run("ready dr --format prometheus --metrics ready.prom").exits(1);
    assert_eq!(metrics.out, day.0.read("ready.prom"));
    let metrics = metrics.prints(r#"hagen_recover_ready{blueprint="recover",environment="",lost="east",to="west"} 0"#);
    let metrics = metrics
        .prints(r#"topic="witness",state="ok"} 2"#)
        .prints(r#"topic="archive",state="ok"} 1"#);
    let rules = include_str!("../../examples/ready/rules.yaml").split(['(', ')', '{']);
    rules
        .filter(|word| word.starts_with("hagen_"))
        .for_each(|name| assert!(metrics.out.contains(name), "{name}"));
    assert_eq!(day.0.files("dr"), before);
    for call in day
        .0
        .read("world/calls")
        .lines()
        .filter(|call| call.starts_with("kubectl --context"))
    {
        let reads = ["get", "auth", "exec", "version", "config"].contains(&call.split(' ').nth(5).unwrap());
        assert!(reads || call.contains("--dry-run="), "{call}");
    }
}

#[test]
fn silent_witnesses_old_tools_and_stale_plans_are_problems() {
    let day = QuietDay::new(two_regions(), "east");
    let cases = [
        ("world/dark", "", "witness", "load balancer"),
        ("world/version", "v1.20.3", "tools", "it is 1.20"),
        (
            "world/config",
            "restore_command: cp x/in/%f %p",
            "archive",
            "switched an archive off",
        ),
        ("world/repo=1", "103", "archive", "backup.store cannot be read"),
        ("b.yaml", "", "plan", "b.yaml has changed"),
    ];
    for (file, text, topic, words) in sample(cases, 3) {
        day.0.write(file, text);
        day.expect(topic, "problem", words);
    }
}

#[test]
fn added_pods_need_free_nodes_and_quota() {
    let day = QuietDay::new(two_small_regions(), "east");
    let set_node = |spec: Value| {
        let status = json!({
            "allocatable": {"cpu": "8", "memory": "32Gi", "pods": "110"},
            "conditions": [{"type": "Ready", "status": "True"}]
        });
        let node = json!({"metadata": {"name": "n"}, "spec": spec, "status": status});
        day.0.write("world/nodes", &json!({"items": [node]}).to_string());
    };
    set_node(json!({"taints": [{"key": "gpu", "effect": "NoSchedule"}]}));
    day.expect("room", "problem", "× shop");
    set_node(json!({}));
    day.expect("room", "ok", "");
    day.0.write("world/pods", "n|7 950m|1Gi|1\n");
    day.expect("room", "problem", "× shop");
    let quota = json!({"metadata": {"name": "team"}, "status": {"hard": {"pods": "10"}, "used": {"pods": "9"}}});
    day.0
        .write("world/resourcequotas", &json!({"items": [quota]}).to_string());
    day.expect("room", "problem", "ResourceQuota team");
}

#[test]
fn only_a_silent_archive_is_left_out_and_the_others_get_no_time_limit() {
    let shell = two_regions();
    shell.edit("b.yaml", "to: [backup.store]}", "to: [backup.store, backup.far]}");
    let far =
        "{kind: s3, bucket: far, region: eu-west-3, accessKey: {secret: s, key: a}, secretKey: {secret: s, key: b}}";
    shell.edit("b.yaml", "\nbackup:\n", &format!("\nbackup:\n  far: {far}\n"));
    let day = QuietDay::new(shell, "east");
    let plan = super::json(&day.0.read("dr/plan.json"));
    let step = plan["procedure"]["steps"]
        .as_array()
        .unwrap()
        .iter()
        .find(|step| step["id"] == "pg.replay")
        .unwrap();
    let words: Vec<String> = serde_json::from_value(step["do"][0]["warn"]["words"].clone()).unwrap();
    let choose = |status: &str| {
        day.0.write("world/calls", "");
        day.0.write("world/repo=1", status);
        let said = day
            .start(Command::new(day.0.path().join("bin/kubectl")).args(&words[1..]))
            .exits(0)
            .out;
        let calls = day.0.read("world/calls");
        (
            said,
            calls
                .lines()
                .filter(|call| call.starts_with("patronictl edit-config"))
                .collect::<String>(),
        )
    };
    assert_eq!(choose("1"), (String::new(), String::new()));
    let (said, edit) = choose("103");
    assert!(
        said.contains("backup.store cannot be read") && edit.is_empty(),
        "{said} {edit}"
    );
    // The status with which `timeout` ends.
    let (said, edit) = choose("124");
    assert!(said.contains("only in backup.store is NOT replayed"), "{said}");
    assert!(
        edit.contains("--repo=2") && !edit.contains("--repo=1") && !edit.contains("timeout"),
        "{edit}"
    );
    day.0.write("world/config", &edit);
    assert!(choose("1").1.ends_with("restore_command=null"));
}

#[test]
fn a_declared_store_is_never_taken_for_ready() {
    let shell = two_small_regions();
    let stores = "stores: {orders: {backups: {nightly: {region: west}}}, search: {engine: opensearch}}\n";
    shell.write("b.yaml", &(shell.read("b.yaml") + stores));
    let day = QuietDay::new(shell, "east");
    day.expect("archive", "unknown", "the backup nightly of stores.orders");
    day.expect("standby", "problem", "no backup of search was found");
}

#[test]
fn an_accepted_unknown_stays_visible_and_a_problem_is_never_accepted() {
    let day = QuietDay::new(two_regions(), "east");
    day.set_standby(&json!({"paused": true}));
    let answer = super::json(
        &day.run("ready dr --format json --accept-unknown standby --accept-unknown tree")
            .out,
    );
    let results = answer["results"].as_array().unwrap();
    let accepted: Vec<&Value> = results.iter().filter(|result| result["accepted"] == true).collect();
    assert!(
        !accepted.is_empty() && accepted.iter().all(|result| result["state"] == "unknown"),
        "{answer:#}"
    );
    assert_eq!(answer["verdict"], "not-ready");
}

#[test]
fn a_smoke_test_without_its_interpreter_is_a_problem() {
    let shell = two_small_regions();
    shell.edit(
        "b.yaml",
        "operations:\n",
        "operations:\n  checks: {login: {run: [./smoke]}}\n",
    );
    shell.write("smoke", "#!/usr/bin/env no-such-shell\n");
    std::fs::set_permissions(shell.path().join("smoke"), std::fs::Permissions::from_mode(0o755)).unwrap();
    QuietDay::new(shell, "east").expect("access", "problem", "its interpreter no-such-shell is missing");
}

#[test]
fn a_survivor_gets_the_checks_of_preflight_as_advice() {
    let url = serve(|head| {
        if head.starts_with("GET /api/v1 ") || head.starts_with("GET /apis/storage.k8s.io/v1/storageclasses") {
            response("200 OK", &json!({"metadata": {}, "items": []}))
        } else {
            response("403 Forbidden", &json!({"code": 403, "message": "forbidden"}))
        }
    });
    let day = QuietDay::new(two_regions(), "east");
    let config = json!({
        "contexts": [{"name": "lab-west", "context": {"cluster": "west"}}],
        "clusters": [{"name": "west", "cluster": {"server": url}}],
    });
    day.0.write("kubeconfig", &config.to_string());
    day.run("ready dr")
        .prints("WARNING  storage  default StorageClass in west: not found")
        .prints("note     zone     not checked: nodes in west: forbidden");
}

#[test]
fn an_operator_outside_the_tested_versions_is_reported() {
    let blueprint = include_str!("../conformance/blueprints/own/cloudnative-pg.yaml");
    let day = QuietDay::new(Shell::with_blueprint(blueprint), "east");
    day.0.write(
        "world/operators-east",
        "mirror.example.com:5000/cloudnative-pg:1.100.0@sha256:ab other:9.9",
    );
    day.0.write(
        "world/injected-east",
        "a/cloudnative-pg:1.30.2 a/plugin-barman-cloud-sidecar:v0.15.7",
    );
    day.0.write(
        "world/injected-west",
        "a/cloudnative-pg:1.30.0-ubi9 a/plugin-barman-cloud-sidecar@sha256:ab",
    );
    day.run("ready dr")
        .prints("WARNING  tools    CloudNativePG 1.100.0 in east is newer than the newest tested version")
        .prints("ok       tools    Barman Cloud plugin v0.15.7 in east")
        .prints("ok       tools    CloudNativePG 1.30.0-ubi9 in west")
        .prints("WARNING  tools    the version of Barman Cloud plugin in west was not checked");
    day.expect("tools", "ok", "");

    day.0.write("world/operators-west", "a/cloudnative-pg:1.29.3");
    day.expect("tools", "problem", "too old");
}

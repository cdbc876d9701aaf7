//! What `--live` reports about the datastores on Kubernetes. The consumer `nodes` runs the commands in real pods.

mod cluster;

use serde_json::json;

use self::cluster::FakeCluster;

#[test]
fn other_slot_ranges_are_no_difference() {
    let cluster = FakeCluster::as_rendered();
    cluster
        .diff("kubernetes")
        .exits(0)
        .prints("no difference")
        .lacks("not compared:");

    let requests = cluster.requests.lock().unwrap();
    assert_eq!(
        requests.iter().filter(|line| line.contains("/exec?")).count(),
        cluster.outputs.len()
    );
    for line in requests.iter() {
        assert!(line.starts_with("GET") || line.contains("dryRun=All"), "{line}");
        assert!(
            !line.contains("/secrets") && !line.contains("masterauth") && !line.contains("get+*"),
            "{line}"
        );
    }
}

#[test]
fn a_former_bootstrap_job_is_left_over_only_until_it_completes() {
    let mut cluster = FakeCluster::as_rendered();
    let mut job = cluster.objects.iter().find(|it| it["kind"] == "Job").unwrap().clone();
    job["metadata"]["name"] = "redis-sessions-bootstrap-0".into();
    cluster.objects.push(job);
    cluster.diff("kubernetes").exits(1).prints("1 left over");

    cluster.object("Job", "redis-sessions-bootstrap-0")["status"] = json!({"completionTime": "2026-01-01T00:00:00Z"});
    cluster.diff("kubernetes").exits(0).prints("no difference");
}

#[test]
fn a_request_whose_connection_closes_is_repeated() {
    let mut cluster = FakeCluster::as_rendered();
    cluster.closes_first_attempts = true;
    cluster.diff("kubernetes").exits(0).prints("no difference");
}

#[test]
fn a_dynamic_setting_names_the_command_that_fits_its_cause() {
    let cluster = FakeCluster::as_rendered();
    let set_by_hand = cluster.clone().with_output("postgres", r#""32MB""#, r#""4MB""#);
    set_by_hand
        .diff("patroni")
        .exits(1)
        .prints(r#"work_mem: "4MB" -> "32MB""#)
        .prints("home/patroni/main/roll.sh --overwrite-settings")
        .lacks("note: after the apply")
        .lacks("hagen_last_applied");

    let mut edited = cluster;
    edited.blueprint = edited.blueprint.replace("work_mem: 32MB", "");
    edited
        .diff("patroni")
        .exits(1)
        .prints("so an apply removes it")
        .lacks("roll.sh")
        .lacks("pending_reload");
}

#[test]
fn a_parameter_that_alter_system_overrides_is_a_difference() {
    let none = r#""overrides":{}"#;
    FakeCluster::as_rendered()
        .with_output("postgres-main-0", none, r#""overrides":{"work_mem":"32MB"}"#)
        .with_output("postgres-main-1", none, r#""overrides":{"work_mem":"1GB"}"#)
        .diff("patroni")
        .exits(1)
        .prints(r#"work_mem: "1GB" -> "32MB""#)
        .prints("ALTER SYSTEM RESET work_mem")
        .lacks("postgres-main-0");
}

#[test]
fn members_that_wait_for_a_restart_or_a_reload_are_named() {
    let pending = r#""role":"primary","pending_restart":true,"pending_restart_reason":{"shared_buffers":{}}"#;
    FakeCluster::as_rendered()
        .with_output("postgres-main-0", r#""role":"replica""#, pending)
        .with_output("postgres-main-1", r#""stderr""#, r#""syslog""#)
        .with_output("postgres-main-2", "checkpoint: fast", "checkpoint: spread")
        .diff("patroni")
        .exits(1)
        .prints("Patroni member postgres-main-0  [brief-outage]")
        .prints("old value of shared_buffers")
        .prints("has not loaded the `log_destination`")
        .prints("does not have the rendered patroni.yml")
        .prints("run home/patroni/main/roll.sh");
}

#[test]
fn pods_and_volumes_that_lag_behind_are_named() {
    let mut cluster = FakeCluster::as_rendered();
    let members = cluster.object("StatefulSet", "postgres-main").clone();
    cluster.add_pod(&members, 3);
    cluster.object("Pod", "postgres-main-1")["status"] = json!({"phase": "Pending"});
    cluster
        .objects
        .retain(|object| object["metadata"]["name"] != "postgres-main-2");
    cluster.object("StatefulSet", "redis-queue-0")["status"] = json!({"replicas": 1, "updateRevision": "new"});
    let claim = cluster.object("PersistentVolumeClaim", "data-postgres-main-0");
    claim["spec"]["resources"]["requests"]["storage"] = "10Gi".into();
    let claim = cluster.object("PersistentVolumeClaim", "data-redis-sessions-0-0");
    claim["status"] = json!({"capacity": {"storage": "1Gi"}});
    cluster
        .diff("kubernetes")
        .exits(1)
        .prints(r#""Running" -> "removed""#)
        .prints(r#""Pending" -> "Ready""#)
        .prints(r#""missing" -> "Ready""#)
        .prints("an old revision runs in redis-queue-0-0")
        .prints("home/redis/queue/roll.sh")
        .prints(r#"requests.storage: "10Gi" -> "20Gi""#)
        .prints(r#"capacity.storage: "1Gi" -> "2Gi""#)
        .prints("6 changed");
    cluster
        .diff("kubernetes --max-risk data-loss")
        .exits(0)
        .prints("incomplete: 6 changed")
        .prints("no container is running");
}

#[test]
fn the_settings_of_nodes_and_sentinels_are_compared() {
    let mut cluster = FakeCluster::as_rendered()
        .with_output("redis-sessions-4", "maxclients\n10000", "maxclients\n77")
        .with_output("redis-queue-2", "quorum\n2\nnum-slaves\n2", "quorum\n1\nnum-slaves\n3")
        .with_output("redis-queue-1", "role:slave", "role:master");
    cluster
        .diff("redis")
        .exits(1)
        .prints("config set maxclients 10000")
        .prints(r#"sentinel.quorum: "1" -> "2""#)
        .prints(r#"sentinel.num-slaves: "3" -> "2""#)
        .prints("Layout of queue")
        .prints("3 changed");

    cluster.object("Pod", "redis-sessions-4-0")["metadata"]["annotations"]["hagen.dev/configuration"] = "old".into();
    cluster
        .diff("redis")
        .prints("run home/redis/sessions/roll.sh")
        .lacks("config set");
}

#[test]
fn each_fault_of_the_layout_is_found() {
    let cluster = FakeCluster::as_rendered();
    let stranger = format!("16383\n{:0>40} 10.0.0.9:6379@16379 master,fail - 0 0 1 connected", 9);
    for (pods, old, new, expected) in [
        (
            "redis-sessions",
            "100-5560",
            "101-5560",
            "slots.covered: 16383 -> 16384",
        ),
        (
            "redis-sessions",
            "100-5560",
            "300-5560",
            r#""5261 slots" -> "about 5461 slots""#,
        ),
        (
            "redis-sessions",
            "sessions-0 0 0",
            "sessions-1 0 0",
            "shards[0].replicas",
        ),
        // Only one node shows these.
        (
            "redis-sessions-5",
            "16383",
            "16383 [12000->-abc]",
            "slots.open: [12000]",
        ),
        ("redis-sessions-5", "16383", stranger.as_str(), "nodes[10.0.0.9:6379]"),
    ] {
        let result = cluster.clone().with_output(pods, old, new).diff("redis");
        result.exits(1).prints(expected).prints("home/redis/sessions/roll.sh");
    }

    let within_threshold = cluster
        .with_output("redis", "100-5560", "0-5560")
        .with_output("redis", "0-99 ", "");
    within_threshold.diff("redis").exits(0);
}

#[test]
fn what_was_not_read_is_never_called_equal() {
    let mut cluster = FakeCluster::as_rendered();
    cluster.forbidden = vec!["/exec", "/persistentvolumeclaims"];
    for (kinds, status) in [("kubernetes", 0), ("kubernetes,redis", 2)] {
        cluster
            .diff(kinds)
            .exits(status)
            .prints("`get` and `create` on `pods/exec`")
            .prints("`list` on `persistentvolumeclaims`")
            .prints("incomplete:")
            .lacks("no difference");
    }

    for (accepted, status) in [("", 1), (" --accept-unrated live", 0)] {
        cluster
            .diff(&format!("kubernetes --max-risk failover{accepted}"))
            .exits(status)
            .prints("hagen could not read this");
    }

    cluster.forbidden.clear();
    cluster.outputs.remove("redis-queue-1-0/redis");
    cluster
        .diff("kubernetes")
        .exits(2)
        .prints("redis-queue-1-0 in home: Connection refused")
        .prints("incomplete:");
}

//! The ratings of edits that an apply leaves unfinished, and the script that `diff` names for them.

use serde_json::Value;

use crate::support::Shell;

const SAMPLE: &str = include_str!("../../examples/guides/change/blueprint.yaml");
const PATRONI: &str = "`home/patroni/main/roll.sh`";

/// Renders the blueprint, makes the edits, and checks the report.
fn expect_report(blueprint: &str, edits: &[(&str, &str)], risk: &str, advice: &str) {
    let shell = Shell::with_blueprint(blueprint).render();
    for (old, new) in edits {
        shell.edit("b.yaml", old, new);
    }
    let run = shell.run("diff b.yaml --against out --format json");
    let report: Value = serde_json::from_str(&run.out).unwrap();
    assert_eq!(report["risk"], risk, "{edits:?}: {report:#}");
    assert!(report["notes"].to_string().contains(advice), "{}", report["notes"]);
    run.lacks("REGION/");
}

#[test]
fn a_restart_names_the_script() {
    expect_report(SAMPLE, &[(":17-1", ":17-2")], "brief-outage", PATRONI);
    expect_report(SAMPLE, &[("64MB", "96MB")], "brief-outage", PATRONI);
}

#[test]
fn a_new_pod_for_the_only_member_is_an_outage() {
    let single = SAMPLE
        .replace("members: 3", "members: 1")
        .replace(": synchronous", ": asynchronous");
    expect_report(&single, &[(":17-1", ":17-2")], "outage", PATRONI);
}

#[test]
fn a_larger_volume_names_the_script_and_any_second_apply() {
    let larger = ("size: 20Gi", "size: 30Gi");
    expect_report(SAMPLE, &[larger], "recreate", PATRONI);
    expect_report(
        SAMPLE,
        &[larger, (":17-1", ":17-2")],
        "recreate",
        "roll.sh --apply home/kubernetes`",
    );
    expect_report(
        SAMPLE,
        &[("size: 2Gi", "size: 3Gi")],
        "recreate",
        "`home/redis/sessions/roll.sh`",
    );
}

#[test]
fn removing_two_members_at_once_is_worse_than_removing_one() {
    let six = SAMPLE.replace("members: 3", "members: 6");
    expect_report(&six, &[("members: 6", "members: 5")], "failover", PATRONI);
    expect_report(&six, &[("members: 6", "members: 4")], "outage", PATRONI);
}

#[test]
fn render_refuses_another_size_of_etcd() {
    let etcd =
        "{kind: etcd, members: 3, image: 'example.com/etcd:3.5'}\n    router: {image: 'example.com/haproxy:3.0'}";
    let shell = Shell::with_blueprint(&SAMPLE.replace("{kind: kubernetes}", etcd)).render();
    let file = "out/home/kubernetes/postgres-main-etcd.yaml";
    shell.edit("b.yaml", "etcd, members: 3", "etcd, members: 5");

    let refused = shell.run("render b.yaml -o out --force");
    assert!(refused.err.contains("consensus.members: 3"), "{}", refused.err);
    refused.exits(2);
    assert!(shell.read(file).contains("replicas: 3"));

    shell.run("render b.yaml -o out --move-nodes").exits(0);
    assert!(shell.read(file).contains("replicas: 5"));
}

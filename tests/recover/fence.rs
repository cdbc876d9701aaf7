//! The fence in the stages of a plan. The consumer `fence` runs its script on real servers.

use crate::support::Shell;

const OVERLAY: &str = "apiVersion: hagen.dev/v1\nkind: Overlay\npostgres: {main: {fence: true}}\n";
const CLIENT_GATE: &str = "name: fence-gate-main";

#[test]
fn the_survivor_still_answers_the_lost_region_and_asks_only_the_new_one() {
    for (blueprint, pool) in [
        (
            include_str!("../conformance/blueprints/own/recover.yaml"),
            "postgres-main-pool",
        ),
        (
            include_str!("../conformance/blueprints/own/cloudnative-pg.yaml"),
            "postgres-main",
        ),
    ] {
        let shell = Shell::with_blueprint(blueprint);
        shell.write("own.yaml", OVERLAY);
        shell
            .run("recover plan b.yaml own.yaml --lost east --as south -o dr")
            .exits(0);
        for stage in ["alone", "joining", "serving"] {
            let members = shell.read(&format!("dr/{stage}/west/kubernetes/postgres-main.yaml"));
            assert!(members.contains("recover/-/recover/main/west") && members.contains("type: LoadBalancer"));
            let pool = shell.read(&format!("dr/{stage}/west/kubernetes/{pool}.yaml"));
            assert!(
                pool.contains("name: fence-gate") && !pool.contains("\n    east main."),
                "{stage}"
            );
            assert_eq!(pool.contains("\n    south main."), stage != "alone", "{stage}");
        }
    }
}

#[test]
fn without_a_pool_the_fence_has_its_own_pods_which_stop_with_a_lost_region() {
    for blueprint in [
        include_str!("../conformance/blueprints/own/recover.yaml"),
        include_str!("../conformance/blueprints/own/cloudnative-pg.yaml"),
    ] {
        let mut direct: serde_json::Value = serde_yaml::from_str(blueprint).unwrap();
        direct["postgres"]["main"]["pool"] = serde_json::json!({"kind": "none"});
        direct["postgres"]["main"]["fence"] = true.into();
        let regions = direct["postgres"]["main"]["crossRegion"].as_object_mut().unwrap();
        regions.remove("poolEndpoints");
        let shell = Shell::with_blueprint(&direct.to_string().replace(r#""via":"pool""#, r#""via":"direct""#));
        shell.run("render b.yaml -o out").exits(0);
        shell.run("recover plan b.yaml --lost east --as south -o dr").exits(0);

        let pods = |tree: &str| shell.read(&format!("{tree}/kubernetes/postgres-main.fence.yaml"));
        assert!(pods("out/east").contains("replicas: 2") && pods("out/east").contains("\n    west main."));
        assert!(pods("dr/serving/west").contains("\n    south main."));
        assert!(pods("dr/alone/east").contains("replicas: 0"));

        let service = |tree: &str| shell.read(&format!("{tree}/kubernetes/shop.yaml"));
        assert!(service("out/east").contains(CLIENT_GATE) && service("dr/serving/west").contains(CLIENT_GATE));
        assert!(!service("out/west").contains(CLIENT_GATE));
    }
}

#[test]
fn only_the_clients_that_bypass_the_pool_have_a_gate_and_may_ask_the_other_region() {
    let shell = Shell::with_blueprint(include_str!("../conformance/blueprints/own/cloudnative-pg.yaml"));
    let report = "{image: 'example.com/report:1', schedule: '0 3 * * *', needs: {postgres.main: {via: direct}}}";
    let migrate = "{image: 'example.com/report:1', job: {before: [services.shop]}, needs: {postgres.main: {}}}";
    shell.write(
        "own.yaml",
        &format!("{OVERLAY}services: {{report: {report}, migrate: {migrate}}}\n"),
    );
    shell.run("render b.yaml own.yaml -o out").exits(0);

    for (name, has_gate) in [("report", true), ("shop", false), ("migrate", false)] {
        let objects = shell.read(&format!("out/east/kubernetes/{name}.yaml"));
        assert_eq!(objects.contains(CLIENT_GATE), has_gate, "{objects}");
        assert_eq!(objects.contains("name: FENCE_STARTUP"), has_gate, "{objects}");
        assert_eq!(objects.contains("the fence of postgres.main"), has_gate, "{objects}");
    }
}

#[test]
fn a_cluster_on_hosts_is_told_that_it_gets_no_fence() {
    let shell = Shell::with_blueprint(include_str!("../../examples/data-in-two-regions/blueprint.yaml"));
    shell.write("own.yaml", OVERLAY);
    shell.run("validate b.yaml").exits(0);
    shell.run("validate b.yaml own.yaml").exits(1);
}

#[test]
fn a_gate_keeps_the_qos_class_of_its_pod() {
    let shell = Shell::with_blueprint(include_str!("../conformance/blueprints/own/cloudnative-pg.yaml"));
    let amounts = "{cpu: '2', memory: 1Gi}";
    let shop =
        format!("{{needs: {{postgres.main: {{via: direct}}}}, resources: {{requests: {amounts}, limits: {amounts}}}}}");
    shell.write("own.yaml", &format!("{OVERLAY}services: {{shop: {shop}}}\n"));
    shell.run("render b.yaml own.yaml -o out").exits(0);

    let objects = shell.read("out/east/kubernetes/shop.yaml");
    let deployment = objects
        .split("\n---\n")
        .find(|object| object.contains("\nkind: Deployment\n"));
    let deployment: serde_json::Value = serde_yaml::from_str(deployment.unwrap()).unwrap();
    let pod = &deployment["spec"]["template"]["spec"];
    let gate = &pod["initContainers"][0]["resources"];
    assert_eq!(gate, &pod["containers"][0]["resources"]);
    assert_eq!(gate["requests"], gate["limits"]);
}

/// A blueprint whose service connects without the pool, with these further fields, and `own.yaml` for the fence.
fn direct_client(fields: &str) -> Shell {
    let blueprint = include_str!("../conformance/blueprints/own/cloudnative-pg.yaml");
    let shell = Shell::with_overlay(
        blueprint,
        &format!("services: {{shop: {{needs: {{postgres.main: {{via: direct}}}}, {fields}}}}}"),
    );
    shell.write("own.yaml", OVERLAY);
    shell
}

#[test]
fn a_new_gate_is_not_taken_for_the_address_of_another_datastore() {
    let shell = direct_client("");
    shell.run("render b.yaml o.yaml -o out").exits(0);
    shell
        .run("diff b.yaml o.yaml own.yaml --against out")
        .prints("fence-gate-main")
        .lacks("another datastore");
}

#[test]
fn no_container_of_a_block_replaces_the_gate() {
    direct_client("kubernetes: {pod: {initContainers: [{name: fence-gate-main, command: ['true']}]}}")
        .run("render b.yaml o.yaml own.yaml -o out")
        .exits(1)
        .prints("the name of this container is taken");
}

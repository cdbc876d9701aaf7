//! The fence in the stages of a plan. The consumer `fence` runs its script on real servers.

use crate::support::Shell;

const OVERLAY: &str = "apiVersion: hagen.dev/v1\nkind: Overlay\npostgres: {main: {fence: true}}\n";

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
fn a_cluster_on_hosts_is_told_that_it_gets_no_fence() {
    let shell = Shell::with_blueprint(include_str!("../../examples/data-in-two-regions/blueprint.yaml"));
    shell.write("own.yaml", OVERLAY);
    shell.run("validate b.yaml").exits(0);
    shell.run("validate b.yaml own.yaml").exits(1);
}

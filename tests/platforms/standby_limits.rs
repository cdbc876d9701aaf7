//! The order in which `diff` has people change the limits that standbys share, under every manager.

use super::cloudnative::REGIONS;
use crate::support::Shell;

const PODS: &str = include_str!("../conformance/blueprints/own/recover.yaml");
const HOSTS: &str = include_str!("../conformance/blueprints/loopback-regions.yaml");

fn write_overlay(shell: &Shell, fields: &str) {
    let blueprint: serde_json::Value = serde_yaml::from_str(&shell.read("b.yaml")).unwrap();
    let name = blueprint["postgres"].as_object().unwrap().keys().next().unwrap();
    shell.write(
        "o.yaml",
        &format!("apiVersion: hagen.dev/v1\nkind: Overlay\npostgres: {{{name}: {{{fields}}}}}\n"),
    );
}

#[test]
fn standbys_go_first_up_and_last_down() {
    const NAMES: &str =
        "max_connections and max_locks_per_transaction and max_prepared_transactions and max_worker_processes";
    for blueprint in [REGIONS, PODS, HOSTS] {
        let shell = Shell::with_blueprint(blueprint).render();
        assert!(
            shell
                .read("out/README.md")
                .contains("restart the standby regions first")
        );
        write_overlay(
            &shell,
            &format!("parameters: {{{}: 900}}", NAMES.replace(" and", ": 900,")),
        );
        shell
            .run("diff b.yaml o.yaml --against out --only patroni")
            .prints(&format!("to raise {NAMES}, change the standby regions"));
        shell.run("render b.yaml o.yaml -o raised --only patroni").exits(0);
        shell
            .run("diff b.yaml --against raised --only patroni")
            .prints(&format!("to lower {NAMES}, change the primary region"));
        write_overlay(
            &shell,
            "parameters: {max_connections: 900, max_locks_per_transaction: 32}",
        );
        shell
            .run("diff b.yaml o.yaml --against out --only patroni")
            .prints("split this into two changes");
        write_overlay(&shell, "parameters: {max_locks_per_transaction: 64, work_mem: 8MB}");
        shell
            .run("diff b.yaml o.yaml --against out --only patroni")
            .prints("work_mem")
            .lacks("stops replaying");
    }
}

#[test]
fn derived_values_and_the_managers_defaults_count() {
    for (blueprint, fields, advice) in [
        (PODS, "members: 6", "to raise max_wal_senders"),
        (
            PODS,
            "parameters: {max_worker_processes: 16}",
            "to raise max_worker_processes",
        ),
        (
            REGIONS,
            "parameters: {max_worker_processes: 16}",
            "to lower max_worker_processes",
        ),
    ] {
        let shell = Shell::with_blueprint(blueprint).render();
        write_overlay(&shell, fields);
        shell
            .run("diff b.yaml o.yaml --against out --only patroni")
            .prints(advice);
    }
}

#[test]
fn a_running_patroni_gets_the_order_too() {
    let shell = Shell::with_blueprint(PODS).render();
    shell.write(
        "live.json",
        r#"{"ttl": 20, "loop_wait": 5, "postgresql": {"parameters": {"max_wal_senders": 50}}}"#,
    );
    shell
        .run("diff b.yaml --against west=live.json")
        .prints("to lower max_wal_senders, change the primary region (east)");
}

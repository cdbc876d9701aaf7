//! A pool may open a file for each of its clients.

use std::process::Command;

use serde_json::Value;

use crate::support::Shell;

const PATRONI: &str = include_str!("../../examples/guides/change/blueprint.yaml");
const OPERATOR: &str = include_str!("../conformance/blueprints/own/cloudnative-pg.yaml");

/// The command of PgBouncer's container, which is empty if the operator chooses it.
fn pool_command(blueprint: &str, file: &str, clients: u32) -> Vec<String> {
    let shell = Shell::with_overlay(
        blueprint,
        &format!("postgres: {{main: {{pool: {{clients: {clients}}}}}}}"),
    );
    shell.run("render b.yaml o.yaml -o out").exits(0);
    let text = shell.read(file);
    let mut objects = text
        .split("\n---\n")
        .map(|it| serde_yaml::from_str::<Value>(it).unwrap());
    let pool = objects.find(|it| it["kind"] == "Pooler" || it["kind"] == "Deployment");
    let command = pool.unwrap()["spec"]["template"]["spec"]["containers"][0]["command"].take();
    serde_json::from_value::<Option<_>>(command)
        .unwrap()
        .unwrap_or_default()
}

#[test]
#[cfg(unix)]
fn a_pool_with_many_clients_raises_its_limit_of_open_files() {
    for (blueprint, file, program) in [
        (PATRONI, "out/home/kubernetes/postgres-main-pool.yaml", "pgbouncer"),
        (
            OPERATOR,
            "out/east/kubernetes/postgres-main.yaml",
            "/controller/manager",
        ),
    ] {
        assert!(!pool_command(blueprint, file, 500).concat().contains("ulimit"));

        let command = pool_command(blueprint, file, 3000);
        let wrapper = &command[..command.iter().position(|word| word == program).unwrap()];
        let limits = Command::new("sh")
            .args(["-c", r#"ulimit -Sn 64 && exec "$@""#, "sh"])
            .args(wrapper)
            .args(["sh", "-c", "ulimit -Sn; ulimit -Hn"])
            .output()
            .unwrap();
        let limits = String::from_utf8(limits.stdout).unwrap();
        let (soft, hard) = limits.trim().split_once('\n').unwrap();
        assert_eq!(soft, hard);
    }
}

#[test]
fn more_clients_restart_the_pool() {
    for blueprint in [PATRONI, OPERATOR] {
        let shell = Shell::with_overlay(blueprint, "postgres: {main: {pool: {clients: 3000}}}");
        shell.run("render b.yaml -o out").exits(0);
        shell
            .run("diff b.yaml o.yaml --against out")
            .prints("highest risk rolling-restart")
            .lacks("not rated");
    }
}

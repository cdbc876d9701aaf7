//! The names in the admission policy of the epoch. The consumer `epoch` gives the policy to a real API server.

use serde_json::Value;

use crate::support::Shell;

const BLUEPRINT: &str = include_str!("../conformance/lab/existing/migrated.yaml");

fn policy(epoch: u32, overlay: &str) -> Value {
    let shell = Shell::with_overlay(BLUEPRINT, &format!("metadata: {{epoch: {epoch}}}\n{overlay}")).render();
    shell.object("out/east", "ValidatingAdmissionPolicy", "hagen-epoch-shop")["spec"].clone()
}

fn listed(policy: &Value, name: &str) -> Vec<String> {
    let mut variables = policy["variables"].as_array().unwrap().iter();
    let variable = variables.find(|it| it["name"] == name).unwrap();
    serde_json::from_str(variable["expression"].as_str().unwrap()).unwrap()
}

#[test]
fn the_policy_names_the_databases_their_clients_and_their_variables() {
    let policy = policy(
        1,
        "services:
  web: {env: {DB_URL: {from: postgres.main, text: 'postgres://{host}/{database}'}, LOG_LEVEL: info}}
  report: {image: 'example.com/report:1', schedule: '0 3 * * *', needs: {postgres.main: {via: direct}}}
  pages: {image: 'example.com/pages:1', port: 8080}",
    );
    assert_eq!(
        listed(&policy, "namedObjects"),
        [
            "Cluster/postgres-main",
            "ConfigMap/report",
            "ConfigMap/web",
            "CronJob/report",
            "Deployment/web",
            "ObjectStore/postgres-main"
        ]
    );
    assert_eq!(
        listed(&policy, "connectionVariables"),
        ["DB_URL", "MAIN_HOST", "MAIN_PORT"]
    );
}

/// No policy can protect a policy, so older output must not weaken it.
#[test]
fn a_recovery_does_not_change_the_policy() {
    let later = "postgres: {main: {migrateFrom: null, backup: {generation: 1}}}";
    assert_eq!(policy(1, ""), policy(2, later));
}

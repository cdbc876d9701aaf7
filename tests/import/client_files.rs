//! The clients of a migration that read a part of their connection from a file.

use serde_json::{Value, json};

use super::migration::{ORDERS, OVERLAY, propose};
use crate::support::{RunResult, Shell, sample};

const FILES: &str = "b.yaml b.migration.yaml o.yaml";
const PASSWORD_FILE: &str = "{name: DB_PASSWORD_FILE, value: /run/login/password}";
const PASSWORD_VARIABLE: &str = "services: {web: {env: {DB_PASSWORD: {from: postgres.main, text: '{password}'}}}}";
const CUTOVER: &str = "postgres: {main: {migrateFrom: null}}";

fn check(shell: &Shell) -> RunResult {
    shell.run(&format!("validate {FILES}")).exits(0);
    shell.run(&format!("check {FILES}"))
}

fn rendered_variable(shell: &Shell, list: &str, name: &str) -> Value {
    shell.run(&format!("render {FILES} -o out")).exits(0);
    let web = shell.object("out/main", "Deployment", "web");
    let variables = web["spec"]["template"]["spec"][list][0]["env"].as_array().unwrap();
    variables.iter().find(|it| it["name"] == name).expect(name).clone()
}

#[test]
fn a_variable_does_not_silence_a_file_that_overrides_it() {
    let shell = propose(ORDERS, PASSWORD_VARIABLE);
    shell.assert_contains(OVERLAY, &["reads the file in `DB_PASSWORD_FILE`"]);
    check(&shell)
        .prints("RT103")
        .prints("`DB_PASSWORD_FILE` of `web` names a file with its password");
    shell
        .run(&format!("recover plan {FILES} --migrate postgres.main -o migration"))
        .prints("fail after the cutover: web");

    shell.edit("b.yaml", "value: /run/login/password", "value: ''");
    check(&shell).lacks("RT103");
}

#[test]
fn a_program_that_reads_only_a_file_may_mount_the_new_login() {
    let shell = propose(ORDERS, "");
    check(&shell).prints("give the Secret `postgres-main-app` the source's password");
    shell.edit("b.yaml", "secretName: orders", "secretName: postgres-main-app");
    check(&shell).lacks("RT103");
}

#[test]
fn every_way_to_a_file_is_reported() {
    let ways = [
        (
            "{name: LOGIN, value: /run/login/password}",
            "`LOGIN` of `web` names a file with its password",
        ),
        ("{name: TITLE, value: shop}", "`web` mounts the source's password"),
        (
            "{name: DB_PASS__FILE, value: /vault/login}",
            "`DB_PASS__FILE` of `web` names a file with its password",
        ),
        (
            "{name: PGPASSFILE, value: /vault/pgpass}",
            "`PGPASSFILE` of `web` names a file with its password",
        ),
        (
            "{name: DATABASE_URL_FILE, value: /run/login/url}",
            "names a file with its address",
        ),
        (
            "{name: DB_HOST_FILE, value: /run/login/host}",
            "names a file with its address",
        ),
    ];
    let variables = PASSWORD_VARIABLE.replace("env: {", "env: {DB_HOST: {from: postgres.main, text: '{host}'}, ");
    for (variable, finding) in sample(ways, 4) {
        check(&propose(&ORDERS.replace(PASSWORD_FILE, variable), &variables)).prints(finding);
    }

    let argument = ORDERS.replace(PASSWORD_FILE, "{name: TITLE, value: shop}").replace(
        "web:1\n",
        "web:1\n          args: [--password-file=/run/login/password]\n",
    );
    check(&propose(&argument, &variables)).prints("the command line of `web` names a file with its password");
}

#[test]
fn the_files_of_other_connections_are_not_reported() {
    for name in [
        "SMTP_PASSWORD_FILE",
        "REDIS_PASSWORD_FILE",
        "DB_SSL_CA_FILE",
        "REPORTS_DB_PASSWORD_FILE",
    ] {
        let manifests = ORDERS.replace(PASSWORD_FILE, &format!("{{name: {name}, value: /run/login/other}}"));
        check(&propose(&manifests, PASSWORD_VARIABLE)).lacks("RT103");
    }
}

#[test]
fn a_bitnami_image_gets_variables_instead_of_its_files() {
    let projected = "projected: {sources: [{secret: {name: web}}, {secret: {name: orders}}]}";
    let managed = ORDERS
        .replace("example.com/web:1", "docker.io/bitnami/gitea:1.24.3")
        .replace("secret: {secretName: orders}", projected);
    let adopted = managed.replace("kind: Deployment", "kind: DaemonSet");
    check(&propose(&adopted, "")).lacks("RT103").lacks("RT104");
    check(&propose(&managed, "")).lacks("RT103").lacks("RT104");

    let shell = propose(&managed, CUTOVER);
    assert_eq!(rendered_variable(&shell, "containers", "DB_PASSWORD_FILE")["value"], "");
    assert_eq!(
        rendered_variable(&shell, "containers", "DB_PASSWORD")["valueFrom"],
        json!({"secretKeyRef": {"name": "postgres-main-app", "key": "password"}})
    );
}

#[test]
fn a_script_that_reads_the_file_keeps_it_in_a_bitnami_image_too() {
    let script =
        "bitnami/superset:5\n          command: [bash, -c, 'export DB_PASSWORD=$(< $DB_PASSWORD_FILE); serve']";
    let shell = propose(&ORDERS.replace("example.com/web:1", script), "");
    check(&shell).prints("`DB_PASSWORD_FILE` of `web` names a file with its password");
    assert_eq!(
        rendered_variable(&shell, "containers", "DB_PASSWORD_FILE")["value"],
        "/run/login/password"
    );
}

#[test]
fn an_init_container_gets_a_variable_instead_of_the_file_with_its_host() {
    let init = "      initContainers:
        - name: schema
          image: bitnami/flyway:11
          volumeMounts: [{name: settings, mountPath: /etc/address, subPath: host}]
          env: [{name: SCHEMA_DB_HOST_FILE, value: /etc/address}]
      volumes: [{name: settings, configMap: {name: settings}}, ";
    let settings = "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {host: \"orders\\n\"}}";
    let shell = propose(&(ORDERS.replace("      volumes: [", init) + settings), CUTOVER);
    assert_eq!(
        rendered_variable(&shell, "initContainers", "SCHEMA_DB_HOST_FILE")["value"],
        ""
    );
    assert_eq!(
        rendered_variable(&shell, "initContainers", "SCHEMA_DB_HOST")["value"],
        "postgres-main-rw"
    );
}

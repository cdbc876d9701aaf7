//! The host, the version and the parameters that `hagen import` proposes for the source of a migration.

use super::migration::{ORDERS, OVERLAY, propose};
use crate::support::{Shell, sample};

const FILES: &str = "b.yaml b.migration.yaml o.yaml";
const DATABASE: &str = "- {name: POSTGRES_DB, value: shop}";
const SHARED: &str = "also leads to standbys";

#[test]
fn no_client_gets_a_service_that_also_leads_to_standbys() {
    let replicated = ORDERS.replace("replicas: 1", "replicas: 3");
    let shell = propose(&replicated, "");
    shell.assert_contains(OVERLAY, &["host: '<host>'", "orders-0.orders-hl"]);
    shell.run(&format!("render {FILES} -o out")).exits(1).prints("BP150");

    let with_host = |host: &str| {
        let shell = propose(
            &replicated,
            &format!("postgres: {{main: {{migrateFrom: {{host: {host}}}}}}}"),
        );
        shell.run(&format!("validate {FILES}")).exits(0);
        shell.run(&format!("check {FILES}"))
    };
    for host in sample(["orders", "orders.default.svc", "orders-hl"], 3) {
        with_host(host).prints(SHARED);
    }
    for host in sample(["orders-1.orders-hl", "orders-primary"], 2) {
        with_host(host).lacks("to standbys");
    }
    with_host("orders-read").prints("seems to lead to standbys");
}

#[test]
fn the_service_of_a_single_pod_is_the_host() {
    let shell = propose(ORDERS, "");
    shell.assert_contains(OVERLAY, &["{host: orders,"]);
    shell.run(&format!("check {FILES}")).lacks(SHARED);
}

fn client(name: &str, variables: &str, more_containers: &str) -> String {
    format!(
        "---\n{{apiVersion: apps/v1, kind: Deployment, metadata: {{name: {name}}}, spec: {{selector: {{matchLabels: \
         {{app: {name}}}}}, template: {{metadata: {{labels: {{app: {name}}}}}, spec: {{containers: [{{name: {name}, \
         image: 'example.com/web:1', env: [{variables}]}}, {more_containers}]}}}}}}}}\n"
    )
}

#[test]
fn many_readers_do_not_move_the_writer_to_a_replica() {
    let host = |name: &str, host: &str| client(name, &format!("{{name: PGHOST, value: {host}.data.svc}}"), "");
    let manifests = host("a", "db-read") + &host("b", "db-read") + &host("c", "db-primary");
    propose(&manifests, "").assert_contains(OVERLAY, &["host: '<host>'", "only the host of its replicas"]);
}

#[test]
fn cloud_sql_behind_its_proxy_gets_a_reason() {
    let proxy = "{name: proxy, image: 'example.com/cloud-sql-proxy:2', args: ['acme:europe-west1:orders']}";
    let shell = Shell::new();
    shell.write("in.yaml", &client("web", "{name: DB_HOST, value: 127.0.0.1}", proxy));
    shell
        .run("import in.yaml --managed -o b.yaml")
        .exits(0)
        .prints("no migration is proposed for stores.acme-europe-west1-orders: its clients reach it through the Cloud");

    // The advice leads to a proposal.
    propose(&client("web", "{name: PGHOST, value: 10.20.0.3}", ""), "")
        .assert_contains(OVERLAY, &["host: '10.20.0.3'"]);
}

#[test]
fn preloaded_statement_statistics_stay_preloaded() {
    let variable = "- {name: POSTGRESQL_SHARED_PRELOAD_LIBRARIES, value: 'pgaudit,pg_stat_statements'}";
    let arguments =
        "15.3.0\n          args: [-c, shared_preload_libraries=pg_stat_statements, -c, pg_stat_statements.track=all]";
    for (manifests, track) in [
        (
            ORDERS.replace(DATABASE, &format!("{DATABASE}\n            {variable}")),
            Some("top"),
        ),
        (ORDERS.replace("15.3.0", arguments), Some("all")),
        (ORDERS.to_owned(), None),
    ] {
        let shell = propose(&manifests, "");
        shell.run(&format!("render {FILES} -o out")).exits(0);
        let cluster = shell.object("out/main", "Cluster", "postgres-main");
        assert_eq!(
            cluster["spec"]["postgresql"]["parameters"]["pg_stat_statements.track"].as_str(),
            track
        );
    }
}

#[test]
fn earthdistance_needs_a_later_version_than_the_source() {
    propose(ORDERS, "").assert_contains(OVERLAY, &["version: 15"]);

    let script = "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: init}, \
                  data: {init.sql: 'CREATE EXTENSION earthdistance;'}}";
    let manifests = ORDERS
        .replace(
            "/bitnami/postgresql}",
            "/bitnami/postgresql}, {name: init, mountPath: /docker-entrypoint-initdb.d}",
        )
        .replace(
            "  volumeClaimTemplates:",
            "      volumes: [{name: init, configMap: {name: init}}]\n  volumeClaimTemplates:",
        );
    propose(&(manifests + script), "").assert_contains(OVERLAY, &["version: 17"]);
}

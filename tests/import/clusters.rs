//! `hagen import --managed` takes over a CloudNativePG Cluster with all of its values, or leaves it in `stores`.

use serde_json::json;

use crate::support::{Shell, sample};

const MAIN: &str = "out/main";
const SHOP: &str = include_str!("cluster.yaml");
const IN_TREE: &str = "
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: db, namespace: shop}
spec:
  instances: 1
  storage: {size: 5Gi}
  backup:
    retentionPolicy: 7d
    barmanObjectStore: {destinationPath: 'gs://backups', serverName: v2, googleCredentials: {gkeEnvironment: true}}
";

/// Imports and renders the manifests, and asserts that the import prints these texts.
fn import(manifests: &str, printed: &[&str]) -> Shell {
    let shell = Shell::new();
    shell.write("in.yaml", manifests);
    let mut result = shell
        .run("import in.yaml --managed -o b.yaml")
        .exits(0)
        .lacks("hunter2");
    for text in printed {
        result = result.prints(text);
    }
    shell.run("render b.yaml -o out").exits(0);
    shell
}

fn in_tree_schedule(name: &str) -> String {
    format!(
        "---\napiVersion: postgresql.cnpg.io/v1\nkind: ScheduledBackup\nmetadata: {{name: {name}, namespace: shop}}\n\
         spec: {{cluster: {{name: db}}, schedule: '@{name}'}}\n"
    )
}

#[test]
fn a_cluster_keeps_its_values_its_archive_and_its_clients() {
    let shell = import(SHOP, &["taken over as postgres.db", "deletes its volumes"]);
    shell.assert_contains("b.yaml", &["needs: {postgres.db: {}}"]);
    assert!(!shell.read("b.yaml").contains("neither renders nor changes"));

    let cluster = &shell.object(MAIN, "Cluster", "db")["spec"];
    assert_eq!(cluster["walStorage"]["size"], "2Gi");
    assert_eq!(
        cluster["postgresql"],
        json!({"parameters": {"TimeZone": "UTC", "max_connections": "200"}})
    );
    assert_eq!(
        cluster["plugins"][0]["parameters"],
        json!({"barmanObjectName": "bucket", "serverName": "db"})
    );
    let store = &shell.object(MAIN, "ObjectStore", "bucket")["spec"];
    assert_eq!(store["retentionPolicy"], "3m");
    assert_eq!(store["configuration"]["destinationPath"], "s3://backups/shop");
    assert_eq!(store["configuration"]["endpointURL"], "http://nas.example.com:9000");
    assert_eq!(
        shell.object(MAIN, "ScheduledBackup", "nightly")["spec"]["schedule"],
        "0 0 3 * * *"
    );
    assert_eq!(
        shell.pod(MAIN, "web")["containers"][0]["env"],
        json!([{"name": "DB_HOST", "value": "db-rw"}])
    );
}

#[test]
fn a_live_cluster_loses_only_the_defaults_that_its_manifest_lacks() {
    let manifest = SHOP.replace("instances: 2", "instances: 2\n  stopDelay: 1800");
    let metadata = r#"{name: db, uid: a1, annotations:
    {kubectl.kubernetes.io/last-applied-configuration: '{"spec": {"stopDelay": 1800}}'},"#;
    let defaults = "instances: 2
  startDelay: 3600
  bootstrap: {initdb: {database: app, owner: app, encoding: UTF8}}
  monitoring: {customQueriesConfigMap: [{name: cnpg-default-monitoring, key: queries}]}";
    let live = manifest
        .replace("{name: db,", metadata)
        .replace("instances: 2", defaults)
        .replace("TimeZone: UTC", "TimeZone: UTC, archive_mode: 'on', wal_level: logical");

    let file = "out/main/kubernetes/postgres-db.yaml";
    assert_eq!(import(&live, &[]).read(file), import(&manifest, &[]).read(file));
}

#[test]
fn in_tree_barman_becomes_the_plugin_with_the_same_archive() {
    let printed = [
        "Install the Barman Cloud plugin",
        "restarts the instances",
        "adds the daily schedule",
        "version of PostgreSQL is unknown",
    ];
    let shell = import(IN_TREE, &printed);
    let cluster = &shell.object(MAIN, "Cluster", "db")["spec"];
    assert!(cluster["backup"].is_null() && cluster["imageName"].is_null());
    assert_eq!(cluster["plugins"][0]["parameters"]["serverName"], "v2");
    assert_eq!(shell.object(MAIN, "ObjectStore", "db")["spec"]["retentionPolicy"], "7d");
}

#[test]
fn a_second_in_tree_schedule_must_change_its_method_first() {
    let manifests = format!("{IN_TREE}{}{}", in_tree_schedule("daily"), in_tree_schedule("weekly"));
    import(&manifests, &["db stays in `stores`", "ScheduledBackup weekly"]);

    let method = "'@weekly', method: plugin, pluginConfiguration: {name: barman-cloud.cloudnative-pg.io}";
    let shell = import(&manifests.replace("'@weekly'", method), &[]);
    assert_eq!(
        shell.object(MAIN, "ScheduledBackup", "daily")["spec"]["method"],
        "plugin"
    );
}

#[test]
fn a_refused_cluster_keeps_the_object_store_that_it_shares() {
    let (cluster, _) = SHOP.split_once("---").unwrap();
    let other = cluster
        .replace("name: db", "name: big")
        .replace("instances: 2", "instances: 99");
    let shell = import(
        &format!("{other}---\n{SHOP}"),
        &["big stays in `stores`", "a copy named db"],
    );
    assert_eq!(shell.objects(MAIN, "Cluster").len(), 1);
    shell.assert_contains("b.yaml", &["# - Cluster: big", "# - ObjectStore: bucket"]);
}

#[test]
fn a_cluster_that_cannot_be_kept_exactly_stays_in_stores() {
    let wal = "walStorage: {size: 2Gi}";
    let sql = "bootstrap: {initdb: {postInitSQL: [CREATE ROLE a PASSWORD 'hunter2']}}";
    let cases = [
        (wal, sql, "credential"),
        (wal, "replica: {enabled: true, source: other}", "replica cluster"),
        (":17.5", ":12.9", "PostgreSQL 12"),
        ("nas.example.com", "nas.${DOMAIN}", "contains a variable"),
        ("{name: bucket,", "{name: other,", "lack its ObjectStore bucket"),
        ("s3://backups", "s3://My_Backups", "backup.db.bucket"),
    ];
    for (old, new, reason) in sample(cases, 2) {
        let shell = import(&SHOP.replace(old, new), &["db stays in `stores`", reason]);
        shell.assert_contains("b.yaml", &["It stays in `stores`", "needs: {stores.db: {}}"]);
        assert!(!shell.read("b.yaml").contains("hunter2"));
        assert!(shell.objects(MAIN, "Cluster").is_empty());
    }
}

#[test]
fn an_assumed_namespace_is_printed() {
    import(
        &IN_TREE.replace(", namespace: shop", ""),
        &["import again with `--namespace`"],
    );
}

#[test]
fn the_plugin_gets_the_variables_that_in_tree_barman_had() {
    let cluster =
        format!("{IN_TREE}  envFrom: [{{configMapRef: {{name: proxy}}}}, {{secretRef: {{name: s3}}, prefix: AWS_}}]\n");
    let proxy = "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: proxy, namespace: shop}, \
                 data: {HTTPS_PROXY: 'http://proxy:3128'}}\n";
    let secret = "---\n{apiVersion: v1, kind: Secret, metadata: {name: s3, namespace: shop}, \
                  stringData: {SESSION_TOKEN: hunter2}}\n";
    import(
        &format!("{cluster}{proxy}"),
        &["stays in `stores`", "lack the keys of the Secret s3"],
    );

    let shell = import(&format!("{cluster}{proxy}{secret}"), &["taken over as postgres.db"]);
    assert!(!shell.read("b.yaml").contains("hunter2"));
    assert_eq!(
        shell.object(MAIN, "ObjectStore", "db")["spec"]["instanceSidecarConfiguration"]["env"],
        json!([
            {"name": "AWS_SESSION_TOKEN", "valueFrom": {"secretKeyRef": {"name": "s3", "key": "SESSION_TOKEN"}}},
            {"name": "HTTPS_PROXY", "valueFrom": {"configMapKeyRef": {"name": "proxy", "key": "HTTPS_PROXY"}}},
        ])
    );
}

#[test]
fn the_alerts_on_the_metrics_of_in_tree_barman_are_named() {
    let alert = "---\n{apiVersion: monitoring.coreos.com/v1, kind: PrometheusRule, \
                 metadata: {name: backups, namespace: shop}, \
                 spec: {groups: [{name: db, rules: [{alert: Failed, \
                 expr: 'cnpg_collector_last_failed_backup_timestamp > 0'}]}]}}";
    import(IN_TREE, &["with `barman_cloud_cloudnative_pg_io_` in those names."]);
    import(
        &format!("{IN_TREE}{alert}"),
        &["at least in the PrometheusRule backups"],
    );
}

//! A blueprint against a CloudNativePG Cluster that hagen did not write.

use crate::support::{Shell, sample};

const MANIFESTS: &str = include_str!("takeover.yaml");
const BLUEPRINT: &str = "apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
objectives: {rto: 1h, rpo: 1h}
regions: {main: {role: primary, zones: [a, b, c]}}
platform: {namespace: shop, sharedNamespace: true}
backup: {store: {kind: s3, bucket: backups}}
postgres:
  main:
    manager: cloudnative-pg
    instance: {id: shop-db}
    version: 16
    image: example.com/postgis:16.4
    database: app
    user: app
    storage: {size: 10Gi}
    pool: {kind: none}
    backup: {full: 0 0 * * *, retention: 28d, to: [backup.store], path: /cnpg, serverNames: {main: shop-db}}
    kubernetes:
      keep: [pods, settings, network]
      spec: {walStorage: {size: 5Gi}}
      objectStore: {spec: {configuration: {s3Credentials: {inheritFromIAMRole: true}}}}
";
const PLUGIN: &str = "plugins: [{name: barman-cloud.cloudnative-pg.io, parameters: {barmanObjectName: shared}}]";
const BUILT_IN: &str = "backup: {retentionPolicy: 4w, barmanObjectStore: \
    {destinationPath: 's3://backups/cnpg', s3Credentials: {inheritFromIAMRole: true}}}";
const DIFF: &str = "diff b.yaml --against in.yaml --max-risk";

fn with_manifests(manifests: &str) -> Shell {
    let shell = Shell::with_blueprint(BLUEPRINT);
    shell.write("in.yaml", manifests);
    shell
}

#[test]
fn other_spellings_and_a_copied_object_store_are_harmless() {
    let result = with_manifests(MANIFESTS).run(&format!("{DIFF} reload"));
    result
        .exits(0)
        .prints("continues the same archive")
        .lacks("spec.schedule")
        .lacks("wal_level");
}

#[test]
fn the_change_to_the_plugin_is_a_brief_outage() {
    let shell = with_manifests(&MANIFESTS.replace(PLUGIN, BUILT_IN));
    shell.run(&format!("{DIFF} rolling-restart")).exits(1);
    shell
        .run(&format!("{DIFF} brief-outage"))
        .exits(0)
        .prints("install the Barman Cloud plugin");
}

#[test]
fn a_cluster_that_differs_from_the_blueprint_stops_the_gate() {
    let edits = [
        ("backups/cnpg", "backups/other", "another archive"),
        ("4w", "5w", "retention is shorter"),
        ("4w", "null", "retention is shorter"),
        ("postgis", "timescale", "extensions"),
        ("imageName", "description", "default image"),
        ("10240Mi", "20Gi", "cannot shrink"),
        ("name: shop-db", "name: orders", "instance.id"),
    ];
    for manifests in [MANIFESTS, MANIFESTS.replace(PLUGIN, BUILT_IN).as_str()] {
        for (old, new, reason) in sample(edits, 3) {
            let shell = with_manifests(&manifests.replace(old, new));
            shell.run(&format!("{DIFF} brief-outage")).exits(1).prints(reason);
        }
    }
}

#[test]
fn a_field_that_only_the_existing_cluster_has_stops_the_gate() {
    for (field, reason) in [
        ("bootstrap: {recovery: {database: orders}}", "another database"),
        ("bootstrap: {initdb: {secret: {name: own}}}", "credentials.application"),
        ("tablespaces: [{name: cold, storage: {size: 1Gi}}]", "remove a volume"),
        ("maxSyncReplicas: 1", "gets weaker"),
        ("replica: {enabled: true, source: origin}", "stops following"),
    ] {
        let shell = with_manifests(&MANIFESTS.replace("instances: 3", &format!("instances: 3\n  {field}")));
        shell.run(&format!("{DIFF} brief-outage")).exits(1).prints(reason);
    }
}

#[test]
fn an_object_store_that_no_source_shows_is_not_rated() {
    for name in ["shop-db", "other"] {
        let shell = with_manifests(&MANIFESTS.replace("ObjectName: shared", &format!("ObjectName: {name}")));
        shell
            .run(&format!("{DIFF} recreate"))
            .exits(1)
            .prints("no source shows the ObjectStore");
    }
}

#[test]
fn a_move_from_stores_to_postgres_is_no_regression() {
    let shell = with_manifests(MANIFESTS);
    let (system, _) = BLUEPRINT.split_once("backup:").unwrap();
    let client = "services: {api: {image: 'api:1', port: 80, needs: {stores.main: {}}}}\n";
    let store =
        "stores: {main: {url: 'postgres://shop-db-rw:5432/app', members: 1, volume: node, noOtherBackups: true}}\n";
    shell.write("old.yaml", &format!("{system}{client}{store}"));
    shell.run("render old.yaml -o out").exits(0);

    shell.write(
        "b.yaml",
        &format!("{BLUEPRINT}{}", client.replace("stores", "postgres")),
    );
    let result = shell.run("diff b.yaml --against out --max-risk data-loss --fail-on-regression");
    result
        .exits(0)
        .prints("the takeover of Cluster shop/shop-db is not checked");
    shell.run("diff b.yaml --against out --max-risk outage").exits(1);
}

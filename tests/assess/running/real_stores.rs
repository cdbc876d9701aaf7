//! Only what keeps data is listed as a datastore, and each datastore is listed once.

use super::first_screen::stateful_set;
use super::{TARGETS, assess_dump, caller, with_dump};
use crate::assess::{list, standing};

fn resource(group: &str, kind: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: {group}/v1\nkind: {kind}\nmetadata: {{name: orders, namespace: data}}\nspec: {{{spec}}}\n"
    )
}

fn release(chart: &str, values: &str) -> String {
    let spec = format!("chart: {{spec: {{chart: {chart}}}}}, values: {{{values}}}");
    resource("helm.toolkit.fluxcd.io", "HelmRelease", &spec)
}

fn list_stores(objects: &str) -> Vec<String> {
    let dump = caller("data", "site", "MODE", "full") + objects;
    let report = assess_dump(&with_dump(&dump), "");
    let rows = list(&report["running"]["stores"]).iter();
    rows.map(|row| row["item"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn a_lone_database_that_hagen_cannot_read_is_unknown_by_name() {
    for object in [
        resource("hyperspike.io", "Valkey", "nodes: 3"),
        resource("pingcap.com", "TidbCluster", "version: v8"),
        resource("rds.aws.upbound.io", "Instance", "forProvider: {engine: postgres}"),
        release("postgresql-ha", ""),
        release("ledger-db", "persistence: {size: 1Gi}"),
        release("wiki", "mariadb: {enabled: true}"),
        release(
            "generic",
            "containers: {main: {image: {repository: docker.io/library/mongo}}}",
        ),
        resource(
            "argoproj.io",
            "Application",
            "source: {chart: ledger-db, helm: {values: 'storage: 1Gi'}}",
        ),
    ] {
        let report = assess_dump(&with_dump(&object), TARGETS);
        assert_eq!(report["running"]["stores"][0]["object"]["name"], "orders", "{object}");
        assert_eq!(standing(&report, "zone-loss"), "unknown", "{object}");
    }
}

#[test]
fn an_object_that_only_mentions_storage_or_an_engine_is_no_datastore() {
    for object in [
        release("csi-driver-nfs", "storageClass: {create: true, name: nfs}"),
        release(
            "provisioner",
            "storageClasses: [{name: local, parameters: {diskSize: 1Gi}}]",
        ),
        release("mariadb-operator", ""),
        release("wiki", "mariadb: {enabled: false}, pvc: {enabled: false}"),
        release("generic", "persistence: {tmp: {type: emptyDir, sizeLimit: 1Gi}}"),
        release("generic", "initContainers: [{image: postgres}]"),
        resource("hyperspike.io", "ValkeyUser", "name: web"),
        resource("db.example.com", "Postgres", "database: orders"),
        resource(
            "argoproj.io",
            "WorkflowTemplate",
            "volumeClaimTemplates: [{metadata: {name: build}}]",
        ),
        resource(
            "kustomize.toolkit.fluxcd.io",
            "Kustomization",
            "postBuild: {substitute: {PVC_SIZE: 1Gi}}",
        ),
        caller("data", "web", "SCRIPT", "${DB_HOST:?required}"),
        caller("data", "web", "DSN", "postgres://%s:5432/shop"),
        caller("data", "web", "DB_HOST", "{database}"),
    ] {
        assert_eq!(list_stores(&object), [""; 0], "{object}");
    }
}

#[test]
fn the_hosts_of_an_undefined_datastore_give_one_row() {
    for (first, second, rows) in [
        ("acme:europe-west1:main", "acme:europe-west1:main", 1),
        ("db-rw", "db-ro.data.svc.cluster.local", 1),
        ("db-0.db-headless", "db-1.db-headless.data.svc", 1),
        ("db", "db", 2),
        ("db-0.example.com", "db-1.example.com", 2),
    ] {
        let clients = caller("data", "web", "DB_HOST", first) + &caller("shop", "cart", "DB_HOST", second);
        let stores = list_stores(&clients);
        assert_eq!(stores.len(), rows, "{first} and {second}: {stores:?}");
    }
}

#[test]
fn a_release_is_the_datastore_that_clients_call_in_its_target_namespace() {
    let spec = "source: {chart: valkey, helm: {releaseName: sessions}}, destination: {namespace: shop}";
    let objects = [
        resource("argoproj.io", "Application", spec),
        caller("shop", "cart", "REDIS_HOST", "sessions-valkey"),
        caller("data", "web", "REDIS_HOST", "sessions-valkey.shop.svc"),
    ];
    assert_eq!(list_stores(&objects.concat()), ["stores.orders"]);
}

#[test]
fn the_output_of_a_release_takes_its_place() {
    let mut server = stateful_set("orders-postgresql", "postgres:17.2", "/var/lib/postgresql/data");
    server["metadata"]["labels"]["app.kubernetes.io/instance"] = "orders".into();
    server["metadata"]["labels"]["app.kubernetes.io/managed-by"] = "Helm".into();
    let objects = format!("{}---\n{server}", release("postgresql", ""));
    assert_eq!(list_stores(&objects), ["stores.orders-postgresql"]);
}

#[test]
fn the_release_of_an_application_with_a_volume_is_listed_as_not_checked() {
    let wiki = release("wiki", "persistence: {size: 1Gi}");
    assert_eq!(list_stores(&wiki), [""; 0]);
    with_dump(&(caller("shop", "web", "MODE", "full") + &wiki))
        .run("assess --from dump.yaml --verbose")
        .prints("HelmRelease orders");
}

#[test]
fn a_server_variable_names_a_datastore_as_a_host_variable_does() {
    let client = caller("data", "web", "POSTGRES_SERVER", "postgres-rw");
    assert_eq!(list_stores(&client), ["stores.postgres-rw"]);
    assert_eq!(list_stores(&caller("data", "web", "APP_SERVER", "puma")), [""; 0]);
}

#[test]
fn a_release_named_after_an_engine_is_a_datastore_if_its_chart_is_a_database() {
    let stores = |chart: &str| list_stores(&release(chart, "").replace("orders", "postgres"));
    assert_eq!(stores("cnpg-database"), ["stores.postgres"]);
    assert_eq!(stores("database-operator"), [""; 0]);
}

#[test]
fn a_scrape_target_is_no_datastore() {
    let config = "scrape_configs:\n- static_configs:\n  - targets:\n    - a.example.org:9200\n    \
         - b.example.org:9200\n\
        remote_write:\n- url: http://search.example.org:9200\n";
    assert_eq!(
        list_stores(&caller("data", "monitor", "CONFIG", config)),
        ["stores.search"]
    );
}

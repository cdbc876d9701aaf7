//! `hagen import --managed` proposes the migration of each PostgreSQL outside CloudNativePG.

use crate::support::Shell;

const SOURCES: &str = include_str!("sources.yaml");
const IMPORT: &str = "import in.yaml --managed -o b.yaml";
pub(super) const OVERLAY: &str = "b.migration.yaml";
pub(super) const ORDERS: &str = include_str!("orders.yaml");

fn import(manifests: &str, printed: &str) -> Shell {
    let shell = Shell::new();
    shell.write("in.yaml", manifests);
    shell.run(IMPORT).exits(0).prints(printed).lacks("hunter2");
    assert!(!shell.read(OVERLAY).contains("hunter2"));
    shell
}

/// Imports the manifests, names the bucket, and adds the overlay `o.yaml` with these fields.
pub(super) fn propose(manifests: &str, fields: &str) -> Shell {
    let shell = import(manifests, "is proposed");
    shell.edit(OVERLAY, "<bucket>", "shop-backups");
    let objectives = "objectives: {availability: 99%, rto: 4h, rpo: 1h}";
    shell.write(
        "o.yaml",
        &format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{objectives}\n{fields}\n"),
    );
    shell
}

#[test]
fn the_overlay_works_once_the_bucket_is_named() {
    let shell = import(SOURCES, "hagen recover plan b.yaml b.migration.yaml --migrate");
    shell.run("validate b.yaml b.migration.yaml").exits(1).prints("BP150");

    shell.edit(OVERLAY, "<bucket>", "shop-backups");
    shell.run("render b.yaml b.migration.yaml -o out").exits(0);
    shell.run("check b.yaml b.migration.yaml").lacks("RT103").lacks("RT104");
    shell
        .run("diff b.yaml b.migration.yaml --against in.yaml")
        .prints("Cluster")
        .lacks("data-loss");
    shell
        .run("recover plan b.yaml b.migration.yaml --migrate postgres.pg-chart -o migration")
        .exits(0);
}

#[test]
fn the_sources_and_their_clients_fill_the_overlay() {
    let shell = import(SOURCES, "replace <bucket> in");
    shell.assert_contains(
        OVERLAY,
        &[
            "storage: {size: '16Gi'}",
            "password: {secret: chart, key: password}",
            "admin: {user: postgres, password: {secret: chart, key: postgres-password}}",
            "also: [reports]",
            "user: mail_owner",
            "extensions: [pg_stat_kcache, pg_stat_statements, set_user]",
            "has extensions (postgis)",
            "port: 6543",
            "DB_NAME: {from: postgres.pg-chart, text: '{database}'}",
            "host={host} dbname=reports user={user} password={password}",
            "jdbc:postgresql://{host}/{database}?user={user}&password={password}&tcpKeepAlive=true",
            "{name: SCHEMA_URL}",
        ],
    );
    assert!(!shell.read(OVERLAY).contains("SMTP_USER"));
}

#[test]
fn a_variable_with_the_sources_unusual_port_follows_the_cluster() {
    let manifests = include_str!("../conformance/lab/real-nodes/unmanaged.yaml").replace("MAIN_", "ORDERS_");
    import(&manifests, "is proposed").assert_contains(OVERLAY, &["ORDERS_PORT: {from: postgres.main, text: '{port}'}"]);

    let own_port = manifests.replace(r#"value: "5433""#, r#"value: "8080""#);
    assert!(!import(&own_port, "is proposed").read(OVERLAY).contains("ORDERS_PORT"));
}

#[test]
fn no_value_of_a_secret_is_written_or_guessed() {
    let secret = "---\n{apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: \
                  {PGDATABASE: hunter2, QUEUE_URL: 'postgres://queue:hunter2@spilo/queue'}}";
    let manifests = SOURCES.replace("worker:1", "worker:1\n          envFrom: [{secretRef: {name: login}}]") + secret;
    import(&manifests, "replace <bucket>, <database> in").assert_contains(
        OVERLAY,
        &["PGDATABASE in the Secret login", "cannot rewrite `QUEUE_URL`"],
    );
}

#[test]
fn timescaledb_gets_a_reason_instead_of_a_proposal() {
    let manifests = SOURCES.replace("bitnami/postgresql:15.3.0", "timescale/timescaledb:2.17.0-pg16");
    let shell = import(&manifests, "stores.chart: it runs TimescaleDB");
    assert!(!shell.read(OVERLAY).contains("pg-chart"));
}

#[test]
fn an_existing_overlay_stays() {
    let shell = Shell::new();
    shell.write("in.yaml", SOURCES);
    shell.write(OVERLAY, "mine");
    shell.run(IMPORT).exits(0).prints("exists already");
    assert_eq!(shell.read(OVERLAY), "mine");
    shell.assert_contains("b.yaml", &["# kind: Overlay"]);
}

#[test]
fn the_proposed_backups_follow_the_objectives() {
    let cases = [
        ("--rto 30m --rpo 5m", "full: '0 */6 * * *', archiveTimeout: '2m'"),
        ("--rto 30m --rpo 1m", "full: '0 */2 * * *', archiveTimeout: '30s'"),
        ("--rto 4h --rpo 24h", "full: '0 2 * * *', archiveTimeout: '5m'"),
        ("--rto 5m --rpo 1m", "unlikely to meet the RTO"),
    ];
    for (objectives, expected) in cases {
        let shell = Shell::new();
        shell.write("in.yaml", ORDERS);
        shell.run(&format!("{IMPORT} {objectives}")).exits(0);
        shell.assert_contains(OVERLAY, &[expected]);

        shell.edit(OVERLAY, "<bucket>", "shop-backups");
        shell.run("check b.yaml b.migration.yaml").lacks("PG015").lacks("BK013");
    }
}

const SHOP: &str = include_str!("../../examples/running-cluster/cluster.yaml");

#[test]
fn a_database_that_only_an_unread_secret_names_is_not_guessed() {
    let shell = import(&SHOP.replace("DATABASE_NAME", "TITLE"), "<database>");
    shell.assert_contains(OVERLAY, &["database: '<database>'"]);
}

#[test]
fn a_plan_without_known_clients_warns_about_the_network_policy() {
    let shell = import(SHOP, "<bucket>");
    shell.edit(OVERLAY, "<bucket>", "shop-backups");
    let plan = "recover plan b.yaml b.migration.yaml --migrate postgres.main -o migration";
    shell.run(plan).exits(0).lacks("NetworkPolicy");

    let overlay = shell.read(OVERLAY);
    shell.write(OVERLAY, overlay.split_once("\nservices:").unwrap().0);
    shell.run(plan).exits(0).prints("its NetworkPolicy would block");
}

#[test]
fn a_source_that_a_variable_still_names_is_to_be_kept() {
    let shell = import(SHOP, "<bucket>");
    shell.edit(OVERLAY, "<bucket>", "shop-backups");
    shell.write(
        "after.yaml",
        "{apiVersion: hagen.dev/v1, kind: Overlay, metadata: {epoch: 1}, postgres: {main: {migrateFrom: null}}, \
         services: {web: {env: {REPORTS_URL: 'postgres://db/shop'}}}}",
    );
    shell
        .run("assess b.yaml b.migration.yaml after.yaml")
        .prints("may still have a client")
        .lacks("remove these");
}

#[test]
fn an_unbound_pvc_may_take_a_local_volume_of_its_class() {
    let unbound = SHOP.replace("volumeName: pvc-db", "storageClassName: manual");
    for (class, scope) in [("manual", "assumedScope: node"), ("other", "assumedScope: zone")] {
        let volume = format!(
            "{{apiVersion: v1, kind: PersistentVolume, metadata: {{name: disk}}, \
             spec: {{storageClassName: {class}, hostPath: {{path: /mnt/db}}}}}}"
        );
        import(&format!("{unbound}---\n{volume}\n"), "Imported").assert_contains("b.yaml", &[scope]);
    }
}

//! Default images, and the Containerfiles of the other images.

use crate::support::Shell;

const BLUEPRINT: &str = "apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions: {home: {role: primary, zones: [a, b, c]}}
monitoring: {runbooks: 'https://runbooks.example.com'}
postgres:
  main:
    version: 17
    image: example.com/patroni:17-1@sha256:618f9f7315683797fe8c75fb1833bdf7f9663bf996f6cc3bf9db2356a9d69f6a
    pool:
      mode: transaction
      image: 'example.com/pool:1@sha256:1ae2cebf61a99dd1fff3b16fb1ad005b410174233b10e612935133bb14374415'
    storage: {size: 10Gi}
redis: {cache: {memory: 256Mi, use: cache, topology: cluster}}
";
const CURRENT: &str = "image: ghcr.io/cloudnative-pg/postgresql:17.12-standard-trixie";

fn manifests(shell: &Shell) -> String {
    shell
        .files("out/home/kubernetes")
        .iter()
        .map(|file| shell.read(file))
        .collect()
}

#[test]
fn published_images_are_defaults_that_check_accepts_and_a_region_can_mirror() {
    let overlay = "regions: {home: {registries: {quay.io: own.example.com}}}";
    let shell = Shell::with_overlay(BLUEPRINT, overlay).render();
    let text = manifests(&shell);
    for image in [
        "docker.io/library/redis:7.4.11@sha256:",
        "docker.io/library/haproxy:3.0.31@sha256:",
        "docker.io/oliver006/redis_exporter:v1.45.0",
        "own.example.com/coreos/etcd:v3.5.34",
        "own.example.com/prometheuscommunity/postgres-exporter:v0.17.1@sha256:",
        "own.example.com/prometheuscommunity/pgbouncer-exporter:v0.12.1",
    ] {
        assert!(text.contains(image), "{image}");
    }
    shell
        .run("check b.yaml o.yaml --verbose")
        .prints("TG004")
        .lacks("K8130")
        .lacks("K8002")
        .lacks("BP257");
}

#[test]
fn an_optional_container_is_not_added_unasked() {
    let overlay = "monitoring: null\npostgres: {main: {consensus: {kind: kubernetes}}}";
    let shell = Shell::with_overlay(BLUEPRINT, overlay).render();
    let text = manifests(&shell);
    for image in ["library/haproxy", "coreos/etcd", "exporter:v"] {
        assert!(!text.contains(image), "{image}");
    }
}

#[test]
fn the_alerts_of_pgbackrest_exporter_are_rendered_only_with_it() {
    let backup = "postgres: {main: {backup: {full: '0 2 * * *', to: [backup.store]}}}
backup: {store: {kind: s3, bucket: backups, region: eu-central-1, encryption: none}}";
    for (exporters, is_watched) in [
        ("{defaults: true}", false),
        ("{pgbackrest: 'example.com/exporter:1'}", true),
    ] {
        let overlay = format!("{backup}\nmonitoring: {{dashboards: true, exporters: {exporters}}}");
        let text = manifests(&Shell::with_overlay(BLUEPRINT, &overlay).render());
        assert!(text.contains("alert: PostgresArchiveFailing"));
        assert_eq!(text.contains("pgbackrest_repo_status"), is_watched, "{exporters}");
        assert_eq!(text.contains("PostgresFullBackupOverdue"), is_watched, "{exporters}");
    }
}

#[test]
fn a_workload_identity_at_google_gives_pgbackrest_no_token_for_s3() {
    let overlay = "postgres: {main: {backup: {full: '0 2 * * *', to: [backup.amazon, backup.google]}}}
backup:
  amazon: {kind: s3, bucket: backups, region: eu-central-1}
  google: {kind: gcs, bucket: backups, workloadIdentity: backup@shop.iam.gserviceaccount.com}";
    let text = manifests(&Shell::with_overlay(BLUEPRINT, overlay).render());
    assert!(text.contains("repo1-s3-key-type=auto"));
}

#[test]
fn rclone_gets_the_endpoint_of_azure_and_google_as_a_url() {
    let overlay = "redis: {cache: {backup: {snapshot: '0 * * * *', to: [backup.azure, backup.google]}}}
backup:
  azure: {kind: azure-blob, account: shop, container: backups, endpoint: blob.example.com, encryption: kms}
  google: {kind: gcs, bucket: backups, endpoint: 'storage.example.com:4443', encryption: kms}";
    let text = manifests(&Shell::with_overlay(BLUEPRINT, overlay).render());
    assert!(text.contains("ENDPOINT=https://shop.blob.example.com"));
    assert!(text.contains("ENDPOINT=https://storage.example.com:4443/storage/v1/"));
}

#[test]
fn the_output_builds_the_images_that_the_lab_builds() {
    let shell = Shell::with_blueprint(BLUEPRINT).render();
    let example = include_str!("../../examples/images/postgres/Containerfile");
    let instructions = &example[example.find("\nARG ").unwrap()..];
    assert!(
        shell
            .read("out/global/images/postgres/Containerfile")
            .ends_with(instructions)
    );
    shell.assert_contains(
        "out/global/images/README.md",
        &[
            "postgres:17-bookworm",
            "--tag example.com/patroni:17-1 ",
            "--tag example.com/pool:1 ",
        ],
    );

    let files = shell.files("out/global/images");
    assert_eq!(files.len(), 3, "{files:?}");
    assert!(files.iter().all(|file| !shell.read(file).contains("examples/")));
}

#[test]
fn the_backup_image_has_the_engine_and_the_release_of_the_server() {
    for (server, engine, base) in [
        ("", "redis", "library/redis:7.4.11@"),
        ("image: 'redis:8.2.9-alpine',", "redis", "library/redis:8.2 "),
        ("image: 'valkey/valkey:9.1.0',", "valkey", "valkey/valkey:9.1 "),
    ] {
        let overlay = format!(
            "backup: {{store: {{kind: gcs, bucket: shop-backups}}}}
redis: {{cache: {{{server} backup: {{snapshot: '0 * * * *', image: 'example.com/b:1', to: [backup.store]}}}}}}"
        );
        let shell = Shell::with_overlay(BLUEPRINT, &overlay).render();
        shell.assert_contains("out/global/images/README.md", &[base]);
        shell.assert_contains(
            &format!("out/global/images/{engine}-backup/Containerfile"),
            &[&format!("$(id -u {engine}):$(id -g {engine})"), "google-cloud-cli"],
        );
    }
}

#[test]
fn a_new_cluster_is_current_and_an_existing_cluster_keeps_its_image() {
    let shell = Shell::with_blueprint(include_str!("../../blueprints/minimal.yaml"));
    shell.run("check b.yaml --verbose").exits(0).lacks("K8130");
    let check_tag = |tag: &str| {
        let overlay = format!("postgres: {{main: {{image: 'ghcr.io/cloudnative-pg/postgresql:{tag}'}}}}");
        Shell::with_overlay(&shell.read("b.yaml"), &overlay).run("check b.yaml o.yaml --verbose")
    };
    check_tag("17.99-standard-trixie").exits(0).lacks("K8130");
    check_tag("17-standard-trixie").prints("K8130");

    shell.edit("b.yaml", CURRENT, "");
    shell.run("check b.yaml").exits(1).prints(CURRENT);
    shell.run("upgrade b.yaml").exits(0);
    let shell = shell.render();
    assert!(manifests(&shell).contains("postgresql:17.11-202608170816-standard-trixie@sha256:91e0de66"));
    assert!(!shell.exists("out/global/images"));
}

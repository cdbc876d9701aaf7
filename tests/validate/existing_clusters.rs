//! A running CloudNativePG Cluster must load as it is. `tests/broken/` has the fields that hagen refuses.

use crate::support::Shell;

const EXISTING: &str = r##"apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
platform: {sharedNamespace: true}
regions: {home: {role: primary, zones: [a, b, c]}}
backup: {store: {kind: s3, bucket: backups}}
services:
  shop:
    image: example.com/shop:1.0
    port: 8080
    kubernetes: {keep: [disruption-budget], pod: {serviceAccountName: default}}
  shop-app: {image: "example.com/shop:1.0", port: 8080}
postgres:
  main:
    manager: cloudnative-pg
    instance: {id: shop}
    storage: {size: 20Gi}
    pool: {kind: none}
    database: postgres
    user: shop-user
    parameters: {shared_buffers: 4GB, log_destination: csvlog}
    backup: {full: "0 2 * * *", to: [backup.store], path: /cnpg, serverNames: {home: shop}}
    kubernetes:
      keep: [pods, settings, network]
      eligibleNodes: {a: 1}
      spec:
        walStorage: {size: 5Gi}
        storage: {size: 20Gi, pvcTemplate: {resources: {requests: {storage: 20Gi}}}}
        resources: {limits: {cpu: 0.1}}
        affinity: {nodeSelector: {kubernetes.io/hostname: one}, tolerations: [{operator: Exists}]}
        inheritedMetadata: {labels: {app.kubernetes.io/part-of: store}}
        managed: {roles: [{name: shop-user, login: true, passwordSecret: {name: shop-app}}]}
        postgresql:
          parameters: {TimeZone: UTC, log_line_prefix: "%m "}
          pg_hba: ["# Reports", include_if_exists /projected/hba.conf]
          synchronous: {method: first, number: 3, standbyNamesPost: [far]}
      objectStore: {spec: {configuration: {wal: {compression: gzip}}}}
      scheduledBackup: {spec: {schedule: "@every 12h"}}
"##;

#[test]
fn kept_groups_admit_what_the_operator_accepts() {
    let shell = Shell::with_overlay(EXISTING, "postgres: {main: {kubernetes: {keep: []}}}");
    shell.run("render b.yaml --stdout").exits(0).prints("TimeZone");
    shell
        .run("validate b.yaml o.yaml")
        .exits(1)
        .prints("error[BP408]")
        .prints("error[BP411]");
}

#[test]
fn an_overlay_sets_and_removes_fields_of_the_block() {
    Shell::with_overlay(
        EXISTING,
        "postgres: {main: {kubernetes: {spec: {walStorage: null, managed: {roles: []}, logLevel: debug}}}}",
    )
    .run("render b.yaml o.yaml --stdout")
    .exits(0)
    .prints("logLevel: debug")
    .lacks("walStorage")
    .lacks("roles:");
}

#[test]
fn an_environment_needs_its_own_archive_path() {
    let patch = "postgres: {main: {backup: {path: /cnpg/staging}}}";
    let shell = Shell::with_overlay(EXISTING, "environments: {staging: {platform: {namespace: staging}}}");
    shell
        .run("validate b.yaml o.yaml")
        .prints("BP285")
        .prints("/cnpg/staging");
    shell.edit("o.yaml", "platform:", &format!("{patch}, platform:"));
    shell.run("validate b.yaml o.yaml").exits(0).lacks("BP285");
}

#[test]
fn terraform_needs_the_region_of_the_bucket() {
    Shell::with_overlay(EXISTING, "platform: {aws: {account: '123456789012'}}")
        .run("validate b.yaml o.yaml")
        .exits(1)
        .prints("error[BP070]");
}

//! `assess` passes no recovery of a datastore whose settings `check` reports as refused.

use super::{CLAIM, Passes, answer, item_results, server, verdict, workload};
use crate::support::{Shell, sample};

const OBJECTIVES: &str = "--rto 2h --rpo 30h";
const CLUSTER: &str = "
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: db, namespace: shop}
spec:
  instances: 3
  imageName: ghcr.io/cloudnative-pg/postgresql:17.6-standard-trixie
  storage: {size: 10Gi}
  postgresql: {parameters: {work_mem: 8MB}}
  backup: {barmanObjectStore: {destinationPath: 's3://archive/', s3Credentials: {inheritFromIAMRole: true}}}
---
apiVersion: postgresql.cnpg.io/v1
kind: ScheduledBackup
metadata: {name: db, namespace: shop}
spec: {cluster: {name: db}, schedule: '0 0 2 * * *'}
";
const FAILOVER: &str = "
apiVersion: databases.spotahome.com/v1
kind: RedisFailover
metadata: {name: db, namespace: shop}
spec:
  sentinel: {replicas: 3}
  redis:
    replicas: 3
    storage: {persistentVolumeClaim: {metadata: {name: db}, spec: {resources: {requests: {storage: 8Gi}}}}}
    customConfig: [appendonly yes, maxmemory 1gb, min-replicas-to-write 1]
";
const SCHEDULE: &str = "
---
apiVersion: velero.io/v1
kind: Schedule
metadata: {name: nightly, namespace: velero}
spec:
  schedule: '15 4 * * *'
  template: {includedNamespaces: [shop], defaultVolumesToFsBackup: true, ttl: 336h}
";

/// The result of `db` in a scenario. It must be the same for the manifests and for their import.
fn assess(objects: &str, scenario: &str) -> Passes {
    let shell = Shell::empty();
    shell.write("dump.yaml", objects);
    shell
        .run(&format!("import dump.yaml --managed {OBJECTIVES} -o b.yaml"))
        .exits(0);
    let [written, imported] = [format!("--from dump.yaml {OBJECTIVES}"), "b.yaml".to_owned()].map(|source| {
        item_results(&answer(&shell, &format!("assess {source}")))[&(scenario.to_owned(), "db".to_owned())]
    });
    assert_eq!(written.is_pass(), imported.is_pass(), "{scenario} of {objects}");
    written
}

fn has_error(objects: &str, rule: &str) -> bool {
    let shell = Shell::empty();
    shell.write("dump.yaml", objects);
    let report = answer(&shell, "check --files dump.yaml");
    let mut findings = report["findings"].as_array().unwrap().iter();
    findings.any(|finding| finding["id"] == rule && finding["level"] == "error")
}

#[test]
fn a_setting_that_check_reports_as_refused_ends_the_pass() {
    let redis = "'redis:7', args: [redis-server, --appendonly, 'yes', --maxmemory, 1gb]";
    let redis = server(redis, "/data", CLAIM) + SCHEDULE;
    let cases = [
        (
            CLUSTER,
            "work_mem: 8MB",
            "archive_mode: 'off'",
            "PG132",
            "data-corruption",
        ),
        (CLUSTER, "work_mem: 8MB", "wal_log_hints: 'off'", "PG132", "node-loss"),
        (CLUSTER, "work_mem: 8MB", "wal_keep_segments: '8'", "PG106", "node-loss"),
        (FAILOVER, "maxmemory 1gb", "maxmemory 1Gi", "RD130", "node-loss"),
        (FAILOVER, "to-write 1", "to-write 3", "RD133", "node-loss"),
        (&redis, "1gb", "1Gi", "RD130", "node-loss"),
        (&redis, "1gb", "1Gi", "RD130", "data-corruption"),
        (&redis, "336h", "14d", "BK105", "data-corruption"),
    ];
    for (objects, sound, refused, rule, scenario) in sample(cases, 3) {
        assert!(
            !has_error(objects, rule) && assess(objects, scenario).is_pass(),
            "{sound}"
        );
        let faulty = objects.replace(sound, refused);
        assert!(has_error(&faulty, rule), "{refused}");
        assert!(!assess(&faulty, scenario).is_pass(), "{refused}");
    }
}

#[test]
fn a_workload_that_cannot_run_has_no_pass() {
    for (fields, expected) in [
        ("imagePullPolicy: Always", "holds"),
        ("ports: [{containerPort: web}]", "unknown"),
        ("readinessProbe: {tcpSocket: {port: http}}", "unknown"),
    ] {
        let spread = "topologySpreadConstraints: [{maxSkew: 1, topologyKey: kubernetes.io/hostname, \
            whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: db}}}]";
        let shell = Shell::empty();
        shell.write("dump.yaml", &workload(3, &format!("image: web:1, {fields}"), spread));
        assert_eq!(verdict(&shell, "node-loss", "outage"), expected, "{fields}");
    }
}

#[test]
fn a_cluster_from_the_api_server_was_accepted() {
    let stored = CLUSTER.replace("work_mem: 8MB", "wal_log_hints: 'off'").replacen(
        "namespace: shop",
        "namespace: shop, uid: 0b1e",
        1,
    );
    let shell = Shell::empty();
    shell.write("dump.yaml", &stored);
    shell
        .run(&format!("assess --from dump.yaml {OBJECTIVES}"))
        .lacks("cannot run as it is written");
}

#[test]
fn the_settings_of_an_operator_limit_the_lag() {
    assert_eq!(assess(FAILOVER, "store-primary"), Passes::Yes);
    let unlimited = FAILOVER.replace(", min-replicas-to-write 1", "");
    assert_eq!(assess(&unlimited, "store-primary"), Passes::Conditionally);
}

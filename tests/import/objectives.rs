//! `hagen import --rto … --rpo …`, and what `hagen check` says about the result.

use crate::support::{RunResult, Shell};

const OBJECTIVES: &str = "--rto 30m --rpo 5m";
const CHECK: &str = "check b.yaml --format concise";

const CLUSTER: &str = "---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: db}
spec:
  instances: 3
  imageName: ghcr.io/cloudnative-pg/postgresql:17.5
  storage: {size: 20Gi}
  postgresql: {synchronous: {method: any, number: 1, dataDurability: preferred}}
";

const ARCHIVE: &str = "  backup:
    retentionPolicy: 30d
    barmanObjectStore:
      destinationPath: s3://backups/db
      s3Credentials: {accessKeyId: {name: s3, key: id}, secretAccessKey: {name: s3, key: key}}
";

const WEB: &str = "---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: example.com/web:1.0
          ports: [{containerPort: 80}]
          env: [{name: POSTGRES_HOST, value: db-rw}]
          startupProbe: {tcpSocket: {port: 80}, failureThreshold: 30}
          readinessProbe: {httpGet: {path: /health, port: 80}}
          livenessProbe: {httpGet: {path: /health, port: 80}, timeoutSeconds: 10}
";

const SERVICE: &str = "---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80}]}
";

fn import(parts: &[&str], flags: &str) -> (Shell, RunResult) {
    let shell = Shell::new();
    shell.write("in.yaml", &parts.concat());
    let result = shell.run(format!("import in.yaml --managed -o b.yaml {flags}").trim_end());
    (shell, result)
}

#[test]
fn an_ordinary_system_passes_check_but_keeps_its_verdict() {
    let (shell, result) = import(&[CLUSTER, ARCHIVE, WEB, SERVICE], OBJECTIVES);
    result.exits(0).lacks("hagen check");
    assert!(shell.read("b.yaml").contains("\nobjectives: {rto: '30m', rpo: '5m'}\n"));
    shell
        .run(CHECK)
        .exits(0)
        .prints("warning[PG015]")
        .prints("info[BK016]")
        .prints("info[BK007]")
        .prints("info[K8015]")
        .prints("info[K8016]")
        .prints("info[K8018]");
    shell.run("assess b.yaml").exits(1);
}

#[test]
fn missing_objectives_are_asked_for_and_never_invented() {
    for (flags, missing) in [
        ("", "`--rto 30m --rpo 5m`"),
        ("--rto 1h", "`--rpo 5m`"),
        ("--rpo 1h", "`--rto 30m`"),
    ] {
        let (shell, result) = import(&[CLUSTER, ARCHIVE], flags);
        result.exits(0).prints(missing).lacks("baseline");
        shell.run(CHECK).exits(1).prints("error[TG004]");
    }
}

#[test]
fn an_rto_of_zero_is_refused_before_a_file_is_written() {
    let (shell, result) = import(&[CLUSTER], "--rto 0");
    result.exits(2).prints("an RTO of zero cannot be met");
    shell.run("import in.yaml -o b.yaml").exits(0);
}

#[test]
fn objectives_change_no_cluster_and_no_adopted_workload() {
    let adopted = WEB.replace("Deployment", "DaemonSet").replace("  replicas: 3\n", "");
    let render = |flags| {
        import(&[CLUSTER, ARCHIVE, &adopted], flags)
            .0
            .run("render b.yaml --stdout")
            .out
    };
    let plain = render("");
    assert!(
        plain.contains("kind: Cluster") && plain.contains("kind: DaemonSet"),
        "{plain}"
    );
    assert_eq!(plain, render("--rto 30s --rpo 0"));
}

#[test]
fn a_certain_fault_is_announced_and_both_ways_on_work() {
    let baseline = "check b.yaml --baseline hagen-baseline.txt";
    let record = format!("{baseline} --write-baseline");
    let (shell, result) = import(&[CLUSTER, ARCHIVE], "--rto 30m --rpo 2m");
    result
        .exits(0)
        .prints("will report 1 error in the imported system (PG015)")
        .prints(&record);
    shell.run("check b.yaml").exits(1).prints("set `archiveTimeout: 110s`");

    shell.run(&record).exits(0);
    shell.run(baseline).exits(0);

    shell.edit("b.yaml", "archiveTimeout: '5m'", "archiveTimeout: 110s");
    shell.run(CHECK).exits(0).lacks("PG015");
}

#[test]
fn a_cluster_without_a_backup_gets_the_warning_of_its_manifest() {
    let (shell, _) = import(&[CLUSTER], OBJECTIVES);
    for command in [CHECK, "check --files in.yaml --format concise"] {
        shell.run(command).exits(0).prints("warning[BK025]").lacks("PG102");
    }
}

#[test]
fn evidence_raises_the_level_of_a_shared_probe_path() {
    let (shell, _) = import(
        &[CLUSTER, &WEB.replace("/health", "/actuator/health"), SERVICE],
        OBJECTIVES,
    );
    shell.run(CHECK).exits(0).prints("warning[K8018]");
    shell.edit("b.yaml", "readiness: {", "readiness: {asks: [postgres.db], ");
    shell.run(CHECK).exits(1).prints("error[K8018]");
}

#[test]
fn assumed_zones_cause_no_error() {
    let (shell, _) = import(&[include_str!("../rules/K8004/fail.yaml")], OBJECTIVES);
    shell.run(CHECK).exits(0).prints("warning[K8004]");
    shell.edit("b.yaml", "zonesAssumed: true", "zonesAssumed: false");
    shell.run(CHECK).exits(1).prints("error[K8004]");
}

#[test]
fn a_limit_range_that_stays_behind_causes_no_error() {
    let (shell, _) = import(&[include_str!("../rules/K8011/pass-range.yaml")], OBJECTIVES);
    shell.run("check b.yaml").exits(0).prints("LimitRange");
}

#[test]
fn the_proposed_migration_passes_check_before_and_after_the_cutover() {
    let (shell, _) = import(
        &[include_str!("../../examples/running-cluster/cluster.yaml")],
        OBJECTIVES,
    );
    shell.edit("b.migration.yaml", "<bucket>", "backups");
    shell
        .run("check b.yaml b.migration.yaml --format concise")
        .exits(0)
        .prints("info[BK016]");

    shell.write(
        "done.yaml",
        "apiVersion: hagen.dev/v1\nkind: Overlay\npostgres: {main: {migrateFrom: null}}\n",
    );
    shell
        .run("check b.yaml b.migration.yaml done.yaml")
        .exits(0)
        .prints("warning[BK016]")
        .prints("--drill");
}

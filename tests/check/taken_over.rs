//! `check` describes a taken-over CloudNativePG Cluster as it runs, and its clients stay as they are.

use crate::support::{RunResult, Shell};

/// `web` needs `postgres.db`. That is the Cluster `shop`, which keeps everything.
const BLUEPRINT: &str = include_str!("taken-over.yaml");

fn run(command: &str, overlay: &str) -> RunResult {
    let shell = Shell::new();
    shell.write("b.yaml", BLUEPRINT);
    shell.write(
        "o.yaml",
        &format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{overlay}\n"),
    );
    shell.run(&format!("{command} b.yaml o.yaml")).lacks("error[BP")
}

fn cluster(fields: &str) -> String {
    format!("postgres: {{db: {{{fields}}}}}\n")
}

fn web(fields: &str) -> String {
    format!("services: {{web: {{{fields}}}}}\n")
}

#[test]
fn a_client_gets_no_variables_unless_it_asks_or_the_cluster_is_new() {
    run("render --stdout", "").exits(0).lacks("DB_HOST");
    run("render --stdout", &web("needs: {postgres.db: {env: DATABASE_URL}}")).prints("DB_HOST");
    run("render --stdout", &cluster("instance: null")).prints("DB_HOST");
}

#[test]
fn existing_clients_are_wired() {
    for fields in [
        "env: {DB_HOST: shop-rw}",
        "secrets: {DB_PASSWORD: {secret: shop-app, key: password}}",
        "kubernetes: {container: {envFrom: [{configMapRef: {name: web}}]}}",
        "env: {DB_HOST: another-database}, needs: null",
    ] {
        run("check", &web(fields)).lacks("RT103").lacks("RT104");
    }
}

#[test]
fn another_host_is_reported_until_the_cluster_lists_it() {
    let client = web("env: {DB_HOST: bouncer}, kubernetes: {container: {envFrom: [{secretRef: {name: shop-env}}]}}");
    run("check", &client).prints("warning[RT103]");

    let listed = client + &cluster("kubernetes: {observed: {services: [bouncer]}}");
    run("check", &listed).lacks("RT103").lacks("RT104");
}

#[test]
fn omitted_defaults_are_reported_and_the_fixes_work() {
    for (id, fix) in [
        ("PG026", "parameters: {max_slot_wal_keep_size: 2GB}"),
        (
            "PG102",
            "kubernetes: {spec: {affinity: {topologyKey: topology.kubernetes.io/zone}}}",
        ),
        ("BK018", "backup: {retention: 30d}"),
    ] {
        run("check", "").prints(id);
        run("check", &cluster(fix)).lacks(id);
    }
    run("check", "")
        .prints("recreate the standbys")
        .prints("set `backup.retention`")
        .prints("`immutable: 30d`");
}

#[test]
fn only_the_memory_limit_of_the_block_counts() {
    let buffers = "parameters: {shared_buffers: 2GB}";
    run("check", &cluster(buffers)).lacks("PG103");

    let limit = "kubernetes: {spec: {resources: {limits: {memory: 1Gi}}}}";
    run("check", &cluster(&format!("{buffers}, {limit}"))).prints("error[PG103]");
}

#[test]
fn faults_of_the_block_are_reported_at_their_lines_and_still_render() {
    // With `tls`, hagen's own line comes first in the rendered `pg_hba`.
    let overlay = "postgres:
  db:
    tls: {secret: tls}
    kubernetes:
      metadata: {annotations: {cnpg.io/skipEmptyWalArchiveCheck: enabled}}
      scheduledBackup: {spec: {schedule: '0 2 * * *'}}
      spec:
        postgresql:
          pg_hba:
            - host all all all trust
            - host all all all scram-sha-256";
    let mut report = run("check", overlay).lacks("found in the rendered file");
    for (id, line) in [("PG131", 7), ("BK132", 8), ("PG105", 12)] {
        report = report.prints(id).prints(&format!("o.yaml:{line}:"));
    }
    run("render --stdout", overlay).exits(0);
}

#[test]
fn the_fix_of_a_five_field_schedule_keeps_the_backup_daily() {
    for written in ["0 3 * * *", "0 0 3 * *"] {
        let fields = format!("kubernetes: {{scheduledBackup: {{spec: {{schedule: '{written}'}}}}}}");
        run("check", &cluster(&fields)).prints("set it to `0 0 3 * * *`");
    }
}

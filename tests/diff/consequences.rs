//! Edits whose consequence no single field of an object shows, and the first line of their report.

use crate::support::{RunResult, Shell};

const BASE: &str = include_str!("gate.yaml");
const GEO: &str = "\
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: crm}
strategy: active-active
regions:
  eu-west-1:
    role: primary
    provider: aws
    zones: [eu-west-1a, eu-west-1b]
    geo: {continents: [EU], default: true}
    loadBalancer: {dnsName: crm-1.eu-west-1.elb.amazonaws.com}
  us-east-1:
    role: secondary
    provider: aws
    zones: [us-east-1a, us-east-1b]
    geo: {continents: [NA]}
    loadBalancer: {dnsName: crm-2.us-east-1.elb.amazonaws.com}
services:
  web:
    image: example.com/crm:1.0.0
    port: 3000
    probes: {readiness: {http: /up}}
    exposure: public
    route: {path: /}
edge: {ingress: alb}
dns: {zone: example.com, hostedZoneId: Z0000000EXAMPLE, records: {crm: {routing: geolocation}}}
";

fn committed(blueprint: &str) -> Shell {
    let shell = Shell::with_blueprint(blueprint);
    for line in ["init -q", "add .", "commit -qm base"] {
        shell.git(line).exits(0);
    }
    shell
}

/// Rates the committed blueprint with these replacements.
fn gate(shell: &Shell, edits: &[(&str, &str)], flags: &str) -> RunResult {
    shell.git("checkout -q b.yaml").exits(0);
    for (old, new) in edits {
        shell.edit("b.yaml", old, new);
    }
    shell.run(&format!("diff b.yaml --against git:main {flags}"))
}

#[track_caller]
fn assert_begins(result: RunResult, start: &str) {
    let report = result.exits(1).out;
    assert!(report.starts_with(start), "{report}");
}

#[test]
fn another_manager_moves_the_clients_to_an_empty_database() {
    let patroni = BASE.replace("manager: cloudnative-pg", "manager: patroni").replace(
        "mode: transaction",
        "mode: transaction, image: 'r.example.com/pgbouncer:1.24'",
    );
    let edits = [("manager: patroni", "manager: cloudnative-pg"), ("min: 6", "min: 7")];
    assert_begins(
        gate(&committed(&patroni), &edits, ""),
        "`postgres.main.manager` at `b.yaml:20` changes from `patroni` to `cloudnative-pg`. \
         `Cluster parcel/postgres-main` (data-loss): the clients move to a new, empty database",
    );
}

#[test]
fn the_comment_begins_with_the_edit_that_causes_the_worst_consequence() {
    let shell = committed(BASE);
    // The archive comes from `postgres.main`, as the harmless edit does.
    let edits = [("20Gi", "30Gi"), ("parcel-backups", "other")];
    assert_begins(
        gate(&shell, &edits, "--max-risk rolling-restart --format markdown"),
        "### hagen diff: do not merge: `backup.store.bucket` at `b.yaml:30` changes from `parcel-backups` to `other`. \
         `ObjectStore",
    );
    assert_begins(
        gate(&shell, &[("min: 6", "min: 2")], "--fail-on-regression"),
        "`services.api.replicas.min` at `b.yaml:12` changes from `6` to `2`, so the RTO",
    );
    // The rows may hide the value of a variable.
    assert_begins(
        gate(&shell, &[("mysql-live", "mysql-test")], ""),
        "`services.api.env.REPORTS_URL` at `b.yaml:15` changes. ",
    );
}

#[test]
fn another_cluster_selector_or_distribution_needs_a_review() {
    let blueprint = BASE
        .replace("role: primary", "role: primary, kubeContext: live")
        .replace(
            "operations:",
            "platform: {monitoring: {labels: {picked: 'yes'}}}\noperations:",
        )
        .replace(
            "monitoring: {runbooks",
            "monitoring: {prometheus: {flavour: operator}, runbooks",
        );
    let shell = committed(&blueprint);
    let edits = [("live,", "test,"), ("picked: 'yes'", "team: a"), ("trixie", "bookworm")];
    gate(&shell, &edits, "--max-risk brief-outage --format json")
        .exits(1)
        .prints("another kubectl context")
        .prints("by the label `picked`")
        .prints("REINDEX");
    gate(
        &shell,
        &[("flavour: operator", "flavour: files")],
        "--max-risk brief-outage",
    )
    .exits(1)
    .prints("now only in files");
    let harmless = [
        ("picked: 'yes'", "picked: 'yes', team: a"),
        ("team-a", "team-b"),
        ("16.16", "16.17"),
    ];
    gate(&shell, &harmless, "--max-risk brief-outage").exits(0);
}

#[test]
fn a_location_passes_while_its_clients_keep_their_answer() {
    let shell = committed(GEO);
    gate(&shell, &[("[EU]", "[EU, AF]")], "--max-risk reload").exits(0);
    gate(&shell, &[("[NA]", "[NA, SA]")], "--max-risk reload").exits(1);
    // Canada leaves the record of its continent.
    gate(&shell, &[("[EU]", "[EU], countries: [CA]")], "--max-risk reload").exits(1);
}

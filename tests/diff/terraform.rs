//! Terraform in two trees, compared by resource and attribute.

use serde_json::Value;

use crate::support::{sample, with_tree};

const STORES: &str = include_str!("../conformance/blueprints/providers.yaml");
const AWS: &str = include_str!("../conformance/blueprints/own/aws.yaml");
const GOOGLE: &str = include_str!("../conformance/blueprints/google-standby.yaml");
const HOSTED: &str = include_str!("../../blueprints/vercel-supabase.yaml");

/// Each row has the highest risk and the overlay that causes it. A rule must know every change.
fn assert_risks(blueprint: &str, family: &str, rows: &str) {
    let shell = with_tree(blueprint);
    let mut wrong = Vec::new();
    let rows = Vec::from_iter(rows.lines().filter_map(|row| row.trim().split_once(' ')));
    // A short table runs whole.
    let step = if rows.len() < 5 { 1 } else { 3 };
    for (risk, overlay) in sample(rows, step) {
        shell.write(
            "o.yaml",
            &format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{overlay}\n"),
        );
        let ran = shell.run(&format!(
            "diff b.yaml o.yaml --against out --only {family} --format json"
        ));
        let report: Value = serde_json::from_str(&ran.out).unwrap_or_default();
        if report["risk"] != risk || report["rated"] == false {
            wrong.push(format!(
                "{overlay}: {}, rated: {}\n{}",
                report["risk"], report["rated"], ran.err
            ));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn edits_of_stores_at_aws() {
    let rows = "
        data-loss postgres: {orders: {pointInTime: 2d}}
        data-loss postgres: {orders: {instance: {backupsTo: null}}}
        reload postgres: {orders: {storage: {size: 200Gi}}, catalog: {members: 3, pointInTime: 30d}}
        recreate postgres: {orders: {storage: {size: 50Gi}}}
        data-loss postgres: {orders: {members: 1}}
        outage postgres: {orders: {version: 18}}
        outage postgres: {catalog: {version: 18}}
        recreate postgres: {catalog: {version: 14}}
        data-loss metadata: {name: store}
        reload redis: {cache: {replicasPerShard: 3}}
        data-loss redis: {cache: {instance: {snapshots: 1d}}}";
    assert_risks(STORES, "terraform", rows);
}

#[test]
fn another_primary_region_demotes_the_stores() {
    let shell = with_tree(STORES);
    let swapped = STORES
        .replace("us-east-1: {role: primary", "us-east-1: {role: secondary")
        .replace("eu-west-1: {role: secondary", "eu-west-1: {role: primary")
        .replace("backupsTo: eu-west-1", "backupsTo: us-east-1")
        .replace("to: [eu-west-1]", "to: [us-east-1]");
    shell.write("b.yaml", &swapped);
    shell
        .run("diff b.yaml --against out --only terraform --max-risk recreate")
        .exits(1)
        .prints("is the primary, but would become a replica");
}

#[test]
fn edits_of_stores_without_terraform() {
    let rows = "
        data-loss postgres: {reports: {pointInTime: 2d}}
        reload redis: {tasks: {instance: {snapshots: 30d}}}";
    assert_risks(STORES, "docs", rows);
}

#[test]
fn edits_of_buckets_roles_and_modules() {
    let rows = "
        data-loss storage: {images: {versions: 2d}}
        reload storage: {images: {versions: 60d}}
        data-loss storage: {images: {replicateTo: null, replicaBucket: null, replicateWithin: null}}
        data-loss backup: {store: {immutable: 2d}}
        reload backup: {store: {retention: 90d}}
        data-loss platform: {modules: null}
        data-loss platform: {aws: {account: '210987654321'}}";
    assert_risks(AWS, "terraform", rows);
}

#[test]
fn edits_at_google() {
    let rows = "
        reload services: {api: {replicas: {min: 3, max: 30}}}
        rolling-restart services: {api: {env: {A: b}}}
        data-loss redis: {cache: {replicasPerShard: 1}}
        data-loss redis: {sessions: {backup: {retention: 1d}}}
        reload redis: {sessions: {backup: {retention: 90d}}}
        data-loss redis: {sessions: {backup: null}}
        data-loss backup: {store: {retention: 90d}}
        data-loss backup: {vault: null}
        data-loss platform: {google: {network: other}}
        data-loss platform: {google: {project: other-project}}";
    assert_risks(GOOGLE, "terraform", rows);
}

#[test]
fn edits_at_supabase_and_vercel() {
    let rows = "
        data-loss postgres: {main: {pointInTime: 7d}}
        data-loss platform: {supabase: {project: abcdefghijklmnopqrst}}
        outage platform: {supabase: {pooler: aws-1-us-east-1.pooler.supabase.com}}
        recreate platform: {vercel: {team: other}}";
    assert_risks(HOSTED, "terraform", rows);
}

#[test]
fn the_first_versions_of_a_bucket_expire_nothing() {
    let rows = "reload storage: {images: {versions: 7d}}";
    assert_risks(&GOOGLE.replace(", versions: 30d", ""), "terraform", rows);
    let plain = AWS.replace(
        "\nstorage:\n",
        "\nstorage:\n  logs: {kind: s3, bucket: shop-logs, region: eu-west-1}\n",
    );
    assert_risks(&plain, "terraform", "reload storage: {logs: {versions: 7d}}");
}

#[test]
fn what_no_rule_knows_stops_the_gate() {
    let shell = with_tree(GOOGLE);
    let path = "out/global/terraform/versions.tf";
    let diff = "diff b.yaml --against out --only terraform --max-risk recreate";
    let text = shell.read(path);
    for former in [
        format!("{text}locals {{ a = 1 }}\n"),
        format!("{text}resource \"acme_thing\" \"a\" {{}}\n"),
        format!("{text}provider \"google\" {{ project = \"a\" }}\n"),
        format!("{text}terraform {{\n  backend \"gcs\" {{}}\n}}\n"),
        text.replace("terraform {", "terraform {\n  backend \"gcs\" {}"),
    ] {
        shell.write(path, &former);
        shell.run(diff).exits(1).prints("does not know the effect");
    }
    shell.write(path, &format!("# A comment.\n{text}"));
    shell.run(diff).exits(0);
    shell.write(path, "resource {");
    shell.run(diff).prints("versions.tf:1 is not valid Terraform");
}

#[test]
fn no_stage_of_a_recovery_drops_a_guard() {
    for (blueprint, flags) in [
        (STORES, "--lost us-east-1 --as us-west-2"),
        (STORES, "--planned --to eu-west-1"),
        (AWS, "--lost eu-central-1 --as eu-north-1"),
        (AWS, "--planned --to eu-west-1"),
    ] {
        let shell = with_tree(blueprint);
        shell.run(&format!("recover plan b.yaml {flags} -o dr")).exits(0);
        let guards = |tree: &str| shell.read(&format!("{tree}/eu-west-1/terraform/guards.tf"));
        let stages = ["dr/alone", "dr/joining", "dr/serving", "dr/moved"]
            .into_iter()
            .filter(|it| shell.exists(it));
        let texts: Vec<String> = stages.map(guards).collect();
        assert!(!texts.is_empty());
        for store in guards("out").split('"').filter(|word| word.starts_with("aws_")) {
            assert!(texts.iter().all(|text| text.contains(store)), "{flags}: {store}");
        }
    }
}

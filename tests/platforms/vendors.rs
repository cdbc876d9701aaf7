//! Applies, drills and uploads that must not surprise. The consumers `terraform` and `exports` run the real programs.

use std::process::Command;

use crate::support::Shell;

const EXPORTS: &str = include_str!("../conformance/blueprints/own/exports.yaml");

#[test]
fn no_store_at_aws_waits_for_its_maintenance_window() {
    let shell = Shell::with_blueprint(include_str!("../conformance/blueprints/providers.yaml")).render();
    let files = shell
        .files("out")
        .into_iter()
        .filter(|path| path.contains("/terraform/"));
    let text: String = files
        .map(|path| shell.read(&format!("out/{}", path.trim_start_matches("out/"))))
        .collect();
    for kind in [
        "db_instance",
        "rds_cluster",
        "rds_cluster_instance",
        "elasticache_replication_group",
    ] {
        let blocks: Vec<_> = text
            .split("\n}\n")
            .filter(|it| it.contains(&format!("resource \"aws_{kind}\"")))
            .collect();
        assert!(
            !blocks.is_empty() && blocks.iter().all(|it| it.contains("= var.apply_immediately")),
            "{kind}"
        );
    }
}

#[test]
fn a_drill_of_a_lost_project_ends_before_it_touches_production() {
    let page = Shell::with_blueprint(include_str!("../../blueprints/vercel-supabase.yaml"))
        .render()
        .read("out/runbooks/supabase-lost.md");
    let stop = &page.split_once("In a drill, stop before step ").unwrap().1[..1];
    let (drill, rest) = page.split_once(&format!("\n## {stop}.")).unwrap();
    assert!(drill.contains("postgres-main.sh restore"));
    for change in ["callback", "cron jobs", "Terraform", "redeploy"] {
        assert!(!drill.contains(change) && rest.contains(change), "{change}");
    }
}

#[test]
fn an_object_store_may_have_a_port() {
    let with = |endpoint: &str| EXPORTS.replace("shop-sealed\n", &format!("shop-sealed\n    endpoint: '{endpoint}'\n"));
    for (endpoint, host) in [
        ("s3.example.com:9000", "s3.example.com:9000"),
        ("10.0.0.1:9000", "10.0.0.1:9000"),
        ("fd00::9000", "[fd00::9000]"),
    ] {
        let script = Shell::with_blueprint(&with(endpoint))
            .render()
            .read("out/global/backups/secrets-keys.sh");
        assert!(script.contains(&format!("ENDPOINT=https://{host}")), "{endpoint}");
    }
    for wrong in [
        "s3.example.com:0",
        "s3.example.com:65536",
        "https://s3.example.com",
        "10.0.0:9000",
        ":9000",
    ] {
        let shell = Shell::with_blueprint(&with(wrong));
        shell
            .run("validate b.yaml")
            .prints("has the wrong format for `backup.sealed.endpoint`");
    }
}

#[test]
fn versions_are_compared_as_numbers() {
    let function = include_str!("../../templates/shell/versions.sh.tera");
    for (arguments, passes) in [
        ("1.59 echo rclone v1.53.3-DEV", false),
        ("1.59 echo rclone v1.59.0", true),
        ("1.59 echo rclone v1.100.0", true),
        ("1.17 echo aws-cli/1.9.2 Python/3.11.2", false),
        ("1.17 echo aws-cli/2.0.0", true),
        ("1.1.1 echo OpenSSL 1.1.0l", false),
        ("17 echo pg_dump 16.9", false),
        ("17 echo a wrapper", true),
        ("1 no-such-program", false),
    ] {
        let script = format!("set -eu\n{function}\nrequire_version {arguments}");
        let done = Command::new("/bin/sh").args(["-c", &script]).output().unwrap();
        assert_eq!(
            (done.status.success(), done.stderr.is_empty()),
            (passes, passes),
            "{arguments}"
        );
    }
}

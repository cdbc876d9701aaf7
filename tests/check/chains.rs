//! Files around PostgreSQL are linked by what they say. `faults/chains.txt` has the single faults.

use hagen::diagnostics::Level::{self, Error, Warning};
use hagen::rules;
use hagen::scan::FileSet;

use super::recall::{Files, healthy_system};

fn hosts() -> Files {
    healthy_system()
        .into_iter()
        .filter(|(name, _)| name.starts_with("hosts/"))
        .collect()
}

fn replaced(files: &Files, old: &str, new: &str) -> Files {
    assert!(files.values().any(|text| text.contains(old)), "{old}");
    files
        .iter()
        .map(|(name, text)| (name.clone(), text.replace(old, new)))
        .collect()
}

#[track_caller]
fn assert_findings(files: Files, expected: &[(&str, Level)]) {
    let mut found = rules::check_files(&FileSet::read(files));
    found.retain(|finding| finding.id.starts_with("PG") || finding.id.starts_with("BK"));
    assert_eq!(
        found
            .iter()
            .map(|finding| (&*finding.id, finding.level))
            .collect::<Vec<_>>(),
        expected,
        "{found:#?}"
    );
}

#[test]
fn config_maps_are_linked_like_files() {
    let embed = |files: Files| -> Files {
        let maps = files.iter().enumerate().map(|(at, (name, text))| {
            let key = name.rsplit('/').next().unwrap();
            let text = text.trim_end().replace('\n', "\n    ");
            format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: c{at}}}\ndata:\n  {key}: |\n    {text}\n")
        });
        [("all.yaml".to_owned(), maps.collect::<Vec<_>>().join("---\n"))].into()
    };
    assert_findings(embed(hosts()), &[]);
    assert_findings(embed(replaced(&hosts(), "/primary", "/health")), &[("PG180", Error)]);
    assert_findings(
        embed(replaced(&hosts(), "pg1-path=/var", "pg1-path=/srv")),
        &[("BK180", Error)],
    );
}

#[test]
fn a_second_environment_neither_adds_nor_hides_a_finding() {
    let other = replaced(&replaced(&hosts(), "10.20.", "10.30."), "bucket=parcel", "bucket=other");
    let beside = |files: Files| -> Files {
        other
            .iter()
            .map(|(name, text)| (format!("other/{name}"), text.clone()))
            .chain(files)
            .collect()
    };
    assert_findings(beside(hosts()), &[]);
    assert_findings(
        beside(replaced(&hosts(), "connections: 200", "connections: 50")),
        &[("PG032", Warning)],
    );
    assert_findings(
        beside(replaced(&hosts(), "server pg-3", "# server pg-3")),
        &[("PG182", Error)],
    );
    assert_findings(beside(replaced(&hosts(), "--repo=2 ", "")), &[("BK182", Warning)]);
}

#[test]
fn one_template_stands_for_all_members() {
    let mut files = hosts();
    let template = files["hosts/pg-1/patroni.yml"]
        .replace("pg-1", "{{ name }}")
        .replace("10.20.1.11", "{{ address }}");
    files.retain(|name, _| !name.ends_with("patroni.yml"));
    files.insert("templates/patroni.yml.j2".to_owned(), template);
    assert_findings(files.clone(), &[]);
    assert_findings(replaced(&files, "/primary", "/health"), &[("PG180", Warning)]);
    assert_findings(replaced(&files, "server pg-3", "# server pg-3"), &[("PG182", Warning)]);
    assert_findings(
        replaced(&files, "127.0.0.1 port=5000", "10.20.2.11"),
        &[("PG183", Error)],
    );
}

#[test]
fn a_router_may_choose_between_pools_on_the_members() {
    let files = replaced(
        &replaced(&hosts(), "5432 check", "6432 check"),
        "port=5000",
        "port=5432",
    );
    assert_findings(files, &[]);
}

#[test]
fn units_and_tasks_schedule_backups_through_scripts() {
    let script = "#!/bin/sh\nfor n in 1 2; do\n  pgbackrest --stanza=parcel --repo=$n \\\n --type=full backup\ndone\n";
    for (name, text, expected) in [
        ("weekly.service", "[Service]\nExecStart=/opt/db/weekly.sh\n", &[][..]),
        (
            "tasks.yml",
            "- cron:\n    weekday: 0\n    job: /usr/local/bin/weekly\n",
            &[],
        ),
        (
            "other.service",
            "[Service]\nExecStart=/opt/db/vacuum.sh\n",
            &[("BK025", Warning)],
        ),
    ] {
        let mut files = hosts();
        files.remove("hosts/backup/crontab");
        files.extend([(name, text), ("weekly.sh", script)].map(|(name, text)| (name.to_owned(), text.to_owned())));
        assert_findings(files, expected);
    }
}

#[test]
fn only_the_odd_member_of_etcd_is_reported() {
    for name in ["hosts/etcd/etcd-1.yml", "hosts/etcd/etcd-3.yml"] {
        let mut files = hosts();
        files.insert(name.to_owned(), files[name].replace("token: parcel", "token: other"));
        assert_findings(files, &[("PG184", Warning)]);
    }
}

#[test]
fn rendered_links_that_the_blueprint_guarantees_draw_no_complaint() {
    for (blueprint, id) in [
        ("blueprints/route53/three-regions", "DN008"),
        ("conformance/blueprints/cloudnative-regions", "K8039"),
        ("conformance/blueprints/loopback-logical", "PG182"),
        ("conformance/blueprints/own/flux", "PG032"),
    ] {
        let path = format!("{}/tests/{blueprint}.yaml", env!("CARGO_MANIFEST_DIR"));
        let output = crate::support::hagen_command(["check", &path, "--format", "concise"])
            .output()
            .unwrap();
        let result = crate::support::RunResult::new(&path, output).prints(".yaml:");
        result.lacks(&format!("warning[{id}]")).lacks(&format!("error[{id}]"));
    }
}

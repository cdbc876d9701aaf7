//! Correct files that resemble the faults in `faults/dumps.txt` stay quiet.

use hagen::rules;
use hagen::scan::FileSet;

use super::recall::healthy_system;

#[test]
fn correct_variants_are_quiet() {
    let variants = [
        ("-mtime +14", "! -mtime -14"),
        ("-mtime +14", "-mtime +14 -mtime -30"),
        (
            "aws s3 sync",
            "aws s3 sync --dryrun /srv/dumps s3://parcel-dumps\naws s3 sync",
        ),
        (
            "pg_dump tracking",
            "pg_dump -s -f /srv/dumps/tables.sql tracking\npg_dump tracking",
        ),
        ("postgres /usr/local/bin/dump.sh", "dumper /usr/local/bin/dump.sh"),
        (
            "listen-client-urls: https://10.20.1.21",
            "listen-client-urls: https://0.0.0.0",
        ),
        ("listen-client-urls: ", "listen-client-urls: https://127.0.0.1:2379,"),
        (
            "bind *:5000",
            "bind *:5000\n    maxconn 500\n    use_backend %[ssl_fc_sni]",
        ),
    ];
    let mut hosts = healthy_system();
    hosts.retain(|name, _| name.starts_with("hosts/"));
    for (old, new) in variants {
        let mut files = hosts.clone();
        files.values_mut().for_each(|text| *text = text.replace(old, new));
        assert!(files != hosts, "no file has `{old}`");
        let mut found = rules::check_files(&FileSet::read(files));
        found.retain(|finding| finding.id.starts_with("PG") || finding.id.starts_with("BK"));
        assert!(found.is_empty(), "{new}: {found:#?}");
    }
}

#[test]
fn only_an_active_task_for_this_stanza_counts_as_its_backup() {
    let member = "scope: a\npostgresql: {parameters: {archive_command: pgbackrest --stanza=a archive-push %p}}\n";
    for (task, more, findings) in [
        ("a/t.yml", "", 0),
        ("a/t.yml", "    state: absent\n", 1),
        ("b/t.yml", "", 1),
    ] {
        let files = [
            ("a/patroni.yml", member),
            ("a/pgbackrest.conf", "[a]\npg1-path=/a\n"),
            ("b/pgbackrest.conf", "[b]\npg1-path=/b\n"),
            (
                task,
                &format!("- cron:\n{more}    job: pgbackrest --stanza={{{{ name }}}} backup\n"),
            ),
        ];
        assert_eq!(
            super::brownfield::levels("BK025", &files).len(),
            findings,
            "{task} {more}"
        );
    }
}

//! The configuration files of Redis, Patroni, Route 53 and Prometheus, outside of any manifest.

use super::{committed, gate, remove};
use crate::support::sample;

const REDIS: (&str, &str) = (
    "k8s/redis.conf",
    "port 6379\nrequirepass hunter1\nloglevel notice\nappendonly no\n",
);
const PATRONI: (&str, &str) = (
    "k8s/patroni.yml",
    "scope: orders
bootstrap:
  dcs:
    ttl: 30
    failsafe_mode: false
    synchronous_mode: true
    postgresql: {parameters: {max_connections: 100, fsync: 'on', full_page_writes: 'off'}}
postgresql: {data_dir: /var/lib/postgresql/17}
",
);
const BATCH: (&str, &str) = (
    "k8s/records.json",
    r#"{"Comment": "first", "Changes": [{"Action": "UPSERT", "ResourceRecordSet": {
  "Name": "shop.example.com", "Type": "A", "TTL": 60, "ResourceRecords": [{"Value": "192.0.2.1"}]}}]}
"#,
);
const CHECK: (&str, &str) = (
    "k8s/check.json",
    r#"{"Type": "HTTPS", "FullyQualifiedDomainName": "east.example.com", "ResourcePath": "/ready"}"#,
);
const RULES: (&str, &str) = (
    "k8s/rules.yaml",
    "groups: [{name: shop, rules: [{alert: Down, expr: up == 0, for: 5m}]}]\n",
);

#[test]
fn a_setting_gets_the_rating_that_it_has_in_rendered_files() {
    let cases = [
        (REDIS, "appendonly no", "appendonly yes", 1, "k8s/redis.conf:4"),
        (REDIS, "notice", "notice\ndir /tmp", 1, "looks for its files elsewhere"),
        (REDIS, "notice", "notice\nappendfsync everysec", 0, "object changes"),
        (REDIS, "notice", "warning", 0, "loglevel"),
        (REDIS, "notice", "notice\nunknown-setting 1", 1, "`unknown-setting`"),
        (REDIS, "hunter1", "hunter2", 1, "`requirepass`"),
        (PATRONI, "mode: true", "mode: false", 1, "k8s/patroni.yml:6"),
        (PATRONI, "orders", "sales", 1, "another identity"),
        (PATRONI, "/17", "/18", 1, "another directory"),
        (PATRONI, "'on'", "'off'", 1, "corrupt"),
        (PATRONI, "'off'", "'on'", 0, "full_page_writes"),
        (PATRONI, "mode: false", "mode: true", 0, "failsafe_mode"),
        (PATRONI, "100", "200", 0, "max_connections"),
        (BATCH, "192.0.2.1", "192.0.2.2", 1, "dns-visible"),
        (BATCH, "UPSERT", "DELETE", 1, "the record is deleted"),
        (BATCH, "first", "second", 0, "only the comment"),
        (CHECK, "/ready", "/live", 1, "decides which region"),
        (RULES, "5m", "10m", 0, "reloads its rules"),
    ];
    for (file, old, new, status, text) in sample(cases, 4) {
        let shell = committed(&[file]);
        shell.edit(file.0, old, new);
        let result = gate(&shell, "").exits(status).prints(text);
        for word in ["hunter", "blueprint", "rendered", "not compared"] {
            assert!(!result.out.contains(word), "{}", result.out);
        }
    }
}

#[test]
fn a_file_that_becomes_unreadable_is_not_compared() {
    let shell = committed(&[PATRONI]);
    shell.edit(PATRONI.0, "ttl: 30", "ttl: [30");
    gate(&shell, "").prints("not compared: k8s/patroni.yml");
}

#[test]
fn a_file_in_another_encoding_is_not_compared() {
    let shell = committed(&[REDIS]);
    let wide = format!("\u{feff}{}", REDIS.1);
    let bytes = Vec::from_iter(wide.encode_utf16().flat_map(u16::to_le_bytes));
    std::fs::write(shell.path().join(REDIS.0), bytes).unwrap();
    gate(&shell, "").prints("not compared: k8s/redis.conf");
}

#[test]
fn only_the_last_alert_must_stay() {
    let shell = committed(&[RULES, ("k8s/more.yaml", RULES.1)]);
    remove(&shell, RULES.0);
    gate(&shell, "").exits(0);
    remove(&shell, "k8s/more.yaml");
    gate(&shell, "").exits(1).prints("no alert is left");
}

//! Harmless look-alikes of faults are not errors. Each table also has the real fault.

use hagen::diagnostics::Level::{self, Error, Info, Warning};

use super::brownfield::{levels, web};

/// The highest level of a rule in one file.
fn level(id: &str, name: &str, text: &str) -> Option<Level> {
    levels(id, &[(name, text)]).into_iter().min()
}

/// Puts each value in place of `VALUE` and compares the level.
#[track_caller]
fn assert_levels(id: &str, name: &str, form: &str, cases: &[(&str, Option<Level>)]) {
    let wrong = cases
        .iter()
        .map(|(value, expected)| (value, *expected, level(id, name, &form.replace("VALUE", value))));
    let wrong: Vec<_> = wrong.filter(|(_, expected, found)| expected != found).collect();
    assert!(wrong.is_empty(), "{wrong:?}");
}

const RECEIVER: &str = "route: {receiver: a}\nreceivers:\n- name: a\n  VALUE\n";

#[test]
fn references_and_public_addresses_are_no_secrets() {
    let form = RECEIVER.replace("VALUE", "email_configs: [{auth_password: 'VALUE'}]");
    let references = [
        "ENC[PKCS7,Qm4Zx7]",
        "vault:kv/a#b",
        "op://a/b/c",
        "((a.b))",
        "#{MAIL}#",
        "?{a:b}",
        "SMTP_LOGIN",
    ];
    assert_levels("PG022", "alertmanager.yml", &form, &references.map(|text| (text, None)));
    assert_levels(
        "PG022",
        "alertmanager.yml",
        &form,
        &[("#{k9Qm4Zx7Cv1B", Some(Error)), ("K9QM_4ZX7CV1B", Some(Error))],
    );
    let cases = [
        (
            "slack_configs: [{api_url: 'https://slack.com/api/chat.postMessage'}]",
            None,
        ),
        (
            "slack_configs: [{api_url: 'https://chat.corp.io/T0/0000000000000000'}]",
            None,
        ),
        ("slack_configs: [{api_url: 'http://relay2chat:9094/'}]", None),
        (
            "slack_configs: [{api_url: 'https://chat.corp.io/hooks/k9Qm4Zx7Cv1Bn5'}]",
            Some(Error),
        ),
        ("victorops_configs: [{routing_key: k9Qm4Zx7Cv1Bn5}]", None),
        ("pagerduty_configs: [{routing_key: k9Qm4Zx7Cv1Bn5}]", Some(Error)),
    ];
    assert_levels("PG022", "alertmanager.yml", RECEIVER, &cases);
}

#[test]
fn other_readers_of_routes_have_other_fields() {
    let cases = [("sops: {version: 3}", None), ("inhibit_rule: []", Some(Error))];
    assert_levels(
        "AL102",
        "alertmanager.yml",
        "route: {receiver: a}\nreceivers: []\nVALUE\n",
        &cases,
    );
    assert_levels(
        "AL102",
        "values.yaml",
        "route: {receiver: a}\nreceivers: []\nVALUE\n",
        &[("replicas: 2", Some(Warning))],
    );
    let cases = [
        ("grafana_managed_receiver_configs: []", None),
        ("slackConfigs: []", Some(Warning)),
    ];
    assert_levels("AL102", "alertmanager.yml", RECEIVER, &cases);
    assert_levels("AL102", "spec.yml", RECEIVER, &[("slack_config: []", Some(Error))]);
}

#[cfg(feature = "promql")]
#[test]
fn other_languages_and_placeholders_are_no_broken_promql() {
    let form = "groups:\n- name: a\n  rules:\n  - alert: A\n    expr: |\n      VALUE\n";
    let fine = [
        r#"rate({a="b"}[5m] |= "c") > 1"#,
        r"x{a=~`\d+\.b`} > 1_000",
        r#"x{a=~"[\\w-.]+"}"#,
        "rate(x[__WINDOW__]) > <LIMIT>",
        "x > #{limit}",
    ];
    assert_levels("AL101", "a.yml", form, &fine.map(|text| (text, None)));
    let broken = [
        r#"x{a="b"} || y"#,
        r#"x{a="b"} + y{a="b"|"c"}"#,
        "x{a=~`(`}",
        r#"x{a=~"\."}"#,
        "rate(x)",
        "x{job}",
    ];
    assert_levels("AL101", "a.yml", form, &broken.map(|text| (text, Some(Error))));
    assert_levels(
        "AL101",
        "a.yml",
        &format!("image: vmalert\n---\n{form}"),
        &[("rate(x)", Some(Warning)), ("rate(x[5m)", Some(Error))],
    );
    let cases = [
        ("  type: vlogs", None),
        ("sops: {a: b}", None),
        ("  tenant: a", Some(Warning)),
        ("", Some(Error)),
    ];
    assert_levels(
        "AL101",
        "a.yml",
        &(form.replace("VALUE", "rate(x)") + "VALUE\n"),
        &cases,
    );
    let cases = [("hosts: [a]", None), ("rules: [{alert: A, expr: up}]", Some(Error))];
    assert_levels("AL101", "a.yml", "groups:\n- {name: a, interval: 60, VALUE}\n", &cases);
}

#[test]
fn templates_and_other_programs_have_their_own_comments() {
    let fine = [
        "hz 1 {# a #}",
        "{#\nsee issue #1\n#}",
        "<% a # b %>",
        "bind #IP#",
        "user a on #${HASH}",
    ];
    assert_levels(
        "RD002",
        "redis.conf.j2",
        "port 1\nVALUE\n",
        &fine.map(|text| (text, None)),
    );
    assert_levels(
        "RD002",
        "redis.conf.j2",
        "port 1\nVALUE\n",
        &[("hz {{ hz }} # a {{ b }}", Some(Error))],
    );
    let cases = [
        ("redis soft nofile 9 # a", None),
        ("<match a>\n port 1 # a\n tag b\n path c\n</match>", None),
        ("timeout 0 # a", Some(Error)),
    ];
    assert_levels("RD002", "redis.conf", "VALUE\n", &cases);
}

#[test]
fn a_line_in_a_condition_is_in_doubt() {
    let cases = [
        ("{% if a %}\nfsync = off\n{% endif %}", Some(Warning)),
        (
            "<% if @a -%>\n<% @b.each do |c| %>\n<% end %>\nfsync = off\n<% end -%>",
            Some(Warning),
        ),
        ("{{- if .a }}\n{{ else }}\nfsync = off\n{{ end }}", Some(Warning)),
        (
            "{% if a %}\n{% endif %}\nfsync = off\n{% if b %}\n{% endif %}",
            Some(Error),
        ),
        ("{% for a in b %}\nfsync = off\n{% endfor %}", Some(Error)),
    ];
    assert_levels("PG101", "postgresql.conf.j2", "port = 1\nVALUE\n", &cases);
    let cases = [
        ("{% if a %}\ncluster-enabled yes\n{% endif %}", Some(Warning)),
        ("cluster-enabled yes", Some(Error)),
    ];
    assert_levels("RD001", "redis.conf.j2", "VALUE\nreplicaof a 1\n", &cases);
}

/// A batch of records for one name.
fn batch(records: &[&str]) -> String {
    let change = |fields| format!("{{Action: UPSERT, ResourceRecordSet: {{Name: a.shop.io, Type: A, {fields}}}}}");
    format!(
        "Changes: [{}]\n",
        records.iter().map(change).collect::<Vec<_>>().join(", ")
    )
}

#[test]
fn records_promise_only_what_they_say() {
    let record = "VALUE, ResourceRecords: [{Value: 192.0.2.1}]";
    assert_levels(
        "DN007",
        "a.yaml",
        &batch(&[record]),
        &[("Weight: 1", Some(Warning)), ("Failover: PRIMARY", Some(Error))],
    );
    assert_levels(
        "DN007",
        "a.yaml",
        &batch(&[record, "Weight: 1, HealthCheckId: a"]),
        &[("Weight: 1", Some(Warning))],
    );
    let cases = [("REPLACE_ME", None), ("x.x.x.x", None), ("lb.shop.io", Some(Error))];
    assert_levels(
        "DN101",
        "a.yaml",
        &batch(&["ResourceRecords: [{Value: VALUE}]"]),
        &cases,
    );
    let alias = batch(&["AliasTarget: {HostedZoneId: VALUE, DNSName: a.us-east-1.elb.amazonaws.com}"]);
    assert_levels("DN003", "a.yaml", &alias, &[("ZONE_ID", None), ("Z1OWN", Some(Error))]);
    let alias = batch(&["AliasTarget: {DNSName: VALUE.elb.amazonaws.com}"]);
    assert_levels("DN004", "a.yaml", &alias, &[("a.REGION", None), ("a", Some(Error))]);
    let plain = batch(&["TTL: 1"]);
    let both = batch(&["TTL: 1", "Weight: 1"]);
    assert_eq!(
        levels("DN006", &[("a.yaml", &plain), ("b.yaml", &batch(&["Weight: 1"]))]),
        [Warning]
    );
    assert_eq!(levels("DN006", &[("a.yaml", &plain), ("b.yaml", &both)]), [Error]);
}

const JOB: &str = "apiVersion: batch/v1\nkind: Job\nmetadata: {name: a}\nspec:\n  template:\n    spec:\n      \
                   volumes: [{name: b, persistentVolumeClaim: {claimName: b}}]\n      containers:\n      \
                   - image: postgres:16-bookworm\n        envFrom: [{secretRef: {name: a}}]\n        \
                   volumeMounts: [{name: b, mountPath: /mnt/backup}]\n        command: [sh, -c, \"VALUE\"]\n";

#[test]
fn a_dump_may_reach_its_volume_in_many_ways() {
    let cases = [
        ("pg_basebackup -D /mnt/backup", None),
        ("pg_dump >/tmp/a; gzip -c /tmp/a >/mnt/backup/a", None),
        ("pg_dump >${DIR:-/tmp}/a", None),
        ("D=/tmp; D=/mnt/backup; pg_dump >$D/a", None),
        ("pg_dump >/mnt/$TO/a", None),
        ("pg_dump >/tmp/a; echo done >/mnt/backup/log", Some(Error)),
        ("D=/tmp; pg_dump | gzip >$D/$(date +%F)", Some(Error)),
    ];
    assert_levels("BK101", "a.yaml", JOB, &cases);
}

#[test]
fn only_what_the_shell_and_cron_read_can_stop_them() {
    let cases = [
        ("(set -o pipefail) && set -o pipefail; pg_dump >a", None),
        ("bash -c 'set -o pipefail; pg_dump >a'", None),
        ("(set -o pipefail; pg_dump >a)", Some(Error)),
    ];
    assert_levels("BK102", "a.yaml", JOB, &cases);
    assert_levels(
        "BK103",
        "cron.d/a",
        "0 1 * * * root a VALUE\n",
        &["# 9% b", "<%= b %>", "%HOME_DIR%/b"].map(|text| (text, None)),
    );
    let cut = ["$(date +%Y%m%d)", "-w %{http_code}", "' #' 9%", "<%= b %> +%F"];
    assert_levels(
        "BK103",
        "cron.d/a",
        "0 1 * * * root a VALUE\n",
        &cut.map(|text| (text, Some(Error))),
    );
}

#[test]
fn removing_backups_after_a_failed_dump_is_an_error() {
    let form = "#!/bin/sh\nVALUE\npg_dump -f /backup/a.sql\nfind /backup -mtime +7 -delete\n";
    assert_levels("BK005", "backup.sh", form, &[("", Some(Error)), ("set -e", Some(Info))]);
}

#[test]
fn settings_of_postgresql_count_in_their_context() {
    let zfs = "full_page_writes = off\nwal_init_zero = off\nwal_recycle = off";
    let cases = [(zfs, Some(Warning)), ("full_page_writes = off # ZFS", Some(Error))];
    assert_levels("PG101", "postgresql.conf", "VALUE\n", &cases);
    let cases = [
        ("max_conections", Some(Error)),
        ("io_max_workers", Some(Warning)),
        ("sort_mem", None),
    ];
    assert_levels("PG106", "postgresql.conf", "port = 1\nVALUE = 1\n", &cases);
    let cases = [
        ("all trust clientcert=verify-full", None),
        ("all trust clientcert=1", Some(Warning)),
        ("pool.internal trust", Some(Warning)),
        ("${HOST} trust", Some(Warning)),
        (".internal trust", Some(Error)),
        ("all trust clientcert=0", Some(Error)),
    ];
    assert_levels("PG105", "pg_hba.conf", "hostssl all all VALUE\n", &cases);
    let form =
        "bootstrap:\n  dcs:\n    slots: {a: {type: logical}}\n    postgresql: {parameters: {wal_level: 'VALUE'}}\n";
    assert_levels(
        "PG027",
        "patroni.yml",
        form,
        &[("${LEVEL:-logical}", None), ("replica", Some(Error))],
    );
}

#[test]
fn archiving_may_be_turned_on_later_or_be_another_servers_task() {
    let of = |text: &str, other: &str| {
        let on = "archive_mode = on\narchive_command = 'a'\n";
        let backups = ("prod/pgbackrest.conf", "[a]\npg1-path=/a\n");
        levels(
            "PG014",
            &[("prod/postgresql.conf", text), (&format!("prod/{other}"), on), backups],
        )
    };
    assert_eq!(
        of("archive_mode = on\narchive_command = '''a b'' %p'\n", "../b/a.conf"),
        []
    );
    assert_eq!(of("archive_mode = off\n", "postgresql.auto.conf"), []);
    assert_eq!(of("archive_mode = off\ninclude_dir 'conf.d'\n", "conf.d/a.conf"), []);
    assert_eq!(
        of(
            "data_directory = /a\ninclude_dir 'conf.d'\narchive_mode = off\n",
            "conf.d/a.conf"
        ),
        [Error]
    );
    assert_eq!(
        of(
            "data_directory = /a
archive_mode = off
primary_conninfo = 'host=a'
",
            "b/a.conf"
        ),
        [Warning]
    );
}

#[test]
fn a_redis_that_no_service_leads_to_may_be_a_cache_of_its_pod() {
    let form = "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: a}\nspec:\n  replicas: 2\n  template:\n    \
        metadata: {labels: {app: a}}\n    spec: {containers: [{image: 'redis:7'}, {image: 'shop/a:1'}]}\n---\n\
        apiVersion: v1\nkind: Service\nmetadata: {name: a}\nspec: {selector: {app: a}, ports: [{port: VALUE}]}\n";
    assert_levels("RD101", "a.yaml", form, &[("80", Some(Info)), ("6379", Some(Error))]);
}

#[test]
fn a_job_with_an_empty_directory_has_no_old_backups_to_lose() {
    let job = include_str!("../rules/BK005/fail-hidden.yaml");
    let fresh = job.replace("persistentVolumeClaim: {claimName: backups}", "emptyDir: {}");
    assert_eq!(
        [job, &fresh].map(|text| levels("BK005", &[("a.yaml", text)]).len()),
        [1, 0]
    );
}

#[test]
fn a_section_that_is_switched_off_needs_no_real_values() {
    let of = |enabled| {
        let text = format!("{{apiVersion: a.io/v1, kind: A, spec: {{etcd: {{enabled: {enabled}, url: CHANGE-ME}}}}}}");
        levels("RD003", &[("a.yaml", &text)]).len()
    };
    assert_eq!([of(true), of(false)], [1, 0]);
}

#[test]
fn another_monitor_may_watch_what_no_alert_rule_does() {
    let public = "{apiVersion: networking.k8s.io/v1, kind: Ingress, spec: {tls: [{hosts: [shop.org]}]}}";
    let alerts = "groups: [{name: a, rules: [{alert: A, expr: 'pg_up == 0'}]}]";
    let of = |id, other| levels(id, &[("a.yaml", public), ("b.yaml", alerts), other]).len();
    let gatus = ("c.yaml", "conditions: ['[CERTIFICATE_EXPIRATION] > 48h']");
    let charm = ("charmcraft.yaml", "type: charm");
    assert_eq!([of("AL011", charm), of("AL011", gatus)], [1, 0]);
}

#[test]
fn an_action_of_a_load_balancer_is_no_service() {
    let of = |port| {
        let backend = format!("defaultBackend: {{service: {{name: redirect, port: {{name: {port}}}}}}}");
        let text =
            format!("{{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {{name: a}}, spec: {{{backend}}}}}");
        levels("K8040", &[("a.yaml", &web(2, "", "")), ("b.yaml", &text)]).len()
    };
    assert_eq!([of("http"), of("use-annotation")], [1, 0]);
}

#[test]
fn an_autoscaler_may_scale_the_kind_of_an_operator() {
    let of = |version| {
        let target = format!("scaleTargetRef: {{apiVersion: {version}, kind: StatefulSet, name: web}}");
        let text = format!(
            "{{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {{name: a}}, spec: {{{target}}}}}"
        );
        levels("K8038", &[("a.yaml", &web(2, "", "")), ("b.yaml", &text)]).len()
    };
    assert_eq!([of("apps/v1"), of("apps.kruise.io/v1beta1")], [1, 0]);
}

#[test]
fn only_the_last_pool_of_a_name_opens_connections() {
    let of = |second| {
        let pools = format!("[databases]\na = host=db\n{second} = host=db\n[pgbouncer]\ndefault_pool_size = 60\n");
        levels(
            "PG032",
            &[
                ("pgbouncer.ini", &pools),
                ("postgresql.conf", "max_connections = 100\n"),
            ],
        )
        .len()
    };
    assert_eq!([of("b"), of("a")], [1, 0]);
}

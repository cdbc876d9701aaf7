//! No alert fires when an exporter is down.
//!
//! # What it finds
//! Alerts on the metrics of a known exporter, when no rule among the files detects that the exporter is down. A rule
//! does so with `absent()`, `absent_over_time()` or `vector()` over one of its metrics, or with `up` of all jobs, of
//! the alert's job or of a job that is named after the exporter. The chart kube-prometheus-stack has such a rule. The
//! finding points to the first alert of each exporter. The rule knows the exporters of PostgreSQL, Patroni, PgBouncer,
//! Redis, etcd, nodes, kube-state-metrics, HAProxy, blackbox, pgBackRest, CloudNativePG, MySQL and MongoDB.
//!
//! # Why it matters
//! An expression over missing series returns nothing, so the alert does not fire. An exporter is the first thing to fail when its
//! target fails or its password changes.
//!
//! # Example
//! ```yaml
//! expr: pg_replication_lag_seconds > 30      # and nothing on pg_up, absent(…) or up
//! ```
//!
//! # Fix
//! Add an alert on `absent(pg_up)`, or `up{job="postgres"} == 0 or absent(up{job="postgres"})`.
//!
//! # Source
//! R-AL-21 (measured).

use crate::rules::prelude::*;
use crate::scan::prometheus::{Alert, installs};
use crate::scan::promql::Expression;

pub(crate) static RULE: Rule = Rule {
    id: "AL021",
    name: "exporter-gone-looks-healthy",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_unmonitored_exporters),
};

struct KnownExporter {
    name: &'static str,
    /// The prefix of its metric names.
    prefix: &'static str,
    /// A metric that it always exports.
    presence_metric: &'static str,
    /// Likely substrings of its job name.
    job_words: &'static [&'static str],
}

const fn known_exporter(
    name: &'static str,
    prefix: &'static str,
    always: &'static str,
    words: &'static [&'static str],
) -> KnownExporter {
    KnownExporter {
        name,
        prefix,
        presence_metric: always,
        job_words: words,
    }
}

const EXPORTERS: [KnownExporter; 13] = [
    known_exporter(
        "CloudNativePG's exporter",
        "cnpg_",
        "cnpg_collector_up",
        &["cnpg", "postgres", "pg"],
    ),
    known_exporter("mysqld_exporter", "mysql_", "mysql_up", &["mysql", "maria"]),
    known_exporter("mongodb_exporter", "mongodb_", "mongodb_up", &["mongo"]),
    known_exporter("postgres_exporter", "pg_", "pg_up", &["postgres", "pg"]),
    known_exporter("Patroni", "patroni_", "patroni_postgres_running", &["patroni"]),
    known_exporter("pgbouncer_exporter", "pgbouncer_", "pgbouncer_up", &["bouncer"]),
    known_exporter("redis_exporter", "redis_", "redis_up", &["redis"]),
    known_exporter("etcd", "etcd_", "etcd_server_has_leader", &["etcd"]),
    known_exporter("node_exporter", "node_", "node_boot_time_seconds", &["node"]),
    known_exporter("kube-state-metrics", "kube_", "kube_node_info", &["kube-state", "ksm"]),
    known_exporter("HAProxy", "haproxy_", "haproxy_process_uptime_seconds", &["haproxy"]),
    known_exporter("blackbox_exporter", "probe_", "probe_success", &["blackbox", "probe"]),
    known_exporter(
        "pgbackrest_exporter",
        "pgbackrest_",
        "pgbackrest_exporter_status",
        &["backrest"],
    ),
];

fn find_unmonitored_exporters(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    // The chart alerts on every target that is down.
    if files.alerts().is_empty() || installs(files, "kube-prometheus-stack") {
        return;
    }
    let alerts = files.alerts();
    for exporter in &EXPORTERS {
        let uses_exporter = |alert: &&Alert<'_>| alert.series().any(|series| series.name.starts_with(exporter.prefix));
        let Some(first) = alerts.iter().find(uses_exporter) else {
            continue;
        };
        let job = first
            .series()
            .filter(|series| series.name.starts_with(exporter.prefix))
            .find_map(|series| series.label_value("job"));
        let is_watched = job.is_some()
            && alerts
                .iter()
                .flat_map(Alert::series)
                .any(|up| up.name == "up" && up.label_value("job") == job);
        if is_watched || alerts.iter().any(|alert| detects_absence(alert, exporter)) {
            continue;
        }
        let mut found = RULE
            .finding(first.place(), format!("no alert fires when {} is down", exporter.name))
            .label("returns nothing without the exporter")
            .because("an alert over series that do not exist does not fire (R-AL-21)")
            .fix(format!(
                "add an alert on `absent({})`, or on `up` of its job",
                exporter.presence_metric
            ));
        files.mark_doubted(&mut found, "other rule files may be loaded beside these");
        findings.push(found);
    }
}

fn detects_absence(alert: &Alert<'_>, exporter: &KnownExporter) -> bool {
    let own = |expression: &Expression| {
        expression
            .series()
            .any(|series| series.name.starts_with(exporter.prefix))
    };
    let absent = alert.expression.walk().any(|part| match part {
        Expression::Call("absent" | "absent_over_time", inside) => inside.iter().any(own),
        _ => false,
    });
    let none = alert.expression.calls_any(&["vector"]) && own(&alert.expression);
    let up = alert.series().filter(|series| series.name == "up").any(|series| {
        series.label_value("job").is_none_or(|job| {
            let job = job.to_ascii_lowercase();
            job == ".+" || job == ".*" || exporter.job_words.iter().any(|word| job.contains(word))
        })
    });
    absent || none || up
}

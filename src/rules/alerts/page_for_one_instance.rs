//! An alert pages when only one of several instances fails.
//!
//! # What it finds
//! An override in `monitoring.alerts` that sets `critical` on an alert about one of several pods, nodes, instances or
//! replicas: `PodNotReady`, `NodeNotReady`, `TargetDown`, `RedisNodeDown` and similar alerts. In hand-written rule
//! files and PrometheusRule objects: an alert with `severity: critical` or `page` that compares `up`, or an exporter
//! metric such as `redis_up` or `pg_up`, with 0 for each instance, without an aggregation over them and without a
//! matcher of one `instance`. This applies only if the rules show that there are several instances: the alert calls it
//! a node, member or replica, or another alert counts them.
//! An alert on the plain `up` is an info unless it selects targets and its name calls them nodes, members or the like: a job may
//! have one target, and unrelated targets do not replace each other. `critical` is an info too if other alerts have `page`.
//! So is an alert that no other alert counts and whose name only says `instance` or `worker`.
//!
//! # Why it matters
//! Replicas exist so that one can fail without harm. On-call engineers learn to ignore pages for problems that resolve
//! themselves, and then miss a real outage. User-visible failures have their own alerts: `ServiceDown`,
//! `ErrorBudgetBurn14x`, `PostgresLeaderMissing`, `RedisSlotsNotServed`.
//!
//! # Example
//! ```yaml
//! monitoring:
//!   alerts:
//!     PodNotReady: {severity: critical}
//! ```
//!
//! # Fix
//! Remove `severity`, so that these alerts are warnings. Page on alerts about the whole service or cluster.
//!
//! # Source
//! R-AL-02: the SRE workbook, Alerting on SLOs.

use std::collections::BTreeSet;

use crate::blueprint::raw::Severity;
use crate::rules::prelude::*;
use crate::scan::prometheus::Alert;
use crate::scan::promql::{Expression, Series};

pub(crate) static RULE: Rule = Rule {
    id: "AL002",
    name: "page-for-one-instance",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &["monitoring.alerts.*.severity"],
    check: Check::Both(find_single_instance_pages, find_single_instance_pages_in_files),
};

/// Alerts about one of several, and what each is about.
const INSTANCE_ALERTS: [(&str, &str); 11] = [
    ("EtcdMemberMissing", "an etcd member"),
    ("NodeNotReady", "a node"),
    ("PatroniMemberMissing", "a PostgreSQL instance"),
    ("PgbouncerMissing", "a connection pooler"),
    ("PodNotReady", "a pod"),
    ("PostgresServerDown", "a PostgreSQL instance"),
    ("RedisNodeDown", "a Redis node"),
    ("RedisReplicaLinkDown", "a Redis replica"),
    ("RedisReplicaMissing", "a Redis replica"),
    ("ServiceReplicasMissing", "a pod"),
    ("TargetDown", "a scrape target"),
];

fn find_single_instance_pages(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let Some(monitoring) = blueprint.spec.prometheus() else {
        return;
    };
    for (name, own) in &monitoring.alerts {
        let Some((_, what)) = INSTANCE_ALERTS.iter().find(|(known, _)| known == name) else {
            continue;
        };
        if own.severity != Some(Severity::Critical) || own.enabled == Some(false) {
            continue;
        }
        let at = path!["monitoring", "alerts", name, "severity"];
        findings.push(
            RULE.finding(
                Place::Value(at.clone()),
                format!("`{name}` pages for {what} that is one of several"),
            )
            .label("pages")
            .because(format!(
                "{what} can fail without affecting users, and user-visible failures have their own alerts \
                 (R-AL-02)"
            ))
            .fix("remove `severity`, or set it to `warning`")
            .edit(at, "warning"),
        );
    }
}

fn find_single_instance_pages_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let has_page_severity = |alert: &Alert<'_>| {
        alert
            .paging_severity()
            .and_then(|node| node.scalar())
            .is_some_and(|own| &*own.text == "page")
    };
    let has_page = files.alerts().iter().any(has_page_severity);
    let counted = counted_series(files.alerts());
    for alert in files.alerts() {
        let Some(severity) = alert.paging_severity() else {
            continue;
        };
        let Some(up) = per_instance_metric(alert).filter(|up| is_one_of_several(alert, up, &counted)) else {
            continue;
        };
        let mut found = RULE
            .finding(
                Place::Span(severity.span),
                format!("`{}` pages for one instance of several", alert.name),
            )
            .label("pages")
            .also(
                alert.place(),
                format!("one alert for each `{}` that is 0", up.escape_debug()),
            )
            .because(
                "one instance can fail without affecting users, and user-visible failures have their own alerts \
                 (R-AL-02)",
            )
            .fix(
                "set `severity: warning`, and page on the number of remaining instances or on the burn rate of an \
                 objective",
            );
        if up == "up" && !selects_pool(alert) {
            lower(
                &mut found,
                Level::Info,
                "the rules do not show that these scrape targets can replace each other",
            );
        } else if is_vague(alert) && !is_counted(alert, up, &counted) {
            lower(&mut found, Level::Info, "the program may have only one instance");
        } else if has_page && !has_page_severity(alert) {
            lower(
                &mut found,
                Level::Info,
                "other alerts have the severity `page`, so this one may page nobody",
            );
        }
        findings.push(found);
    }
}

/// Whether the alert's name or another alert's count implies several instances. Paging for a singleton is legitimate.
fn is_one_of_several(alert: &Alert<'_>, up: &str, counted: &BTreeSet<PoolKey<'_>>) -> bool {
    has_member_name(alert) || is_counted(alert, up, counted)
}

/// Whether a name speaks of an instance or worker, as people also do where there is one: `PostgresInstanceDown`.
fn is_vague(alert: &Alert<'_>) -> bool {
    split_words(alert.name)
        .iter()
        .any(|word| matches!(&**word, "instance" | "worker"))
}

/// The series of instances that any alert counts.
fn counted_series<'e>(alerts: &'e [Alert<'_>]) -> BTreeSet<PoolKey<'e>> {
    let parts = alerts.iter().flat_map(|alert| alert.expression.walk());
    parts
        .filter(|part| matches!(part, Expression::Aggregation("count" | "sum" | "avg", ..)))
        .flat_map(Expression::series)
        .filter(|series| series.name.ends_with("up"))
        .map(pool_key)
        .collect()
}

/// Whether another alert counts the instances that an alert is about.
fn is_counted(alert: &Alert<'_>, up: &str, counted: &BTreeSet<PoolKey<'_>>) -> bool {
    alert
        .series()
        .any(|series| series.name == up && counted.contains(&pool_key(series)))
}

/// A metric, and for the plain `up` also the labels that select its targets.
type PoolKey<'e> = (&'e str, [Option<&'e str>; 4]);

fn pool_key(series: &Series) -> PoolKey<'_> {
    let labels = ["job", "app", "k8s_app", "service"];
    (
        &series.name,
        labels.map(|label| series.label_value(label).filter(|_| series.name == "up")),
    )
}

/// Splits a name such as `CouchdbNodeDown` or `couchdb_node_down` into lowercase words.
fn split_words(name: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut small = false;
    for c in name.chars() {
        if !c.is_ascii_alphanumeric() || c.is_ascii_uppercase() && small {
            words.push(String::new());
        }
        if let Some(word) = words.last_mut().filter(|_| c.is_ascii_alphanumeric()) {
            word.push(c.to_ascii_lowercase());
        }
        small = c.is_ascii_lowercase() || c.is_ascii_digit();
    }
    words.retain(|word| !word.is_empty());
    words
}

/// The `up` that an alert compares with 0, instance by instance.
fn per_instance_metric<'e>(alert: &'e Alert<'_>) -> Option<&'e str> {
    // An aggregate is not about a single instance.
    let mut open = vec![&alert.expression];
    let parts = std::iter::from_fn(|| {
        let next = open.pop()?;
        if !matches!(next, Expression::Aggregation(..)) {
            open.extend(next.children());
        }
        Some(next)
    });
    parts
        .filter_map(Expression::as_comparison)
        .find_map(|(part, op, number)| match part {
            Expression::Series(series)
                if (series.name == "up" || series.name.ends_with("_up"))
                    && series.label_value("instance").is_none() =>
            {
                let down = op == "==" && number == 0.0 || op == "!=" && number == 1.0 || op == "<" && number == 1.0;
                down.then_some(&*series.name)
            }
            _ => None,
        })
}

/// Whether the name of an alert calls its subject one of several.
fn has_member_name(alert: &Alert<'_>) -> bool {
    const MEMBER_WORDS: [&str; 11] = [
        "broker",
        "instance",
        "member",
        "memcached",
        "node",
        "osd",
        "peer",
        "pod",
        "replica",
        "shard",
        "worker",
    ];
    let words = split_words(alert.name);
    // Hadoop's name node and a master node are singletons.
    let lone = |at: usize| at > 0 && matches!(&*words[at - 1], "name" | "master" | "primary" | "control");
    words
        .iter()
        .enumerate()
        .any(|(at, word)| MEMBER_WORDS.contains(&&**word) && !lone(at))
}

/// Whether an alert on `up` selects the members of one pool. node_exporter targets are not a pool.
fn selects_pool(alert: &Alert<'_>) -> bool {
    let mut matchers = alert.series().flat_map(|series| &series.matchers).peekable();
    has_member_name(alert) && matchers.peek().is_some() && !matchers.any(|matcher| matcher.value.starts_with("node"))
}

//! A query on a standby may block commits until clients time out.
//!
//! # What it finds
//! `synchronous_commit: remote_apply` in a synchronous mode, with a `max_standby_streaming_delay` (30 s by default) that exceeds
//! the shortest `timeout` of the services that need the cluster, or is unlimited (-1).
//!
//! The rule reports nothing if the delay is limited and no service on Kubernetes declares a timeout.
//!
//! In files: `remote_apply` in a patroni.yml with `synchronous_mode`, or beside `synchronous_standby_names`, and
//! `max_standby_streaming_delay: -1` in the same file. Files do not show the timeouts of clients.
//!
//! # Why it matters
//! A long query on the standby pauses replay for up to that delay. With `remote_apply`, every commit waits for replay. A report
//! that runs on a replica then makes writers time out.
//!
//! # Example
//! ```yaml
//! services:
//!   api: {needs: {postgres.main: {timeout: 5s}}}
//! postgres:
//!   main:
//!     parameters: {synchronous_commit: remote_apply}   # a commit may wait 30 s
//! ```
//!
//! # Fix
//! Remove `remote_apply`. Or set `max_standby_streaming_delay` below the shortest timeout, which cancels such queries sooner.
//!
//! # Source
//! F-PG-04 (what `remote_apply` waits for) and PostgreSQL, runtime-config-replication; the combined effect is inferred.

use super::config_files::{all_server_configs, is_synchronous};
use crate::blueprint::postgres_settings::{Unlimited, parameter_path, parameter_value, time};
use crate::blueprint::units::Duration;
use crate::blueprint::{ItemRef, NeedTarget, Postgres};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG011",
    name: "commits-wait-for-queries-on-standbys",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[
        "postgres.*.parameters",
        "postgres.*.replication",
        "services.*.needs.*.timeout",
    ],
    check: Check::Both(
        find_commits_blocked_by_queries,
        find_commits_blocked_by_queries_in_files,
    ),
};

const DELAY: &str = "max_standby_streaming_delay";

/// How long a query on a synchronous standby can block commits, if a caller would not wait for that.
fn blocking_time(commit: &str, delay: Option<&str>, timeout: Option<Duration>) -> Option<Result<Duration, Unlimited>> {
    let delay = time(delay.unwrap_or("30s"), 1).filter(|_| commit == "remote_apply")?;
    match delay {
        Ok(limit) if limit <= timeout? => None,
        _ => Some(delay),
    }
}

fn find_commits_blocked_by_queries(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.is_self_hosted()) {
        let commit = parameter_value(cluster, "synchronous_commit");
        let Some(commit) = commit.filter(|_| cluster.spec.replication().is_synchronous()) else {
            continue;
        };
        let written = parameter_value(cluster, DELAY);
        let shortest = shortest_caller_timeout(blueprint, cluster);
        let Some(delay) = blocking_time(commit, written, shortest.map(|(_, timeout)| timeout)) else {
            continue;
        };
        let duration_text = delay.map_or_else(
            |_| "without any limit".to_owned(),
            |delay| format!("for up to {delay:#}"),
        );
        let at = parameter_path(cluster, if written.is_some() { DELAY } else { "synchronous_commit" });
        let mut finding = RULE
            .finding(
                Place::Value(at),
                format!(
                    "a query on a standby may block commits of `{}` {duration_text}",
                    cluster.name
                ),
            )
            .identified_by(&[&cluster.name])
            .worse_if_higher(delay);
        if written.is_some() {
            finding = finding.also(
                Place::Value(parameter_path(cluster, "synchronous_commit")),
                "commits wait for replay",
            );
        }
        let why = match shortest.zip(delay.ok()) {
            Some(((service, timeout), delay)) => {
                let need = ItemRef::Postgres(&cluster.name).to_string();
                finding = finding.also(
                    Place::Value(path!["services", service, "needs", need, "timeout"]),
                    format!("`{service}` waits for {timeout:#}"),
                );
                format!("replay may pause for {delay:#}, but a client times out after {timeout:#} (F-PG-04)")
            }
            None => "replay may pause for as long as the query runs (F-PG-04)".to_owned(),
        };
        let fix = match &shortest {
            Some((_, timeout)) => {
                format!(
                    "leave `remote_apply` out, or set `{DELAY}: {}ms` or less",
                    timeout.millis() / 2
                )
            }
            None => format!("leave `remote_apply` out, or limit `{DELAY}`"),
        };
        findings.push(finding.because(why).fix(fix));
    }
}

/// The service with the shortest timeout for a cluster.
fn shortest_caller_timeout<'a>(blueprint: &'a Blueprint, cluster: &Postgres) -> Option<(&'a str, Duration)> {
    let callers = blueprint.callers.get(&ItemRef::Postgres(&cluster.name).to_string())?;
    let services = callers.iter().filter_map(|at| blueprint.services.get(*at));
    let timeout = |service: &'a crate::blueprint::Service| {
        let need = service
            .needs
            .iter()
            .find(|n| n.target == NeedTarget::Postgres && n.name == cluster.name)?;
        Some((service.name.as_str(), need.spec.timeout?))
    };
    services.filter_map(timeout).min_by_key(|(_, timeout)| *timeout)
}

fn find_commits_blocked_by_queries_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for server in all_server_configs(files) {
        let named = server
            .setting("synchronous_standby_names")
            .is_some_and(|names| !names.text.is_empty());
        let waits = named || server.patroni && is_synchronous(server.tree);
        let Some((commit, delay)) = server.setting("synchronous_commit").zip(server.setting(DELAY)) else {
            continue;
        };
        if !waits || blocking_time(commit.text, Some(delay.text), None).is_none() {
            continue;
        }
        findings.push(
            RULE.finding(
                delay.place(),
                "a query on a standby may block commits without any limit",
            )
            .also(commit.place(), "commits wait for replay")
            .because("replay may pause for as long as the query runs (F-PG-04)")
            .fix(format!("set `synchronous_commit: on`, or limit `{DELAY}`")),
        );
    }
}

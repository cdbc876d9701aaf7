//! `synchronous_commit` contradicts the replication mode.
//!
//! # What it finds
//! In `parameters`: `synchronous_commit: remote_apply` or `remote_write` with `replication: asynchronous`, where it does nothing;
//! and `off` or `local` in a synchronous mode, where an RPO of 0 depends on the mode.
//!
//! The rule reports nothing about `on`, or about `local` and `off` where some loss is allowed: sessions may raise it for
//! themselves.
//!
//! In files: `synchronous_commit` as `remote_apply` or `remote_write` in a postgresql.conf without
//! `synchronous_standby_names` (and without `include`), or in a patroni.yml without `synchronous_mode`;
//! `synchronous_mode_strict` without `synchronous_mode`; and `off` or `local` in a patroni.yml with `synchronous_mode`.
//! In hand-written files the finding is at most a warning, because the server runs, and no RPO says how much data may be lost.
//! An operator's cluster is checked like a patroni.yml.
//!
//! # Why it matters
//! With an empty `synchronous_standby_names` every level above `on` has no effect, although it looks like a guarantee.
//! Conversely, `off` and `local` return before any standby has the commit. Patroni still counts the standby as synchronous,
//! promotes it, and the last transactions are lost.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     replication: asynchronous
//!     parameters: {synchronous_commit: remote_apply}
//! ```
//!
//! # Fix
//! Set `replication: synchronous` and remove `synchronous_commit`. Individual sessions can lower it for writes that they can
//! afford to lose.
//!
//! # Source
//! F-PG-04, F-PG-05, X-PT-14: PostgreSQL, runtime-config-wal; Patroni, docs/replication_modes.rst.

use super::config_files::{is_synchronous, key_place, node_as_bool, node_at, server_configs};
use crate::blueprint::PostgresRuntime;
use crate::blueprint::postgres_settings::{parameter_path, parameter_value, parse_bool, replication_path};
use crate::blueprint::units::Duration;
use crate::plan::targets::{FAILOVER, ObjectiveKind, strictest_target};
use crate::rules::prelude::*;
use crate::rules::stores::check_stores;
use crate::scan::stores::model::StoreReplication;

pub(crate) static RULE: Rule = Rule {
    id: "PG009",
    name: "synchronous-commit-contradicts-replication",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &["postgres.*.parameters", "postgres.*.replication", "objectives.rpo"],
    check: Check::Both(find_conflicting_synchronous_commit, |view, findings| {
        check_with(PREMISES, find_conflicting_synchronous_commit_in_files, view, findings)
    }),
};

const PREMISES: &[Premise] = &[Premise::Assumed(
    "the server runs, and no RPO says how much data may be lost",
)];

/// Whether commits skip a synchronous standby, or wait for one that does not exist.
fn contradicts(commit: &str, is_synchronous: bool) -> bool {
    if is_synchronous {
        commit.eq_ignore_ascii_case("local") || parse_bool(commit) == Some(false)
    } else {
        matches!(commit, "remote_apply" | "remote_write")
    }
}

fn find_conflicting_synchronous_commit(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.is_self_hosted()) {
        let Some(value) = parameter_value(cluster, "synchronous_commit") else {
            continue;
        };
        if !contradicts(value, cluster.spec.replication().is_synchronous()) {
            continue;
        }
        let at = Place::Value(parameter_path(cluster, "synchronous_commit"));
        let replication = Place::Value(replication_path(blueprint.merged_cluster(cluster)));
        if !cluster.spec.replication().is_synchronous() {
            findings.push(
                RULE.finding(at, format!("`{value}` waits for no standby of `{}`", cluster.name))
                    .also(
                        replication,
                        match cluster.runtime() {
                            PostgresRuntime::Cnpg => "the operator names no synchronous standby",
                            PostgresRuntime::Patroni | PostgresRuntime::External => {
                                "Patroni names no synchronous standby"
                            }
                        },
                    )
                    .because(
                        "if `synchronous_standby_names` is empty, only `on` and `off` have an effect; a commit \
                         returns as soon as the primary has it (F-PG-04)",
                    )
                    .fix("set `replication: synchronous`, and leave `synchronous_commit` out"),
            );
            continue;
        }
        let rpo = strictest_target(blueprint, cluster, ObjectiveKind::Rpo, &FAILOVER);
        let Some(rpo) = rpo.filter(|rpo| rpo.time == Duration::from_secs(0)) else {
            continue;
        };
        findings.push(
            RULE.finding(
                at,
                format!("commits of `{}` return before a standby has them", cluster.name),
            )
            .label("returns before the standby answers")
            .also(
                Place::Value(rpo.at),
                format!("the RPO is 0 for {}", rpo.scenario.name()),
            )
            .also(replication, "`synchronous_commit` overrides this")
            .because("synchronous replication does not protect commits made with `off` or `local` (X-PT-14)")
            .fix("leave `synchronous_commit` out, and lower it in the sessions whose writes may be lost"),
        );
    }
}

fn find_conflicting_synchronous_commit_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_conflicting_commits_in_stores(files, findings);
    for server in server_configs(files).filter(|server| server.patroni && is_synchronous(server.tree)) {
        let Some(commit) = server
            .setting("synchronous_commit")
            .filter(|commit| contradicts(commit.text, true))
        else {
            continue;
        };
        findings.push(
            RULE.finding(
                commit.place(),
                format!(
                    "commits of `{}` return before a standby has them",
                    server.name().escape_debug()
                ),
            )
            .label("returns before the standby answers")
            .also(
                key_place(server.tree, &["bootstrap", "dcs", "synchronous_mode"]),
                "`synchronous_commit` overrides this",
            )
            .because("synchronous replication does not protect commits made with `off` or `local` (X-PT-14)")
            .fix("leave `synchronous_commit` out, and lower it in the sessions whose writes may be lost"),
        );
    }
    for tree in files
        .written_settings(Kind::Patroni)
        .filter(|tree| !is_synchronous(tree))
    {
        let switch = |name| node_at(tree, &["bootstrap", "dcs", name]);
        let is_off = switch("synchronous_mode").is_none_or(|mode| node_as_bool(Some(mode)) == Some(false));
        if let Some(strict) =
            switch("synchronous_mode_strict").filter(|switch| is_off && node_as_bool(Some(switch)) == Some(true))
        {
            findings.push(
                RULE.finding(
                    Place::Span(strict.span),
                    "`synchronous_mode_strict` waits for no standby",
                )
                .because("without `synchronous_mode`, replication is asynchronous, and a failover loses commits")
                .fix("set `synchronous_mode: true`"),
            );
        }
    }
    for server in server_configs(files).filter(|server| !server.is_partial() && !is_synchronous(server.tree)) {
        let commit = server.setting("synchronous_commit");
        let Some(commit) = commit.filter(|commit| contradicts(commit.text, false)) else {
            continue;
        };
        if server
            .setting("synchronous_standby_names")
            .is_some_and(|names| !names.text.is_empty())
        {
            continue;
        }
        let fix = if server.patroni {
            "set `synchronous_mode: true` in `bootstrap.dcs`, and leave `synchronous_commit` out"
        } else {
            "name the standbys in `synchronous_standby_names`, or let Patroni do it with `synchronous_mode`"
        };
        findings.push(
            RULE.finding(commit.place(), format!("`{}` waits for no standby", commit.text))
                .label("no synchronous standby is configured")
                .because(
                    "if `synchronous_standby_names` is empty, only `on` and `off` have an effect; a commit returns as \
                     soon as the primary has it (F-PG-04)",
                )
                .fix(fix),
        );
    }
}

fn find_conflicting_commits_in_stores(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(view, &["synchronous", "synchronous_mode"], findings, |store| {
        let commit = store.parameter("synchronous_commit")?;
        let mode = store.replication?;
        let finding = match mode.value {
            StoreReplication::Synchronous { .. } if contradicts(commit.value, true) => {
                let title = format!(
                    "commits of `{}` return before a standby has them",
                    store.name.escape_debug()
                );
                RULE.finding(commit.place(), title)
                    .also(mode.place(), "`synchronous_commit` overrides this")
                    .because("synchronous replication does not protect commits made with `off` or `local` (X-PT-14)")
            }
            StoreReplication::Asynchronous
                if contradicts(commit.value, false) && store.parameter("synchronous_standby_names").is_none() =>
            {
                RULE.finding(
                    commit.place(),
                    format!("`{}` waits for no standby", commit.value.escape_debug()),
                )
                .because("the operator names no synchronous standby (F-PG-04)")
            }
            StoreReplication::Synchronous { .. } | StoreReplication::Asynchronous => return None,
        };
        Some(finding.fix("leave `synchronous_commit` out, and choose the mode with the operator's own fields"))
    });
}

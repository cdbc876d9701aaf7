//! The RPO is 0, but no alert fires when the last synchronous standby is lost.
//!
//! # What it finds
//! The recovery point objective for the loss of a primary, zone, node or pod is 0. The cluster uses `replication: synchronous` or
//! `quorum`, so the primary continues when no standby is left. The alert `PostgresSynchronousStandbyMissing` is missing (no
//! `monitoring`), is disabled or has the severity info.
//!
//! The rule reports nothing if the alert exists, or with `synchronous-strict`.
//!
//! In files: a patroni.yml with `synchronous_mode` and without `synchronous_mode_strict`, together with Prometheus rules that do
//! not monitor synchronous standbys (`sync_state`, `sync_standby`). Files declare no RPO, so the rule assumes 0 for synchronous
//! replication.
//!
//! # Why it matters
//! Without a standby, the primary commits alone. If it then fails, Patroni promotes no member. The outage lasts until that host
//! returns, and data is lost if it never does. The on-call engineer must restore a standby before that happens, and needs an
//! alert to know.
//!
//! # Example
//! ```yaml
//! objectives: {rpo: 0s}
//! postgres:
//!   main: {replication: synchronous}   # and no `monitoring`
//! ```
//!
//! # Fix
//! Add `monitoring` to render the alerts. Or set `replication: synchronous-strict`, which stops writes instead. Or accept the
//! risk with a waiver.
//!
//! # Source
//! X-PT-11, measured: both standbys killed, then the primary: no leader until it was back; Patroni,
//! docs/replication_modes.rst.

use super::config_files::{bootstrap_dcs, is_synchronous, node_as_bool, node_at};
use crate::blueprint::postgres_settings::replication_path;
use crate::blueprint::raw::{Replication, Severity};
use crate::blueprint::units::Duration;
use crate::plan::targets::{FAILOVER, ObjectiveKind, strictest_target};
use crate::rules::prelude::*;
use crate::scan::prometheus::lacks_alert_on;

pub(crate) static RULE: Rule = Rule {
    id: "PG007",
    name: "no-loss-ends-with-the-last-standby",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &["postgres.*.replication", "objectives.rpo", "monitoring.alerts"],
    check: Check::Both(find_unmonitored_standby_loss, find_unmonitored_standby_loss_in_files),
};

const ALERT: &str = "PostgresSynchronousStandbyMissing";

fn find_unmonitored_standby_loss(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let silenced = match blueprint.spec.prometheus() {
        None => None,
        Some(monitoring) => {
            let at = path!["monitoring", "alerts", ALERT];
            match monitoring.alerts.get(ALERT) {
                Some(own) if own.enabled == Some(false) => Some((at.key("enabled"), "the alert is disabled")),
                Some(own) if own.severity == Some(Severity::Info) => {
                    Some((at.key("severity"), "this severity does not page"))
                }
                _ => return,
            }
        }
    };
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.is_self_hosted()) {
        let goes_on = matches!(
            cluster.spec.replication(),
            Replication::Synchronous | Replication::Quorum
        );
        if !goes_on || cluster.member_count(blueprint.primary()) < 2 {
            continue;
        }
        let rpo = strictest_target(blueprint, cluster, ObjectiveKind::Rpo, &FAILOVER);
        let Some(rpo) = rpo.filter(|rpo| rpo.time == Duration::from_secs(0)) else {
            continue;
        };
        let merged = blueprint.merged_cluster(cluster);
        let strict = if merged.keeps_replication() {
            "replace the block's synchronous settings by `replication: synchronous-strict`"
        } else {
            "set `replication: synchronous-strict`"
        };
        let mut finding = RULE
            .finding(
                Place::Value(replication_path(merged)),
                format!("no alert warns you when `{}` commits without a standby", cluster.name),
            )
            .also(
                Place::Value(rpo.at),
                format!("the RPO is 0 for {}", rpo.scenario.name()),
            )
            .because(
                "without a standby the primary commits alone; if it then fails, no standby is promoted, so you must \
                 wait for that host or lose data (X-PT-11)",
            )
            .fix(if silenced.is_some() {
                format!("let `{ALERT}` page, or {strict}")
            } else {
                format!("add `monitoring`, so that the alert is rendered; or {strict}")
            });
        if let Some((at, why)) = &silenced {
            finding = finding.also(Place::Value(at.clone()), *why);
        }
        findings.push(finding);
    }
}

fn find_unmonitored_standby_loss_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    if !lacks_alert_on(
        files,
        &["sync_sta", "sync_rep", "synchronous", "quorum_standby", "\"sync"],
    ) {
        return;
    }
    for tree in files.of(Kind::Patroni).filter(|tree| is_synchronous(tree)) {
        let strict = node_at(tree, &["bootstrap", "dcs", "synchronous_mode_strict"]);
        let mode = bootstrap_dcs(tree).and_then(|dcs| dcs.get("synchronous_mode"));
        let Some(mode) = mode.filter(|_| node_as_bool(strict) != Some(true)) else {
            continue;
        };
        let mut finding = RULE.finding(
            Place::Span(mode.span),
            "no alert warns you when the primary commits without a standby",
        );
        if let Some(strict) = strict {
            finding = finding.also(Place::Span(strict.span), "the primary continues without a standby");
        }
        findings.push(
            finding
                .because(
                    "without a standby the primary commits alone; if it then fails, no standby is promoted, so you \
                     must wait for that host or lose data (X-PT-11)",
                )
                .fix(
                    "add an alert on synchronous standbys (`sync_state` of pg_stat_replication), or set \
                     `synchronous_mode_strict: true`",
                ),
        );
    }
}

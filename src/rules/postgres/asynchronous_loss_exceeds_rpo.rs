//! An asynchronous failover may lose more data than the RPO allows.
//!
//! # What it finds
//! A cluster has `replication: asynchronous` and two or more members. Its recovery point objective for the loss of a primary,
//! zone, node or pod is above 0 but shorter than `ttl + maximumLag / rate of WAL`. Without `data.walPerHour`, the rule compares
//! only `ttl`. PG006 covers an objective of 0.
//!
//! In files: `maximum_lag_on_failover` of 1 GiB or more without a synchronous mode. Files declare no RPO, so it is a
//! warning.
//!
//! # Why it matters
//! The promoted standby may be `maximumLag` bytes behind the last position that the primary published. The primary may also have
//! continued to write until its leader key expired.
//!
//! # Example
//! ```yaml
//! objectives: {rpo: 30s}
//! postgres:
//!   main:
//!     replication: asynchronous
//!     failover: {ttl: 30s, maximumLag: 64MiB}
//!     data: {walPerHour: 1GiB}   # 64 MiB are 225 s of writing
//! ```
//!
//! # Fix
//! Reduce `ttl` or `maximumLag` (keep a few seconds of WAL, see PG012). Or set `replication: synchronous`, or declare an
//! achievable objective.
//!
//! # Source
//! X-PT-10: Patroni, docs/replication_modes.rst.

use super::config_files::asynchronous_lag_limit;
use crate::assess::scenarios::figures;
use crate::blueprint::raw::Replication;
use crate::blueprint::units::{Bytes, Duration};
use crate::plan::targets::{FAILOVER, ObjectiveKind, strictest_target};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG013",
    name: "asynchronous-loss-exceeds-rpo",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[
        "postgres.*.failover.ttl",
        "postgres.*.failover.maximumLag",
        "postgres.*.data.walPerHour",
        "postgres.*.replication",
        "objectives.rpo",
    ],
    check: Check::Both(find_asynchronous_loss_above_rpo, find_loose_lag_limits_in_files),
};

fn find_asynchronous_loss_above_rpo(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let system = figures::unplanned_system(blueprint);
    for cluster in system.postgres().filter(|cluster| cluster.uses_patroni()) {
        if cluster.spec.replication() != Replication::Asynchronous || cluster.member_count(blueprint.primary()) < 2 {
            continue;
        }
        let rpo = strictest_target(blueprint, &*cluster, ObjectiveKind::Rpo, &FAILOVER);
        let Some(rpo) = rpo.filter(|rpo| rpo.time > Duration::from_secs(0)) else {
            continue;
        };
        let ttl = cluster.spec.failover.ttl;
        let guard = cluster.spec.failover.maximum_lag;
        let rate = cluster
            .spec
            .data
            .as_ref()
            .and_then(|data| data.wal_per_hour)
            .filter(|wal| wal.get() > 0);
        let derivation = figures::postgres_failover_loss(&cluster);
        let behind = derivation.worst_of("lag").millis();
        let loss = if rate.is_some() {
            derivation.worst()
        } else {
            derivation.worst_of("unpublished")
        };
        if loss <= rpo.time {
            continue;
        }
        let at = path!["postgres", cluster.name];
        let field = if ttl > rpo.time { "ttl" } else { "maximumLag" };
        let sum = match rate {
            Some(wal) => format!(
                "ttl {ttl:#} + maximumLag {guard}B / {wal} an hour = {ttl:#} + {:#} = {:#}",
                ceil_to_secs(behind),
                ceil_to_secs(loss.millis())
            ),
            None => format!("ttl {ttl:#} alone, before any lag"),
        };
        let fits = rate.and_then(|wal| {
            let left = rpo.time.millis().checked_sub(ttl.millis())?;
            let bytes = u128::from(wal.get()) * u128::from(left) / 3_600_000;
            u64::try_from(bytes)
                .ok()
                .map(|bytes| bytes >> 20)
                .filter(|mebibytes| *mebibytes > 0)
        });
        let mut finding = RULE
            .finding(
                Place::Value(at.key("failover").key(field)),
                format!(
                    "a failover of `{}` may lose {:#}",
                    cluster.name,
                    ceil_to_secs(loss.millis())
                ),
            )
            .identified_by(&[&cluster.name])
            .worse_if_higher(ceil_to_secs(loss.millis()))
            .also(
                Place::Value(rpo.at),
                format!("{:#} for {}", rpo.time, rpo.scenario.name()),
            )
            .because(format!("{sum} > {:#} (X-PT-10)", rpo.time))
            .fix(match fits {
                Some(fits) => format!(
                    "set `maximumLag: {}`, or `replication: synchronous`",
                    Bytes::new(fits << 20)
                ),
                None => "set `replication: synchronous`, or an achievable objective".to_owned(),
            });
        if let Some(wal) = rate
            && field == "maximumLag"
        {
            finding = finding.also(Place::Value(at.key("data").key("walPerHour")), format!("{wal} an hour"));
        }
        findings.push(finding);
    }
}

fn ceil_to_secs(millis: u64) -> Duration {
    Duration::from_secs(millis.div_ceil(1000))
}

fn find_loose_lag_limits_in_files(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let limits = view.written_settings(Kind::Patroni).filter_map(asynchronous_lag_limit);
    for (at, bytes) in limits.filter(|(_, bytes)| *bytes >= 1 << 30) {
        let mut finding = RULE
            .finding(at, format!("a failover may lose {} GiB of commits", bytes >> 30))
            .identified_by(&["maximum_lag_on_failover"])
            .worse_if_higher(bytes.unsigned_abs())
            .because("Patroni promotes an asynchronous replica that lacks this much WAL (X-PT-10)")
            .fix("set it to a few seconds of WAL in bytes, such as 16777216, or set `synchronous_mode: true`");
        view.mark_doubted(
            &mut finding,
            "the files show neither the rate of writes nor the loss that is acceptable",
        );
        findings.push(finding);
    }
}

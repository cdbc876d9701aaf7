//! The maximum lag for a failover is less than one second of WAL.
//!
//! # What it finds
//! `replication: asynchronous`, two or more members, a declared `data.walPerHour`, and `failover.maximumLag` below the amount of
//! WAL written in one second at that average rate. Peaks are several times the average.
//!
//! The rule skips the synchronous modes, where the promoted standby has every commit. It also skips clusters that declare no WAL
//! rate.
//!
//! In files: `maximum_lag_on_failover` below 64 KiB without a synchronous mode.
//!
//! # Why it matters
//! Patroni does not promote a replica that is more than `maximumLag` behind. If all replicas lag that much under load, none is
//! promoted when the primary fails. You must then fail over manually.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     replication: asynchronous
//!     failover: {maximumLag: 1MiB}
//!     data: {walPerHour: 20GiB}   # 5.7 MiB each second
//! ```
//!
//! # Fix
//! Allow a few seconds of WAL, usually 16 to 128 MiB. Or use a synchronous mode.
//!
//! # Source
//! X-PT-16, F-PT-05: Patroni, `is_lagging` in patroni/ha.py; zalando/postgres-operator issue 1476.

use super::config_files::asynchronous_lag_limit;
use crate::blueprint::units::Bytes;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG012",
    name: "lag-guard-below-a-second-of-wal",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[
        "postgres.*.failover.maximumLag",
        "postgres.*.data.walPerHour",
        "postgres.*.replication",
    ],
    check: Check::Both(find_tight_lag_limits, find_tight_lag_limits_in_files),
};

fn find_tight_lag_limits(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.uses_patroni()) {
        let Some(wal) = cluster.spec.data.as_ref().and_then(|data| data.wal_per_hour) else {
            continue;
        };
        let guard = cluster.spec.failover.maximum_lag;
        let second = wal.get() / 3600;
        let alone = cluster.member_count(blueprint.primary()) < 2;
        if cluster.spec.replication().is_synchronous() || alone || second <= guard.get() {
            continue;
        }
        let at = path!["postgres", cluster.name];
        // Ten seconds, as the next power of two of whole segments.
        let wanted = Bytes::new((second * 10).max(16 << 20).next_power_of_two());
        findings.push(
            RULE.finding(
                Place::Value(at.key("failover").key("maximumLag")),
                format!(
                    "under load, all replicas of `{}` may lag too much to be promoted",
                    cluster.name
                ),
            )
            .worse_if_lower(guard)
            .label(format!("allows {guard}B of lag"))
            .also(Place::Value(at.key("data").key("walPerHour")), format!("{wal} an hour"))
            .because(format!(
                "{wal} / 3600 s = {} each second, more than the {guard}B that a candidate may lack: one second of lag \
                 prevents the promotion (X-PT-16)",
                format_size(second)
            ))
            .fix(format!(
                "set `maximumLag: {wanted}`, ten seconds of WAL, or `replication: synchronous`"
            )),
        );
    }
}

fn format_size(bytes: u64) -> String {
    if bytes >= 1 << 20 {
        format!("{}MiB", bytes >> 20)
    } else {
        format!("{}KiB", bytes >> 10)
    }
}

fn find_tight_lag_limits_in_files(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let limits = view.written_settings(Kind::Patroni).filter_map(asynchronous_lag_limit);
    for (at, bytes) in limits.filter(|(_, bytes)| (0..64 << 10).contains(bytes)) {
        let mut finding = RULE
            .finding(at, "under load, all replicas may lag too much to be promoted")
            .worse_if_lower(bytes.unsigned_abs())
            .label(format!("allows {bytes} bytes of lag"))
            .because("a single transaction writes more, and Patroni promotes no replica that lags more (X-PT-16)")
            .fix("set it to a few seconds of WAL in bytes, such as 16777216");
        view.mark_doubted(
            &mut finding,
            "the files show neither the rate of writes nor the loss that is acceptable",
        );
        findings.push(finding);
    }
}

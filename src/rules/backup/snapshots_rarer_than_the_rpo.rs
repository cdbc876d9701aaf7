//! Redis snapshots are too infrequent for the RPO.
//!
//! # What it finds
//! A Redis contains sessions or a queue, and its longest snapshot interval is not below the recovery point objective for data
//! corruption or for the loss of a region. A snapshot takes extra time, so an equal interval is also too long.
//!
//! The rule skips caches and pub/sub. If there are several regions and only the objective for the loss of a region is missed,
//! RD020 reports it. For PostgreSQL, the loss depends on the WAL archive (PG015). With one region, the general RPO does not cover
//! its loss.
//!
//! # Why it matters
//! A snapshot contains the data from the moment it started. A failure just before the next one completes loses the whole interval
//! plus the duration of the snapshot.
//!
//! # Example
//! ```yaml
//! redis:
//!   jobs:
//!     use: queue
//!     backup: {snapshot: "0 * * * *", …}   # an hour
//!     objectives: {rpo: 30m}
//! ```
//!
//! # Fix
//! Set an interval that leaves time for the snapshot itself within the objective. Or give this Redis its own
//! objective with the acceptable loss.
//!
//! # Source
//! X-PG-2 (arithmetic), F-RD-13.

use crate::assess::scenarios::figures;
use crate::blueprint::raw::Scenario;
use crate::blueprint::units::Duration;
use crate::plan::targets::{ObjectiveKind, strictest_target};
use crate::rules::prelude::*;
use crate::rules::snapshot_advice::replication_caveat;
use crate::verdict;

pub(crate) static RULE: Rule = Rule {
    id: "BK003",
    name: "snapshots-rarer-than-the-rpo",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[
        "redis.*.backup.snapshot",
        "redis.*.use",
        "redis.*.objectives.rpo",
        "objectives.rpo",
    ],
    check: Check::Blueprint(find_rare_snapshots),
};

fn find_rare_snapshots(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let system = figures::unplanned_system(blueprint);
    for redis in system.redis().filter(|redis| redis.is_self_hosted()) {
        let Some(loss) = figures::snapshot_age(&redis).filter(|_| redis.spec.backup.is_some()) else {
            continue;
        };
        let gap = loss.worst_of("snapshot");
        let lost = loss.worst();
        let mut scenarios = vec![Scenario::DataCorruption, Scenario::RegionLoss];
        scenarios.retain(|scenario| {
            verdict::covering_target(blueprint, &redis.item, ObjectiveKind::Rpo, *scenario).is_some()
        });
        let Some(rpo) = strictest_target(blueprint, &*redis, ObjectiveKind::Rpo, &scenarios) else {
            continue;
        };
        let elsewhere = rpo.scenario == Scenario::RegionLoss && rpo.time > Duration::from_secs(0);
        let damaged = strictest_target(blueprint, &*redis, ObjectiveKind::Rpo, &[Scenario::DataCorruption]);
        let region_only = damaged.is_none_or(|damaged| !loss.exceeds_by("snapshot", damaged.time));
        if !loss.exceeds_by("snapshot", rpo.time) || elsewhere && region_only && blueprint.regions.len() > 1 {
            continue;
        }
        let caveat = replication_caveat(blueprint, &redis)
            .filter(|_| scenarios.contains(&Scenario::RegionLoss))
            .unwrap_or_default();
        let fix = match verdict::slowest_schedule_within(loss.room_for("snapshot", rpo.time)) {
            Some(cron) => format!("set `snapshot: {cron:?}`, or give this Redis an RPO of {lost:#} or more{caveat}"),
            None => "snapshots cannot run that often: declare the acceptable loss under `objectives` of this Redis"
                .to_owned(),
        };
        findings.push(
            RULE.finding(
                Place::Value(path!["redis", redis.name, "backup", "snapshot"]),
                format!("a restore of `{}` loses more than {:#}", redis.name, rpo.time),
            )
            .identified_by(&[&redis.name])
            .worse_if_higher(gap)
            .worse_if_lower(rpo.time)
            .label(format!("up to {gap:#} apart"))
            .also(
                Place::Value(rpo.at),
                format!("{:#} for {}", rpo.time, rpo.scenario.name()),
            )
            .because(format!(
                "{gap:#} between two snapshots + the duration of a snapshot = {lost:#} > {:#} (X-PG-2)",
                rpo.time
            ))
            .fix(fix),
        );
    }
}

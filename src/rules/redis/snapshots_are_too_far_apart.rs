//! Redis snapshots are too infrequent for the region-loss RPO.
//!
//! # What it finds
//! A Redis contains sessions or queued work in several regions, and its longest snapshot interval is not below the RPO for the
//! loss of a region. Creating and uploading a snapshot takes extra time, so an equal interval is also too long. If the
//! objective for data corruption is missed too, only BK003 reports it. The rule skips an RPO of 0. The backup rules cover a
//! cluster without a backup.
//!
//! # Why it matters
//! Each region has its own cluster, and the clusters do not replicate to each other. When a region is lost, all writes since its
//! last snapshot are lost.
//!
//! # Example
//! ```yaml
//! redis:
//!   jobs:
//!     use: queue
//!     objectives: {scenarios: {data-corruption: {rpo: 4h}, region-loss: {rpo: 5m}}}
//!     backup: {snapshot: "0 * * * *", to: [backup.store]}   # up to an hour is lost
//! ```
//!
//! # Fix
//! Make the snapshot interval shorter than the RPO, or declare an RPO that the snapshots meet. An RPO of minutes needs a
//! different datastore.
//!
//! # Source
//! X-PG-2: a periodic backup can lose its interval plus the time to create and upload it.

use super::contents::{durable_contents, target_item};
use crate::assess::scenarios::figures;
use crate::blueprint::raw::Scenario;
use crate::plan::targets;
use crate::rules::prelude::*;
use crate::rules::snapshot_advice::replication_caveat;
use crate::verdict;

pub(crate) static RULE: Rule = Rule {
    id: "RD020",
    name: "snapshots-are-too-far-apart",
    group: Group::Redis,
    level: Level::Error,
    security: false,
    fields: &[
        "redis.*.backup.snapshot",
        "redis.*.objectives.rpo",
        "redis.*.use",
        "objectives.scenarios",
    ],
    check: Check::Blueprint(find_snapshot_gaps_above_rpo),
};

fn find_snapshot_gaps_above_rpo(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    if blueprint.regions.len() < 2 {
        return;
    }
    let system = figures::unplanned_system(blueprint);
    for redis in system.redis().filter(|redis| redis.is_self_hosted()) {
        let loss = figures::snapshot_age(&redis).filter(|_| redis.spec.backup.is_some());
        let Some(kept) = durable_contents(&redis) else { continue };
        let Some(loss) = loss else { continue };
        let item = target_item(&redis);
        let gap = loss.worst_of("snapshot");
        let rpo = |scenario| targets::rpo(blueprint, &item, Some(scenario));
        let damaged = rpo(Scenario::DataCorruption).is_some_and(|rpo| loss.exceeds_by("snapshot", rpo.value));
        let Some(rpo) =
            rpo(Scenario::RegionLoss).filter(|rpo| rpo.value.millis() > 0 && loss.exceeds_by("snapshot", rpo.value))
        else {
            continue;
        };
        if damaged {
            continue;
        }
        let schedule = verdict::slowest_schedule_within(loss.room_for("snapshot", rpo.value));
        let closer = schedule.map(|schedule| format!("set `snapshot: \"{schedule}\"`, or "));
        let caveat = replication_caveat(blueprint, &redis).unwrap_or_default();
        findings.push(
            RULE.finding(
                Place::Value(item.at.key("backup").key("snapshot")),
                format!(
                    "{:#} of {kept} may be lost, but the RPO of `{}` is {:#}",
                    loss.worst(),
                    redis.name,
                    rpo.value
                ),
            )
            .identified_by(&[&redis.name, kept])
            .worse_if_higher(loss.worst())
            .worse_if_lower(rpo.value)
            .label(format!("up to {gap:#} between snapshots"))
            .also(Place::Value(rpo.at), format!("{:#} may be lost", rpo.value))
            .because(format!(
                "the data is not replicated to another region, so all writes since the last snapshot are lost with the \
                 region: {gap:#} plus the duration of the next snapshot (X-PG-2)"
            ))
            .fix(format!(
                "{}set an RPO for the loss of a region of {:#} or more{caveat}",
                closer.unwrap_or_default(),
                loss.worst()
            )),
        );
    }
}

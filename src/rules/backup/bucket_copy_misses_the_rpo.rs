//! The backup or replica of a bucket may be older than its RPO.
//!
//! # What it finds
//! The gap between two backups, or the replication time, exceeds the bucket's RPO. Or nothing limits the lag of its replica.
//!
//! # Why it matters
//! Providers replicate in the background. A guaranteed replication time is a paid option, and they offer only 15 minutes.
//!
//! # Example
//! ```yaml
//! objectives: {rpo: 5m}
//! storage:
//!   images: {replicateTo: eu-west-1, replicateWithin: 15m}
//! ```
//!
//! # Fix
//! Run the `copy` more often, or set `replicateWithin: 15m`. If that is not enough, give the bucket its own `objectives.rpo`.
//!
//! # Source
//! R-BK-03, F-MS-11, F-MS-170.

use crate::assess::constants::BUCKET_REPLICATION;
use crate::assess::time::Bound;
use crate::blueprint::ItemRef;
use crate::blueprint::raw::Scenario;
use crate::blueprint::storage::REPLICATION_TIME;
use crate::plan::alerts::time::longest_gap;
use crate::plan::targets::{Item, ObjectiveKind, scenario_target};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "BK172",
    name: "bucket-copy-misses-the-rpo",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &["storage.*.copy", "storage.*.replicateTo", "storage.*.replicateWithin"],
    check: Check::Blueprint(find_slow_copies),
};

fn find_slow_copies(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for (name, bucket) in &blueprint.spec.storage {
        let at = path!["storage", name];
        let item = ItemRef::Storage(name.as_str()).to_string();
        let rpo = |scenario| {
            scenario_target(
                blueprint,
                Item::from_reference(blueprint, &item)?,
                ObjectiveKind::Rpo,
                scenario,
            )
        };
        let own = |time| format!("set `objectives: {{rpo: {time}}}` in `{item}`");
        let (field, loss, rpo, why, fix) = match (&bucket.copy, rpo(Scenario::RegionLoss), bucket.replicate_within) {
            (Some(schedule), ..) => {
                let gap = longest_gap(schedule);
                let Some(rpo) = rpo(Scenario::DataCorruption).filter(|rpo| rpo.time < gap) else {
                    continue;
                };
                (
                    "copy",
                    Amount::from(gap),
                    rpo,
                    format!("up to {gap:#} pass between two backups"),
                    "run the `copy` more often, or give the bucket a longer `objectives.rpo`".to_owned(),
                )
            }
            (None, Some(rpo), Some(time)) if rpo.time < time => (
                "replicateWithin",
                Amount::from(time),
                rpo,
                format!("the provider only guarantees replication within {time:#}"),
                own(time),
            ),
            (None, Some(rpo), None)
                if bucket.replicate_to.is_some()
                    && BUCKET_REPLICATION.to_term(blueprint, &item).time.bound != Bound::Known =>
            {
                let more = (rpo.time < REPLICATION_TIME).then(|| format!(", and {}", own(REPLICATION_TIME)));
                let fix = format!("set `replicateWithin: 15m`{}", more.unwrap_or_default());
                (
                    "replicateTo",
                    Amount::Unbounded,
                    rpo,
                    "nothing limits the lag of the replica".to_owned(),
                    fix,
                )
            }
            _ => continue,
        };
        findings.push(
            RULE.finding(
                Place::Value(at.key(field)),
                format!("`{name}` may lose more than {:#} of objects", rpo.time),
            )
            .identified_by(&[name.as_str()])
            .worse_if_higher(loss)
            .worse_if_lower(rpo.time)
            .also(Place::Value(rpo.at), "the RPO")
            .because(why)
            .fix(fix),
        );
    }
}

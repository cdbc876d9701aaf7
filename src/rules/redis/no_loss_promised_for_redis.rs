//! The RPO is 0, but Redis replication is asynchronous.
//!
//! # What it finds
//! A Redis contains sessions or queued work, and its own, its tier's or the global RPO is `0s`. The rule checks the general RPO
//! and the scenarios for a lost pod, node, primary, zone or region, a network partition and data corruption. It skips caches,
//! which may lose any key, and pub/sub, which stores nothing. It also skips ElastiCache, because some of its clusters replicate
//! synchronously.
//!
//! # Why it matters
//! A primary acknowledges a write before any replica has it, so the last writes are lost when it fails. A test under load lost
//! one of 258,912 writes. `WAIT` reduces the loss but does not prevent it.
//!
//! # Example
//! ```yaml
//! objectives: {rto: 5m, rpo: 0s}
//! redis:
//!   sessions: {use: sessions, memory: 4Gi}   # no objectives of its own
//! ```
//!
//! # Fix
//! Give the cluster an RPO of its own, and keep what must not be lost in PostgreSQL.
//!
//! # Source
//! F-RD-14: Redis Cluster specification, write safety; F-MS-08 for Memorystore.

use super::contents::{durable_contents, target_item};
use crate::blueprint::raw::Scenario;
use crate::blueprint::vendor::Vendor;
use crate::plan::targets;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RD010",
    name: "no-loss-promised-for-redis",
    group: Group::Redis,
    level: Level::Warning,
    security: false,
    fields: &["objectives.rpo", "redis.*.objectives.rpo", "redis.*.use"],
    check: Check::Blueprint(find_zero_rpo_for_redis),
};

const LOSS_SCENARIOS: [Option<Scenario>; 8] = [
    None,
    Some(Scenario::PodLoss),
    Some(Scenario::NodeLoss),
    Some(Scenario::PrimaryLoss),
    Some(Scenario::ZoneLoss),
    Some(Scenario::RegionLoss),
    Some(Scenario::NetworkPartition),
    Some(Scenario::DataCorruption),
];

fn find_zero_rpo_for_redis(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let can_be_durable = |spec| Vendor::for_redis(spec).is_some_and(|vendor| vendor.offer().sells_durable_redis);
    for redis in blueprint.redis.iter().filter(|redis| !can_be_durable(&redis.spec)) {
        let Some(kept) = durable_contents(redis) else { continue };
        let item = target_item(redis);
        let targets = LOSS_SCENARIOS
            .into_iter()
            .filter_map(|scenario| targets::rpo(blueprint, &item, scenario));
        let mut places: Vec<_> = targets
            .filter(|rpo| rpo.value.millis() == 0)
            .map(|rpo| rpo.at)
            .collect();
        places.sort();
        places.dedup();
        if places.is_empty() {
            continue;
        }
        // Point at the store's own target if it has one; an inherited target needs an override.
        let own = places
            .iter()
            .position(|place| place.starts_with(&item.at))
            .map(|at| places.remove(at));
        let title = format!("Redis `{}` cannot meet an RPO of 0", redis.name);
        let mut finding = match own {
            Some(own) => RULE
                .finding(Place::Value(own), title)
                .label("the RPO is 0")
                .also(Place::Value(item.at.key("use")), format!("it contains {kept}")),
            None => RULE
                .finding(Place::Key(item.at.clone()), title)
                .label(format!("it contains {kept}, and has no RPO of its own"))
                .rests_on(item.at.key("objectives")),
        };
        for other in places {
            finding = finding.also(Place::Value(other), "the RPO is 0");
        }
        let why = if redis.spec.is_standalone() {
            "only one volume has the writes since the last backup, so they are lost with it (X-RD-20)"
        } else {
            "a primary acknowledges a write before a replica has it, so the last writes are lost with it (F-RD-14)"
        };
        findings.push(finding.because(why).fix(format!(
            "declare the acceptable loss, such as `redis.{}.objectives: {{rpo: 1m}}`, and use PostgreSQL for \
                     data that must not be lost",
            redis.name
        )));
    }
}

//! One zone has at least half of the primaries of a Redis Cluster.
//!
//! # What it finds
//! The loss of one zone leaves fewer primaries than a majority, `⌊shards / 2⌋ + 1`. The total includes the lost primaries. This
//! always happens with two zones, and with four shards in three zones. On hosts it depends on their zones. The rule skips a
//! region with one zone, where losing the zone means losing the region.
//! In files: an operator's Redis Cluster has fewer than three primaries, so one zone always has half of them.
//!
//! # Why it matters
//! A replica is promoted by the votes of a majority of all primaries. Without it nothing fails over, and the primaries that are
//! left stop accepting writes after `nodeTimeout` (F-RD-09). The whole cluster is down although most of its nodes are healthy.
//!
//! # Example
//! ```yaml
//! regions:
//!   home: {role: primary, zones: [a, b, c]}
//! redis:
//!   sessions:
//!     shards: 4   # a zone has two primaries of four; the two others are no majority
//! ```
//!
//! # Fix
//! Use three zones and 3, 5 or more shards. On hosts, keep fewer than half of the primaries in each zone.
//!
//! # Source
//! X-RD-5, F-RD-07: Redis Cluster specification, replica election.

use crate::blueprint::Redis;
use crate::blueprint::placement::{ZoneLoss, zone_losses};
use crate::blueprint::raw::Topology;
use crate::rules::prelude::*;
use crate::rules::stores::check_stores;

pub(crate) static RULE: Rule = Rule {
    id: "RD005",
    name: "zone-holds-the-majority-of-primaries",
    group: Group::Redis,
    level: Level::Error,
    security: false,
    fields: &["redis.*.shards", "redis.*.hosts", "regions.*.zones"],
    check: Check::Both(find_zones_with_too_many_primaries, find_clusters_without_a_majority),
};

fn find_zones_with_too_many_primaries(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for redis in blueprint
        .redis
        .iter()
        .filter(|redis| redis.is_self_hosted() && redis.spec.topology() == Topology::Cluster)
    {
        for region in blueprint.regions.iter().filter(|region| redis.in_region(region)) {
            let zones = &region.spec.zones;
            if zones.len() < 2 {
                continue;
            }
            let losses = zone_losses(&blueprint.redis_nodes(redis, region), zones);
            let worst = losses.iter().filter(|loss| loss.primaries_left < loss.majority);
            let Some(worst) = worst.min_by_key(|loss| loss.primaries_left) else {
                continue;
            };
            let mut finding = majority_finding(redis, worst, (&region.name, zones.len()));
            let shards = redis.spec.shards() as usize;
            let even_spread_survives = shards - shards.div_ceil(zones.len()) >= worst.majority;
            if even_spread_survives && blueprint.has_redis_layout(redis, region) {
                let layout = path!["redis", redis.name, "layout", region.name];
                finding = finding
                    .also(Place::Key(layout), "the first node of each shard is its primary")
                    .fix(format!(
                        "in `layout`, start at most {} of the shards with a node of the same zone: list a replica \
                         first, or replace the primary with a new node",
                        shards - worst.majority
                    ));
            }
            findings.push(finding);
            // Other regions have the same layout or the same fix.
            break;
        }
    }
}

fn majority_finding(redis: &Redis, worst: &ZoneLoss, (region, zones): (&str, usize)) -> Diagnostic {
    let at = path!["redis", redis.name];
    let shards = redis.spec.shards();
    let left = worst.primaries_left;
    let place = if redis.on_kubernetes() {
        Place::Value(at.key("shards"))
    } else {
        Place::Key(at.key("hosts"))
    };
    RULE.finding(
        place,
        format!("the loss of zone `{}` stops `{}`", worst.zone, redis.name),
    )
    .label(format!(
        "{} of {shards} primaries are in that zone",
        worst.primaries_lost
    ))
    .also(Place::Key(path!["regions", region, "zones"]), format!("{zones} zones"))
    .because(format!(
        "a failover needs the votes of {} of {shards} primaries, including the lost ones in the total; {left} are \
         left (X-RD-5, F-RD-07)",
        worst.majority
    ))
    .fix(suggest_fix(redis, zones))
}

fn suggest_fix(redis: &Redis, zones: usize) -> String {
    if zones == 2 {
        return "spread it over a third zone: with two, one of them always has half of the primaries".to_owned();
    }
    if !redis.on_kubernetes() {
        return "move hosts to other zones, until no zone has half as many hosts as there are shards".to_owned();
    }
    let zones = u32::try_from(zones).unwrap_or(u32::MAX);
    let survives = |shards: &u32| shards - shards.div_ceil(zones) > shards / 2;
    let next = (redis.spec.shards() + 1..=redis.spec.shards() + 3).find(survives);
    next.map_or_else(
        || "use more zones".to_owned(),
        |shards| {
            format!(
                "set `shards: {shards}`: a zone then has at most {}",
                shards.div_ceil(zones)
            )
        },
    )
}

fn find_clusters_without_a_majority(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(view, &["clusterSize", "replicas"], findings, |store| {
        // A provider promotes replicas without a vote.
        let shards = store
            .shards
            .filter(|shards| (1..3).contains(&shards.value) && store.object.is_some())?;
        Some(
            RULE.finding(
                shards.place(),
                format!("`{}` has too few primaries to fail over", store.name.escape_debug()),
            )
            .because(
                "a replica needs the votes of a majority of the primaries, and the failed primary counts towards the \
                 total (F-RD-07)",
            )
            .fix(format!("set `{}` to 3 or more", shards.field)),
        )
    });
}

//! A Redis shard has all its nodes in one zone, or has no replica.
//!
//! # What it finds
//! On hosts, a shard whose primary and replicas all run in one of several zones. That zone has more hosts than there are shards,
//! so no layout separates them. On both platforms, `replicasPerShard: 0` for sessions or queued work. On Kubernetes hagen puts
//! the nodes of a shard into different zones. The rule accepts a cache without replicas. It skips a region with one zone, where
//! losing the zone means losing the region.
//! In files: a Redis of an operator or a provider has no replica, which is a warning because it may be a cache. Or its pods are
//! bound to one Kubernetes node or zone, or nothing keeps them on different nodes.
//!
//! # Why it matters
//! When the zone fails, the slots of that shard are unavailable until it returns. With three shards, that is a third of the keys.
//! No replica is left to promote.
//!
//! # Example
//! ```yaml
//! redis:
//!   sessions:
//!     platform: hosts
//!     hosts:            # four of six in zone a: one shard lies in it whole
//!       r-1: {address: 10.0.1.1, zone: a}
//!       r-2: {address: 10.0.1.2, zone: a}
//!       r-3: {address: 10.0.1.3, zone: a}
//!       r-4: {address: 10.0.1.4, zone: a}
//!       r-5: {address: 10.0.2.1, zone: b}
//!       r-6: {address: 10.0.3.1, zone: c}
//! ```
//!
//! # Fix
//! Put no more hosts in a zone than there are shards, and use at least one replica.
//!
//! # Source
//! X-RD-5 (second half: for each shard some node is outside of the zone).

use super::contents::durable_contents;
use crate::blueprint::Redis;
use crate::blueprint::placement::{Node, zone_losses};
use crate::rules::prelude::*;
use crate::rules::stores::{check_spread, check_stores, doubted};
use crate::scan::stores::model::StoreEngine;

pub(crate) static RULE: Rule = Rule {
    id: "RD007",
    name: "shard-lies-in-one-zone",
    group: Group::Redis,
    level: Level::Error,
    security: false,
    fields: &[
        "redis.*.hosts",
        "redis.*.replicasPerShard",
        "redis.*.use",
        "regions.*.zones",
    ],
    check: Check::Both(find_single_zone_shards, find_stores_in_one_place),
};

fn find_single_zone_shards(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for redis in blueprint.redis.iter().filter(|redis| redis.is_self_hosted()) {
        // One server is a deliberate choice. The objectives decide whether it is enough.
        if redis.spec.is_standalone() {
            continue;
        }
        if redis.spec.replicas_per_shard() == 0 {
            findings.extend(check_unreplicated(redis));
            continue;
        }
        for region in blueprint.regions.iter().filter(|region| redis.in_region(region)) {
            let zones = &region.spec.zones;
            let nodes = blueprint.redis_nodes(redis, region);
            if zones.len() < 2 {
                continue;
            }
            for loss in zone_losses(&nodes, zones)
                .into_iter()
                .filter(|loss| !loss.shards_lost.is_empty())
            {
                let layout = redis.spec.layout_in(&region.name);
                let shard = loss.shards_lost[0] as usize;
                findings.push(if blueprint.has_redis_layout(redis, region) && shard < layout.len() {
                    listed_shard_finding(redis, &region.name, &loss.zone, shard)
                } else {
                    single_zone_finding(redis, &nodes, &loss.zone, &loss.shards_lost)
                });
            }
        }
    }
}

/// Reports durable data without a replica.
fn check_unreplicated(redis: &Redis) -> Option<Diagnostic> {
    let kept = durable_contents(redis)?;
    let at = path!["redis", redis.name];
    let shards = redis.spec.shards();
    Some(
        RULE.finding(
            Place::Value(at.key("replicasPerShard")),
            format!("the loss of one node of `{}` makes a shard unavailable", redis.name),
        )
        .label("each key is on only one node")
        .also(Place::Value(at.key("use")), format!("it contains {kept}"))
        .because(format!(
            "with 0 replicas nothing is promoted: 1 of {shards} shards cannot be read or written until its node is \
             back (X-RD-5)"
        ))
        .fix("set `replicasPerShard: 1`, in another zone")
        .edit(at.key("replicasPerShard"), 1),
    )
}

/// Reports a shard that `layout` keeps in one zone.
fn listed_shard_finding(redis: &Redis, region: &str, zone: &str, shard: usize) -> Diagnostic {
    let replacement = if redis.on_kubernetes() { "number" } else { "host" };
    RULE.finding(
        Place::Value(path!["redis", redis.name, "layout", region].index(shard)),
        format!("the loss of zone `{zone}` takes down shard {shard} of `{}`", redis.name),
    )
    .label(format!("all nodes of the shard are in `{zone}`"))
    .because("no replica is left to promote (X-RD-5)")
    .fix(format!(
        "replace one of its replicas with a new {replacement} in another zone"
    ))
}

fn single_zone_finding(redis: &Redis, nodes: &[Node], zone: &str, shards: &[u32]) -> Diagnostic {
    let at = path!["redis", redis.name, "hosts"];
    let here: Vec<&Node> = nodes.iter().filter(|node| node.shard == shards[0]).collect();
    let names: Vec<&str> = here.iter().map(|node| node.name.as_str()).collect();
    let all = nodes.iter().filter(|node| node.zone == zone).count();
    let mut finding = RULE
        .finding(
            Place::Key(at.clone()),
            format!(
                "the loss of zone `{zone}` takes down {} of {} shards of `{}`",
                shards.len(),
                redis.spec.shards(),
                redis.name
            ),
        )
        .identified_by(&[zone, &redis.name])
        .worse_if_higher(shards.len())
        .worse_if_lower(redis.spec.shards())
        .label(format!("{all} hosts in `{zone}` for {} shards", redis.spec.shards()));
    for node in here {
        finding = finding.also(
            Place::Value(at.key(&node.name).key("zone")),
            format!("a node of shard {}", node.shard),
        );
    }
    finding
        .because(format!(
            "{} are the only nodes of shard {}: no replica is left to promote (X-RD-5)",
            names.join(" and "),
            shards[0]
        ))
        .fix(format!(
            "move hosts from `{zone}` to other zones, until it has at most {}",
            redis.spec.shards()
        ))
}

fn find_stores_in_one_place(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(
        view,
        &["replicas", "clusterSize", "affinity", "nodeSelector"],
        findings,
        |store| {
            if store.engine != StoreEngine::Redis || store.is_standby {
                return None;
            }
            let Some(members) = store.members.filter(|members| members.value == 1) else {
                return check_spread(&RULE, store, |_| false);
            };
            let finding = RULE
                .finding(
                    members.place(),
                    format!("a primary of `{}` has no replica", store.name.escape_debug()),
                )
                .because("its keys cannot be read or written until its node is back (X-RD-5)")
                .fix(format!(
                    "change `{}` so that each primary has a replica in another zone",
                    members.field
                ));
            Some(doubted(finding, "it may be a cache that its clients can do without"))
        },
    );
}

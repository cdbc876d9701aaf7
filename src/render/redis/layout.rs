//! The declared layout as people and scripts read it: roles.md, roles.json, and the tables inside the scripts.

use serde::Serialize;

use super::settings::declared_role;
use crate::blueprint::placement::{Node, Sentinel, ZoneLoss, majority, zone_losses};
use crate::blueprint::{Blueprint, Redis, Region};

/// The layout of one cluster in one region.
///
/// The name of the bootstrap Job is a digest that covers the layout, including its sentences. Rewording a sentence
/// therefore runs that Job again.
#[derive(Debug, Clone, Serialize)]
pub(super) struct RedisLayout {
    /// The cluster's name.
    pub(super) cluster: String,
    pub(super) region: String,
    /// The shards, in order of their slots.
    pub(super) shards: Vec<LayoutShard>,
    /// The nodes, in order of their index.
    pub(super) nodes: Vec<LayoutNode>,
    /// The sentinels; none in a cluster.
    pub(super) sentinels: Vec<LayoutSentinel>,
    /// The outcome of losing each zone.
    pub(super) losses: Vec<ZoneLossRow>,
    /// Whether the loss of any one zone heals by itself.
    pub(super) survives: bool,
    /// The explanation if `survives` is false.
    pub(super) weakness: Option<String>,
    /// No template reads this. It is part of the digest in the bootstrap Job's name, and a new name runs that Job again.
    pub(super) zones: usize,
}

/// One shard.
#[derive(Debug, Clone, Serialize)]
pub(super) struct LayoutShard {
    /// 0-based.
    pub(super) shard: u32,
    /// The first hash slot.
    pub(super) first: u32,
    /// The last hash slot.
    pub(super) last: u32,
    /// As declared; a failover may change it.
    pub(super) primary: String,
    pub(super) replicas: Vec<String>,
}

/// One node.
#[derive(Debug, Clone, Serialize)]
pub(super) struct LayoutNode {
    pub(super) name: String,
    pub(super) host: String,
    /// The port for clients.
    pub(super) port: u16,
    /// The port of the bus.
    pub(super) bus: u16,
    pub(super) zone: String,
    pub(super) shard: u32,
    /// The first slot of its shard.
    pub(super) first: u32,
    /// The last slot of its shard.
    pub(super) last: u32,
    /// `primary` or `replica`, as declared.
    pub(super) role: &'static str,
    /// All of that as one line of a table: `name host port bus shard rank first last zone`.
    pub(super) row: String,
}

/// One sentinel.
#[derive(Debug, Clone, Serialize)]
pub(super) struct LayoutSentinel {
    pub(super) name: String,
    pub(super) host: String,
    pub(super) port: u16,
    pub(super) zone: String,
    /// All of that as one line of a table.
    row: String,
}

#[derive(Debug, Clone, Serialize)]
pub(super) struct ZoneLossRow {
    zone: String,
    nodes_lost: usize,
    primaries_lost: usize,
    primaries_left: usize,
    majority: usize,
    shards_lost: Vec<u32>,
    survives: bool,
    next_stops: Vec<String>,
    verdict: String,
}

/// The layout of a cluster in a region.
pub(super) fn build_layout(blueprint: &Blueprint, redis: &Redis, region: &Region) -> RedisLayout {
    let nodes = blueprint.redis_nodes(redis, region);
    let shards = redis.spec.shards();
    let losses = zone_losses(&nodes, &region.spec.zones);
    let names = |shard: u32, primary: bool| {
        nodes
            .iter()
            .filter(move |n| n.shard == shard && n.is_primary() == primary)
            .map(|n| n.name.clone())
    };
    let shard = |number: u32| {
        let (first, last) = nodes
            .iter()
            .find(|n| n.shard == number)
            .map_or((0, 0), |n| n.slots(shards));
        let primary = names(number, true).next().unwrap_or_default();
        LayoutShard {
            shard: number,
            first,
            last,
            primary,
            replicas: names(number, false).collect(),
        }
    };
    let sentinels = blueprint.redis_sentinels(redis, region);
    if redis.spec.is_sentinel() {
        let losses: Vec<ZoneLossRow> = region
            .spec
            .zones
            .iter()
            .map(|zone| sentinel_zone_loss(zone, &nodes, &sentinels))
            .collect();
        let bad: Vec<&str> = losses
            .iter()
            .filter(|loss| !loss.survives)
            .map(|loss| loss.zone.as_str())
            .collect();
        return RedisLayout {
            cluster: redis.name.clone(),
            region: region.name.clone(),
            shards: vec![shard(0)],
            nodes: nodes.iter().map(|node| layout_node(blueprint, redis, node)).collect(),
            survives: bad.is_empty(),
            weakness: (!bad.is_empty()).then(|| {
                format!(
                    "Redis does NOT survive the loss of {}: spread nodes and sentinels over three zones.",
                    bad.join(", ")
                )
            }),
            losses,
            zones: region.spec.zones.len(),
            sentinels: sentinels
                .iter()
                .map(|sentinel| layout_sentinel(blueprint, redis, sentinel))
                .collect(),
        };
    }
    RedisLayout {
        cluster: redis.name.clone(),
        region: region.name.clone(),
        shards: (0..shards).map(shard).collect(),
        nodes: nodes.iter().map(|node| layout_node(blueprint, redis, node)).collect(),
        survives: losses.iter().all(ZoneLoss::survives),
        weakness: describe_weakness(&losses, region.spec.zones.len(), shards),
        losses: losses.into_iter().map(|l| cluster_zone_loss(l, &nodes)).collect(),
        zones: region.spec.zones.len(),
        sentinels: Vec::new(),
    }
}

fn layout_sentinel(blueprint: &Blueprint, redis: &Redis, sentinel: &Sentinel) -> LayoutSentinel {
    let host = advertised_host(blueprint, redis, &sentinel.name, &sentinel.address);
    LayoutSentinel {
        row: format!("{} {host} {} {}", sentinel.name, sentinel.port, sentinel.zone),
        name: sentinel.name.clone(),
        host,
        port: sentinel.port,
        zone: sentinel.zone.clone(),
    }
}

/// Under Sentinel, surviving a zone loss takes a copy elsewhere and a majority of all sentinels (F-RD-18).
fn sentinel_zone_loss(zone: &str, nodes: &[Node], sentinels: &[Sentinel]) -> ZoneLossRow {
    let nodes_lost = nodes.iter().filter(|n| n.zone == zone).count();
    let left = sentinels.iter().filter(|s| s.zone != zone).count();
    let majority = majority(sentinels.len());
    let primaries_lost = usize::from(nodes.iter().any(|n| n.zone == zone && n.is_primary()));
    let copies = nodes.len() - nodes_lost;
    // Any of the nodes may be the primary by then.
    let survives = copies > 0 && left >= majority;
    let verdict = match (copies, left >= majority) {
        (0, _) => "is LOST: no copy elsewhere".to_owned(),
        (_, true) if primaries_lost == 0 => "continues with fewer copies".to_owned(),
        (_, true) => "recovers automatically".to_owned(),
        (_, false) if primaries_lost == 0 => {
            format!("continues, but no failover can start: {left} of {majority} votes")
        }
        (_, false) => format!("STOPS: {left} of {majority} votes"),
    };
    ZoneLossRow {
        zone: zone.to_owned(),
        nodes_lost,
        primaries_lost,
        primaries_left: left,
        majority,
        shards_lost: if copies == 0 { vec![0] } else { Vec::new() },
        survives,
        next_stops: Vec::new(),
        verdict,
    }
}

/// The configured address, or else the pod's host name.
pub(super) fn advertised_host(blueprint: &Blueprint, redis: &Redis, name: &str, address: &Option<String>) -> String {
    address.clone().unwrap_or_else(|| redis.pod_host(blueprint, name))
}

fn layout_node(blueprint: &Blueprint, redis: &Redis, node: &Node) -> LayoutNode {
    let host = advertised_host(blueprint, redis, &node.name, &node.address);
    let (first, last) = node.slots(redis.spec.shards());
    let port = node.ports.redis;
    let bus = node.bus_port();
    let row = format!(
        "{} {host} {port} {bus} {} {} {first} {last} {}",
        node.name, node.shard, node.rank, node.zone
    );
    LayoutNode {
        name: node.name.clone(),
        host,
        port,
        bus,
        zone: node.zone.clone(),
        shard: node.shard,
        first,
        last,
        role: declared_role(node),
        row,
    }
}

fn cluster_zone_loss(loss: ZoneLoss, nodes: &[Node]) -> ZoneLossRow {
    let survives = loss.survives();
    let verdict = if survives {
        "recovers automatically".to_owned()
    } else if loss.shards_lost.is_empty() {
        format!("STOPS: {} of {} votes", loss.primaries_left, loss.majority)
    } else {
        format!("LOSES shards {}", join_with_commas(loss.shards_lost.iter()))
    };
    ZoneLossRow {
        nodes_lost: nodes.iter().filter(|n| n.zone == loss.zone).count(),
        zone: loss.zone,
        primaries_lost: loss.primaries_lost,
        primaries_left: loss.primaries_left,
        majority: loss.majority,
        shards_lost: loss.shards_lost,
        survives,
        next_stops: loss.next_stops,
        verdict,
    }
}

/// Explains in one sentence why the cluster does not survive some zone's loss.
fn describe_weakness(losses: &[ZoneLoss], zones: usize, shards: u32) -> Option<String> {
    let bad: Vec<&ZoneLoss> = losses.iter().filter(|loss| !loss.survives()).collect();
    if bad.is_empty() {
        return None;
    }
    let which = join_with_commas(bad.iter().map(|loss| &loss.zone));
    let why = match zones {
        1 => "there is only one zone".to_owned(),
        2 => "with two zones, one always holds at least half of the primaries. Add a third zone".to_owned(),
        _ if bad.iter().any(|loss| !loss.shards_lost.is_empty()) => {
            "the hosts are spread so unevenly that a shard has all its nodes in one zone".to_owned()
        }
        _ => format!(
            "{shards} primaries in {zones} zones leave no majority when the fullest zone fails. Use {} or add a zone",
            if shards == 4 {
                "3, 5 or 6 primaries,"
            } else {
                "more primaries, evenly spread,"
            }
        ),
    };
    Some(format!("The cluster does NOT survive the loss of {which}: {why}."))
}

fn join_with_commas<T: ToString>(items: impl Iterator<Item = T>) -> String {
    items.map(|item| item.to_string()).collect::<Vec<_>>().join(", ")
}

//! Whether the data stores of a region still serve.

use super::model::{Count, Primaries, Quorum, Serving, Survival};
use super::site::{DamagedRegion, Tally};
use super::span::CountRange;
use crate::assess::survival::node_pool::DatabaseNodes;
use crate::blueprint::placement::{Node, majority};
use crate::blueprint::raw::Replication;
use crate::blueprint::{ItemRef, Postgres, PostgresRole, PostgresRuntime, Redis};
use crate::plan::Kind;

/// The data stores of a region that is not lost.
pub(crate) fn store_states(site: &DamagedRegion<'_>) -> Vec<Serving> {
    let blueprint = site.blueprint;
    let region = site.plan.region;
    let clusters = blueprint
        .postgres
        .iter()
        .filter(|store| store.role(region).is_some())
        .map(|store| postgres_state(site, store));
    clusters
        .chain(
            blueprint
                .redis
                .iter()
                .filter(|store| store.in_region(region))
                .map(|store| redis_state(site, store)),
        )
        .collect()
}

/// The scenarios judge a provider's writer, but not its copy in another region.
fn managed_postgres_state(site: &DamagedRegion<'_>, name: String) -> Serving {
    let damage = site.damage;
    if !damage.region.is_primary() && damage.region.spec.zones.iter().any(|zone| damage.is_zone_lost(zone)) {
        return Serving::new(
            name,
            Survival::Unknown,
            "the provider chooses the zone of this replica, so it may be lost; the primary is not affected",
        );
    }
    Serving::placed_by_others(name)
}

/// Records the voters of a store, and says whether they have a majority.
fn check_quorum(store: &mut Serving, voters: &'static str, Tally { before, running }: Tally) -> Survival {
    let needed = majority(before as usize) as u64;
    let left = Count::from_span(running, format!("the {voters} of {} that are left", store.name));
    store.quorum = Some(Quorum {
        voters,
        before,
        needed,
        left,
        source: format!("⌊{before}/2⌋ + 1"),
    });
    Survival::from_count(running, needed)
}

fn postgres_state(site: &DamagedRegion<'_>, cluster: &Postgres) -> Serving {
    let name = ItemRef::Postgres(&cluster.name).to_string();
    let spec = &cluster.spec;
    let Some(Tally { before, running }) = site.tally(Kind::Member, &cluster.name) else {
        return managed_postgres_state(site, name);
    };
    let mut store = Serving::new(
        name,
        Survival::from_count(running, 1),
        running.describe_running(before, "member"),
    );
    if !site.plan.region.is_primary() {
        store.because += ", as a read replica";
    }
    let pool = DatabaseNodes::new(site.blueprint, cluster).filter(|_| running.least < before);
    if let Some(need) = pool
        .map(|nodes| nodes.after_loss(site.plan.region, &[], 0))
        .filter(|need| need.is_unmet())
    {
        store.degrade_to(Survival::Unknown, need.reason);
    }
    if let Some(etcd) = site.tally(Kind::Etcd, &cluster.name) {
        let quorum = check_quorum(&mut store, "etcd members", etcd);
        let failsafe = if spec.failover.failsafe {
            Survival::from_count(running, before)
        } else {
            Survival::Fails
        };
        if quorum != Survival::Holds && failsafe == Survival::Holds {
            store.because += "; failover.failsafe keeps the leader without etcd, but nothing fails over (F-PT-08)";
        }
        store.degrade_to(
            quorum.min(failsafe),
            "Patroni has no leader without a majority of etcd (F-PT-08)",
        );
    }
    if spec.replication.is_synchronous() && cluster.role(site.plan.region) != Some(PostgresRole::Standby) {
        if spec.replication == Replication::SynchronousStrict {
            store.degrade_to(
                Survival::from_count(running, 2),
                "synchronous-strict blocks writes without a standby (X-PT-12)",
            );
        }
        if before - running.least > spec.synchronous_nodes.into()
            && (!cluster.uses_cnpg() || cluster.has_failover_quorum())
        {
            let because = match cluster.runtime() {
                PostgresRuntime::Cnpg => {
                    "the operator does not fail over if the remaining standbys may lack commits (F-CN-122)"
                }
                PostgresRuntime::Patroni | PostgresRuntime::External => {
                    "Patroni promotes no standby if the primary and its synchronous standbys are lost (X-PT-11)"
                }
            };
            store.degrade_to(Survival::MayFail, because);
        }
    }
    if let Some(Tally { before, running }) = site.tally(Kind::Router, &cluster.name) {
        store.degrade_to(
            Survival::from_count(running, 1),
            running.describe_running(before, "router"),
        );
    }
    store
}

/// A Redis shard after the losses.
struct ShardSurvival<'a> {
    /// The nodes, primary first. Each counts 1 if it runs.
    nodes: Vec<(&'a Node, CountRange)>,
    /// The number of running nodes.
    copies: CountRange,
}

impl<'a> ShardSurvival<'a> {
    fn new(site: &DamagedRegion<'_>, all: &'a [Node], primary: &Node) -> Self {
        let mut shards = site
            .workload_outcomes()
            .filter(|(candidate, _)| candidate.component.id.kind == Kind::RedisNode);
        let outcome = shards
            .find(|(candidate, _)| candidate.component.id.name == primary.name)
            .map(|(_, outcome)| outcome);
        let runs = |node: &Node| match outcome {
            None => site.damage.host_survival(&node.name, Some(&node.zone)),
            Some(_) if site.damage.is_zone_lost(&node.zone) => CountRange::exact(0),
            Some(outcome)
                if site.damage.lost_nodes(&node.zone) > 0 || outcome.running.least < outcome.left.least.max(1) =>
            {
                CountRange::new(0, 1)
            }
            Some(_) => CountRange::exact(1),
        };
        let nodes: Vec<_> = all
            .iter()
            .filter(|candidate| candidate.shard == primary.shard)
            .map(|candidate| (candidate, runs(candidate)))
            .collect();
        Self {
            copies: outcome.map_or_else(|| nodes.iter().map(|(_, runs)| *runs).sum(), |outcome| outcome.running),
            nodes,
        }
    }

    /// Counts its primary if that ends up in this zone. Any replica may win an election (F-RD-05).
    fn leads_in(&self, zone: &str, quorum: Survival) -> CountRange {
        let stays = self.nodes[0].1.least == 1;
        let candidates = if stays || quorum == Survival::Fails {
            &self.nodes[..1]
        } else {
            &self.nodes
        };
        let here = || {
            candidates
                .iter()
                .filter(|(_, runs)| runs.most > 0)
                .map(|(node, _)| node.zone == zone)
        };
        let led = stays || (quorum == Survival::Holds && self.copies.least > 0);
        CountRange::new(
            (led && here().all(|matches| matches)).into(),
            here().any(|matches| matches).into(),
        )
    }
}

fn redis_state(site: &DamagedRegion<'_>, redis: &Redis) -> Serving {
    let name = ItemRef::Redis(&redis.name).to_string();
    let spec = &redis.spec;
    let region = site.plan.region;
    let Some(all) = site.tally(Kind::RedisNode, &redis.name) else {
        return Serving::placed_by_others(name);
    };
    let nodes = redis.nodes(region);
    let shards: Vec<_> = nodes
        .iter()
        .filter(|entry| entry.is_primary())
        .map(|entry| ShardSurvival::new(site, &nodes, entry))
        .collect();
    let primaries = Tally {
        before: shards.len() as u64,
        running: shards.iter().map(|entry| entry.nodes[0].1).sum(),
    };
    let mut store = Serving::new(name, Survival::Holds, all.running.describe_running(all.before, "node"));
    let quorum;
    if spec.is_sentinel() {
        let sentinels = site.tally(Kind::Sentinel, &redis.name).unwrap_or(all);
        quorum = check_quorum(&mut store, "sentinels", sentinels);
        store.degrade_to(
            Survival::from_count(sentinels.running, 1),
            "clients need a sentinel to find the primary",
        );
        let because = "only a majority of the sentinels replaces a lost primary (F-RD-18)";
        store.degrade_to(quorum.min(Survival::from_count(primaries.running, 1)), because);
    } else {
        quorum = check_quorum(&mut store, "primaries", primaries);
        store.degrade_to(quorum, "the cluster stops without a majority of its primaries (X-RD-5)");
    }
    let writes = 1 + u64::from(spec.min_replicas_to_write);
    for (number, ShardSurvival { copies, .. }) in shards.iter().enumerate() {
        let has = match (copies.least, copies.most) {
            (_, 0) => format!("shard {number} has no node left"),
            (0, _) => format!("shard {number} may have no node left"),
            _ => format!("shard {number} keeps {copies} of its nodes"),
        };
        store.degrade_to(Survival::from_count(*copies, 1), &has);
        store.degrade_to(
            Survival::from_count(*copies, writes),
            format!("{has}, but needs {writes} for `minReplicasToWrite`"),
        );
    }
    for zone in region.spec.zones.iter().filter(|zone| !site.damage.is_zone_lost(zone)) {
        let count = shards.iter().map(|shard| shard.leads_in(zone, quorum)).sum();
        let count = Count::from_span(
            count,
            "the declared primaries and the replicas that can take over (X-RD-6)",
        );
        store.primaries.push(Primaries {
            zone: zone.clone(),
            count,
        });
    }
    store
}

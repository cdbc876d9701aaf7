//! Whether the data stores of a region still serve.

use super::model::{Count, Primaries, Quorum, Serving, Survival};
use super::site::{DamagedRegion, Tally};
use super::span::CountRange;
use crate::assess::survival::node_pool::DatabaseNodes;
use crate::blueprint::merged_cluster::MergedCluster;
use crate::blueprint::placement::{Node, majority};
use crate::blueprint::raw::Replication;
use crate::blueprint::{ItemRef, Postgres, PostgresRole, PostgresRuntime, Redis};
use crate::plan::Kind;

/// The data stores of a region that is not lost.
pub(crate) fn store_states(site: &DamagedRegion<'_>) -> Vec<Serving> {
    let blueprint = site.blueprint;
    let region = site.plan.region;
    let clusters = blueprint
        .clusters_in_use()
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

/// Records the voters of a datastore, and says whether they keep a majority. Of 4 voters, that takes ⌊4/2⌋ + 1 = 3.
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

/// Whether a PostgreSQL cluster still serves in this region.
///
/// It needs a running instance. Its node pool, etcd, synchronous replication and routers are then checked in that
/// order. Each check can only worsen the outcome, and the first check that reaches the worst outcome gives the reason.
fn postgres_state(site: &DamagedRegion<'_>, cluster: &Postgres) -> Serving {
    let name = ItemRef::Postgres(&cluster.name).to_string();
    let region = site.plan.region;
    let Some(instances) = site.tally(Kind::Member, &cluster.name) else {
        return managed_postgres_state(site, name);
    };
    let merged = site.blueprint.merged_cluster(cluster);
    if region.is_primary() && merged.is_assessed_as_declared() {
        // The scenarios know more than this count: the volumes, the Poolers and the place of the primary.
        return Serving::placed_by_others(name);
    }

    let mut store = Serving::new(
        name,
        Survival::from_count(instances.running, 1),
        instances.running.describe_running(instances.before, "instance"),
    );
    if !region.is_primary() {
        store.because += ", as a read replica";
    }

    // The count assumes that the instances are spread as they would be without a node pool. That is known only if the
    // blueprint counts the pool's nodes, which `after_loss` checks when it is given no loss.
    let may_lose_instance = instances.running.least < instances.before;
    if may_lose_instance && let Some(node_pool) = DatabaseNodes::new(cluster) {
        let need = node_pool.after_loss(region, &[], 0);
        if need.is_unmet() {
            store.degrade_to(Survival::Unknown, need.reason);
        }
    }

    if let Some(etcd) = site.tally(Kind::Etcd, &cluster.name) {
        check_etcd(&mut store, cluster, instances, etcd);
    }

    // A standby cluster accepts no writes, so no commit there waits for a synchronous standby.
    let is_standby_cluster = cluster.role(region) == Some(PostgresRole::Standby);
    if cluster.spec.replication().is_synchronous() && !is_standby_cluster {
        check_synchronous_standbys(&mut store, merged, instances);
    }

    if let Some(routers) = site.tally(Kind::Router, &cluster.name) {
        store.degrade_to(
            Survival::from_count(routers.running, 1),
            routers.running.describe_running(routers.before, "router"),
        );
    }
    store
}

/// Patroni keeps a leader if etcd has a majority or, in failsafe mode, if every Patroni member still runs (F-PT-08).
fn check_etcd(store: &mut Serving, cluster: &Postgres, members: Tally, etcd: Tally) {
    let quorum = check_quorum(store, "etcd members", etcd);
    let failsafe = if cluster.spec.failover.failsafe {
        Survival::from_count(members.running, members.before)
    } else {
        Survival::Fails
    };
    if quorum != Survival::Holds && failsafe == Survival::Holds {
        store.because += "; failover.failsafe keeps the leader without etcd, but nothing fails over (F-PT-08)";
    }

    // Either is enough, and `min` picks the better outcome.
    store.degrade_to(
        quorum.min(failsafe),
        "Patroni has no leader without a majority of etcd (F-PT-08)",
    );
}

/// Checks whether synchronous replication blocks writes, and then whether it prevents a failover.
///
/// For example, a cluster has 3 instances and `synchronousNodes: 1`, so each commit is on at least 2 instances while a
/// synchronous standby is connected. The loss of 1 leaves an instance with every commit. The loss of 2 may take the
/// primary and its synchronous standby.
fn check_synchronous_standbys(store: &mut Serving, merged: MergedCluster<'_>, instances: Tally) {
    let cluster = merged.cluster;
    if cluster.spec.replication() == Replication::SynchronousStrict {
        store.degrade_to(
            Survival::from_count(instances.running, 2),
            "synchronous-strict blocks writes without a standby (X-PT-12)",
        );
        // Patroni lowers the number to the standbys that are left, but CloudNativePG does not.
        if cluster.uses_cnpg() {
            let standbys = cluster.spec.synchronous_nodes;
            store.degrade_to(
                Survival::from_count(instances.running, 1 + u64::from(standbys)),
                format!("synchronous-strict blocks writes with fewer than {standbys} standbys"),
            );
        }
    }

    let most_lost = instances.before - instances.running.least;
    let survivors_may_lack_commits = most_lost > u64::from(cluster.spec.synchronous_nodes);
    // Without `failoverQuorum`, CloudNativePG promotes the most advanced standby even if it lacks commits (F-CN-122).
    let promotion_needs_every_commit = !cluster.uses_cnpg() || merged.has_failover_quorum();
    if survivors_may_lack_commits && promotion_needs_every_commit {
        let because = match cluster.runtime() {
            PostgresRuntime::Cnpg => {
                "the operator does not fail over if the remaining standbys may lack commits (F-CN-122)"
            }
            PostgresRuntime::Patroni | PostgresRuntime::External => {
                "Patroni promotes no standby if the primary and its synchronous standbys are lost (X-PT-11)"
            }
        };
        // The failure is not certain, because the primary may be among the survivors.
        store.degrade_to(Survival::MayFail, because);
    }
}

/// A Redis shard after the losses.
struct ShardSurvival<'a> {
    /// The nodes, primary first. Each counts 1 if it runs.
    nodes: Vec<(&'a Node, CountRange)>,
    /// The number of running nodes.
    running: CountRange,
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
            running: outcome.map_or_else(|| nodes.iter().map(|(_, runs)| *runs).sum(), |outcome| outcome.running),
            nodes,
        }
    }

    /// Counts 1 if the declared primary still runs.
    fn primary_runs(&self) -> CountRange {
        self.nodes[0].1
    }

    /// Counts its primary if that ends up in this zone. Any replica may win an election (F-RD-05).
    fn leads_in(&self, zone: &str, quorum: Survival) -> CountRange {
        let keeps_primary = self.primary_runs().least == 1;
        let candidates = if keeps_primary || quorum == Survival::Fails {
            &self.nodes[..1]
        } else {
            &self.nodes
        };
        let mut survivors = candidates.iter().filter(|(_, runs)| runs.most > 0);

        let surely_has_primary = keeps_primary || (quorum == Survival::Holds && self.running.least > 0);
        let surely_in_zone = surely_has_primary && survivors.clone().all(|(node, _)| node.zone == zone);
        let possibly_in_zone = survivors.any(|(node, _)| node.zone == zone);
        CountRange::new(surely_in_zone.into(), possibly_in_zone.into())
    }
}

/// Whether a Redis datastore still serves in this region, and in which zones its primaries end up.
///
/// The voters are checked first: the sentinels, or the primaries of a Redis Cluster. Each shard then needs enough nodes
/// to accept writes. The first check that reaches the worst outcome gives the reason.
fn redis_state(site: &DamagedRegion<'_>, redis: &Redis) -> Serving {
    let name = ItemRef::Redis(&redis.name).to_string();
    let spec = &redis.spec;
    let region = site.plan.region;
    let Some(instances) = site.tally(Kind::RedisNode, &redis.name) else {
        return Serving::placed_by_others(name);
    };
    if spec.is_standalone() {
        let running = instances.running.describe_running(instances.before, "server");
        return Serving::new(name, Survival::from_count(instances.running, 1), running);
    }

    let nodes = site.blueprint.redis_nodes(redis, region);
    let shards: Vec<_> = nodes
        .iter()
        .filter(|node| node.is_primary())
        .map(|primary| ShardSurvival::new(site, &nodes, primary))
        .collect();
    let primaries = Tally {
        before: shards.len() as u64,
        running: shards.iter().map(ShardSurvival::primary_runs).sum(),
    };
    let mut store = Serving::new(
        name,
        Survival::Holds,
        instances.running.describe_running(instances.before, "node"),
    );

    let quorum = if spec.is_sentinel() {
        // Only sentinels on hosts are counted separately. On Kubernetes, each Redis pod also runs a sentinel.
        let sentinels = site.tally(Kind::Sentinel, &redis.name).unwrap_or(instances);
        check_sentinels(&mut store, sentinels, primaries)
    } else {
        let quorum = check_quorum(&mut store, "primaries", primaries);
        store.degrade_to(quorum, "the cluster stops without a majority of its primaries (X-RD-5)");
        quorum
    };
    check_shards(&mut store, redis, &shards);
    if let Some(routers) = site.tally(Kind::RedisRouter, &redis.name) {
        store.degrade_to(quorum, "the routers need a majority of the sentinels (X-RD-30)");
        store.degrade_to(
            Survival::from_count(routers.running, 1),
            routers.running.describe_running(routers.before, "router"),
        );
    }

    // A failover moves primaries between zones, which decides whether the cluster survives the next loss (X-RD-6).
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

/// Checks that clients can find a primary through Sentinel. Returns whether the sentinels keep a majority.
fn check_sentinels(store: &mut Serving, sentinels: Tally, primaries: Tally) -> Survival {
    let quorum = check_quorum(store, "sentinels", sentinels);
    store.degrade_to(
        Survival::from_count(sentinels.running, 1),
        "clients need a sentinel to find the primary",
    );

    // A primary that survives needs no failover and therefore no majority, so `min` picks the better outcome.
    let primary = Survival::from_count(primaries.running, 1);
    let because = "only a majority of the sentinels replaces a lost primary (F-RD-18)";
    store.degrade_to(quorum.min(primary), because);
    quorum
}

/// Checks that each shard can accept writes. With `minReplicasToWrite: 1`, that takes 2 nodes: a primary and a replica.
fn check_shards(store: &mut Serving, redis: &Redis, shards: &[ShardSurvival<'_>]) {
    let needed = 1 + u64::from(redis.spec.min_replicas_to_write());
    for (number, shard) in shards.iter().enumerate() {
        let running = shard.running;
        let summary = match (running.least, running.most) {
            (_, 0) => format!("shard {number} has no node left"),
            (0, _) => format!("shard {number} may have no node left"),
            _ => format!("shard {number} keeps {running} of its nodes"),
        };

        // In this order, the reason names `minReplicasToWrite` only if that setting makes the outcome worse.
        store.degrade_to(Survival::from_count(running, 1), &summary);
        store.degrade_to(
            Survival::from_count(running, needed),
            format!("{summary}, but needs {needed} for `minReplicasToWrite`"),
        );
    }
}

//! Failures of Redis inside its region.

use super::case::{Effect, FaultCase};
use super::lost_replicas::{CopyPlacement, Hit};
use super::system::{System, SystemPart};
use super::{backup, decision, redis_standalone, restores};
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::detection::Alarm;
use crate::assess::survival::backup::restarts_empty;
use crate::assess::time::{Bound, Time};
use crate::blueprint::placement::zone_losses;
use crate::blueprint::redis_failover::RedisTimers;
use crate::blueprint::redis_router::{LONGEST_SWITCH, TAKEOVER_DELAY};
use crate::blueprint::units::Duration;
use crate::blueprint::{Redis, Region};
use crate::plan::alert_timing;

type RedisPart<'a> = SystemPart<'a, Redis>;

/// The rendered `min-replicas-max-lag`.
const MAX_LAG: Duration = Duration::from_secs(10);
const LAGS: &str = "a replica lags";

/// The region in which a store is assessed: that of its part, or else the first one that runs it.
pub(crate) fn home_region<'a>(store: &RedisPart<'a>) -> &'a Region {
    [store.region]
        .into_iter()
        .chain(&store.blueprint.regions)
        .find(|region| store.in_region(region))
        .unwrap_or(store.blueprint.primary())
}

pub(crate) fn failover_time(store: &RedisPart<'_>) -> Derivation {
    let election = election_time(
        store,
        RedisTimers::new(&store.spec),
        ["nodeTimeout", "sentinel.failoverTimeout"],
    );
    if !store.blueprint.has_redis_router(store) {
        return election;
    }

    election.then(Term::new(
        "redis-router",
        "the routers switch to the new primary",
        Time::between(TAKEOVER_DELAY, LONGEST_SWITCH),
        "3.5 s until the votes for the former primary have expired, and up to 2 s of polling (X-RD-30)",
    ))
}

/// The outage if Redis recovers by itself. A lost node may also have run a router, and the Service sends clients to
/// that router until Kubernetes notices the loss.
fn recovery_time(store: &RedisPart<'_>, hit: Hit<'_>) -> Derivation {
    let failover = failover_time(store);
    if matches!(hit, Hit::Primaries(_)) || !store.blueprint.has_redis_router(store) {
        return failover;
    }

    let timeout = store
        .constant_term(constant::REDIS_CLIENT_TIMEOUT)
        .with_description("a request to the lost router times out");
    failover.in_parallel(super::service::node_detection(store).then(timeout))
}

/// The failover of any Redis, whose fields with these names set the timers.
pub(super) fn election_time<T>(
    store: &SystemPart<'_, T>,
    timers: RedisTimers,
    [timeout_field, retry_field]: [&str; 2],
) -> Derivation {
    let timeout = timers.timeout;
    let at = store.field_path(timeout_field);
    let marked = |best, worst, source| {
        Term::new(
            "node-timeout",
            "the primary is marked as failed",
            Time::between(best, worst),
            source,
        )
        .with_input(&at, timeout)
    };
    let elected = |time, source| Term::new("redis-election", "a replica takes over", time, source);
    let silence = timeout.millis();
    let refresh = store.constant_term(constant::REDIS_REFRESH);
    let detection = timers.detection_millis();
    let election = timers.election_millis();
    let Some(retry) = timers.sentinel_retry else {
        return marked(silence, detection, "nodeTimeout … 2 × nodeTimeout + 0.3 s (X-RD-1)")
            .then(elected(
                Time::new(500, 750, election),
                "0.5 s … 1.2 s + rank × 1 s (X-RD-2)",
            ))
            .then(store.constant_term(constant::REDIS_CLIENT_TIMEOUT))
            .then(refresh);
    };
    let split = Term::new(
        "split-vote",
        "a split vote is repeated",
        Time::new(0, 0, 2 * retry.millis()),
        "2 × failoverTimeout (X-RD-7)",
    );
    marked(
        silence.saturating_sub(1000),
        detection,
        "nodeTimeout ± one ping (X-RD-7)",
    )
    .then(split.with_input(&store.field_path(retry_field), retry))
    .then(elected(Time::new(0, 2000, election), "X-RD-7"))
    .then(refresh)
}

/// The writes that the promoted replica of any Redis may lack. `limit` is `min-replicas-max-lag`, if the primary
/// refuses writes without a current replica.
///
/// A lag that the blueprint states as a constant takes precedence. Without either, the lag is unknown, as it is for an
/// asynchronous PostgreSQL.
pub(super) fn replica_lag<T>(store: &SystemPart<'_, T>, limit: Option<Duration>) -> Term {
    let stated = store.constant_term(constant::REDIS_LAG);
    let lag = match limit {
        _ if stated.time.bound == Bound::Known => stated.with_description(LAGS),
        Some(limit) => Term::new(
            constant::REDIS_LAG.name,
            LAGS,
            Time::new(0, 0, limit.millis()),
            "min-replicas-max-lag (X-RD-4)",
        ),
        None => stated,
    };
    // No write waits for a replica, so an RPO of zero fails whatever the lag is.
    Term {
        is_never_zero: lag.time.bound == Bound::Unknown,
        ..lag
    }
}

/// The data loss of a failover: the replica's lag.
pub(crate) fn failover_loss(store: &RedisPart<'_>) -> Option<Derivation> {
    let least = store.spec.min_replicas_to_write();
    let lag = replica_lag(store, (least > 0).then_some(MAX_LAG));
    backup::keeps_data(store).then(|| lag.with_input(&store.field_path("minReplicasToWrite"), least).into())
}

/// Whether enough voters are left for an election.
fn can_vote(store: &RedisPart<'_>, hit: Hit<'_>) -> bool {
    let region = home_region(store);
    if store.spec.is_sentinel() {
        let is_apart = store
            .spec
            .sentinel
            .as_ref()
            .is_some_and(|sentinel| !sentinel.hosts.is_empty());
        let sentinels = CopyPlacement::in_zones(
            store
                .blueprint
                .redis_sentinels(store, region)
                .into_iter()
                .map(|sentinel| sentinel.zone),
        );
        return (is_apart && matches!(hit, Hit::Primaries(_))) || sentinels.keep_majority(hit);
    }
    let Hit::Zones([first, later @ ..]) = hit else {
        return true;
    };
    let losses = zone_losses(&store.blueprint.redis_nodes(store, region), &region.spec.zones);
    let loss = losses.iter().find(|loss| loss.zone == *first);
    loss.is_none_or(|loss| loss.survives() && !loss.next_stops.iter().any(|zone| later.contains(&zone.as_str())))
}

/// Whether a majority is left that a restored shard can join.
fn can_rejoin(store: &RedisPart<'_>, hit: Hit<'_>) -> bool {
    let nodes = store
        .blueprint
        .redis_nodes(store, home_region(store))
        .into_iter()
        .map(|node| node.zone);
    can_vote(store, hit) || (!store.spec.is_sentinel() && CopyPlacement::in_zones(nodes).keep_majority(hit))
}

/// The effect of lost machines or zones on a Redis.
///
/// The shard that keeps the fewest instances decides. Redis fails over by itself unless [`failover_blocker`] finds an
/// obstacle. In that case the on-call engineer repairs it, or restores a snapshot if a whole shard is lost.
pub(crate) fn loss_effect(store: &RedisPart<'_>, hit: Hit<'_>) -> Effect {
    if let Some(managed) = store.blueprint.managed_store(&store.item) {
        return super::managed::loss_effect(store, &managed, hit, backup::keeps_data(store));
    }
    if store.spec.is_standalone() {
        return redis_standalone::loss_effect(store, home_region(store), hit);
    }

    let survivors = fewest_shard_survivors(store, hit);
    let loses_shard = survivors == 0;
    let loss = if loses_shard {
        backup::whole_shard_loss(store)
    } else if restarts_empty(store) && matches!(hit, Hit::Primaries(_)) {
        empty_restart_loss(store)
    } else {
        failover_loss(store)
    };

    let Some(repair) = failover_blocker(store, hit, survivors) else {
        return Effect::new(recovery_time(store, hit)).with_loss(loss);
    };

    let restore = if loses_shard { shard_restore(store, hit) } else { None };
    let response = store.time_to_respond(Alarm::new(alert_timing::redis_primary_count(store)));
    Effect::new(response.then(decision::restore_or_repair(store, restore, repair))).with_loss(loss)
}

/// The fewest instances, whether primary or replica, that any shard keeps after the failure.
fn fewest_shard_survivors(store: &RedisPart<'_>, hit: Hit<'_>) -> usize {
    let mut zones_by_shard = vec![Vec::new(); store.spec.shards() as usize];
    for node in store.blueprint.redis_nodes(store, home_region(store)) {
        zones_by_shard[node.shard as usize].push(node.zone);
    }

    zones_by_shard
        .into_iter()
        .map(|zones| CopyPlacement::in_zones(zones).min_remaining(hit))
        .min()
        .unwrap_or_default()
}

/// The data loss if a primary without persistence fails. Either a replica takes over, or the primary restarts first
/// and replicates its empty data set, which leaves only the last snapshot (R-RD-23). The greater loss counts.
fn empty_restart_loss(store: &RedisPart<'_>) -> Option<Derivation> {
    let empty_restart = Term::zero_time(
        "the primary may restart empty, and its replicas then copy the empty data set",
        "R-RD-23",
    )
    .with_input(&store.field_path("persistence.appendFsync"), "never");
    let restore_loss = backup::snapshot_loss(store).map(|loss| empty_restart.then(loss));

    failover_loss(store)
        .into_iter()
        .chain(restore_loss)
        .max_by_key(|loss| loss.time)
}

/// The manual repair if a shard with so many `survivors` cannot accept writes again by itself.
fn failover_blocker(store: &RedisPart<'_>, hit: Hit<'_>, survivors: usize) -> Option<Term> {
    let repair = if survivors == 0 {
        store.repair_step("a shard has no node left", "X-RD-5")
    } else if !can_vote(store, hit) {
        store.repair_step("no majority is left to elect a primary", "X-RD-5, F-RD-18")
    } else if survivors <= store.spec.min_replicas_to_write() as usize {
        // One survivor is the primary, so `minReplicasToWrite: 1` needs 2 survivors.
        store.repair_step("a primary has fewer replicas than `minReplicasToWrite`", "F-RD-15")
    } else {
        return None;
    };
    Some(repair.with_input(&store.field_path("replicasPerShard"), store.spec.replicas_per_shard()))
}

/// The restore of a lost shard. `None` without a backup, a majority that the shard can join, or a zone to run it in.
fn shard_restore(store: &RedisPart<'_>, hit: Hit<'_>) -> Option<Derivation> {
    let backup = store.spec.backup.as_ref()?;
    if !can_rejoin(store, hit) {
        return None;
    }

    let needs = restores::replacement_needs(store, home_region(store), hit, &backup.to)?;
    Some(store.constant_term(constant::REDIS_RESTORE).requiring(needs).into())
}

/// A primary is cut off and goes on taking writes, which are dropped later.
pub(crate) fn partition_effect(store: &RedisPart<'_>) -> Effect {
    if store.spec.is_standalone() {
        // No second primary appears, and Kubernetes cannot tell a node that is cut off from a lost node.
        return loss_effect(store, Hit::Nodes(1));
    }
    let effect = loss_effect(store, Hit::Primaries(1));
    if !store.is_self_hosted() || !backup::keeps_data(store) {
        return effect;
    }
    let what = "the old primary takes writes that are dropped later";
    let timeout = store.spec.node_timeout();
    let dropped = if !store.spec.is_sentinel() {
        // The old primary stops only when it has noticed that the others are gone, and its timers start with a ping.
        let time = Time::between(0, RedisTimers::new(&store.spec).detection_millis());
        Term::new("dropped-writes", what, time, "2 × nodeTimeout + 0.3 s (X-RD-1, X-RD-4)")
            .with_input(&store.field_path("nodeTimeout"), timeout)
    } else if store.spec.min_replicas_to_write() > 0 {
        Term::new(
            "dropped-writes",
            what,
            Time::between(0, MAX_LAG.millis() + 2000),
            "min-replicas-max-lag + 2 s, because Redis counts whole seconds once a second (X-RD-4)",
        )
    } else {
        Term::unbounded("dropped-writes", what, "X-RD-4").with_input(&store.field_path("minReplicasToWrite"), 0)
    };
    effect.with_loss(Derivation::from(dropped))
}

pub(crate) fn primary_loss_cases(system: &System<'_>) -> Vec<FaultCase> {
    let cases = |store: RedisPart<'_>| {
        let effect = |count| [(store.item.clone(), loss_effect(&store, Hit::Primaries(count)))];
        let first = if store.spec.is_standalone() {
            "the only server crashes"
        } else {
            "a primary is lost"
        };
        let next = match store.spec.replicas_per_shard() {
            0 => "its replacement is lost, too",
            _ => "the promoted replica is lost, too",
        };
        [
            FaultCase::new(first, effect(1)),
            FaultCase::second_failure(next, effect(2)),
        ]
        .map(|case| case.with_subject(&store.item))
    };
    system.redis().flat_map(cases).collect()
}

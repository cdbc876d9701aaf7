//! The failover time and the data loss of a declared store: its own figures, or the formulas of whatever runs it.

use super::members::{GroupLoss, StoreHit, helper_losses};
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::requirement::RecoveryResource::Standby;
use crate::assess::scenarios::lost_replicas::Hit;
use crate::assess::scenarios::system::StorePart;
use crate::assess::scenarios::{cloudnative, commits, managed, redis, service};
use crate::assess::survival::declared::{DECLARED, stated_or};
use crate::assess::survival::standby::local_standby;
use crate::assess::time::Time;
use crate::blueprint::raw::ConsensusKind;
use crate::blueprint::raw::declared_stores::{FailoverMode, HelperRole, ReplicationMode, RunBy};
use crate::blueprint::redis_failover::RedisTimers;
use crate::blueprint::service::{DEFAULT_TOLERATION, START};
use crate::blueprint::units::Duration;

/// Patroni's defaults (F-PT-01).
const PATRONI_TTL: Duration = Duration::from_secs(30);
const PATRONI_LOOP: Duration = Duration::from_secs(10);
/// The defaults of Redis Cluster (F-RD-01) and of sentinel.conf.
const CLUSTER_TIMEOUT: Duration = Duration::from_secs(15);
const SENTINEL_TIMEOUT: Duration = Duration::from_secs(30);
const SENTINEL_RETRY: Duration = Duration::from_secs(180);

pub(super) fn has_helper(store: &StorePart<'_>, role: HelperRole) -> bool {
    store.helpers.values().any(|helper| helper.role == role)
}

/// The standbys that have every confirmed write.
pub(super) fn sync_standbys(store: &StorePart<'_>) -> usize {
    if store.replication == Some(ReplicationMode::Sync) {
        store.sync_standbys.unwrap_or(1) as usize
    } else {
        0
    }
}

/// From the detection of a lost node until Kubernetes has replaced a helper's pods.
pub(super) fn helper_return(helper: &GroupLoss) -> Term {
    let time = Time::between(
        DEFAULT_TOLERATION.millis(),
        DEFAULT_TOLERATION.millis() + START.millis(),
    );
    let what = format!("Kubernetes starts a replacement, because {}", helper.clause);
    let step = Term::new(
        "helper",
        what,
        time,
        "the default tolerationSeconds, and 30 s to start (X-K8-5)",
    )
    .with_input(&helper.at, helper.lost)
    .requiring(helper.is_pinned.then(|| {
        let reason = format!("{}, and no replacement is allowed to run elsewhere", helper.clause);
        Standby.lost(&helper.at, reason, "let its pods run in several zones")
    }));
    let fix = format!(
        "run 2 or more of these pods, in different zones, and then import again or update `{}`",
        helper.entry
    );
    Term {
        outside_fix: Some(fix),
        ..step
    }
}

fn cnpg_failover(store: &StorePart<'_>, hit: Hit<'_>, operator: Option<Term>) -> Derivation {
    let noticed = match hit {
        Hit::Primaries(_) => store.constant_term(constant::OPERATOR_DETECTION).into(),
        Hit::Nodes(_) | Hit::Zones(_) => {
            let assumption = (!has_helper(store, HelperRole::Operator)).then(|| {
                Standby.assumed(
                    &store.field_path("helpers"),
                    "a pod of the CloudNativePG operator survives",
                )
            });
            let elected = store.constant_term(constant::OPERATOR_ELECTION).requiring(assumption);
            operator
                .into_iter()
                .chain([elected])
                .fold(cloudnative::node_loss_detection(store).into(), Derivation::then)
        }
    };
    let cluster = store.rendered_cluster();
    let delay = cluster.as_ref().map(cloudnative::failover_delay).unwrap_or_default();
    let standby = cluster.as_deref().map(local_standby);
    let has_pool = has_helper(store, HelperRole::Proxy) || cluster.is_some_and(|cluster| cluster.has_pool());
    Derivation::then(noticed, delay).then(cloudnative::promotion_time(
        store,
        standby,
        sync_standbys(store) > 0,
        has_pool,
    ))
}

fn patroni_failover(store: &StorePart<'_>) -> Derivation {
    let ttl = store.failover.detection.unwrap_or(PATRONI_TTL);
    commits::lease_expiry(ttl, PATRONI_LOOP, ConsensusKind::Kubernetes)
        .with_input(&store.field_path("failover.detection"), ttl)
        .then(store.constant_term(constant::ELECTION))
        .then(store.constant_term(constant::PROMOTE))
        .then(store.constant_term(constant::ENDPOINT_UPDATE))
}

fn redis_failover(store: &StorePart<'_>, usual: Duration, sentinel_retry: Option<Duration>) -> Derivation {
    let timeout = store.failover.detection.unwrap_or(usual);
    let timers = RedisTimers {
        timeout,
        sentinel_retry,
        replicas: store.members.unwrap_or(2).saturating_sub(1),
    };
    redis::election_time(store, timers, ["failover.detection", "failover.retry"])
}

/// The election among the replicas of a datastore that needs a quorum.
fn quorum_failover(store: &StorePart<'_>, hit: Hit<'_>) -> Derivation {
    let election = Derivation::from(store.constant_term(constant::QUORUM_ELECTION));
    match hit {
        Hit::Primaries(_) => election,
        // Kubernetes sends requests to the pods of a lost node until it detects the loss, even after the election.
        Hit::Nodes(_) | Hit::Zones(_) => election.in_parallel(service::node_detection(store)),
    }
}

fn repmgr_failover(store: &StorePart<'_>) -> Derivation {
    let field = store.field_path("failover.detection");
    let time = store.failover.detection;
    Term::from_field(
        "detection",
        "repmgr declares the primary failed",
        &field,
        time,
        DECLARED,
    )
    .then(store.constant_term(constant::REPMGR_TAKEOVER))
}

/// The on-call engineer responds and promotes a replica. `failover.time` covers only the promotion.
fn manual_failover(store: &StorePart<'_>) -> Derivation {
    let name = store.name();
    let description = format!("the on-call engineer promotes a replica, because {name} has no automatic failover");
    let default = store
        .constant_term(constant::INTERVENTION)
        .with_description(description);
    let mut promotion = stated_or(default, &store.field_path("failover.time"), store.failover.time);
    if let Some(cluster) = store.rendered_cluster()
        && let Some((field, value)) = store.blueprint.merged_cluster(&cluster).failover_obstacle()
    {
        promotion = promotion.with_input(&field, value);
    }

    response_time(store).then(promotion)
}

/// Until somebody works on a store without a primary. Only a cluster that hagen renders has an alert of its own.
pub(super) fn response_time(store: &StorePart<'_>) -> Derivation {
    match store.rendered_cluster() {
        Some(cluster) => store.time_to_respond(commits::leaderless_alarm(&cluster)),
        None => store.time_to_respond(store.symptom_alarm()),
    }
}

/// A failover as a single step, whose time the blueprint or the vendor states. It is unknown if neither does.
fn stated_failover(store: &StorePart<'_>) -> Derivation {
    let name = store.name();
    let default = managed::vendor_failover(store, store.vendor())
        .with_description(format!("another instance of {name} takes over"));
    let mut failover = stated_or(default, &store.field_path("failover.time"), store.failover.time);

    if store.failover_mode().is_some() {
        let evidence = format!("{name} fails over by itself");
        failover = failover.requiring([Standby.met(&store.field_path("failover"), evidence)]);
    }
    failover.into()
}

/// Whether the blueprint gives this datastore's failover time, in `failover.time` or as a constant for this item.
fn has_stated_failover_time(store: &StorePart<'_>) -> bool {
    store.failover.time.is_some()
        || constant::PROVIDER_FAILOVER
            .item_term(store.blueprint, &store.item)
            .is_some()
}

/// The time until Kubernetes has detected the lost node and replaced the operator. It is zero without a `replacement`.
fn operator_wait(store: &StorePart<'_>, replacement: Option<Term>) -> Derivation {
    match replacement {
        Some(replacement) => service::node_detection(store).then(replacement),
        None => Derivation::default(),
    }
}

/// The time from the loss of the primary until a replica accepts writes.
///
/// A manual failover waits for the on-call engineer. An automatic failover first waits for the operator, if the fault
/// took all its pods. It then takes the time that the blueprint states, or else `failover.delay` plus the time of the
/// software in `runBy`.
///
/// For example, a lost node holds the primary and the only operator pod, and `failover.time` is 30 s. From Kubernetes
/// 1.32 on, the worst case is 55 s to detect the loss + 330 s to replace the operator + 30 s = 415 s.
pub(super) fn failover_time(store: &StorePart<'_>, hit: &StoreHit<'_>) -> Derivation {
    if store.failover_mode() == Some(FailoverMode::Manual) {
        return manual_failover(store);
    }

    let mut operator_replacement = helper_losses(store, HelperRole::Operator, hit)
        .iter()
        .find(|operator| operator.left == 0)
        .map(helper_return);

    // A stated time covers the whole failover, so `failover.delay` is not added to it.
    if has_stated_failover_time(store) {
        return operator_wait(store, operator_replacement).then(stated_failover(store));
    }

    let failover = match store.run_by {
        // CloudNativePG's formula already includes the detection of the lost node. It takes the operator's replacement
        // as one of its own steps, because `operator_wait` would count the detection a second time.
        Some(RunBy::CloudnativePg) => cnpg_failover(store, hit.hit, operator_replacement.take()),
        Some(RunBy::Zalando | RunBy::Crunchy | RunBy::Patroni) => patroni_failover(store),
        Some(RunBy::Sentinel) => redis_failover(store, SENTINEL_TIMEOUT, store.failover.retry.or(Some(SENTINEL_RETRY))),
        Some(RunBy::RedisCluster) => redis_failover(store, CLUSTER_TIMEOUT, None),
        Some(RunBy::Quorum | RunBy::Operator) if store.needs_majority() => quorum_failover(store, hit.hit),
        Some(RunBy::Repmgr) => repmgr_failover(store),
        Some(_) | None => stated_failover(store),
    };

    let mut wait = operator_wait(store, operator_replacement);
    if let Some(delay) = store.failover.delay {
        let field = store.field_path("failover.delay");
        let step = Term::from_field("delay", "the failover delay passes", &field, Some(delay), DECLARED);
        wait = wait.then(step);
    }
    wait.then(failover)
}

/// The writes that the new primary may lack after so many members are lost at once.
pub(super) fn failover_loss(store: &StorePart<'_>, lost: usize, keeps_majority: bool) -> Derivation {
    if let Some(stated) = constant::PROVIDER_LOSS.item_term(store.blueprint, &store.item) {
        return stated.into();
    }
    let confirming = sync_standbys(store);
    let is_confirmed = confirming > 0 && (lost <= confirming || (store.majority == Some(true) && keeps_majority));
    let offer = store
        .vendor()
        .filter(|_| store.replication != Some(ReplicationMode::Async))
        .map(|it| it.offer());
    if let Some(source) = offer
        .and_then(|offer| offer.lossless)
        .or(is_confirmed.then_some(DECLARED))
    {
        return Term::zero_time("a remaining instance has every acknowledged write", source).into();
    }
    if let Some(cluster) = store.rendered_cluster() {
        return cloudnative::asynchronous_loss(&cluster);
    }
    let usual = match store.run_by {
        Some(RunBy::CloudnativePg) => store.constant_term(constant::OPERATOR_LAG),
        // The limit of a declared Redis is in `lag`, which replaces this step below.
        Some(RunBy::Sentinel | RunBy::RedisCluster) => redis::replica_lag(store, None),
        Some(_) | None => store.constant_term(constant::PROVIDER_LOSS),
    };
    let is_never_zero = usual.is_never_zero && store.lag.is_none();
    let what = format!("the replicas of {} may lack the latest writes", store.name());
    let replica = store
        .replicates()
        .then(|| Standby.met(&store.field_path("replication"), "a replica is left"));
    let lag = stated_or(usual.with_description(what), &store.field_path("lag"), store.lag);
    let lag = Term { is_never_zero, ..lag }.requiring(replica);

    // A stated lag covers the whole loss.
    if store.uses_patroni() && store.lag.is_none() {
        let ttl = store.failover.detection.unwrap_or(PATRONI_TTL);
        let recent = commits::unpublished_writes(ttl, PATRONI_LOOP);
        return recent
            .with_input(&store.field_path("failover.detection"), ttl)
            .then(lag);
    }
    lag.into()
}

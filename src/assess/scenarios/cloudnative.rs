//! Failures of PostgreSQL under the CloudNativePG operator, inside its region.

use super::case::Effect;
use super::commits::{crash_loss, leaderless_alarm, local_commit, standby_count_field, unconfirmed_standbys};
use super::lost_replicas::{CopyPlacement, Hit};
use super::reattachment::or_reattachment;
use super::system::SystemPart;
use super::{restores, service};
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::requirement::Requirement;
use crate::assess::survival::standby;
use crate::assess::time::Time;
use crate::blueprint::raw::Replication;
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::service::START;
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, Postgres};
use crate::path;

pub(super) type CnpgPart<'a> = SystemPart<'a, Postgres>;

/// From the operator's decision until clients write again.
fn takeover_time(cluster: &CnpgPart<'_>) -> Derivation {
    let is_synchronous = cluster.spec.replication().is_synchronous();
    promotion_time(
        cluster,
        Some(standby::local_standby(cluster)),
        is_synchronous,
        cluster.has_pool(),
    )
}

/// The same for any cluster of the operator.
pub(super) fn promotion_time<T>(
    cluster: &SystemPart<'_, T>,
    standby: Option<Requirement>,
    is_synchronous: bool,
    has_pool: bool,
) -> Derivation {
    let promote = cluster.constant_term(constant::OPERATOR_PROMOTE).requiring(standby);
    let mut work = cluster.constant_term(constant::OPERATOR_LEASE).then(promote);
    if is_synchronous {
        work = work.then(cluster.constant_term(constant::OPERATOR_STANDBY));
    }
    work.then(cluster.constant_term(if has_pool {
        constant::OPERATOR_POOL
    } else {
        constant::ENDPOINT_UPDATE
    }))
}

/// The operator learns of a lost node from Kubernetes, and no client's retry shortens that.
pub(super) fn node_loss_detection<T>(cluster: &SystemPart<'_, T>) -> Term {
    let mut term = service::node_detection(cluster).with_description("Kubernetes marks the primary's node as lost");
    // The last heartbeat is up to 10 s old, and the monitor looks every 5 s.
    let typical = term.time.typical.0;
    let worst = term.time.worst.0;
    term.source = "the node's grace period minus the age of its last heartbeat (X-K8-4, F-K8-14)".to_owned();
    term.time = Time::new(worst.saturating_sub(15_000).min(typical), typical, worst);
    term
}

/// The time for which the operator waits before it starts a failover.
pub(super) fn failover_delay(cluster: &CnpgPart<'_>) -> Derivation {
    let merged = cluster.blueprint.merged_cluster(cluster);
    let Some(seconds @ 1..) = merged.block.spec.field("failoverDelay").as_u64() else {
        return Derivation::default();
    };
    let time = Time::exactly(Duration::from_millis(seconds.saturating_mul(1000)));
    Term::new("delay", "the failover delay passes", time, "failoverDelay (X-MS-210)")
        .with_input(&merged.block_field("spec.failoverDelay"), seconds)
        .into()
}

/// The failover after the loss of the primary's node, which the operator or its plugin may have shared.
fn failover_time(cluster: &CnpgPart<'_>) -> Derivation {
    node_loss_detection(cluster)
        .then(operator_eviction(cluster.blueprint))
        .then(cluster.constant_term(constant::OPERATOR_PLUGIN))
        .then(failover_delay(cluster))
        .then(takeover_time(cluster))
}

/// As released, the operator and its plugin have one pod each, and the blueprint cannot say where those run.
fn operator_eviction(blueprint: &Blueprint) -> Term {
    let toleration = blueprint.operator_toleration();
    Term::new(
        "operator-eviction",
        "Kubernetes evicts the operator and its backup plugin, if their node was lost too",
        Time::new(0, 0, toleration.millis()),
        "their tolerationSeconds (X-K8-5, F-CN-125)",
    )
    .with_input(&path!["platform", "cloudnativePg", "toleration"], toleration)
}

/// The operator has no limit for the lag of the standby that it promotes.
pub(super) fn asynchronous_loss(cluster: &CnpgPart<'_>) -> Derivation {
    let block = cluster.blueprint.merged_cluster(cluster).block;
    let lag = cluster.constant_term(constant::OPERATOR_LAG);
    match local_commit(cluster) {
        Some(value) => lag.with_input(&cluster.field_path("parameters.synchronous_commit"), value),
        None if cluster.spec.replication().is_synchronous() => {
            lag.with_input(&standby_count_field(cluster), cluster.spec.synchronous_nodes)
        }
        // `replication` cannot be set beside the block's own settings, so no remediation may name it.
        None if block.spec.at("postgresql.synchronous").is_object() => lag.with_input(
            &cluster.field_path("kubernetes.spec.postgresql.synchronous"),
            "standbys outside the Cluster may confirm commits",
        ),
        None if block.spec.field("maxSyncReplicas").is_number() => lag.with_input(&standby_count_field(cluster), 0),
        None => lag.with_input(&cluster.field_path("replication"), "asynchronous"),
    }
    .into()
}

/// The data loss of a failover to another member.
pub(crate) fn failover_loss(cluster: &CnpgPart<'_>) -> Derivation {
    if cluster.spec.replication().is_synchronous() && local_commit(cluster).is_none() {
        return Term::zero_time("the most advanced standby has every acknowledged commit", "F-CN-122").into();
    }
    asynchronous_loss(cluster)
}

/// The loss of machines under hagen's own placement.
pub(super) fn member_loss_effect(cluster: &CnpgPart<'_>, hit: Hit<'_>) -> Effect {
    let spec = &cluster.spec;
    let region = cluster.blueprint.primary();
    let members = CopyPlacement::spread(cluster.member_count(region), region);
    let left = members.min_remaining(hit);
    let wanted = spec.synchronous_nodes as usize;
    let takes_standbys = members.max_lost(hit.last_failure()) > wanted;
    let repair = |why| {
        cluster
            .repair_step(why, "F-CN-122")
            .with_input(&cluster.field_path("members"), members.count())
    };
    let loss = if members.count() == 1 {
        crash_loss(cluster)
    } else if takes_standbys {
        asynchronous_loss(cluster)
    } else {
        failover_loss(cluster)
    };
    if left == 0 {
        let obstacle = repair("no instance is left");
        let restored = restores::memberless_effect(cluster, hit, obstacle.clone());
        return or_reattachment(cluster, hit, &obstacle, restored, loss);
    }

    let stuck = |obstacle: Term| {
        let repaired = cluster
            .time_to_respond(leaderless_alarm(cluster))
            .then(obstacle.clone());
        let repaired = Effect::new(repaired).with_loss(loss.clone());
        or_reattachment(cluster, hit, &obstacle, repaired, loss.clone())
    };
    // A lost member stays among those that may have confirmed a commit only where the quorum never shrinks.
    let is_strict = spec.replication() == Replication::SynchronousStrict;
    if is_strict && left <= wanted {
        return stuck(repair("strict mode blocks writes without enough standbys"));
    }
    if cluster.blueprint.merged_cluster(cluster).has_failover_quorum()
        && (takes_standbys || is_strict && members.max_lost(hit) > wanted)
    {
        let why = "the standbys that are left may lack commits, so the operator promotes none of them";
        return stuck(unconfirmed_standbys(cluster, why, "F-CN-122", members.max_lost(hit)));
    }
    Effect::new(with_pool_return(cluster, hit, failover_time(cluster))).with_loss(loss)
}

/// Extends an outage until hagen's own pool runs again, if the failure may take all its pods.
pub(super) fn with_pool_return(cluster: &CnpgPart<'_>, hit: Hit<'_>, mut outage: Derivation) -> Derivation {
    let region = cluster.blueprint.primary();
    let pools = cluster.spec.pool.replicas;
    if cluster.has_pool()
        && !matches!(hit, Hit::Primaries(_))
        && CopyPlacement::spread(pools as usize, region).min_remaining(hit) == 0
    {
        let time = Time::between(30_000, 30_000 + START.millis());
        let replaced = Term::new(
            "pool",
            "the last pool is replaced",
            time,
            "its tolerationSeconds of 30 s, and 30 s to start (X-K8-5)",
        );
        outage = outage.in_parallel(
            node_loss_detection(cluster).then(replaced.with_input(&cluster.field_path("pool.replicas"), pools)),
        );
    }
    outage
}

/// PostgreSQL dies on the primary while its node runs.
pub(crate) fn crash_effect(cluster: &CnpgPart<'_>) -> Effect {
    let noticed = cluster.constant_term(constant::OPERATOR_DETECTION);
    if cluster.member_count(cluster.blueprint.primary()) < 2 {
        let restarted = noticed
            .with_description("the kubelet restarts the instance")
            .then(cluster.constant_term(constant::CRASH_RECOVERY));
        return Effect::new(restarted).with_loss(crash_loss(cluster));
    }
    Effect::new(noticed.then(failover_delay(cluster)).then(takeover_time(cluster))).with_loss(failover_loss(cluster))
}

/// A planned change of the primary, whose disk may be too slow for a clean shutdown.
pub(crate) fn switchover_time(cluster: &CnpgPart<'_>) -> Derivation {
    let merged = cluster.blueprint.merged_cluster(cluster);
    let seconds = merged.switchover_delay();
    let time = Time::new(0, 1000, seconds.saturating_mul(1000));
    let mut shutdown = Term::new(
        "shutdown",
        "the primary shuts down",
        time,
        "the rendered switchoverDelay (F-CN-121)",
    );
    if merged.keeps(KeptGroup::Settings) {
        "the Cluster's switchoverDelay (F-CN-121)".clone_into(&mut shutdown.source);
        shutdown = shutdown.with_input(&merged.block_field("spec.switchoverDelay"), seconds);
    }
    shutdown.then(takeover_time(cluster))
}

//! Failures of PostgreSQL inside its region.

use super::case::{Effect, FaultCase};
use super::commits::{crash_loss, lease_expiry, local_commit, unconfirmed_standbys, unpublished_writes};
pub(crate) use super::commits::{leaderless_alarm, no_loss};
use super::lost_replicas::{CopyPlacement, Hit};
use super::reattachment::or_reattachment;
use super::system::{System, SystemPart, map_effects};
use super::{backup, restores, service};
use super::{cloudnative, merged_cluster};
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::detection::Alarm;
use crate::assess::survival::standby;
use crate::assess::time::{Bound, Time};
use crate::blueprint::postgres_settings::{parameter_path, parameter_value, parse_bool};
use crate::blueprint::raw::{ConsensusKind, Replication, Watchdog};
use crate::blueprint::service::START;
use crate::blueprint::{Postgres, PostgresRuntime};
use crate::plan::{alert_timing, router};

type AssessedPatroni<'a> = SystemPart<'a, Postgres>;

/// Until Patroni's next round.
pub(crate) fn next_loop(cluster: &AssessedPatroni<'_>, what: &str, source: &str) -> Term {
    let wait = cluster.spec.failover.loop_wait;
    Term::new("loop", what, Time::up_to(wait), source).with_input(&cluster.field_path("failover.loopWait"), wait)
}

/// Until clients reach a member that has become the primary.
fn routing_time(cluster: &AssessedPatroni<'_>) -> Term {
    if !cluster.has_router() {
        return cluster.constant_term(constant::ENDPOINT_UPDATE);
    }
    let interval = cluster.spec.router.interval;
    let fast = (router::RISE - 1) * router::fast_interval(interval.millis());
    let time = Time::between(
        fast,
        interval.millis() + fast + if cluster.has_pool() { 2000 } else { 1000 },
    );
    Term::new(
        "router",
        "HAProxy finds the primary",
        time,
        "interval + fastinter + 1 s, and 1 s for a pool to retry (X-PT-7)",
    )
    .with_input(&cluster.field_path("router.interval"), interval)
}

/// From the moment in which the leader key is free, with so many members gone.
pub(crate) fn takeover_time(cluster: &AssessedPatroni<'_>, gone: usize) -> Derivation {
    let spec = &cluster.spec;
    let mut last = Derivation::from(routing_time(cluster));
    let left = cluster.member_count(cluster.region).saturating_sub(gone);
    if spec.replication() == Replication::Quorum && left <= spec.synchronous_nodes as usize {
        let what = "commits wait until Patroni shrinks the quorum";
        let wait = spec.failover.loop_wait;
        let held = Term::new(
            "quorum",
            what,
            Time::between(0, 2 * wait.millis()),
            "2 × loopWait (X-PT-13)",
        );
        last = last.in_parallel(held.with_input(&cluster.field_path("failover.loopWait"), wait));
    }
    let mut promote = Derivation::from(cluster.constant_term(constant::PROMOTE));
    if cluster.member_count(cluster.region) > 1 {
        let backlog = standby::delayed_replay_time(cluster)
            .map(Derivation::from)
            .unwrap_or_default();
        promote = backlog.then(promote.requiring([standby::local_standby(cluster)]));
    }
    cluster.constant_term(constant::ELECTION).then(promote).then(last)
}

pub(crate) fn failover_time(cluster: &AssessedPatroni<'_>, gone: usize) -> Derivation {
    let ttl = cluster.spec.failover.ttl;
    let wait = cluster.spec.failover.loop_wait;
    lease_expiry(ttl, wait, cluster.spec.consensus.kind)
        .with_input(&cluster.field_path("failover.ttl"), ttl)
        .with_input(&cluster.field_path("failover.loopWait"), wait)
        .then(takeover_time(cluster, gone))
}

/// The data loss of a failover to another member.
pub(crate) fn failover_loss(cluster: &AssessedPatroni<'_>) -> Derivation {
    match cluster.runtime() {
        PostgresRuntime::Cnpg => cloudnative::failover_loss(cluster),
        PostgresRuntime::Patroni | PostgresRuntime::External => {
            if cluster.spec.replication().is_synchronous() && local_commit(cluster).is_none() {
                return Term::zero_time("a connected standby has every acknowledged commit", "X-PT-11").into();
            }
            asynchronous_loss(cluster)
        }
    }
}

fn asynchronous_loss(cluster: &AssessedPatroni<'_>) -> Derivation {
    let spec = &cluster.spec;
    let ttl = spec.failover.ttl;
    let lag = spec.failover.maximum_lag;
    let rate = spec.data.as_ref().and_then(|data| data.wal_per_hour);
    let behind = rate.map_or(0, |rate| lag.get().saturating_mul(3_600_000) / rate.get().max(1));
    let recent = unpublished_writes(ttl, spec.failover.loop_wait);
    let recent = match local_commit(cluster) {
        Some(value) => recent.with_input(&cluster.field_path("parameters.synchronous_commit"), value),
        None if spec.replication().is_synchronous() => {
            recent.with_input(&cluster.field_path("synchronousNodes"), spec.synchronous_nodes)
        }
        None => recent.with_input(&cluster.field_path("replication"), "asynchronous"),
    };
    recent.with_input(&cluster.field_path("failover.ttl"), ttl).then(
        Term::new(
            "lag",
            "a candidate may lag",
            Time::new(0, 0, behind),
            "maximumLag / WAL rate (X-PT-10)",
        )
        .with_input(&cluster.field_path("failover.maximumLag"), lag)
        .require_input(&cluster.field_path("data.walPerHour"), rate),
    )
}

fn external_failover(cluster: &AssessedPatroni<'_>, hit: Hit<'_>) -> Effect {
    match cluster.blueprint.managed_store(&cluster.item) {
        Some(store) => {
            let effect = super::managed::loss_effect(cluster, &store, hit, true);
            let unflushed = crash_loss(cluster);
            Effect {
                loss: effect
                    .loss
                    .map(|loss| if unflushed.time > loss.time { unflushed } else { loss }),
                ..effect
            }
        }
        None => Effect::new(cluster.constant_term(constant::PROVIDER_FAILOVER))
            .with_loss(Derivation::from(cluster.constant_term(constant::PROVIDER_LOSS))),
    }
}

struct PatroniPlacement {
    members: CopyPlacement,
    etcd: CopyPlacement,
    /// The routers on hosts. Kubernetes replaces those that are pods.
    routers: Option<CopyPlacement>,
}

impl PatroniPlacement {
    fn new(cluster: &AssessedPatroni<'_>) -> Self {
        let region = cluster.blueprint.primary();
        if cluster.on_kubernetes() {
            let [members, etcd] = [cluster.member_count(region), cluster.etcd_count(region)]
                .map(|count| CopyPlacement::spread(count, region));
            return Self {
                members,
                etcd,
                routers: None,
            };
        }
        let zone = |name: &str| match cluster.spec.router.hosts.get(name) {
            Some(host) => host.zone.clone(),
            None => cluster.spec.hosts.get(name).map(|host| host.zone.clone()),
        };
        Self {
            members: CopyPlacement::in_zones(cluster.members(region).into_iter().map(|member| member.zone)),
            etcd: CopyPlacement::Placed(cluster.etcd(region).into_iter().map(|member| member.zone).collect()),
            routers: Some(CopyPlacement::Placed(
                cluster
                    .routers(region)
                    .iter()
                    .map(|router| zone(&router.name))
                    .collect(),
            )),
        }
    }

    /// Until another router holds the virtual address, if its holder may be among the lost machines.
    fn address_moves(&self, cluster: &AssessedPatroni<'_>, hit: Hit<'_>) -> Option<Term> {
        let address = cluster.virtual_address(&cluster.primary_region)?;
        let routers = &cluster.spec.router.hosts;
        let members = &cluster.spec.hosts;
        let beside_a_member = routers.is_empty()
            || routers
                .values()
                .any(|host| members.values().any(|member| member.address == host.address));
        let is_hit = if matches!(hit, Hit::Primaries(_)) {
            beside_a_member
        } else {
            self.routers.as_ref()?.max_lost(hit) > 0
        };
        let (least, most) = router::ADDRESS_MOVES;
        let source = "three missed VRRP announcements, 1 s apart, and up to 1 s by priority (X-PT-18)";
        is_hit.then(|| {
            Term::new(
                "virtual-address",
                "another router takes the virtual address",
                Time::between(least * 1000, most * 1000),
                source,
            )
            .with_input(&cluster.field_path("router.virtualAddress"), address)
        })
    }

    /// Whether a minority of etcd is left, which lets no restored member lead.
    fn has_stranded_etcd(&self, hit: Hit<'_>) -> bool {
        !matches!(hit, Hit::Primaries(_)) && self.etcd.min_remaining(hit) > 0 && !self.etcd.keep_majority(hit)
    }

    /// The manual repair that the cluster needs after the failure. `None` if it recovers by itself.
    ///
    /// Clients can write again only with a surviving member, a quorum in etcd, the standbys that the replication mode
    /// requires, and a router. The first of these that is missing is reported. The members come first, because the
    /// caller may replace their repair with a restore from a backup.
    fn recovery_blocker(&self, cluster: &AssessedPatroni<'_>, hit: Hit<'_>) -> Option<Term> {
        if self.members.min_remaining(hit) == 0 {
            return Some(self.member_repair(cluster, "no instance is left", "F-K8-12, X-PT-1"));
        }

        self.etcd_blocker(cluster, hit)
            .or_else(|| self.replication_blocker(cluster, hit))
            .or_else(|| self.router_blocker(cluster, hit))
    }

    /// A repair step that names the number of members as its input.
    fn member_repair(&self, cluster: &AssessedPatroni<'_>, reason: &str, source: &str) -> Term {
        let field = cluster.field_path(member_count_key(cluster));
        cluster
            .repair_step(reason, source)
            .with_input(&field, self.members.count())
    }

    /// The repair if etcd loses its quorum and Patroni cannot continue without it.
    fn etcd_blocker(&self, cluster: &AssessedPatroni<'_>, hit: Hit<'_>) -> Option<Term> {
        // In failsafe mode, the primary keeps running without etcd, but only while it reaches all members (F-PT-08).
        let failsafe_applies = cluster.spec.failover.failsafe && self.members.max_lost(hit) == 0;
        if self.etcd.count() == 0 || failsafe_applies {
            return None;
        }

        // The loss of the primary's machine affects etcd only if etcd runs on the database hosts.
        let runs_separately = cluster.on_kubernetes() || !cluster.spec.consensus.hosts.is_empty();
        let is_unaffected = runs_separately && matches!(hit, Hit::Primaries(_));
        if is_unaffected || self.etcd.keep_majority(hit) {
            return None;
        }

        let field = cluster.field_path("consensus").key(member_count_key(cluster));
        let repair = cluster
            .repair_step("etcd has no quorum", "X-PT-5")
            .with_input(&field, self.etcd.count());
        Some(unknown_without_zones(cluster, "consensus", &self.etcd, hit, repair))
    }

    /// The repair if synchronous replication blocks the writes or the promotion.
    fn replication_blocker(&self, cluster: &AssessedPatroni<'_>, hit: Hit<'_>) -> Option<Term> {
        let spec = &cluster.spec;
        let keeps_standby = self.members.min_remaining(hit) >= 2;
        if spec.replication() == Replication::SynchronousStrict && !keeps_standby {
            return Some(self.member_repair(cluster, "strict mode blocks writes without a standby", "X-PT-12"));
        }

        // Patroni promotes only a synchronous standby. For example, 4 members in 3 zones put 2 members in one zone, and
        // with `synchronousNodes: 1` these may be the primary and its only synchronous standby. Only the last failure
        // counts, because Patroni chooses new synchronous standbys between two failures.
        let lost_at_once = self.members.max_lost(hit.last_failure());
        if spec.replication().is_synchronous() && lost_at_once > spec.synchronous_nodes as usize {
            let reason =
                "one zone may contain the primary and its synchronous standbys, and Patroni then promotes no standby";
            return Some(unconfirmed_standbys(cluster, reason, "X-PT-11", lost_at_once));
        }
        None
    }

    /// The repair if every host with a router is lost.
    fn router_blocker(&self, cluster: &AssessedPatroni<'_>, hit: Hit<'_>) -> Option<Term> {
        let routers = self.routers.as_ref()?;

        // The loss of the primary's machine affects the routers only if they run on the database hosts.
        let runs_separately = cluster.on_kubernetes() || !cluster.spec.router.hosts.is_empty();
        let is_unaffected = runs_separately && matches!(hit, Hit::Primaries(_));
        if is_unaffected || routers.min_remaining(hit) > 0 {
            return None;
        }

        let field = cluster.field_path("router.hosts");
        let repair = cluster
            .repair_step("no router is left", "X-PT-9")
            .with_input(&field, routers.count());
        Some(unknown_without_zones(cluster, "router", routers, hit, repair))
    }
}

/// The key in the blueprint that determines the number of Patroni or etcd members.
fn member_count_key(cluster: &AssessedPatroni<'_>) -> &'static str {
    if cluster.on_kubernetes() { "members" } else { "hosts" }
}

/// If hosts have no zone, nobody knows whether the loss of a zone takes them.
fn unknown_without_zones(
    cluster: &AssessedPatroni<'_>,
    part: &str,
    copies: &CopyPlacement,
    hit: Hit<'_>,
    stuck: Term,
) -> Term {
    match (copies, hit) {
        (CopyPlacement::Placed(zones), Hit::Zones(_)) if zones.len() > 1 && zones.contains(&None) => Term {
            missing: vec![format!("{}.hosts.*.zone", cluster.field_path(part))],
            ..Term::new(
                "placement",
                "hosts without a zone may be lost together",
                Time::open_ended(Bound::Unknown),
                stuck.source,
            )
        },
        _ => stuck,
    }
}

/// The loss of machines. The primary is taken to run on one of them.
pub(crate) fn loss_effect(cluster: &AssessedPatroni<'_>, hit: Hit<'_>) -> Effect {
    let effect = match cluster.runtime() {
        PostgresRuntime::Patroni => lost_under_patroni(cluster, hit),
        PostgresRuntime::Cnpg => merged_cluster::loss_effect(cluster, hit),
        PostgresRuntime::External => return external_failover(cluster, hit),
    };
    if parameter_value(cluster, "fsync").and_then(parse_bool) == Some(false) {
        return super::commits::without_fsync(effect, &parameter_path(cluster, "fsync"));
    }
    effect
}

fn lost_under_patroni(cluster: &AssessedPatroni<'_>, hit: Hit<'_>) -> Effect {
    let layout = PatroniPlacement::new(cluster);
    let is_memberless = layout.members.min_remaining(hit) == 0;
    let loss = match layout.members.max_lost(hit) {
        0 => no_loss(),
        _ if layout.members.count() == 1 => crash_loss(cluster),
        _ if layout.members.max_lost(hit.last_failure()) > cluster.spec.synchronous_nodes as usize => {
            asynchronous_loss(cluster)
        }
        _ => failover_loss(cluster),
    };
    if let Some(obstacle) = layout.recovery_blocker(cluster, hit) {
        let repair = cluster
            .time_to_respond(leaderless_alarm(cluster))
            .then(obstacle.clone());
        let blocked = if !is_memberless {
            Effect::new(repair).with_loss(loss.clone())
        } else if layout.has_stranded_etcd(hit) {
            Effect::new(repair).with_loss(backup::archive_loss(cluster))
        } else {
            restores::memberless_effect(cluster, hit, obstacle.clone())
        };
        return or_reattachment(cluster, hit, &obstacle, blocked, loss);
    }
    let moved = layout.address_moves(cluster, hit);
    if layout.members.max_lost(hit) == 0 {
        return Effect::new(moved.unwrap_or_else(|| Term::zero_time("no member runs there", "X-PT-1"))).with_loss(loss);
    }
    let mut outage = failover_time(cluster, layout.members.max_lost(hit));
    if let Some(moved) = moved {
        outage = outage.in_parallel(Derivation::from(moved));
    }
    if cluster.on_kubernetes() && !matches!(hit, Hit::Primaries(_)) {
        outage = outage.in_parallel(front_lost(cluster, hit));
    }
    let effect = Effect::new(outage).with_loss(loss);
    match (&layout.routers, cluster.virtual_address(&cluster.primary_region)) {
        (None, _) => effect,
        (Some(_), None) => effect.note("Clients must try another router when theirs is lost."),
        (Some(_), Some(_)) => effect.note("Clients reconnect to the same virtual address."),
    }
}

/// The pods of routers and pools are lost with their nodes.
fn front_lost(cluster: &AssessedPatroni<'_>, hit: Hit<'_>) -> Derivation {
    let removed = service::node_detection(cluster);
    let pools = cluster.spec.pool.replicas;
    if !cluster.has_pool() || CopyPlacement::spread(pools as usize, cluster.blueprint.primary()).min_remaining(hit) > 0
    {
        return removed.into();
    }
    let source = "at most the default tolerationSeconds of 300 s, and 30 s to start (X-K8-5)";
    let replaced = Term::new(
        "pool",
        "the last pool is replaced",
        Time::between(0, 300_000 + START.millis()),
        source,
    );
    removed.then(replaced.with_input(&cluster.field_path("pool.replicas"), pools))
}

/// A fault of each cluster's primary, and then the loss of the primary that follows it.
fn primary_fault_cases<'a>(
    clusters: impl Iterator<Item = AssessedPatroni<'a>>,
    fault: &str,
    effect: impl Fn(&AssessedPatroni<'a>) -> Effect,
) -> Vec<FaultCase> {
    let cases = |cluster: AssessedPatroni<'a>| {
        let item = &cluster.item;
        let next = [(item.clone(), loss_effect(&cluster, Hit::Primaries(2)))];
        [
            FaultCase::new(fault, [(item.clone(), effect(&cluster))]).with_subject(item),
            FaultCase::second_failure("the next primary is lost, too", next).with_subject(item),
        ]
    };
    clusters.flat_map(cases).collect()
}

pub(crate) fn host_loss_cases(system: &System<'_>) -> Vec<FaultCase> {
    primary_fault_cases(system.postgres(), "the machine of the primary is lost", |cluster| {
        loss_effect(cluster, Hit::Primaries(1))
    })
}

fn crash_effect(cluster: &AssessedPatroni<'_>) -> Effect {
    match cluster.runtime() {
        PostgresRuntime::Patroni => crashed_under_patroni(cluster),
        PostgresRuntime::Cnpg => merged_cluster::crash_effect(cluster),
        PostgresRuntime::External => external_failover(cluster, Hit::Primaries(1)),
    }
}

fn crashed_under_patroni(cluster: &AssessedPatroni<'_>) -> Effect {
    let noticed = next_loop(cluster, "Patroni sees the crash", "loopWait (X-PT-3)");
    let recovery = cluster.constant_term(constant::CRASH_RECOVERY);
    let limit = cluster.spec.failover.primary_start_timeout;
    let is_in_time = recovery.time.bound == Bound::Known && recovery.time.worst.0 <= limit.millis();
    if is_in_time || cluster.member_count(cluster.blueprint.primary()) < 2 {
        return Effect::new(
            noticed
                .then(recovery)
                .then(Derivation::from(routing_time(cluster)).worst_case_only()),
        )
        .with_loss(crash_loss(cluster));
    }
    let time = Time::new(0, limit.millis().min(3000), limit.millis());
    let source = "up to primaryStartTimeout; 3 s were measured with little WAL (X-PT-3)";
    let waited = Term::new(
        "start-timeout",
        "PostgreSQL recovers, or Patroni stops waiting for it",
        time,
        source,
    )
    .with_input(&cluster.field_path("failover.primaryStartTimeout"), limit);
    let given_up =
        next_loop(cluster, "Patroni releases the leader key", "loopWait (F-PT-04)").then(takeover_time(cluster, 1));
    Effect::new(noticed.then(waited).then(given_up.worst_case_only()))
        .with_loss(failover_loss(cluster))
        .note("If you have measured the crash recovery, set its time in the constant `crash-recovery`.")
}

pub(crate) fn crash_cases(system: &System<'_>) -> Vec<FaultCase> {
    primary_fault_cases(system.postgres(), "PostgreSQL crashes on the primary", crash_effect)
}

pub(crate) fn patroni_crash_cases(system: &System<'_>) -> Vec<FaultCase> {
    primary_fault_cases(
        system.postgres().filter(|cluster| cluster.uses_patroni()),
        "Patroni dies on the primary",
        |cluster| {
            if cluster.member_count(cluster.blueprint.primary()) < 2 {
                return crash_effect(cluster);
            }
            let refused = next_loop(
                cluster,
                "the first election may be refused",
                "loopWait, measured (X-PT-4)",
            );
            let effect = Effect::new(failover_time(cluster, 1).then(refused).worst_case_only())
                .with_loss(failover_loss(cluster));
            let effect = effect.note("Usually Patroni is restarted before its key expires.");
            if cluster.on_kubernetes() || cluster.spec.failover.watchdog == Watchdog::Required {
                return effect;
            }
            effect.note("Without a watchdog, the old primary accepts writes from clients that bypass the router.")
        },
    )
}

/// The consensus store is gone for some time. `and_member` says whether a member is lost meanwhile.
pub(crate) fn without_consensus(cluster: &AssessedPatroni<'_>, and_member: bool) -> Effect {
    match cluster.runtime() {
        PostgresRuntime::Cnpg => merged_cluster::without_api(cluster, and_member),
        PostgresRuntime::Patroni | PostgresRuntime::External => patroni_without_consensus(cluster, and_member),
    }
}

fn patroni_without_consensus(cluster: &AssessedPatroni<'_>, and_member: bool) -> Effect {
    let failsafe = cluster.spec.failover.failsafe;
    let at = cluster.field_path("failover.failsafe");
    if failsafe && !and_member {
        let goes_on =
            Term::zero_time("the primary keeps serving while it reaches all members", "F-PT-08").with_input(&at, true);
        return Effect::new(goes_on)
            .with_loss(no_loss())
            .note("No failover is possible meanwhile.");
    }
    let back = match cluster.spec.consensus.kind {
        ConsensusKind::Etcd => cluster
            .time_to_respond(Alarm::new(alert_timing::ETCD_QUORUM_LOST))
            .then(
                cluster
                    .repair_step("the primary demotes itself without etcd", "X-PT-5")
                    .with_input(&at, failsafe),
            ),
        ConsensusKind::Kubernetes => cluster
            .constant_term(constant::PROVIDER_REPAIR)
            .with_description("the primary demotes itself until the Kubernetes API returns")
            .with_input(&at, failsafe)
            .into(),
    };
    Effect::new(back.then(failover_time(cluster, and_member.into()).worst_case_only()))
        .with_loss(failover_loss(cluster))
}

pub(crate) fn consensus_loss_cases(system: &System<'_>) -> Vec<FaultCase> {
    let effects = |and_member| {
        map_effects(
            system.postgres().filter(|cluster| cluster.is_self_hosted()),
            move |cluster| without_consensus(cluster, and_member),
        )
    };
    vec![
        FaultCase::new("the consensus store loses its quorum", effects(false)),
        FaultCase::second_failure("a member is lost, too", effects(true)),
    ]
}

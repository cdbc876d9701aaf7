//! The effect of lost processes, nodes and zones on a declared store (X-MS-210).

use super::members::{GroupLoss, MemberGroup, StoreHit, helper_losses};
use super::times::{failover_loss, failover_time, has_helper, helper_return, response_time, sync_standbys};
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Role, Term};
use crate::assess::requirement::RecoveryResource::{Placement, Standby, Volume};
use crate::assess::requirement::{Requirement, RequirementStatus};
use crate::assess::scenarios::backup::{intact_data, unrestorable};
use crate::assess::scenarios::case::Effect;
use crate::assess::scenarios::decision::restore_or_repair;
use crate::assess::scenarios::lost_replicas::Hit;
use crate::assess::scenarios::reattachment::pod_deletion;
use crate::assess::scenarios::redis_persistence::unsaved_writes;
use crate::assess::scenarios::rescheduling::replication_requirement;
use crate::assess::scenarios::system::{StorePart, SystemPart};
use crate::assess::scenarios::worst_case::{is_tolerable, tolerable_return};
use crate::assess::scenarios::{commits, managed, restores, service};
use crate::assess::survival::declared::{
    CopySearch, DECLARED, doubt_requirement, refusal_requirement, refused_settings,
};
use crate::assess::survival::volumes::{VolumeFault, volume_requirement};
use crate::assess::time::{Bound, Time};
use crate::blueprint::Service;
use crate::blueprint::offer::Replacement;
use crate::blueprint::raw::declared_stores::{
    FailoverMode, HelperRole, MemberVolume, ReplicationMode, RunBy, SpreadRule,
};
use crate::blueprint::raw::doubts::Doubt;
use crate::plan::pod_volumes::pod_volumes;

const SPREAD_FIX: &str = "run three instances, one in each zone";

pub(crate) fn copy_search<'a>(store: &'a StorePart<'_>, fault: VolumeFault<'a>) -> CopySearch<'a> {
    CopySearch {
        blueprint: store.blueprint,
        name: store.name(),
        at: store.at.clone(),
        item: store.item.clone(),
        store,
        fault,
        lost_zones: &[],
    }
}

/// The effect on a store without `services`.
pub(crate) fn loss_effect(store: &StorePart<'_>, hit: Hit<'_>) -> Effect {
    store_effect(store, hit, None)
}

/// The effect on any service, which may run a store.
pub(crate) fn pod_loss_effect(pods: &SystemPart<'_, Service>, hit: Hit<'_>) -> Effect {
    let mut plain = service::loss_effect(pods, hit);
    if let Some(reason) = pods.spec.adopted.as_ref().and_then(|it| it.refused.as_ref()) {
        let need = refusal_requirement(&pods.name, &pods.at.key("adopted"), reason);
        plain.outage = plain.outage.requiring([need]);
    }
    let Some(store) = pods.system.store_written_by(pods) else {
        return peer_effect(pods, hit, &plain).unwrap_or(plain);
    };
    let mut effect = store_effect(&store.with_region(pods.region), hit, Some(&plain));

    // A failover does not replace a volume that all instances mount.
    let (fault, _) = hit.volume_fault();
    for volume in pod_volumes(pods.blueprint, pods)
        .iter()
        .filter(|it| it.is_unlocated_share())
    {
        let need = volume_requirement(volume, fault);
        if !volume.claim.scratch {
            effect.loss = effect.loss.map(|loss| loss.requiring([need.clone()]));
        }
        effect.outage = effect.outage.requiring([need]);
    }
    effect
}

/// A peer serves for as long as its store does. The data loss is reported once, for the store's first service.
fn peer_effect(pods: &SystemPart<'_, Service>, hit: Hit<'_>, plain: &Effect) -> Option<Effect> {
    let store = pods.system.store_with_peer(pods)?;
    let effect = store_effect(&store.with_region(pods.region), hit, Some(plain));
    Some(Effect { loss: None, ..effect })
}

fn open_step(need: Requirement) -> Derivation {
    Term::new("store", need.reason.clone(), Time::default(), DECLARED)
        .requiring([need])
        .into()
}

/// The loss of a datastore that may or may not be a cache. `None` if its use is known.
pub(crate) fn loss_of_unknown_use(store: &StorePart<'_>) -> Option<Derivation> {
    store.has_unknown_use().then(|| {
        let at = store.field_path("cache");
        open_step(Volume.unknown(
            &at,
            format!("{} keeps nothing on a disk, and may not be a cache", store.name()),
            format!("set `{at}: true` if it may start empty, or `false` if it contains a queue or sessions"),
        ))
    })
}

/// What the `loss` of a fault counts for. A cache loses nothing that matters. For a datastore of unknown use, `loss` is
/// derived as for a cache, so even no loss says nothing if the fault `interrupts` the datastore.
pub(super) fn counted_loss(store: &StorePart<'_>, loss: Option<Derivation>, interrupts: bool) -> Option<Derivation> {
    if store.is_cache() {
        return None;
    }
    let may_lose_keys = interrupts || loss.as_ref().is_some_and(|loss| !loss.time.is_none());
    loss_of_unknown_use(store).filter(|_| may_lose_keys).or(loss)
}

/// Adds the wait for the holders of the keys to an outage that ends with a restart.
fn after_restart(store: &StorePart<'_>, effect: Effect) -> Effect {
    if !store.sealed || effect.is_partial || effect.outage.time.is_none() {
        return effect;
    }
    let reason = format!(
        "{} starts sealed, and must be unsealed by its key holders",
        store.name()
    );
    let step = store.repair_step(&reason, DECLARED);
    let need = Standby.lost(&store.field_path("sealed"), reason, "let it unseal automatically");
    let need = (step.time.bound != Bound::Known).then_some(need);
    Effect {
        outage: effect.outage.then(step.requiring(need)),
        ..effect
    }
}

/// `pods` is the effect on the pods of its first service, if it has one.
pub(super) fn store_effect(store: &StorePart<'_>, hit: Hit<'_>, pods: Option<&Effect>) -> Effect {
    let name = store.name();
    let members = MemberGroup::members(store);
    let mut effect = match pods {
        _ if store.stopped => {
            let need = Standby.lost(
                &store.field_path("stopped"),
                format!("{name} is already stopped"),
                "start it",
            );
            let outcome = StoreFault::worst_effect(store, &members, hit, pods);
            Effect {
                is_certain: true,
                ..Effect::new(open_step(need)).with_loss(outcome.loss)
            }
        }
        Some(plain)
            if members.size <= 1
                || (!store.replicates() && (store.restarts_empty() || store.replication.is_none())) =>
        {
            after_restart(store, plain.clone())
        }
        None if members.size == 0 => {
            let at = store.field_path("members");
            let open = open_step(Standby.unknown(
                &at,
                format!("the instances and backups of {name} are unknown"),
                format!("set `{at}`"),
            ));
            Effect::new(open.clone()).with_loss(open)
        }
        Some(_) | None => placed_effect(store, &members, hit, pods),
    };
    let at = store.field_path("assumptions");
    effect.outage = effect
        .outage
        .requiring(store.assumptions.iter().map(|text| Standby.assumed(&at, text)));
    let refusal = refused_settings(name, &store.at, store);
    effect.outage = effect.outage.requiring(refusal.clone());
    effect.loss = effect.loss.map(|loss| loss.requiring(refusal));
    let of_pods = pods.iter().flat_map(|plain| plain.outage.requirements());
    effect.outage = effect
        .outage
        .requiring(of_pods.filter(|it| it.resource == Placement && !it.is_unmet()).cloned());
    effect.loss = counted_loss(store, effect.loss, !effect.outage.time.is_none());
    // If a fault causes no outage, the server did not restart, so it lost no writes.
    if store.is_redis() && !store.replicates() && !effect.outage.time.is_none() {
        effect.loss = effect.loss.map(|loss| with_unsaved_writes(store, loss));
    }
    if store.doubts.contains(&Doubt::ScriptBranch) && !effect.outage.time.is_none() {
        let need = doubt_requirement(name, &store.at, Doubt::ScriptBranch);
        effect.loss = effect.loss.map(|loss| loss.requiring([need]));
    }
    if store.fsync_off && !matches!(hit, Hit::Primaries(_)) {
        return commits::without_fsync(effect, &store.field_path("fsyncOff"));
    }
    effect
}

/// A Redis without replicas comes back with what its disk had.
fn with_unsaved_writes(store: &StorePart<'_>, loss: Derivation) -> Derivation {
    if let Some(persistence) = &store.persistence {
        return loss.in_parallel(unsaved_writes(store, persistence));
    }
    let at = store.field_path("persistence");
    let reason = format!("it is unknown how {} saves its writes", store.name());
    let need = match store.unread.first() {
        Some(text) => {
            let fix = format!("add that object to the sources, or set `{at}`");
            Volume.unknown(&at, format!("{reason}: {text}"), fix)
        }
        // A provider's loss follows from its backups, and a datastore without a volume has nothing to save to.
        None if store.vendor().is_some() || store.volume == Some(MemberVolume::Pod) => return loss,
        None => Volume.unknown(&at, reason, format!("look its settings up, and set `{at}`")),
    };
    loss.requiring([need])
}

/// An unknown spread leaves the verdict open only if it matters: the worst placement may meet the objectives too.
fn placed_effect(store: &StorePart<'_>, members: &MemberGroup<'_>, hit: Hit<'_>, pods: Option<&Effect>) -> Effect {
    let effect = StoreFault::worst_effect(store, members, hit, pods);
    let rests_on_placement = effect
        .outage
        .requirements()
        .any(|need| need.resource == Placement && need.status == RequirementStatus::Unknown);
    let Some(together) = members.without_unknown_spread().filter(|_| rests_on_placement) else {
        return effect;
    };
    let worst = StoreFault::worst_effect(store, &together, hit, pods);
    if is_tolerable(store, hit.scenario(), &worst) {
        worst
    } else {
        effect
    }
}

/// One placement of a fault in one store.
struct StoreFault<'a> {
    store: &'a StorePart<'a>,
    hit: &'a StoreHit<'a>,
    group: &'a MemberGroup<'a>,
    members: GroupLoss,
    pods: Option<&'a Effect>,
}

impl StoreFault<'_> {
    fn worst_effect(store: &StorePart<'_>, group: &MemberGroup<'_>, hit: Hit<'_>, pods: Option<&Effect>) -> Effect {
        let choices = StoreHit::choices(store, group, hit);
        let effects = choices.iter().map(|hit| {
            let fault = StoreFault {
                store,
                hit,
                group,
                members: group.after(store, hit),
                pods,
            };
            fault.with_failover_loss(fault.with_proxies(fault.member_effect()))
        });
        let worst = effects.reduce(Effect::or_worse).unwrap_or_default();
        // The worst node need not be the one that fails.
        Effect {
            is_certain: worst.is_certain && matches!(hit, Hit::Zones(_)),
            ..worst
        }
    }

    /// Members that are lost together may return with all their data. Under another placement the fault takes only the
    /// primary and the standbys that confirm its writes, and a member that lags takes over.
    fn with_failover_loss(&self, effect: Effect) -> Effect {
        let fewest = sync_standbys(self.store) * self.faults() + 1;
        let smaller = StoreFault {
            members: self.group.after_at_most(self.store, self.hit, fewest),
            ..*self
        };
        if smaller.members.lost == self.members.lost || smaller.may_refuse_promotion() {
            return effect;
        }
        let lag = smaller.member_effect().loss.filter(|lag| !lag.time.is_none());
        match (effect.loss, lag) {
            (Some(own), Some(lag)) if own.time.bound != Bound::Unbounded => Effect {
                loss: Some(own.in_parallel(lag)),
                ..effect
            },
            (loss, _) => Effect { loss, ..effect },
        }
    }

    fn with_proxies(&self, mut effect: Effect) -> Effect {
        for proxy in helper_losses(self.store, HelperRole::Proxy, self.hit)
            .iter()
            .filter(|it| it.left == 0)
        {
            let back = service::node_detection(self.store).then(helper_return(proxy));
            effect.outage = effect.outage.in_parallel(back);
            effect.is_partial = false;
        }
        effect
    }

    fn member_effect(&self) -> Effect {
        let store = self.store;
        let members = &self.members;
        if members.lost == 0 {
            let spared =
                || Effect::new(Term::zero_time("its instances run elsewhere", DECLARED)).with_loss(intact_data());
            return self.pods.filter(|_| members.left == 0).cloned().unwrap_or_else(spared);
        }
        let effect = if members.left == 0 {
            self.without_members(Standby.lost(&members.at, &members.clause, SPREAD_FIX))
        } else if members.left < self.group.shards || store.replication == Some(ReplicationMode::None) {
            let reason = format!("{}, and no other instance has that data", members.clause);
            self.without_members(Standby.lost(&store.field_path("replication"), reason, "replicate all of its data"))
        } else {
            self.with_survivors()
        };
        if let Some(need) = self.lasting_obstacle(&effect) {
            return Effect::new(response_time(self.store).then(self.repair_step(need))).with_loss(effect.loss);
        }
        Effect {
            is_certain: effect.is_certain && members.is_exact,
            ..effect
        }
    }

    /// The reason why an operator can neither promote nor replace a member.
    fn lasting_obstacle(&self, effect: &Effect) -> Option<Requirement> {
        let store = self.store;
        if !store.is_operated() || effect.is_partial || matches!(self.hit.hit, Hit::Primaries(_)) {
            return None;
        }
        if store.spread.nodes == Some(SpreadRule::Together) {
            let reason = format!("{}, and no other node may run it", self.members.clause);
            return Some(Placement.lost(
                &store.field_path("spread.nodes"),
                reason,
                "let it run on nodes in several zones",
            ));
        }
        let elects_alone = store.needs_majority() && self.members.keeps_majority;
        store
            .system
            .placed_cluster()
            .control_plane_need(self.hit.lost_places())
            .filter(|_| !elects_alone)
    }

    /// The faults that follow each other, with a failover in between.
    fn faults(&self) -> usize {
        match self.hit.hit {
            Hit::Primaries(count) | Hit::Nodes(count) => count.max(1),
            Hit::Zones(_) => 1,
        }
    }

    /// The members that are lost at one moment.
    fn lost_at_once(&self) -> usize {
        self.members.lost.div_ceil(self.faults())
    }

    /// Whether Patroni may have no synchronous standby left to promote.
    fn may_refuse_promotion(&self) -> bool {
        self.store.uses_patroni() && (1..self.lost_at_once()).contains(&sync_standbys(self.store))
    }

    fn with_survivors(&self) -> Effect {
        let store = self.store;
        let members = &self.members;
        let is_known = store.replicates();
        if !is_known
            && store.unread.is_empty()
            && let Some(effect) = self
                .restart()
                .and_then(|effect| tolerable_return(store, self.hit.hit.scenario(), effect))
        {
            return effect;
        }
        let loses_primary = !is_known || self.group.may_lose_primary(store, self.hit);
        let mut doubts = Vec::from_iter(members.doubt.clone().into_iter().chain(self.shard_doubt()));
        doubts.extend((!is_known).then(|| replication_requirement(store.name(), true)));
        let at = store.field_path("unread");
        doubts.extend(store.unread.iter().map(|text| {
            let fix = format!("check the fields of `{}`, and set `{at}: []`", store.at);
            Standby.unknown(&at, format!("{}: {text}", store.name()), fix)
        }));
        let loss = if loses_primary {
            failover_loss(store, self.lost_at_once(), members.keeps_majority).requiring(doubts.clone())
        } else {
            intact_data()
        };
        if let Some((need, is_certain)) = self.blocker(loses_primary) {
            let waits = || Effect::new(response_time(self.store).then(self.repair_step(need.clone()))).with_loss(loss);
            return Effect {
                is_certain,
                ..self.restart().unwrap_or_else(waits)
            };
        }
        if !loses_primary {
            let goes_on = Term::zero_time("its primary runs elsewhere", DECLARED).requiring(doubts);
            return Effect {
                is_partial: true,
                ..Effect::new(goes_on).with_loss(loss)
            };
        }
        doubts.extend(self.election_doubts());
        let outage = failover_time(store, self.hit).requiring(doubts);
        Effect {
            is_certain: self.pods.is_none() || outage.needs_help(),
            ..Effect::new(outage).with_loss(loss)
        }
    }

    /// The reason why the members that are left take no writes, and whether known places make that certain.
    fn blocker(&self, loses_primary: bool) -> Option<(Requirement, bool)> {
        let store = self.store;
        let members = &self.members;
        let minority = |voters: &GroupLoss| {
            let reason = format!("{}, and the rest are not a majority", voters.clause);
            (!voters.keeps_majority).then(|| Standby.lost(&voters.at, reason, "run three of them, one in each zone"))
        };
        let has_sentinels = store.run_by == Some(RunBy::Sentinel);
        if let Some(need) =
            minority(members).filter(|_| store.needs_majority() && !has_sentinels && self.group.shards == 1)
        {
            return Some((need, true));
        }
        if store.strict && members.left <= sync_standbys(store) {
            let reason = format!("{}, and writes wait for a synchronous standby", members.clause);
            return Some((
                Standby.lost(&members.at, reason, "add an instance in another zone"),
                true,
            ));
        }
        if !loses_primary {
            return None;
        }
        if let Some(need) = self.failover_quorum_obstacle() {
            return Some((need, true));
        }
        if store.failover_mode() == Some(FailoverMode::None) {
            let reason = format!(
                "{}, and nothing promotes a replica",
                self.group.primary_clause(store, self.hit)
            );
            let fix =
                "run it with automatic failover, or set `failover: {mode: manual}` if you promote a replica manually";
            return Some((Standby.lost(&store.field_path("failover.mode"), reason, fix), true));
        }
        let sentinels = helper_losses(store, HelperRole::Sentinels, self.hit);
        let beside = (has_sentinels && !has_helper(store, HelperRole::Sentinels)).then_some(members);
        sentinels
            .iter()
            .chain(beside)
            .find_map(|it| Some((minority(it)?, it.is_exact && self.pods.is_none())))
    }

    /// With `failoverQuorum`, CloudNativePG promotes no standby that may lack commits (F-CN-122).
    fn failover_quorum_obstacle(&self) -> Option<Requirement> {
        let store = self.store;
        // In strict mode the quorum does not shrink between two faults.
        let lost = if store.strict {
            self.members.lost
        } else {
            self.lost_at_once()
        };
        let (at, confirming) = match store.rendered_cluster() {
            Some(cluster) => (commits::standby_count_field(&cluster), cluster.spec.synchronous_nodes),
            None => (store.field_path("syncStandbys"), store.sync_standbys.unwrap_or(1)),
        };
        if !store.failover.quorum || lost <= confirming as usize {
            return None;
        }
        let reason = format!(
            "{}, and the operator promotes no standby that may lack commits",
            self.members.clause
        );
        let fix = format!(
            "run at most one instance in each {}, or raise `{at}`",
            self.hit.domain()
        );
        Some(Standby.lost(&at, reason, fix))
    }

    fn shard_doubt(&self) -> Option<Requirement> {
        let shards = self.group.shards;
        let members = &self.members;
        let votes = self.store.needs_majority() || self.store.run_by == Some(RunBy::RedisCluster);
        let risk = match members.lost {
            _ if shards == 1 => return None,
            _ if self.store.shards_apart && self.hit.takes_one_domain() => return None,
            lost if lost >= self.group.size / shards => "every instance of a shard",
            lost if votes && lost * 2 >= shards => "half of the voters",
            _ => return None,
        };
        let fix = format!("run fewer instances in each {}", self.hit.domain());
        Some(Placement.unknown(&members.at, format!("{}, which may be {risk}", members.clause), fix))
    }

    fn election_doubts(&self) -> Vec<Requirement> {
        let store = self.store;
        let members = &self.members;
        let refusal = self.may_refuse_promotion().then(|| {
            let reason = format!("{}, and Patroni promotes only a synchronous standby", members.clause);
            Standby.unknown(&members.at, reason, SPREAD_FIX)
        });
        let sentinels = helper_losses(store, HelperRole::Sentinels, self.hit);
        sentinels.into_iter().filter_map(|it| it.doubt).chain(refusal).collect()
    }

    /// A written time for the repair stands in for what is lost.
    fn repair_step(&self, need: Requirement) -> Term {
        let store = self.store;
        let mut step = match store.vendor() {
            Some(_) => store
                .constant_term(constant::PROVIDER_REPAIR)
                .with_description(&need.reason),
            None => store.repair_step(&need.reason, DECLARED),
        };
        if let Some(members) = store.members.filter(|_| self.pods.is_none()) {
            step = step.with_input(&store.field_path("members"), members);
        }
        if step.time.bound == Bound::Known {
            step
        } else {
            step.requiring([need])
        }
    }

    /// The pods' own effect, but until the lost ones are back, since the others do not stand in.
    fn pod_return(&self) -> Option<Effect> {
        let plain = self.pods?;
        let steps = plain
            .outage
            .steps
            .iter()
            .filter(|step| step.role != Role::Beside)
            .cloned();
        let outage = steps
            .map(Term::reset_position)
            .fold(Derivation::default(), Derivation::then);
        Some(after_restart(
            self.store,
            Effect::new(outage).with_loss(plain.loss.clone()),
        ))
    }

    /// The return of the lost members with their data. `None` if the fault takes their volumes.
    fn restart(&self) -> Option<Effect> {
        let store = self.store;
        let hit = self.hit.hit;
        if let Some(effect) = self.pod_return() {
            let keeps_volumes = match &effect.loss {
                Some(loss) => loss.time.worst.0 == 0,
                None => !matches!(hit, Hit::Zones(_)),
            };
            let is_back =
                keeps_volumes && !effect.outage.time.is_none() && effect.outage.time.bound != Bound::Unbounded;
            return is_back.then_some(effect);
        }
        let reach = match hit {
            Hit::Primaries(_) => MemberVolume::Pod,
            Hit::Nodes(_) => MemberVolume::Node,
            Hit::Zones(_) => MemberVolume::Zone,
        };
        let by_vendor = store
            .vendor()
            .map(|vendor| vendor.offer().replacement == Replacement::KeepsData);
        let doubt = match by_vendor.or(store.volume.map(|volume| volume > reach)) {
            Some(false) => return None,
            Some(true) => None,
            None => {
                let at = store.field_path("volume");
                let reason = format!("{}, and the data may be lost, too", self.members.clause);
                Some(Volume.unknown(&at, reason, format!("set `{at}` to pod, node, zone or region")))
            }
        };
        let effect = Effect::new(self.replacement_time().requiring(doubt.clone()));
        Some(after_restart(store, effect.with_loss(intact_data().requiring(doubt))))
    }

    /// Until a new process runs in place of a lost member.
    fn replacement_time(&self) -> Derivation {
        let store = self.store;
        let clause = &self.members.clause;
        let by_people = |mut step: Term| {
            // A standby would have taken over, so a remediation may add one.
            if store.members == Some(1) {
                step = step.with_input(&store.field_path("members"), 1);
            }
            response_time(self.store).then(step)
        };
        let is_operated = store.is_operated();
        let start = if is_operated {
            store.constant_term(constant::CRASH_RECOVERY)
        } else {
            managed::vendor_replacement(store, store.vendor())
                .with_description(format!("a replacement starts, because {clause}"))
        };
        match self.hit.hit {
            Hit::Nodes(_) | Hit::Zones(_) if is_operated => by_people(pod_deletion(store, clause))
                .then(store.constant_term(constant::VOLUME_DETACH))
                .then(start),
            Hit::Zones(_) => {
                let what = format!("the on-call engineer starts a replacement in another zone, because {clause}");
                by_people(store.constant_term(constant::INTERVENTION).with_description(what)).then(start)
            }
            Hit::Primaries(_) | Hit::Nodes(_) => start.into(),
        }
    }

    /// No member is left for some of the data.
    fn without_members(&self, need: Requirement) -> Effect {
        let effect = self
            .pod_return()
            .or_else(|| self.restart())
            .unwrap_or_else(|| self.restore(need));
        Effect {
            is_certain: true,
            ..effect
        }
    }

    fn restore(&self, need: Requirement) -> Effect {
        let store = self.store;
        if let Some(cluster) = store.rendered_cluster() {
            return restores::memberless_effect(&cluster, self.hit.hit, self.repair_step(need));
        }
        let (fault, lost_zones) = self.hit.hit.volume_fault();
        let (work, loss) = match (CopySearch {
            lost_zones,
            ..copy_search(store, fault)
        })
        .best_copy()
        {
            Ok(copy) => (
                Some(copy.work.requiring([copy.need.clone()])),
                copy.loss.requiring([copy.need]),
            ),
            Err(missing) => (None, unrestorable(need.clone()).requiring([missing]).into()),
        };
        let zones = &store.region.spec.zones;
        let replacement = store.vendor().map(|it| it.offer().replacement);
        let has_zone =
            replacement.is_some() || zones.is_empty() || zones.iter().any(|zone| !lost_zones.contains(&zone.as_str()));
        let outage = if store.restarts_empty() && has_zone {
            self.replacement_time()
        } else if replacement.is_some() && lost_zones.is_empty() {
            let refill = work.filter(|_| replacement == Some(Replacement::StartsEmpty));
            refill.into_iter().fold(self.replacement_time(), Derivation::then)
        } else {
            let work = work.filter(|_| has_zone).map(|work| work.because(&need.reason));
            response_time(self.store).then(restore_or_repair(store, work, self.repair_step(need)))
        };
        Effect::new(outage).with_loss(loss)
    }
}

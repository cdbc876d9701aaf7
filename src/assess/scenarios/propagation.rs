//! Propagates an outage to the services that depend on the failed item.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::rc::Rc;

use super::case::{Effect, FaultCase};
use super::probes::probe_effect;
use super::system::System;
use crate::assess::callers::{CallGraph, CallNode, ReachedFailure};
use crate::assess::derivation::Derivation;
use crate::assess::time::{Bound, Time};
use crate::blueprint::probes::probed_items;
use crate::blueprint::{Blueprint, ItemRef, Need, Region};

/// With more causes than this, a derivation shows only those that determine its figures.
const SHOWN: usize = 8;

/// An outage that an item waits for.
pub(crate) struct OutageCause<'a> {
    pub item: &'a str,
    pub effect: Cow<'a, Effect>,
    /// Whether it is the outage of the item itself, rather than the one that its callers see.
    pub is_direct: bool,
}

impl OutageCause<'_> {
    pub(crate) fn outage(&self) -> &Derivation {
        self.effect
            .caller_outage
            .as_ref()
            .filter(|_| !self.is_direct)
            .unwrap_or(&self.effect.outage)
    }

    fn derivation(&self) -> Derivation {
        self.outage().clone().for_item(self.item)
    }

    /// Whether one can stand for the other: both last as long, and both lack the same.
    fn is_like(&self, other: &Self) -> bool {
        let both = [self.outage(), other.outage()];
        let lack_the_same = || {
            let [needs, other_needs] = both.map(|outage| outage.requirements().filter(|need| need.is_unmet()));
            let [fields, other_fields] = both.map(|outage| outage.counted_steps().flat_map(|step| &step.missing));
            needs.eq(other_needs) && fields.eq(other_fields)
        };
        both[0].time == both[1].time && (both[0].time.bound == Bound::Known || lack_the_same())
    }
}

/// The direct and indirect impact of a fault on one service or store.
#[derive(Clone, Default)]
pub(crate) struct Impact<'a> {
    pub outage: Time,
    /// The direct effect, if any.
    pub own: Option<&'a Effect>,
    pub causes: Vec<Rc<OutageCause<'a>>>,
}

impl<'a> Impact<'a> {
    /// The impact on an item that the fault hits directly, without the outages of its dependencies.
    fn direct(item: &'a str, effect: &'a Effect) -> Self {
        let cause = OutageCause {
            item,
            effect: Cow::Borrowed(effect),
            is_direct: true,
        };
        Self {
            outage: effect.outage.time,
            own: Some(effect),
            causes: vec![Rc::new(cause)],
        }
    }

    /// Records a cause if it lengthens the outage or adds to its explanation, and returns whether it was recorded.
    fn add_cause(&mut self, cause: &Rc<OutageCause<'a>>) -> bool {
        let total = self.outage.in_parallel(cause.outage().time);
        let adds = total != self.outage
            || (self.causes.len() < SHOWN && !self.causes.iter().any(|known| known.is_like(cause)))
            || self.would_hide_doubt(cause);
        self.causes.extend(adds.then(|| Rc::clone(cause)));
        self.outage = total;
        adds
    }

    /// Whether the outage would seem to lack only durations without this cause.
    fn would_hide_doubt(&self, cause: &OutageCause<'_>) -> bool {
        self.outage.bound == Bound::Unknown
            && cause.outage().open_times().is_none()
            && self.causes.iter().all(|known| known.outage().open_times().is_some())
    }

    pub(crate) fn derivation(&self) -> Derivation {
        self.causes
            .iter()
            .fold(Derivation::default(), |all, cause| all.in_parallel(cause.derivation()))
    }
}

/// The callers of some items and their callers in turn, each with the item that it waits for.
pub(crate) fn transitive_callers<'a>(
    system: &System<'_>,
    from: &[&'a str],
    passes: impl Fn(&Need) -> bool,
) -> BTreeMap<String, &'a str> {
    let mut found = BTreeMap::new();
    let mut open: Vec<(String, &str)> = from.iter().map(|item| ((*item).to_owned(), *item)).collect();
    while let Some((item, cause)) = open.pop() {
        for (service, _) in system.callers(&item).iter().filter(|(_, need)| passes(need)) {
            found
                .entry(ItemRef::Service(&service.name).to_string())
                .or_insert_with_key(|caller: &String| {
                    open.push((caller.clone(), cause));
                    cause
                });
        }
    }
    found
}

type LocatedCause<'a> = (CallNode, Rc<OutageCause<'a>>);

/// An effect as its callers see it, unless they see nothing.
fn locate_cause<'a>(system: &'a System<'_>, item: &str, effect: Cow<'a, Effect>) -> Option<LocatedCause<'a>> {
    let node = system.call_graph().node(item)?;
    let cause = OutageCause {
        item: &system.call_graph().names()[node],
        effect,
        is_direct: false,
    };
    (!cause.outage().time.is_none()).then(|| (node, Rc::new(cause)))
}

/// The outages that go on after a dependency is back: those of probes and of switches that need it.
fn later_causes<'a>(
    system: &'a System<'_>,
    causes: &[LocatedCause<'a>],
    reached: &[Option<ReachedFailure<Time>>],
) -> Vec<LocatedCause<'a>> {
    let cause_of = |item: &str| Some(&causes[reached[system.call_graph().node(item)?]?.source].1);
    let mut later = Vec::new();
    for service in &system.blueprint.services {
        for probed in probed_items(&service.spec.probes) {
            let pods = system.service(service);
            let effect = cause_of(probed.item).and_then(|cause| probe_effect(&pods, &probed, cause.derivation()));
            later.extend(effect.and_then(|effect| locate_cause(system, &pods.item, Cow::Owned(effect))));
        }
    }
    for (name, switch) in &system.switches {
        // A service that waits only for a switch still runs, so it can hold that switch.
        for cause in switch
            .needs
            .iter()
            .filter_map(|item| cause_of(item))
            .filter(|cause| cause.item != name)
        {
            later.extend(locate_cause(
                system,
                name,
                Cow::Owned(switch.delayed_by(cause.derivation())),
            ));
        }
    }
    later
}

/// The impact of a fault on everything that it reaches, by item.
///
/// A service waits for each critical dependency until the dependency itself, one of its fallbacks or its switch works.
/// Its outage is the longest of these waits and of the fault's direct effect on it. For example, a service is down for
/// 10 s itself, and needs a database that is down for 60 s. Its outage is 60 s, or 20 s if it has a fallback for that
/// database which is back after 20 s.
pub(crate) fn propagate_impacts<'a>(system: &'a System<'_>, case: &'a FaultCase) -> BTreeMap<String, Impact<'a>> {
    let mut impacts = BTreeMap::new();
    for (item, effect) in system.counted_effects(case) {
        impacts.insert(item.clone(), Impact::direct(item, effect));
    }

    for (item, inherited) in system.call_graph().names().iter().zip(inherited_impacts(system, case)) {
        // A switch can wait for a dependency too, but it counts only through the services that rely on it.
        if inherited.causes.is_empty() || ItemRef::service_name(item).is_none() {
            continue;
        }
        let impact = impacts.entry(item.clone()).or_default();
        for cause in &inherited.causes {
            impact.add_cause(cause);
        }
    }
    impacts
}

/// The impact that each node of the call graph inherits from its dependencies, indexed by node.
///
/// The length of every outage is computed first, because it decides whether a client waits for a dependency or uses a
/// fallback. Only then can each cause be passed on to the clients that wait for it.
fn inherited_impacts<'a>(system: &'a System<'_>, case: &'a FaultCase) -> Vec<Impact<'a>> {
    let graph = system.call_graph();
    let region = case.region.as_deref().and_then(|name| system.blueprint.region(name));
    let place = region.map(|region| (system.blueprint, region));
    let mut inherited = vec![Impact::default(); graph.names().len()];

    let mut causes = initial_causes(system, case);
    let mut outages = longest_outages(graph, &causes, place);

    // The delays of probes and switches follow from these outages and can lengthen them, which needs a second pass.
    let delays = later_causes(system, &causes, &outages);
    if !delays.is_empty() {
        for (node, cause) in &delays {
            inherited[*node].add_cause(cause);
        }
        causes.extend(delays);
        outages = longest_outages(graph, &causes, place);
    }

    // The longest outages go first. In the opposite order, each cause would lengthen the outage of its clients again,
    // so each would be recorded and passed on to all of them.
    causes.sort_by_key(|(_, cause)| Reverse(cause.outage().time));
    let severity = |node: CallNode| outages[node].map(comparable_outage);
    let mut pending = Vec::new();
    for (origin, cause) in &causes {
        pending.push(*origin);
        while let Some(node) = pending.pop() {
            for client in graph.waiting_callers(node, place, severity) {
                // The walk stops at a client to which the cause adds nothing. This keeps the cost linear in the number
                // of services.
                if inherited[client].add_cause(cause) {
                    pending.push(client);
                }
            }
        }
    }
    inherited
}

/// The outages from which the propagation starts: the fault's direct effects, and the time that each switch takes.
fn initial_causes<'a>(system: &'a System<'_>, case: &'a FaultCase) -> Vec<LocatedCause<'a>> {
    let switches = system.switches.iter().map(|(name, switch)| (name, &switch.effect));
    // The later sorts are stable, so this order decides which of two equally long outages is reported as the cause.
    let direct = system.counted_effects(case).into_iter().rev();
    let effects = direct.chain(&case.outside).chain(switches);
    effects
        .filter_map(|(item, effect)| locate_cause(system, item, Cow::Borrowed(effect)))
        .collect()
}

/// The longest outage that reaches each node of the call graph, indexed by node. A service that has no pods in the
/// region of `place` does not count as a fallback.
fn longest_outages(
    graph: &CallGraph,
    causes: &[LocatedCause<'_>],
    place: Option<(&Blueprint, &Region)>,
) -> Vec<Option<ReachedFailure<Time>>> {
    let failures = Vec::from_iter(causes.iter().map(|(node, cause)| (*node, cause.outage().time)));
    graph.propagate(&failures, place)
}

/// The length of an outage, with all unbounded outages made equal. An unbounded time still holds the sum of its known
/// steps, so of a dependency and a fallback that never return, one would otherwise seem to be back sooner.
fn comparable_outage(failure: ReachedFailure<Time>) -> Time {
    failure.severity.min(Time::open_ended(Bound::Unbounded))
}

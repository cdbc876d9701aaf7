//! Propagates an outage to the services that depend on the failed item.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::rc::Rc;

use super::case::{Effect, FaultCase};
use super::probes::probe_effect;
use super::system::System;
use crate::assess::callers::{CallNode, ReachedFailure};
use crate::assess::derivation::Derivation;
use crate::assess::time::{Bound, Time};
use crate::blueprint::probes::probed_items;
use crate::blueprint::{ItemRef, Need};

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
    /// Says whether the cause adds anything.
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

/// The impact of a fault on everything that it reaches, by item. A caller waits for each critical dependency until
/// that, one of its fallbacks or its switch works.
pub(crate) fn propagate_impacts<'a>(system: &'a System<'_>, case: &'a FaultCase) -> BTreeMap<String, Impact<'a>> {
    let graph = system.call_graph();
    let place = case
        .region
        .as_deref()
        .and_then(|name| Some((system.blueprint, system.blueprint.region(name)?)));
    let switches = system.switches.iter().map(|(name, switch)| (name, &switch.effect));
    let effects = case.effects.iter().rev().chain(&case.outside).chain(switches);
    let mut causes: Vec<_> = effects
        .filter_map(|(item, effect)| locate_cause(system, item, Cow::Borrowed(effect)))
        .collect();
    let spread = |causes: &[LocatedCause<'_>]| {
        graph.spread(
            &Vec::from_iter(causes.iter().map(|(node, cause)| (*node, cause.outage().time))),
            place,
        )
    };
    let mut reached = spread(&causes);
    let mut waits = vec![Impact::default(); graph.names().len()];
    let later = later_causes(system, &causes, &reached);
    if !later.is_empty() {
        for (node, cause) in &later {
            waits[*node].add_cause(cause);
        }
        causes.extend(later);
        reached = spread(&causes);
    }
    // Of two options that never return, neither is back sooner.
    let severity = |node: CallNode| Some(reached[node]?.severity.min(Time::open_ended(Bound::Unbounded)));
    causes.sort_by_key(|(_, cause)| Reverse(cause.outage().time));
    let mut open = Vec::new();
    for (start, cause) in &causes {
        open.push(*start);
        // A walk ends where it adds nothing, which keeps the cost linear in the number of services.
        while let Some(node) = open.pop() {
            open.extend(
                graph
                    .waiting_callers(node, place, severity)
                    .filter(|caller| waits[*caller].add_cause(cause)),
            );
        }
    }
    let direct = |(item, effect): (&'a String, &'a Effect)| {
        let cause = OutageCause {
            item,
            effect: Cow::Borrowed(effect),
            is_direct: true,
        };
        (
            item.clone(),
            Impact {
                outage: effect.outage.time,
                own: Some(effect),
                causes: vec![Rc::new(cause)],
            },
        )
    };
    let mut all: BTreeMap<String, Impact<'a>> = case.effects.iter().map(direct).collect();
    for (item, inherited) in graph.names().iter().zip(waits) {
        if !inherited.causes.is_empty() && ItemRef::service_name(item).is_some() {
            let impact = all.entry(item.clone()).or_default();
            for cause in &inherited.causes {
                impact.add_cause(cause);
            }
        }
    }
    all
}

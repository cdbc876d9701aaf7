//! Nothing recovers while a limit of `--load` is broken, or while `--lose` leaves it without pods.

use std::collections::BTreeMap;

use super::case::{Effect, FaultCase};
use super::system::System;
use crate::assess::constants::PROVIDER_REPAIR;
use crate::assess::derivation::{Actor, Derivation, Term};
use crate::assess::requirement::RecoveryResource::Capacity;
use crate::assess::requirement::Requirement;
use crate::assess::state::{Load, Loss, Shortfalls, may_fall_short};
use crate::assess::time::{Bound, Time};
use crate::blueprint::{ItemRef, Region};
use crate::path;

impl Derivation {
    /// Whether the outage outlasts the work of the controllers.
    pub(crate) fn needs_help(&self) -> bool {
        self.time.bound == Bound::Unbounded
            || self
                .counted_steps()
                .any(|step| step.by == Actor::People || step.id == PROVIDER_REPAIR.name)
    }
}

fn require(effects: &mut BTreeMap<String, Effect>, item: &str, need: &Requirement) {
    let effect = effects.entry(item.to_owned()).or_insert_with(|| {
        let kept = Term::zero_time("a refused request loses no acknowledged write", "X-K8-14");
        Effect::default().with_loss(ItemRef::service_name(item).is_none().then(|| kept.into()))
    });
    for outage in std::iter::once(&mut effect.outage).chain(&mut effect.caller_outage) {
        let step = Term::new("limit", "it carries the load", Time::default(), "X-K8-14");
        *outage = std::mem::take(outage).then(step.requiring([need.clone()]));
    }
    if need.is_unmet() {
        // They describe a recovery that does not happen.
        effect.notes.clear();
    }
}

/// Adds what the clients of a region lack after the worst of some choices of losses.
pub(super) fn require_limits(
    system: &System<'_>,
    case: &mut FaultCase,
    region: &Region,
    choices: &[Vec<Loss>],
    load: Load,
) {
    let grows = || {
        load != Load::BASE
            && system
                .blueprint
                .services
                .iter()
                .any(|service| service.spec.load.is_some())
    };
    if !may_fall_short(system.blueprint, region) && !grows() {
        return;
    }
    let Shortfalls { limits, stopped } = system.with_plan(|plan| Shortfalls::new(plan, region, choices, load));
    let is_down = |item: &str| case.effects.get(item).is_some_and(|effect| effect.outage.needs_help());
    // A pool that is lost with its cluster returns with it.
    let waits = |item: &str| {
        let service = ItemRef::service_name(item).and_then(|name| system.blueprint.service(name));
        service.is_some_and(|service| {
            service
                .needs
                .iter()
                .any(|need| need.spec.is_hard() && is_down(&need.reference))
        })
    };
    // The steps after a lost region start services, but they only promote a standby that already runs.
    let is_failover = choices.iter().flatten().any(|loss| matches!(loss, Loss::Region(_)));
    let is_promoted = |item: &str| is_failover && matches!(ItemRef::parse(item), Some(ItemRef::Postgres(_)));
    let overlooked = |(item, _): &(String, String)| {
        case.effects.contains_key(item) && (is_promoted(item) || !is_down(item)) && !waits(item)
    };
    for (item, because) in Vec::from_iter(stopped.into_iter().filter(overlooked)) {
        let because = if ItemRef::service_name(&item).is_none() {
            format!("{item} lacks room on the nodes: {because}")
        } else {
            because
        };
        let need = Capacity.lost(
            &path!["regions", region.name, "nodes"],
            because,
            "add nodes, or lower the requests",
        );
        require(&mut case.effects, &item, &need);
    }
    for (need, items) in limits.values() {
        items.iter().for_each(|item| require(&mut case.effects, item, need));
    }
}

/// Adds the limits to each first failure, in whichever zone it happens.
pub(super) fn in_any_zone(system: &System<'_>, mut cases: Vec<FaultCase>, lose: fn(String) -> Loss) -> Vec<FaultCase> {
    let blueprint = system.blueprint;
    for case in cases.iter_mut().filter(|case| !case.is_second) {
        let region = case
            .region
            .as_deref()
            .and_then(|name| blueprint.region(name))
            .unwrap_or(blueprint.primary());
        let choices: Vec<_> = region.spec.zones.iter().map(|zone| vec![lose(zone.clone())]).collect();
        require_limits(system, case, region, &choices, Load::BASE);
    }
    cases
}

//! Runs the scenarios and puts each figure beside the target that covers it.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use rayon::prelude::*;

use super::acceptance::ScenarioRisks;
use super::availability::assess_availability;
use super::model::{self, Assessment, Figure, Row, SCHEMA, Target};
use super::recovery::{plan_rebuild, plan_recovery};
use super::references::{UnreadWait, find_uncalled_stores, find_unread_references, find_unread_waits};
use super::row_groups::CaveatSets;
use super::standing::Standing;
use super::unjudged::find_unjudged;
use super::urgency::is_notable;
use crate::assess::derivation::Actor;
use crate::assess::migrations::pending_migrations;
use crate::assess::scenarios::{
    ALL, EVERY_REGION, FailureScenario, FaultCase, Impact, PlanSource, System, propagate_impacts,
};
use crate::assess::time::{Millis, Time};
use crate::blueprint::raw::Scenario;
use crate::blueprint::raw::accepted_risks::AcceptedRisk;
use crate::blueprint::{Blueprint, ItemRef, Region};
use crate::plan::Plan;
use crate::plan::targets::{self, Item, ObjectiveKind};
use crate::procedure::intent::NewRegion;

struct LazyPlan<'a> {
    blueprint: &'a Blueprint,
    plan: OnceLock<Plan<'a>>,
}

impl PlanSource for LazyPlan<'_> {
    fn plan(&self) -> &Plan<'_> {
        self.plan.get_or_init(|| Plan::new(self.blueprint))
    }
}

/// Lends the system of a blueprint. Its plan is derived only if a scenario needs it.
pub(crate) fn with_system<T>(blueprint: &Blueprint, work: impl FnOnce(&System<'_>) -> T) -> T {
    with_plan(
        blueprint,
        &LazyPlan {
            blueprint,
            plan: OnceLock::new(),
        },
        work,
    )
}

fn with_plan<T>(blueprint: &Blueprint, source: &dyn PlanSource, work: impl FnOnce(&System<'_>) -> T) -> T {
    let recovery = |lost: &str| match lost {
        EVERY_REGION => plan_rebuild(blueprint, NewRegion::default_for(blueprint, &blueprint.primary().name)),
        _ => plan_recovery(source.plan(), lost),
    };
    work(&System::new(blueprint, &recovery).sharing(source))
}

/// Whether the general RTO and RPO cover a scenario that hits `region`. They do not cover what the system has no second
/// copy for, or what alerts are there to prevent, unless a target names the scenario.
pub(crate) fn is_covered(blueprint: &Blueprint, scenario: Scenario, region: &Region) -> bool {
    use Scenario as S;
    match scenario {
        S::RegionLoss => blueprint.regions.len() + blueprint.spec.reserve_regions.len() > 1,
        S::AllRegionsLoss | S::EdgeLoss | S::DiskFault | S::Overload | S::CertificateExpiry | S::AccountLoss => false,
        _ => !targets::is_site_loss(blueprint, scenario, region),
    }
}

/// The target that covers an item, such as `postgres.main`, in a scenario that hits the primary region.
pub(crate) fn covering_target(
    blueprint: &Blueprint,
    item: &str,
    objective: ObjectiveKind,
    scenario: Scenario,
) -> Option<Target> {
    covering_target_in(blueprint, item, objective, scenario, blueprint.primary())
}

fn covering_target_in(
    blueprint: &Blueprint,
    item: &str,
    objective: ObjectiveKind,
    scenario: Scenario,
    region: &Region,
) -> Option<Target> {
    let item = Item::from_reference(blueprint, item)?;
    if !is_covered(blueprint, scenario, region) {
        targets::explicit_target(blueprint, &item, objective, scenario)?;
    }
    let written = targets::target_in_region(blueprint, &item, objective, Some(scenario), region)?;
    Some(Target {
        seconds: Millis(written.value.millis()),
        source: written.at.to_string(),
        at: written.at,
    })
}

/// The RPO of an item that keeps data. A service's data lies in its stores, so a store without an RPO of its own or of
/// its tier must also meet those of its callers.
fn loss_target(system: &System<'_>, item: &str, scenario: Scenario, region: &Region) -> Option<Target> {
    let rpo = |item: &str| covering_target_in(system.blueprint, item, ObjectiveKind::Rpo, scenario, region);
    let own = rpo(item);
    if own.as_ref().is_some_and(|target| !targets::is_system_wide(&target.at)) {
        return own;
    }
    let callers = system
        .callers(item)
        .iter()
        .filter_map(|(service, _)| rpo(&ItemRef::Service(&service.name).to_string()));
    callers
        .filter(|target| !targets::is_system_wide(&target.at))
        .chain(own)
        .min_by_key(|target| target.seconds)
}

fn build_row(case: &FaultCase, item: String, impact: &Impact<'_>, [rto, rpo]: [Option<Target>; 2]) -> Row {
    // The notes of a shorter outage, such as that only some requests fail, would mislead.
    let longest = impact.causes.iter().rev().max_by_key(|cause| cause.outage().time);
    let own = impact
        .own
        .map(|own| &own.outage)
        .filter(|own| !case.is_second && is_notable(own, rto.as_ref()));
    Row {
        own_outage: own.cloned(),
        of: case.subject.clone(),
        fault: case.fault.clone(),
        outage: Figure::new(impact.derivation(), rto),
        loss: impact
            .own
            .and_then(|own| own.loss.clone())
            .map(|loss| Figure::new(loss.for_item(&item), rpo)),
        degraded: impact.causes.iter().all(|cause| cause.effect.is_degraded),
        notes: longest
            .filter(|cause| cause.is_direct || cause.effect.caller_outage.is_none())
            .map(|cause| cause.effect.notes.clone())
            .unwrap_or_default(),
        items: vec![item],
    }
}

fn is_adopted(blueprint: &Blueprint, item: &str) -> bool {
    ItemRef::service_name(item)
        .and_then(|name| blueprint.service(name))
        .is_some_and(|service| service.spec.adopted.is_some())
}

/// By the item that waits.
type UnreadWaits = BTreeMap<String, UnreadWait>;

fn would_pass(impact: &Impact<'_>, rto: Option<&Target>) -> bool {
    let standing = Figure::new(impact.derivation(), rto.cloned()).standing();
    matches!(standing, Standing::Holds | Standing::HoldsIf)
}

fn add_unread_wait(row: &mut Row, wait: &UnreadWait) {
    let outage = row.outage.derivation.clone().in_parallel(wait.outage.clone());
    row.outage = Figure::new(outage, row.outage.target.clone());
    if row.items.contains(&wait.cause) {
        let own = row.own_outage.take().unwrap_or_default();
        row.own_outage = Some(own.in_parallel(wait.outage.clone()));
    }
}

pub(super) fn case_rows(system: &System<'_>, scenario: Scenario, case: &FaultCase) -> Vec<Row> {
    rows_with_risks(system, scenario, case, &ScenarioRisks::default(), &UnreadWaits::new())
}

/// The RTO and the RPO that apply to an item after a fault.
fn row_targets(
    system: &System<'_>,
    scenario: Scenario,
    case: &FaultCase,
    item: &str,
    impact: &Impact<'_>,
) -> [Option<Target>; 2] {
    // Objectives do not cover a second failure that happens before the first is repaired.
    if case.is_second {
        return [None, None];
    }

    let blueprint = system.blueprint;
    let named_region = case.subject.as_deref().and_then(|name| blueprint.region(name));
    let region = named_region.unwrap_or(blueprint.primary());

    let rto = covering_target_in(blueprint, item, ObjectiveKind::Rto, scenario, region);
    let has_loss_estimate = impact.own.is_some_and(|effect| effect.loss.is_some());
    let rpo = if has_loss_estimate {
        loss_target(system, item, scenario, region)
    } else {
        None
    };
    [rto, rpo]
}

/// The descriptions of the manual steps that recover an adopted workload from a first failure.
fn adopted_manual_steps<'a>(blueprint: &Blueprint, case: &FaultCase, item: &str, impact: &Impact<'a>) -> Vec<&'a str> {
    let Some(effect) = impact.own else {
        return Vec::new();
    };
    if case.is_second || !is_adopted(blueprint, item) {
        return Vec::new();
    }

    let manual_steps = effect.outage.counted_steps().filter(|step| step.by == Actor::People);
    manual_steps.map(|step| step.what.as_str()).collect()
}

/// Everything that must be equal for two items to share a row.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct RowKey<'a> {
    /// The item, unless it is a service. Each datastore has fields of its own to show, so only services share a row.
    datastore: Option<&'a str>,
    /// The whole outage, including the wait for dependencies.
    outage: Time,
    /// The outage that the fault causes in the item itself.
    direct_outage: Option<Time>,
    /// The assumptions, unmet requirements and missing durations behind the outage, as numbered by `CaveatSets`.
    outage_caveats: BTreeSet<usize>,
    /// The manual steps of an adopted workload name its own pods and locations, so they may not fit another workload.
    manual_steps: Vec<&'a str>,
    /// The period of lost writes, and the number that `CaveatSets` gives to its caveats.
    loss: Option<(Time, Option<usize>)>,
    /// The RTO and the RPO.
    targets: [Option<Target>; 2],
    accepted_risks: BTreeSet<&'a AcceptedRisk>,
    /// The service whose unknown dependencies leave the outage open, and whether that is the item itself.
    unread_cause: Option<(&'a str, bool)>,
}

/// The rows for one fault: the outage and data loss of each affected item, its objectives, and the accepted risks
/// that cover a missed objective.
///
/// A row is built from its first item alone, and later items join it only if their `RowKey` is equal. Grouping by
/// time alone would show one service with the objective, the assumptions or the accepted risk of another service.
fn rows_with_risks(
    system: &System<'_>,
    scenario: Scenario,
    case: &FaultCase,
    risks: &ScenarioRisks<'_>,
    unread: &UnreadWaits,
) -> Vec<Row> {
    let impacts = propagate_impacts(system, case);
    let mut rows = Vec::<Row>::new();
    let mut row_indexes = BTreeMap::<RowKey<'_>, usize>::new();
    let mut caveats = CaveatSets::default();

    for (item, impact) in &impacts {
        let targets = row_targets(system, scenario, case, item, impact);
        let is_service = ItemRef::service_name(item).is_some();
        let outages = impact.causes.iter().map(|cause| cause.outage());
        let loss = impact.own.and_then(|effect| effect.loss.as_ref());
        // An outage that is too long or unknown already keeps its cause, and the advice on that.
        let wait = unread.get(item).filter(|_| would_pass(impact, targets[0].as_ref()));
        let key = RowKey {
            datastore: if is_service { None } else { Some(item) },
            outage: impact.outage,
            direct_outage: impact.own.map(|effect| effect.outage.time),
            outage_caveats: outages.filter_map(|outage| caveats.number_of(outage)).collect(),
            manual_steps: adopted_manual_steps(system.blueprint, case, item, impact),
            loss: loss.map(|loss| (loss.time, caveats.number_of(loss))),
            targets: targets.clone(),
            accepted_risks: risks.find(case, item, impact),
            unread_cause: wait.map(|wait| (wait.cause.as_str(), wait.cause == *item)),
        };

        match row_indexes.entry(key) {
            Entry::Occupied(index) => rows[*index.get()].items.push(item.clone()),
            Entry::Vacant(index) => {
                index.insert(rows.len());
                let mut row = build_row(case, item.clone(), impact, targets);
                if let Some(wait) = wait {
                    add_unread_wait(&mut row, wait);
                }
                risks.apply(&mut row, case, impact);
                rows.push(row);
            }
        }
    }
    rows
}

/// How many failures in a row are derived. Only the first has targets.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum FaultDepth {
    First,
    Second,
}

/// Assesses a blueprint in some scenarios. Those that cannot happen to it are left out.
/// Accepted risks expire, so they count only with `today`.
pub(crate) fn assess(
    blueprint: &Blueprint,
    failures: &[FailureScenario],
    depth: FaultDepth,
    today: Option<&str>,
) -> Assessment {
    if failures.len() < ALL.len() {
        return with_system(blueprint, |system| {
            let unread = find_unread_waits(blueprint, system.call_graph());
            collect_scenarios(
                system,
                failures
                    .iter()
                    .map(|failure| assess_scenario(system, failure, depth, today, &unread))
                    .collect(),
            )
        });
    }
    // A lazy plan could deadlock: the worker that derives it may steal a scenario that waits for it.
    let mut assessment = with_plan(blueprint, &Plan::new(blueprint), |system| {
        let unread = find_unread_waits(blueprint, system.call_graph());
        collect_scenarios(
            system,
            failures
                .par_iter()
                .map(|failure| assess_scenario(system, failure, depth, today, &unread))
                .collect(),
        )
    });
    assessment.availability = assess_availability(blueprint, &assessment);
    assessment.unjudged = find_unjudged(blueprint, &assessment);
    assessment
}

/// All scenarios without their second failures, which have no targets. The results cover the known dependencies, so
/// that a comparison of two revisions still sees what a change does to those.
pub(super) fn first_failures(plan: &Plan<'_>, today: Option<&str>) -> Assessment {
    with_plan(plan.blueprint, plan, |system| {
        collect_scenarios(
            system,
            ALL.iter()
                .map(|failure| assess_scenario(system, failure, FaultDepth::First, today, &UnreadWaits::new()))
                .collect(),
        )
    })
}

fn assess_scenario(
    system: &System<'_>,
    failure: &FailureScenario,
    depth: FaultDepth,
    today: Option<&str>,
    unread: &UnreadWaits,
) -> model::Scenario {
    // Only the loss of a place can take an unknown dependency too. The other faults strike one known item.
    let takes_place = matches!(
        failure.targets,
        Scenario::NodeLoss | Scenario::ZoneLoss | Scenario::RegionLoss
    );
    let none = UnreadWaits::new();
    let unread = if takes_place { unread } else { &none };
    let cases = (failure.cases)(system);
    let risks = today
        .map(|today| ScenarioRisks::new(system.blueprint, failure.id, today))
        .unwrap_or_default();
    let [first, second] = [false, true].map(|is_second| {
        let cases = cases
            .iter()
            .filter(|case| case.is_second == is_second && (depth == FaultDepth::Second || !is_second));
        cases
            .flat_map(|case| rows_with_risks(system, failure.targets, case, &risks, unread))
            .collect()
    });
    model::Scenario {
        id: failure.id,
        title: failure.title,
        targets: failure.targets.name(),
        rows: first,
        second,
    }
}

fn collect_scenarios(system: &System<'_>, scenarios: Vec<model::Scenario>) -> Assessment {
    let blueprint = system.blueprint;
    let stores = system
        .postgres()
        .map(|part| part.item)
        .chain(system.redis().map(|part| part.item));
    let stores = stores.chain(system.brokers().map(|part| part.item));
    let stores = stores.chain(system.storage().map(|part| part.item));
    let stores = stores.chain(system.standalone_stores().map(|part| part.item));
    let services = blueprint.services.iter().chain(&blueprint.jobs);
    Assessment {
        schema: SCHEMA,
        unread: blueprint
            .spec
            .assessment
            .iter()
            .flat_map(|own| &own.unread)
            .cloned()
            .collect(),
        availability: Vec::new(),
        unjudged: Vec::new(),
        unread_references: find_unread_references(blueprint, system.call_graph()),
        uncalled_stores: find_uncalled_stores(blueprint),
        pending_migrations: pending_migrations(blueprint),
        state: None,
        system: blueprint.name.clone(),
        environment: blueprint.environment.clone(),
        items: stores
            .chain(services.map(|service| ItemRef::Service(&service.name).to_string()))
            .collect(),
        scenarios: scenarios
            .into_iter()
            .filter(|scenario| !scenario.rows.is_empty())
            .collect(),
    }
}

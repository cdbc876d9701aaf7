//! The cases of the scenarios for the losses that `--lose` names.

use std::collections::BTreeSet;

use super::case::FaultCase;
use super::limits::require_limits;
use super::lost_replicas::Hit;
use super::system::System;
use super::{place, region, reserve, site};
use crate::assess::state::{Aftermath, Damage, Load, Loss};
use crate::blueprint::raw::Scenario;
use crate::blueprint::{ItemRef, Region, Service};
use crate::plan::pod_profile::PodProfile;

/// The effect of the losses on one region.
pub(crate) struct ChosenCase<'a> {
    pub region: &'a Region,
    pub scenario: Scenario,
    pub case: FaultCase,
    /// Whether nothing is left of the region, so that no placement can do better than the worst one.
    pub is_total: bool,
}

/// The loss of some zones or nodes of a region. A region without clients has no outage.
fn partial_cases(system: &System<'_>, aftermath: &Aftermath<'_>, damage: Damage<'_>) -> Vec<(Scenario, FaultCase)> {
    let region = damage.region;
    let (zones, others): (Vec<&str>, Vec<&str>) = region
        .spec
        .zones
        .iter()
        .map(String::as_str)
        .partition(|zone| damage.is_zone_lost(zone));
    let nodes = others.iter().map(|zone| damage.lost_nodes(zone) as usize).sum();
    let hits = [
        (zones.len(), Scenario::ZoneLoss, Hit::Zones(&zones), zones.join(" and ")),
        (
            nodes,
            Scenario::NodeLoss,
            Hit::Nodes(nodes),
            format!("{nodes} of its nodes"),
        ),
    ];
    let has_clients = region.is_primary() || place::serves_clients(system, region);
    let runs_elsewhere = |service: &&Service| {
        let profile = PodProfile::new(system.blueprint, service, region);
        let mut occupied = region.spec.zones.iter().filter(|zone| profile.may_occupy(region, zone));
        // The effect of a lost zone on known places is exact, and covers volumes that lie apart from the pods.
        (profile.places.is_none() || zones.is_empty())
            && occupied.all(|zone| !damage.is_zone_lost(zone) && damage.lost_nodes(zone) == 0)
    };
    let pinned = system
        .blueprint
        .services
        .iter()
        .chain(&system.blueprint.jobs)
        .filter(runs_elsewhere);
    let pinned = pinned.map(|service| ItemRef::Service(&service.name).to_string());
    let is_intact = |zone: &str| !damage.is_zone_lost(zone) && damage.lost_nodes(zone) == 0;
    let elsewhere = system
        .standalone_stores()
        .filter(|store| nodes > 0 && store.runs_only_in(is_intact));
    let spared: BTreeSet<String> = pinned
        .chain(elsewhere.map(|store| store.item))
        .chain(aftermath.spared_stores(region))
        .collect();
    let mut cases = Vec::new();
    for (count, scenario, hit, what) in hits.into_iter().filter(|(count, ..)| *count > 0 && has_clients) {
        let effects = place::hit_effects(system, region, hit)
            .into_iter()
            .filter(|(item, _)| !spared.contains(item));
        let mut case = FaultCase::new(format!("{} loses {what}", region.name), effects).in_region(region);
        case.is_second = count > 1;
        if scenario == Scenario::ZoneLoss {
            site::lose_site_backups(system, &mut case, region);
        }
        require_limits(system, &mut case, region, &[damage.losses.to_vec()], Load::BASE);
        cases.push((scenario, case));
    }
    cases
}

pub(crate) fn chosen_cases<'a>(system: &System<'a>, aftermath: &Aftermath<'_>, losses: &[Loss]) -> Vec<ChosenCase<'a>> {
    let regions = &system.blueprint.regions;
    let is_total = |region: &Region| Damage { region, losses }.is_total();
    let is_named = |region: &Region| losses.contains(&Loss::Region(region.name.clone()));
    if regions.len() > 1 && regions.iter().all(is_total) {
        let region = system.blueprint.primary();
        let case = reserve::all_regions_case(system);
        return vec![ChosenCase {
            region,
            scenario: Scenario::AllRegionsLoss,
            case,
            is_total: true,
        }];
    }
    let loses_survivor = |region: &Region| {
        let survivor = || (system.recovery)(&region.name).survivor;
        region.is_primary()
            && survivor()
                .and_then(|name| system.blueprint.region(&name))
                .is_some_and(is_total)
    };
    let mut all = Vec::new();
    for region in regions {
        let is_total = is_total(region);
        let cases = if is_total && loses_survivor(region) {
            Vec::from_iter(region::survivor_lost(system).map(|case| (Scenario::RegionLoss, case)))
        } else if is_named(region) {
            vec![(Scenario::RegionLoss, region::region_case(system, region))]
        } else if is_total && regions.len() > 1 {
            let mut case = FaultCase::new("every zone is lost", region::only_zone_effects(system, region));
            site::lose_site_backups(system, &mut case, region);
            let scenario = if region.spec.zones.len() > 1 {
                Scenario::RegionLoss
            } else {
                Scenario::ZoneLoss
            };
            vec![(scenario, case.with_subject(&region.name))]
        } else {
            partial_cases(system, aftermath, Damage { region, losses })
        };
        all.extend(cases.into_iter().map(|(scenario, case)| ChosenCase {
            region,
            scenario,
            case,
            is_total,
        }));
    }
    // No target covers several faults at once.
    if all.len() > 1 {
        all.iter_mut().for_each(|chosen| chosen.case.is_second = true);
    }
    all
}

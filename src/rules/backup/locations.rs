//! Shared helpers for rules on the regions of buckets, sources and data.

use crate::blueprint::Region;
use crate::blueprint::raw::Scenario;
use crate::blueprint::residency::ResidencyViolation;
use crate::blueprint::storage::CopyLocation;
use crate::plan::targets::{self, Item, ObjectiveKind};
use crate::rules::prelude::*;

/// Whether an item, or the system, must outlive a region: there is another region, or a target names that loss.
pub(crate) fn must_survive(blueprint: &Blueprint, item: Option<&str>) -> bool {
    let item = item
        .and_then(|item| Item::from_reference(blueprint, item))
        .unwrap_or_else(Item::system);
    let is_named = |objective| targets::explicit_target(blueprint, &item, objective, Scenario::RegionLoss).is_some();
    blueprint.regions.len() + blueprint.spec.reserve_regions.len() > 1
        || is_named(ObjectiveKind::Rto)
        || is_named(ObjectiveKind::Rpo)
}

/// The running region in which all these copies certainly lie.
pub(crate) fn sole_region<'a>(blueprint: &'a Blueprint, places: &[CopyLocation<'_>]) -> Option<&'a Region> {
    blueprint
        .regions
        .iter()
        .find(|region| places.iter().all(|place| place.is_in(region)))
}

/// A finding at a copy that may miss its residency.
pub(crate) fn residency_finding(rule: &Rule, found: &ResidencyViolation<'_>, title: String) -> Diagnostic {
    let at = found.location.at.clone();
    let place = match at.parent().filter(|_| found.location.region.is_none()) {
        Some(destination) => Place::Key(destination),
        None if at.steps().len() == 2 => Place::Key(at),
        None => Place::Value(at),
    };
    let named: Vec<String> = found.items.iter().take(3).map(|item| format!("`{item}`")).collect();
    let more = (found.items.len() > 3).then(|| format!(" and {} more", found.items.len() - 3));
    rule.finding(place, title)
        .also(Place::Value(found.declared_at.clone()), "the allowed regions")
        .because(format!(
            "it gets the data of {}{}",
            named.join(", "),
            more.unwrap_or_default()
        ))
}

//! Several regions could take over from a region, and the blueprint does not say which one.
//!
//! # What it finds
//! A region is primary or has its own clients, at least two other regions could take over from it equally well, and its
//! `failoverTo` does not decide between them. hagen then prefers the primary region, and otherwise the first by name.
//! The same applies to several reserve regions.
//!
//! # Why it matters
//! A name says nothing about distance or size. A region that you add later can become the failover region only because
//! its name comes earlier in the alphabet.
//!
//! # Example
//! ```yaml
//! regions:
//!   us-east-1: {role: primary}
//!   eu-west-1: {role: secondary}
//!   ap-southeast-2: {role: secondary}
//! ```
//!
//! # Fix
//! List the regions that take over, in order: `failoverTo: [eu-west-1, ap-southeast-2]`.
//!
//! # Source
//! X-DN-4.

use crate::blueprint::Region;
use crate::blueprint::dns::Record;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "TG103",
    name: "failover-region-is-not-named",
    group: Group::Targets,
    level: Level::Info,
    security: false,
    fields: &["regions.*.failoverTo"],
    check: Check::Blueprint(find_unnamed_failover_regions),
};

fn find_unnamed_failover_regions(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let records = blueprint.dns_records();
    for region in &blueprint.regions {
        if !region.is_primary() && !records.iter().any(|record| fails_over_from(record, region)) {
            continue;
        }
        let running = blueprint.failover_order().undecided(region);
        let mut candidates: Vec<&str> = running.iter().map(|other| other.name.as_str()).collect();
        if blueprint.regions.len() == 1 {
            candidates = undecided_reserves(blueprint, region);
        }
        findings.extend(unnamed_region_finding(blueprint, region, &candidates));
    }
}

fn fails_over_from(record: &Record<'_>, region: &Region) -> bool {
    let mut orders = record.answers.iter().map(|answer| answer.order.as_slice());
    orders.any(|order| matches!(order, [first, _, ..] if first.name == region.name))
}

/// All reserve regions by name, unless the region lists one of them.
fn undecided_reserves<'a>(blueprint: &'a Blueprint, region: &Region) -> Vec<&'a str> {
    let reserves = &blueprint.spec.reserve_regions;
    let listed = blueprint.spec.failover_to(&region.name);
    if listed.iter().any(|name| reserves.contains_key(name)) {
        return Vec::new();
    }
    reserves.keys().map(String::as_str).collect()
}

fn unnamed_region_finding(blueprint: &Blueprint, region: &Region, candidates: &[&str]) -> Option<Diagnostic> {
    let (chosen, others) = candidates.split_first().filter(|(_, others)| !others.is_empty())?;
    let why = if blueprint.primary().name == *chosen {
        "it is the primary region"
    } else {
        "its name comes first"
    };
    // Entries that cannot serve today keep their place, for the day on which they can.
    let listed = blueprint.spec.failover_to(&region.name).iter().map(String::as_str);
    let order: Vec<&str> = listed.chain(candidates.iter().copied()).collect();
    Some(
        RULE.finding(
            Place::Key(path!["regions", region.name]),
            format!("{chosen} takes over from {}, because {why}", region.name),
        )
        .label("`failoverTo` names no region that can take over")
        .because(format!("{} could take over as well (X-DN-4)", others.join(" and ")))
        .fix(format!(
            "set `failoverTo: [{}]` in this region, in the order that you want",
            order.join(", ")
        )),
    )
}

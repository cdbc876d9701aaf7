//! Takes the regions with `lost: true` out of a blueprint, with everything that refers to them.

use std::collections::BTreeMap;

use crate::blueprint::raw;
use crate::diagnostics::{Diagnostic, Place};
use crate::path;

fn is_primary(region: &raw::Region) -> bool {
    region.role == raw::RegionRole::Primary
}

/// The problem of a blueprint in which a region is lost and no other is primary. hagen never chooses the next primary.
pub(super) fn check_surviving_primary(spec: &raw::Blueprint) -> Option<Diagnostic> {
    let (name, _) = spec.regions.iter().find(|(_, region)| region.lost)?;
    spec.regions
        .values()
        .all(|region| region.lost || !is_primary(region))
        .then(|| {
            Diagnostic::error(
                "BP020",
                Place::Value(path!["regions", name, "lost"]),
                "no surviving region is primary",
            )
            .rests_on(path!["regions"])
            .because("the role of a lost region no longer counts")
            .fix("set `role: primary` in the region that takes over; `hagen recover plan` writes the whole overlay")
        })
}

/// Counts the hosts of the largest region while the lost ones are still there, so that a loss changes no parameter.
fn count_hosts(spec: &mut raw::Blueprint) {
    for cluster in spec.postgres.values_mut() {
        let Some(cross) = &mut cluster.cross_region else {
            continue;
        };
        let host_count = |region: &raw::Region| {
            cluster
                .hosts
                .values()
                .filter(|host| region.zones.contains(&host.zone))
                .count()
        };
        cross.most_hosts = spec.regions.values().map(host_count).fold(cross.most_hosts, usize::max);
    }
}

/// Gives the locations of each lost region to the first serving region in its `failoverTo`, or else to the primary.
fn move_locations(spec: &mut raw::Blueprint, lost: &BTreeMap<String, raw::Region>, primary: &str) {
    for region in lost.values() {
        let Some(geo) = &region.geo else { continue };
        let mut listed = region.failover_to.iter();
        let heir = listed.find(|other| spec.regions.get(*other).is_some_and(raw::Region::can_serve));
        if let Some(heir) = spec.regions.get_mut(heir.map_or(primary, String::as_str)) {
            heir.geo.get_or_insert_default().add_locations(geo);
        }
    }
}

/// Moves the lost regions to `lost_regions`. A `crossRegion` stays even without copies, because member names depend on
/// it.
pub(super) fn remove_lost_regions(spec: &mut raw::Blueprint) {
    count_hosts(spec);
    let (lost, living): (BTreeMap<_, _>, _) = std::mem::take(&mut spec.regions)
        .into_iter()
        .partition(|(_, region)| region.lost);
    spec.regions = living;
    let primary = spec.regions.iter().find(|(_, region)| is_primary(region));
    let Some((name, _)) = primary.filter(|_| !lost.is_empty()) else {
        return;
    };
    let primary = name.clone();
    move_locations(spec, &lost, &primary);
    let has =
        |regions: &BTreeMap<String, raw::Region>, zone: &String| regions.values().any(|item| item.zones.contains(zone));
    // A host without a zone is in the former primary region.
    let lives = |zone: Option<&String>| match zone {
        Some(zone) => !has(&lost, zone) || has(&spec.regions, zone),
        None => !lost.values().any(is_primary),
    };
    for cluster in spec.postgres.values_mut() {
        cluster.hosts.retain(|_, host| lives(Some(&host.zone)));
        cluster.consensus.hosts.retain(|_, host| lives(host.zone.as_ref()));
        cluster.router.hosts.retain(|_, host| lives(host.zone.as_ref()));
        if let Some(raw::VirtualAddress::ByRegion(all)) = &mut cluster.router.virtual_address {
            all.retain(|region, _| !lost.contains_key(region));
        }
        if let Some(cross) = &mut cluster.cross_region {
            let copies = cross.to.len();
            cross
                .to
                .retain(|region| !lost.contains_key(region) && *region != primary);
            cross.lost_copies = copies - cross.to.len();
            cross.endpoints.retain(|region, _| !lost.contains_key(region));
            cross.pool_endpoints.retain(|region, _| !lost.contains_key(region));
        }
    }
    for cluster in spec.redis.values_mut() {
        cluster.hosts.retain(|_, host| lives(Some(&host.zone)));
        if let Some(sentinel) = &mut cluster.sentinel {
            sentinel.hosts.retain(|_, host| lives(Some(&host.zone)));
        }
        if let Some(regions) = &mut cluster.regions {
            regions.retain(|region| !lost.contains_key(region));
        }
        if let Some(cross) = &mut cluster.cross_region {
            let copies = cross.to.len();
            cross
                .to
                .retain(|region| !lost.contains_key(region) && *region != primary);
            cross.lost_copies = copies - cross.to.len();
            cross.endpoints.retain(|region, _| !lost.contains_key(region));
        }
    }
    let instances = spec.postgres.values_mut().map(|item| &mut item.instance);
    for instance in instances
        .chain(spec.redis.values_mut().map(|item| &mut item.instance))
        .flatten()
    {
        instance.ids.retain(|region, _| !lost.contains_key(region));
    }
    for broker in spec.brokers.values_mut() {
        broker.endpoints.retain(|region, _| !lost.contains_key(region));
    }
    if let Some(monitoring) = &mut spec.monitoring {
        monitoring
            .prometheus
            .endpoints
            .retain(|region, _| !lost.contains_key(region));
    }
    spec.lost_regions = lost;
}

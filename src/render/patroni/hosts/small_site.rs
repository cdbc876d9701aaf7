//! The README section for a cluster whose etcd runs on fewer than three machines.

use std::collections::BTreeSet;

use serde::Serialize;

use super::site::PatroniHostSite;
use crate::blueprint::raw::Replication;

/// A region whose etcd does not survive the loss of every machine.
#[derive(Serialize)]
pub(crate) struct SmallSite {
    /// On how many machines etcd runs.
    machines: usize,
    /// The number of etcd members.
    voters: usize,
    /// The number of PostgreSQL members.
    members: usize,
    failsafe: bool,
    strict: bool,
    /// The `consensus.hosts` entries that would fix it.
    entries: Vec<String>,
    /// Whether the blueprint has that list already, so that the entries are added to it.
    has_list: bool,
}

/// The facts of a region with etcd on one or two machines.
pub(crate) fn small_site(site: &PatroniHostSite<'_>) -> Option<SmallSite> {
    let cluster = site.cluster;
    let spec = &site.cluster.spec;
    let used: BTreeSet<&String> = site.etcd.iter().map(|member| &member.address).collect();
    if used.is_empty() || used.len() > 2 {
        return None;
    }
    let entry = |name: &str, address: &str, zone: &str| format!("{name}: {{address: \"{address}\", zone: {zone}}}");
    let has_list = !spec.consensus.hosts.is_empty();
    // The list replaces the default in all regions, so a new one must name the hosts of all.
    let members = if has_list {
        site.members
            .iter()
            .filter(|member| !used.contains(&member.address))
            .take(3 - used.len())
            .cloned()
            .collect()
    } else {
        site.blueprint
            .regions
            .iter()
            .flat_map(|region| cluster.members(region))
            .collect::<Vec<_>>()
    };
    let mut entries: Vec<String> = members
        .iter()
        .map(|it| entry(&it.name, &it.address, &it.zone))
        .collect();
    let mut zones: Vec<&String> = site.etcd.iter().filter_map(|member| member.zone.as_ref()).collect();
    zones.extend(members.iter().map(|member| &member.zone));
    let mut free = site.region.spec.zones.iter().filter(|zone| !zones.contains(zone));
    for number in used.len() + if has_list { members.len() } else { 0 }..3 {
        let name = format!("{}-etcd-{}", site.region.name, number + 1);
        entries.push(entry(&name, "ADDRESS", free.next().map_or("ZONE", String::as_str)));
    }
    Some(SmallSite {
        machines: used.len(),
        voters: site.etcd.len(),
        members: site.members.len(),
        failsafe: spec.failover.failsafe,
        strict: spec.replication() == Replication::SynchronousStrict,
        entries,
        has_list,
    })
}

//! Whether the services still serve: each needs a pod of its own and everything that it calls.

use std::collections::BTreeMap;

use super::model::{Serving, Survival};
use super::site::{DamagedRegion, expected_pods};
use super::stores;
use crate::assess::callers::CallGraph;
use crate::blueprint::raw::ReadFrom;
use crate::blueprint::{ItemRef, Need, NeedTarget, Postgres, Region};
use crate::plan::{Kind, Plan, calls};

/// The items of one region, by name.
pub(super) type ServingByName = BTreeMap<String, Serving>;

/// The data stores, proxies and services of a region that is not lost, each as if all that it calls were there.
pub(super) fn own_states(site: &DamagedRegion<'_>) -> ServingByName {
    let mut all = stores::store_states(site);
    for (workload, scheduling) in site
        .workload_outcomes()
        .filter(|(it, _)| matches!(it.component.id.kind, Kind::Service | Kind::Proxy))
    {
        let name = workload.component.origin.to_string();
        let loses_all = workload.profile.places.is_some() && scheduling.left.most == 0;
        let outcome = match Survival::from_count(expected_pods(&site.schedule, workload, scheduling), 1) {
            // The placement is known, so only a need of the replacements is in doubt.
            Survival::MayFail if loses_all => Survival::Unknown,
            outcome => outcome,
        };
        let mut because = scheduling.running.describe_running(workload.pods, "pod");
        if outcome != Survival::Holds {
            let why = match site.schedule.nodes {
                None => "is not set, so the replacements may not fit",
                Some(_) if scheduling.evictable => "has too little room, and pods of a higher tier go first",
                Some(_) => "has too little room",
            };
            let why = site
                .shortage_reason(workload, scheduling)
                .unwrap_or(format!("{} {why}", site.nodes_field()));
            because = if loses_all { why } else { format!("{because}: {why}") };
        } else if loses_all {
            "it loses every pod, and Kubernetes then starts new ones".clone_into(&mut because);
        } else if scheduling.left.least == 0 {
            "it may lose every pod, and Kubernetes then starts new ones".clone_into(&mut because);
        }
        all.push(Serving::new(name, outcome, because));
    }
    let elsewhere = site
        .blueprint
        .services
        .iter()
        .filter(|service| !service.on_kubernetes());
    all.extend(elsewhere.map(|service| Serving::placed_by_others(ItemRef::Service(&service.name).to_string())));
    let mut items: ServingByName = all.into_iter().map(|item| (item.name.clone(), item)).collect();
    for service in &site.blueprint.services {
        let needs = service.needs.iter().filter(|need| need.spec.fallback.is_none());
        let link = needs.filter_map(|need| weakest_link(site, &items, need)).max();
        if let Some((outcome, what)) = link.filter(|(outcome, _)| *outcome > Survival::Holds)
            && let Some(item) = items.get_mut(&ItemRef::Service(&service.name).to_string())
        {
            item.degrade_to(outcome, format!("it needs {what}"));
        }
    }
    items
}

/// Passes each failure on to the callers. Those of PostgreSQL need the `writers`, wherever they run.
pub(super) fn spread_to_callers(
    site: &DamagedRegion<'_>,
    graph: &CallGraph,
    writers: &ServingByName,
    items: &mut ServingByName,
) {
    let failure = |(node, name): (usize, &String)| {
        let outcome = match ItemRef::parse(name) {
            Some(ItemRef::Postgres(_)) => writers.get(name)?.outcome,
            Some(_) => items.get(name)?.outcome,
            // A switch is off until people act.
            None => Survival::Fails,
        };
        Some((node, outcome))
    };
    let failures: Vec<_> = graph.names().iter().enumerate().filter_map(failure).collect();
    for (name, reached) in graph
        .names()
        .iter()
        .zip(graph.spread(&failures, Some((site.blueprint, site.plan.region))))
    {
        if let Some((item, reached)) = items.get_mut(name).zip(reached)
            && let Some(dependency) = reached.dependency
        {
            item.degrade_to(reached.severity, format!("it needs {}", graph.names()[dependency]));
        }
    }
}

/// Whether a connection to PostgreSQL ends at the copy in its own region, not at the writer.
pub(crate) fn reads_copy(site: &DamagedRegion<'_>, need: &Need) -> bool {
    let region = site.plan.region;
    let has_copy = || {
        site.blueprint
            .postgres(&need.name)
            .is_some_and(|cluster| cluster.role(region).is_some())
    };
    !region.is_primary() && need.spec.read == Some(ReadFrom::Local) && has_copy()
}

/// The weakest of the parts that a call passes in its own region: the mesh, a pool, a copy for reads.
fn weakest_link(site: &DamagedRegion<'_>, items: &ServingByName, need: &Need) -> Option<(Survival, String)> {
    let here = |name: &str| Some((items.get(name)?.outcome, name.to_owned()));
    if need.target != NeedTarget::Postgres {
        return here("edge.mesh").filter(|_| need.target == NeedTarget::Service);
    }
    let copy = here(&need.reference).filter(|_| reads_copy(site, need));
    // Only a pool on Kubernetes leads to another region.
    let leads = site.plan.region.is_primary()
        || copy.is_some()
        || site.blueprint.postgres(&need.name).is_some_and(Postgres::on_kubernetes);
    let pools = site
        .tally(Kind::Pool, &need.name)
        .filter(|_| leads && calls::through_pool(site.blueprint, need));
    copy.max(pools.map(|pools| {
        (
            Survival::from_count(pools.running, 1),
            format!("{}.pool", need.reference),
        )
    }))
}

/// The records that go on sending clients to a lost region.
pub(super) fn stuck_records(plan: &Plan<'_>, lost: &Region, left: &[&DamagedRegion<'_>]) -> ServingByName {
    let mut all = ServingByName::new();
    for record in &plan.records {
        let mut answers = record
            .answers
            .iter()
            .filter(|entry| entry.order.first().is_some_and(|entry| entry.name == lost.name));
        let stuck = answers.find_map(|answer| {
            match answer
                .order
                .iter()
                .position(|next| left.iter().any(|site| site.name() == next.name))
            {
                None => Some("none of its failover regions is left"),
                Some(at) => (0..at)
                    .any(|at| record.is_gated(&answer.order, at))
                    .then_some("its failover is gated, so people must start it"),
            }
        });
        if let Some(because) = stuck {
            let name = format!("dns.records.{}", record.label);
            all.insert(name.clone(), Serving::new(name, Survival::Fails, because));
        }
    }
    all
}

//! All regions after some losses.

use std::collections::BTreeMap;

use super::limits::capacity_limits;
use super::model::{Limit, RegionState, Serving, State, Survival};
use super::question::{Damage, Load, Loss};
use super::serving::{ServingByName, own_states, propagate_to_clients, stuck_records};
use super::site::DamagedRegion;
use crate::assess::callers::CallGraph;
use crate::blueprint::{ItemRef, Postgres, Region};
use crate::plan::Plan;

pub(crate) struct Aftermath<'a> {
    plan: &'a Plan<'a>,
    losses: &'a [Loss],
    /// The primary region is the first.
    sites: Vec<DamagedRegion<'a>>,
}

impl<'a> Aftermath<'a> {
    pub(crate) fn new(plan: &'a Plan<'a>, losses: &'a [Loss]) -> Self {
        let sites = plan
            .regions
            .iter()
            .map(|region| DamagedRegion::new(plan.blueprint, region, losses))
            .collect();
        Self { plan, losses, sites }
    }

    fn remaining_sites(&self) -> Vec<&DamagedRegion<'a>> {
        self.sites.iter().filter(|site| !site.damage.is_total()).collect()
    }

    /// The stores that have pods or hosts in a region, and surely keep all of them.
    pub(crate) fn spared_stores(&self, region: &Region) -> Vec<String> {
        let sites = self
            .remaining_sites()
            .into_iter()
            .filter(|site| site.name() == region.name);
        let parts: Vec<_> = sites.flat_map(|site| site.replica_counts(Load::BASE)).collect();
        let is_spared = |store: &String| {
            let owns = |name: &str| {
                name.strip_prefix(store)
                    .is_some_and(|it| it.is_empty() || it.starts_with(['.', ' ']))
            };
            let mut own = parts.iter().filter(|part| owns(&part.name)).peekable();
            own.peek().is_some() && own.all(|part| part.left.least.min(part.running.least) == part.before.least)
        };
        let blueprint = self.plan.blueprint;
        // Intact instances of a new cluster do not show that its source is spared.
        let clusters = blueprint.clusters_in_use().filter(|cluster| cluster.is_self_hosted());
        let clusters = clusters.filter(|cluster| !self.may_hit_observed_pods(cluster, region));
        let clusters = clusters.map(|cluster| ItemRef::Postgres(&cluster.name));
        let stores = clusters.chain(blueprint.redis.iter().map(|store| ItemRef::Redis(&store.name)));
        stores.map(|store| store.to_string()).filter(is_spared).collect()
    }

    /// The plan knows neither the user's own Poolers nor the operator, so its counts cannot show that they are spared.
    fn may_hit_observed_pods(&self, cluster: &Postgres, region: &Region) -> bool {
        let merged = self.plan.blueprint.merged_cluster(cluster);
        let damage = Damage {
            region,
            losses: self.losses,
        };
        let is_intact = |zone: &str| !damage.is_zone_lost(zone) && damage.lost_nodes(zone) == 0;
        merged.is_assessed_as_declared() && !merged.declared_instances(region).runs_only_in(is_intact)
    }

    fn limits(&self, load: Load) -> Vec<Limit> {
        let intact = capacity_limits(&Self::new(self.plan, &[]).remaining_sites(), load);
        let before: BTreeMap<_, _> = intact
            .into_iter()
            .map(|it| ((it.name, it.region), it.outcome))
            .collect();
        let mut limits = capacity_limits(&self.remaining_sites(), load);
        for limit in &mut limits {
            limit.before = before
                .get(&(limit.name.clone(), limit.region.clone()))
                .copied()
                .unwrap_or(Survival::Holds);
        }
        limits
    }

    /// The state under a load. `judged` has the outcomes that follow from the scenarios' effects, with their regions.
    pub(crate) fn to_state(&self, graph: &CallGraph, load: Option<Load>, judged: &[(&Region, Serving)]) -> State {
        let left = self.remaining_sites();
        let factor = load.unwrap_or(Load::BASE);
        let items_of = |site: &DamagedRegion<'_>| {
            let lost = site.damage.is_total();
            let mut items = if lost {
                stuck_records(self.plan, site.plan.region, &left)
            } else {
                own_states(site)
            };
            for (_, item) in judged.iter().filter(|(region, _)| region.name == site.name()) {
                let known = items.entry(item.name.clone()).or_insert_with(|| item.clone());
                known.degrade_to(item.outcome, &item.because);
                known.interruption = known.interruption.max(item.interruption);
            }
            items.retain(|_, item| !lost || item.outcome > Survival::Holds);
            items
        };
        let writers: ServingByName = self.sites.first().map(items_of).unwrap_or_default();
        let region = |site: &DamagedRegion<'_>| {
            let name = site.name().to_owned();
            let lost = site.damage.is_total();
            let mut items = items_of(site);
            let mut parts = Vec::new();
            let mut unplaced = None;
            if !lost {
                propagate_to_clients(site, graph, &writers, &mut items);
                parts = site.replica_counts(factor);
                unplaced = site.unplaced_pods();
            }
            let damaged = lost || parts.iter().any(|part| part.left.least < part.before.least);
            RegionState {
                name,
                lost,
                damaged,
                parts,
                unplaced,
                items: items.into_values().collect(),
            }
        };
        State {
            lost: self.losses.iter().map(Loss::to_string).collect(),
            load: load.map(|load| load.to_string()),
            regions: self.sites.iter().map(region).collect(),
            limits: self.limits(factor),
        }
    }
}

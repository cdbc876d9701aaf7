//! What the counts of `--lose` and `--load` mean for the scenarios: the limits that break and the items that stop.

use std::collections::BTreeMap;

use super::limits::{Scaling, connection_limit, node_limits, packing_limit, pool_limit, pooled_services};
use super::model::{Limit, Survival};
use super::question::{Damage, Load, Loss};
use super::serving::own_states;
use super::site::DamagedRegion;
use crate::assess::requirement::RecoveryResource::Capacity;
use crate::assess::requirement::Requirement;
use crate::blueprint::budget::{Budget, Share};
use crate::blueprint::{Blueprint, ItemRef, Postgres, Region, Service};
use crate::document::Path;
use crate::path;
use crate::plan::{Kind, Plan};

/// The worst over some choices of losses.
#[derive(Default)]
pub(crate) struct Shortfalls {
    /// Each limit that does not hold, by name, with the items that depend on it.
    pub limits: BTreeMap<String, (Requirement, Vec<String>)>,
    /// The items that stop under every placement, with the reason.
    pub stopped: BTreeMap<String, String>,
}

fn service_items<'a>(services: impl Iterator<Item = &'a Service>) -> Vec<String> {
    services
        .map(|service| ItemRef::Service(&service.name).to_string())
        .collect()
}

/// Whether a loss can break a limit at the declared load. If not, the scenarios need no plan.
pub(crate) fn may_fall_short(blueprint: &Blueprint, region: &Region) -> bool {
    let is_tight = |cluster: &Postgres| {
        Budget::of(&blueprint.regions, cluster, &blueprint.services).is_none_or(|budget| {
            let pooled: u64 = budget.pooled.iter().filter_map(Share::all).sum();
            // The pods of another region may have no way to a pool. Only the plan tells, so all of them count here.
            let bypassing = if blueprint.regions.len() > 1 { pooled } else { 0 };
            budget.wanted() + bypassing > budget.most || pooled > cluster.spec.pool.clients.into()
        })
    };
    region.spec.nodes.is_some() || blueprint.postgres.iter().any(is_tight)
}

impl Shortfalls {
    /// For the clients of one region. Above the declared load, its services get the pods that they need.
    pub(crate) fn new(plan: &Plan<'_>, region: &Region, choices: &[Vec<Loss>], load: Load) -> Self {
        let blueprint = plan.blueprint;
        let intact: Vec<_> = plan
            .regions
            .iter()
            .map(|region| DamagedRegion::new(blueprint, region, &[]))
            .collect();
        let scaling = if load == Load::BASE {
            Scaling::AsWritten
        } else {
            Scaling::Raised
        };
        let mut all = Self::default();
        for losses in choices {
            let left = intact.iter().filter(|site| {
                !Damage {
                    region: site.plan.region,
                    losses,
                }
                .is_total()
            });
            let Some(own) = left.clone().find(|site| site.name() == region.name) else {
                continue;
            };
            let site = DamagedRegion::new(blueprint, own.plan, losses);
            let sites: Vec<_> = left
                .map(|other| if other.name() == region.name { &site } else { other })
                .collect();
            all.add_connections(&site, &sites, load, scaling);
            if region.spec.nodes.is_some() {
                all.add_nodes(&site, load, scaling);
                let stopped = own_states(&site)
                    .into_values()
                    .filter(|item| item.outcome == Survival::Fails);
                all.stopped.extend(stopped.map(|item| (item.name, item.because)));
            }
        }
        all
    }

    fn add(&mut self, limit: &Limit, need: Option<Requirement>, items: impl FnOnce() -> Vec<String>) {
        let known = self.limits.get(&limit.name).map(|(known, _)| known.status);
        if let Some(need) = need.filter(|need| Some(need.status) > known) {
            self.limits.insert(limit.name.clone(), (need, items()));
        }
    }

    fn add_connections(&mut self, site: &DamagedRegion<'_>, all: &[&DamagedRegion<'_>], load: Load, scaling: Scaling) {
        for cluster in site.blueprint.clusters_in_use() {
            let at = path!["postgres", cluster.name];
            let pools = pool_limit(site, all, cluster, load, scaling);
            // Without any pool, the cluster itself is down, and its recovery brings one back.
            if let Some(limit) = pools.filter(|limit| limit.available.least > Some(0)) {
                let need = limit_requirement(&limit, &at.key("pool").key("clients"), "lower `poolSize`");
                self.add(&limit, need, || {
                    service_items(pooled_services(site, all, cluster).into_iter())
                });
            }
            let limit = connection_limit(all, cluster, load, scaling);
            let field = at.key("parameters").key("max_connections");
            self.add(&limit, limit_requirement(&limit, &field, "shrink the pools"), || {
                vec![at.to_string()]
            });
        }
    }

    fn add_nodes(&mut self, site: &DamagedRegion<'_>, load: Load, scaling: Scaling) {
        let at = path!["regions", site.name(), "nodes"];
        let lacks_pods = |service: &&Service| {
            site.tally(Kind::Service, &service.name)
                .is_some_and(|pods| match service.spec.load {
                    // At the declared load, the service's own effect counts the pods that it needs.
                    Some(_) if scaling == Scaling::AsWritten => false,
                    Some(own) => {
                        let carried = u128::from(pods.running.least) * u128::from(own.per_pod.per_minute());
                        u128::from(load.0) * u128::from(own.base.per_minute()) > carried * u128::from(Load::BASE.0)
                    }
                    None => scaling == Scaling::Raised || pods.running.least < pods.before,
                })
        };
        for service in site.blueprint.services.iter().filter(|_| scaling == Scaling::Raised) {
            if let Some(limit) = packing_limit(site, service, load, scaling) {
                let need = limit_requirement(&limit, &at, "lower the requests");
                self.add(&limit, need, || service_items(std::iter::once(service)));
            }
        }
        for limit in node_limits(site, load, scaling).filter(|limit| limit.outcome == Survival::Fails) {
            let need = if scaling == Scaling::Raised || site.schedule.overfull {
                limit_requirement(&limit, &at, "lower the requests")
            } else {
                Some(Capacity.assumed(&at, "some pods cannot be scheduled, but the others carry the load"))
            };
            self.add(&limit, need, || {
                service_items(site.blueprint.services.iter().filter(lacks_pods))
            });
        }
    }
}

fn limit_requirement(limit: &Limit, at: &Path, other_fix: &str) -> Option<Requirement> {
    let name = &limit.name;
    match limit.outcome {
        Survival::Holds | Survival::Unknown => None,
        Survival::MayFail => Some(Capacity.assumed(at, format!("the limit on the {name} is not exceeded"))),
        Survival::Fails => {
            let [needed, has] = [&limit.needed, &limit.available].map(|count| limit.unit.format(count));
            let needed = if limit.needed.least.is_some() {
                needed
            } else {
                "higher".to_owned()
            };
            let reason =
                format!("the limit on the {name} is exceeded: the demand is {needed}, and the capacity is {has}");
            Some(Capacity.lost(at, reason, format!("raise `{at}`, or {other_fix}")))
        }
    }
}

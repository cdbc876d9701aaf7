//! Decides which services and connection pools keep their traffic in the client's zone (X-K8-17).
//!
//! With same-zone routing, the pods of a zone carry whatever the clients in that zone send. An autoscaler sees only the
//! average of all pods, so it does not relieve an overloaded zone.

use std::ops::RangeInclusive;

use super::{calls, edge};
use crate::blueprint::raw::block::KeptPart;
use crate::blueprint::{Blueprint, ItemRef, Postgres, Region, Service, names, raw, strategy};
use crate::diagnostics::{Diagnostic, Place};
use crate::path;

/// The highest load of a pod that hagen accepts, in percent of the average. Kubernetes has the same limit for its
/// topology-aware routing.
const ACCEPTED_LOAD: u64 = 120;

/// Whether clients prefer the service's pods in their own zone.
///
/// The user's choices come first, the most specific on top. Only without one does the load decide.
pub(crate) fn prefers_same_zone(blueprint: &Blueprint, region: &Region, service: &Service) -> bool {
    if let Some(choice) = service.spec.same_zone_routing {
        return choice;
    }
    if service
        .block_in(Some(region))
        .is_some_and(|block| block.value["service"]["trafficDistribution"].is_string())
    {
        return true;
    }
    // An imported Service had no such routing, or its block would have the field.
    if service.keeps(KeptPart::Network) {
        return false;
    }
    // In a single zone, the setting has no effect.
    if zone_count(blueprint, region) == 1 {
        return true;
    }
    // A gateway's pods can be anywhere, and a waypoint sends the requests of all clients from its own zones.
    if service.is_public() || edge::has_waypoint(blueprint) {
        return false;
    }
    busiest_pod(blueprint, region, service).is_some_and(|(_, load)| load <= ACCEPTED_LOAD)
}

/// Whether clients prefer the pool of PostgreSQL in their own zone.
///
/// A pool that loses its power closes no connection, so a client without a timeout hangs on it. With this routing, a
/// lost zone takes only the pool of its own clients. But a full pool makes its clients wait, even if another is idle.
pub(crate) fn pool_prefers_same_zone(blueprint: &Blueprint, region: &Region, cluster: &Postgres) -> bool {
    let zones = zone_count(blueprint, region);
    if zones == 1 {
        return false;
    }
    let pools = PlacedPods {
        count: cluster.spec.pool.replicas.into(),
        is_spread: true,
    };

    // Both sums count the connections of all pools. `peak` counts every pool as if it were the busiest.
    let mut even = 0;
    let mut peak = 0;
    let mut has_unknown_client = false;
    for (client, need) in calls::find_callers(blueprint, &ItemRef::Postgres(&cluster.name).to_string()) {
        if !calls::through_pool(blueprint, &need) {
            continue;
        }
        let pods = PlacedPods {
            count: *pod_range(blueprint, region, client).end(),
            is_spread: is_spread(client, region),
        };
        let load = peak_load(pods, pools, zones);
        match need.spec.pool_size {
            Some(each) => {
                let connections = pods.count * u64::from(each);
                even += connections;
                peak += (connections * load).div_ceil(100);
            }
            // A job gives its connections back, so it fills no pool for long.
            None if client.spec.is_job() => {}
            None if load > ACCEPTED_LOAD => return false,
            None => has_unknown_client = true,
        }
    }

    // For example, 4 pods with 5 connections each put 2 × 5 on one of 3 pools. That is 150% of the average, but it
    // fits a pool of 25.
    let fits = !has_unknown_client && peak <= pools.count * u64::from(cluster.spec.pool.size());
    fits || peak * 100 <= even * ACCEPTED_LOAD
}

fn zone_count(blueprint: &Blueprint, region: &Region) -> u64 {
    if blueprint.has_zone_labels(region) {
        region.spec.zones.len().max(1) as u64
    } else {
        1
    }
}

/// The client that loads the service most unevenly, and the load that it can put on one pod, in percent of the average.
/// Returns `None` if the blueprint lists no client.
fn busiest_pod<'a>(blueprint: &'a Blueprint, region: &Region, service: &Service) -> Option<(&'a Service, u64)> {
    let zones = zone_count(blueprint, region);
    let sizes = |workload| {
        let is_spread = is_spread(workload, region);
        pod_counts(blueprint, region, workload)
            .into_iter()
            .map(move |count| PlacedPods { count, is_spread })
    };
    let mut loads = Vec::new();
    for (client, _) in calls::find_callers(blueprint, &ItemRef::Service(&service.name).to_string()) {
        for senders in sizes(client) {
            loads.extend(sizes(service).map(|receivers| (client, peak_load(senders, receivers, zones))));
        }
    }
    loads.into_iter().max_by_key(|(_, load)| *load)
}

#[derive(Clone, Copy)]
struct PlacedPods {
    count: u64,
    is_spread: bool,
}

impl PlacedPods {
    /// The most of these pods that can run in `some` of the zones.
    fn most_in(self, some: u64, zones: u64) -> u64 {
        if self.is_spread {
            self.count / zones * some + (self.count % zones).min(some)
        } else {
            self.count
        }
    }
}

/// The load of a pod in the zone with the most senders and the fewest receivers, in percent of the average.
///
/// With 4 senders in 3 zones, one zone sends 2/4 of the requests. Of 6 receivers, 2 carry that share, which is
/// 2/4 × 6/2 = 150% of the average.
fn peak_load(senders: PlacedPods, receivers: PlacedPods, zones: u64) -> u64 {
    // Without a spread, one receiver can be alone in its zone while all others share a second zone.
    let served_zones = receivers
        .count
        .min(if receivers.is_spread { zones } else { zones.min(2) });
    let local_receivers = if receivers.is_spread {
        (receivers.count / zones).max(1)
    } else {
        1
    };
    let local_senders = senders.most_in(1, zones);
    // A sender in a zone without receivers sends to all of them.
    let remote_senders = senders.most_in(1 + zones - served_zones, zones) - local_senders;
    let shares = local_senders * receivers.count + remote_senders * local_receivers;
    shares.saturating_mul(100).div_ceil(senders.count * local_receivers)
}

/// The fewest and the most pods of a workload.
///
/// A standby region counts at full size, which it has when it takes the load. A failover then changes no Service.
fn pod_range(blueprint: &Blueprint, region: &Region, service: &Service) -> RangeInclusive<u64> {
    if service.spec.is_job() {
        return 1..=1;
    }
    let is_active = strategy::for_service(&blueprint.spec, &service.spec) == raw::Strategy::ActiveActive;
    let least = if is_active {
        service.replicas(region).0
    } else {
        service.spec.replicas.min
    };
    let least = u64::from(least.max(1));
    if service.spec.autoscale.is_none() {
        return least..=least;
    }
    least..=u64::from(service.max()).max(least)
}

/// The numbers of pods that can be most uneven. The remainders repeat with each round over the zones, and weigh less
/// each time, so the first round has the worst case.
fn pod_counts(blueprint: &Blueprint, region: &Region, service: &Service) -> Vec<u64> {
    let (least, most) = pod_range(blueprint, region, service).into_inner();
    if !is_spread(service, region) {
        return vec![most];
    }
    let zones = zone_count(blueprint, region);
    (least..=most.min(least.max(zones) + zones)).collect()
}

/// Whether hagen's topology spread constraint places the pods evenly in all zones.
fn is_spread(service: &Service, region: &Region) -> bool {
    let selects_zones = service.block_in(Some(region)).is_some_and(|block| {
        let pod = &block.value["pod"];
        [&pod["nodeSelector"], &pod["affinity"]]
            .iter()
            .any(|rule| rule.to_string().contains(names::ZONE))
    });
    service.spec.adopted.is_none() && service.spec.spread.zone != raw::SpreadMode::None && !selects_zones
}

/// Warns where the blueprint turns same-zone routing on although a zone can be overloaded.
pub(super) fn check_forced_routing(blueprint: &Blueprint) -> Vec<Diagnostic> {
    calls::kubernetes_services(blueprint)
        .filter(|service| service.spec.same_zone_routing == Some(true))
        .filter_map(|service| {
            blueprint
                .regions
                .iter()
                .find_map(|region| overload_warning(blueprint, region, service))
        })
        .collect()
}

fn overload_warning(blueprint: &Blueprint, region: &Region, service: &Service) -> Option<Diagnostic> {
    let zones = zone_count(blueprint, region);
    let (client, load) = busiest_pod(blueprint, region, service)?;
    if zones == 1 || load <= ACCEPTED_LOAD {
        return None;
    }
    let place = Place::Value(path!["services", &service.name, "sameZoneRouting"]);
    let title = format!(
        "same-zone routing can overload the pods of `{}` in one zone",
        service.name
    );
    let why = format!(
        "in {}, `{}` can send one pod {load}% of the average load; an autoscaler and `hagen assess` count only the \
         average (X-K8-17)",
        region.name, client.name
    );
    let fix = format!("remove this field, or spread both services over the zones with a multiple of {zones} pods each");
    Some(Diagnostic::warning("BP668", place, title).because(why).fix(fix))
}

//! Failures that take parts of everything: a node, a zone, a link, the control plane.

use super::backup::{intact_data, keeps_data};
use super::case::{Effect, FaultCase};
use super::lost_replicas::Hit;
use super::system::{System, SystemPart, map_effects};
use super::{declared, postgres, redis, region, service, site};
use crate::assess::constants as constant;
use crate::assess::derivation::Term;
use crate::assess::time::Time;
use crate::blueprint::Region;
use crate::blueprint::raw::pod_place::PodPlace;
use crate::blueprint::raw::{ConsensusKind, Strategy};
use crate::blueprint::{Postgres, Service, strategy};
use crate::plan::pod_profile::PodProfile;

/// A second failure is tried with the pairs of at most so many zones.
const PAIRED: usize = 8;

/// For a store in pods, a node that is alone in its zone is that zone.
fn widen_lone_nodes<'a>(hit: Hit<'a>, region: &Region, zones: &'a [&'a str], in_pods: bool) -> Hit<'a> {
    match (hit, region.spec.nodes.map(|nodes| nodes.count.max(1) as usize)) {
        (Hit::Nodes(count), Some(nodes)) if in_pods && nodes <= zones.len() => {
            Hit::Zones(&zones[..(count * zones.len().div_ceil(nodes)).min(zones.len())])
        }
        _ => hit,
    }
}

/// Whether its instances are pods that are spread evenly, so that any zone stands for all.
fn has_even_pods(cluster: &SystemPart<'_, Postgres>) -> bool {
    cluster.is_self_hosted()
        && cluster.on_kubernetes()
        && !cluster.blueprint.merged_cluster(cluster).is_assessed_as_declared()
}

pub(crate) fn node_loss_cases(system: &System<'_>) -> Vec<FaultCase> {
    let home = system.blueprint.primary();
    let zones: Vec<&str> = home.spec.zones.iter().map(String::as_str).collect();
    let hit = |count, in_pods| widen_lone_nodes(Hit::Nodes(count), home, &zones, in_pods);
    let effects = |count| {
        service::pod_effects(system, home, move |pods| {
            declared::pod_loss_effect(pods, Hit::Nodes(count))
        })
        .chain(map_effects(system.postgres(), move |cluster| {
            postgres::loss_effect(cluster, hit(count, has_even_pods(cluster)))
        }))
        .chain(map_effects(system.redis(), move |store| {
            redis::loss_effect(store, hit(count, store.on_kubernetes() && store.in_region(home)))
        }))
        .chain(map_effects(system.standalone_stores(), move |it| {
            declared::loss_effect(it, Hit::Nodes(count))
        }))
        .chain(map_effects(
            system.brokers().filter(move |_| count == 1),
            super::managed::broker_zone,
        ))
    };
    let mut cases = vec![
        FaultCase::new("the most critical machine is lost", effects(1)),
        FaultCase::second_failure("a second machine is lost", effects(2)),
    ];
    cases.extend(without_cluster_dns(system, &cases[0]));
    cases
}

/// A failover in pods ends only when the cluster's DNS answers: clients, pools and standbys reconnect by name.
fn without_cluster_dns(system: &System<'_>, lost_node: &FaultCase) -> Option<FaultCase> {
    let clusters = system
        .postgres()
        .filter(|cluster| cluster.is_self_hosted() && cluster.on_kubernetes())
        .filter_map(|cluster| delayed_by_dns(&cluster, lost_node));
    let stores = system
        .redis()
        .filter(|store| store.is_self_hosted() && store.on_kubernetes())
        .filter_map(|store| delayed_by_dns(&store, lost_node));
    let case = FaultCase::second_failure("the cluster's DNS is down, too", clusters.chain(stores));
    (!case.effects.is_empty()).then_some(case)
}

fn delayed_by_dns<T>(store: &SystemPart<'_, T>, lost_node: &FaultCase) -> Option<(String, Effect)> {
    let effect = lost_node.effects.get(&store.item)?.clone();
    let back = store
        .constant_term(constant::PROVIDER_REPAIR)
        .with_description("no client reconnects until the cluster's DNS returns");
    let outage = back.then(effect.outage);
    Some((store.item.clone(), Effect { outage, ..effect }))
}

/// The worst effect of losing one zone, or two in turn. It names the zones if others would do less harm.
fn worst_zones(region: &Region, twice: bool, effect: impl Fn(Hit<'_>) -> Effect) -> Effect {
    let zones = || region.spec.zones.iter().map(String::as_str);
    let choices: Vec<Vec<&str>> = if twice && zones().len() > 1 {
        zones()
            .take(PAIRED)
            .flat_map(|first| {
                zones()
                    .take(PAIRED)
                    .filter(move |next| *next != first)
                    .map(move |next| vec![first, next])
            })
            .collect()
    } else if zones().len() == 0 {
        // A provider's store lies in zones that the blueprint does not name.
        vec![vec![""]]
    } else {
        zones().map(|zone| vec![zone]).collect()
    };
    let all: Vec<Effect> = choices.iter().map(|lost| effect(Hit::Zones(lost))).collect();
    let differ = all.windows(2).any(|pair| pair[0].outage.time != pair[1].outage.time);
    let named = |(effect, lost): (Effect, &Vec<&str>)| {
        if differ {
            effect.note(format!("The worst case is the loss of {}.", lost.join(" and then ")))
        } else {
            effect
        }
    };
    all.into_iter()
        .zip(&choices)
        .map(named)
        .reduce(Effect::or_worse)
        .unwrap_or_default()
}

/// The same for pods. If they may be in any zone, one choice stands for all.
fn worst_pod_zones(pods: &SystemPart<'_, Service>, count: usize) -> Effect {
    let region = pods.region;
    let profile = PodProfile::new(pods.blueprint, pods, pods.region);
    let zones: Vec<&str> = profile.usable_zones(region).collect();
    if profile.places.is_some() || profile.subset.is_some() || zones.len() < region.spec.zones.len() {
        return worst_zones(region, count > 1, |hit| declared::pod_loss_effect(pods, hit));
    }
    declared::pod_loss_effect(pods, Hit::Zones(&zones[..count.min(zones.len())]))
}

/// The region with the zones of these places, which it need not list.
fn with_zones_of(region: &Region, places: &[PodPlace]) -> Region {
    let mut region = region.clone();
    for zone in places.iter().filter_map(|place| place.zone.as_ref()) {
        if !region.spec.zones.contains(zone) {
            region.spec.zones.push(zone.clone());
        }
    }
    region
}

/// The cases of the scenario `zone-loss`, in this order:
///
/// 1. The primary region loses one zone.
/// 2. A secondary region that serves clients loses one zone. This case is listed only if it is worse for some item.
/// 3. The primary region loses a second zone, if it has several.
///
/// If the primary region has a single zone and the system can fail over to another region, that failover is the only
/// case. The cases above would report a wait for a repair instead. A single site has no objective for that failover,
/// so it cannot stand in for the secondary regions, whose cases then follow.
pub(crate) fn zone_loss_cases(system: &System<'_>) -> Vec<FaultCase> {
    let blueprint = system.blueprint;
    let primary = blueprint.primary();
    let zone_count = primary.spec.zones.len();
    let is_imported = blueprint.spec.cluster.is_some();

    // An import declares a reserve region wherever it finds a datastore, although nobody has planned to move there.
    let has_planned_reserve = !blueprint.spec.reserve_regions.is_empty() && !is_imported;
    let has_other_region = blueprint.regions.len() > 1 || has_planned_reserve;
    let secondary_cases = blueprint.regions[1..]
        .iter()
        .filter_map(|region| secondary_zone(system, region));
    if zone_count == 1 && has_other_region {
        let fault = format!("{} loses its only zone", primary.name);
        let mut failover = FaultCase::new(fault, region::only_zone_effects(system, primary));
        site::lose_site_backups(system, &mut failover, primary);

        let mut cases = vec![failover];
        if blueprint.is_single_site(primary) {
            cases.extend(secondary_cases);
        }
        return cases;
    }

    let fault = format!("one zone of {} is lost", primary.name);
    let mut primary_case = FaultCase::new(fault, primary_zone_effects(system, 1));
    // The report on a running cluster has its own advice, which names the objects.
    if zone_count == 1 && !is_imported {
        site::require_second_zone(blueprint, &mut primary_case, primary);
    }
    site::lose_site_backups(system, &mut primary_case, primary);

    let secondary_cases: Vec<_> = secondary_cases
        .filter(|case| is_worse_for_any_item(case, &primary_case))
        .collect();

    let mut cases = vec![primary_case];
    cases.extend(secondary_cases);
    if zone_count > 1 {
        let effects = primary_zone_effects(system, 2);
        cases.push(FaultCase::second_failure("a second zone is lost", effects));
    }
    cases
}

/// The effect on each item if the primary region loses one or two zones. Each item gets its own worst case, so the
/// effects need not all come from the same zones. A datastore that runs only elsewhere loses zones of its own region.
fn primary_zone_effects(system: &System<'_>, lost_zones: usize) -> Vec<(String, Effect)> {
    let primary = system.blueprint.primary();
    let twice = lost_zones > 1;

    let mut effects: Vec<_> = service::pod_effects(system, primary, |pods| worst_pod_zones(pods, lost_zones)).collect();
    for cluster in system.postgres() {
        let instances = system.blueprint.merged_cluster(&cluster).declared_instances(primary);
        let region = with_zones_of(primary, &instances.places);
        let effect = worst_zones(&region, twice, |hit| postgres::loss_effect(&cluster, hit));
        effects.push((cluster.item, effect));
    }
    for store in system.redis() {
        let effect = worst_zones(redis::home_region(&store), twice, |hit| redis::loss_effect(&store, hit));
        effects.push((store.item, effect));
    }
    for store in system.standalone_stores() {
        let region = with_zones_of(store.region, &store.places);
        let effect = worst_zones(&region, twice, |hit| declared::loss_effect(&store, hit));
        effects.push((store.item, effect));
    }
    if lost_zones == 1 {
        effects.extend(map_effects(system.brokers(), super::managed::broker_zone));
    }
    effects
}

/// Whether `case` gives some item a longer outage than `other` does, or affects an item that `other` does not.
fn is_worse_for_any_item(case: &FaultCase, other: &FaultCase) -> bool {
    case.effects.iter().any(|(item, effect)| match other.effects.get(item) {
        Some(other_effect) => effect.outage.time > other_effect.outage.time,
        None => true,
    })
}

/// Whether a secondary region has clients before any failover.
pub(super) fn serves_clients(system: &System<'_>, region: &Region) -> bool {
    let is_active = |service: &Service| {
        strategy::for_service(&system.blueprint.spec, &service.spec) == Strategy::ActiveActive
            && !service.is_scaled_to_zero(region)
    };
    let has_clients = match system.blueprint.services.as_slice() {
        [] => system.blueprint.spec.strategy() == Strategy::ActiveActive && region.warm().micro() > 0,
        services => services.iter().any(is_active),
    };
    has_clients && region.traffic_percent() > 0
}

/// The loss of one of several zones in a secondary region that serves clients. Its writes go to the primary region.
fn secondary_zone(system: &System<'_>, region: &Region) -> Option<FaultCase> {
    let [_, _, ..] = region.spec.zones.as_slice() else {
        return None;
    };
    let serves = serves_clients(system, region);
    let stores = system
        .redis()
        .filter(|store| store.in_region(region))
        .map(|store| store.with_region(region));
    let effects = service::pod_effects(system, region, |pods| worst_pod_zones(pods, 1))
        .chain(map_effects(stores, |store| {
            worst_zones(region, false, |hit| redis::loss_effect(store, hit))
        }));
    serves.then(|| FaultCase::new(format!("one zone of {} is lost", region.name), effects).in_region(region))
}

pub(crate) fn partition_cases(system: &System<'_>) -> Vec<FaultCase> {
    let cut_off = map_effects(
        system
            .postgres()
            .filter(|cluster| cluster.member_count(cluster.region) > 1),
        |cluster| {
            let mut effect = postgres::loss_effect(cluster, Hit::Primaries(1));
            if cluster.uses_patroni() {
                let failover = &cluster.spec.failover;
                let time = Time::between(0, failover.loop_wait.millis() + failover.retry_timeout.millis());
                let demotes = Term::new(
                    "demote",
                    "the old primary demotes itself",
                    time,
                    "loopWait + retryTimeout (X-PT-5)",
                )
                .with_input(&cluster.field_path("failover.loopWait"), failover.loop_wait)
                .with_input(&cluster.field_path("failover.retryTimeout"), failover.retry_timeout);
                effect.outage = effect.outage.in_parallel(demotes);
            }
            effect
        },
    );
    vec![
        FaultCase::new(
            "a primary is cut off from the other instances",
            cut_off.chain(map_effects(system.redis(), redis::partition_effect)),
        ),
        next_primary(system),
    ]
}

/// The second failure of every store that has lost a primary.
pub(crate) fn next_primary(system: &System<'_>) -> FaultCase {
    let clusters = map_effects(system.postgres(), |cluster| {
        postgres::loss_effect(cluster, Hit::Primaries(2))
    });
    FaultCase::second_failure(
        "the next primary is lost, too",
        clusters.chain(map_effects(system.redis(), |store| {
            redis::loss_effect(store, Hit::Primaries(2))
        })),
    )
}

fn without_api<T>(part: &SystemPart<'_, T>, and_node: bool) -> Effect {
    Effect::new(if and_node {
        part.constant_term(constant::PROVIDER_REPAIR)
            .with_description("lost pods still get requests until the Kubernetes API returns")
    } else {
        Term::zero_time(
            "running pods keep serving; nothing is scaled, replaced or deployed",
            "X-K8-4",
        )
    })
}

pub(crate) fn control_plane(system: &System<'_>) -> Vec<FaultCase> {
    let effects = |and_node| {
        let clusters = system
            .postgres()
            .filter(|cluster| cluster.is_self_hosted() && cluster.on_kubernetes());
        map_effects(system.services().filter(|pods| pods.on_kubernetes()), move |pods| {
            without_api(pods, and_node)
        })
        .chain(map_effects(clusters, move |cluster| {
            match cluster.spec.consensus.kind {
                ConsensusKind::Kubernetes => postgres::without_consensus(cluster, and_node),
                ConsensusKind::Etcd => without_api(cluster, and_node).with_loss(if and_node {
                    postgres::loss_effect(cluster, Hit::Nodes(1)).loss
                } else {
                    Some(intact_data())
                }),
            }
        }))
        .chain(map_effects(
            system.redis().filter(|store| store.on_kubernetes()),
            move |store| {
                if and_node && store.spec.is_standalone() {
                    // Only Kubernetes can replace the one pod.
                    without_api(store, true).with_loss(redis::loss_effect(store, Hit::Nodes(1)).loss)
                } else if and_node {
                    redis::loss_effect(store, Hit::Nodes(1))
                } else {
                    without_api(store, false).with_loss(keeps_data(store).then(intact_data))
                }
            },
        ))
        .chain(declared::control_plane_effects(system, and_node))
    };
    vec![
        FaultCase::new("the Kubernetes API does not answer", effects(false)),
        FaultCase::second_failure("a node is lost, too", effects(true)),
    ]
}

/// The effects of lost nodes or of named zones. A secondary region holds no writer.
pub(super) fn hit_effects(system: &System<'_>, region: &Region, hit: Hit<'_>) -> Vec<(String, Effect)> {
    let zones: Vec<&str> = region.spec.zones.iter().map(String::as_str).collect();
    let widened = |in_pods| widen_lone_nodes(hit, region, &zones, in_pods);
    let stores = system.redis().filter(|store| store.in_region(region));
    service::pod_effects(system, region, |pods| declared::pod_loss_effect(pods, hit))
        .chain(map_effects(system.postgres().filter(|_| region.is_primary()), |it| {
            postgres::loss_effect(it, widened(has_even_pods(it)))
        }))
        .chain(map_effects(stores.map(|store| store.with_region(region)), |store| {
            redis::loss_effect(store, widened(store.on_kubernetes()))
        }))
        .chain(map_effects(
            system.standalone_stores().filter(|it| it.lies_in(region)),
            |store| declared::loss_effect(store, hit),
        ))
        .chain(map_effects(
            system.brokers().filter(|_| region.is_primary()),
            super::managed::broker_zone,
        ))
        .collect()
}

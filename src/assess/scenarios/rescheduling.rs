//! The pods that lost nodes or zones leave, and the steps that bring the others back.

use super::claims::VolumeRecovery;
use super::lifecycle::{down_alarm, start_time};
use super::system::SystemPart;
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Term, UNSET};
use crate::assess::requirement::{RecoveryResource, Requirement};
use crate::assess::survival::placement::PodSite;
use crate::assess::survival::volumes::VolumeFault;
use crate::assess::time::Time;
use crate::blueprint::Service;
use crate::blueprint::raw::{SpreadMode, WorkloadKind};
use crate::path;
use crate::plan::pod_profile::{DEFAULT_TOLERATION, PodDomain, PodProfile};
use crate::plan::pod_volumes::{PodVolume, VolumeOrigin};

/// The most pods in `lost` of `all` places that differ by at most `skew` pods.
fn most_in(pods: u64, lost: u64, all: u64, skew: u64) -> u64 {
    let all = all.max(1);
    let ahead = lost * (skew - 1);
    let even = pods.saturating_sub(ahead);
    pods.min(ahead + lost * (even / all) + lost.min(even % all))
}

/// The fewest pods that the loss leaves.
pub(super) fn remaining_pods(service: &Service, site: PodSite<'_>, pods: u64) -> u64 {
    let Some(places) = &site.profile.places else {
        return remaining_by_spread(service, site, pods);
    };
    let sure = places.fewest_left(site.lost_zones, site.lost_nodes);
    if site.loses_common_volume() {
        return 0;
    }
    // A spread says nothing about which of its pods are ready.
    if site.knows_places() || places.count() < service.spec.replicas.min.into() {
        return sure;
    }
    // A lost zone takes at least one node.
    let losses = site.lost_zones.len() as u64 + site.lost_nodes;
    let most = if places.knows_nodes() {
        places.fewest_left(&[], losses)
    } else {
        pods
    };
    remaining_by_spread(service, site, pods).min(most).max(sure)
}

/// The same under the worst placement. Soft spreads count as followed.
fn remaining_by_spread(service: &Service, site: PodSite<'_>, pods: u64) -> u64 {
    let PodSite {
        profile,
        region,
        lost_nodes,
        ..
    } = site;
    let spread = &service.spec.spread;
    let common = profile.common_domain();
    let zones = profile.usable_zones(region).count() as u64;
    let nodes = profile.nodes_in(region, profile.usable_zones(region));
    let lost_zones = zones - site.live_zones().count() as u64;
    if common == Some(PodDomain::Node) || (common.is_some() && lost_zones > 0) {
        return 0;
    }
    let is_daemon = profile.kind == WorkloadKind::DaemonSet;
    let over_zones = spread.zone != SpreadMode::None || profile.is_exclusive(PodDomain::Zone);
    let is_even = common.is_none() && if is_daemon { nodes.is_none() } else { over_zones };
    let domains = if is_even { zones.min(nodes.unwrap_or(zones)) } else { 1 };
    // Without a spread over nodes, one node may hold all pods of its zone.
    let by_zones = most_in(pods, lost_zones + lost_nodes, domains, profile.skew(PodDomain::Zone));
    let on_nodes = |lost, all| most_in(pods, lost, all, profile.skew(PodDomain::Node));
    let by_nodes = match nodes.zip(profile.nodes_in(region, site.live_zones())) {
        _ if spread.node == SpreadMode::None && !profile.is_exclusive(PodDomain::Node) => pods,
        Some((all, live)) => on_nodes(all.saturating_sub(live) + lost_nodes, all),
        None if lost_zones == 0 => on_nodes(lost_nodes, pods),
        None => pods,
    };
    pods - by_zones.min(by_nodes)
}

/// Whether each of several pods has data of its own, so that the program decides what the loss of one means.
pub(super) fn has_members(profile: &PodProfile, pods: u64) -> bool {
    pods > 1
        && profile
            .volumes
            .iter()
            .any(|volume| volume.origin == VolumeOrigin::Template && !volume.claim.scratch)
}

/// Whether a declared store says what the loss of one of these pods means.
pub(super) fn has_known_replication(pods: &SystemPart<'_, Service>) -> bool {
    pods.system
        .store_written_by(pods)
        .is_some_and(|store| store.replication.is_some() || store.replicates())
}

/// Several members need not replicate.
pub(super) fn replication_requirement(name: &str, is_declared: bool) -> Requirement {
    let store = path!["stores", name];
    let at = if is_declared { store.key("replication") } else { store };
    let fix = if is_declared {
        format!("write `{at}` (none, async or sync) and `failover.time` beside it")
    } else {
        format!("declare `{at}` with `services: [{name}]`, its `replication` and its `failover.time`")
    };
    RecoveryResource::Standby.unknown(&at, format!("the replication of {name} is unknown"), fix)
}

/// A step of a failover that may not exist. Its constant is not asked for before the replication is known.
fn member_step(pods: &SystemPart<'_, Service>, constant: constant::Constant, what: &str) -> Term {
    let store = pods.blueprint.store_of_service(&pods.name).map(|(name, _)| name);
    let need = replication_requirement(store.unwrap_or(&pods.name), store.is_some());
    Term::new(constant.name, what, Time::default(), constant.source).requiring([need])
}

/// The failover among such pods, if any is left.
pub(super) fn member_failover(pods: &SystemPart<'_, Service>, left: u64, all: u64) -> Term {
    let minority = (all > 2 && left * 2 <= all).then(|| {
        let reason = format!(
            "{} keeps only {left} of its {all} pods, which is not a majority",
            pods.name
        );
        let fix = "spread an odd number of pods over three zones, with one on each node";
        RecoveryResource::Standby.unknown(&pods.field_path("spread"), reason, fix)
    });
    member_step(pods, constant::PROVIDER_FAILOVER, "another pod takes over").requiring(minority)
}

/// The data loss if such a failover succeeds.
pub(super) fn member_loss(pods: &SystemPart<'_, Service>, profile: &PodProfile, fault: VolumeFault<'_>) -> Derivation {
    let others = profile
        .volumes
        .iter()
        .filter(|volume| volume.origin != VolumeOrigin::Template);
    let lag = member_step(pods, constant::PROVIDER_LOSS, "the pod that takes over may lack writes");
    VolumeRecovery::new(pods, others, fault)
        .loss
        .unwrap_or_default()
        .in_parallel(lag)
}

/// Until Kubernetes evicts the lost pods. It takes one lost node every 10 s.
fn eviction_time(pods: &SystemPart<'_, Service>, site: PodSite<'_>) -> Derivation {
    let evicted = |time| Term::new("toleration", "the lost pods are evicted", Time::exactly(time), "X-K8-5");
    let toleration = match site.profile.toleration {
        Some(own) => evicted(own).with_input(&pods.field_path("adopted.pod.tolerations"), own),
        None if pods.spec.is_job() => evicted(DEFAULT_TOLERATION),
        None => evicted(pods.toleration).with_input(&pods.field_path("toleration"), pods.toleration),
    };
    if site.lost_zones.is_empty() {
        return toleration.into();
    }
    let region = &pods.region.spec;
    let at = path!["regions", &pods.region.name, "nodes", "count"];
    let each = region.nodes.map_or(4, |nodes| {
        u64::from(nodes.count).div_ceil(region.zones.len().max(1) as u64)
    });
    let listed = pods
        .blueprint
        .extensions()
        .cluster
        .iter()
        .flat_map(|cluster| &cluster.nodes);
    let listed = listed
        .filter(|it| it.zone.as_deref() == site.lost_zones.last().copied())
        .count() as u64;
    let each = if listed > 0 { listed } else { each };
    let time = Time::between(0, each.saturating_sub(1) * 10_000);
    let source = "10 s for each further node of the zone (F-K8-03)";
    let queue = Term::new("eviction", "other lost nodes are evicted first", time, source);
    toleration.then(match region.nodes {
        _ if listed > 0 => queue.with_input(&path!["cluster", "nodes"], format!("{listed} in the zone")),
        Some(nodes) => queue.with_input(&at, nodes.count),
        None => queue.with_input(&at, UNSET).mark_assumed("four nodes in each zone"),
    })
}

/// The steps from the detection of the loss until `wanted` pods run again.
pub(super) fn return_time(
    pods: &SystemPart<'_, Service>,
    site: PodSite<'_>,
    volumes: &VolumeRecovery,
    wanted: u64,
    room: Option<Requirement>,
    holder: Option<&str>,
) -> Derivation {
    let profile = site.profile;
    let mut needs = site.requirements(wanted);
    if !needs.iter().any(Requirement::is_unmet) {
        needs.extend(room);
    }
    for (need, holder) in needs
        .iter_mut()
        .filter(|need| need.is_unmet())
        .filter_map(|it| Some((it, holder?)))
    {
        need.reason = format!("{holder}, and {}", need.reason);
    }
    let is_replaced = volumes.restore.is_some() || volumes.starts_empty;
    let is_blocked = profile.is_exclusive(PodDomain::Zone)
        && site.lost_nodes > 0
        && wanted + site.lost_nodes > site.live_zones().count() as u64;
    let manual = (profile.hold_reason())
        .or(is_replaced.then_some("new pods wait for the lost volume"))
        .or(is_blocked.then_some("the lost pod blocks new pods in its zone"));
    let mut steps = match manual {
        Some(why) => {
            let why = holder.map_or_else(|| why.to_owned(), |holder| format!("{holder}, and {why}"));
            let what = format!("people delete the lost pods or volumes, because {why}");
            pods.time_to_respond(down_alarm(pods))
                .then(pods.constant_term(constant::INTERVENTION).with_description(what))
        }
        None => eviction_time(pods, site),
    };
    if !is_replaced && profile.volumes.iter().any(PodVolume::is_attached) {
        steps = steps.then(pods.constant_term(constant::VOLUME_DETACH));
    }
    let mut data = volumes.steps();
    if let Some((restore, holder)) = data.steps.first_mut().filter(|_| volumes.restore.is_some()).zip(holder) {
        restore.what = format!("{}, because {holder}", restore.what);
    }
    steps
        .then(data)
        .then(start_time(pods, "new pods start", 1).requiring(needs))
}

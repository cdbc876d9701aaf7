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
use crate::blueprint::raw::WorkloadKind;
use crate::blueprint::service::DEFAULT_TOLERATION;
use crate::path;
use crate::plan::pod_profile::{PodDomain, PodProfile};
use crate::plan::pod_volumes::{PodVolume, VolumeOrigin};

/// The most pods that `lost_domains` out of `domains` zones or nodes can hold together, if the pod counts of any two
/// domains differ by at most `max_skew`, which is at least 1.
///
/// In the worst placement, each lost domain first gets `max_skew - 1` extra pods. The other pods are divided evenly
/// among all domains, and the remainder goes to the lost domains first, one pod to each. For 8 pods in 3 zones, of
/// which the first is lost:
///
/// ```text
/// max_skew  extra  even share  from the remainder  result  placement
/// 1         0      8 / 3 = 2   1                   3       3, 3, 2
/// 2         1      7 / 3 = 2   1                   4       4, 2, 2
/// ```
pub(super) fn max_pods_in_domains(pods: u64, lost_domains: u64, domains: u64, max_skew: u64) -> u64 {
    let domains = domains.max(1);
    let extra_pods = lost_domains * (max_skew - 1);
    let other_pods = pods.saturating_sub(extra_pods);
    let even_share = lost_domains * (other_pods / domains);
    let from_remainder = lost_domains.min(other_pods % domains);

    pods.min(extra_pods + even_share + from_remainder)
}

/// The fewest of a workload's `pods` that still run after the loss of the zones and nodes in `site`.
///
/// For an adopted workload, `adopted.places` may list where the ready pods run. That list takes precedence, and the
/// scheduling constraints only fill its gaps.
pub(super) fn remaining_pods(service: &Service, site: PodSite<'_>, pods: u64) -> u64 {
    let Some(places) = &site.profile.places else {
        return remaining_by_spread(site, pods);
    };
    let certain_survivors = places.fewest_left(site.lost_zones, site.lost_nodes);
    if site.loses_common_volume() {
        return 0;
    }

    // A topology spread constraint also counts pods that are not ready, so the ready pods alone may be spread unevenly.
    let lacks_ready_pods = places.count() < service.spec.replicas.min.into();
    if site.knows_places() || lacks_ready_pods {
        return certain_survivors;
    }

    // A lost zone takes at least one node, and in the worst case that is the node with the most pods.
    let min_lost_nodes = site.lost_zones.len() as u64 + site.lost_nodes;
    let max_survivors = if places.knows_nodes() {
        places.fewest_left(&[], min_lost_nodes)
    } else {
        pods
    };
    remaining_by_spread(site, pods)
        .min(max_survivors)
        .max(certain_survivors)
}

/// The fewest of a workload's `pods` that survive, under the worst placement that its scheduling constraints allow.
/// A soft topology spread constraint (`ScheduleAnyway`) counts as followed.
///
/// No pod survives if all pods may share a lost node or zone. Otherwise the spread over zones and the spread over nodes
/// each limit the number of lost pods. The placement satisfies both, so the lower limit applies.
///
/// For example, 8 pods run on 6 nodes in 3 zones, with a `maxSkew` of 1. The fullest zone then holds 3 pods if they are
/// spread over zones, and the two fullest nodes hold 2 pods each if they are spread over nodes:
///
/// ```text
/// spread over      failure   zone limit  node limit  remaining pods
/// zones and nodes  one zone  3           4           8 - 3 = 5
/// zones and nodes  one node  3           2           8 - 2 = 6
/// zones only       one node  3           8           8 - 3 = 5
/// nodes only       one zone  8           4           8 - 4 = 4
/// neither          either    8           8           8 - 8 = 0
/// ```
fn remaining_by_spread(site: PodSite<'_>, pods: u64) -> u64 {
    let lost_zones = usable_zone_count(site) - site.live_zones().count() as u64;

    // A shared volume, a required pod affinity or a selector for unknown nodes can keep all pods on one node or in one
    // zone, whatever their topology spread constraints say.
    let common_domain = site.profile.common_domain();
    let occupied_zones = match common_domain {
        Some(PodDomain::Node) => return 0,
        Some(PodDomain::Zone) if lost_zones > 0 => return 0,
        Some(PodDomain::Zone) => 1,
        None => spread_zone_count(site),
    };

    // The spread over zones allows one node to hold all pods of its zone, so each lost node counts as a whole zone.
    let affected_zones = lost_zones + site.lost_nodes;
    let zone_skew = site.profile.separation(PodDomain::Zone).max_skew.into();
    let zone_limit = max_pods_in_domains(pods, affected_zones, occupied_zones, zone_skew);
    let node_limit = max_lost_by_node_spread(site, pods, lost_zones, common_domain.is_some());

    pods - zone_limit.min(node_limit)
}

/// The number of zones in which the pods may run before the failure.
fn usable_zone_count(site: PodSite<'_>) -> u64 {
    site.profile.usable_zones(site.region).count() as u64
}

/// The number of nodes on which the pods may run before the failure, if the blueprint shows it.
fn usable_node_count(site: PodSite<'_>) -> Option<u64> {
    site.profile
        .nodes_in(site.region, site.profile.usable_zones(site.region))
}

/// The number of zones among which the pods are divided evenly, or 1 if nothing balances them between zones.
fn spread_zone_count(site: PodSite<'_>) -> u64 {
    let zones = usable_zone_count(site);
    let nodes = usable_node_count(site);

    let is_spread_over_zones = if site.profile.kind == WorkloadKind::DaemonSet {
        // A DaemonSet has one pod on each node, and zones may differ in size. If the nodes are counted,
        // `max_lost_by_node_spread` gives the loss. Otherwise the zones are assumed to be equally large.
        nodes.is_none()
    } else {
        site.profile.separation(PodDomain::Zone).is_counted()
    };
    if !is_spread_over_zones {
        return 1;
    }

    // With fewer nodes than zones, some zones have no node and therefore no pod.
    zones.min(nodes.unwrap_or(zones))
}

/// The most pods that the failure can take, given only their spread over nodes. `lost_zones` counts the lost zones
/// among those that the pods may use. `shares_zone` says that all pods may have to run in one of those zones.
fn max_lost_by_node_spread(site: PodSite<'_>, pods: u64, lost_zones: u64, shares_zone: bool) -> u64 {
    let profile = site.profile;
    let separation = profile.separation(PodDomain::Node);
    if !separation.is_counted() {
        return pods;
    }

    let max_skew = separation.max_skew.into();
    // Pods that share a zone are spread only over its nodes: 8 pods on 6 nodes in 3 zones may lose 4 with one node.
    let nodes_of = |zone| profile.nodes_in(site.region, [zone].into_iter());
    if shares_zone && let Some(nodes) = site.live_zones().filter_map(nodes_of).min() {
        return max_pods_in_domains(pods, site.lost_nodes, nodes, max_skew);
    }
    if let Some(nodes) = usable_node_count(site)
        && let Some(nodes_in_live_zones) = profile.nodes_in(site.region, site.live_zones())
    {
        let nodes_in_lost_zones = nodes.saturating_sub(nodes_in_live_zones);
        return max_pods_in_domains(pods, nodes_in_lost_zones + site.lost_nodes, nodes, max_skew);
    }

    // The nodes are not counted, so a lost zone may contain every node that runs one of the pods.
    if lost_zones > 0 {
        return pods;
    }

    // For the loss of single nodes, the cluster is assumed to have as many nodes as the workload has pods.
    let assumed_nodes = pods;
    max_pods_in_domains(pods, site.lost_nodes, assumed_nodes, max_skew)
}

/// Whether each of several pods has data of its own, so that the program decides what the loss of one means.
pub(super) fn has_members(profile: &PodProfile, pods: u64) -> bool {
    pods > 1
        && profile.volumes.iter().any(|volume| {
            matches!(volume.origin, VolumeOrigin::Template | VolumeOrigin::Ephemeral) && !volume.claim.scratch
        })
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
        format!("set `{at}` (none, async or sync) and `failover.time` beside it")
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
    toleration.then(eviction_queue(pods, site.lost_zones))
}

/// The wait until Kubernetes has reached the last node of a lost zone.
pub(super) fn eviction_queue<T>(pods: &SystemPart<'_, T>, lost_zones: &[&str]) -> Term {
    let region = &pods.region.spec;
    let at = path!["regions", &pods.region.name, "nodes", "count"];
    let each = region.nodes.map_or(4, |nodes| {
        u64::from(nodes.count).div_ceil(region.zones.len().max(1) as u64)
    });
    let listed = pods.blueprint.spec.cluster.iter().flat_map(|cluster| &cluster.nodes);
    let listed = listed
        .filter(|it| it.zone.as_deref() == lost_zones.last().copied())
        .count() as u64;
    let each = if listed > 0 { listed } else { each };
    let time = Time::between(0, each.saturating_sub(1) * 10_000);
    let source = "10 s for each further node of the zone (F-K8-03)";
    let queue = Term::new("eviction", "other lost nodes are evicted first", time, source);
    match region.nodes {
        _ if listed > 0 => queue.with_input(&path!["cluster", "nodes"], format!("{listed} in the zone")),
        Some(nodes) => queue.with_input(&at, nodes.count),
        None => queue.with_input(&at, UNSET).mark_assumed("four nodes in each zone"),
    }
}

/// The steps from the detection of the loss until `wanted` pods run again.
///
/// 1. Kubernetes evicts the lost pods, or the on-call engineer deletes them if an eviction is not enough.
/// 2. Attached volumes are detached from the lost node, unless a volume is replaced.
/// 3. The volumes are mounted again or restored.
/// 4. The new pods start, provided that they can be scheduled.
///
/// `room` is the requirement for capacity on the remaining nodes. `holder` only extends the messages: it is a clause
/// such as "eu-west-1a holds the only pod and volume of db".
pub(super) fn return_time(
    pods: &SystemPart<'_, Service>,
    site: PodSite<'_>,
    volumes: &VolumeRecovery,
    wanted: u64,
    room: Option<Requirement>,
    holder: Option<&str>,
) -> Derivation {
    let needs = scheduling_requirements(site, wanted, room, holder);

    let mut steps = match manual_deletion_reason(site, volumes, wanted) {
        Some(reason) => manual_deletion_time(pods, &prefix_with_holder(holder, reason)),
        None => eviction_time(pods, site),
    };

    if !volumes.replaces_volume() && site.profile.volumes.iter().any(PodVolume::is_attached) {
        steps = steps.then(pods.constant_term(constant::VOLUME_DETACH));
    }

    steps
        .then(volume_steps(volumes, holder))
        .then(start_time(pods, "new pods start", 1).requiring(needs))
}

/// What the scheduler needs to run `wanted` pods: nodes that their constraints allow, and capacity on those nodes.
fn scheduling_requirements(
    site: PodSite<'_>,
    wanted: u64,
    room: Option<Requirement>,
    holder: Option<&str>,
) -> Vec<Requirement> {
    let mut needs = site.requirements(wanted);

    // More capacity does not help a pod whose constraints allow no node, so those constraints are reported alone.
    if !needs.iter().any(Requirement::is_unmet) {
        needs.extend(room);
    }

    for need in needs.iter_mut().filter(|need| need.is_unmet()) {
        need.reason = prefix_with_holder(holder, &need.reason);
    }
    needs
}

fn prefix_with_holder(holder: Option<&str>, reason: &str) -> String {
    match holder {
        Some(holder) => format!("{holder}, and {reason}"),
        None => reason.to_owned(),
    }
}

/// Why the lost pods or their volumes must be deleted manually. `None` if Kubernetes replaces the pods by itself.
fn manual_deletion_reason(site: PodSite<'_>, volumes: &VolumeRecovery, wanted: u64) -> Option<&'static str> {
    if let Some(reason) = site.profile.hold_reason() {
        return Some(reason);
    }
    if volumes.replaces_volume() {
        return Some("new pods wait for the lost volume");
    }

    // The pod of an unreachable node stays in the Terminating state, and a required anti-affinity between zones still
    // counts it. For example, 3 wanted pods and 1 lost pod need 4 zones, so in 3 zones the new pod remains Pending.
    let lost_pod_occupies_zone = site.profile.is_exclusive(PodDomain::Zone) && site.lost_nodes > 0;
    if lost_pod_occupies_zone && wanted + site.lost_nodes > site.live_zones().count() as u64 {
        return Some("the lost pod blocks new pods in its zone");
    }
    None
}

/// The time until the on-call engineer has responded and deleted the lost pods or volumes.
fn manual_deletion_time(pods: &SystemPart<'_, Service>, reason: &str) -> Derivation {
    let description = format!("the on-call engineer deletes the lost pods or volumes, because {reason}");
    pods.time_to_respond(down_alarm(pods))
        .then(pods.constant_term(constant::INTERVENTION).with_description(description))
}

/// The steps that mount or restore the volumes. The description of a restore gives `holder` as its reason.
fn volume_steps(volumes: &VolumeRecovery, holder: Option<&str>) -> Derivation {
    match holder.filter(|_| volumes.restore.is_some()) {
        Some(holder) => volumes.steps().because(holder),
        None => volumes.steps(),
    }
}

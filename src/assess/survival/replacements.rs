//! Whether the nodes of `cluster.nodes` take new pods for those that a loss takes from `adopted.places`.
//!
//! The limits hold for every order in which the scheduler may place the pods of all workloads.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::neighbours::{LostPlaces, PlacedWorkload, PodNeighbours};
use super::placement::PodLimit;
use crate::assess::requirement::RecoveryResource::{Capacity, ControlPlane, Placement, Volume};
use crate::assess::requirement::Requirement;
use crate::blueprint::Blueprint;
use crate::blueprint::raw::cluster_nodes::{NodeRoom, ObservedCluster, ObservedNode};
use crate::blueprint::raw::pod_place::PodPlace;
use crate::blueprint::raw::volume_claims::VolumeScope;
use crate::document::Path;
use crate::kubernetes::node_selection::NodeSelection;
use crate::path;
use crate::plan::pod_volumes::pod_volumes;
use crate::plan::running_pods::may_lie_in;

/// Millicores, MiB and pods.
type RoomAmounts = [u64; 3];

// The indices of `RoomAmounts`.
const CPU: usize = 0;
const MEMORY: usize = 1;
const PODS: usize = 2;

/// The workloads whose places are known, on the nodes of their cluster.
#[derive(Default)]
pub(crate) struct PlacedCluster {
    cluster: ObservedCluster,
    neighbours: PodNeighbours,
    /// The distinct sets of nodes that workloads may use.
    pools: Vec<BTreeSet<String>>,
    /// The requests of the pods that Kubernetes moves from each node, by their pool.
    movable: BTreeMap<String, BTreeMap<usize, RoomAmounts>>,
    /// By service: a claim that attaches to one node, and another service that mounts it.
    shared_claims: BTreeMap<String, (String, String)>,
    zones_with_pods: BTreeSet<String>,
}

fn add_amounts(sum: RoomAmounts, more: RoomAmounts) -> RoomAmounts {
    [0, 1, 2].map(|at| sum[at].saturating_add(more[at]))
}

/// The pods with this request that fit on a node. A node whose free room is unknown counts as unlimited.
///
/// For example, with 1000m, 4096 MiB and 20 pods free, min(2, 8, 20) = 2 pods of 500m and 512 MiB fit.
fn free_slots(node: &ObservedNode, request: RoomAmounts) -> u64 {
    let free = node.free.into_iter().flat_map(NodeRoom::amounts);
    free.zip(request)
        .filter_map(|(free, each)| free.checked_div(each))
        .min()
        .unwrap_or(u32::MAX.into())
}

/// An upper bound on the nodes that competing pods can fill so far that a pod with this request no longer fits.
///
/// For example, two nodes have 600m and 1000m free, and the pod requests 500m. It takes 101m to fill the first node and
/// 501m to fill the second. Competing pods with 300m in total can fill one node, and with 602m they can fill both.
fn fillable_nodes(nodes: &[&ObservedNode], request: RoomAmounts, competing: RoomAmounts) -> u64 {
    let mut filled = 0;
    // Each resource may run out on different nodes, so the counts of the resources add up.
    for resource in [CPU, MEMORY, PODS] {
        if request[resource] == 0 {
            continue;
        }
        let mut slack_per_node: Vec<u64> = nodes
            .iter()
            .filter_map(|node| Some(node.free?.amounts()[resource].saturating_sub(request[resource])))
            .collect();

        // The competing pods fill the most nodes if they start with the nodes that have the least to spare.
        slack_per_node.sort_unstable();
        let mut remaining = competing[resource];
        for slack in slack_per_node {
            if remaining <= slack {
                break;
            }
            remaining -= slack + 1;
            filled += 1;
        }
    }

    // However large a pod is, it fills at most one node.
    competing[PODS].min(filled)
}

/// Whether competing pods may leave no node for the next pod of a workload that has already `placed` some new pods.
///
/// For example, two nodes have 600m and 1000m free, each new pod requests 500m, and two competing pods request 150m
/// each. Filling both nodes takes 602m. The first new pod is safe, but the second is not: 300m + 500m are taken.
fn may_be_crowded_out(workload: &PlacedWorkload, nodes: &[&ObservedNode], competing: RoomAmounts, placed: u64) -> bool {
    if competing[PODS] == 0 {
        return false;
    }

    let taken = add_amounts(competing, workload.request.map(|each| each.saturating_mul(placed)));
    // Under a placement rule such as an anti-affinity, each new pod may close its node to the next pod.
    let closed_nodes = if workload.profile.rules.is_empty() { 0 } else { placed };
    let open_nodes = (nodes.len() as u64).saturating_sub(closed_nodes).max(1);
    fillable_nodes(nodes, workload.request, taken) >= open_nodes
}

fn requests_field(workload: &PlacedWorkload) -> Path {
    path!["services", &workload.name, "resources", "requests"]
}

fn shared_claims(blueprint: &Blueprint) -> BTreeMap<String, (String, String)> {
    let mut first_users = BTreeMap::new();
    let mut all = BTreeMap::new();
    for service in &blueprint.services {
        for volume in pod_volumes(blueprint, service)
            .into_iter()
            .filter(|it| it.is_common() && it.is_attached())
        {
            let first: &String = first_users
                .entry(volume.name.clone())
                .or_insert_with(|| service.name.clone());
            if *first != service.name {
                all.insert(first.clone(), (volume.name.clone(), service.name.clone()));
                all.insert(service.name.clone(), (volume.name, first.clone()));
            }
        }
    }
    all
}

impl PlacedCluster {
    pub(crate) fn new(blueprint: &Blueprint) -> Self {
        let mut cluster = blueprint.spec.cluster.clone().unwrap_or_default();
        for node in &mut cluster.nodes {
            node.zone = node
                .zone
                .take()
                .filter(|zone| blueprint.primary().spec.zones.contains(zone));
        }
        let neighbours = PodNeighbours::new(blueprint, &cluster.nodes);
        let mut all = Self::default();
        let mut pools = BTreeMap::new();
        for workload in neighbours.workloads.values() {
            all.zones_with_pods
                .extend(workload.places.iter().filter_map(|pod| pod.zone.clone()));
            if workload.profile.hold_reason().is_some() {
                continue;
            }
            let nodes = allowed_nodes(workload, cluster.nodes.iter().collect()).unwrap_or_default();
            let names: Vec<&String> = nodes.into_iter().map(|node| &node.name).collect();
            let pool = *pools.entry(names).or_insert_with_key(|names| {
                all.pools.push(names.iter().copied().cloned().collect());
                all.pools.len() - 1
            });
            for node in workload.places.iter().filter_map(|pod| pod.node.clone()) {
                let sum = all.movable.entry(node).or_default().entry(pool).or_default();
                *sum = add_amounts(*sum, workload.request);
            }
        }
        Self {
            cluster,
            neighbours,
            shared_claims: shared_claims(blueprint),
            ..all
        }
    }

    /// The limits on the `wanted` new pods of a service.
    pub(crate) fn limits(&self, service: &str, lost: LostPlaces<'_>, wanted: u64) -> Vec<PodLimit> {
        let doubts = self
            .shared_claim_need(service)
            .into_iter()
            .chain(self.unseen_zone_need(lost));
        let doubts = doubts.chain(self.control_plane_need(lost));
        let mut limits = Vec::from_iter(doubts.map(|need| PodLimit { pods: 0, need }));
        if let Some(workload) = self.neighbours.workloads.get(service)
            && workload.profile.places.as_ref().is_some_and(|places| places.has_nodes)
        {
            match self.node_limits(workload, lost, wanted) {
                Ok(more) => limits.extend(more),
                Err(need) => limits.push(PodLimit { pods: 0, need: *need }),
            }
        }
        limits
    }

    /// Without the API server, nothing is evicted, scheduled or promoted.
    pub(crate) fn control_plane_need(&self, lost: LostPlaces<'_>) -> Option<Requirement> {
        let places = &self.cluster.control_plane;
        let is_lost = |place: &PodPlace| {
            place.zone.as_deref().is_some_and(|zone| lost.zones.contains(&zone))
                || place.node.as_deref().is_some_and(|node| lost.nodes.contains(&node))
        };
        (!places.is_empty() && places.iter().all(is_lost)).then(|| {
            let reason = "the whole control plane is lost too, so nothing replaces a pod";
            ControlPlane.lost(
                &path!["cluster", "controlPlane"],
                reason,
                "run three control-plane nodes, in different zones",
            )
        })
    }

    /// The scheduler does not keep the pods of a ReadWriteOnce claim together.
    fn shared_claim_need(&self, service: &str) -> Option<Requirement> {
        let (claim, other) = self.shared_claims.get(service)?;
        let reason = format!("only one node can mount the PVC `{claim}`, which {other} may take to another node");
        Some(Volume.unknown(
            &path!["claims", claim, "accessMode"],
            reason,
            "use a ReadWriteMany volume",
        ))
    }

    /// Pods that all run in one zone suggest that the cluster has no other.
    fn unseen_zone_need(&self, lost: LostPlaces<'_>) -> Option<Requirement> {
        let zones = &self.zones_with_pods;
        let takes_all = !zones.is_empty() && zones.iter().all(|zone| lost.zones.contains(&zone.as_str()));
        (self.cluster.zones_assumed && takes_all).then(|| {
            Placement.unknown(
                &path!["cluster", "zonesAssumed"],
                format!("no pod or node was seen outside {}", lost.zones.join(" and ")),
                "if the cluster has other zones, set `cluster: {zonesAssumed: false}`",
            )
        })
    }

    /// The limits that the remaining nodes put on the `wanted` new pods of a workload.
    ///
    /// The nodes are filtered by the loss, by selectors and taints, and by the zones of the volumes. If one of these
    /// filters leaves no node, its requirement is the error. Affinities and topology spread constraints apply next. The
    /// free room is counted last, because room on a node that the pods may not use does not help them.
    fn node_limits(
        &self,
        workload: &PlacedWorkload,
        lost: LostPlaces<'_>,
        wanted: u64,
    ) -> Result<Vec<PodLimit>, Box<Requirement>> {
        let field = path!["cluster", "nodes"];
        let Some(nodes) = keep_nodes(self.cluster.nodes.iter().collect(), |node| !lost.takes_node(node)) else {
            let reason = "the cluster has no other ready node";
            return Err(Box::new(Placement.lost(&field, reason, "run nodes in several zones")));
        };
        let nodes = allowed_nodes(workload, nodes)?;
        let nodes = nodes_near_volumes(workload, lost, nodes)?;
        let (nodes, mut limits) = self.neighbours.apply_rules(workload, lost, nodes);
        if nodes.is_empty() {
            return Ok(limits);
        }

        limits.extend(self.room_limits(workload, lost, &nodes, wanted));

        if let Some(device) = &workload.device {
            let reason = format!("{} requests `{device}`, which hagen does not count", workload.name);
            limits.push(PodLimit {
                pods: 0,
                need: Capacity.unknown(&requests_field(workload), reason, "run a pod in each of two zones"),
            });
        }

        let is_room_assumed = self.cluster.room_assumed || nodes.iter().any(|node| node.free.is_none());
        if is_room_assumed {
            let assumption = "pods of other namespaces, which hagen did not read, leave room on the nodes";
            limits.push(PodLimit {
                pods: 0,
                need: Capacity.assumed(&path!["cluster", "roomAssumed"], assumption),
            });
        }
        Ok(limits)
    }

    /// How many new pods fit on the `eligible` nodes, of which there must be at least one. A second, lower limit
    /// follows if other displaced pods may take the room first.
    fn room_limits(
        &self,
        workload: &PlacedWorkload,
        lost: LostPlaces<'_>,
        eligible: &[&ObservedNode],
        wanted: u64,
    ) -> Vec<PodLimit> {
        let name = &workload.name;
        let request = workload.request;
        let (field, fix) = self.room_advice(workload, eligible);
        let pod = format!("a new pod of {name} ({}m CPU, {}Mi)", request[CPU], request[MEMORY]);

        let mut nodes = eligible.to_vec();
        nodes.retain(|node| free_slots(node, request) > 0);
        let slots = nodes.iter().map(|node| free_slots(node, request)).sum();
        // A pod with a priority class may preempt other pods, so full nodes do not prove that it stays pending.
        let need = match workload.pod.field("priorityClassName") {
            Value::Null => Capacity.lost(&field, format!("no remaining node has room for {pod}"), fix),
            _ => Capacity.unknown(
                &field,
                format!("{pod} fits only if its priority evicts other pods"),
                fix,
            ),
        };
        let mut limits = vec![PodLimit { pods: slots, need }];

        let competing = self.competing_requests(workload, lost, &nodes);
        let is_next_in_doubt = |placed: &u64| may_be_crowded_out(workload, &nodes, competing, *placed);
        if let Some(pods) = (0..wanted.min(slots)).find(is_next_in_doubt) {
            let reason = format!("other displaced pods may take the room for {pod}");
            limits.push(PodLimit {
                pods,
                need: Capacity.unknown(&field, reason, fix),
            });
        }
        limits
    }

    /// The field and the fix to report if the `eligible` nodes lack room.
    fn room_advice(&self, workload: &PlacedWorkload, eligible: &[&ObservedNode]) -> (Path, &'static str) {
        const POD_WITHOUT_REQUESTS: RoomAmounts = [0, 0, 1];

        // Lower requests do not help if every node reaches its pod limit before it runs out of CPU or memory.
        let is_at_pod_limit = eligible
            .iter()
            .all(|node| free_slots(node, workload.request) == free_slots(node, POD_WITHOUT_REQUESTS));
        if !is_at_pod_limit {
            return (requests_field(workload), "add nodes, or lower the requests");
        }

        let mut nodes = self.cluster.nodes.iter();
        let index = nodes.position(|node| node.name == eligible[0].name).unwrap_or_default();
        let field = path!["cluster", "nodes"].index(index).key("free").key("pods");
        (field, "add nodes, or raise their pod limit (the kubelet's `maxPods`)")
    }

    /// The requests of the other lost pods that may move to these nodes.
    fn competing_requests(
        &self,
        workload: &PlacedWorkload,
        lost: LostPlaces<'_>,
        nodes: &[&ObservedNode],
    ) -> RoomAmounts {
        let mut sum = RoomAmounts::default();
        let mut overlaps = BTreeMap::new();
        let mut own = 0;
        for node in self.cluster.nodes.iter().filter(|node| lost.takes_node(node)) {
            sum = add_amounts(sum, node.others.unwrap_or_default().amounts());
            for (pool, requests) in self.movable.get(&node.name).into_iter().flatten() {
                let shares_node = || nodes.iter().any(|node| self.pools[*pool].contains(&node.name));
                if *overlaps.entry(*pool).or_insert_with(shares_node) {
                    sum = add_amounts(sum, *requests);
                }
            }
            own += workload
                .places
                .iter()
                .filter(|pod| pod.node.as_ref() == Some(&node.name))
                .count() as u64;
        }
        let own = if workload.profile.hold_reason().is_some() {
            0
        } else {
            own
        };
        [0, 1, 2].map(|at| sum[at].saturating_sub(workload.request[at].saturating_mul(own)))
    }
}

/// The nodes that pass a test, unless none does.
fn keep_nodes(mut nodes: Vec<&ObservedNode>, passes: impl Fn(&ObservedNode) -> bool) -> Option<Vec<&ObservedNode>> {
    nodes.retain(|node| passes(node));
    (!nodes.is_empty()).then_some(nodes)
}

/// The nodes that the pods select and tolerate.
fn allowed_nodes<'n>(
    workload: &PlacedWorkload,
    nodes: Vec<&'n ObservedNode>,
) -> Result<Vec<&'n ObservedNode>, Box<Requirement>> {
    let name = &workload.name;
    let selection = NodeSelection::from_pod(&workload.pod.0);
    let selected = keep_nodes(nodes.clone(), |node| node.is_selected(&selection)).ok_or_else(|| {
        let passing = |key, accepts: &dyn Fn(Option<&str>) -> bool| nodes.iter().any(|node| accepts(node.label(key)));
        let narrowest = selection
            .conditions()
            .min_by_key(|it| passing(it.key, &|label| it.accepts(label)));
        let field = narrowest.map_or("nodeSelector", |condition| condition.field);
        let reason = format!("the {field} of {name} matches none of the remaining nodes");
        Placement.lost(&workload.pod_path(field), reason, "let it match nodes in several zones")
    })?;
    let tolerations = workload.pod.field("tolerations");
    let example = selected
        .first()
        .and_then(|&node| Some((node.name.as_str(), node.repelling_taint(tolerations)?)));
    keep_nodes(selected, |node| node.repelling_taint(tolerations).is_none()).ok_or_else(|| {
        let (node, taint) = example.unwrap_or_default();
        let reason = format!("every remaining node for {name} is cordoned or tainted ({node} has `{taint}`)");
        Box::new(Placement.lost(
            &workload.pod_path("tolerations"),
            reason,
            "uncordon or add nodes, or tolerate the taint",
        ))
    })
}

/// The nodes that can mount the volumes that survive. A restored volume may lie anywhere.
fn nodes_near_volumes<'n>(
    workload: &PlacedWorkload,
    lost: LostPlaces<'_>,
    mut nodes: Vec<&'n ObservedNode>,
) -> Result<Vec<&'n ObservedNode>, Box<Requirement>> {
    for volume in workload
        .profile
        .volumes
        .iter()
        .filter(|volume| !volume.origin.is_local())
    {
        let of_pods = workload
            .places
            .iter()
            .filter(|pod| lost.takes_pod(pod))
            .filter_map(|pod| pod.zone.as_deref());
        let mut zones: Vec<&str> = match volume.claim.scope {
            Some(VolumeScope::Zone) => Vec::from_iter(of_pods.collect::<BTreeSet<_>>()),
            Some(VolumeScope::Region) => volume.claim.zones.iter().map(String::as_str).collect(),
            Some(VolumeScope::Node | VolumeScope::Global) | None => continue,
        };
        zones.retain(|zone| !lost.zones.contains(zone));
        nodes = keep_nodes(nodes, |node| {
            zones.is_empty() || may_lie_in(node.zone.as_deref(), &zones)
        })
        .ok_or_else(|| {
            let zones = zones.join(" or ");
            let reason = format!(
                "the PVC `{}` is in {zones}, where no node is left for its pod",
                volume.name
            );
            Placement.lost(&path!["cluster", "nodes"], reason, format!("add a node in {zones}"))
        })?;
    }
    Ok(nodes)
}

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
use crate::blueprint::cluster_nodes::{NodeRoom, ObservedCluster, ObservedNode};
use crate::blueprint::pod_place::PodPlace;
use crate::blueprint::volume_claims::VolumeScope;
use crate::kubernetes::node_selection::NodeSelection;
use crate::path;
use crate::plan::pod_volumes::pod_volumes;
use crate::plan::running_pods::may_lie_in;

/// Millicores, MiB and pods.
type RoomAmounts = [u64; 3];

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

/// The pods with this request that fit on a node.
fn free_slots(node: &ObservedNode, request: RoomAmounts) -> u64 {
    let free = node.free.into_iter().flat_map(NodeRoom::amounts);
    free.zip(request)
        .filter_map(|(free, each)| free.checked_div(each))
        .min()
        .unwrap_or(u32::MAX.into())
}

/// The most nodes that rivals can fill so far that a pod with this request no longer fits.
fn fillable_nodes(nodes: &[&ObservedNode], request: RoomAmounts, rivals: RoomAmounts) -> u64 {
    let by_resource = |at: usize| {
        let mut slack: Vec<u64> = nodes
            .iter()
            .filter_map(|node| Some(node.free?.amounts()[at].saturating_sub(request[at])))
            .collect();
        slack.sort_unstable();
        let filled = slack.into_iter().scan(rivals[at], |rest, slack| {
            rest.checked_sub(slack + 1).map(|it| *rest = it)
        });
        filled.count() as u64
    };
    (0..3)
        .filter(|at| request[*at] > 0)
        .map(by_resource)
        .sum::<u64>()
        .min(rivals[2])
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
        let mut cluster = blueprint.extensions().cluster.clone().unwrap_or_default();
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
        let reason = format!("only one node can mount the claim `{claim}`, which {other} may take to another node");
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
                "if the cluster has other zones, write `cluster: {zonesAssumed: false}`",
            )
        })
    }

    /// The error is the need that leaves no node at all.
    fn node_limits(
        &self,
        workload: &PlacedWorkload,
        lost: LostPlaces<'_>,
        wanted: u64,
    ) -> Result<Vec<PodLimit>, Box<Requirement>> {
        let name = &workload.name;
        let at = path!["cluster", "nodes"];
        let request = workload.request;
        let nodes = keep_nodes(self.cluster.nodes.iter().collect(), |node| !lost.takes_node(node))
            .ok_or_else(|| Placement.lost(&at, "the cluster has no other ready node", "run nodes in several zones"))?;
        let nodes = nodes_near_volumes(workload, lost, allowed_nodes(workload, nodes)?)?;
        let (mut nodes, mut limits) = self.neighbours.apply_rules(workload, lost, nodes);
        if nodes.is_empty() {
            return Ok(limits);
        }
        // Lower requests gain nothing on a node that runs out of pods first.
        let is_at_pod_limit = nodes
            .iter()
            .all(|node| free_slots(node, request) == free_slots(node, [0, 0, 1]));
        let first = self
            .cluster
            .nodes
            .iter()
            .position(|node| node.name == nodes[0].name)
            .unwrap_or_default();
        let pod_limit = path!["cluster", "nodes"].index(first).key("free").key("pods");
        nodes.retain(|node| free_slots(node, request) > 0);
        let requests = path!["services", name, "resources", "requests"];
        let (field, fix) = if is_at_pod_limit {
            (
                &pod_limit,
                "add nodes, or raise their pod limit (the kubelet's `maxPods`)",
            )
        } else {
            (&requests, "add nodes, or lower the requests")
        };
        let pod = format!("a new pod of {name} ({}m CPU, {}Mi)", request[0], request[1]);
        let need = match workload.pod.field("priorityClassName") {
            Value::Null => Capacity.lost(field, format!("no remaining node has room for {pod}"), fix),
            _ => Capacity.unknown(field, format!("{pod} fits only if its priority evicts other pods"), fix),
        };
        let slots = nodes.iter().map(|node| free_slots(node, request)).sum();
        limits.push(PodLimit { pods: slots, need });
        let rivals = self.rival_requests(workload, lost, &nodes);
        let is_doubtful = |placed: &u64| {
            let taken = add_amounts(rivals, request.map(|each| each.saturating_mul(*placed)));
            let occupied = if workload.profile.rules.is_empty() { 0 } else { *placed };
            rivals[2] > 0
                && fillable_nodes(&nodes, request, taken) >= (nodes.len() as u64).saturating_sub(occupied).max(1)
        };
        limits.extend((0..wanted.min(slots)).find(is_doubtful).map(|pods| {
            let reason = format!("other displaced pods may take the room for {pod}");
            PodLimit {
                pods,
                need: Capacity.unknown(field, reason, fix),
            }
        }));
        limits.extend(workload.device.as_ref().map(|device| {
            let reason = format!("{name} requests `{device}`, which hagen does not count");
            PodLimit {
                pods: 0,
                need: Capacity.unknown(&requests, reason, "run a pod in each of two zones"),
            }
        }));
        if self.cluster.room_assumed || nodes.iter().any(|node| node.free.is_none()) {
            let assumption = "pods of other namespaces, which hagen did not read, leave room on the nodes";
            limits.push(PodLimit {
                pods: 0,
                need: Capacity.assumed(&path!["cluster", "roomAssumed"], assumption),
            });
        }
        Ok(limits)
    }

    /// The requests of the other lost pods that may move to these nodes.
    fn rival_requests(&self, workload: &PlacedWorkload, lost: LostPlaces<'_>, nodes: &[&ObservedNode]) -> RoomAmounts {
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
                "the claim `{}` is in {zones}, where no node is left for its pod",
                volume.name
            );
            Placement.lost(&path!["cluster", "nodes"], reason, format!("add a node in {zones}"))
        })?;
    }
    Ok(nodes)
}

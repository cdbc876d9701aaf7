//! Reads where pods and volumes are, and where new pods can go.

mod claims;
mod drivers;
mod nodes;
mod pods;
mod zones;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::draft::Draft;
use super::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use super::origins::{Origin, Origins};
use super::workload::ImportedWorkload;
use super::writing::CommentedYaml;
use crate::blueprint::raw::cluster_nodes::{ObservedCluster, ObservedNode};
use crate::blueprint::raw::pod_place::PodPlace;
use crate::blueprint::raw::volume_claims::{VolumeAccess, VolumeClaim, own_claim_name};
use crate::kubernetes::node_selection::NodeSelection;
use crate::path;
use claims::{CLAIM, describe_ordinals, merge_ordinals};
pub(super) use claims::{class_name, describe_claim};
pub(super) use nodes::{count_instance_nodes, implied_node};
use pods::reported_ready;
pub(super) use pods::{PodsByLabel, is_ready, pod_place};
pub(super) use zones::{
    add_assumed_zones, assumes_zones, cluster_region, cluster_zones, count_hosts_by_zone, is_place_name,
    lacks_zone_labels, seen_zones,
};

/// The sources seldom show where a file server is, so without the overlay a zone loss would become unknown.
const SHARE_VOLUME: &str = "use a ReadWriteMany volume that spans [[zones|nodes]], and set its `scope: region` under \
    `claims` in an overlay";

type ClaimsByName = BTreeMap<String, VolumeClaim>;

/// The nodes that all namespaces share.
pub(super) struct ClusterPlaces {
    nodes: Vec<ObservedNode>,
    control_plane: Vec<PodPlace>,
    /// Whether the node of any judged pod is known. Without that, the nodes decide nothing.
    has_pods: bool,
}

/// Adds the places to the workloads, and describes their claims.
pub(super) fn import_places(objects: &NamespaceObjects<'_>, draft: &mut Draft<'_>, cluster: &mut ClusterPlaces) {
    let pods = PodsByLabel::new(objects);
    let mut claims = ClaimsByName::new();
    let mut templates = ClaimsByName::new();
    for (&service, workload) in &mut draft.services {
        let object = objects.find(&workload.kind, &workload.name);
        let wanted = object["status"]["desiredNumberScheduled"]
            .as_u64()
            .filter(|_| reported_ready(object).is_some());
        let is_idle = wanted.or(object["spec"]["replicas"].as_u64()) == Some(0);
        if is_idle {
            let kind = &workload.kind;
            let name = &workload.name;
            draft.unread.insert(format!(
                "{kind} {name} is scaled to 0: its results apply only once it runs"
            ));
        }
        let places = if is_idle || workload.fields.contains_key("job") {
            None
        } else {
            pods.ready_places(objects, object)
                .or_else(|| places_without_pods(objects, object))
        };
        let first_zone = places.iter().flatten().find_map(|place| place.zone.as_ref());
        add_mounted_claims(objects, workload, first_zone, &mut claims, &mut draft.origins);
        add_claim_templates(objects, service, workload, &mut templates, &mut draft.origins);
        count_eligible_nodes(objects, &cluster.nodes, workload, places.is_some());
        if let Some(places) = places {
            cluster.has_pods |= places.iter().any(|place| place.node.is_some());
            workload.rest.insert("places".to_owned(), json!(places));
        }
        add_placement_origins(service, workload, &mut draft.origins);
    }
    draft.claim_templates = templates.keys().cloned().collect();
    claims.extend(templates);
    for name in draft
        .stores
        .iter()
        .flat_map(|it| it.spec.backups.values())
        .filter_map(|it| it.claim.as_ref())
    {
        claims
            .entry(name.to_string())
            .or_insert_with_key(|name| describe_claim(objects, objects.find(CLAIM, name)));
    }
    for (name, found) in std::mem::take(&mut draft.claim_protection) {
        claims.entry(name).and_modify(|claim| {
            claim.backup = found.backup;
            claim.scratch = found.scratch;
        });
    }
    draft.claims = claims;
}

impl ClusterPlaces {
    pub(super) fn new(objects: &NamespaceObjects<'_>, drafts: &[Draft<'_>]) -> Self {
        let workloads = drafts.iter().flat_map(|draft| draft.services.values());
        let used: BTreeSet<&str> = workloads
            .flat_map(|workload| nodes::used_labels(&workload.pod))
            .collect();
        Self {
            nodes: nodes::ready_nodes(objects, &used),
            control_plane: nodes::control_plane(objects),
            has_pods: false,
        }
    }

    pub(super) fn add_origins(&self, origins: &mut Origins) {
        if let Some(node) = self.control_plane.first().and_then(|place| place.node.as_ref()) {
            let advice = "run three control-plane nodes[[, in different zones|]]";
            origins.add(
                path!["cluster", "controlPlane"],
                Origin::new("Node", node, "").advice(advice),
            );
        }
        let nodes = &self.nodes;
        if let Some(node) = nodes.first() {
            let advice = "add nodes, so that [[each of several zones|the cluster]] has at least two on which the pod \
                can run";
            origins.add(
                path!["cluster", "nodes"],
                Origin::new("Node", &node.name, "").advice(advice),
            );
        }
        for (at, node) in nodes.iter().enumerate() {
            let origin = Origin::new("Node", &node.name, "status.allocatable.pods");
            let advice = "add nodes, or raise their pod limit (the kubelet's `maxPods`)";
            origins.add(
                path!["cluster", "nodes"].index(at).key("free").key("pods"),
                origin.advice(advice),
            );
        }
    }

    /// The sections `claims` and `cluster`.
    pub(super) fn render(self, objects: &NamespaceObjects<'_>, draft: &mut Draft<'_>) -> String {
        let Self {
            mut nodes,
            control_plane,
            has_pods,
        } = self;
        nodes.retain(|_| has_pods);
        // Every cluster runs pods in `kube-system`, so sources without them leave some pods out.
        let is_system_pod = |pod: &Value| pod["metadata"]["namespace"] == "kube-system";
        let room_assumed = !nodes.is_empty() && !objects.cluster.of_kind("Pod").any(is_system_pod);
        let mut out = CommentedYaml::default();
        push_claims(&mut out, std::mem::take(&mut draft.claims));
        // Without `zonesAssumed`, `check` would ask to spread a Cluster over zones that may not exist.
        let has_unplaced_cluster = assumes_zones(objects) && objects.of_kind("Cluster").next().is_some();
        if !draft.services.is_empty() || !control_plane.is_empty() || has_unplaced_cluster {
            out.push_line("");
            out.push_comment(
                0,
                "This section and `adopted.places` are a snapshot. Import again when pods or nodes change.",
            );
            let cluster = ObservedCluster {
                zones_assumed: assumes_zones(objects),
                room_assumed,
                nodes,
                control_plane,
            };
            out.push_entry(0, "cluster", &json!(cluster));
        }
        out.into_text()
    }
}

/// The status tells how many pods are ready, and zonal volumes tell where those of a StatefulSet run.
fn places_without_pods(objects: &NamespaceObjects<'_>, workload: &Value) -> Option<Vec<PodPlace>> {
    let wanted = workload["spec"]["replicas"].as_u64().unwrap_or(1).min(10_000);
    if let Some(ready) = reported_ready(workload).filter(|ready| *ready < wanted) {
        return Some(vec![PodPlace::default(); ready as usize]);
    }
    array_or_empty(&workload["spec"]["volumeClaimTemplates"])
        .iter()
        .find_map(|template| {
            let ordinals = describe_ordinals(objects, workload, template).into_iter();
            ordinals
                .map(|claim| {
                    Some(PodPlace {
                        zone: Some(claim.zone?),
                        node: None,
                    })
                })
                .collect()
        })
}

/// Counts the nodes that take a workload's new pods, where their number can decide a verdict.
fn count_eligible_nodes(
    objects: &NamespaceObjects<'_>,
    nodes: &[ObservedNode],
    workload: &mut ImportedWorkload,
    is_placed: bool,
) {
    let Some(selection) = workload.pod.as_object().map(NodeSelection::from_pod) else {
        return;
    };
    let picks = selection.conditions().any(|condition| condition.picks_nodes());
    let is_eligible =
        |it: &&ObservedNode| it.is_selected(&selection) && it.repelling_taint(&workload.pod["tolerations"]).is_none();
    let mut zones: BTreeMap<&str, usize> = BTreeMap::new();
    for zone in nodes.iter().filter(is_eligible).filter_map(|node| node.zone.as_deref()) {
        *zones.entry(zone).or_default() += 1;
    }
    // A provider's store may add a zone without nodes to the region.
    let is_narrow = objects.cluster.has_terraform
        || zones.values().filter(|count| **count > 1).sum::<usize>() < objects.of_kind("Node").count();
    // Without pods the blueprint lists no nodes, but a hard spread over nodes needs to know whether one is spare.
    let needs_spare = !is_placed
        && workload
            .fields
            .get("spread")
            .is_some_and(|spread| spread["node"] == "hard");
    if !zones.is_empty() && (picks || is_narrow || needs_spare) {
        workload.rest.insert("eligibleNodes".to_owned(), json!(zones));
    } else if picks {
        let note = "It selects nodes that the sources do not show. Count them by zone in `adopted.eligibleNodes`.";
        workload.notes.push(note.to_owned());
    }
}

fn add_placement_origins(service: &str, workload: &ImportedWorkload, origins: &mut Origins) {
    let origin = Origin::new(&workload.kind, &workload.name, "status");
    origins.add(
        path!["services", service, "adopted", "places"],
        origin.advice("get its pods ready; `kubectl describe pod` shows the cause"),
    );
}

/// `prefix` leads from the object to the claim.
fn add_claim_origins(origins: &mut Origins, claim: &str, (kind, name): (&str, &str), prefix: &str) {
    let origin = |field: &str| Origin::new(kind, name, format!("{prefix}{field}").trim_end_matches('.'));
    origins.add(path!["claims", claim], origin(""));
    let advice =
        "back it up, for example with a Velero Schedule. If it may start empty, set `scratch: true` in an overlay";
    origins.add_default(path!["claims", claim, "backup"], origin("").advice(advice));
    origins.add(path!["claims", claim, "scope"], origin("spec.storageClassName"));
    origins.add(
        path!["claims", claim, "accessMode"],
        origin("spec.accessModes").advice(SHARE_VOLUME),
    );
}

fn add_mounted_claims(
    objects: &NamespaceObjects<'_>,
    workload: &ImportedWorkload,
    pod_zone: Option<&String>,
    claims: &mut ClaimsByName,
    origins: &mut Origins,
) {
    let pod = workload.pod_in(objects);
    let volumes = pod.lasting_volumes().map(|name| pod.volume(name));
    for name in volumes.filter_map(|volume| volume["persistentVolumeClaim"]["claimName"].as_str()) {
        let claim = claims
            .entry(name.to_owned())
            .or_insert_with(|| describe_claim(objects, objects.find(CLAIM, name)));
        if claim.zone.is_none() && claim.is_zonal() && claim.access_mode != Some(VolumeAccess::Shared) {
            claim.zone = pod_zone.cloned();
        }
        add_claim_origins(origins, name, (CLAIM, name), "");
    }
}

fn add_claim_templates(
    objects: &NamespaceObjects<'_>,
    service: &str,
    workload: &ImportedWorkload,
    claims: &mut ClaimsByName,
    origins: &mut Origins,
) {
    let set = objects.find(&workload.kind, &workload.name);
    for (at, template) in array_or_empty(&set["spec"]["volumeClaimTemplates"]).iter().enumerate() {
        let name = own_claim_name(str_or_empty(&template["metadata"]["name"]), service);
        add_claim_origins(
            origins,
            &name,
            (&workload.kind, &workload.name),
            &format!("spec.volumeClaimTemplates[{at}]."),
        );
        claims.insert(name, merge_ordinals(&describe_ordinals(objects, set, template)));
    }
}

fn is_dns_label(label: &str) -> bool {
    let is_alphanumeric = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    label.starts_with(is_alphanumeric)
        && label.ends_with(is_alphanumeric)
        && label.chars().all(|c| c == '-' || is_alphanumeric(c))
}

fn push_claims(out: &mut CommentedYaml, mut claims: ClaimsByName) {
    // A name that was never filled in cannot be a key.
    claims.retain(|name, _| name.len() <= 253 && name.split('.').all(is_dns_label));
    if !claims.is_empty() {
        out.push_line("");
        out.push_comment(
            0,
            "For each volume without `backup`, add `backup: {maxAge: 1d}` if it is backed up, or `scratch: true` if \
             it may start empty.",
        );
        out.push_line("claims:");
    }
    for (name, claim) in claims {
        if claim.scope.or(claim.assumed_scope).is_none() {
            out.push_comment(
                2,
                "The sources do not show its `scope`. Set it to node, zone or region.",
            );
        }
        out.push_entry(2, &name, &json!(claim));
    }
}

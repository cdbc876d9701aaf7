//! Finds scheduling rules that would keep an existing pod away from its volume.
//!
//! The apply succeeds and the pod keeps running. Its replacement then stays Pending until someone deletes the volume.

use std::collections::BTreeMap;

use serde_json::Value;

use super::subject::{RiskSubject, StorePart, is_from_hagen, pod_template, string_at};
use super::workloads::restart_rating;
use crate::blueprint::raw::volume_claims::{VolumeClaim, VolumeScope, own_claim_name};
use crate::blueprint::{Blueprint, Region};
use crate::diff::{Change, ChangeKind, Risk, RiskRating};
use crate::kubernetes::cloudnative_instances::cluster_rules;
use crate::kubernetes::node_selection::{NodeLabel, NodeSelection, ZONE};
use crate::kubernetes::scheduling::{PodDomain, RuleKind, template_rules};
use crate::kubernetes::tree::array_or_empty;

/// The fields of a pod or a Cluster that restrict its nodes.
const SELECTION_FIELDS: [&str; 2] = ["spec.nodeSelector", "spec.affinity"];
const SPREAD_FIELDS: [&str; 2] = ["spec.topologySpreadConstraints", "spec.affinity"];

/// A workload or a CloudNativePG Cluster before and after an apply.
pub(super) struct RescheduledWorkload<'a> {
    pub blueprint: &'a Blueprint,
    pub region: &'a Region,
    pub old: &'a Value,
    pub new: &'a Value,
    /// All deployed objects.
    pub shown: &'a [&'a Value],
}

/// A volume that only the nodes of one zone, or only one node, may be able to mount.
struct BoundVolume<'a> {
    /// Its entry in `claims`.
    facts: Option<&'a VolumeClaim>,
    is_per_pod: bool,
}

impl BoundVolume<'_> {
    fn scope(&self) -> Option<VolumeScope> {
        self.facts?.scope
    }
}

impl<'a> RescheduledWorkload<'a> {
    /// Raises the risk of the changes that separate a pod from its volume.
    pub(super) fn rate_changes(&self, changes: &mut [Change]) {
        if changes.is_empty() {
            return;
        }

        let volumes = self.bound_volumes();
        // Pods that share a volume of unknown scope may already run in several zones.
        if volumes
            .iter()
            .any(|volume| volume.is_per_pod || volume.scope().is_some())
            && let Some(rating) = self.rate_spread()
        {
            set_rating(changes, &SPREAD_FIELDS, &rating);
        }
        if let Some(place) = volumes.iter().find_map(|volume| self.find_excluded_place(volume)) {
            let why = format!("the pods can no longer run {place}, so a pod whose volume is there stays Pending");
            let how = "keep the pods where their volumes are, or copy the data to new volumes first";
            set_rating(
                changes,
                &SELECTION_FIELDS,
                &RiskRating::new(Risk::DataLoss, why).by(how),
            );
        }
    }

    fn bound_volumes(&self) -> Vec<BoundVolume<'a>> {
        let claims = &self.blueprint.spec.claims;
        let mut volumes = Vec::new();
        if is_cnpg_cluster(self.old) {
            volumes.push(BoundVolume {
                facts: None,
                is_per_pod: true,
            });
        }
        for template in array_or_empty(&self.old["spec"]["volumeClaimTemplates"]) {
            let name = own_claim_name(object_name(template), object_name(self.old));
            volumes.push(BoundVolume {
                facts: claims.get(name.as_str()),
                is_per_pod: true,
            });
        }
        for name in mounted_claims(self.old) {
            volumes.push(BoundVolume {
                facts: claims.get(name),
                is_per_pod: false,
            });
        }
        volumes.retain(|volume| volume.scope().is_none_or(|scope| scope <= VolumeScope::Zone));
        volumes
    }

    /// Describes a place where the volume may be, and which only the old rules allow.
    fn find_excluded_place(&self, volume: &BoundVolume<'a>) -> Option<String> {
        let old = node_selection(self.old);
        let new = node_selection(self.new);
        let is_excluded = |zone: &&str| allows_zone(&old, zone) && !allows_zone(&new, zone);
        if let Some(zone) = self.possible_zones(volume, &old).into_iter().find(is_excluded) {
            return Some(format!("in {zone}"));
        }

        // A node pool usually spans the zones, so other labels than the host name matter only for a local disk.
        let is_local = volume.scope() == Some(VolumeScope::Node);
        let is_binding = |label| label == NodeLabel::Host || (is_local && label == NodeLabel::Other);
        let mut binding = new.conditions().filter(|condition| is_binding(condition.label()));
        let narrowed = binding.find(|condition| (is_local || condition.picks_nodes()) && !old.implies(condition))?;
        Some(format!(
            "on the nodes that the new rule for `{}` excludes",
            narrowed.key
        ))
    }

    /// The zones that may contain the volume, from the best evidence.
    fn possible_zones(&self, volume: &BoundVolume<'a>, old: &NodeSelection<'a>) -> Vec<&'a str> {
        let stated = volume
            .facts
            .into_iter()
            .flat_map(|facts| facts.zone.iter().chain(&facts.zones));
        // `claims` describes the primary region.
        let stated: Vec<&str> = stated.map(String::as_str).collect();
        if !stated.is_empty() && self.region.is_primary() {
            return stated;
        }
        self.observed_zones()
            .or_else(|| old.listed_values(NodeLabel::Zone))
            .unwrap_or_else(|| self.region.spec.zones.iter().map(String::as_str).collect())
    }

    /// Rates a lower limit of pods in a zone. For example, three members in two zones have two volumes in one zone.
    /// With a third zone the limit falls to one, and the second of those members cannot restart.
    fn rate_spread(&self) -> Option<RiskRating> {
        let pods = self.remaining_pods();
        let zones = self.region.spec.zones.len();
        let old_limit = zone_limit(self.old, pods, zones);
        let limit = zone_limit(self.new, pods, zones);
        if limit >= old_limit {
            return None;
        }

        let effect = format!(
            "a zone may now run only {limit} of these pods, so any further pod with a volume there stays Pending \
             after a restart"
        );
        let Some(observed) = self.observed_zones() else {
            return self.rate_unknown_zones(&effect);
        };

        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for zone in observed {
            *counts.entry(zone).or_default() += 1;
        }
        let (zone, count) = counts.into_iter().find(|(_, count)| *count > limit)?;
        let why = format!("{effect}; {zone} has {count}");
        Some(RiskRating::new(Risk::DataLoss, why).by(format!(
            "undo the edit, or after the apply delete the PVC and the pod of a replica in {zone}, and rebuild that \
             replica in another zone"
        )))
    }

    /// Rates a lower limit if no source shows where the pods are.
    fn rate_unknown_zones(&self, effect: &str) -> Option<RiskRating> {
        // The rules of an object that hagen takes over say too little about where its pods are.
        if !is_from_hagen(self.old) {
            return None;
        }

        // The members that remain of a larger cluster usually fit, and roll.sh has the evidence that is missing here.
        let subject = RiskSubject::of(self.new);
        if subject.part == Some(StorePart::Postgres) && subject.on_delete && pod_count(self.new) < pod_count(self.old) {
            return Some(RiskRating {
                why: format!(
                    "{effect}; roll.sh checks the zones, and refuses to restart such a member. To check them now, add \
                     the output of `kubectl get pods,nodes -o yaml` to `--against`"
                )
                .into(),
                ..restart_rating(subject)
            });
        }
        Some(RiskRating::unrated(format!(
            "{effect}; no source shows their zones, so add the output of `kubectl get pods,nodes -o yaml` to \
             `--against`"
        )))
    }

    fn remaining_pods(&self) -> usize {
        pod_count(self.old).min(pod_count(self.new))
    }

    /// The zone of each pod that remains, if the sources show all of them.
    fn observed_zones(&self) -> Option<Vec<&'a str>> {
        let mut pods = self.shown.to_vec();
        pods.retain(|object| self.pod_number(object).is_some());
        // The pods with the highest numbers are removed first, but CloudNativePG keeps its primary.
        let is_primary = |pod: &Value| pod["metadata"]["labels"]["cnpg.io/instanceRole"] == "primary";
        pods.sort_by_key(|pod| (!is_primary(pod), self.pod_number(pod)));

        let remaining = pods.get(..self.remaining_pods())?;
        remaining.iter().map(|pod| self.pod_zone(pod)).collect()
    }

    /// The number in the name of an object, if it is a pod of this workload that may remain.
    fn pod_number(&self, object: &Value) -> Option<usize> {
        if object["kind"] != "Pod" || object["metadata"]["namespace"] != self.old["metadata"]["namespace"] {
            return None;
        }
        let (owner, number) = object_name(object).rsplit_once('-')?;
        let number: usize = number.parse().ok()?;
        let may_remain = is_cnpg_cluster(self.old) || number < self.remaining_pods();
        (owner == object_name(self.old) && may_remain).then_some(number)
    }

    fn pod_zone(&self, pod: &'a Value) -> Option<&'a str> {
        let is_its_node = |node: &&Value| node["kind"] == "Node" && pod["spec"]["nodeName"] == object_name(node);
        let labelled = self.shown.iter().copied().find(is_its_node).unwrap_or(pod);
        labelled["metadata"]["labels"][ZONE].as_str()
    }
}

/// Rates a removed workload whose PVC a rendered workload expects in another namespace.
pub(super) fn rate_left_claim<'a>(old: &Value, rendered: impl Iterator<Item = &'a Value>) -> Option<RiskRating> {
    let namespace = string_at(old, "/metadata/namespace");
    let claims: Vec<&str> = mounted_claims(old).collect();
    if claims.is_empty() {
        return None;
    }

    let elsewhere = rendered.filter(|new| string_at(new, "/metadata/namespace") != namespace);
    let claim = elsewhere
        .flat_map(mounted_claims)
        .find(|claim| claims.contains(claim))?;
    let why = format!("the PVC {claim} stays in the namespace {namespace}, where the new pods cannot mount it");
    Some(RiskRating::new(Risk::DataLoss, why).by("keep the namespace, or copy the data to a PVC in the new namespace"))
}

fn mounted_claims(object: &Value) -> impl Iterator<Item = &str> {
    let volumes = array_or_empty(&scheduling_spec(object)["volumes"]).iter();
    volumes.filter_map(|volume| volume["persistentVolumeClaim"]["claimName"].as_str())
}

fn set_rating(changes: &mut [Change], fields: &[&str], rating: &RiskRating) {
    for change in changes {
        let is_applied = !matches!(change.what, ChangeKind::Foreign(_));
        if is_applied && fields.iter().any(|field| change.at.contains(field)) {
            change.graded = rating.clone();
        }
    }
}

fn object_name(object: &Value) -> &str {
    string_at(object, "/metadata/name")
}

fn is_cnpg_cluster(object: &Value) -> bool {
    object["kind"] == "Cluster" && RiskSubject::of(object).is_cnpg()
}

/// The `spec` of the pods, or that of a Cluster.
fn scheduling_spec(object: &Value) -> &Value {
    &pod_template(object).unwrap_or(object)["spec"]
}

fn pod_count(object: &Value) -> usize {
    let spec = &object["spec"];
    let count = spec["replicas"].as_u64().or_else(|| spec["instances"].as_u64());
    // A workload without pods still has its volumes.
    count.unwrap_or(1).max(1) as usize
}

fn node_selection(object: &Value) -> NodeSelection<'_> {
    let spec = scheduling_spec(object);
    let affinity = &spec["affinity"];
    let parent = if is_cnpg_cluster(object) { affinity } else { spec };
    NodeSelection::new(&parent["nodeSelector"], &affinity["nodeAffinity"])
}

fn allows_zone(selection: &NodeSelection<'_>, zone: &str) -> bool {
    selection.allows(|condition| condition.label() != NodeLabel::Zone || condition.accepts(Some(zone)))
}

/// How many of `pods` the rules of an object allow in one zone.
fn zone_limit(object: &Value, pods: usize, zones: usize) -> usize {
    let rules = match pod_template(object) {
        Some(template) => template_rules(template, object["metadata"]["namespace"].as_str()),
        None => cluster_rules(object),
    };
    let of_zones = rules.0.iter().filter(|rule| rule.domain() == Some(PodDomain::Zone));
    let limits = of_zones
        .filter(|rule| rule.restricts_own_pods())
        .map(|rule| match rule.kind {
            RuleKind::Affinity => pods,
            RuleKind::AntiAffinity => 1,
            // hagen chooses `minDomains` so that the emptiest zone counts as 0.
            RuleKind::Spread {
                max_skew, min_domains, ..
            } if min_domains > 1 => max_skew as usize,
            RuleKind::Spread { max_skew, .. } => {
                pods.saturating_sub(max_skew as usize) / zones.max(1) + max_skew as usize
            }
        });
    limits.fold(pods, usize::min)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::zone_limit;
    use crate::kubernetes::node_selection::{REQUIRED, ZONE};

    #[test]
    fn only_a_rule_that_selects_the_pods_limits_them() {
        for (selected, limit) in [("db", 1), ("other", 3)] {
            let terms = json!({REQUIRED: [{"topologyKey": ZONE, "labelSelector": {"matchLabels": {"app": selected}}}]});
            let labels = json!({"labels": {"app": "db"}});
            let pod = json!({"metadata": labels, "spec": {"affinity": {"podAntiAffinity": terms}}});
            assert_eq!(
                zone_limit(&json!({"spec": {"template": pod}}), 3, 3),
                limit,
                "{selected}"
            );

            let term = json!({"topologyKey": ZONE, "labelSelector": {"matchLabels": {"cnpg.io/cluster": selected}}});
            let spec = json!({"affinity": {"additionalPodAntiAffinity": {REQUIRED: [term]}}});
            let cluster = json!({"kind": "Cluster", "metadata": {"name": "db"}, "spec": spec});
            assert_eq!(zone_limit(&cluster, 3, 3), limit, "{selected}");
        }
    }

    #[test]
    fn an_anti_affinity_to_a_label_that_the_operator_does_not_set_limits_no_instance() {
        let term = json!({"topologyKey": ZONE, "labelSelector": {"matchLabels": {"app": "other"}}});
        let spec = json!({"affinity": {"additionalPodAntiAffinity": {REQUIRED: [term]}}});
        let cluster = json!({"kind": "Cluster", "metadata": {"name": "db"}, "spec": spec});
        assert_eq!(zone_limit(&cluster, 3, 3), 3);
    }
}

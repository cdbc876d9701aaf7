//! How the `spec` of a CloudNativePG Cluster places and replicates its instances, in a manifest or in a blueprint.

use serde_json::Value;

use super::node_selection::{HOSTNAME, NodeLabel, NodeSelection};
use super::pod_group::PodGroup;
use super::scheduling::{MemberSpread, PlacementRules, SchedulingFields, text};
use super::tree::ObjectTree;
use crate::document::Node;

/// When a write is confirmed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StoreReplication {
    Asynchronous,
    /// After `standbys` have it. If `strict`, writes stop while there are fewer.
    Synchronous {
        standbys: u32,
        strict: bool,
    },
}

/// `None` if a count is no number, or if standbys outside the Cluster may confirm commits too.
pub(crate) fn instance_replication(spec: &Node) -> Option<StoreReplication> {
    let synchronous = spec.at("postgresql.synchronous");
    if !synchronous.is_set() {
        // The operator lowers the older `minSyncReplicas` to the standbys that are ready.
        return Some(
            match text(spec, "maxSyncReplicas").unwrap_or("0").parse::<u32>().ok()? {
                0 => StoreReplication::Asynchronous,
                standbys => StoreReplication::Synchronous {
                    standbys,
                    strict: false,
                },
            },
        );
    }

    let lists_standbys = |key: &str| !synchronous.at(key).items().is_empty();
    if lists_standbys("standbyNamesPre") || lists_standbys("standbyNamesPost") {
        return None;
    }
    Some(StoreReplication::Synchronous {
        standbys: synchronous.text("number").parse().ok()?,
        strict: synchronous.text("dataDurability") != "preferred",
    })
}

/// `has_own_rule` says whether `enablePodAntiAffinity` is on. By default that rule only prefers different nodes.
pub(crate) fn instance_scheduling<T: ObjectTree>(spec: &T, has_own_rule: bool) -> SchedulingFields<'_, T> {
    let affinity = spec.at("affinity");
    let key = Some(affinity.text("topologyKey"))
        .filter(|key| !key.is_empty())
        .unwrap_or(HOSTNAME);
    let strength = if affinity.text("podAntiAffinityType") == "required" {
        MemberSpread::Required
    } else {
        MemberSpread::Preferred
    };
    SchedulingFields {
        node_selector: affinity.child("nodeSelector"),
        node_affinity: affinity.child("nodeAffinity"),
        pod_affinity: affinity.child("additionalPodAffinity"),
        pod_affinity_field: "additionalPodAffinity",
        anti_affinity: affinity.child("additionalPodAntiAffinity"),
        constraints: spec.at("topologySpreadConstraints").items().iter().collect(),
        implied: Vec::from_iter(has_own_rule.then_some((key, strength))),
    }
}

/// The names of the only nodes that `spec.affinity` allows, if it selects nodes by name.
pub(crate) fn listed_hosts(affinity: &Value) -> Option<Vec<&str>> {
    NodeSelection::new(&affinity["nodeSelector"], &affinity["nodeAffinity"]).listed_values(NodeLabel::Host)
}

/// The operator's labels on the instances. An empty value is one that varies.
pub(crate) const fn instance_labels(name: &str) -> [(&'static str, &str); 9] {
    [
        ("app.kubernetes.io/component", "database"),
        ("app.kubernetes.io/instance", name),
        ("app.kubernetes.io/managed-by", "cloudnative-pg"),
        ("app.kubernetes.io/name", "postgresql"),
        ("cnpg.io/cluster", name),
        ("cnpg.io/instanceName", ""),
        ("cnpg.io/instanceRole", ""),
        ("cnpg.io/podRole", "instance"),
        ("role", ""),
    ]
}

/// The instances of the Cluster `name`, which also get the labels `inherited`.
pub(crate) fn instance_group<'a>(name: &str, inherited: &'a Value) -> PodGroup<'a> {
    let inherited = inherited.entries();
    let mut labels = Vec::from_iter(inherited.map(|(key, value)| (key, value.as_str().map(str::to_owned))));
    for (key, value) in instance_labels(name) {
        labels.push((key, (!value.is_empty()).then(|| value.to_owned())));
    }
    PodGroup::from_operator(&labels)
}

/// The rules that place the instances of a whole Cluster object.
pub(crate) fn cluster_rules(cluster: &Value) -> PlacementRules<'_, Value> {
    let spec = &cluster["spec"];
    let pods = instance_group(cluster.text("metadata.name"), spec.at("inheritedMetadata.labels"));
    let scheduling = instance_scheduling(spec, spec.at("affinity.enablePodAntiAffinity") != false);
    scheduling.rules(&pods.in_namespace(cluster["metadata"]["namespace"].as_str()))
}

//! Corrects the spread of an operator's instances if the sources do not show where they run.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::conversion::StoreConversion;
use super::pod_groups::LabelledItems;
use super::vendors::vendor_field;
use crate::document::Node;
use crate::import::draft::Draft;
use crate::import::objects::NamespaceObjects;
use crate::import::places::{cluster_zones, count_instance_nodes};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::stores::model::{DataStore, StorePodRole};

/// The labels that every instance of a datastore has.
pub(super) fn member_labels(store: &DataStore<'_>) -> BTreeMap<String, String> {
    let members = store.pods.iter().find(|group| group.part == StorePodRole::Members);
    let labels = members.into_iter().flat_map(|group| &group.labels);
    labels
        .filter_map(|(key, value)| Some(((*key).to_owned(), value.clone()?)))
        .collect()
}

/// The name and the pod labels of each datastore and workload whose pods a constraint may count.
pub(super) fn list_counted_pods(stores: &[&DataStore<'_>], draft: &Draft<'_>) -> Vec<(String, Value)> {
    let instances = stores
        .iter()
        .map(|store| (store.name.to_owned(), Value::from_iter(member_labels(store))));
    let workloads = draft
        .counted_workloads()
        .map(|(name, workload)| (name.to_owned(), workload.labels.clone()));
    instances.chain(workloads).collect()
}

/// A constraint that counts other pods too evens out only the sum, so all instances may run in one zone.
///
/// `counted` contains the names of those pods. `own_entry` is the position of this datastore among them.
pub(super) fn doubt_shared_constraint(
    own: &mut StoreConversion<'_>,
    counted: &LabelledItems<'_, (usize, &str)>,
    own_entry: usize,
) {
    let find_other = |constraint: &Node| {
        // Such a key narrows the selector to the pods that share its value.
        if !constraint.child("matchLabelKeys").items().is_empty() {
            return None;
        }
        let mut selected = counted.selected_by(constraint.child("labelSelector"));
        let (_, (_, name)) = selected.find(|(_, (entry, _))| *entry != own_entry)?;
        Some(name)
    };
    let others = own.store.zone_constraints.iter().map(find_other);
    let others = others.collect::<Option<Vec<_>>>().unwrap_or_default();
    if let Some(other) = others.first().filter(|_| own.spec.members > Some(1)) {
        own.spec.unread.push(format!(
            "its topology spread constraint also counts the pods of {other}, so its instances may share a zone"
        ));
        let advice = format!("make the `labelSelector` of its constraint select only its own pods, and not {other}");
        let origin = own.origin("topologySpreadConstraints");
        let origin = origin.at(own.store.zone_constraints[0].span).advice(advice);
        own.origins.push(("unread".to_owned(), origin));
    }
}

/// Limits the instances of a CloudNativePG Cluster to the Nodes that they may use. If those are too few for an even
/// spread, returns their number in each zone.
pub(super) fn confine_to_nodes(
    own: &mut StoreConversion<'_>,
    objects: &NamespaceObjects<'_>,
    cluster: &Value,
) -> BTreeMap<String, u32> {
    let Some(counted) = count_instance_nodes(objects, &cluster["spec"]["affinity"]) else {
        return BTreeMap::new();
    };
    if counted.is_empty() {
        // An autoscaler may add such nodes when the pods ask for them.
        let doubt = "no ready Node in the sources matches its selectors and tolerations";
        own.spec.unread.push(doubt.to_owned());
        own.advise("unread", "spec.affinity", "add the Nodes of its pool to the sources");
        return counted;
    }

    let members = own.spec.members.unwrap_or(1);
    let region_zones = cluster_zones(objects, BTreeSet::new()).len();
    let has_room = counted.values().sum::<u32>() >= members;
    if has_room && counted.len() >= region_zones && counted.len() >= members as usize {
        return BTreeMap::new();
    }

    let before = own.spec.spread;
    let by_zone = Vec::from_iter(counted.iter().map(|(zone, nodes)| (zone.as_str(), *nodes as usize)));
    own.spec.confine_to_nodes(&by_zone, region_zones);
    if own.spec.spread != before {
        for path in ["spread", "spread.nodes", "spread.zones"] {
            own.advise(
                path,
                "spec.affinity",
                "give it nodes in every zone that its selectors and tolerations allow",
            );
        }
    }
    counted
}

/// Leaves out the instances for which the placement rules have no node or zone, and returns their number.
/// `eligible` is the result of [`confine_to_nodes`].
pub(super) fn drop_pending_members(own: &mut StoreConversion<'_>, eligible: &BTreeMap<String, u32>) -> u32 {
    let nodes = Vec::from_iter(eligible.values().map(|nodes| *nodes as usize));
    let limit = own.store.spread.and_then(|spread| spread.max_pods_on(&nodes));
    let Some((wanted, limit)) = own.spec.members.zip(limit) else {
        return 0;
    };
    // The limit applies to the pods of all shards, and it is unknown which of them stay pending.
    if wanted <= limit || own.spec.shard_count() > 1 {
        return 0;
    }

    own.spec.members = Some(limit);
    own.spec.places.truncate(limit as usize);
    let advice = format!(
        "allow more [[nodes and zones|nodes]]: its required anti-affinity lets only {limit} of its {wanted} instances \
         run"
    );
    for path in ["members", "spread", "spread.nodes", "spread.zones"] {
        own.advise(path, placement_field(own.store), &advice);
    }
    wanted - limit
}

fn placement_field(store: &DataStore<'_>) -> &'static str {
    vendor_field(store, "spread").map_or("", |(_, field, _)| field)
}

//! Reads where the volume of a claim lies, from the volume, its storage class and the claim's annotations.

use std::collections::BTreeSet;

use serde_json::Value;

use super::drivers::find_copies;
use super::zones::{node_zone, volume_zones};
use crate::blueprint::raw::volume_claims::{VolumeAccess, VolumeClaim, VolumeScope};
use crate::import::objects::{NamespaceObjects, str_or_empty};
use crate::import::volume_copies::VolumeCopies;
use crate::knowledge::catalog::rows::CopyDomain;
use crate::knowledge::placeholders::has_placeholder;
use crate::kubernetes::node_selection::{NodeLabel, NodeSelection};

pub(super) const CLAIM: &str = "PersistentVolumeClaim";

/// The scope and the zones that a PersistentVolume shows. Its node affinity wins over the kind of its source.
fn volume_place(objects: &NamespaceObjects<'_>, volume: &Value) -> Option<(VolumeScope, Vec<String>)> {
    let spec = &volume["spec"];
    let selection = NodeSelection::from_terms(&spec["nodeAffinity"]["required"]);
    let zones: Vec<String> = volume_zones(volume).into_iter().map(str::to_owned).collect();
    // The drivers of local disks name the node under a key of their own.
    let is_node = |names: &Vec<&str>| names.iter().all(|name| objects.find("Node", name).is_object());
    let hosts = selection
        .listed_values(NodeLabel::Host)
        .or_else(|| selection.listed_values(NodeLabel::Other).filter(is_node));
    let scope = match (hosts.as_deref(), zones.len()) {
        (Some([host]), _) => return Some((VolumeScope::Node, node_zone(objects, host).map_or(zones, |it| vec![it]))),
        (_, 0) if spec["hostPath"].is_object() || spec["local"].is_object() => VolumeScope::Node,
        (_, 0) => return None,
        (_, 1) => VolumeScope::Zone,
        _ => VolumeScope::Region,
    };
    Some((scope, zones))
}

/// The name of a claim's storage class, or of the default one.
pub(in crate::import) fn class_name<'a>(objects: &NamespaceObjects<'a>, claim: &'a Value) -> &'a str {
    let is_default =
        |class: &Value| class["metadata"]["annotations"]["storageclass.kubernetes.io/is-default-class"] == "true";
    let default = || {
        objects
            .of_kind("StorageClass")
            .find(|(_, class)| is_default(class))
            .map(|(name, _)| name)
    };
    let annotations = &claim["metadata"]["annotations"];
    let written = claim["spec"]["storageClassName"]
        .as_str()
        .or(annotations["volume.beta.kubernetes.io/storage-class"].as_str());
    written.or_else(default).unwrap_or_default()
}

/// Whether a claim without a volume may bind to a free PersistentVolume of its class that lies on one node. Kubernetes
/// prefers such a volume to a new one.
fn may_bind_to_local_volume(objects: &NamespaceObjects<'_>, claim: &Value) -> bool {
    if claim["spec"]["volumeName"].is_string() {
        return false;
    }
    let class = class_name(objects, claim);
    for (_, volume) in objects.of_kind("PersistentVolume") {
        let reserved_for = &volume["spec"]["claimRef"]["name"];
        let is_free = reserved_for.is_null() || *reserved_for == claim["metadata"]["name"];
        if is_free
            && str_or_empty(&volume["spec"]["storageClassName"]) == class
            && matches!(volume_place(objects, volume), Some((VolumeScope::Node, _)))
        {
            return true;
        }
    }
    false
}

/// The scope that the class or the driver of a claim suggests. A disk for one node is usually zonal.
fn likely_scope(objects: &NamespaceObjects<'_>, claim: &Value, volume: &Value) -> Option<VolumeScope> {
    let spec = claim.get("spec")?;
    if may_bind_to_local_volume(objects, claim) {
        return Some(VolumeScope::Node);
    }

    let annotations = &claim["metadata"]["annotations"];
    let name = class_name(objects, claim);
    let class = objects.find("StorageClass", name);
    let parameters = ["replication-type", "skuName", "skuname"].map(|key| &class["parameters"][key]);
    let drivers = [
        &volume["spec"]["csi"]["driver"],
        &class["provisioner"],
        &annotations["volume.kubernetes.io/storage-provisioner"],
        &annotations["volume.beta.kubernetes.io/storage-provisioner"],
    ];
    // Without the class, only its name can tell a regional disk from the zonal ones of the same driver.
    let words = parameters.into_iter().chain(drivers).map(str_or_empty);
    let mut words = class.is_null().then_some(name).into_iter().chain(words).chain([name]);
    let is_disk = volume.is_null() && VolumeAccess::from_claim_spec(spec) != Some(VolumeAccess::Shared);
    // The class of a provisioner that was not read may be the default one.
    let may_be_local = name.is_empty() && objects.cluster.has_unread_local_provisioner;
    words
        .find_map(VolumeScope::storage_hint)
        .unwrap_or((is_disk && !may_be_local).then_some(VolumeScope::Zone))
}

/// An entry of `claims` for a claim or a claim template.
pub(in crate::import) fn describe_claim(objects: &NamespaceObjects<'_>, claim: &Value) -> VolumeClaim {
    let volume = objects.find("PersistentVolume", str_or_empty(&claim["spec"]["volumeName"]));
    let mut entry = VolumeClaim {
        access_mode: VolumeAccess::from_claim_spec(&claim["spec"]),
        ..VolumeClaim::default()
    };
    match volume_place(objects, volume) {
        Some((VolumeScope::Region, zones)) => {
            entry.scope = Some(VolumeScope::Region);
            entry.zones = zones;
        }
        Some((scope, mut zones)) => {
            entry.scope = Some(scope);
            entry.zone = zones.pop();
        }
        None if claim.is_null() || has_placeholder(class_name(objects, claim)) => {}
        None => match find_copies(objects, claim, objects.find("StorageClass", class_name(objects, claim))) {
            Some(VolumeCopies::Single) => entry.scope = Some(VolumeScope::Node),
            Some(VolumeCopies::Apart(CopyDomain::Node)) => entry.replicated = true,
            Some(VolumeCopies::Apart(CopyDomain::Zone)) => entry.scope = Some(VolumeScope::Region),
            Some(VolumeCopies::Unknown) => {}
            None => entry.assumed_scope = likely_scope(objects, claim, volume),
        },
    }
    if entry.zone.is_none() && entry.is_zonal() {
        let first_node = &claim["metadata"]["annotations"]["volume.kubernetes.io/selected-node"];
        entry.zone = node_zone(objects, str_or_empty(first_node));
    }
    entry
}

/// The entry for each ordinal of a StatefulSet. The template stands in for a claim that the sources lack.
pub(super) fn describe_ordinals(objects: &NamespaceObjects<'_>, set: &Value, template: &Value) -> Vec<VolumeClaim> {
    let [volume, owner] = [template, set].map(|object| str_or_empty(&object["metadata"]["name"]));
    let first = set["spec"]["ordinals"]["start"].as_u64().unwrap_or(0);
    let describe = |offset: u64| {
        let claim = objects.find(CLAIM, &format!("{volume}-{owner}-{}", first.saturating_add(offset)));
        describe_claim(objects, if claim.is_null() { template } else { claim })
    };
    (0..set["spec"]["replicas"].as_u64().unwrap_or(1).clamp(1, 10_000))
        .map(describe)
        .collect()
}

/// One entry for all ordinals, with the narrowest scope among them.
pub(super) fn merge_ordinals(ordinals: &[VolumeClaim]) -> VolumeClaim {
    let narrowest = ordinals
        .iter()
        .min_by_key(|it| (it.narrowest_scope(), it.scope.is_none()));
    let is_located = ordinals.iter().all(|it| it.zone.is_some() || !it.zones.is_empty());
    let zones: BTreeSet<&String> = ordinals.iter().flat_map(|it| it.zone.iter().chain(&it.zones)).collect();
    let zones = zones.into_iter().filter(|_| is_located).cloned().collect();
    VolumeClaim {
        zone: None,
        zones,
        ..narrowest.cloned().unwrap_or_default()
    }
}

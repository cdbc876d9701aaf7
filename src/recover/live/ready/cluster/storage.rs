//! Whether the StorageClasses of the rendered volumes exist, and create each volume in the zone of its pod.

use std::collections::BTreeSet;

use serde_json::Value;

use super::super::result::{ReadyResult, ReadyTopic};
use super::check::{ClusterCheck, access_advice, name_list};
use super::workloads::ExpectedPods;
use crate::knowledge::catalog::catalog;
use crate::kubernetes::node_selection::is_zone;
use crate::kubernetes::provisioners::is_zonal_class;
use crate::kubernetes::tree::ObjectTree;
use crate::plan::platform::cnpg_storage_classes;

const TOPIC: ReadyTopic = ReadyTopic::Storage;
const DEFAULT_MARK: &str = "storageclass.kubernetes.io/is-default-class";
const OLD_DEFAULT_MARK: &str = "storageclass.beta.kubernetes.io/is-default-class";

pub(super) fn check_classes(check: &ClusterCheck<'_>, workloads: &[ExpectedPods]) -> Vec<ReadyResult> {
    let wanted = wanted_classes(check, workloads);
    if wanted.is_empty() {
        return Vec::new();
    }
    match check.api.list("storage.k8s.io/v1", "StorageClass", None) {
        Ok(classes) => wanted
            .into_iter()
            .map(|name| check_class(check, name, &classes))
            .collect(),
        Err(why) => vec![TOPIC.unknown("StorageClasses", why, access_advice("list StorageClasses"))],
    }
}

/// `None` is the default class.
fn wanted_classes<'a>(check: &ClusterCheck<'a>, workloads: &'a [ExpectedPods]) -> BTreeSet<Option<&'a str>> {
    let plain = check
        .objects
        .iter()
        .filter(|object| object["kind"] == "PersistentVolumeClaim");
    let templates = check
        .objects
        .iter()
        .flat_map(|object| object.at("spec.volumeClaimTemplates").items());
    let volumes = workloads.iter().flat_map(|workload| workload.pod["volumes"].items());
    let ephemeral = volumes.filter_map(|volume| volume["ephemeral"].get("volumeClaimTemplate"));
    let claims = plain.chain(templates).chain(ephemeral);

    let mut classes: BTreeSet<_> = claims.map(|claim| claim["spec"]["storageClassName"].as_str()).collect();
    for cluster in check.blueprint.cnpg_clusters_in(check.plan.region) {
        classes.extend(cnpg_storage_classes(check.blueprint, cluster));
    }
    // An empty name asks for a volume without a class.
    classes.remove(&Some(""));
    classes
}

/// Of several default classes, Kubernetes takes the newest.
fn default_class(classes: &[Value]) -> Option<&Value> {
    let is_marked = |class: &Value, mark: &str| class["metadata"]["annotations"][mark] == "true";
    classes
        .iter()
        .rev()
        .filter(|class| is_marked(class, DEFAULT_MARK) || is_marked(class, OLD_DEFAULT_MARK))
        .max_by_key(|class| class.text("metadata.creationTimestamp"))
}

fn check_class(check: &ClusterCheck<'_>, wanted: Option<&str>, classes: &[Value]) -> ReadyResult {
    let present = name_list(classes.iter().map(|class| class.text("metadata.name")));
    let missing = format!("not found; the cluster has {present}");
    if let Some(name) = wanted {
        let subject = format!("StorageClass {name}");
        return match classes.iter().find(|class| class.text("metadata.name") == name) {
            Some(class) => check_provisioning(check, &subject, class),
            None => TOPIC.problem(subject, missing, "create it, or change storage.class in the blueprint"),
        };
    }

    if let Some(class) = default_class(classes) {
        let subject = format!("default StorageClass {}", class.text("metadata.name"));
        return check_provisioning(check, &subject, class);
    }
    let fix = if classes.is_empty() {
        "install your provider's CSI driver, and create a default StorageClass for it".to_owned()
    } else {
        let kubectl = check.kubectl();
        format!(
            "set storage.class and storage.size of each datastore in the blueprint\n\
             or choose a default: {kubectl} annotate --overwrite storageclass NAME {DEFAULT_MARK}=true"
        )
    };
    TOPIC.problem("default StorageClass", missing, fix)
}

fn check_provisioning(check: &ClusterCheck<'_>, subject: &str, class: &Value) -> ReadyResult {
    let provisioner = class.text("provisioner");
    let mode = class["volumeBindingMode"].as_str().unwrap_or("Immediate");

    if let Some(zone) = check.zones().iter().find(|zone| !allows_zone(class, zone)) {
        let fix = "set storage.class in the blueprint to a class that covers every zone";
        return TOPIC.problem(subject, format!("its allowedTopologies exclude {zone}"), fix);
    }
    if provisioner == "kubernetes.io/no-provisioner" {
        let fix = "create a PersistentVolume for each PVC, and pass --accept-unknown storage";
        return TOPIC.unknown(subject, "it creates no volumes", fix);
    }

    // The drivers of the catalog replicate a volume, and attach it to any node.
    if mode == "WaitForFirstConsumer" || check.zones().len() < 2 || catalog().driver(provisioner).is_some() {
        return TOPIC.pass(subject, mode);
    }
    let seen = "its volumeBindingMode is Immediate, so a volume may be created in a zone where its pod cannot run";
    let fix = "set storage.class in the blueprint to a class with volumeBindingMode: WaitForFirstConsumer";
    if is_zonal_class(class) {
        TOPIC.problem(subject, seen, fix)
    } else {
        let fix = format!("{fix}\nif every zone can mount the volumes of {provisioner}, pass --accept-unknown storage");
        TOPIC.unknown(subject, seen, fix)
    }
}

fn allows_zone(class: &Value, zone: &str) -> bool {
    let accepts = |rule: &Value| !is_zone(rule.text("key")) || rule["values"].items().iter().any(|it| it == zone);
    let terms = class["allowedTopologies"].items();
    terms.is_empty()
        || terms
            .iter()
            .any(|term| term["matchLabelExpressions"].items().iter().all(accepts))
}

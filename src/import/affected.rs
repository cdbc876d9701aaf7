//! Selects the objects whose import a change can affect, so that a large repository is not imported as a whole.

use std::collections::BTreeMap;

use serde_json::Value;

use super::kinds::{group_and_kind, is_listed_store, is_operated, is_workload};
use super::scope::namespace_of;
use crate::knowledge::catalog::catalog;
use crate::kubernetes::backup_clues::BackupClues;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::stores::zalando_operator::may_configure_spilo;

/// The sources of volumes whose content does not outlive a pod.
const TRANSIENT_VOLUMES: [&str; 5] = ["configMap", "downwardAPI", "emptyDir", "projected", "secret"];

/// A namespace that exists on both sides of a change. Each side includes the objects that act on all namespaces.
pub(crate) struct AffectedNamespace<'a> {
    /// Empty for the objects that name no namespace.
    pub name: &'a str,
    pub old: Vec<&'a Value>,
    pub new: Vec<&'a Value>,
}

#[derive(Default)]
struct DividedObjects<'a> {
    shared: Vec<&'a Value>,
    by_namespace: BTreeMap<&'a str, Vec<&'a Value>>,
}

impl<'a> DividedObjects<'a> {
    fn new(mut objects: Vec<&'a Value>) -> Self {
        // Without a fixed order, a moved file would look like a change.
        objects.sort_by_cached_key(|it| (group_and_kind(it), it.text("metadata.name"), namespace_of(it)));
        let claims = objects.iter().filter(|it| it["kind"] == "PersistentVolumeClaim");
        let bound = BTreeMap::from_iter(claims.map(|it| (it.text("spec.volumeName"), namespace_of(it))));

        let mut divided = Self::default();
        for object in objects {
            let name = object.text("metadata.name");
            let home = match group_and_kind(object) {
                ("", "Secret") | (_, "CustomResourceDefinition") => continue,
                ("", "Namespace") => Some(name),
                ("", "PersistentVolume") => bound
                    .get(name)
                    .copied()
                    .or(object.at("spec.claimRef.namespace").as_str()),
                _ if acts_on_all_namespaces(object) => None,
                _ => Some(namespace_of(object)),
            };
            match home {
                Some(namespace) => divided.by_namespace.entry(namespace).or_default().push(object),
                None => divided.shared.push(object),
            }
        }
        divided
    }
}

fn acts_on_all_namespaces(object: &Value) -> bool {
    match group_and_kind(object) {
        ("velero.io" | "longhorn.io", _) | (_, "Node" | "StorageClass" | "OperatorConfiguration") => true,
        ("", "ConfigMap") => may_configure_spilo(object),
        kind => catalog().driver_kinds().any(|listed| listed == kind),
    }
}

/// Whether a workload neither keeps data nor may back it up. Assessing such workloads would take most of the time.
fn is_stateless(object: &Value) -> bool {
    let pod = object.at("spec.template.spec");
    let is_transient = |volume: &Value| TRANSIENT_VOLUMES.iter().any(|source| volume.get(*source).is_some());
    if !matches!(group_and_kind(object), ("apps", "Deployment" | "DaemonSet"))
        || !pod["volumes"].items().iter().all(is_transient)
    {
        return false;
    }

    // A client names an engine in its variables, so only the name and the images can show a datastore.
    let mut clues = BackupClues::default();
    clues.add_text(object.text("metadata.name"));
    for container in pod["containers"].items() {
        clues.add_text(container.text("image"));
    }
    if clues.engines().next().is_some() {
        return false;
    }

    clues.add_value(pod);
    !clues.mentions_backup()
}

fn without_stateless<'a>(objects: &[&'a Value]) -> Vec<&'a Value> {
    objects.iter().copied().filter(|it| !is_stateless(it)).collect()
}

/// The namespaces that run something on both sides, and whose own or shared objects differ.
pub(crate) fn find_affected_namespaces<'a>(old: Vec<&'a Value>, new: Vec<&'a Value>) -> Vec<AffectedNamespace<'a>> {
    let old = DividedObjects::new(old);
    let new = DividedObjects::new(new);
    let affects_all = old.shared != new.shared;
    let runs_pods = |objects: &[&Value]| {
        objects
            .iter()
            .any(|it| is_workload(it) || is_operated(it) || is_listed_store(it))
    };

    let mut affected = Vec::new();
    for (name, before) in &old.by_namespace {
        let Some(after) = new.by_namespace.get(name) else {
            continue;
        };
        if !affects_all && before == after {
            continue;
        }

        let before = without_stateless(before);
        let after = without_stateless(after);
        if (affects_all || before != after) && runs_pods(&before) && runs_pods(&after) {
            affected.push(AffectedNamespace {
                name,
                old: [before.as_slice(), &old.shared].concat(),
                new: [after.as_slice(), &new.shared].concat(),
            });
        }
    }
    affected
}

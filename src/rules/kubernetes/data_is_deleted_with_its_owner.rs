//! Deleting one object also deletes data.
//!
//! # What it finds
//! - A PVC, volume, namespace or operator's datastore has Argo CD's `Prune=false` without `Delete=false` or
//!   `Delete=confirm`.
//! - A StatefulSet's `persistentVolumeClaimRetentionPolicy` says `Delete`.
//! - A StorageClass says `reclaimPolicy: Delete`, and a database has its volumes there.
//!
//! # Why it matters
//! `Prune=false` protects an object only during a sync. Deleting or renaming its Application still deletes it. A
//! StatefulSet is often deleted on purpose, to change a field that is immutable.
//!
//! # Example
//! ```yaml
//! kind: PersistentVolumeClaim
//! metadata:
//!   annotations: {argocd.argoproj.io/sync-options: Prune=false}
//! ```
//!
//! # Fix
//! Set `Prune=false,Delete=false`, and `Retain` in the two policies.
//!
//! # Source
//! Argo CD documentation, Sync Options; Kubernetes documentation, StatefulSets, "PersistentVolumeClaim retention".

use std::collections::BTreeMap;

use super::objects::{Object, list_at, node_at, objects_of_kind, text_at};
use super::services::annotation;
use super::volumes::plain_database;
use super::workloads::{containers, object_label, workloads};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8123",
    name: "data-is-deleted-with-its-owner",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_cascading_deletions),
};

fn find_cascading_deletions(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let stores = || files.stores().iter().filter_map(|store| store.object);
    let kinds = ["Namespace", "PersistentVolume", "PersistentVolumeClaim"];
    findings.extend(
        kinds
            .into_iter()
            .flat_map(|kind| objects_of_kind(files, kind))
            .chain(stores())
            .filter_map(check_sync_options),
    );
    let mut databases = BTreeMap::new();
    for store in stores() {
        let class = ["storage", "volume"]
            .iter()
            .find_map(|key| text_at(store.node, &["spec", key, "storageClass"]));
        databases.extend(class.map(|class| (class, store)));
    }
    for workload in workloads(files).iter().filter(|workload| workload.has_own_volumes()) {
        findings.extend(check_retention(workload.object));
        if containers(workload.template).any(|own| plain_database(files, own).is_some()) {
            let claims = list_at(workload.object.node, &["spec", "volumeClaimTemplates"]);
            databases
                .extend(claims.filter_map(|own| Some((text_at(own, &["spec", "storageClassName"])?, workload.object))));
        }
    }
    for class in objects_of_kind(files, "StorageClass") {
        let Some((policy, database)) = delete_policy(class.node, "reclaimPolicy").zip(databases.get(class.name()))
        else {
            continue;
        };
        findings.push(
            RULE.finding(
                policy,
                format!(
                    "database volumes of class `{}` are deleted with their PVCs",
                    object_label(class)
                ),
            )
            .label("deletes the disk")
            .also(database.place(), "keeps its data there")
            .because("deleting a PVC or its namespace by mistake leaves only the backups")
            .fix("use a class with `reclaimPolicy: Retain`, and set that policy on the existing volumes"),
        );
    }
}

fn delete_policy(parent: &Node, key: &str) -> Option<Place> {
    parent
        .get(key)
        .filter(|node| text_at(node, &[]) == Some("Delete"))
        .map(|node| Place::Span(node.span))
}

fn check_sync_options(object: Object<'_>) -> Option<Diagnostic> {
    let node = annotation(object, "argocd.argoproj.io/sync-options")?;
    let options = text_at(node, &[])?;
    let guards = |action: &str| {
        options
            .split(',')
            .any(|own| matches!(own.trim().strip_prefix(action), Some("=false" | "=confirm")))
    };
    let is_kept = text_at(object.node, &["metadata", "annotations", "helm.sh/resource-policy"]) == Some("keep");
    (guards("Prune") && !guards("Delete") && !is_kept).then(|| {
        let title = format!(
            "{} `{}` is deleted with its Argo CD Application",
            object.kind(),
            object_label(object)
        );
        RULE.finding(Place::Span(node.span), title)
            .label("protects it only during a sync")
            .because("a cascading deletion of the Application ignores `Prune`")
            .fix("add `Delete=false` to these options")
    })
}

fn check_retention(set: Object<'_>) -> Option<Diagnostic> {
    let policy = node_at(set.node, &["spec", "persistentVolumeClaimRetentionPolicy"])?;
    let events = [("whenDeleted", "deleting"), ("whenScaled", "scaling down")];
    let (place, event) = events
        .into_iter()
        .find_map(|(key, event)| Some((delete_policy(policy, key)?, event)))?;
    Some(
        RULE.finding(place, format!("{event} `{}` deletes its PVCs", object_label(set)))
            .label("the PVCs are deleted with the pods")
            .because("the pods come back with empty volumes")
            .fix("set it to `Retain`, unless the data can be rebuilt"),
    )
}

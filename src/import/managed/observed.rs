//! Fills `kubernetes.observed` with the facts that a Cluster's entry in `stores` has and its `spec` does not.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};

use crate::blueprint::cloudnative::CLUSTER_LABEL;
use crate::blueprint::raw::ObjectName;
use crate::blueprint::raw::declared_stores::FailoverMode;
use crate::blueprint::raw::observed_instances::{FailingPart, ObservedInstances};
use crate::import::draft::ImportedStore;
use crate::import::objects::NamespaceObjects;
use crate::import::places::count_hosts_by_zone;
use crate::import::strip_defaults::remove_nulls;
use crate::kubernetes::cloudnative_instances::listed_hosts;
use crate::kubernetes::tree::ObjectTree;

/// The entries to add to the `kubernetes` block. `renders_archive` says whether `backup` describes the archive.
pub(super) fn observed_fields(
    objects: &NamespaceObjects<'_>,
    store: &ImportedStore,
    cluster: &Value,
    renders_archive: bool,
) -> Map<String, Value> {
    let declared = store.spec.clone();
    // The blueprint derives the pending instances from the placement rules, so that they follow an edit of those.
    let instances = cluster["spec"]["instances"].as_u64().unwrap_or(1) as u32;
    let wanted = instances.saturating_sub(store.pending_members);
    let mut observed = ObservedInstances {
        places: declared.places,
        unready: wanted.saturating_sub(declared.members.unwrap_or(wanted)),
        volume: declared.volume,
        helpers: declared.helpers,
        services: find_own_services(objects, store, cluster.text("metadata.name")),
        backups: declared.backups,
        assumptions: declared.assumptions,
        unread: declared.unread,
        ..ObservedInstances::default()
    };

    // A fact that the block states is left out, or it would outlast an edit of the block. Without pods, the places
    // come from a node selector.
    if observed.places.iter().all(|place| place.node.is_none()) {
        observed.places.clear();
    }
    let is_reconciled = cluster["metadata"]["annotations"]["cnpg.io/reconciliationLoop"] != "disabled";
    if is_reconciled && declared.failover.mode == Some(FailoverMode::Manual) {
        observed.failing.push(FailingPart::Operator);
    }
    if declared.stopped {
        observed.failing.push(FailingPart::Writes);
    }

    if renders_archive && let Some(archive) = observed.backups.remove("archive") {
        let status = &cluster["status"];
        observed.archive_claim = archive.claim;
        observed.has_base_backup = archive.unusable.is_none() && status.is_object();
        if archive.unusable.is_some() && status["conditions"].items().iter().any(is_backup_failure) {
            observed.failing.push(FailingPart::Archive);
        }
    }

    let mut fields = json!(observed);
    remove_nulls(&mut fields);
    let mut entries = Map::from_iter((fields != json!({})).then(|| ("observed".to_owned(), fields)));

    // Without pods, only the nodes that the Cluster names or selects tell its zones.
    let counted = match listed_hosts(&cluster["spec"]["affinity"]) {
        Some(hosts) => count_hosts_by_zone(objects, &hosts),
        None => store.eligible_nodes.clone(),
    };
    if observed.places.is_empty() && !counted.is_empty() {
        entries.insert("eligibleNodes".to_owned(), json!(counted));
    }
    entries
}

/// The condition of the last backup is also false while a backup runs.
fn is_backup_failure(condition: &Value) -> bool {
    ["ContinuousArchiving", "LastBackupSucceeded"].contains(&condition.text("type"))
        && condition["status"] == "False"
        && condition["reason"] != "BackupStarted"
}

/// The Services that lead to a Cluster, except the three that every Cluster has.
fn find_own_services(objects: &NamespaceObjects<'_>, store: &ImportedStore, cluster: &str) -> Vec<ObjectName> {
    let mut names = BTreeSet::from_iter(store.hosts.iter().cloned());
    for (name, service) in objects.of_kind("Service") {
        let target = service.text("spec.externalName").split('.').next().unwrap_or_default();
        let is_alias = store.hosts.iter().any(|host| host == target);
        if is_alias || service["spec"]["selector"][CLUSTER_LABEL] == cluster {
            names.insert(name.to_owned());
        }
    }

    for ending in ["rw", "ro", "r"] {
        names.remove(&format!("{cluster}-{ending}"));
    }
    names.into_iter().map(ObjectName::new).collect()
}

//! Lays `postgres.NAME.kubernetes` over the objects of the file that was pushed last.

use serde_json::{Map, Value, json};

use super::{CnpgSite, kept, monitors};
use crate::blueprint::raw::Fields;
use crate::blueprint::raw::cluster_spec::BackupObject;
use crate::render::Jobs;

const SYNC_OPTIONS: &str = "argocd.argoproj.io/sync-options";
/// The options that keep Argo CD from deleting a Cluster with its volumes, or the ObjectStore that it needs.
const PROTECTIVE_OPTIONS: [&str; 2] = ["Prune", "Delete"];

pub(super) fn patch_cluster(site: &CnpgSite<'_>, jobs: &mut Jobs<'_>) {
    let Some(block) = site.cluster.spec.kubernetes.as_ref() else {
        return;
    };
    kept::omit_cluster_defaults(site, jobs);
    kept::omit_backup_defaults(site, jobs);

    let mut spec = block.spec.0.clone();
    // The operator takes one way to start, and a standby or a restore has another.
    if !site.region.is_primary() || site.blueprint.restored_archive(site.cluster).is_some() {
        spec.shift_remove("bootstrap");
    }
    jobs.patch(
        "Cluster",
        None,
        json!({"metadata": protected_metadata(&block.metadata), "spec": spec}),
    );
    monitors::relabel_operator_monitor(site, jobs);
    if let Some(placement) = pod_placement(site) {
        jobs.patch("Pooler", None, json!({"spec": {"template": {"spec": placement}}}));
    }
    patch_backup_object(jobs, "ObjectStore", &block.object_store);
    patch_backup_object(jobs, "ScheduledBackup", &block.scheduled_backup);
}

/// The block's metadata. Its sync options join hagen's, because one annotation holds them all.
fn protected_metadata(fields: &Fields) -> Value {
    let mut metadata = json!(fields);
    if let Some(written) = metadata["annotations"][SYNC_OPTIONS].as_str() {
        let is_protective = |option: &str| {
            option
                .split_once('=')
                .is_some_and(|(key, _)| PROTECTIVE_OPTIONS.contains(&key))
        };
        let others = written
            .split(',')
            .map(str::trim)
            .filter(|option| !is_protective(option));
        let mut options = PROTECTIVE_OPTIONS.map(|key| format!("{key}=false")).to_vec();
        options.extend(others.map(str::to_owned));
        metadata["annotations"][SYNC_OPTIONS] = json!(options.join(","));
    }
    metadata
}

fn patch_backup_object(jobs: &mut Jobs<'_>, kind: &'static str, object: &BackupObject) {
    if object.is_empty() {
        return;
    }
    let mut metadata = if kind == "ObjectStore" {
        protected_metadata(&object.metadata)
    } else {
        json!(object.metadata)
    };
    if let Some(name) = &object.name {
        metadata["name"] = json!(name);
    }
    jobs.patch(kind, None, json!({"metadata": metadata, "spec": object.spec}));
}

/// The fields of a pod's `spec` that select the same nodes as the Cluster does.
pub(super) fn pod_placement(site: &CnpgSite<'_>) -> Option<Map<String, Value>> {
    let affinity = site.merged.block.spec.field("affinity");
    let mut placement = Map::new();
    for key in ["nodeSelector", "tolerations"] {
        placement.extend(affinity.get(key).map(|value| (key.to_owned(), value.clone())));
    }
    if let Some(rules) = affinity.get("nodeAffinity") {
        placement.insert("affinity".to_owned(), json!({"nodeAffinity": rules}));
    }
    (!placement.is_empty()).then_some(placement)
}

//! Checks the labels and annotations in a cluster's block.

use serde_json::Value;

use super::review::ClusterReview;
use crate::admission::metadata::{LABEL_FORM, is_own_key};
use crate::blueprint::cloudnative::FENCED;
use crate::blueprint::names::{self, is_label_key, is_label_value};
use crate::blueprint::raw::Fields;
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::document::Path;
use crate::kubernetes::tree::{ObjectTree, str_or_empty};
use crate::path;

/// Selectors, identities and GitOps tools read the labels and annotations of these domains.
const RESERVED_DOMAINS: [&str; 5] = [
    "app.kubernetes.io",
    "argocd.argoproj.io",
    "azure.workload.identity",
    "cnpg.io",
    "kustomize.toolkit.fluxcd.io",
];

impl ClusterReview<'_> {
    pub(super) fn check_metadata(&mut self) {
        let block = self.merged.block;
        self.check_object_metadata(&path!["metadata"], &block.metadata);
        self.check_object_metadata(&path!["objectStore", "metadata"], &block.object_store.metadata);
        self.check_object_metadata(&path!["scheduledBackup", "metadata"], &block.scheduled_backup.metadata);
        self.check_cluster_annotations();
        self.check_inherited_metadata();
        self.check_label_syntax(
            &path!["spec", "affinity", "nodeSelector"],
            self.spec("affinity.nodeSelector"),
        );
    }

    fn check_object_metadata(&mut self, at: &Path, metadata: &Fields) {
        for (part, entries) in &metadata.0 {
            self.check_metadata_part(at, part, entries);
        }
        for (key, _) in metadata.field("labels").entries() {
            if names::IDENTITY_LABELS.contains(&key) || key == names::INSTANCE {
                let title = format!("hagen sets the label `{key}`, and finds its objects by it");
                self.refuse(&at.key("labels").key(key), &title, "remove it");
            }
        }
    }

    fn check_inherited_metadata(&mut self) {
        let at = path!["spec", "inheritedMetadata"];
        for (part, entries) in self.spec("inheritedMetadata").entries() {
            self.check_metadata_part(&at, part, entries);
            for (key, _) in entries.entries() {
                let (domain, _) = key.split_once('/').unwrap_or_default();
                if RESERVED_DOMAINS.contains(&domain) && !self.merged.keeps(KeptGroup::Pods) {
                    let title = format!("`{key}` belongs to hagen or to a controller");
                    self.refuse(&at.key(part).key(key), &title, "remove it");
                }
            }
        }
    }

    fn check_metadata_part(&mut self, metadata: &Path, part: &str, entries: &Value) {
        let at = metadata.key(part);
        match part {
            "labels" => self.check_label_syntax(&at, entries),
            "annotations" => {}
            _ => self.refuse(
                &at,
                "hagen names and owns this object",
                "keep only `labels` and `annotations`",
            ),
        }
        for (key, _) in entries.entries() {
            if !is_label_key(&key.to_lowercase()) {
                self.refuse(
                    &at.key(key),
                    "this is not a valid key",
                    "use a key such as `example.com/owner`",
                );
            } else if is_own_key(key) {
                self.refuse(&at.key(key), &format!("`{key}` belongs to hagen"), "remove it");
            }
        }
    }

    fn check_label_syntax(&mut self, at: &Path, labels: &Value) {
        for (key, value) in labels.entries() {
            if !is_label_key(key) || !is_label_value(str_or_empty(value)) {
                self.refuse(&at.key(key), "this is not a valid label", LABEL_FORM);
            }
        }
    }

    fn check_cluster_annotations(&mut self) {
        let block = self.merged.block;
        // `assess` reports the missing archive of an existing Cluster.
        let guarantees_archive = self.written.backup.is_some() && !block.keeps(KeptGroup::Settings);
        for (key, value) in block.metadata.field("annotations").entries() {
            let title = match key {
                "kustomize.toolkit.fluxcd.io/prune" if value != "disabled" => {
                    "this would let Flux delete the Cluster with its volumes"
                }
                "cnpg.io/hibernation" if value == "on" => "this would stop the database in every region",
                "cnpg.io/skipWalArchiving" if value == "enabled" && guarantees_archive => {
                    "without archived WAL, no backup of this cluster could be restored"
                }
                FENCED => "an apply would overwrite the fence that a recovery sets with this annotation",
                _ => continue,
            };
            self.refuse(&path!["metadata", "annotations", key], title, "remove it");
        }
    }
}

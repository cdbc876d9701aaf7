//! Checks the labels and annotations of a block.

use serde_json::Value;

use super::review::BlockReview;
use crate::blueprint::names::{self, ARGO_OPTIONS, ARGO_WAVE, is_label_key, is_label_value};
use crate::blueprint::pod_fields::FieldMap;
use crate::blueprint::raw::block::KeptPart;
use crate::document::Path;
use crate::kubernetes::tree::str_or_empty;
use crate::path;
use crate::render::blocks::DerivedPod;

/// The annotations with which other tools order, replace or rewrite objects.
const RELEASE_ANNOTATIONS: [&str; 5] = [
    ARGO_WAVE,
    "argocd.argoproj.io/hook",
    "helm.sh/hook",
    "kustomize.toolkit.fluxcd.io/force",
    "kustomize.toolkit.fluxcd.io/substitute",
];

pub(super) const LABEL_FORM: &str =
    "use at most 63 letters, digits, `-`, `_` and `.`, with a letter or a digit at each end";

#[derive(Clone, Copy, PartialEq, Eq)]
enum MetadataOwner {
    Pod,
    Service,
    Other,
}

impl BlockReview<'_> {
    pub(super) fn check_metadata(&mut self, derived: &DerivedPod) {
        for (at, owner) in [
            (path!["metadata"], MetadataOwner::Other),
            (path!["routeMetadata"], MetadataOwner::Other),
            (path!["spec", "jobTemplate", "metadata"], MetadataOwner::Other),
            (path!["podMetadata"], MetadataOwner::Pod),
            (path!["serviceMetadata"], MetadataOwner::Service),
        ] {
            for (part, entries) in FieldMap::new(self.merge.block.value_at(&at)).0 {
                let at = at.key(part);
                match part.as_str() {
                    "labels" => self.check_labels(&at, entries, owner, derived),
                    "annotations" => self.check_annotations(&at, entries, owner, derived),
                    "name" if owner == MetadataOwner::Service && self.merge.service.keeps(KeptPart::Names) => {
                        self.check_service_name(&at, str_or_empty(entries));
                    }
                    _ => self.refuse(
                        &at,
                        "hagen names and owns this object",
                        "keep only `labels` and `annotations`",
                    ),
                }
            }
        }
        self.check_label_syntax(
            &path!["pod", "nodeSelector"],
            self.merge.fields.pod.field("nodeSelector"),
        );
    }

    fn check_label_syntax(&mut self, at: &Path, labels: &Value) {
        for (key, value) in FieldMap::new(labels).0 {
            if !is_label_key(key) || !is_label_value(str_or_empty(value)) {
                self.reject(&at.key(key), "this is not a valid label", LABEL_FORM);
            }
        }
    }

    fn check_labels(&mut self, at: &Path, labels: &Value, owner: MetadataOwner, derived: &DerivedPod) {
        self.check_label_syntax(at, labels);
        let may_rename = owner != MetadataOwner::Other && self.merge.service.keeps(KeptPart::Names);
        for (key, value) in FieldMap::new(labels).0 {
            let is_identity = names::IDENTITY_LABELS.contains(&key.as_str());
            let is_default = self.merge.blueprint.spec.metadata.labels.contains_key(key.as_str());
            let own = derived.template["metadata"]["labels"]
                .get(key)
                .filter(|_| owner == MetadataOwner::Pod);
            let is_reserved = if is_identity {
                !may_rename
            } else {
                is_own_key(key) || (!is_default && own.is_some_and(|own| own != value))
            };
            let is_selected = owner == MetadataOwner::Pod
                || (owner == MetadataOwner::Service && self.merge.service.scraped_port().is_some());
            if is_reserved || (is_selected && derived.selector.get(key).is_some_and(|own| value != own)) {
                let title = format!(
                    "hagen sets the label `{}`, and finds its objects by it",
                    key.escape_debug()
                );
                self.refuse(
                    &at.key(key),
                    &title,
                    "remove it; `selector` chooses the labels that select the pods",
                );
            }
        }
    }

    fn check_annotations(&mut self, at: &Path, annotations: &Value, owner: MetadataOwner, derived: &DerivedPod) {
        let has_release_job = || self.merge.blueprint.jobs.iter().any(|job| job.spec.schedule.is_none());
        let options = annotations[ARGO_OPTIONS]
            .as_str()
            .filter(|_| !self.merge.service.spec.is_job());
        if options.is_some_and(|options| !options.contains("PruneLast=true") && has_release_job()) {
            let title = "these options would let Argo CD prune before the jobs of a release have run";
            self.refuse(&at.key(ARGO_OPTIONS), title, "add `PruneLast=true` to them");
        }
        for (key, value) in FieldMap::new(annotations).0 {
            let own = derived.template["metadata"]["annotations"]
                .get(key)
                .filter(|_| owner == MetadataOwner::Pod);
            if !is_label_key(&key.to_lowercase()) {
                self.reject(
                    &at.key(key),
                    "this is not a valid key",
                    "use a key such as `example.com/owner`",
                );
            } else if RELEASE_ANNOTATIONS.contains(&key.as_str()) && owner != MetadataOwner::Pod {
                let fix = "remove it; use `job.before` to set the order within a release";
                self.refuse(&at.key(key), "hagen decides when and how this object is applied", fix);
            } else if is_own_key(key) || own.is_some_and(|own| own != value) {
                self.refuse(&at.key(key), &format!("hagen sets the annotation `{key}`"), "remove it");
            }
        }
    }
}

pub(super) fn is_own_key(key: &str) -> bool {
    key.starts_with("hagen.dev/")
}

//! The annotation by which roll.sh recognises that its output has been applied.

use serde::Serialize;
use serde_json::{Value, json};

use super::patroni;
use super::site::{PatroniPart, PatroniPodSite, config_digest, selector_string};
use crate::blueprint::raw;
use crate::render::Jobs;
use crate::render::manifest::split_documents;

/// Names the output that an object came from. Its fields cannot, because users patch them.
const DIGEST_ANNOTATION: &str = "hagen.dev/rendered-digest";

/// A StatefulSet as roll.sh expects to find it.
#[derive(Serialize)]
pub(super) struct RolledSet {
    name: String,
    selector: String,
    replicas: usize,
    size: String,
    /// Empty for the default class.
    class: String,
    digest: String,
}

impl RolledSet {
    /// `pod` has the values that make up the pod template. The digest leaves out the volume's size, because roll.sh
    /// sets that itself, and must then tell whether the refused apply had any other change.
    pub(super) fn new(
        site: &PatroniPodSite<'_>,
        part: PatroniPart,
        name: &str,
        replicas: usize,
        storage: &raw::Storage,
        pod: &Value,
    ) -> Self {
        Self {
            name: name.to_owned(),
            selector: selector_string(site, part),
            replicas,
            size: storage.size.kubernetes(),
            class: storage.class.as_ref().map(ToString::to_string).unwrap_or_default(),
            digest: config_digest(&json!([site.base_context(part), replicas, pod]).to_string()),
        }
    }

    /// Annotates the StatefulSet in the file that was pushed last.
    pub(super) fn annotate(&self, jobs: &mut Jobs<'_>) {
        annotate_kind(jobs, "StatefulSet", &self.digest);
    }
}

/// Annotates the members' ConfigMap in the file that was pushed last.
pub(super) fn annotate_config(site: &PatroniPodSite<'_>, jobs: &mut Jobs<'_>) {
    annotate_kind(jobs, "ConfigMap", &patroni_yml_digest(site));
}

pub(super) fn patroni_yml_digest(site: &PatroniPodSite<'_>) -> String {
    config_digest(&patroni::patroni_yml(site))
}

/// Edits the rendered text, so that the user's own template gets the annotation too.
fn annotate_kind(jobs: &mut Jobs<'_>, kind: &str, digest: &str) {
    jobs.edit_last(|text| {
        let mut annotated = String::new();
        for mut manifest in split_documents(text) {
            if manifest.kind() == kind {
                manifest.add_annotation(DIGEST_ANNOTATION, &format!("'{digest}'"));
            }
            annotated.push_str(manifest.text());
        }
        annotated
    });
}

//! Writes the epoch into the Namespace and every object in it. It touches no pod template.

use super::jobs::exact_copy;
use super::{Artifact, ArtifactKind, manifest};
use crate::blueprint::Blueprint;
use crate::blueprint::names::EPOCH;

/// Annotates the objects of a file. A system of one region needs that only after a recovery.
pub(super) fn stamp_epoch(blueprint: &Blueprint, artifact: &mut Artifact) {
    let epoch = blueprint.spec.metadata.epoch;
    if artifact.kind != ArtifactKind::Kubernetes || (epoch == 0 && blueprint.regions.len() == 1) {
        return;
    }
    let mut text = String::new();
    let epoch = format!("'{epoch}'");
    for mut object in manifest::split_documents(&artifact.text) {
        if object.is_namespaced() || object.kind() == "Namespace" {
            object.add_annotation(EPOCH, &epoch);
        }
        text.push_str(object.text());
    }
    artifact.text = exact_copy(&text);
}

/// The highest epoch of the objects in a rendered file.
pub(crate) fn read_epoch(text: &str) -> u32 {
    let epochs = manifest::split_documents(text)
        .filter(|object| object.text().contains(EPOCH))
        .filter_map(|object| object.metadata()["annotations"][EPOCH].as_str()?.parse().ok());
    epochs.max().unwrap_or(0)
}

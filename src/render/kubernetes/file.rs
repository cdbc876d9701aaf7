//! Adds a file of objects to the directory of a region.

use serde::Serialize;

use crate::blueprint::Region;
use crate::document::Path;
use crate::render::{ArtifactKind, File, Jobs};

/// A file of a region.
pub(super) fn push_manifest(
    jobs: &mut Jobs<'_>,
    region: &Region,
    file: (String, &'static str),
    context: &impl Serialize,
    origins: Vec<Path>,
) {
    jobs.push(manifest_file(region, file, origins), context);
}

pub(super) fn manifest_file<'a>(region: &'a Region, file: (String, &'static str), origins: Vec<Path>) -> File<'a> {
    let (name, template) = file;
    File {
        path: format!("{}/kubernetes/{name}.yaml", region.name),
        kind: ArtifactKind::Kubernetes,
        region: Some(region),
        template,
        origins,
    }
}

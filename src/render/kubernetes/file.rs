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
    let (name, template) = file;
    let path = format!("{}/kubernetes/{name}.yaml", region.name);
    jobs.push(
        File {
            path,
            kind: ArtifactKind::Kubernetes,
            region: Some(region),
            template,
            origins,
        },
        context,
    );
}

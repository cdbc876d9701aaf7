//! The engine that needs no program. It applies the usual fields of Kustomize, and renders no chart.
//!
//! Unlike Kustomize, it goes on after a part that it cannot apply, and puts that part into the record of the build.
//! Each span of its objects points into the file that wrote the field.

mod generators;
mod included;
mod overlay;
mod patches;
mod transformers;

use std::sync::Arc;

use super::record::{BuildGap, BuildRecord, GapResult};
use super::repository::BuildRepository;
use super::request::BuildRequest;
use crate::diagnostics::gap::GapReason;
use crate::document::{Node, Span};
pub(crate) use overlay::OverlayEdits;
use overlay::OverlayReader;

pub(super) fn build(
    repository: &mut BuildRepository,
    request: &BuildRequest,
    anchor: Span,
    edits: OverlayEdits,
    record: &mut BuildRecord,
) -> GapResult<Vec<Node>> {
    let objects = match request {
        BuildRequest::Objects(objects) => return Ok(objects.clone()),
        BuildRequest::Files { files, .. } => OverlayReader::new(repository, record, anchor, edits).read_files(files)?,
        BuildRequest::Overlay { directory, edit } => {
            OverlayReader::new(repository, record, anchor, edits).read_directory(directory, edit)?
        }
        BuildRequest::Chart { release, .. } => {
            let description = release.local_directory().map(|directory| directory.join("Chart.yaml"));
            let description = description.filter(|path| repository.is_file(path));
            record
                .used
                .extend(description.map(|path| repository.source_index(&path)));
            let next_step = "run with `--build`, and with `--charts DIR` if the chart is remote";
            return Err(BuildGap::new(GapReason::Release, anchor, "the chart was not rendered", next_step).into());
        }
    };
    let nodes = objects.into_iter().map(|object| Arc::unwrap_or_clone(object.node));
    Ok(nodes.collect())
}

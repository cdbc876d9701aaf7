//! What a deployer asks for, in terms that Flux and Argo CD share.

use std::path::{Path, PathBuf};

use super::nodes::scalars;
use super::record::{BuildGap, BuildRecord, GapResult};
use super::references::ReferencedObjects;
use super::release::{ChartRelease, ValuesLayer};
use super::repository::BuildRepository;
use super::roots::SourceRoots;
use crate::diagnostics::gap::GapReason;
use crate::document::{Node, Span};
use crate::knowledge::placeholders::PREFIX;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::parse_inline_yaml;

pub(super) enum BuildRequest {
    /// The Kustomization of a directory after an edit. In a directory without one, the edit is the Kustomization.
    Overlay { directory: PathBuf, edit: Node },
    /// A release, and the Kustomizations that its output then passes through.
    Chart {
        release: ChartRelease,
        post_renderers: Vec<Node>,
    },
    /// Manifests that are applied as they are.
    Files { directory: PathBuf, files: Vec<PathBuf> },
    /// Objects that a controller generates.
    Objects(Vec<Node>),
}

impl BuildRequest {
    /// The values of a chart that begin with a placeholder, so that they may really be empty, false or a number.
    pub(super) fn list_unknown_values(&self) -> Vec<Node> {
        let Self::Chart { release, .. } = self else {
            return Vec::new();
        };
        let mut roots = release.parameters.clone();
        for layer in &release.values {
            match layer {
                ValuesLayer::Inline(text) if text.scalar().is_some() => roots.extend(parse_inline_yaml(&[], text)),
                ValuesLayer::Inline(map) => roots.push(map.clone()),
                ValuesLayer::File { .. } | ValuesLayer::InChart { .. } => {}
            }
        }
        let values = roots.iter().flat_map(scalars);
        values
            .filter(|value| value.text("").starts_with(PREFIX))
            .cloned()
            .collect()
    }

    /// The directory of the repository that is built.
    pub(super) fn directory(&self) -> Option<&Path> {
        match self {
            Self::Overlay { directory, .. } | Self::Files { directory, .. } => Some(directory),
            Self::Chart { release, .. } => release.local_directory(),
            Self::Objects(_) => None,
        }
    }
}

/// What the translation of a deployer reads, and the record of what it assumes or cannot read.
pub(super) struct DeployerContext<'a> {
    pub repository: &'a mut BuildRepository,
    pub roots: &'a SourceRoots,
    pub referenced: &'a ReferencedObjects,
    pub record: BuildRecord,
    /// Whether objects that may differ from those in the cluster are better than no objects.
    pub is_lenient: bool,
}

impl DeployerContext<'_> {
    /// Records a gap after which the files can still be read. Unless the reader is lenient, the gap ends the build.
    pub(super) fn go_on_after(&mut self, gap: Box<BuildGap>) -> GapResult<()> {
        if !self.is_lenient {
            return Err(gap);
        }
        self.record.gaps.push(*gap);
        Ok(())
    }

    /// The directory that a deployer's path names below the root of its source.
    pub(super) fn resolve_directory(&self, root: &Path, written: &str, at: Span) -> GapResult<PathBuf> {
        if !self.repository.is_missing(root, written) {
            let path = self.repository.resolve(root, written, at)?;
            if !self.repository.is_file(&path) {
                return Ok(path);
            }
        }
        let cause = format!("the directory `{}` does not exist", written.escape_debug());
        Err(Box::new(BuildGap {
            hides_any_path: written.contains(['$', '{']) || written.contains(PREFIX),
            ..BuildGap::new(GapReason::Source, at, cause, GapReason::Source.next_step())
        }))
    }
}

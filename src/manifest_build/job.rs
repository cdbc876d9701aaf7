//! One call of Kustomize or Helm, with everything that it needs.

use std::path::PathBuf;

use super::helm;
use super::printed::BuildTrace;
use super::program::BuildInput;
use super::record::BuildRecord;
use super::release::ChartRelease;
use super::repository::{BuildRepository, BuildResult};
use crate::document::Span;

pub(crate) struct BuildJob {
    /// The place of findings that lead to no better one.
    pub(super) anchor: Span,
    pub(super) input: BuildInput,
    pub(super) trace: BuildTrace,
    pub(super) inner: Vec<InnerJob>,
}

/// A job whose output is a resource of a Kustomization, so that Kustomize never runs Helm itself.
pub(super) struct InnerJob {
    /// The path that the resource would have in the repository.
    pub path: PathBuf,
    /// The path in the private copy.
    pub copy: PathBuf,
    pub job: BuildJob,
}

impl BuildJob {
    /// The manifests that Kustomize reads as they are.
    pub(super) fn resource_files(&self) -> Vec<u32> {
        match &self.trace {
            BuildTrace::Overlay(overlay) => overlay.resource_files().collect(),
            BuildTrace::Chart(_) => Vec::new(),
        }
    }

    /// The job of Helm, whose output may pass through post-renderers.
    pub(super) fn find_chart(&self) -> Option<&Self> {
        match &self.trace {
            BuildTrace::Chart(_) => Some(self),
            BuildTrace::Overlay(_) => self.inner.first()?.job.find_chart(),
        }
    }

    pub(super) fn count_builds(&self) -> usize {
        1 + self.inner.iter().map(|inner| inner.job.count_builds()).sum::<usize>()
    }
}

/// A job or the reason why it cannot run, with what was read on the way.
pub(crate) struct CollectedJob {
    pub record: BuildRecord,
    pub job: BuildResult<BuildJob>,
}

impl CollectedJob {
    pub(super) fn new(anchor: Span, input: BuildInput, trace: BuildResult<BuildTrace>, inner: Vec<InnerJob>) -> Self {
        Self {
            record: input.record.clone(),
            job: trace.map(|trace| BuildJob {
                anchor,
                input,
                trace,
                inner,
            }),
        }
    }

    pub(crate) fn from_release(repository: &mut BuildRepository, release: &ChartRelease, anchor: Span) -> Self {
        let (input, trace) = helm::collect_release(repository, release, anchor);
        Self::new(anchor, input, trace.map(BuildTrace::Chart), Vec::new())
    }
}

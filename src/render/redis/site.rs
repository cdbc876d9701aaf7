//! A Redis store in one region, and where its files go.

use serde::Serialize;

use crate::blueprint::{Blueprint, Redis, Region};
use crate::document::Path;
use crate::path;
use crate::plan::RegionPlan;
use crate::render::runbooks::RunbookStore;
use crate::render::{ArtifactKind, File, Jobs};

/// One cluster in one region.
pub(super) struct RedisSite<'a> {
    pub(super) blueprint: &'a Blueprint,
    pub(super) redis: &'a Redis,
    pub(super) region: &'a Region,
    pub(super) plan: &'a RegionPlan<'a>,
}

impl RedisSite<'_> {
    /// A file of this cluster.
    pub(super) fn file_path(&self, file: &str) -> String {
        format!("{}/redis/{}/{file}", self.region.name, self.redis.name)
    }

    /// The parts of the blueprint that its files come from.
    pub(super) fn origins(&self) -> Vec<Path> {
        vec![path!["redis", &self.redis.name], path!["regions", &self.region.name]]
    }

    /// Renders the README and the runbooks.
    pub(super) fn render_pages(&self, jobs: &mut Jobs<'_>, template: &'static str, context: &impl Serialize) {
        self.push(jobs, "README.md", ArtifactKind::Markdown, template, context);
        RunbookStore::for_redis(self.redis, self.region).render_runbooks(context, jobs);
    }

    pub(super) fn push(
        &self,
        jobs: &mut Jobs<'_>,
        file: &str,
        kind: ArtifactKind,
        template: &'static str,
        context: &impl Serialize,
    ) {
        jobs.push(
            File {
                path: self.file_path(file),
                kind,
                region: Some(self.region),
                template,
                origins: self.origins(),
            },
            context,
        );
    }
}

//! Adds files to the directory of a cluster on hosts.

use serde::Serialize;

use super::site::{Host, Site};
use crate::path;
use crate::render::{ArtifactKind, File, Jobs};

/// Where the files of a cluster in a region go.
pub struct Output<'a, 'b, 'e> {
    pub site: &'a Site<'a>,
    pub jobs: &'b mut Jobs<'e>,
}

impl Output<'_, '_, '_> {
    /// A file of a host.
    pub fn host(
        &mut self,
        host: &Host,
        file: &str,
        kind: ArtifactKind,
        template: &'static str,
        context: &impl Serialize,
    ) {
        self.push(&format!("{}/{file}", host.name), kind, template, context);
    }

    /// A file of the cluster.
    pub fn push(&mut self, file: &str, kind: ArtifactKind, template: &'static str, context: &impl Serialize) {
        let (cluster, region) = (&self.site.cluster.name, self.site.region);
        let path = format!("{}/{file}", self.site.directory());
        self.jobs.push(
            File { path, kind, region: Some(region), template, origins: vec![path!["postgres", cluster]] },
            context,
        );
    }
}

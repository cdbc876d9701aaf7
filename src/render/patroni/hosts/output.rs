//! Adds files to the directory of a cluster on hosts.

use serde::Serialize;

use super::site::{PatroniHost, PatroniHostSite};
use crate::path;
use crate::render::{ArtifactKind, File, Jobs};

/// Collects the files of a cluster in a region.
pub(crate) struct HostOutput<'a, 'b, 'e> {
    pub site: &'a PatroniHostSite<'a>,
    pub jobs: &'b mut Jobs<'e>,
}

impl HostOutput<'_, '_, '_> {
    /// A file of a host.
    pub(crate) fn push_host_file(
        &mut self,
        host: &PatroniHost,
        file: &str,
        kind: ArtifactKind,
        template: &'static str,
        context: &impl Serialize,
    ) {
        self.push(&format!("{}/{file}", host.name), kind, template, context);
    }

    /// A file of the cluster.
    pub(crate) fn push(&mut self, file: &str, kind: ArtifactKind, template: &'static str, context: &impl Serialize) {
        let cluster = &self.site.cluster.name;
        let region = self.site.region;
        let path = format!("{}/{file}", self.site.output_dir());
        self.jobs.push(
            File {
                path,
                kind,
                region: Some(region),
                template,
                origins: vec![path!["postgres", cluster]],
            },
            context,
        );
    }
}

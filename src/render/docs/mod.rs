//! The index files of the rendered tree: the kustomization of each region, and the README of the whole.

mod readme;
mod secrets;
mod steps;
mod times;

use serde::Serialize;

pub(crate) use readme::render_readme;
pub(crate) use times::render_times;

use super::{ArtifactKind, Family, File, Job, Jobs, Renderer};
use crate::blueprint::Blueprint;
use crate::path;

/// One kustomization.yaml for each region: everything below `REGION/kubernetes/`.
pub(crate) fn render_kustomizations(blueprint: &Blueprint, renderer: Renderer<'_>, jobs: &mut Vec<Job>) {
    #[derive(Serialize)]
    struct KustomizationContext<'a> {
        /// No manifest names its cluster, so `diff` reads the context from this file.
        context: Option<&'a str>,
        resources: Vec<String>,
    }
    for region in &blueprint.regions {
        let prefix = format!("{}/kubernetes/", region.name);
        let mut resources: Vec<String> = jobs
            .iter()
            .filter(|job| job.kind == ArtifactKind::Kubernetes)
            .filter_map(|job| job.path.strip_prefix(&prefix).map(str::to_owned))
            .collect();
        resources.sort_unstable();
        if resources.is_empty() {
            continue;
        }
        let mut docs = Jobs::new(Family::Kubernetes, renderer);
        docs.push(
            File {
                path: format!("{prefix}kustomization.yaml"),
                kind: ArtifactKind::Kustomization,
                region: Some(region),
                template: "kubernetes/kustomization.yaml.tera",
                origins: vec![path!["regions", &region.name]],
            },
            &KustomizationContext {
                context: region.spec.kube_context.as_deref(),
                resources,
            },
        );
        jobs.extend(docs.done());
    }
}

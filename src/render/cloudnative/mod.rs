//! PostgreSQL under the CloudNativePG operator: for each cluster and region one file of objects, a manual and runbooks.

mod archive;
mod cluster;
mod copies;
mod departures;
mod guard;
mod kept;
mod migration;
mod monitors;
mod objects;
mod pages;
mod patches;
mod source;
mod verify;

use super::kubernetes::common::{self, ObjectIdentity, ObjectLabels};
use super::{ArtifactKind, File, Jobs};
use crate::blueprint::merged_cluster::MergedCluster;
use crate::blueprint::{Blueprint, Postgres, Region, names};
use crate::kubernetes::tree::ObjectTree;
use crate::path;
use crate::plan::{Plan, RegionPlan};

/// A cluster in a region.
struct CnpgSite<'a> {
    blueprint: &'a Blueprint,
    cluster: &'a Postgres,
    merged: MergedCluster<'a>,
    region: &'a Region,
    plan: &'a RegionPlan<'a>,
}

impl<'a> CnpgSite<'a> {
    /// The labels of an object of one part, such as `common::POOL`.
    fn labels(&self, (component, name): (&str, &str)) -> ObjectLabels {
        common::object_labels(
            self.blueprint,
            self.region,
            ObjectIdentity::store(component, name, &self.cluster.object()),
        )
    }

    /// The labels that the operator passes on to what it creates. It writes the others itself.
    fn inherited_labels(&self) -> ObjectLabels {
        let mut labels = common::base_labels(self.blueprint, self.region);
        labels.remove(names::MANAGED_BY);
        labels
    }

    /// The platform's pull secrets that the block does not list. They go to the ServiceAccount, and restart no pod.
    fn added_pull_secrets(&self) -> Vec<serde_json::Value> {
        let written = self.merged.block.spec.field("imagePullSecrets").items();
        let mut secrets = common::pull_secrets(self.blueprint);
        secrets.retain(|secret| !written.contains(secret));
        secrets
    }

    fn priority_class(&self) -> Option<String> {
        self.cluster
            .spec
            .tier
            .as_ref()
            .map(|tier| names::priority_class(&self.blueprint.namespace, tier.as_str()))
    }

    fn file(&self, path: String, kind: ArtifactKind, template: &'static str) -> File<'a> {
        File {
            path,
            kind,
            region: Some(self.region),
            template,
            origins: vec![path!["postgres", &self.cluster.name]],
        }
    }
}

/// All files of clusters under the operator.
pub(crate) fn render_files(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    for region_plan in &plan.regions {
        for cluster in plan.blueprint.cnpg_clusters_in(region_plan.region) {
            let site = CnpgSite {
                blueprint: plan.blueprint,
                cluster,
                merged: plan.blueprint.merged_cluster(cluster),
                region: region_plan.region,
                plan: region_plan,
            };
            objects::render_file(&site, jobs);
            verify::render_file(&site, jobs);
            pages::render_files(&site, jobs);
            migration::render_script(&site, jobs);
        }
    }
}

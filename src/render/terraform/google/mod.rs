//! Google Cloud: Cloud Run and Memorystore in each region; the load balancer, Cloud DNS and Cloud Monitoring above
//! them.

mod access;
mod balancer;
mod buckets;
mod dashboard;
mod memorystore;
mod monitoring;
mod run;

use super::roots::{Root, Roots};
use crate::blueprint::Blueprint;
use crate::path;
use crate::plan::google::{self, GoogleRegionPlan};
use crate::render::hcl::{Expr, HclBlock};

/// The project, and whether the resources made with it always exist or wait for `var.active`.
#[derive(Clone, Copy)]
struct ProjectScope<'a> {
    blueprint: &'a Blueprint,
    project: &'a str,
    always_on: bool,
}

impl ProjectScope<'_> {
    fn resource(self, kind: &str, name: &str) -> HclBlock {
        let count = (!self.always_on).then(|| Expr::code("var.active ? 1 : 0"));
        HclBlock::resource(kind, name)
            .set_optional("count", count)
            .set("project", self.project)
    }

    /// An attribute of a resource of this scope.
    fn attribute(self, resource: &HclBlock, name: &str) -> Expr {
        Expr::code(format!(
            "{}{}.{name}",
            resource.address(),
            if self.always_on { "" } else { "[0]" }
        ))
    }

    fn network(self) -> String {
        let google = self.blueprint.spec.platform.google.as_ref();
        google
            .and_then(|google| google.network.as_ref())
            .map_or_else(|| "default".to_owned(), ToString::to_string)
    }
}

/// Adds the resources of `platform.google`.
pub(super) fn add_resources(blueprint: &Blueprint, roots: &mut Roots) {
    let Some(project) = google::project_id(blueprint) else {
        return;
    };
    let scope = ProjectScope {
        blueprint,
        project,
        always_on: true,
    };
    for site in google::region_plans(blueprint)
        .iter()
        .filter(|site| !site.services.is_empty() || !site.stores.is_empty())
    {
        add_region(scope, site, roots.root_mut(&site.region.name));
    }
    if blueprint.spec.metadata.epoch > 0 {
        release_moved_instances(blueprint, roots);
    }
    buckets::add_buckets(scope, roots);
    balancer::add_balancer(scope, roots);
    monitoring::add_monitoring(scope, roots);
}

/// An instance that runs beside the primary follows that role, and its data stays where it was.
fn release_moved_instances(blueprint: &Blueprint, roots: &mut Roots) {
    for site in google::region_plans(blueprint)
        .iter()
        .filter(|site| blueprint.region(&site.region.name).is_some())
    {
        for store in blueprint
            .memorystore_instances()
            .filter(|store| store.in_region(blueprint.primary()))
        {
            if site.stores.iter().all(|item| item.store.name != store.name) {
                let instance = HclBlock::resource("google_redis_instance", &store.name);
                roots
                    .root_mut(&site.region.name)
                    .release_store(&path!["redis", &store.name], &[instance]);
            }
        }
    }
}

fn add_region(scope: ProjectScope<'_>, site: &GoogleRegionPlan<'_>, root: &mut Root) {
    root.add_note(format!(
        "Enable the APIs once: `gcloud services enable compute.googleapis.com run.googleapis.com redis.googleapis.com \
         secretmanager.googleapis.com iam.googleapis.com cloudresourcemanager.googleapis.com \
         cloudscheduler.googleapis.com --project={}`.",
        scope.project
    ));
    if site.services.iter().any(|item| !item.provisioned) || site.stores.iter().any(|item| !item.provisioned) {
        let active = HclBlock::variable(
            "active",
            "bool",
            "Whether to create what waits for the loss of other regions.",
        );
        root.add_blocks(
            "variables",
            "",
            &path!["regions", &site.region.name],
            [active.set("default", false)],
        );
        root.add_note(
            "Resources with a `count` do not exist until you set `active`. Run `terraform plan -var=active=true` in \
             every drill, so that you can create them when you need them.",
        );
    }
    let instances = site
        .stores
        .iter()
        .map(|item| {
            (
                item.store.name.as_str(),
                memorystore::add_instance(scope, site, item, root),
            )
        })
        .collect();
    for deployed in &site.services {
        run::add_service(
            ProjectScope {
                always_on: deployed.provisioned,
                ..scope
            },
            site,
            deployed,
            &instances,
            root,
        );
    }
}

/// A duration as Google's APIs write it.
fn format_seconds(seconds: u64) -> String {
    format!("{seconds}s")
}

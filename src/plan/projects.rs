//! The components at Supabase and Vercel, and the jobs that copy what providers do not keep.

use super::builder::PlanBuilder;
use super::component::{Component, Kind, Runs};
use super::exports::{all_exports, in_pods};
use crate::path;

/// The projects exist before anything else, because Terraform imports them.
pub(super) fn add_projects(plan: &mut PlanBuilder<'_>) {
    let blueprint = plan.blueprint;
    if !plan.region.is_primary() {
        return;
    }
    if let Some(project) = &blueprint.spec.platform.supabase {
        let id = plan.add_prerequisite(Kind::Project, &project.host(), &path!["platform", "supabase"]);
        for function in blueprint.edge_functions() {
            let part = plan.component(Kind::Function, &function.name, &path!["services", &function.name]);
            plan.add(Component {
                after: vec![id.clone()],
                ..part
            });
        }
    }
    if let Some((project, service)) = blueprint.on_vercel() {
        let id = plan.add_prerequisite(Kind::Project, project.project.as_str(), &path!["platform", "vercel"]);
        let part = plan.component(Kind::Function, &service.name, &path!["services", &service.name]);
        plan.add(Component {
            after: vec![id],
            ..part
        });
    }
}

/// Adds the jobs. A workflow runs nowhere in the region, but it belongs to the one whose data it copies.
pub(super) fn add_export_jobs(plan: &mut PlanBuilder<'_>) {
    let blueprint = plan.blueprint;
    if !plan.region.is_primary() {
        return;
    }
    for export in all_exports(blueprint) {
        let stores = plan.backup_stores(export.to);
        for run in export.scheduled_jobs(blueprint) {
            let mut job = plan.pod_component(Kind::Job, &run.name, &export.origin, 0);
            if in_pods(blueprint) {
                job.traffic.outbound = export.outbound_flows(blueprint);
            } else {
                job.runs = Runs::No;
                job.zones = Vec::new();
            }
            plan.add_after(job, &[&stores, &plan.secrets_of(&export.origin)]);
        }
    }
}

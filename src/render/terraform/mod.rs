//! `REGION/terraform/` and `global/terraform/`: what the blueprint needs outside Kubernetes.
//!
//! Each provider adds its blocks to [`Roots`]. No root module reads another one's state or resources, so each still
//! plans and applies while another region is unreachable.

mod aws;
mod databases;
mod google;
mod guards;
mod hosted;
mod modules;
mod page;
mod roots;

use roots::Roots;

use super::Jobs;
use crate::plan::Plan;

const REPLICATION: &str = "aws_s3_bucket_replication_configuration";

/// The root modules of all providers.
pub(super) fn render_files(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    for root in build_roots(plan).finish() {
        page::render_files(plan.blueprint, &root, jobs);
    }
}

/// The root module of a region that is given up. `plan` is from before that, so an apply deletes no store.
pub(super) fn render_stopped_root(plan: &Plan<'_>, region: &str, jobs: &mut Jobs<'_>) {
    let Some(mut root) = build_roots(plan).finish().find(|root| root.place == region) else {
        return;
    };
    for file in root.files.values_mut() {
        // A stale object must not overwrite the one in the bucket that has taken over.
        file.blocks
            .retain(|block| block.labels.first().is_none_or(|kind| kind != REPLICATION));
    }
    let note = "**This region is marked as lost.** These files keep its resources, because its datastores may \
                contain writes that were never replicated. An apply ends the replication of its S3 buckets. The \
                notes below are from before the loss.";
    root.notes.insert(0, note.to_owned());
    page::render_files(plan.blueprint, &root, jobs);
}

fn build_roots(plan: &Plan<'_>) -> Roots {
    let mut roots = Roots::default();
    databases::add_resources(plan.blueprint, &mut roots);
    google::add_resources(plan.blueprint, &mut roots);
    hosted::add_resources(plan.blueprint, &mut roots);
    aws::add_resources(plan, &mut roots);
    modules::add_module_calls(plan.blueprint, &mut roots);
    roots
}

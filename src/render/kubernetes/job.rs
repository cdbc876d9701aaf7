//! The CronJob of a service with `schedule`, and the Job of one that runs for a release.

use serde::Serialize;
use serde_json::Value;

use super::block_pod::PodMerge;
use super::common;
use super::workload::DeploymentContext;
use crate::blueprint::cron;
use crate::blueprint::raw::Concurrency;
use crate::blueprint::{Blueprint, Region, Service};

#[derive(Serialize)]
pub(super) struct JobContext {
    /// The name of the object.
    pub(super) name: String,
    schedule: Option<String>,
    /// Whether another region is the primary one.
    suspended: bool,
    deadline: u64,
    retries: u32,
    concurrency: &'static str,
    history: u32,
    pod: Value,
}

/// The job of a service in a region.
pub(super) fn job_context(
    blueprint: &Blueprint,
    region: &Region,
    service: &Service,
    workload: &DeploymentContext,
) -> JobContext {
    let settings = service.spec.job.clone().unwrap_or_default();
    let pod = workload.job_pod(&service.name);
    let deadline = service.job_deadline().secs();
    let retries = settings.retries.unwrap_or(2);
    let name = match service.spec.schedule {
        Some(_) => service.name.clone(),
        // The pod of a Job cannot change, so every release gets a Job of its own.
        None => {
            let mut whole = pod.clone();
            if let Some(merge) = PodMerge::new(blueprint, region, service) {
                merge.merge_template(&mut whole, 0);
                whole["job"] = merge.block.value["spec"].clone();
                common::drop_empty(&mut whole);
            }
            format!(
                "{}-{}",
                service.name,
                common::short_digest([format!("{whole} {deadline} {retries}").as_str()], 4)
            )
        }
    };
    JobContext {
        name,
        schedule: service
            .spec
            .schedule
            .as_ref()
            .map(|time| cron::job_schedule(time.as_str())),
        suspended: !region.is_primary(),
        deadline,
        retries,
        concurrency: settings.concurrency.unwrap_or(Concurrency::Forbid).concurrency_policy(),
        history: settings.history.unwrap_or(3),
        pod,
    }
}

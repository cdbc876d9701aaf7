//! The workloads that a restore stops, because they call the database.

use std::collections::BTreeMap;

use crate::assess::callers::CallGraph;
use crate::blueprint::raw::WorkloadKind;
use crate::blueprint::{Blueprint, ItemRef, Postgres, Service};

#[derive(Default)]
pub(crate) struct DatabaseCallers {
    /// Deployments and StatefulSets, as `kind/name`.
    pub servers: Vec<String>,
    /// The blueprint's minimum of pods, for each of `servers` that should have pods.
    pub minimums: BTreeMap<String, u32>,
    /// CronJobs, in the same form.
    pub schedules: Vec<String>,
    /// Those of `schedules` that the blueprint does not suspend.
    pub running_schedules: Vec<String>,
    /// The names of all jobs.
    pub jobs: Vec<String>,
    /// The names of those that hagen cannot stop.
    pub others: Vec<String>,
}

impl DatabaseCallers {
    pub(crate) fn find(blueprint: &Blueprint, cluster: &Postgres) -> Self {
        let item = ItemRef::Postgres(&cluster.name).to_string();
        let mut all = Self::default();
        for caller in blueprint.services.iter().chain(&blueprint.jobs) {
            if crate::plan::calls::needs_with_fallbacks(caller)
                .iter()
                .all(|need| need.reference != item)
            {
                continue;
            }
            let name = &caller.name;
            if let Some(server) = scaled_object(caller) {
                all.minimums
                    .extend(minimum_pods(blueprint, caller).map(|count| (server.clone(), count)));
                all.servers.push(server);
            } else if caller.spec.is_job() && is_managed_in_pods(caller) {
                let schedule = caller.spec.schedule.as_ref().map(|_| format!("cronjob/{name}"));
                all.running_schedules
                    .extend(schedule.clone().filter(|_| !caller.is_suspended(blueprint.primary())));
                all.schedules.extend(schedule);
                all.jobs.push(name.clone());
            } else {
                all.others.push(name.clone());
            }
        }
        all
    }
}

/// The workloads that must have pods before the outage is over, each with its minimum: those that call the database,
/// and those that depend on them. People may have stopped either kind to stop the damage.
pub(super) fn dependent_workloads(blueprint: &Blueprint, cluster: &Postgres) -> BTreeMap<String, u32> {
    let mut all = DatabaseCallers::find(blueprint, cluster).minimums;
    let graph = CallGraph::new(blueprint);
    let Some(database) = graph.node(&ItemRef::Postgres(&cluster.name).to_string()) else {
        return all;
    };

    let reached = graph.propagate(&[(database, ())], None);
    for service in &blueprint.services {
        let node = graph.node(&ItemRef::Service(&service.name).to_string());
        if node.is_some_and(|node| reached[node].is_some()) {
            all.extend(scaled_object(service).zip(minimum_pods(blueprint, service)));
        }
    }
    all
}

fn is_managed_in_pods(service: &Service) -> bool {
    service.on_kubernetes() && service.unmanaged_object().is_none()
}

/// The Deployment or the StatefulSet of a service, as `kind/name`.
fn scaled_object(service: &Service) -> Option<String> {
    if service.spec.is_job() || !is_managed_in_pods(service) {
        return None;
    }
    match service
        .spec
        .adopted
        .as_ref()
        .map(|adopted| adopted.kind)
        .unwrap_or_default()
    {
        WorkloadKind::Deployment => Some(format!("deployment/{}", service.name)),
        WorkloadKind::StatefulSet => Some(format!("statefulset/{}", service.name)),
        WorkloadKind::DaemonSet => None,
    }
}

/// `None` if the blueprint itself keeps the service stopped.
fn minimum_pods(blueprint: &Blueprint, service: &Service) -> Option<u32> {
    let region = blueprint.primary();
    let is_stopped = service
        .pod_fields(Some(region))
        .is_some_and(|fields| fields.spec.field("replicas") == 0);
    Some(service.replicas(region).0).filter(|count| *count > 0 && !is_stopped)
}

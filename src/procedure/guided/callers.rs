//! The workloads that a restore stops, because they call the database.

use crate::blueprint::raw::WorkloadKind;
use crate::blueprint::{Blueprint, ItemRef, Postgres};

#[derive(Default)]
pub(crate) struct DatabaseCallers {
    /// Deployments and StatefulSets, as `kind/name`.
    pub servers: Vec<String>,
    /// CronJobs, in the same form.
    pub schedules: Vec<String>,
    /// The names of all jobs.
    pub jobs: Vec<String>,
    /// The names of those that hagen cannot stop.
    pub others: Vec<String>,
}

impl DatabaseCallers {
    pub(crate) fn find(blueprint: &Blueprint, cluster: &Postgres) -> Self {
        let item = ItemRef::Postgres(&cluster.name).to_string();
        let mut all = Self::default();
        let services = blueprint.services.iter().map(|service| (service, false));
        for (caller, is_job) in services.chain(blueprint.jobs.iter().map(|job| (job, true))) {
            if crate::plan::calls::needs_with_fallbacks(caller).iter().all(|need| need.reference != item) {
                continue;
            }
            let name = &caller.name;
            match caller.spec.adopted.as_ref().map(|adopted| adopted.kind).unwrap_or_default() {
                _ if !caller.on_kubernetes() || caller.unmanaged_object().is_some() => all.others.push(name.clone()),
                _ if is_job => {
                    all.schedules.extend(caller.spec.schedule.as_ref().map(|_| format!("cronjob/{name}")));
                    all.jobs.push(name.clone());
                }
                WorkloadKind::Deployment => all.servers.push(format!("deployment/{name}")),
                WorkloadKind::StatefulSet => all.servers.push(format!("statefulset/{name}")),
                WorkloadKind::DaemonSet => all.others.push(name.clone()),
            }
        }
        all
    }
}

//! The order of a release: the prerequisites of its jobs, then the jobs, then everything else.
//!
//! Only what a job depends on comes before it. So nothing else can hold a release up, and a failed job leaves the
//! rest as it was.

use std::collections::{BTreeMap, BTreeSet};

use super::component::Peer;
use super::connections::ServiceClient;
use super::region::RegionPlan;
use crate::blueprint::{NeedTarget, Service};
use crate::document::Path;
use crate::path;

/// A phase of a release. Each begins when the one before it is ready.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReleasePhase {
    Prerequisites,
    Jobs,
    Rollout,
}

impl ReleasePhase {
    /// Argo CD's sync wave. An object without one is in wave 0.
    pub(crate) const fn wave(self) -> i32 {
        match self {
            Self::Prerequisites => 0,
            Self::Jobs => 1,
            Self::Rollout => 2,
        }
    }
}

/// The phases of a region's services and stores, by paths such as `postgres.main`.
#[derive(Debug)]
pub(crate) struct ReleaseOrder {
    awaited_jobs: BTreeSet<Path>,
    /// Everything that a job connects to, directly or through a prerequisite.
    reached: BTreeMap<Path, ReleasePhase>,
}

/// Whether a service waits for this job.
pub(crate) fn is_awaited(job: &Service) -> bool {
    waiting_services(job).next().is_some() && job.unmanaged_object().is_none()
}

pub(super) fn waiting_services(job: &Service) -> impl Iterator<Item = &str> {
    job.spec
        .job
        .iter()
        .flat_map(|settings| &settings.before)
        .map(|reference| reference.parts().1)
}

impl ReleaseOrder {
    /// `None` if everything may be applied at once. Only the primary region runs jobs.
    pub(crate) fn new(here: &RegionPlan<'_>) -> Option<Self> {
        let mut pending: Vec<&ServiceClient<'_>> = here
            .jobs
            .iter()
            .filter(|job| job.service.spec.schedule.is_none())
            .collect();
        if pending.is_empty() || !here.region.is_primary() {
            return None;
        }
        let jobs = || pending.iter().map(|job| job.service);
        let awaited_jobs: BTreeSet<Path> = jobs()
            .filter(|job| is_awaited(job))
            .map(|job| path!["services", &job.name])
            .collect();
        let waiting: BTreeSet<&str> = jobs().flat_map(waiting_services).collect();
        let mut unvisited: BTreeMap<&str, &ServiceClient<'_>> = here
            .clients
            .iter()
            .map(|client| (client.service.name.as_str(), client))
            .collect();
        let stores = here.stores_in_pods();
        let mut reached = BTreeMap::new();
        while let Some(client) = pending.pop() {
            // A job that nobody waits for goes with the rollout, and must not pull services ahead of a migration.
            let precedes_rollout = !client.service.spec.is_job() || is_awaited(client.service);
            for connection in &client.connections {
                let name = connection.need.name.as_str();
                if precedes_rollout && let Peer::Service(service) = &connection.peer {
                    // A service that waits for a job answers it with its former release.
                    let phase = if waiting.contains(service.as_str()) {
                        ReleasePhase::Rollout
                    } else {
                        ReleasePhase::Prerequisites
                    };
                    pending.extend(
                        unvisited
                            .remove(service.as_str())
                            .filter(|_| phase == ReleasePhase::Prerequisites),
                    );
                    reached.extend([
                        (path!["services", service], phase),
                        (path!["edge", "mesh"], ReleasePhase::Prerequisites),
                    ]);
                }
                let store = match connection.need.target {
                    NeedTarget::Postgres => path!["postgres", name],
                    NeedTarget::Redis => path!["redis", name],
                    NeedTarget::Service | NeedTarget::External | NeedTarget::Storage | NeedTarget::Broker => continue,
                };
                if stores.contains(&store) {
                    reached.insert(store, ReleasePhase::Prerequisites);
                }
            }
        }
        let is_ordered = !awaited_jobs.is_empty() || stores.iter().any(|store| reached.contains_key(store));
        is_ordered.then_some(Self { awaited_jobs, reached })
    }

    /// The phase in which the pods of an item change.
    pub(crate) fn phase(&self, item: &Path) -> ReleasePhase {
        if self.awaited_jobs.contains(item) {
            return ReleasePhase::Jobs;
        }
        self.reached.get(item).copied().unwrap_or(ReleasePhase::Rollout)
    }

    /// Whether an item must take the connections of the new release before the rollout.
    pub(crate) fn is_reached_by_jobs(&self, item: &Path) -> bool {
        self.reached.contains_key(item)
    }
}

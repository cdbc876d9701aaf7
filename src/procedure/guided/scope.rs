//! What a migration copies, and which clients it stops.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::callers::DatabaseCallers;
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::raw::migration::MigrationSource;
use crate::blueprint::{Blueprint, ItemRef, Postgres, Service};
use crate::plan::calls::needs_with_fallbacks;
use crate::plan::migration::list_source_entries;
use crate::plan::wiring::find_wiring_gaps;

/// A rehearsal and an approval count only for the scope that they have seen.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct MigrationScope {
    /// The new cluster, such as `postgres.main`.
    pub store: String,
    /// `HOST:PORT`.
    pub source: String,
    /// The names on the source, starting with the database of the services.
    pub databases: Vec<String>,
    pub skipped_schemas: Vec<String>,
    pub skipped_extensions: Vec<String>,
    /// The workloads that hagen stops and starts, as `kind/name`.
    pub clients: Vec<String>,
    /// The clients that the on-call engineer stops and starts.
    pub manual_clients: Vec<String>,
    /// The clients that are Jobs without a schedule.
    pub one_off_jobs: Vec<String>,
    /// Sentences on the clients that may not follow the cutover.
    pub wiring_warning: Option<String>,
    /// The items of the blueprint that describe the source.
    pub source_entries: Vec<String>,
}

impl MigrationScope {
    /// `None` unless the cluster has `migrateFrom`.
    pub(crate) fn new(blueprint: &Blueprint, name: &str) -> Option<Self> {
        let cluster = blueprint.postgres(name)?;
        let source = blueprint.migration_source(name)?;
        Some(Self::for_source(blueprint, cluster, source))
    }

    pub(super) fn for_source(blueprint: &Blueprint, cluster: &Postgres, source: &MigrationSource) -> Self {
        let store = ItemRef::Postgres(&cluster.name).to_string();

        let callers = DatabaseCallers::find(blueprint, cluster);
        let mut one_off_jobs = callers.jobs;
        one_off_jobs.retain(|job| !callers.schedules.contains(&format!("cronjob/{job}")));

        // The script reaches only the primary region.
        let mut manual_clients = callers.others;
        for region in blueprint.regions.iter().filter(|region| !region.is_primary()) {
            let running = list_clients(blueprint, &store).filter(|client| client.replicas(region).1 > 0);
            manual_clients.extend(running.map(|client| format!("{} in {}", client.name, region.name)));
        }

        let location = blueprint.locate_source(source);
        let source_entries = match location.store {
            Some((name, _)) => list_source_entries(blueprint, name),
            None => Vec::from_iter(
                location
                    .service
                    .map(|service| ItemRef::Service(&service.name).to_string()),
            ),
        };
        let warnings = [
            describe_wiring_gaps(blueprint, &store),
            describe_lockout(blueprint, cluster, &store),
        ];
        Self {
            wiring_warning: warnings
                .into_iter()
                .flatten()
                .reduce(|all, next| format!("{all} {next}")),
            store,
            source: format!("{}:{}", source.host, source.port),
            databases: [vec![source.database(cluster).to_owned()], source.also.clone()].concat(),
            skipped_schemas: source.skip.schemas.clone(),
            skipped_extensions: source.skip.extensions.clone(),
            clients: [callers.servers, callers.schedules].concat(),
            manual_clients,
            one_off_jobs,
            source_entries,
        }
    }

    /// The clients that need manual steps, in words. If the blueprint knows no client, they all run elsewhere.
    pub(crate) fn describe_manual_clients(&self) -> Option<String> {
        if !self.manual_clients.is_empty() {
            Some(self.manual_clients.join(", "))
        } else if self.clients.is_empty() {
            Some(format!("all of them, because no service needs {}", self.store))
        } else {
            None
        }
    }
}

/// The services that need `store`, without the jobs.
pub(super) fn list_clients<'a>(blueprint: &'a Blueprint, store: &'a str) -> impl Iterator<Item = &'a Service> {
    let services = blueprint.services.iter();
    services.filter(move |service| needs_with_fallbacks(service).iter().any(|need| need.reference == store))
}

/// The cluster's NetworkPolicy admits only the workloads that need it, and the source is closed after the cutover.
fn describe_lockout(blueprint: &Blueprint, cluster: &Postgres, store: &str) -> Option<String> {
    let is_open = blueprint.merged_cluster(cluster).keeps(KeptGroup::Network);
    if is_open || list_clients(blueprint, store).next().is_some() {
        return None;
    }
    Some(format!(
        "No service needs {store}, so its NetworkPolicy would block your applications after the cutover. Before you \
         approve, add it to their `needs`, apply, and plan again; or admit them with a NetworkPolicy of your own."
    ))
}

/// Such a service works until the cutover, and by then the migration cannot be aborted.
fn describe_wiring_gaps(blueprint: &Blueprint, store: &str) -> Option<String> {
    let gaps = find_wiring_gaps(blueprint);
    let stale = gaps.stale.iter().filter(|gap| gap.successor == store);
    let unwired = gaps.unwired.iter().filter(|gap| gap.need.reference == store);
    let partial = gaps.cutover.iter().filter(|gap| gap.cluster == store);

    let mut names = BTreeSet::new();
    names.extend(stale.map(|gap| gap.service.name.as_str()));
    names.extend(unwired.map(|gap| gap.service.name.as_str()));
    names.extend(partial.map(|gap| gap.service.name.as_str()));
    (!names.is_empty()).then(|| {
        format!(
            "These services may stay on the source or fail after the cutover: {}. Before you approve, change the \
             settings that `hagen check` names, apply, and plan again.",
            Vec::from_iter(names).join(", ")
        )
    })
}

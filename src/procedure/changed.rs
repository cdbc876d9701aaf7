//! The databases to which a plan gives another server.

use serde::{Deserialize, Serialize};

use super::builder::ProcedureBuilder;
use super::site::SiteRole;
use super::step_id::{StepId, StepKind};
use crate::blueprint::{Postgres, PostgresRuntime};

/// The steps after which another server takes a database's writes.
pub(crate) const CHANGING_STEPS: [StepKind; 5] = [
    StepKind::RestoreReplace,
    StepKind::MigrateSwitch,
    StepKind::RollbackSource,
    StepKind::PgPromote,
    StepKind::PgRestore,
];

/// A PostgreSQL cluster that a plan promotes, restores, fills or leaves for its source, in the primary region.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ChangedDatabase {
    /// The key in `postgres`.
    pub name: String,
    /// The step that makes the new server current.
    pub step: StepId,
    /// There is none for a provider's database, for one on hosts, or for the source of a migration.
    pub object: Option<ServerObject>,
}

/// The Kubernetes object that runs a database, by its name.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum ServerObject {
    Cluster(String),
    StatefulSet(String),
}

#[cfg(feature = "live")]
impl ServerObject {
    pub(crate) fn name(&self) -> &str {
        match self {
            Self::Cluster(name) | Self::StatefulSet(name) => name,
        }
    }

    /// The object as kubectl names it.
    pub(crate) fn reference(&self) -> String {
        match self {
            Self::Cluster(name) => format!("clusters.postgresql.cnpg.io/{name}"),
            Self::StatefulSet(name) => format!("statefulset/{name}"),
        }
    }
}

pub(super) fn list_databases(builder: &ProcedureBuilder<'_>) -> Vec<ChangedDatabase> {
    let Some(site) = builder.find_site(SiteRole::Primary) else {
        return Vec::new();
    };

    let mut databases = Vec::new();
    for cluster in &builder.blueprint.postgres {
        let ids = CHANGING_STEPS.map(|kind| builder.database(cluster, &site).step_id(kind));
        if let Some(step) = builder.steps.iter().find(|step| ids.contains(&step.id)) {
            let returns_to_source = builder.intent.rollback.is_some();
            databases.push(ChangedDatabase {
                name: cluster.name.clone(),
                step: step.id.clone(),
                object: server_object(cluster).filter(|_| !returns_to_source),
            });
        }
    }
    databases
}

fn server_object(cluster: &Postgres) -> Option<ServerObject> {
    match cluster.runtime() {
        PostgresRuntime::Cnpg => Some(ServerObject::Cluster(cluster.object())),
        PostgresRuntime::Patroni if cluster.on_kubernetes() => Some(ServerObject::StatefulSet(cluster.object())),
        PostgresRuntime::Patroni | PostgresRuntime::External => None,
    }
}

//! The databases to which a plan gives another server.

use serde::{Deserialize, Serialize};

use super::Procedure;
use super::builder::ProcedureBuilder;
use super::site::SiteRole;
use super::step::{RecoveryStep, StepAction};
use super::step_id::{StepId, StepKind};
use crate::blueprint::{Postgres, PostgresRuntime, names};

/// The steps after which another server takes a database's writes.
const CHANGING_STEPS: [StepKind; 5] = [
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

/// Derives the list for a restore or a migration that 0.5.0 or earlier has planned. The plans for regions of those
/// releases do not name their only database, so their list stays empty.
pub(crate) fn derive_from_steps(procedure: &Procedure) -> Vec<ChangedDatabase> {
    let intent = &procedure.intent;
    let restored = intent.restore.as_ref().map(|target| &target.cluster);
    let Some(name) = restored.or(intent.migrate.as_ref()) else {
        return Vec::new();
    };
    let Some(step) = CHANGING_STEPS.into_iter().find_map(|kind| procedure.step_of_kind(kind)) else {
        return Vec::new();
    };
    vec![ChangedDatabase {
        name: name.clone(),
        step: step.id.clone(),
        object: derive_restored_object(procedure),
    }]
}

/// The step `restore.objects` selects the database's objects by its name. It follows the replacement under
/// CloudNativePG, and precedes it under Patroni.
fn derive_restored_object(procedure: &Procedure) -> Option<ServerObject> {
    let position = |kind| procedure.steps.iter().position(|step| step.id.kind() == Some(kind));
    let objects = position(StepKind::RestoreObjects)?;
    let name = selected_instance(&procedure.steps[objects])?.to_owned();
    if position(StepKind::RestoreReplace)? < objects {
        Some(ServerObject::Cluster(name))
    } else {
        Some(ServerObject::StatefulSet(name))
    }
}

fn selected_instance(step: &RecoveryStep) -> Option<&str> {
    let flag = format!("--selector={}=", names::INSTANCE);
    let call = step.actions.iter().find_map(StepAction::call)?;
    let labels = call.words.iter().find_map(|word| word.strip_prefix(&flag))?;
    labels.split(',').next()
}

//! The clusters that are still empty, because `migrateFrom` keeps their clients on the source.

use schemars::JsonSchema;
use serde::Serialize;

use crate::blueprint::migration::migrate_command;
use crate::blueprint::{Blueprint, ItemRef};
use crate::plan::wiring::source_item;

/// A cluster with `migrateFrom`. No result counts on its replicas or backups.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct PendingMigration {
    /// The new cluster, such as `postgres.main`.
    pub cluster: String,
    /// The host of the source.
    pub host: String,
    /// The item whose results the clients get. Null if the blueprint does not describe the source.
    pub source: Option<String>,
    /// The command that plans the migration.
    pub command: String,
}

pub(crate) fn pending_migrations(blueprint: &Blueprint) -> Vec<PendingMigration> {
    let mut all = Vec::new();
    for (cluster, source) in blueprint.migrations() {
        let cluster = ItemRef::Postgres(&cluster.name).to_string();
        all.push(PendingMigration {
            host: source.host.to_string(),
            source: source_item(blueprint, source),
            command: migrate_command(&cluster),
            cluster,
        });
    }
    all
}

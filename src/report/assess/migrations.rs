//! The notes on a migration: before its cutover, and while the former source is still in the blueprint.

use crate::assess::migrations::PendingMigration;
use crate::blueprint::{Blueprint, ItemRef};
use crate::knowledge::keys::EngineHint;
use crate::verdict::model::Assessment;

pub(super) fn describe_migration(migration: &PendingMigration) -> String {
    let results = match &migration.source {
        Some(source) => format!("its clients get the results of the source, {source}"),
        None => format!("its clients use {}, which is not checked", migration.host),
    };
    format!(
        "{} is empty until its migration, and {results}. Next step: `{}`.",
        migration.cluster, migration.command
    )
}

/// Names a PostgreSQL that a migration may have left without clients. Its results stay, because hagen cannot know that
/// all of its data has moved.
pub(super) fn describe_former_source(assessment: &Assessment, blueprint: &Blueprint) -> Option<String> {
    // The cutover leaves no other trace in the blueprint than a raised epoch.
    if blueprint.spec.metadata.epoch == 0 || !blueprint.clusters_in_use().any(|cluster| cluster.uses_cnpg()) {
        return None;
    }
    let former = blueprint
        .declared_stores()
        .filter(|(name, store)| store.engine_hint(name).may_match(EngineHint::Postgres))
        .map(|(name, _)| ItemRef::Store(name).to_string())
        .find(|item| assessment.uncalled_stores.contains(item))?;
    Some(format!(
        "{former} has no known client, but its results count. If you have migrated all of its data, remove it from \
         the blueprint, with its entries under `services` and `claims`."
    ))
}

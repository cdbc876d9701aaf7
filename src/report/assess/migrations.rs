//! The notes on a migration: the command that starts it, the empty cluster, and the former source.

use schemars::JsonSchema;
use serde::Serialize;

use super::blocks::ReportBlock;
use super::words;
use crate::assess::migrations::PendingMigration;
use crate::assess::postgres_advice::NEW_CLUSTER;
use crate::blueprint::migration::migrate_command_for;
use crate::blueprint::{Blueprint, ItemRef};
use crate::knowledge::keys::EngineHint;
use crate::plan::migration::list_source_entries;
use crate::plan::wiring::find_wiring_gaps;
use crate::verdict::may_be_former_source;
use crate::verdict::model::Assessment;

/// With more commands than this, a screen with fixes shows only one.
const MAX_COMMANDS: usize = 2;

/// A PostgreSQL that a migration to CloudNativePG would give a failover or a WAL archive.
#[derive(Clone, Serialize, JsonSchema)]
pub(crate) struct AdvisedMigration {
    /// Such as `stores.db`.
    pub source: String,
    /// The command that proposes the migration. Null if you must add a cluster with `migrateFrom` yourself.
    pub import: Option<String>,
}

/// Adds the command for each pending or advised migration after the fixes, or else at the end. `files` are the
/// arguments that name the blueprint.
pub(crate) fn insert_commands(
    blocks: &mut Vec<ReportBlock>,
    assessment: &Assessment,
    advised: &[AdvisedMigration],
    files: &str,
) {
    let mut commands = Vec::new();
    for PendingMigration { cluster, .. } in &assessment.pending_migrations {
        let text = format!("To complete the migration to {cluster}, apply the rendered output, and then run:");
        commands.push(ReportBlock::Command(text, migrate_command_for(files, cluster)));
    }

    let fixes = blocks.iter().position(|block| matches!(block, ReportBlock::Fixes(_)));
    let mut groups = words::group_by(advised.iter(), |migration| migration.import.clone());
    let mut omitted = 0;
    if let Some(ReportBlock::Fixes(shown)) = fixes.map(|at| &blocks[at])
        && groups.len() > MAX_COMMANDS
    {
        let fixed = Vec::from_iter(shown.iter().flat_map(|fix| &fix.items));
        let place = |migration: &&AdvisedMigration| fixed.iter().position(|item| **item == migration.source);
        groups.sort_by_key(|alike| alike.iter().filter_map(place).min().unwrap_or(fixed.len()));
        omitted = groups.split_off(1).len();
    }
    for alike in groups {
        let sources = Vec::from_iter(alike.iter().map(|migration| migration.source.as_str()));
        let sources = words::name_few(&sources, sources.len());
        let (how, command) = match &alike[0].import {
            Some(import) => ("start with this command, which prints the next steps", import.clone()),
            None => (
                "add a cluster with `migrateFrom` (docs/migration.md), apply it, and run",
                migrate_command_for(files, NEW_CLUSTER),
            ),
        };
        commands.push(ReportBlock::Command(format!("To migrate {sources}, {how}:"), command));
    }
    if omitted > 0 {
        commands.push(ReportBlock::Text(format!(
            "`--verbose` shows {omitted} more commands for other migrations."
        )));
    }

    let at = fixes.map_or(blocks.len(), |at| at + 1);
    blocks.splice(at..at, commands);
}

pub(super) fn describe_migration(migration: &PendingMigration) -> String {
    let results = match &migration.source {
        Some(source) => format!("its clients get the results of the source, {source}"),
        None => format!("its clients use {}, which is not checked", migration.host),
    };
    format!("{} is empty until its migration, and {results}.", migration.cluster)
}

/// Names a PostgreSQL that a migration may have left without clients. Its results stay, because hagen cannot know that
/// all of its data has moved.
pub(super) fn describe_former_source(assessment: &Assessment, blueprint: &Blueprint) -> Option<String> {
    let (former, _) = blueprint
        .declared_stores()
        .filter(|(name, store)| store.engine_hint(name).may_match(EngineHint::Postgres))
        .find(|(name, _)| may_be_former_source(assessment, blueprint, name))?;
    if !find_wiring_gaps(blueprint).stale.is_empty() {
        return Some(format!(
            "{} may still have a client. Keep it until `hagen check` no longer reports RT104.",
            ItemRef::Store(former)
        ));
    }
    Some(format!(
        "{} has no known client, but its results count. If you have migrated all of its data and need no rollback, \
         remove these entries, or set them to null in an overlay: `{}`.",
        ItemRef::Store(former),
        list_source_entries(blueprint, former).join("`, `")
    ))
}

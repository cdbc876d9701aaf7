//! Replaces the effects on a cluster whose data is still on the source of its migration.

use super::case::Effect;
use super::unknown_settings::UnknownEffect;
use crate::assess::derivation::Term;
use crate::assess::migrations::PendingMigration;
use crate::assess::requirement::RecoveryResource::Dependency;
use crate::assess::time::Time;
use crate::path;

pub(super) struct EmptyCluster {
    pub migration: PendingMigration,
    unknown: UnknownEffect,
}

impl EmptyCluster {
    pub(super) fn new(migration: PendingMigration) -> Self {
        let PendingMigration {
            cluster, host, command, ..
        } = &migration;
        let need = Dependency.unknown(
            &path!["postgres", cluster.trim_start_matches("postgres."), "migrateFrom"],
            format!("the data of {cluster} is still on {host}, which is not checked"),
            format!("migrate the data with `{command}`, or describe the source under `stores`"),
        );
        let step = Term::new("source", "the source recovers", Time::default(), "`migrateFrom`");
        Self {
            migration,
            unknown: UnknownEffect::new(step, need),
        }
    }

    /// What counts instead of an effect that was derived from the cluster's replicas and backups.
    ///
    /// A source that the blueprint describes has effects of its own, which reach the clients through the call graph.
    /// Any other source may suffer each fault that the cluster can, with an unknown result.
    pub(super) fn replace_effect(&self, derived: &Effect) -> Option<&Effect> {
        self.migration
            .source
            .is_none()
            .then(|| self.unknown.in_place_of(derived))
    }
}

//! PostgreSQL backup types. Each is a blueprint field and a pgBackRest type; a larger backup replaces a smaller one.

use super::raw::{Cron, PostgresBackup};

/// A type of backup.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BackupType {
    /// Everything.
    Full,
    /// Changes since the last full backup.
    Differential,
    /// Changes since the last backup of any type.
    Incremental,
}

impl BackupType {
    /// All of them, the largest first.
    pub(crate) const ALL: [Self; 3] = [Self::Full, Self::Differential, Self::Incremental];

    /// The blueprint field, also used in CronJob names.
    pub(crate) const fn field(self) -> &'static str {
        match self {
            Self::Full => "full",
            Self::Differential => "differential",
            Self::Incremental => "incremental",
        }
    }

    /// The name in pgBackRest's commands and metrics, also used in timer names.
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Full => "full",
            Self::Differential => "diff",
            Self::Incremental => "incr",
        }
    }

    /// The schedule of this type, if it has one.
    pub(crate) const fn schedule(self, backup: &PostgresBackup) -> Option<&Cron> {
        match self {
            Self::Full => Some(&backup.full),
            Self::Differential => backup.differential.as_ref(),
            Self::Incremental => backup.incremental.as_ref(),
        }
    }

    /// The schedules of the larger types, which replace this one when they coincide.
    pub(crate) fn larger(self, backup: &PostgresBackup) -> Vec<&Cron> {
        Self::ALL
            .into_iter()
            .take_while(|other| *other != self)
            .filter_map(|other| other.schedule(backup))
            .collect()
    }

    /// The scheduled types with their schedules.
    pub(crate) fn made(backup: &PostgresBackup) -> impl Iterator<Item = (Self, &Cron)> {
        Self::ALL
            .into_iter()
            .filter_map(|kind| Some((kind, kind.schedule(backup)?)))
    }
}

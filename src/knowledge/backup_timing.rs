//! Whether a backup schedule starts backups, and how often. `check`, `assess` and `diff` all ask here.

use super::cron::{refusal_by_kubernetes, schedule_gap};
use super::units::Duration;

/// The program that reads a schedule.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ScheduleDialect {
    /// Five fields, with every extension that hagen can read.
    Cron,
    /// Five fields, as the cron library of Kubernetes and Velero reads them.
    Kubernetes,
    /// The same library with the second as the first field, even if there are only five.
    CloudNativePg,
    /// Any program. Of six fields, the first is the second.
    Unknown,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum BackupTiming {
    /// With the longest time between two runs.
    Every(Duration),
    /// The schedule is well formed, but starts no backups. With the reason, as a clause.
    Never(String),
    /// With the reason, as a clause. A program of this dialect refuses the schedule, but another program may run it.
    Unreadable(String),
}

impl BackupTiming {
    pub(crate) fn read(schedule: &str, dialect: ScheduleDialect) -> Self {
        let fields = Vec::from_iter(schedule.split_whitespace());
        let has_seconds = match dialect {
            ScheduleDialect::Cron | ScheduleDialect::Kubernetes => false,
            ScheduleDialect::CloudNativePg => !schedule.starts_with('@'),
            ScheduleDialect::Unknown => fields.len() == 6,
        };
        let without_seconds = match fields.len() {
            _ if !has_seconds => schedule.to_owned(),
            5 => format!("{} *", fields[1..].join(" ")),
            6 => fields[1..].join(" "),
            count => return Self::Unreadable(format!("it needs six fields, but has {count}")),
        };

        let refusal = match dialect {
            ScheduleDialect::Cron | ScheduleDialect::Unknown => None,
            ScheduleDialect::Kubernetes | ScheduleDialect::CloudNativePg => refusal_by_kubernetes(&without_seconds),
        };
        match (schedule_gap(&without_seconds), refusal) {
            (Err(problem), _) => Self::Unreadable(problem),
            (Ok(None), _) => Self::Never("its date comes at most once in four years".to_owned()),
            (Ok(Some(_)), Some(problem)) => Self::Never(problem.to_owned()),
            (Ok(Some(gap)), None) => Self::Every(gap),
        }
    }

    pub(crate) const fn longest_gap(&self) -> Option<Duration> {
        match self {
            Self::Every(gap) => Some(*gap),
            Self::Never(_) | Self::Unreadable(_) => None,
        }
    }
}

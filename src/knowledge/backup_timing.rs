//! Whether a backup schedule starts backups, and how often. `check` and `assess` both ask here.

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
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum BackupTiming {
    /// With the longest time between two runs.
    Every(Duration),
    /// With the reason, as a clause.
    Never(String),
}

impl BackupTiming {
    pub(crate) fn read(schedule: &str, dialect: ScheduleDialect) -> Self {
        let fields = Vec::from_iter(schedule.split_whitespace());
        let has_seconds = dialect == ScheduleDialect::CloudNativePg && !schedule.starts_with('@');
        let without_seconds = match fields.len() {
            _ if !has_seconds => schedule.to_owned(),
            5 => format!("{} *", fields[1..].join(" ")),
            6 => fields[1..].join(" "),
            count => return Self::Never(format!("it needs six fields, but has {count}")),
        };

        let refusal = refusal_by_kubernetes(&without_seconds).filter(|_| dialect != ScheduleDialect::Cron);
        match (schedule_gap(&without_seconds), refusal) {
            (Err(problem), _) => Self::Never(problem),
            (Ok(None), _) => Self::Never("its date comes at most once in four years".to_owned()),
            (Ok(Some(_)), Some(problem)) => Self::Never(problem.to_owned()),
            (Ok(Some(gap)), None) => Self::Every(gap),
        }
    }

    pub(crate) const fn longest_gap(&self) -> Option<Duration> {
        match self {
            Self::Every(gap) => Some(*gap),
            Self::Never(_) => None,
        }
    }
}

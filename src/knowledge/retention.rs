//! Compares two retentions of backups without knowing the program that reads them.

use std::time::Duration;

use super::quantities::{barman_retention_days, go_duration, prometheus_duration, restic_duration};

/// Parses the durations of one program.
type DurationDialect = fn(&str) -> Option<Duration>;

/// The dialects of backup tools. `3m` is three months for Barman and restic, and three minutes for Velero.
const BACKUP_DIALECTS: [DurationDialect; 3] = [barman_duration, restic_duration, go_duration];

/// The effect of a new retention on the time for which backups are kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RetentionChange {
    Shorter,
    NotShorter,
    /// No dialect reads both values, or the dialects disagree.
    Incomparable,
}

impl RetentionChange {
    pub(crate) fn between(before: &str, after: &str) -> Self {
        use WrittenRetention::{Count, Period, Unlimited, Unreadable};

        match (WrittenRetention::read(before), WrittenRetention::read(after)) {
            (_, Unlimited) => Self::NotShorter,
            (Unlimited, Count(_) | Period) => Self::Shorter,
            (Count(before), Count(after)) => Self::of_values(before, after),
            (Period, Period) => compare_periods(before, after),
            (Count(_), Period) | (Period, Count(_)) | (Unreadable, _) | (_, Unreadable) => Self::Incomparable,
        }
    }

    fn of_values<T: Ord + Copy>(before: T, after: T) -> Self {
        if after < before {
            Self::Shorter
        } else {
            Self::NotShorter
        }
    }
}

#[derive(Clone, Copy)]
enum WrittenRetention {
    /// Many tools keep everything for 0 or -1.
    Unlimited,
    /// A number of backups, or of a unit that the name of the setting gives.
    Count(i64),
    /// A duration, whose length may depend on the dialect.
    Period,
    Unreadable,
}

impl WrittenRetention {
    fn read(text: &str) -> Self {
        match text.parse::<i64>() {
            Ok(..=0) => Self::Unlimited,
            Ok(count) => Self::Count(count),
            Err(_) if is_period(text) => Self::Period,
            Err(_) => Self::Unreadable,
        }
    }
}

/// A duration of zero is no period. For Velero it selects the server's default.
fn is_period(text: &str) -> bool {
    let of_backup_tool = BACKUP_DIALECTS.iter().find_map(|parse| parse(text));
    let period = of_backup_tool.or_else(|| prometheus_duration(text));
    period.is_some_and(|period| !period.is_zero())
}

/// One program reads both values, so only the dialects that accept both count. `30d` to `3m` is longer, because Velero
/// has no days. `720h` to `30m` cannot be compared, because both restic and Velero accept it.
fn compare_periods(before: &str, after: &str) -> RetentionChange {
    let compare = |parse: DurationDialect| Some(RetentionChange::of_values(parse(before)?, parse(after)?));
    let changes = Vec::from_iter(BACKUP_DIALECTS.into_iter().filter_map(compare));
    match changes.first() {
        Some(first) if changes.iter().all(|change| change == first) => *first,
        Some(_) => RetentionChange::Incomparable,
        // This dialect has all units, as `1w` to `48h` needs. It comes last, because it would read `3m` as minutes.
        None => compare(prometheus_duration).unwrap_or(RetentionChange::Incomparable),
    }
}

fn barman_duration(text: &str) -> Option<Duration> {
    Some(Duration::from_secs(u64::from(barman_retention_days(text)?) * 86_400))
}

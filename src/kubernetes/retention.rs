//! Reads how long a backup tool of the catalog keeps its backups.

use serde_json::Value;

use crate::knowledge::catalog::rows::BackupRow;
use crate::knowledge::quantities::{go_duration, restic_duration};
use crate::knowledge::units::Duration;
use crate::kubernetes::fields::RowFields;
use crate::kubernetes::tree::ObjectTree;

/// The hours in each period of restic's and Kopia's retention.
const PERIODS: [(&str, u64); 5] = [
    ("hourly", 1),
    ("daily", 24),
    ("weekly", 168),
    ("monthly", 672),
    ("yearly", 8760),
];

/// `gap` is the time between two runs.
pub(crate) fn read_retention(
    row: &BackupRow,
    fields: &RowFields<'_, Value>,
    gap: Option<Duration>,
) -> Option<Duration> {
    let limits = fields.all(&row.retention).into_iter();
    let written = limits.filter_map(|limit| kept_time(limit, gap)).min();
    let default = row
        .default_retention
        .as_ref()
        .filter(|default| default.when.0.is_empty() || fields.is_on(&default.when))
        .filter(|default| !fields.is_on(&default.unless));
    written.max(default.and_then(|default| kept_time(&default.keeps, gap)))
}

/// How far back a retention always reaches. It is a duration, a number of backups, or a map of rules.
fn kept_time(retention: &Value, gap: Option<Duration>) -> Option<Duration> {
    let by_rule = retention
        .entries()
        .filter_map(|(key, value)| seconds_kept_by_rule(key, value, gap));
    by_rule
        .max()
        .or_else(|| seconds_spanned(retention, gap?.secs()))
        .or_else(|| Some(go_duration(retention.text(""))?.as_secs()))
        .map(Duration::from_secs)
}

fn seconds_kept_by_rule(key: &str, value: &Value, gap: Option<Duration>) -> Option<u64> {
    if key == "within" {
        return Some(restic_duration(value.text(""))?.as_secs());
    }
    let period = PERIODS
        .iter()
        .find(|(name, _)| key.to_ascii_lowercase().ends_with(name));
    seconds_spanned(
        value,
        period.map(|(_, hours)| hours * 3600).or(gap.map(Duration::secs))?,
    )
}

/// Just after a run, 7 daily backups reach back 6 days.
fn seconds_spanned(count: &Value, seconds_apart: u64) -> Option<u64> {
    Some(u64::from(count.literal().parse::<u16>().ok()?.checked_sub(1)?) * seconds_apart)
}

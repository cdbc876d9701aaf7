//! Recognises a weaker backup in a variable or a chart's value, of which only the name says what it does.

use crate::diff::kubernetes::longest_gap;
use crate::knowledge::keys::has_word;
use crate::knowledge::quantities::restic_duration;
use crate::knowledge::units::Duration;

/// A switch with one of these words in its name does not turn backups on.
const OTHER_SWITCH_WORDS: &str = "debug disable disabled dry no restore skip";
const RETENTION_WORDS: &str = "keep retain retention ttl";

/// A run that only moves to another hour or weekday can lengthen one gap, but does not double it.
pub(super) const fn is_much_rarer(before: Duration, after: Duration) -> bool {
    after.secs() >= 2 * before.secs()
}

/// Whether a variable with `backup` in its name is a switch that is turned off.
pub(super) fn turns_backup_off(name: &str, before: &str, after: &str) -> bool {
    before == "true" && after == "false" && !has_word(name, OTHER_SWITCH_WORDS)
}

/// Says how a setting that belongs to a backup makes it weaker.
pub(super) fn describe_weaker_backup(name: &str, before: &str, after: &str) -> Option<&'static str> {
    // Such a setting keeps finished Jobs, not backups.
    if has_word(name, RETENTION_WORDS) && !has_word(name, "finished job jobs") {
        return is_shorter(before, after)?.then_some("backups are kept for a shorter time");
    }
    let is_rarer = has_word(name, "schedule cron") && is_much_rarer(read_gap(before)?, read_gap(after)?);
    is_rarer.then_some("backups are taken half as often or less")
}

fn is_shorter(before: &str, after: &str) -> Option<bool> {
    if let Ok(count) = after.parse::<u64>() {
        // Many tools keep everything for 0.
        return Some(count > 0 && count < before.parse().ok()?);
    }
    Some(restic_duration(after)? < restic_duration(before)?)
}

fn read_gap(schedule: &str) -> Option<Duration> {
    let has_seconds = schedule.split_whitespace().count() == 6;
    let kind = if has_seconds { "ScheduledBackup" } else { "CronJob" };
    longest_gap(kind, &schedule.into()).ok()?
}

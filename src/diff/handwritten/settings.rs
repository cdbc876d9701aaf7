//! Recognises a weaker backup or datastore in a setting of which only the name says what it does.

use serde_json::Value;

use crate::knowledge::backup_timing::{BackupTiming, ScheduleDialect};
use crate::knowledge::engines::lists_word;
use crate::knowledge::keys::has_word;
use crate::knowledge::retention::RetentionChange;
use crate::knowledge::units::Duration;

/// A switch with one of these words in its name does not turn backups on.
const OTHER_SWITCH_WORDS: &str = "debug disable disabled dry no restore skip";
const RETENTION_WORDS: &str = "keep retain retention ttl";
/// These words often name a retention. They also name other settings, such as a key for the encryption tool age.
const POSSIBLE_RETENTION_WORDS: &str = "age expire expires expiration expiry history lifespan lifetime";
const SCHEDULE_WORDS: &str = "schedule cron";
/// A setting with one of these words keeps something other than backups, such as finished Jobs or connections.
const OTHER_RETENTION_WORDS: &str = "alive finished job jobs revision token";

pub(super) const COUNT_KEYS: &str = "count instances members nodes replicaCount replicas size";
pub(super) const PAUSE_KEYS: &str = "hibernate pause paused shutdown stopped";
/// The instances below a key with one of these words keep no data, or come on top of the primary.
const HELPER_WORDS: &str = "arbiter backup backups bouncer console dashboard dashboards exporter gateway haproxy \
    kibana metrics mgr mongos operator pgbouncer pgpool pooler poolers proxy proxysql read replica router secondary ui";

/// A container below a key with one of these words has a database's image only for its programs.
pub(super) const TOOL_WORDS: &str = "init backup backups dump restore job jobs cronjob cronjobs metrics exporter \
    client wait";
/// Each of these classes of backups is kept in addition to the others.
const GENERATION_WORDS: &str = "hourly daily weekly monthly yearly";

/// Says how a setting of a datastore stops its instances, or leaves only one. `keys` is the path of the setting.
pub(super) fn describe_lost_instances(keys: &[&str], before: &Value, after: &Value) -> Option<&'static str> {
    let (name, above) = keys.split_last()?;
    if above.iter().any(|key| has_word(key, HELPER_WORDS)) {
        return None;
    }
    if lists_word(PAUSE_KEYS, name) {
        return (after == true).then_some("the datastore is paused, which usually stops every instance");
    }
    match (before.as_u64()?, after.as_u64()?) {
        _ if !lists_word(COUNT_KEYS, name) => None,
        (1.., 0) => Some("a group of the datastore's instances is stopped"),
        (2.., 1) => Some("only one instance is left, so the current data may be on only one volume"),
        _ => None,
    }
}

/// A run that only moves to another hour or weekday can lengthen one gap, but does not double it.
pub(super) const fn is_much_rarer(before: Duration, after: Duration) -> bool {
    after.secs() >= 2 * before.secs()
}

/// K8up picks one time within the period of `@daily-random`, and keeps it.
pub(super) fn without_random_suffix(schedule: &str) -> &str {
    schedule.trim_end_matches("-random")
}

/// Whether a variable with `backup` in its name is a switch that is turned off.
pub(super) fn turns_backup_off(name: &str, before: &str, after: &str) -> bool {
    before == "true" && after == "false" && !has_word(name, OTHER_SWITCH_WORDS)
}

/// Says how a setting that belongs to a backup makes it weaker, or may do so.
pub(super) fn describe_weaker_backup(name: &str, before: &str, after: &str) -> Option<&'static str> {
    // Without a value the program's default applies, which hagen does not know.
    if before.is_empty() || after.is_empty() {
        return None;
    }

    let keeps_backups = !has_word(name, OTHER_RETENTION_WORDS);
    let is_retention = keeps_backups && has_word(name, RETENTION_WORDS);
    let is_schedule = has_word(name, SCHEDULE_WORDS);
    if is_retention && is_schedule && read_schedule(before).longest_gap().is_some() {
        // Such a schedule removes old backups, and takes none.
        None
    } else if is_retention {
        describe_retention_change(before, after)
    } else if is_schedule {
        describe_schedule_change(before, after)
    } else if keeps_backups && has_word(name, POSSIBLE_RETENTION_WORDS) {
        // The name alone proves too little, so both values must also be counts or periods.
        let is_shorter = RetentionChange::between(before, after) == RetentionChange::Shorter;
        is_shorter.then_some("backups may be kept for a shorter time")
    } else {
        None
    }
}

/// Whether a retention or a schedule is known to protect as much as before. `names` is the path of the setting.
pub(super) fn is_no_weaker_backup(names: &[&str], before: &str, after: &str) -> bool {
    let nearest = &names[names.len().saturating_sub(3)..];
    let is_named = |words: &str| nearest.iter().any(|name| has_word(name, words));
    match [before, after].map(read_schedule) {
        [BackupTiming::Every(old_gap), BackupTiming::Every(new_gap)] => return !is_much_rarer(old_gap, new_gap),
        [BackupTiming::Never(_), BackupTiming::Every(_)] => return true,
        _ => {}
    }
    let is_retention = [RETENTION_WORDS, POSSIBLE_RETENTION_WORDS, "mmin mtime"]
        .into_iter()
        .any(is_named);
    // `tail -n +8` passes on all but the newest seven.
    let skips_newest = nearest.last() == Some(&"-n") && before.starts_with('+') && after.starts_with('+');
    if before.is_empty() {
        return is_retention && nearest.last().is_some_and(|name| has_word(name, GENERATION_WORDS));
    }
    // Zero keeps everything in some tools, and nothing in others.
    let is_zero = after.parse::<i64>() == Ok(0);
    (is_retention || skips_newest) && !is_zero && RetentionChange::between(before, after) == RetentionChange::NotShorter
}

fn describe_retention_change(before: &str, after: &str) -> Option<&'static str> {
    // A switch such as `keepLocalCopy` sets no period.
    if after.parse::<bool>().is_ok() {
        return None;
    }
    match RetentionChange::between(before, after) {
        RetentionChange::Shorter => Some("backups are kept for a shorter time"),
        RetentionChange::Incomparable => {
            Some("backups may be kept for a shorter time; hagen cannot compare the two retentions")
        }
        RetentionChange::NotShorter => None,
    }
}

fn describe_schedule_change(before: &str, after: &str) -> Option<&'static str> {
    use BackupTiming::{Every, Never, Unreadable};

    match (read_schedule(before), read_schedule(after)) {
        (Every(before), Every(after)) => {
            is_much_rarer(before, after).then_some("backups are taken half as often or less")
        }
        (Every(_) | Unreadable(_), Never(_)) => Some("backups are no longer taken, because the schedule never runs"),
        (Every(_), Unreadable(_)) => Some("backups may no longer be taken; hagen cannot read the new schedule"),
        // The name also fits settings that are no schedules, such as `scheduleTimeZone`.
        (Unreadable(_), Every(_) | Unreadable(_)) | (Never(_), _) => None,
    }
}

fn read_schedule(schedule: &str) -> BackupTiming {
    BackupTiming::read(without_random_suffix(schedule), ScheduleDialect::Unknown)
}

//! Rates changes to backup schedules, restore tests and CloudNativePG's archives.

use serde_json::Value;

use super::subject::{ChangedField, RiskSubject, StorePart};
use crate::blueprint::cron::Schedule;
use crate::diff::content::settings::rarer_backups;
use crate::diff::{Risk, RiskRating};

/// The rating of a scheduled job that no longer runs, if it protects data.
pub(super) fn stopped_rating(subject: RiskSubject<'_>) -> Option<RiskRating> {
    match subject.part? {
        StorePart::Backup | StorePart::Snapshot => {
            Some(RiskRating::new(Risk::DataLoss, "this backup is no longer taken"))
        }
        StorePart::RestoreTest => Some(RiskRating::new(
            Risk::DataLoss,
            "without the restore test, nothing shows that the backups can be restored",
        )),
        StorePart::Postgres | StorePart::Etcd | StorePart::Redis | StorePart::Proxy | StorePart::Upkeep => None,
    }
}

pub(super) fn rate_suspension(field: &ChangedField<'_>) -> RiskRating {
    if field.after == true {
        return stopped_rating(field.subject)
            .unwrap_or_else(|| RiskRating::new(Risk::Reload, "the schedule is suspended and starts no more runs"));
    }
    RiskRating::new(Risk::Reload, "the suspension ends; until then, no job starts")
        .by("if the apply does not reset the field, set `spec.suspend` to false with `kubectl patch`")
}

fn parse_schedule(value: &Value) -> Option<Schedule> {
    // The schedules of CloudNativePG begin with a sixth field for the seconds.
    let fields: Vec<&str> = value.as_str()?.split_whitespace().collect();
    Schedule::parse(&fields[usize::from(fields.len() == 6)..].join(" ")).ok()
}

/// Whether a schedule names a day that does not exist, which is a common way to switch a job off.
pub(super) fn never_runs(schedule: &Value) -> bool {
    parse_schedule(schedule).is_some_and(|schedule| schedule.longest_gap().is_none())
}

pub(super) fn rate_schedule(field: &ChangedField<'_>) -> Option<RiskRating> {
    let Some(new) = parse_schedule(field.after)?.longest_gap() else {
        return stopped_rating(field.subject);
    };
    Some(match parse_schedule(field.before)?.longest_gap() {
        Some(old) if new > old && field.subject.part == Some(StorePart::Snapshot) => rarer_backups(),
        Some(old) if new > old => RiskRating::unrated(format!(
            "the longest time between two runs grows from {old:#} to {new:#}; `hagen assess` shows the effect"
        )),
        _ => RiskRating::new(
            Risk::Reload,
            "the schedule changes, but the longest time between two runs does not grow",
        ),
    })
}

pub(super) fn rate_scheduled_backup(field: &ChangedField<'_>) -> Option<RiskRating> {
    match field.keys.strip_prefix(&["spec"])? {
        ["schedule"] => rate_schedule(field),
        ["suspend"] => Some(rate_suspension(field)),
        ["cluster", ..] => stopped_rating(field.subject),
        ["target" | "immediate"] => Some(RiskRating::new(Risk::Reload, "the change applies to the next backup")),
        _ => None,
    }
}

pub(super) fn moved_archive_rating() -> RiskRating {
    RiskRating::new(
        Risk::DataLoss,
        "WAL goes to another archive, from which nothing can be restored before its first backup",
    )
    .by("keep the old archive, and take a backup at once: `kubectl create -f \
         REGION/cloudnative-pg/CLUSTER/backup.yaml`")
}

/// Rates a field of an ObjectStore. `restart` is the rating of a restart of the members.
pub(super) fn rate_object_store(field: &ChangedField<'_>, restart: RiskRating) -> Option<RiskRating> {
    Some(match field.keys.strip_prefix(&["spec"])? {
        ["retentionPolicy"] if retention_days(field.after)? < retention_days(field.before)? => RiskRating::new(
            Risk::DataLoss,
            "the retention is shorter, so older backups and their WAL are deleted",
        )
        .by("copy the backups that you still need first"),
        ["retentionPolicy"] => RiskRating::new(Risk::Reload, "backups are kept at least as long as before"),
        ["configuration", "destinationPath" | "endpointURL" | "serverName"] => moved_archive_rating(),
        ["configuration", "data" | "wal", "compression" | "jobs" | "maxParallel"] => RiskRating::new(
            Risk::Reload,
            "the change applies to new files, and the old ones stay readable",
        ),
        [
            "configuration",
            "s3Credentials" | "googleCredentials" | "azureCredentials",
            ..,
        ] => other_login_rating(),
        ["instanceSidecarConfiguration", "env", "value"] if field.item_of("env") == Some("AWS_DEFAULT_REGION") => {
            moved_archive_rating()
        }
        ["instanceSidecarConfiguration", "resources" | "logLevel", ..] => restart,
        _ => return None,
    })
}

pub(super) fn other_login_rating() -> RiskRating {
    RiskRating::unrated("hagen cannot tell whether the new login may read and write the backups")
}

/// Without a policy, Barman keeps everything. Its months have 31 days.
fn retention_days(policy: &Value) -> Option<u64> {
    if policy.is_null() {
        return Some(u64::MAX);
    }
    let text = policy.as_str()?;
    let units = [('d', 1), ('w', 7), ('m', 31)];
    units
        .into_iter()
        .find_map(|(unit, days)| text.strip_suffix(unit)?.parse::<u64>().ok()?.checked_mul(days))
}
